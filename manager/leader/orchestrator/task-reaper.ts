/**
 * Deletes what is no longer needed: stopped tasks that are marked for removal, finished tasks
 * beyond the history limit, and removed services without tasks. Marks tasks of lost nodes as
 * ORPHANED.
 */
import { Pacer } from '#lib';
import type { Counter, Ms } from '#lib';
import { TaskState } from '#proto';
import type { Node, Service, Task } from '#proto';
import type { Commit, ReadTransaction, StoreEvent, Subscription } from '../../store/types.ts';
import type { WriteTransaction } from '../../store/types.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { InitialSync, objectsPerSlice } from '../../base/loops/initial-sync.ts';
import { historyLimitDefault, isRemovable, orphanAfterMs } from './plan-reaping.ts';
import { orphanAtMs, planSlotReaping } from './plan-reaping.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import { keepsAddresses, replicasOf, restartConfigOf } from '../../base/tasks/service-config.ts';
import { slotKeyOf } from '../../base/tasks/slot.ts';
import { TaskIndex } from './task-index.ts';
import { isOnNode, isStopped, isWanted, stateOf, statusWith } from '../../base/tasks/task-state.ts';
import { DelayQueue } from '../../base/loops/delay-queue.ts';
import { removeWithRevisions } from '../../base/objects/revisions.ts';

/** Deletions per pass; the rest follows in the next. */
const choresPerPass = 5_000;
/** Tasks or slots checked per pass. */
const checksPerPass = 5_000;

type Chore =
  | { readonly kind: 'delete-task'; readonly task: Task }
  | { readonly kind: 'orphan'; readonly task: Task }
  | { readonly kind: 'delete-service'; readonly serviceId: string };

