/**
 * Samples the usage of the host, its tasks and its proxy into the node's history (docs/guides/usage.md). Nothing is sent to the
 * managers until the leader asks.
 */
import { messageOf, sleep, withDeadline } from '#lib';
import type { Basics, Ms } from '#lib';
import { RecentUsage, UsageState, fineUsage, resourcesOf } from '#proto';
import type { NodeUsage, Task, WorkReadUsage } from '#proto';
import { StateSaver } from '../host/state-saver.ts';
import type { AgentStorage } from '../host/storage-port.ts';
import type { IngressProxy } from '../ingress/proxy-port.ts';
import type { ContainerState, ContainerUsage, Runtime } from '../runtime/port.ts';
import type { TaskView } from '../task/task-record.ts';
import { History } from './history.ts';
import type { Column, Subject } from './history.ts';
import { ownNode, readHistory } from './read-history.ts';
import { RouteMeter } from './route-meter.ts';
import { TaskMeter } from './task-meter.ts';
import type { TaskSample } from './task-meter.ts';

export type SampledTask = Pick<TaskView, 'task' | 'containers'>;

export interface UsageSamplerOptions extends Omit<Basics, 'random'> {
  readonly runtime: Pick<Runtime, 'usage' | 'hostUsage'>;
  readonly storage: Pick<AgentStorage, 'loadUsage' | 'saveUsage'>;
  readonly ingressProxy?: Pick<IngressProxy, 'stats'> | undefined;
  readonly tasks: () => readonly SampledTask[];
}

const { stepMs } = fineUsage;
/** The whole history is written each time, so this limits the wear of the disk. A crash loses at most this much. */
export const savePeriodMs: Ms = 600_000;
/** Over a shorter time, a rate is mostly noise. */
const intervalMinMs: Ms = 2_000;
const proxyDeadlineMs: Ms = 1_000;
/** Yields to the event loop after reading this many tasks. */
const tasksPerBatch = 50;
/** An exit may be reported more than once: this many are remembered. */
const knownKillsMax = 256;

type Totals = Record<Column<'service'>, number>;

export class UsageSampler {
  readonly #options: UsageSamplerOptions;
  readonly #history = new History();
  readonly #saver: StateSaver<UsageState>;
  readonly #stopping = new AbortController();
  readonly #routes: RouteMeter;
  readonly #samples;
  readonly #knownKills = new Set<string>();
  /** Of the tasks that had a running container at the last reading, by id. */
  #meters = new Map<string, TaskMeter>();
  #readAtMs: Ms = 0;
  #hostCpuUs = 0;
  #hostReadAtMs: Ms = 0;
  /** What the next sample records for each service, by id. */
  #services = new Map<string, Totals>();
  /** The history's clock is the monotonic one plus this, so a jump of the wall clock neither erases nor repeats steps. */
  #originMs: Ms;

