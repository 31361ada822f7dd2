/** A node's logs beyond single requests: their retention, their drains, and what the leader must know about both. */
import { CoalescingTimer, messageOf } from '#lib';
import type { Basics, Labels, Ms } from '#lib';
import { LogReport, LogRetention, LogState, LoggedService } from '#proto';
import type { LogDrain, LogOrigin, SessionInfo, Task } from '#proto';
import type { LogStore } from '../runtime/log-port.ts';
import type { Runtime } from '../runtime/port.ts';
import type { SendToDrain } from './drain-port.ts';
import { namesIn, originOf } from './origin.ts';
import { keptLogsMax } from './plan-retention.ts';
import { Retention } from './retention.ts';
import { Shipper } from './shipper.ts';

/** A new service is reported before its first task can end. */
const reportSoonMs: Ms = 100;
/** Also the longest time whose lines a drain receives twice after a crash. */
const changesPeriodMs: Ms = 5_000;
const tasksChangedMs: Ms = 1_000;

export interface NodeLogsOptions extends Basics {
  readonly store: LogStore;
  readonly runtime: Pick<Runtime, 'removeLogs'>;
  /** Default: drains are ignored. */
  readonly sendToDrain?: SendToDrain | undefined;
  readonly task: (id: string) => Task | undefined;
  readonly tasks: () => readonly Task[];
  /** False if there is no session. */
  readonly onReport: (report: LogReport) => boolean;
}

export class NodeLogs {
  readonly #options: NodeLogsOptions;
  readonly #retention: Retention;
  readonly #shippers = new Map<string, Shipper>();
  readonly #timer: CoalescingTimer;
  /** As on the disk. */
  #state = LogState.create();
  /** As the leader has it. */
  #reported = LogReport.create();
  #hostname = '';
  #hasSettings = false;
  #isStopped = false;

