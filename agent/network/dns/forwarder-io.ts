/** Forwards queries to upstream name servers. Each attempt uses a new socket with a random port, to prevent spoofing. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { connect, isIPv6 } from 'node:net';
import { setTimeout as after } from 'node:timers';
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { MessageReader, framed } from './frames.ts';
import { ResponseCode } from './message.ts';

export interface ForwarderOptions {
  /** Port of the servers; default 53. */
  readonly port?: number;
  readonly tryMs?: Ms;
}

/** Timeout per server, before the next one is asked. */
const tryDefaultMs: Ms = 2_000;
/** Rounds over all servers. */
const rounds = 2;
/** Concurrent queries in total, and per client, so that one client cannot use them all. */
export const inFlightMax = 1_000;
export const inFlightPerClientMax = 100;

/** Response codes that give no information about the name. */
const refusals: ReadonlySet<number> = new Set([
  ResponseCode.SERVFAIL,
  ResponseCode.NOTIMP,
  ResponseCode.REFUSED,
]);
const codeOf = (answer: Uint8Array): number => (answer[3] ?? 0) & 0xf;

export class Forwarder {
  readonly #port: number;
  readonly #tryMs: Ms;
  readonly #inFlight = new Map<string, number>();
  #count = 0;

  constructor(options: ForwarderOptions = {}) {
    this.#port = options.port ?? 53;
    this.#tryMs = options.tryMs ?? tryDefaultMs;
  }

  get inFlight(): number {
    return this.#count;
  }

  /**
   * The first usable answer to `message`, with its id; a refusal only if no server gives anything better. LIMIT_EXCEEDED when
   * too many queries are in progress; UNAVAILABLE when there are no servers or none answers.
   */
  async ask(
    message: Uint8Array,
    servers: readonly string[],
    isUdp: boolean,
    client: string,
  ): Promise<Uint8Array> {
    const own = this.#inFlight.get(client) ?? 0;
    if (this.#count >= inFlightMax || own >= inFlightPerClientMax)
      throw new ClusterError('LIMIT_EXCEEDED', 'too many DNS lookups in progress');
    this.#count++;
    this.#inFlight.set(client, own + 1);
    try {
      return await this.#ask(message, servers, isUdp);
    } finally {
      this.#count--;
      const left = (this.#inFlight.get(client) ?? 1) - 1;
      if (left === 0) this.#inFlight.delete(client);
      else this.#inFlight.set(client, left);
    }
  }

  /** Skips servers that refuse, like the C library; only unresponsive ones are asked again. */
  async #ask(message: Uint8Array, servers: readonly string[], isUdp: boolean): Promise<Uint8Array> {
    let cause: unknown;
    let refusal: Uint8Array | undefined;
    let left = servers;
    for (let round = 0; round < rounds && left.length > 0; round++) {
      const silent: string[] = [];
      for (const server of left) {
        try {
          const answer = await this.#tryOne(message, server, isUdp);
          if (!refusals.has(codeOf(answer))) return answer;
          refusal ??= answer;
        } catch (error) {
          cause = error;
          silent.push(server);
        }
      }
      left = silent;
    }
    if (refusal !== undefined) return refusal;
    const text = servers.length === 0 ? 'this host has no name servers' : 'no name server answered';
    throw new ClusterError('UNAVAILABLE', text, { cause });
  }

  /** Replaces the id with a random one: the client's own may be known to other tasks. */
  async #tryOne(message: Uint8Array, server: string, isUdp: boolean): Promise<Uint8Array> {
    const question = Buffer.from(message);
    question.writeUInt16BE(randomInt(0x10000), 0);
    const answer = isUdp
      ? await this.#byUdp(question, server)
      : await this.#byTcp(question, server);
    const own = Buffer.from(answer);
    own.set(message.subarray(0, 2), 0);
    return own;
  }

  #byUdp(question: Buffer, server: string): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const socket = createSocket(isIPv6(server) ? 'udp6' : 'udp4');
      const end = (): void => {
        clearTimeout(timer);
        socket.close();
      };
      const fail = (error: Error): void => {
        end();
        reject(error);
      };
      const timer = after(() => fail(new Error(`${server} does not answer`)), this.#tryMs);
      socket.once('error', fail);
      // A connected socket only receives packets from the server. A callback of `connect` would also get its errors.
      socket.once('connect', () => socket.send(question));
      socket.connect(this.#port, server);
      socket.on('message', (answer) => {
        if (!isAnswerTo(question, answer)) return;
        end();
        resolve(answer);
      });
    });
  }

  #byTcp(question: Buffer, server: string): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const socket = connect(this.#port, server);
      const reader = new MessageReader();
      const fail = (error: Error): void => {
        clearTimeout(timer);
        socket.destroy();
        reject(error);
      };
      const timer = after(() => fail(new Error(`${server} does not answer`)), this.#tryMs);
      socket.once('error', fail);
      socket.once('close', () => fail(new Error(`${server} closed the connection`)));
      socket.write(framed(question));
      socket.on('data', (bytes: Buffer) => {
        for (const answer of reader.read(bytes)) {
          if (!isAnswerTo(question, answer)) continue;
          clearTimeout(timer);
          resolve(answer);
          socket.destroy();
          return;
        }
      });
    });
  }
}

/** Whether it is a response with the same id and question, ignoring case. */
function isAnswerTo(question: Buffer, answer: Uint8Array): boolean {
  if (answer.length < 12 || answer[0] !== question[0] || answer[1] !== question[1]) return false;
  if (((answer[2] ?? 0) & 0x80) === 0) return false;
  const questions = ((answer[4] ?? 0) << 8) | (answer[5] ?? 0);
  // Some servers omit the question when they refuse.
  if (questions === 0) return true;
  let at = 12;
  for (
    let length = question[at] ?? 0;
    length !== 0 && at < question.length;
    length = question[at] ?? 0
  ) {
    for (let i = at; i <= at + length; i++)
      if (lower(question[i] ?? 0) !== lower(answer[i] ?? 0)) return false;
    at += length + 1;
  }
  return Buffer.compare(question.subarray(at, at + 5), answer.subarray(at, at + 5)) === 0;
}

const lower = (byte: number): number => (byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte);
