/**
 * The scheduler's state, updated from store events: the view of the cluster, the queue of pending
 * tasks, nominations, and events that could help unschedulable tasks.
 */
import { NodeState, TaskState } from '#proto';
import type { Node, Task, Volume } from '#proto';
import { ClusterView, defaultScoring, scoringOf } from '#scheduler';
import type { ImageIndex, ScoringConfig } from '#scheduler';
import { isWanted, stateOf } from '../../base/tasks/task-state.ts';
import type { StoreEvent } from '../../store/types.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { spaceClaim, volumeLocation } from '../../base/tasks/volume-location.ts';
import { Nominations } from './nominations.ts';
import { TaskQueue } from './task-queue.ts';
import type { Wake } from './task-queue.ts';
import { nodeWakes, taskWakes } from './wake-rules.ts';
import type { WakeEvent } from './wake-rules.ts';

/** Whether the task is waiting for a node. */
export function isPending(task: Task): boolean {
  return stateOf(task) === TaskState.PENDING;
}

export class SchedulingState {
  readonly view: ClusterView;
  readonly queue = new TaskQueue();
  readonly nominations: Nominations;
  /** Tasks that were never assigned and are no longer needed. */
  readonly unwanted = new Map<string, Task>();
  /** Number of tasks queued so far, for a node or for shutdown. */
  arrivalCount = 0;
  /** From the cluster spec. */
  #scoring: ScoringConfig = defaultScoring;
  /** Nodes whose state this leader does not know yet. */
  readonly #unknownNodes = new Set<string>();
  /** Affected nodes by event. */
  readonly #wakes = new Map<WakeEvent, Set<string>>();

  /** `images`: images on the nodes, as reported by the agents; omitted: unknown. */
  constructor(images?: ImageIndex) {
    this.view = new ClusterView(images);
    this.nominations = new Nominations(this.view);
  }

  /** Whether there is work for a pass. */
  get isDue(): boolean {
    return this.queue.hasActive || this.unwanted.size > 0 || this.#wakes.size > 0;
  }

  get scoring(): ScoringConfig {
    return this.#scoring;
  }

  apply(event: StoreEvent): void {
    switch (event.table) {
      case 'node':
        if (event.kind === 'remove') {
          this.view.removeNode(event.object.id);
          this.#noteNodeState(event.object.id, true);
          this.view.images.remove(event.object.id);
          this.wake('node-removed', event.object.id);
          this.#retryNominated(event.object.id);
        } else {
          this.setNode(event.object);
          if (this.view.node(event.object.id)?.isAvailable === false)
            this.#retryNominated(event.object.id);
          if (event.kind === 'create') this.wake('node-added', event.object.id);
          else
            for (const one of nodeWakes(event.old, event.object)) this.wake(one, event.object.id);
        }
        break;
      case 'service':
        if (event.kind === 'remove') this.view.removeService(event.object.id);
        break;
      case 'task':
        this.#applyTask(event.kind === 'remove' ? undefined : event.object, event.old);
        break;
      case 'cluster':
        if (event.kind !== 'remove') this.setScoring(event.object.spec?.scheduling);
        break;
      case 'volume':
        this.#applyVolume(event);
        break;
      default:
    }
  }

  /** Whether the state of every node is known; until then, no task is preempted. */
  get areAllNodesKnown(): boolean {
    return this.#unknownNodes.size === 0;
  }

  setNode(node: Node): void {
    this.view.setNode(node);
    this.#noteNodeState(node.id, node.status?.state !== NodeState.UNKNOWN);
  }