export class TaskReaper implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  readonly #index = new TaskIndex();
  readonly #rechecks = new DelayQueue();
  /** Slot keys by service id. */
  readonly #dirtySlots = new Map<string, Set<string>>();
  readonly #dirtyNodes = new Set<string>();
  /** Services marked for removal. */
  readonly #removing = new Set<string>();
  /** Services marked for removal that may have no tasks left. */
  readonly #emptied = new Set<string>();
  readonly #deleted: Counter;
  readonly #orphaned: Counter;
  /** Everything must be checked. */
  #isRecheckDue = true;
  #first: InitialSync | undefined;
  #watch: Subscription | undefined;

  constructor(options: LoopDependencies) {
    this.#options = options;
    const { metrics } = options;
    this.#deleted = metrics.counter('tessera_reaper_tasks_deleted_total', 'Tasks deleted.');
    this.#orphaned = metrics.counter(
      'tessera_reaper_tasks_orphaned_total',
      'Tasks orphaned because their node is lost.',
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'reaper',
      pass: (signal) => this.#pass(signal),
      onFailure: () => this.#recheckAll(),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    const { store, clock } = this.#options;
    this.#first = new InitialSync(store, clock);
    this.#watch = store.watch((commit) => this.#onCommit(commit), { name: 'reaper' });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
  }

  #recheckAll(): void {
    this.#isRecheckDue = true;
    this.#loop.trigger();
  }

  /** Changes that happen in the meantime are marked by their events. */
  async #markAll(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.#options;
    const pacer = new Pacer(clock, { itemsMax: objectsPerSlice, bytesMax: Infinity });
    const image = store.readSnapshot();
    for (const { id } of image.list('node')) this.#dirtyNodes.add(id);
    for (const service of image.list('service'))
      if (service.isRemoving) this.#noteRemoving(service.id);
    for (const task of image.list('task')) {
      // A removed node causes no further event.
      if (task.nodeId !== '') this.#dirtyNodes.add(task.nodeId);
      this.#markSlot(task.serviceId, slotKeyOf(task));
      if (pacer.shouldYield()) await pacer.yield(signal);
    }
    this.#isRecheckDue = false;
  }

  #noteRemoving(serviceId: string): void {
    this.#removing.add(serviceId);
    this.#emptied.add(serviceId);
    // Tasks on lost nodes that were kept for its slots can now be deleted.
    for (const key of this.#index.slots(serviceId).keys()) this.#markSlot(serviceId, key);
  }

  #markSlot(serviceId: string, key: string): void {
    const keys = this.#dirtySlots.get(serviceId);
    if (keys === undefined) this.#dirtySlots.set(serviceId, new Set([key]));
    else keys.add(key);
  }

  #onCommit(commit: Commit): void {
    if (this.#first?.defer(commit) !== true) this.#apply(commit);
  }

  #apply(commit: Commit): void {
    for (const event of commit.events) {
      this.#index.apply(event);
      this.#mark(event);
    }
    if (this.#dirtySlots.size + this.#dirtyNodes.size + this.#emptied.size > 0)
      this.#loop.trigger();
  }

  #mark(event: StoreEvent): void {
    if (event.table === 'service') {
      if (event.kind === 'remove') this.#removing.delete(event.object.id);
      else if (event.object.isRemoving) this.#noteRemoving(event.object.id);
      else if (event.kind === 'update') this.#markClosed(event.object);
    }
    if (event.table === 'node') {
      const isStateChange = event.old?.status?.state !== event.object.status?.state;
      if (event.kind === 'remove' || isStateChange) this.#dirtyNodes.add(event.object.id);
    }
    if (event.table === 'cluster' && event.kind === 'update') {
      const limitOf = (cluster: typeof event.object): number | undefined =>
        cluster.spec?.taskHistoryLimit;
      if (limitOf(event.object) !== limitOf(event.old)) this.#recheckAll();
    }
    if (event.table !== 'task') return;
    this.#markTask(event.kind, event.object);
    if (event.kind === 'update') this.#markAddressed(event.old, event.object);
  }

  #markTask(kind: StoreEvent['kind'], task: Task): void {
    if (kind === 'remove') {
      if (this.#removing.has(task.serviceId)) this.#emptied.add(task.serviceId);
      return;
    }
    if (!isWanted(task) && (isStopped(task) || task.desiredState === TaskState.REMOVE))
      this.#markSlot(task.serviceId, slotKeyOf(task));
  }

  /** Marks slots that the service no longer has: tasks kept for their addresses can be deleted. */
  #markClosed(service: Service): void {
    for (const { key, number, tasks } of this.#index.slots(service.id).values())
      if (number > replicasOf(service) && tasks.every(isStopped)) this.#markSlot(service.id, key);
  }

  /** Once a task has its addresses, the slot's earlier tasks no longer need to be kept for theirs. */
  #markAddressed(old: Task, task: Task): void {
    if (stateOf(old) !== TaskState.NEW || stateOf(task) === TaskState.NEW) return;
    const key = slotKeyOf(task);
    const slot = this.#index.slot(task.serviceId, key);
    if (slot !== undefined && slot.tasks.length > 1) this.#markSlot(task.serviceId, key);
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { clock, store } = this.#options;
    await this.#first?.run(
      (tx, pacer) => this.#index.load(tx, pacer, signal),
      (commit) => this.#apply(commit),
    );
    if (this.#isRecheckDue) await this.#markAll(signal);
    const startedAt = clock.monotonic();
    for (const nodeId of this.#rechecks.takeDue(clock.now())) this.#dirtyNodes.add(nodeId);
    const chores: Chore[] = [];
    store.view((tx) => this.#collect(tx, chores));
    const costMs = clock.monotonic() - startedAt;
    this.#loop.triggerAt(this.#rechecks.nextAtMs);
    if (chores.length === 0) return costMs;
    const nowMs = clock.now();
    await store.batch(chores, (tx, chore) => this.#do(tx, chore, nowMs));
    const count = (kind: Chore['kind']): number =>
      chores.filter((chore) => chore.kind === kind).length;
    this.#deleted.inc({}, count('delete-task'));
    this.#orphaned.inc({}, count('orphan'));
    return costMs;
  }

  #collect(tx: ReadTransaction, chores: Chore[]): void {
    const node = (id: string): Node | undefined => tx.get('node', id);
    let checked = 0;
    for (const nodeId of this.#dirtyNodes) {
      if (chores.length >= choresPerPass || checked >= checksPerPass) break;
      this.#dirtyNodes.delete(nodeId);
      checked += this.#checkNode(tx, nodeId, node, chores);
    }
    for (const [serviceId, keys] of this.#dirtySlots) {
      if (chores.length >= choresPerPass || checked >= checksPerPass) break;
      this.#dirtySlots.delete(serviceId);
      checked += keys.size;
      const service = tx.get('service', serviceId);
      const historyLimit = historyLimitOf(tx, service);
      const isServiceGone = isGone(tx, serviceId);
      for (const key of keys) {
        const { tasks, number } = this.#index.slot(serviceId, key) ?? { tasks: [], number: 0 };
        const isKept = keepsAddresses(service, number);
        const slot = { tasks, node, historyLimit, isServiceGone, keepsAddresses: isKept };
        for (const task of planSlotReaping(slot)) chores.push({ kind: 'delete-task', task });
      }
    }
    if (this.#dirtySlots.size + this.#dirtyNodes.size > 0) this.#loop.trigger();
    // After their tasks, so that a service is deleted in one entry with its last tasks.
    const going = new Map<string, number>();
    for (const chore of chores)
      if (chore.kind === 'delete-task')
        going.set(chore.task.serviceId, (going.get(chore.task.serviceId) ?? 0) + 1);
    for (const serviceId of going.keys())
      if (this.#removing.has(serviceId)) this.#emptied.add(serviceId);
    for (const serviceId of this.#emptied) {
      let left = -(going.get(serviceId) ?? 0);
      for (const slot of this.#index.slots(serviceId).values()) left += slot.tasks.length;
      if (left <= 0) chores.push({ kind: 'delete-service', serviceId });
    }
    this.#emptied.clear();
  }

  /**
   * Checks the tasks of a DOWN or removed node: deletes those marked for removal, schedules others
   * to be orphaned. Returns the number of tasks checked.
   */
  #checkNode(
    tx: ReadTransaction,
    nodeId: string,
    node: (id: string) => Node | undefined,
    chores: Chore[],
  ): number {
    const nowMs = this.#options.clock.now();
    let recheckAtMs = Infinity;
    let checked = 0;
    for (const task of tx.tasksOfNode(nodeId)) {
      checked++;
      if (!isOnNode(task)) continue;
      if (isRemovable(task, node, isGone(tx, task.serviceId))) {
        this.#markSlot(task.serviceId, slotKeyOf(task));
        continue;
      }
      const atMs = orphanAtMs(task, node, tx.get('service', task.serviceId));
      if (atMs <= nowMs) chores.push({ kind: 'orphan', task });
      // Its service's tolerations may change in the meantime.
      else recheckAtMs = Math.min(recheckAtMs, atMs, nowMs + orphanAfterMs);
    }
    this.#rechecks.set(nodeId, recheckAtMs);
    return checked;
  }

  #do(tx: WriteTransaction, chore: Chore, nowMs: Ms): void {
    const node = (id: string): Node | undefined => tx.get('node', id);
    if (chore.kind === 'delete-service') {
      const service = tx.get('service', chore.serviceId);
      if (service?.isRemoving !== true) return;
      for (const _ of tx.tasksOfService(chore.serviceId)) return;
      removeWithRevisions(tx, chore.serviceId);
      return;
    }
    const task = tx.get('task', chore.task.id);
    if (task === undefined) return;
    if (chore.kind === 'delete-task') {
      const isPast = isStopped(task) && !isWanted(task);
      if (isPast || isRemovable(task, node, isGone(tx, task.serviceId))) tx.remove('task', task.id);
      return;
    }
    if (!isOnNode(task)) return;
    if (orphanAtMs(task, node, tx.get('service', task.serviceId)) > nowMs) return;
    const error = node(task.nodeId) === undefined ? 'node was removed' : 'node is lost';
    const status = statusWith(task, { state: TaskState.ORPHANED, changedAtMs: nowMs, error });
    tx.update('task', { ...task, status });
  }
}

function isGone(tx: ReadTransaction, serviceId: string): boolean {
  return tx.get('service', serviceId)?.isRemoving !== false;
}

/** With a limit on restart attempts, enough tasks are kept to count the attempts. */
function historyLimitOf(tx: ReadTransaction, service: Service | undefined): number {
  let limit = historyLimitDefault;
  for (const cluster of tx.list('cluster')) limit = cluster.spec?.taskHistoryLimit ?? limit;
  if (limit < 0) return limit;
  const { attemptsMax, windowMs } = restartConfigOf(service?.spec?.task);
  // The first failure is kept too, and may be older than the window.
  return attemptsMax > 0 ? Math.max(limit, attemptsMax + (windowMs > 0 ? 2 : 1)) : limit;
}
