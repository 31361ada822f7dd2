/**
 * Tracks how far a service has converged to its spec, from the messages of Control.Watch. Has no side effects.
 */
import { CanaryState, NodeState, TaskState, TaskStateNames, UpdateState } from '#proto';
import { WatchEventKind, replicasOf as liveCountOf } from '#proto';
import type { Node, Service, Task, UpdateStatus, WatchResponse } from '#proto';
import { jobView } from './job-view.ts';
import { failureOf, isGivenUp, hasSucceeded, reasonOf } from './outcome.ts';
import type { ConvergenceView, PlaceView } from './outcome.ts';

/** Whether it still counts for its slot. */
const isMember = (task: Task): boolean => task.desiredState < TaskState.REMOVE;
const isOver = (task: Task): boolean => (task.status?.state ?? 0) >= TaskState.COMPLETE;
const hasEnded = (task: Task): boolean => isOver(task) || task.nodeId === '';

export interface ConvergenceOptions {
  /** The requested change is a rollback. */
  readonly isRollback: boolean;
  /** The service after the change; used to ignore the status of an earlier update. */
  readonly changed?: Service | undefined;
  /** The change was a request to run a job. */
  readonly isTriggered?: boolean;
  /** For a job, follow whichever run is newest. */
  readonly isNewestRun?: boolean;
}

/** Update states that last until the service is changed again. */
const finalStates: ReadonlySet<UpdateState> = new Set([
  UpdateState.PAUSED,
  UpdateState.ROLLBACK_PAUSED,
  UpdateState.ROLLBACK_COMPLETED,
]);

export class Convergence {
  readonly #serviceId: string;
  readonly #tasks = new Map<string, Task>();
  readonly #nodes = new Map<string, Node>();
  #service: Service | undefined;
  #isGone = false;
  readonly #isRollback: boolean;
  readonly #earlierUpdate: UpdateStatus | undefined;
  readonly #jobRun: number;
  readonly #isTriggered: boolean;
  readonly #isNewestRun: boolean;

  constructor(serviceId: string, options: ConvergenceOptions) {
    this.#serviceId = serviceId;
    this.#isRollback = options.isRollback;
    this.#jobRun = options.changed?.jobStatus?.lastRun ?? 1;
    this.#isTriggered = options.isTriggered === true;
    this.#isNewestRun = options.isNewestRun === true;
    const status = options.changed?.updateStatus;
    if (status !== undefined && finalStates.has(status.state)) this.#earlierUpdate = status;
  }

