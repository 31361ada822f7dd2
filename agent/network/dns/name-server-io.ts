import { readFile } from 'node:fs/promises';
import type { Basics, Ms, Timer } from '#lib';
import { durationBuckets, hasCode } from '#lib';
import type { Task } from '#proto';
import type { NetworkConsumer, ViewSource } from '../view/consumer.ts';
import type { NetworkView, ViewChanges } from '../view/view.ts';
import { canonical } from './address.ts';
import { decide, reply } from './decide.ts';
import type { Decision } from './decide.ts';
import { Forwarder } from './forwarder-io.ts';
import type { OnMessage } from './listener-io.ts';
import { ListenerSet } from './listener-set-io.ts';
import { ResponseCode, failure, isTruncatedAnswer } from './message.ts';
import { NameTable, gatewaysOf } from './name-table.ts';
import type { DnsClient } from './name-table.ts';
import { resolversIn, resolversMax } from './resolvers.ts';

export interface NameServerOptions extends Basics {
  readonly nodeId: string;
  /** Default 53. */
  readonly port?: number;
  readonly forwarder?: Forwarder;
  /** Files with the host's name servers; the first that contains any is used. */
  readonly resolverPaths?: readonly string[];
}

/** The host's name servers are re-read after this time. */
const resolversMaxAgeMs: Ms = 5_000;

/** Delay before answering from saved state: if a manager is reachable, newer state arrives first. */
const savedStateDelayMs: Ms = 3_000;

/**
 * A node's DNS server for its tasks. Listens on the gateway addresses of this node's networks, resolves service names
 * on the querying task's networks, and forwards everything else to the task's or the host's name servers.
 */
export class NameServer implements NetworkConsumer {
  readonly name = 'names';
  readonly #options: NameServerOptions;
  readonly #table: NameTable;
  readonly #forwarder: Forwarder;
  readonly #answers;
  readonly #took;
  readonly #failures;
  readonly #listeners: ListenerSet;
  #taskOf: (id: string) => Task | undefined = () => undefined;
  #gateways: ReadonlySet<string> = new Set();
  #savedStateTimer: Timer | undefined;
  #resolvers: { readonly servers: readonly string[]; readonly readAtMs: Ms } | undefined;