  constructor(options: UsageSamplerOptions) {
    this.#options = options;
    const { clock, metrics, storage } = options;
    this.#originMs = clock.now() - clock.monotonic();
    this.#routes = new RouteMeter(clock.monotonic());
    this.#saver = new StateSaver({
      ...options,
      what: 'usage',
      soonMs: savePeriodMs,
      write: (state) => storage.saveUsage(state),
      collect: () => ({ state: this.#state(), saved: () => undefined }),
    });
    this.#samples = metrics.counter(
      'tessera_agent_usage_samples_total',
      'Samples taken for the usage history of this node, by outcome.',
      ['outcome'],
    );
    metrics.observedGauge(
      'tessera_agent_usage_history_bytes',
      'Memory that the usage history of this node takes, in bytes.',
      () => this.#history.byteLength,
    );
  }

  /** Call once running containers are adopted: any other container is taken to be new. */
  start(): void {
    const { log } = this.#options;
    const { signal } = this.#stopping;
    if (signal.aborted) return;
    this.#run(signal).catch((error: unknown) => {
      if (!signal.aborted) log.error('usage sampling stopped', { err: error });
    });
  }

  /** Saves the history. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#saver.close();
  }

  /** Simulates a crash: nothing more is saved. */
  abandon(): void {
    this.#stopping.abort();
    this.#saver.abandon();
  }

  /** Counts kills for lack of memory as they happen: the task may not have lived to be sampled. */
  exited(task: Task, { id, containerName, exitedAtMs, isOutOfMemory }: ContainerState): void {
    const key = `${id}/${exitedAtMs}`;
    if (isOutOfMemory !== true || this.#knownKills.has(key)) return;
    this.#knownKills.add(key);
    if (this.#knownKills.size > knownKillsMax)
      this.#knownKills.delete(this.#knownKills.values().next().value ?? '');
    const totals = this.#totalsOf(task.serviceId);
    const limitBytes = resourcesOf(task.spec, containerName)?.limits?.memoryBytes ?? 0;
    totals.oomKills++;
    totals.oomLimitBytes = Math.max(totals.oomLimitBytes, limitBytes);
  }

  read(request: WorkReadUsage): NodeUsage {
    return readHistory(this.#history, request, this.#now());
  }

  /** Omits tasks that have not run from one sample to the next. */
  recent(taskIds: readonly string[]): RecentUsage {
    const nowMs = this.#options.clock.monotonic();
    const tasks = taskIds.flatMap((id) => this.#meters.get(id)?.recent(id, nowMs) ?? []);
    return RecentUsage.create({ tasks });
  }

  #now(): Ms {
    return this.#originMs + this.#options.clock.monotonic();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    await this.#restore();
    // The first reading only sets the counters: what containers used before it belongs to no step.
    await this.#readTasks(signal);
    this.#readHost();
    for (;;) {
      const dueMs = Math.ceil((this.#now() + intervalMinMs) / stepMs) * stepMs;
      await sleep(clock, dueMs - this.#now(), signal);
      try {
        await this.#sample(signal);
        this.#samples.inc({ outcome: 'ok' });
      } catch (error) {
        signal.throwIfAborted();
        this.#samples.inc({ outcome: 'failed' });
        log.warn('usage sample failed', { err: messageOf(error) });
      }
    }
  }

  async #restore(): Promise<void> {
    const { clock, storage, log } = this.#options;
    const state = await storage.loadUsage().catch((error: unknown) => {
      log.warn('saved usage history not readable, starting a new one', { err: messageOf(error) });
    });
    if (state === undefined) return;
    // Only the wall clock knows how long the agent was away.
    const awayMs = Math.max(0, clock.now() - state.wallClockMs);
    this.#originMs = state.atMs + awayMs - clock.monotonic();
    this.#history.restore(state.series);
  }

  #state(): UsageState {
    return UsageState.create({
      atMs: Math.round(this.#now()),
      wallClockMs: Math.round(this.#options.clock.now()),
      series: this.#history.save(),
    });
  }

  /** Reads first and then records everything at once, so that a request never sees half of a sample. */
  async #sample(signal: AbortSignal): Promise<void> {
    // The middle of the step that has just ended.
    const atMs = this.#now() - stepMs / 2;
    const host = this.#readHost() ?? { cpus: 0, memoryBytes: 0 };
    const tasks = await this.#readTasks(signal);
    const routes = await this.#readRoutes();
    signal.throwIfAborted();
    const history = this.#history;
    for (const [subject, sample] of tasks) {
      history.add('task', subject, atMs, withPeaks(sample));
      const totals = this.#totalsOf(subject.serviceId);
      totals.cpus += sample.cpus;
      totals.memoryBytes += sample.memoryBytes;
      totals.peakCpus = Math.max(totals.peakCpus, sample.cpus);
      totals.peakMemoryBytes = Math.max(totals.peakMemoryBytes, sample.memoryBytes);
      totals.tasks++;
    }
    for (const [id, totals] of this.#services) history.add('service', { id }, atMs, totals);
    this.#services = new Map();
    for (const [id, rates] of routes) history.add('route', { id }, atMs, rates);
    history.add('node', { id: ownNode }, atMs, { ...withPeaks(host), tasks: tasks.size });
    history.trim(atMs);
    this.#saver.saveSoon();
  }

  #readHost(): TaskSample | undefined {
    const { clock, runtime } = this.#options;
    const usage = runtime.hostUsage();
    if (usage === undefined) return undefined;
    // The host's counter is not restarted while the agent runs, but it goes back when a CPU is taken offline.
    const cpuUs = Math.max(0, usage.cpuUs - this.#hostCpuUs);
    const elapsedMs = clock.monotonic() - this.#hostReadAtMs;
    [this.#hostCpuUs, this.#hostReadAtMs] = [usage.cpuUs, clock.monotonic()];
    return { cpus: elapsedMs > 0 ? cpuUs / elapsedMs / 1_000 : 0, memoryBytes: usage.memoryBytes };
  }

  async #readTasks(signal: AbortSignal): Promise<ReadonlyMap<Required<Subject>, TaskSample>> {
    const { clock, runtime, tasks } = this.#options;
    const sinceMs = this.#readAtMs;
    this.#readAtMs = clock.monotonic();
    const meters = new Map<string, TaskMeter>();
    const samples = new Map<Required<Subject>, TaskSample>();
    for (const { task, containers } of tasks()) {
      const readings = new Map<string, ContainerUsage | undefined>();
      for (const { id, phase } of containers.values())
        if (phase === 'running') readings.set(id, runtime.usage(id));
      if (readings.size === 0) continue;
      const { id, serviceId, slot } = task;
      const meter = this.#meters.get(id) ?? new TaskMeter(sinceMs);
      meters.set(id, meter);
      const sample = meter.take(readings, clock.monotonic());
      if (sample !== undefined) samples.set({ id, serviceId, slot }, sample);
      if (meters.size % tasksPerBatch === 0) await sleep(clock, 0, signal);
    }
    this.#meters = meters;
    return samples;
  }

  /** If the proxy does not answer, its requests are part of the next sample. */
  async #readRoutes(): Promise<ReturnType<RouteMeter['take']>> {
    const { clock, ingressProxy, log } = this.#options;
    if (ingressProxy === undefined) return new Map();
    try {
      const reading = ingressProxy.stats();
      const { services } = await withDeadline(clock, proxyDeadlineMs, 'the proxy', reading);
      return this.#routes.take(services, clock.monotonic());
    } catch (error) {
      log.debug('request counts not sampled', { err: messageOf(error) });
      return new Map();
    }
  }

  #totalsOf(serviceId: string): Totals {
    const none = withPeaks({ cpus: 0, memoryBytes: 0 });
    const totals = this.#services.get(serviceId) ?? {
      ...none,
      tasks: 0,
      oomKills: 0,
      oomLimitBytes: 0,
    };
    this.#services.set(serviceId, totals);
    return totals;
  }
}

const withPeaks = ({ cpus, memoryBytes }: TaskSample): Record<Column<'task'>, number> => ({
  cpus,
  memoryBytes,
  peakCpus: cpus,
  peakMemoryBytes: memoryBytes,
});
