/** Reads the body of a request, and writes a reply with back-pressure. */
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex, Readable, Writable } from 'node:stream';
import { ClusterError, humanBytes, sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import { http } from '#lib/http-io';
import { HttpError } from '../../errors.ts';
import { badRequest, disconnected } from './errors.ts';
import { frame, outputError, outputType } from './reply.ts';
import type { Chunks, Reply } from './reply.ts';
import { versionMax } from './versions.ts';

/** How often a connection whose input has ended is tested for a client that has left. */
const probePeriodMs: Ms = 1_000;
const probesPerFrame = 10;
/** For a client that is still sending to read the end of its answer. */
const lingerMs: Ms = 5_000;

const commonHeaders = {
  'api-version': `1.${versionMax}`,
  'docker-experimental': 'false',
  ostype: 'linux',
  'x-content-type-options': 'nosniff',
};

async function* chunksOf(source: Readable): AsyncGenerator<Uint8Array> {
  try {
    yield* source.iterator({ destroyOnReturn: false });
  } catch {
    throw disconnected();
  }
}

/** One request and its answer. */
export class Exchange {
  readonly request: IncomingMessage;
  readonly #response: ServerResponse;
  /** Set if the client has asked for an upgrade. */
  readonly #upgraded: Duplex | undefined;
  readonly #clock: Clock;
  readonly #abort = new AbortController();
  readonly #leave = (): void => this.#abort.abort(disconnected());
  #isHijacked = false;

  constructor(request: IncomingMessage, to: ServerResponse | Duplex, clock: Clock) {
    this.request = request;
    this.#clock = clock;
    if (to instanceof http.ServerResponse) this.#response = to;
    else {
      this.#upgraded = to.on('error', () => to.destroy());
      // It is a wrapper of the socket if the body arrives after the header.
      to.allowHalfOpen = true;
      this.#response = new http.ServerResponse(request);
      this.#response.shouldKeepAlive = false;
      this.#response.assignSocket(request.socket);
      this.#response.once('finish', () => request.socket.destroySoon());
    }
    request.socket.setMaxListeners(0).once('close', this.#leave);
    if (request.socket.destroyed) this.#leave();
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  get hasBegun(): boolean {
    return this.#isHijacked || this.#response.headersSent;
  }

  /** Ends everything that was started for the request. */
  finish(): void {
    this.request.socket.off('close', this.#leave);
    this.#abort.abort(new ClusterError('CANCELLED', 'the request has been answered'));
  }

  cut(): void {
    this.request.socket.destroy();
  }

  async *body(bytesMax: number): AsyncGenerator<Uint8Array> {
    const { headers } = this.request;
    const tooLarge = (): Error =>
      new HttpError(413, 'LIMIT_EXCEEDED', `the body is larger than ${humanBytes(bytesMax)}`);
    if (Number(headers['content-length']) > bytesMax) throw tooLarge();
    if (headers.expect !== undefined && !this.hasBegun) this.#response.writeContinue();
    let size = 0;
    for await (const chunk of chunksOf(this.request)) {
      size += chunk.length;
      if (size > bytesMax) throw tooLarge();
      yield chunk;
    }
  }

  parseJson(chunks: readonly Uint8Array[]): unknown {
    const text = Buffer.concat(chunks).toString().trim();
    if (text === '') return {};
    const type = this.request.headers['content-type'] ?? '';
    if (!/^application\/json *(?:;|$)/i.test(type))
      throw badRequest(`unsupported Content-Type header (${type}): must be 'application/json'`);
    try {
      return JSON.parse(text) ?? {};
    } catch {
      // The parser's message quotes the text, which may be a secret.
      throw badRequest('invalid JSON in the body of the request');
    }
  }

  /** `explain` turns an error of a stream that has begun into its text. Rejects if the client cannot be told. */
  async send(reply: Reply, version: number, explain: (error: unknown) => string): Promise<void> {
    const response = this.#response;
    if (reply.kind === 'hijack') return this.#hijack(reply, version, explain);
    if (reply.kind === 'whole') {
      const body = Buffer.from(reply.body);
      const hasLength = ![204, 304].includes(reply.status);
      // Otherwise the rest of the body would be read, however long it is.
      const isSending = !this.request.complete && this.#hasBody();
      if (isSending) response.shouldKeepAlive = false;
      const length = hasLength ? { 'content-length': body.length } : {};
      response.writeHead(reply.status, { ...commonHeaders, ...length, ...reply.headers });
      if (!isSending) return this.#end(body);
      response.write(body);
      await this.#linger();
      return this.#end();
    }
    const { waitsForFirst = false, errorChunk } = reply.options;
    const begin = (): void => {
      if (!response.headersSent)
        response.writeHead(200, { ...commonHeaders, ...reply.headers }).flushHeaders();
    };
    if (!waitsForFirst) begin();
    try {
      await this.#pump(reply.chunks, response, begin);
    } catch (error) {
      if (!response.headersSent || errorChunk === undefined || this.signal.aborted) throw error;
      response.write(errorChunk(explain(error)));
    }
    begin();
    return this.#end();
  }

  #hasBody(): boolean {
    const { headers } = this.request;
    return Number(headers['content-length']) > 0 || headers['transfer-encoding'] !== undefined;
  }

  /** A client whose write fails reports that, and not the answer. */
  async #linger(): Promise<void> {
    const { request, signal } = this;
    request.on('data', () => undefined).resume();
    const waits = [once(request, 'end', { signal }), sleep(this.#clock, lingerMs, signal)];
    await Promise.race(waits).catch(() => undefined);
  }

  /** The request counts until the client has taken its answer. */
  async #end(body?: Buffer): Promise<void> {
    const finished = once(this.#response, 'finish', { signal: this.signal });
    this.#response.end(body);
    await finished.catch(() => undefined);
  }

  async #pump(chunks: Chunks, to: Writable, begin?: () => void): Promise<void> {
    const { signal } = this;
    for await (const chunk of chunks) {
      signal.throwIfAborted();
      begin?.();
      if (!to.write(chunk))
        await once(to, 'drain', { signal }).catch(() => Promise.reject(disconnected()));
    }
  }

  async #hijack(
    { isTty, run }: Extract<Reply, { kind: 'hijack' }>,
    version: number,
    explain: (error: unknown) => string,
  ): Promise<void> {
    const { request } = this;
    const upgraded = this.#upgraded;
    const socket = upgraded ?? request.socket;
    const head = [
      upgraded === undefined ? 'HTTP/1.1 200 OK' : 'HTTP/1.1 101 UPGRADED',
      `Content-Type: ${outputType(version, isTty)}`,
      `Api-Version: 1.${versionMax}`,
      ...(upgraded === undefined ? ['Connection: close'] : ['Connection: Upgrade', 'Upgrade: tcp']),
    ];
    this.#isHijacked = true;
    request.socket.allowHalfOpen = true;
    socket.write(`${head.join('\r\n')}\r\n\r\n`);
    socket.once('end', () => void this.#probe(isTty));
    if (socket.readableEnded) void this.#probe(isTty);
    try {
      // Without an upgrade, the only input is a body that the route has not read.
      await this.#pump(run(upgraded ? this.#input(upgraded) : chunksOf(request)), socket);
    } catch (error) {
      if (this.signal.aborted) throw error;
      socket.write(outputError(isTty, explain(error)));
    }
    // Closing a socket with unread input would reset it, and the client could lose the last output.
    socket.on('data', () => undefined).resume();
    socket.end(() => {
      const timer = this.#clock.after(lingerMs, () => socket.destroy());
      socket.once('close', () => timer.cancel());
    });
    if (!socket.destroyed)
      await once(socket, 'finish', { signal: this.signal }).catch(() => undefined);
  }

  /** A body of unknown length that the route has not read is input too: dockerode never ends it. */
  async *#input(upgraded: Duplex): AsyncGenerator<Uint8Array> {
    const { request } = this;
    if (request.headers['transfer-encoding'] !== undefined && !request.readableEnded)
      yield* chunksOf(request);
    yield* chunksOf(upgraded);
  }

  /**
   * A client that has left looks like one that has only ended its input, until a write fails. On a unix socket an empty
   * write does; through TLS or SSH it takes an empty frame, which is sent less often.
   */
  async #probe(isTty: boolean): Promise<void> {
    const { socket } = this.request;
    for (let count = 1; !this.signal.aborted; count++) {
      const nothing = count % probesPerFrame === 0 && !isTty ? frame('stdout', '') : '';
      await sleep(this.#clock, probePeriodMs, this.signal).catch(() => undefined);
      if (socket.writable && socket.writableLength === 0) socket.write(nothing);
    }
  }
}