  #noteNodeState(nodeId: string, isKnown: boolean): void {
    const { areAllNodesKnown } = this;
    if (isKnown) this.#unknownNodes.delete(nodeId);
    else this.#unknownNodes.add(nodeId);
    // No other event wakes the tasks that waited for this.
    if (this.areAllNodesKnown && !areAllNodesKnown) this.queue.wakeAll();
  }

  setVolume(volume: Volume): void {
    const location = volumeLocation(volume, (id) => this.view.node(id)?.node);
    this.view.volumes.set(volume.spec?.name ?? '', location);
    const claim = spaceClaim(volume);
    const before = this.view.volumes.claim(volume.spec?.name ?? '', claim);
    // It may need less now, or leave a node that had yet to reserve its space.
    if (before !== undefined && !isSame(before, claim))
      if (location === undefined) this.queue.wakeAll();
      else for (const nodeId of before.nodeIds) this.wake('node-volumes', nodeId);
  }

  #applyVolume({ kind, object, old }: Extract<StoreEvent, { readonly table: 'volume' }>): void {
    if (kind === 'remove') {
      // The name of a volume that is being removed may belong to another one.
      if (!object.isRemoving) this.setVolume({ ...object, isRemoving: true });
      return;
    }
    if (object.isRemoving && old?.isRemoving === true) return;
    const { volumes } = this.view;
    const name = object.spec?.name ?? '';
    const before = volumes.get(name);
    this.setVolume(object);
    const now = volumes.get(name);
    if (before === undefined) return;
    if (now?.isServed === true && before.isServed !== true) return this.queue.wakeAll();
    if (before.nodeId === now?.nodeId && before.isFallback === now.isFallback) return;
    if (now === undefined) this.queue.wakeAll();
    else if (now.nodeId !== '') this.wake('volume-moved', now.nodeId);
  }

  setScoring(spec: Parameters<typeof scoringOf>[0]): void {
    this.#scoring = scoringOf(spec);
  }

  /** Records an event that could help unschedulable tasks; ignored if there are none. */
  wake(event: WakeEvent, nodeId: string): void {
    if (!this.queue.hasWaiting) return;
    const nodeIds = this.#wakes.get(event);
    if (nodeIds === undefined) this.#wakes.set(event, new Set([nodeId]));
    else nodeIds.add(nodeId);
  }

  takeWakes(): readonly Wake[] {
    const wakes = [...this.#wakes].map(([event, nodeIds]) => ({ event, nodeIds }));
    this.#wakes.clear();
    return wakes;
  }

  /** Adds or updates a task. */
  note(task: Task, old?: Task): void {
    if (isPending(task) && isWanted(task)) {
      this.unwanted.delete(task.id);
      if (!this.queue.has(task.id)) this.arrivalCount++;
      this.queue.put(task);
      this.#nominate(task);
      return;
    }
    this.#dequeue(task.id);
    if (stateOf(task) >= TaskState.ASSIGNED) this.view.setTask(task, old);
    // Tasks to be removed are left to the reaper.
    else if (task.desiredState === TaskState.SHUTDOWN) {
      this.arrivalCount++;
      this.unwanted.set(task.id, task);
    }
  }

  #applyTask(task: Task | undefined, old: Task | undefined): void {
    if (task !== undefined) this.note(task, old);
    else if (old !== undefined) {
      this.view.removeTask(old.id);
      this.#dequeue(old.id);
    }
    const nodeId = task?.nodeId || old?.nodeId || '';
    for (const event of taskWakes(old, task)) this.wake(event, nodeId);
  }

  /** The node is unavailable: its nominated tasks are scheduled again, perhaps for another node. */
  #retryNominated(nodeId: string): void {
    for (const taskId of this.nominations.on(nodeId)) this.queue.retry(taskId);
  }

  /** Removes a task that no longer needs a node. */
  #dequeue(taskId: string): void {
    this.queue.delete(taskId);
    this.unwanted.delete(taskId);
    const nodeId = this.nominations.delete(taskId);
    if (nodeId !== undefined) this.wake('task-left', nodeId);
  }

  #nominate(task: Task): void {
    const present = this.nominations.nodeOf(task.id);
    if (task.nominatedNodeId === (present ?? '')) return;
    if (present !== undefined) this.wake('task-left', present);
    if (task.nominatedNodeId === '') this.nominations.delete(task.id);
    else this.nominations.set(task, task.nominatedNodeId);
  }
}
