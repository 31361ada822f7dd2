/**
 * Reads the open and held requests of the services that autoscale, or are in the gap of an update, from HAProxy: every second, and as soon as a request is
 * held. It only reads, so it has a loop of its own, which no certificate or reload delays. Without such services it rests.
 */
import { messageOf, sleep, Wakeup } from '#lib';
import type { Clock, Counter, Labels, Logger, Metrics, Ms } from '#lib';
import type { HaproxyHost } from './haproxy-host.ts';
import type { HaproxyProcess } from './haproxy-process.ts';
import { heldRing, heldTable, isHolding, parseHeld } from './hold-rules.ts';
import type { HeldRow } from './hold-rules.ts';
import { taskOfServer } from './plan.ts';
import type { DemandSample, ProxyState, ServiceLoad } from './proxy-port.ts';
import { parseStat } from './read-back.ts';
import type { Running, StatRow } from './read-back.ts';

const sampleMs: Ms = 1_000;
/** Limits the samples, and so the reports, that a flood of held requests causes. */
const pauseMs: Ms = 50;
const retryMs: Ms = 250;
/** Beyond this many, one question about all backends is cheaper. */
const namedBackendsMax = 16;

export interface DemandWatcherOptions {
  readonly host: HaproxyHost;
  readonly process: HaproxyProcess;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  readonly running: () => Running | undefined;
  readonly onSample: (sample: DemandSample) => void;
}

interface Watched {
  /** By service id. */
  readonly names: ReadonlyMap<string, string>;
  /** Service ids, by task id and by the key in HAProxy's table. */
  readonly ofTask: ReadonlyMap<string, string>;
  readonly ofKey: ReadonlyMap<string, string>;
}

export class DemandWatcher {
  readonly #options: DemandWatcherOptions;
  readonly #refusals: Counter;
  readonly #wakeup = new Wakeup();
  readonly #closing = new AbortController();
  readonly #loop: Promise<void>;
  #watched: Watched = { names: new Map(), ofTask: new Map(), ofKey: new Map() };
  #loads: ReadonlyMap<string, ServiceLoad> = new Map();
  /** The current worker: its table at the last sample, and the connection on which it announces held requests. */
  #worker: { readonly pid: number; table: ReadonlyMap<string, HeldRow> } | undefined;
  #events: AbortController | undefined;
  /** Old workers without a request to these services. They begin no new ones. */
  #finished = new Set<number>();