  constructor(options: NameServerOptions) {
    this.#options = options;
    const { metrics } = options;
    this.#table = new NameTable(options.nodeId);
    this.#forwarder = options.forwarder ?? new Forwarder();
    this.#answers = metrics.counter(
      'tessera_dns_answers_total',
      'DNS answers to tasks, by source and response code.',
      ['source', 'code'],
    );
    this.#took = metrics.histogram(
      'tessera_dns_answer_duration_seconds',
      'Duration of DNS answers to tasks.',
      durationBuckets,
      ['source'],
    );
    this.#failures = metrics.counter(
      'tessera_dns_failures_total',
      'DNS queries that could not be forwarded, and addresses that could not be listened on.',
      ['reason'],
    );
    this.#listeners = new ListenerSet({
      ...options,
      port: options.port ?? 53,
      onMessage: (...message) => this.#received(...message),
      onFailure: () => this.#failures.inc({ reason: 'listen' }),
    });
    metrics.observedGauge(
      'tessera_dns_addresses',
      'Gateway addresses on which the name server listens.',
      () => this.#listeners.open.length,
    );
    metrics.observedGauge(
      'tessera_dns_forwards_under_way',
      'DNS queries being forwarded to other name servers.',
      () => this.#forwarder.inFlight,
    );
  }

  useTasks(taskOf: (id: string) => Task | undefined): void {
    this.#taskOf = taskOf;
  }

  apply(view: NetworkView, changes: ViewChanges, source: ViewSource = 'managers'): Promise<void> {
    this.#table.apply(changes);
    if (source === 'saved')
      this.#savedStateTimer = this.#options.clock.after(savedStateDelayMs, () => this.#listen());
    else this.#savedStateTimer?.cancel();
    if (changes.networks.length > 0) {
      const networks = [...view.networks.values()].filter(({ isIngress }) => !isIngress);
      this.#gateways = new Set(networks.flatMap(gatewaysOf));
    }
    if (source === 'managers') this.#listen();
    // Names are up to date from here on, even if the bridges do not exist yet.
    return Promise.resolve();
  }

  reroute(changes: ViewChanges): void {
    this.#table.apply(changes);
  }

  /** Addresses it is listening on. */
  get listening(): readonly { readonly address: string; readonly port: number }[] {
    return this.#listeners.open;
  }

  close(): void {
    this.#savedStateTimer?.cancel();
    this.#listeners.want(new Set());
  }

  #listen(): void {
    this.#listeners.want(this.#gateways);
  }

  #received(...[bytes, source, isUdp, answer]: Parameters<OnMessage>): void {
    const beganAtMs = this.#options.clock.monotonic();
    const send = (decision: Decision, from: 'networks' | 'forwarded'): void => {
      if (decision.kind !== 'answer') return;
      answer(decision.message);
      this.#count(from, decision.code, beganAtMs);
    };
    const decision = decide(bytes, source, isUdp, this.#table);
    if (decision.kind !== 'forward') {
      send(decision, 'networks');
      return;
    }
    const { client, alias } = decision;
    const forwarded =
      alias === undefined
        ? this.#forward(bytes, client, isUdp)
        : this.#resolve(alias.query, client);
    forwarded.then(
      (message) => {
        if (alias !== undefined) {
          send(alias.reply(message), 'forwarded');
          return;
        }
        answer(message);
        this.#count('forwarded', (message[3] ?? 0) & 15, beganAtMs);
      },
      (error: unknown) => {
        const isMany = hasCode(error, 'LIMIT_EXCEEDED');
        this.#failures.inc({ reason: isMany ? 'too_many' : 'no_answer' });
        send(reply(decision.query, failure(ResponseCode.SERVFAIL), isUdp), 'forwarded');
      },
    );
  }

  /** The whole answer to a query of our own. */
  async #resolve(query: Uint8Array, client: DnsClient): Promise<Uint8Array> {
    const answer = await this.#forward(query, client, true);
    return isTruncatedAnswer(answer) ? this.#forward(query, client, false) : answer;
  }

  async #forward(bytes: Uint8Array, { taskId }: DnsClient, isUdp: boolean): Promise<Uint8Array> {
    const requested = this.#taskOf(taskId)?.spec?.dns?.nameservers ?? [];
    const own = requested
      .filter((server) => canonical(server) !== undefined)
      .slice(0, resolversMax);
    const servers = own.length > 0 ? own : await this.#hostResolvers();
    return this.#forwarder.ask(bytes, servers, isUdp, taskId);
  }

  async #hostResolvers(): Promise<readonly string[]> {
    const { clock, resolverPaths } = this.#options;
    const nowMs = clock.monotonic();
    if (this.#resolvers !== undefined && nowMs - this.#resolvers.readAtMs < resolversMaxAgeMs)
      return this.#resolvers.servers;
    const own = new Set([...this.#gateways].map((address) => canonical(address) ?? address));
    let servers: readonly string[] = [];
    for (const path of resolverPaths ?? ['/etc/resolv.conf']) {
      const text = await readFile(path, 'utf8').catch(() => '');
      servers = resolversIn(text, own);
      if (servers.length > 0) break;
    }
    this.#resolvers = { servers, readAtMs: nowMs };
    return servers;
  }

  #count(source: 'networks' | 'forwarded', code: number, beganAtMs: Ms): void {
    this.#answers.inc({ source, code: codeNames.get(code) ?? 'other' });
    this.#took.observe((this.#options.clock.monotonic() - beganAtMs) / 1000, { source });
  }
}

const codeNames: ReadonlyMap<number, string> = new Map(
  Object.entries(ResponseCode).map(([name, code]) => [code, name.toLowerCase()]),
);
