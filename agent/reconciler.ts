import type { Basics, Ms, Timer } from '#lib';
import { ClusterError, durationBuckets, messageOf, withDeadline } from '#lib';
import type { AgentState, NodeDescription, Task, TaskStatus } from '#proto';
import {
  AgentState as AgentStateMessage,
  PublishMode,
  TaskState,
  mountText,
  writtenMountsOf,
} from '#proto';
import type { AssignmentChange } from './session/assignments.ts';
import type { HostFiles } from './host/host-files.ts';
import { ImageResolver } from './images/image-resolver.ts';
import { ConcurrencyLimiter } from './concurrency-limiter.ts';
import { healthChecksMax } from './health/health-monitor.ts';
import type { OpenNetworkProbe } from './health/probes.ts';
import { serviceLinksOf } from './network/view/names.ts';
import { gatewaysOfTask } from './network/view/gateways.ts';
import {
  isolationError,
  isRouted,
  routedPortsOfTask,
  targetsOfTask,
} from './network/view/targets.ts';
import type { NetworkView } from './network/view/view.ts';
import { isFinal, orphanTask } from './task/task-spec.ts';
import type { NetworkAttachment, TaskNetworks } from './runtime/network-port.ts';
import type { ContainerState, Runtime } from './runtime/port.ts';
import type { Savable, StateSaver } from './host/state-saver.ts';
import { heldBy, takeResources } from './task/generic-resources.ts';
import type { GenericResources, HeldResources } from './task/generic-resources.ts';
import { isOverdue, reportedStatus, supersedes } from './task/local-restart.ts';
import { TaskLease } from './task/task-lease.ts';
import type { TaskGuard } from './runtime/task-guard.ts';
import { isRunning } from './task/port-steps.ts';
import { TaskController } from './task/task-controller.ts';
import { isMounting } from './volumes/volume-streams.ts';
import type { TaskHost } from './task/task-host.ts';
import { observeTasks } from './task/task-metrics.ts';
import type { TaskView } from './task/task-record.ts';

/** Concurrent calls that create, start or remove containers. More do not make a host faster. */
export const containerCallsMax = 8;
/** Concurrent signals. */
const signalCallsMax = 8;
/** All containers are listed periodically, in case an exit event was lost. */
const relistPeriodMs: Ms = 30_000;
const listDeadlineMs: Ms = 30_000;

export interface ReconcilerOptions extends Basics {
  readonly nodeId: string;
  readonly networkView: NetworkView;
  /** This host's network rules are up to date; `driveAll` is called when that becomes true. */
  readonly areNetworksSettled: () => boolean;
  /** Why this host cannot enforce isolation; empty = it can. `driveAll` is called when it no longer can. */
  readonly isolationProblem: () => string;
  readonly runtime: Runtime;
  readonly networks: TaskNetworks;
  readonly taskGuard?: TaskGuard;
  readonly openNetworkProbe?: OpenNetworkProbe;
  readonly genericResources?: GenericResources;
  readonly files: HostFiles;
  readonly payload: TaskHost['payload'];
  readonly describe: () => Promise<NodeDescription>;
  readonly address: string;
  /** `driveAll` is called when it changes from Infinity. */
  readonly aloneAtMs: TaskHost['aloneAtMs'];
  /** Called for each exit of a task's container, possibly more than once. */
  readonly onExit?: (task: Task, state: ContainerState) => void;
  /** `status`: as the managers get it. */
  readonly onStatus: (taskId: string, status: TaskStatus, isAwaited: boolean) => void;
  readonly isReported: TaskHost['isReported'];
  readonly onVolumesChanged?: () => void;
  readonly onForgotten: (taskId: string) => void;
}

/** A task's containers and network attachment, as found on the host. */
interface Found {
  readonly containers: readonly ContainerState[];
  readonly network: NetworkAttachment | undefined;
}