  constructor(options: NodeLogsOptions) {
    this.#options = options;
    this.#retention = new Retention({ ...options, originOf: (id) => this.#originOf(id) });
    this.#timer = new CoalescingTimer(options.clock, () => {
      this.#save();
      this.#sendReport();
    });
    this.#observeDrains();
  }

  /** Call when the tasks and their containers are known. Until the managers answer, the saved limits apply. */
  start(): void {
    const { store } = this.#options;
    store.watch({
      onOutput: (bytes) => {
        this.#retention.noteOutput(bytes);
        for (const shipper of this.#shippers.values()) shipper.noteOutput();
      },
      onRemove: (file) => {
        for (const shipper of this.#shippers.values()) shipper.noteRemoval(file);
        this.#changed(changesPeriodMs);
      },
    });
    this.#state = store.loadState() ?? this.#state;
    if (this.#state.retention !== undefined) this.#retention.setLimits(this.#state.retention);
  }

  /** The report for a new session. */
  hello(): LogReport {
    this.#reported = this.#report();
    return this.#reported;
  }

  /** Older managers send no settings, which means the defaults. */
  setSession({ logs, node }: SessionInfo): void {
    if (this.#isStopped) return;
    this.#hostname = node?.description?.hostname ?? '';
    const retention = logs?.retention ?? LogRetention.create();
    this.#setDrains([...(logs?.drains ?? []), ...(logs?.formattedDrains ?? [])]);
    this.#hasSettings = true;
    this.#save(retention);
    this.#retention.setLimits(retention);
    // What changed while the session was opening could not be sent.
    this.#sendReport();
  }

  /** Call when a task has a new status. */
  noteTask(taskId: string): void {
    const serviceId = this.#options.task(taskId)?.serviceId;
    if (!this.#reported.services.some(({ id }) => id === serviceId)) this.#changed(reportSoonMs);
  }

  /** Call when the agent has forgotten a task. */
  noteForgotten(): void {
    this.#retention.checkWithin(tasksChangedMs);
    this.#changed(changesPeriodMs);
  }

  stop(): void {
    this.#save();
    this.abandon();
  }

  /** Stops without saving. */
  abandon(): void {
    this.#isStopped = true;
    this.#hasSettings = false;
    this.#timer.cancel();
    this.#retention.stop();
    for (const shipper of this.#shippers.values()) shipper.stop();
  }

  /** For a node that leaves its cluster: no other cluster may read these logs or apply these limits. */
  async clear(): Promise<void> {
    const { store, runtime } = this.#options;
    this.abandon();
    for (const id of store.kept.keys()) await runtime.removeLogs(id);
    store.saveState(LogState.create());
  }

  #originOf(containerId: string): LogOrigin | undefined {
    const { store, task: taskOf } = this.#options;
    const task = taskOf(namesIn(containerId).taskId);
    return store.kept.get(containerId)?.origin ?? (task && originOf(task));
  }

  #setDrains(drains: readonly LogDrain[]): void {
    const { sendToDrain: send } = this.#options;
    const isSame = (a: Pick<LogDrain, 'name' | 'createdAtMs'>) => (b: typeof a) =>
      a.name === b.name && a.createdAtMs === b.createdAtMs;
    for (const [name, shipper] of this.#shippers) {
      const drain = drains.find(isSame(shipper.drain));
      if (drain !== undefined) shipper.drain = drain;
      else {
        shipper.stop();
        this.#shippers.delete(name);
      }
    }
    if (send === undefined) return;
    const options = {
      ...this.#options,
      send,
      originOf: (id: string) => this.#originOf(id),
      hostname: () => this.#hostname,
      onChange: () => this.#changed(changesPeriodMs),
    };
    for (const drain of drains.filter(({ name }) => !this.#shippers.has(name))) {
      const saved = this.#state.drains.find(isSame(drain));
      this.#shippers.set(drain.name, new Shipper(options, drain, saved));
    }
  }

  #changed(withinMs: Ms): void {
    if (!this.#isStopped) this.#timer.fireWithin(withinMs);
  }

  #save(retention = this.#state.retention): void {
    if (!this.#hasSettings) return;
    const drains = [...this.#shippers.values()].map(({ progress }) => progress);
    const state = LogState.create({ retention, drains });
    if (JSON.stringify(state) === JSON.stringify(this.#state)) return;
    this.#state = state;
    try {
      this.#options.store.saveState(state);
    } catch (error) {
      this.#options.log.warn('saving the state of logs failed', { err: messageOf(error) });
    }
  }

  /** Includes the services of current tasks, since the managers remove a task before this node keeps its log. */
  #report(): LogReport {
    const { store, tasks } = this.#options;
    const kept = [...store.kept.values()].flatMap(({ origin }) => origin ?? []);
    const names = new Map([...tasks(), ...kept].map((one) => [one.serviceId, one.serviceName]));
    names.delete('');
    const services = [...names]
      .slice(0, keptLogsMax)
      .map(([id, name]) => LoggedService.create({ id, name }))
      .toSorted((a, b) => (a.id < b.id ? -1 : 1));
    const drains = [...this.#shippers.values()].map(({ status }) => status);
    return LogReport.create({ services, drains });
  }

  #sendReport(): void {
    const report = this.#report();
    if (JSON.stringify(report) !== JSON.stringify(this.#reported) && this.#options.onReport(report))
      this.#reported = report;
  }

  #observeDrains(): void {
    const { metrics } = this.#options;
    const each = (read: (shipper: Shipper) => number) => (): (readonly [Labels, number])[] =>
      [...this.#shippers].map(([drain, shipper]) => [{ drain }, read(shipper)]);
    metrics.observedCounters(
      'tessera_log_drain_lines_total',
      'Lines delivered to a log drain.',
      ['drain'],
      each(({ sentLines }) => sentLines),
    );
    metrics.observedCounters(
      'tessera_log_drain_dropped_bytes_total',
      'Output that was removed before it was sent to a log drain, or that the drain rejected.',
      ['drain'],
      each(({ status }) => status.droppedBytes),
    );
    metrics.observedGauges(
      'tessera_log_drain_backlog_bytes',
      'Output that waits on this node for a log drain.',
      ['drain'],
      each(({ backlogBytes }) => backlogBytes),
    );
    metrics.observedGauges(
      'tessera_log_drain_failing',
      '1 if the last attempt to send to a log drain failed.',
      ['drain'],
      each(({ status }) => (status.error === '' ? 0 : 1)),
    );
  }
}