  /** Applies a complete snapshot, which replaces the current state, or a complete commit. */
  apply(response: WatchResponse): void {
    if (response.isSnapshot) {
      this.#tasks.clear();
      this.#nodes.clear();
      this.#isGone = true;
    }
    for (const event of response.events) {
      const isRemoved = event.kind === WatchEventKind.REMOVE;
      if (event.object?.kind === 'service' && event.object.service.id === this.#serviceId) {
        this.#service = event.object.service;
        this.#isGone = isRemoved;
      } else if (event.object?.kind === 'node')
        this.#nodes.set(event.object.node.id, event.object.node);
      else if (event.object?.kind === 'task') {
        const { task } = event.object;
        if (task.serviceId !== this.#serviceId) continue;
        if (isRemoved) this.#tasks.delete(task.id);
        else this.#tasks.set(task.id, task);
      }
    }
  }

  /** Node names, for the labels of a global service. */
  setNodes(nodes: readonly Node[]): void {
    this.#nodes.clear();
    for (const node of nodes) this.#nodes.set(node.id, node);
  }

  /** Whether a global service may still get tasks on nodes that a new leader has not heard from. */
  awaitsNodes(): boolean {
    if (this.#service?.spec?.mode?.kind !== 'global') return false;
    return this.#nodes.values().some(({ status }) => status?.state === NodeState.UNKNOWN);
  }

  view(): ConvergenceView {
    const service = this.#service;
    if (service === undefined || this.#isGone)
      return { ...nothing, exists: service === undefined && !this.#isGone };
    return { ...this.#viewOf(service), waitingFor: service.dependencyStatus?.waitingFor ?? [] };
  }

  #viewOf(service: Service): ConvergenceView {
    if (service.isStopped)
      return withoutTasks(this.#tasks.values().every(hasEnded) ? 'stopped' : 'stopping');
    if (service.skippedVersion > 0 && service.skippedVersion === service.specVersion) {
      const { state = UpdateState.NONE, message = '' } = service.updateStatus ?? {};
      const isIntended = this.#isRollback || this.#earlierUpdate !== undefined;
      const failure = failureOf(state, message, [], isIntended);
      return { ...withoutTasks('has already run'), failure };
    }
    if (service.jobStatus !== undefined) {
      const isAwaited = this.#isTriggered || service.spec?.job?.schedule === undefined;
      const nodeName = (id: string): string => this.#nodeName(id);
      const run = this.#isNewestRun ? service.jobStatus.lastRun : this.#jobRun;
      return jobView({
        service,
        tasks: this.#tasks.values(),
        nodeName,
        run: isAwaited ? run : 0,
      });
    }
    const update = service.updateStatus;
    // Ignore the status of another version of the spec.
    const isAbout = update !== undefined && update.specVersion === service.specVersion;
    const isEarlier =
      isAbout &&
      update.state === this.#earlierUpdate?.state &&
      update.startedAtMs === this.#earlierUpdate.startedAtMs;
    const isWaiting = isAbout && update.canary === CanaryState.WAITING;
    const state = isAbout && !isEarlier && !isWaiting ? update.state : UpdateState.NONE;
    // After an update has ended, remaining tasks of the previous spec are kept.
    const isOver = isEarlier || isWaiting || completedStates.has(state);
    const isCurrent = (task: Task): boolean =>
      task.specVersion === service.specVersion ||
      (isOver && task.desiredState <= TaskState.RUNNING);
    const places = this.#places(service, isCurrent);
    const done = places.filter((place) => place.isDone).length;
    const isUpdating = state === UpdateState.UPDATING || state === UpdateState.ROLLBACK_STARTED;
    // The update continues on a lost node when it returns; the command does not wait for that.
    const isMoving = isUpdating && !(done === places.length && this.#hasTaskOnDownNode(service));
    const updateMessage = isAbout && !isEarlier ? update.message : '';
    return {
      exists: true,
      done,
      desired: places.length,
      places,
      isSettled:
        done === places.length &&
        !isMoving &&
        !this.awaitsNodes() &&
        this.#hasNoSurplusTasks(service, isCurrent),
      failure: failureOf(state, updateMessage, places, this.#isRollback),
      updateMessage,
      isWaiting,
    };
  }

  /** Whether the task belongs to a global service and its node is down. */
  #isOnDownNode(service: Service, { nodeId }: Task): boolean {
    if (replicasOf(service) !== undefined) return false;
    return this.#nodes.get(nodeId)?.status?.state === NodeState.DOWN;
  }

  #hasTaskOnDownNode(service: Service): boolean {
    return this.#tasks.values().some((task) => isMember(task) && this.#isOnDownNode(service, task));
  }

  /** Whether no tasks of another spec or of surplus slots are left. */
  #hasNoSurplusTasks(service: Service, isCurrent: (task: Task) => boolean): boolean {
    for (const task of this.#tasks.values()) {
      if (isOver(task) || this.#isOnDownNode(service, task)) continue;
      if (task.desiredState >= TaskState.SHUTDOWN) continue;
      if (!isCurrent(task)) return false;
    }
    const replicas = replicasOf(service);
    return replicas === undefined || this.#filledSlots().length <= replicas;
  }

  #places(service: Service, isCurrent: (task: Task) => boolean): PlaceView[] {
    const byPlace = new Map<string, Task[]>();
    const view = (label: string, tasks: readonly Task[]): PlaceView =>
      placeView(service, label, tasks.filter(isCurrent));
    for (const task of this.#tasks.values()) {
      if (!isMember(task) || this.#isOnDownNode(service, task)) continue;
      const key = task.slot > 0 ? String(task.slot) : task.nodeId;
      const list = byPlace.get(key);
      if (list === undefined) byPlace.set(key, [task]);
      else list.push(task);
    }
    const replicas = replicasOf(service);
    if (replicas !== undefined)
      return slotsOf(this.#filledSlots(), replicas).map((slot, index) =>
        view(`${index + 1}/${replicas}`, byPlace.get(String(slot)) ?? []),
      );
    return [...byPlace]
      .filter(([, tasks]) => tasks.some((task) => task.desiredState <= TaskState.RUNNING))
      .map(([nodeId, tasks]) => view(this.#nodeName(nodeId), tasks))
      .sort((a, b) => a.label.localeCompare(b.label, 'en', { numeric: true }));
  }

  /** Ascending. After a scale-down these are not necessarily the lowest slots. */
  #filledSlots(): readonly number[] {
    const slots = new Set<number>();
    for (const task of this.#tasks.values()) if (isMember(task)) slots.add(task.slot);
    return [...slots].sort((a, b) => a - b);
  }

  #nodeName(id: string): string {
    return this.#nodes.get(id)?.description?.hostname || id.slice(0, 12);
  }
}

const completedStates: ReadonlySet<UpdateState> = new Set([
  UpdateState.COMPLETED,
  UpdateState.ROLLBACK_COMPLETED,
]);

const nothing: ConvergenceView = {
  exists: false,
  done: 0,
  desired: 0,
  places: [],
  isSettled: false,
  failure: undefined,
  updateMessage: '',
};

const withoutTasks = (endText: string): ConvergenceView => ({
  ...nothing,
  exists: true,
  isSettled: true,
  endText,
});

function replicasOf(service: Service): number | undefined {
  const mode = service.spec?.mode;
  if (mode === undefined) return 1;
  return mode.kind === 'replicated' ? liveCountOf(service) : undefined;
}

/** The slots to show, ascending: the lowest filled ones, then the lowest free ones. */
function slotsOf(filled: readonly number[], replicas: number): readonly number[] {
  const slots = new Set(filled.slice(0, replicas));
  for (let slot = 1; slots.size < replicas; slot++) slots.add(slot);
  return [...slots].sort((a, b) => a - b);
}

/** `tasks`: the current tasks of one slot or node. */
function placeView(service: Service, label: string, tasks: readonly Task[]): PlaceView {
  const current = tasks.toSorted(
    (a, b) => (b.meta?.createdAtMs ?? 0) - (a.meta?.createdAtMs ?? 0) || (a.id < b.id ? 1 : -1),
  );
  const newest = current.find((task) => task.desiredState <= TaskState.RUNNING) ?? current[0];
  if (newest === undefined) return { label, state: 'new', error: '', isDone: false, isLost: false };
  const state = newest.status?.state ?? TaskState.NEW;
  const restart = service.spec?.task?.restart;
  const isRestarting = newest.status?.localRestarts?.isStarting === true;
  const isDone =
    (state === TaskState.RUNNING && !isRestarting && newest.desiredState <= TaskState.RUNNING) ||
    hasSucceeded(newest, restart);
  const isLost = !isDone && isGivenUp(newest, current, restart);
  const before = current[current.indexOf(newest) + 1];
  const error = reasonOf(newest) || (before === undefined ? '' : reasonOf(before));
  const deaf = current.find(
    ({ status, meta }) =>
      status?.closedRoutePort !== undefined &&
      (meta?.updatedAtMs ?? 0) >= (service.meta?.updatedAtMs ?? 0),
  );
  return {
    ...(deaf === undefined || isDone ? {} : { routeError: reasonOf(deaf) }),
    label,
    state: isRestarting ? 'restarting' : (TaskStateNames[state] ?? '').toLowerCase(),
    error: isDone ? '' : error,
    isDone,
    isLost,
  };
}