  constructor(options: DemandWatcherOptions) {
    this.#options = options;
    const { metrics } = options;
    const byService = (count: 'open' | 'held') => (): [Labels, number][] =>
      Array.from(this.#watched.names, ([id, service]) => [
        { service },
        this.#loads.get(id)?.[count] ?? 0,
      ]);
    metrics.observedGauges(
      'tessera_proxy_open_requests',
      'Requests and WebSockets through this node that the tasks of a service with autoscaling have not finished.',
      ['service'],
      byService('open'),
    );
    metrics.observedGauges(
      'tessera_proxy_held_requests',
      'Requests that wait in the proxy of this node for a task of a service with autoscaling.',
      ['service'],
      byService('held'),
    );
    this.#refusals = metrics.counter(
      'tessera_proxy_hold_refusals_total',
      'Requests that got status 503 because too many were waiting for a task (full), or none started in time (timeout).',
      ['service', 'reason'],
    );
    this.#loop = this.#runLoop();
  }

  get serviceIds(): ReadonlySet<string> {
    return new Set(this.#watched.names.keys());
  }

  isHolding(serviceId: string): boolean {
    return (this.#loads.get(serviceId)?.held ?? 0) > 0;
  }

  follow({ settings, services, endpoints }: ProxyState): void {
    const own = settings?.isEnabled === true ? services.filter((one) => one.isAutoscaled) : [];
    const known = this.#watched.names;
    if (own.length + known.size === 0) return;
    const names = new Map(own.map(({ serviceId, name }) => [serviceId, name]));
    if (own.some(({ serviceId }) => !known.has(serviceId))) this.#finished.clear();
    const tasks = endpoints.filter(({ serviceId }) => names.has(serviceId));
    this.#watched = {
      names,
      ofTask: new Map(tasks.map(({ taskId, serviceId }) => [taskId, serviceId])),
      ofKey: new Map(own.map(({ serviceId }) => [this.#options.host.digest(serviceId), serviceId])),
    };
    if (own.length === 0 || known.size === 0) this.#wakeup.trigger();
  }

  /** Another worker has taken over. */
  sampleSoon(): void {
    if (this.#watched.names.size > 0) this.#wakeup.trigger();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#loop;
    this.#events?.abort();
  }

  async #runLoop(): Promise<void> {
    const { clock, log, onSample } = this.#options;
    const { signal } = this.#closing;
    let delayMs: Ms | undefined;
    for (;;) {
      const timer =
        delayMs === undefined ? undefined : clock.after(delayMs, () => this.#wakeup.trigger());
      await this.#wakeup.wait(signal).catch(() => undefined);
      timer?.cancel();
      if (signal.aborted) return;
      const loads = await this.#sample(this.#watched).catch((error: unknown) => {
        log.debug('requests not sampled', { err: messageOf(error) });
        return undefined;
      });
      if (signal.aborted) return;
      this.#loads = loads ?? this.#loads;
      onSample(loads);
      delayMs = (loads === undefined ? retryMs : sampleMs) - pauseMs;
      if (this.#watched.names.size === 0) delayMs = undefined;
      await sleep(clock, pauseMs, signal).catch(() => undefined);
    }
  }

  async #sample(watched: Watched): Promise<ReadonlyMap<string, ServiceLoad>> {
    const { host, process, clock } = this.#options;
    const loads = new Map<string, { open: number; held: number; busyAtMs: Ms }>();
    for (const [id, { busyAtMs }] of this.#loads)
      if (watched.names.has(id)) loads.set(id, { open: 0, held: 0, busyAtMs });
    if (watched.names.size === 0 || !host.isRunning()) {
      this.#events?.abort();
      return loads;
    }
    const { worker = 0, old } = await process.processes();
    // Before the table is read, so that every request is in the table or announced later.
    this.#listenTo(worker);
    const rows = await this.#currentRows(watched, worker);
    const table = parseHeld(await host.ask('runtime', `show table ${heldTable}`));
    const oldRows = await this.#oldRows(watched, old);
    const nowMs = clock.monotonic();
    const loadOf = (id: string) =>
      loads.getOrInsert(id, { open: 0, held: 0, busyAtMs: Number.NEGATIVE_INFINITY });
    for (const { server = '', open, quietSeconds } of [...rows, ...oldRows]) {
      const id = watched.ofTask.get(taskOfServer(server));
      if (id === undefined || (open === 0 && quietSeconds < 0)) continue;
      const load = loadOf(id);
      load.open += open;
      // HAProxy subtracts whole seconds, so up to one less may have passed.
      const quietMs = open > 0 ? 0 : Math.max(0, quietSeconds - 1) * 1_000;
      load.busyAtMs = Math.max(load.busyAtMs, nowMs - quietMs);
    }
    const passed = Map.groupBy(
      rows.filter(({ backend }) => isHolding(backend)),
      ({ server = '' }) => watched.ofTask.get(taskOfServer(server)),
    );
    for (const [key, row] of table) {
      const id = watched.ofKey.get(key);
      if (id === undefined) continue;
      this.#countRefusals(watched.names.get(id) ?? '', row, this.#worker?.table.get(key));
      const held = (passed.get(id) ?? []).reduce((rest, { open }) => rest - open, row.entered);
      if (held > 0) Object.assign(loadOf(id), { held, busyAtMs: nowMs });
    }
    this.#worker = { pid: worker, table };
    return loads;
  }

  #listenTo(pid: number): void {
    if (this.#worker?.pid !== pid) {
      // The connection would keep the old worker from exiting.
      this.#events?.abort();
      this.#worker = { pid, table: new Map() };
    }
    if (this.#events?.signal.aborted === false) return;
    const events = new AbortController();
    this.#events = events;
    const command = `show events ${heldRing} -w -n`;
    void this.#options.host
      .follow(command, () => this.#wakeup.trigger(), events.signal)
      .then(() => events.abort());
  }

  /** The servers of at least the watched tasks. */
  async #currentRows({ ofTask }: Watched, pid: number): Promise<StatRow[]> {
    if (ofTask.size === 0) return [];
    const running = this.#options.running();
    const named = [...(running?.backends ?? [])].flatMap(([name, servers]) =>
      servers.keys().some((server) => ofTask.has(taskOfServer(server))) ? name : [],
    );
    const isNamed = running?.pid === pid && named.length <= namedBackendsMax;
    const rows: StatRow[] = [];
    for (const backend of isNamed ? named : ['-1'])
      rows.push(...parseStat(await this.#options.host.ask('runtime', `show stat ${backend} 4 -1`)));
    return rows;
  }

  /** A WebSocket stays with the worker that it began in. */
  async #oldRows({ ofTask }: Watched, pids: readonly number[]): Promise<StatRow[]> {
    const rows: StatRow[] = [];
    this.#finished = this.#finished.intersection(new Set(pids));
    for (const pid of pids) {
      if (this.#finished.has(pid)) continue;
      const all = parseStat(await this.#options.host.ask('master', `@!${pid} show stat -1 4 -1`));
      const own = all.filter(({ server = '' }) => ofTask.has(taskOfServer(server)));
      if (all.length > 0 && own.every(({ open }) => open === 0)) this.#finished.add(pid);
      rows.push(...own);
    }
    return rows;
  }

  #countRefusals(service: string, now: HeldRow, before: HeldRow | undefined): void {
    const full = now.tooMany - (before?.tooMany ?? 0);
    const timeout = now.tooLate - (before?.tooLate ?? 0);
    for (const [reason, count] of Object.entries({ full, timeout }))
      if (count > 0) this.#refusals.inc({ service, reason }, count);
  }
}