/** Makes the host's containers match the assignments. Owns the controllers of all tasks. */
export class Reconciler {
  readonly #options: ReconcilerOptions;
  readonly #tasks = new Map<string, TaskController>();
  readonly #host: TaskHost;
  /** Containers of tasks that are not known (yet); a task claims its own when it is assigned. */
  readonly #unclaimed = new Map<string, Found>();
  readonly lease: TaskLease;
  #saver: StateSaver<AgentState> | undefined;
  #unsubscribe: (() => void) | undefined;
  #timer: Timer | undefined;
  #isListing = false;
  #isStopped = false;
  #onEmpty: (() => void) | undefined;

  constructor(options: ReconcilerOptions) {
    this.#options = options;
    const onRegained = (): void => this.driveAll();
    this.lease = new TaskLease({ ...options, views: () => this.views(), onRegained });
    this.#host = this.#makeHost();
    observeTasks(options, () => this.views());
  }

  /** Call this first. Not an option, since the saver needs the reconciler. */
  useSaver(saver: StateSaver<AgentState>): void {
    this.#saver = saver;
  }

  get taskCount(): number {
    return this.#tasks.size;
  }

  task(id: string): Task | undefined {
    return this.#tasks.get(id)?.view.task;
  }

  /** For reports and tests: ascending by id. */
  views(): readonly TaskController['view'][] {
    return [...this.#tasks.values()]
      .map(({ view }) => view)
      .toSorted((a, b) => (a.task.id < b.task.id ? -1 : 1));
  }

  /** The state to save. Tasks that the managers removed are included until they are cleaned up. */
  collect(): Savable<AgentState> {
    const controllers = [...this.#tasks.values()];
    const saved = controllers.map((controller) => ({
      controller,
      status: controller.view.status,
    }));
    const tasks = saved.map(({ controller, status }) => ({ ...controller.view.task, status }));
    return {
      state: AgentStateMessage.create({ nodeId: this.#options.nodeId, tasks }),
      saved: () => {
        for (const { controller, status } of saved) controller.saved(status);
      },
    };
  }

  /** Loads saved state. Nothing is done before `adopt`. */
  restore(state: AgentState): void {
    if (state.nodeId !== this.#options.nodeId) return;
    for (const task of state.tasks) {
      const controller = new TaskController(task, this.#host);
      controller.restored();
      this.#tasks.set(task.id, controller);
    }
  }

  /**
   * Adopts the running containers of known tasks. Containers of unknown tasks are left alone until `removeUnknown`.
   * RUNTIME_UNAVAILABLE if the runtime does not respond.
   */
  async adopt(signal: AbortSignal): Promise<void> {
    const { runtime, networks, log } = this.#options;
    this.#unsubscribe ??= runtime.onExit((state) => this.#exited(state));
    await networks.start(signal);
    await this.lease.restore();
    const found = await this.#findAll(signal);
    for (const [id, controller] of this.#tasks) {
      const { containers, network } = found.get(id) ?? { containers: [], network: undefined };
      controller.adopt(containers, network);
      found.delete(id);
    }
    for (const [id, unclaimed] of found) this.#unclaimed.set(id, unclaimed);
    log.info('adopted containers', { tasks: this.#tasks.size, unclaimed: this.#unclaimed.size });
    this.driveAll();
    this.#scheduleRelist(relistPeriodMs);
  }

  /** Applies an assignment change, which is saved before it is acted on. */
  async apply(change: AssignmentChange): Promise<void> {
    if (this.#isStopped) return;
    const added: Task[] = [];
    for (const task of change.upserted) {
      if (this.#tasks.has(task.id)) continue;
      const controller = new TaskController(task, this.#host);
      this.#tasks.set(task.id, controller);
      this.#claim(task.id, controller);
      added.push(task);
    }
    const wanted = new Set(change.upserted.map(({ id }) => id));
    const dropped = change.isFull
      ? [...this.#tasks.keys()].filter((id) => !wanted.has(id))
      : change.removedIds;
    if (added.length > 0) await this.#saver?.saveNow();
    else this.#saver?.saveSoon();
    if (this.#isStopped) return;
    for (const id of dropped) this.#tasks.get(id)?.drop();
    for (const task of change.upserted) this.#tasks.get(task.id)?.assign(task);
  }

  /** Removes everything that belongs to no task of this node. Only after the first full set of assignments. */
  async removeUnknown(signal: AbortSignal): Promise<void> {
    const { files, log } = this.#options;
    const [found, filed] = await Promise.all([this.#findAll(signal), files.listTasks()]);
    if (this.#isStopped) return;
    this.#unclaimed.clear();
    const nothing: Found = { containers: [], network: undefined };
    for (const id of new Set([...found.keys(), ...filed])) {
      if (this.#tasks.has(id)) continue;
      const { containers, network } = found.get(id) ?? nothing;
      log.warn('removing leftovers of an unknown task', {
        taskId: id,
        containers: containers.length,
      });
      const controller = new TaskController(orphanTask(id, containers), this.#host);
      this.#tasks.set(id, controller);
      controller.adopt(containers, network);
      controller.drop();
    }
  }

  /** Removes every task; resolves when they are cleaned up. */
  async drain(): Promise<void> {
    if (this.#tasks.size === 0) return;
    const empty = Promise.withResolvers<void>();
    this.#onEmpty = empty.resolve;
    for (const controller of this.#tasks.values()) controller.drop();
    await empty.promise;
  }

  /** Call when a condition changes that many tasks may be waiting for. */
  driveAll(): void {
    for (const controller of this.#tasks.values()) controller.drive();
  }

  /** Lists all containers in about `delayMs`. */
  relistSoon(delayMs: Ms): void {
    this.#scheduleRelist(delayMs);
  }

  /** Containers keep running. Resolves when no step is in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#unsubscribe?.();
    this.#timer?.cancel();
    await Promise.all([...this.#tasks.values()].map((controller) => controller.close()));
  }

  /** All of Tessera's containers and network attachments on the host, by task. */
  async #findAll(signal: AbortSignal): Promise<Map<string, Found>> {
    const { runtime, networks } = this.#options;
    const [states, attachments] = await Promise.all([runtime.list(signal), networks.list(signal)]);
    const byTask = Map.groupBy(states, ({ taskId }) => taskId);
    const networkOf = new Map(attachments.map((attachment) => [attachment.taskId, attachment]));
    const ids = new Set([...byTask.keys(), ...networkOf.keys()]);
    return new Map(
      [...ids].map((id): [string, Found] => [
        id,
        { containers: byTask.get(id) ?? [], network: networkOf.get(id) },
      ]),
    );
  }

  #claim(taskId: string, controller: TaskController): void {
    const found = this.#unclaimed.get(taskId);
    if (found === undefined) return;
    this.#unclaimed.delete(taskId);
    controller.adopt(found.containers, found.network);
  }

  #exited(state: ContainerState): void {
    const controller = this.#tasks.get(state.taskId);
    if (controller !== undefined) this.#options.onExit?.(controller.view.task, state);
    controller?.observe(state);
    const found = this.#unclaimed.get(state.taskId);
    if (found === undefined) return;
    const containers = found.containers.map((known) => (known.id === state.id ? state : known));
    this.#unclaimed.set(state.taskId, { ...found, containers });
  }

  #scheduleRelist(delayMs: Ms): void {
    if (this.#isStopped) return;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, () => void this.#relist());
  }

  async #relist(): Promise<void> {
    if (this.#isListing || this.#isStopped) return;
    this.#isListing = true;
    const { clock, runtime, log } = this.#options;
    const before = new Map([...this.#tasks.values()].map((task) => [task, task.changes]));
    const abort = new AbortController();
    try {
      const listing = runtime.list(abort.signal);
      const states = await withDeadline(clock, listDeadlineMs, 'listing containers', listing);
      if (!this.#isStopped) this.#takeList(states, before);
    } catch (error) {
      abort.abort(error);
      log.warn('listing containers failed', { err: messageOf(error) });
    } finally {
      this.#isListing = false;
      this.#scheduleRelist(relistPeriodMs);
    }
  }

  #takeList(states: readonly ContainerState[], before: ReadonlyMap<TaskController, number>): void {
    const byTask = Map.groupBy(states, ({ taskId }) => taskId);
    for (const [id, task] of this.#tasks) {
      const listed = byTask.get(id) ?? [];
      // A step ran in between, so the list may be older than its result. Exits are still valid.
      if (task.isBusy || before.get(task) !== task.changes)
        for (const state of listed) task.observe(state);
      else task.relisted(listed);
    }
  }

  #makeHost(): TaskHost {
    const { runtime, networks, files, clock, random, log, metrics } = this.#options;
    const steps = metrics.counter('tessera_agent_steps_total', 'Completed task steps.', [
      'step',
      'outcome',
    ]);
    const took = metrics.histogram(
      'tessera_agent_step_duration_seconds',
      'Duration of task steps, including the time in the queue.',
      durationBuckets,
      ['step'],
    );
    const restarts = metrics.counter(
      'tessera_agent_local_restarts_total',
      'Restarts by this node: of containers inside their task, and of tasks while it had no managers.',
    );
    return {
      aloneAtMs: this.#options.aloneAtMs,
      hasOverdueTask: (serviceId) =>
        this.#tasks
          .values()
          .some(({ view }) => view.task.serviceId === serviceId && isOverdue(view)),
      isSuperseded: (task) => this.#tasks.values().some(({ view }) => supersedes(view.task, task)),
      restarted: () => restarts.inc(),
      runtime,
      networks,
      files,
      clock,
      random,
      log,
      describe: () => this.#options.describe(),
      nodeAddress: this.#options.address,
      payload: this.#options.payload,
      isReported: this.#options.isReported,
      images: new ImageResolver(runtime.images),
      containerCalls: new ConcurrencyLimiter(containerCallsMax),
      signalCalls: new ConcurrencyLimiter(signalCallsMax),
      healthChecks: new ConcurrencyLimiter(healthChecksMax),
      openNetworkProbe: this.#options.openNetworkProbe,
      isPaused: (pid) => files.clusterVolumes.isPaused(pid),
      save: async () => {
        if ((await this.#saver?.saveNow()) === true) return;
        throw new ClusterError('RUNTIME_ERROR', 'saving the status failed');
      },
      statusChanged: (taskId, status) => this.#statusChanged(taskId, status),
      gatewaysOf: (task) => gatewaysOfTask(this.#options.networkView, task),
      serviceLinksOf: (task) => serviceLinksOf(this.#options.networkView, task),
      lease: this.lease,
      isRouted: (task) => isRouted(this.#options.networkView, task),
      targetsOf: (task) => targetsOfTask(this.#options.networkView, task),
      routedPortsOf: (task) => routedPortsOfTask(this.#options.networkView, task),
      areNetworksSettled: () => this.#options.areNetworksSettled(),
      isolationErrorOf: (task) =>
        isolationError(this.#options.networkView, task, this.#options.isolationProblem()),
      takeResources: (task) => this.#takeResources(task),
      isPortBeingFreed: (taskId) => this.#isPortBeingFreed(taskId),
      busyMountOf: (task) => this.#busyMountOf(task),
      forget: (taskId) => this.#forget(taskId),
      views: () => this.views(),
      volumesChanged: () => this.#options.onVolumesChanged?.(),
      usesVolume: (id) => this.views().some((view) => isMounting(view, id)),
      relistSoon: (delayMs) => this.#scheduleRelist(delayMs),
      stepDone: (step, outcome, tookMs) => {
        steps.inc({ step, outcome });
        took.observe(tookMs / 1000, { step });
      },
    };
  }

  #statusChanged(taskId: string, status: TaskStatus): void {
    // States below RUNNING are derived again from the host after a restart.
    const isChecked = status.containers.some(({ health }) => health !== undefined);
    const isRestarted = status.localRestarts !== undefined;
    if (status.state >= TaskState.RUNNING || isChecked || isRestarted) this.#saver?.saveSoon();
    const desired = this.#tasks.get(taskId)?.view.task.desiredState ?? TaskState.RUNNING;
    const isAwaited =
      status.state >= TaskState.RUNNING ||
      (status.state === TaskState.READY && desired <= TaskState.READY);
    this.#options.onStatus(taskId, reportedStatus(status), isAwaited || isRestarted);
  }

  #forget(taskId: string): void {
    this.#tasks.delete(taskId);
    this.#saver?.saveSoon();
    this.#options.onForgotten(taskId);
    if (this.#tasks.size === 0) this.#onEmpty?.();
  }

  #takeResources({ id, spec }: Task): HeldResources {
    const { genericResources = new Map() } = this.#options;
    const reserved = spec?.resources?.reservations?.generic ?? {};
    return takeResources(genericResources, reserved, this.#heldByOthers(id));
  }

  /** A finished task holds its resources until its last container has exited. */
  *#heldByOthers(taskId: string): Iterable<HeldResources> {
    for (const [id, { view }] of this.#tasks)
      if (id !== taskId && view.held !== undefined && isUsing(view)) yield view.held;
    for (const { containers } of this.#unclaimed.values()) {
      const held = heldBy(containers.filter(({ phase }) => phase === 'running'));
      if (held !== undefined) yield held;
    }
  }

  /** The containers of unknown tasks may write to anything, and are about to be removed. */
  #busyMountOf({ id: taskId, spec }: Task): string {
    const wanted = writtenMountsOf(spec).filter(({ isShared }) => !isShared);
    const [first] = wanted;
    if (first === undefined) return '';
    for (const { containers } of this.#unclaimed.values())
      if (containers.some(isRunning)) return mountText(first);
    for (const [id, { view, isBusy }] of this.#tasks) {
      const isEnding = view.isDropped || isFinal(view.status.state) || isStopping(view.task);
      if (id === taskId || !isEnding) continue;
      const isStarting = isBusy && view.status.state === TaskState.STARTING;
      if (!isStarting && ![...view.containers.values()].some(isRunning)) continue;
      const held = new Set(writtenMountsOf(view.resolvedTask.spec).map(({ source }) => source));
      // After a restart of the agent, the templates of a running task are not filled in again.
      const isUnknown =
        view.task.serviceId === '' || [...held].some((source) => source.includes('{{'));
      const busy = wanted.find(({ source }) => isUnknown || held.has(source));
      if (busy !== undefined) return mountText(busy);
    }
    return '';
  }

  #isPortBeingFreed(taskId: string): boolean {
    const wanted = this.#tasks.get(taskId)?.view.task.ports ?? [];
    for (const [id, { view }] of this.#tasks) {
      const isEnding = view.isDropped || isFinal(view.status.state) || isStopping(view.task);
      if (id === taskId || !isEnding || view.network === undefined) continue;
      const isHeld = view.task.ports.some((held) =>
        wanted.some(
          (port) =>
            port.mode === PublishMode.HOST &&
            port.protocol === held.protocol &&
            port.publishedPort === held.publishedPort,
        ),
      );
      if (isHeld) return true;
    }
    return false;
  }
}

const isUsing = ({ status, containers }: TaskView): boolean =>
  !isFinal(status.state) || [...containers.values()].some(({ phase }) => phase === 'running');

const isStopping = (task: Task): boolean => task.desiredState > TaskState.COMPLETE;
