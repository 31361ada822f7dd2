/**
 * Moves volumes to the nodes where their tasks can run, runs their operations, and deletes unused copies. The state of every move is in the store:
 * a new leader continues it, and every step can be repeated.
 */
import { Pacer, hasCode, messageOf, sleep, withDeadline } from '#lib';
import type { Counter, Ms } from '#lib';
import {
  Availability,
  VolumeMovePhase,
  VolumeSendMode,
  WorkRemoveVolume,
  clusterMountsOf,
  hasSnapshots,
  needsAnotherPass,
  snapshotId,
  isServed,
} from '#proto';
import { clusterVolumesOf } from '#spec/template/task-templates';
import type { Task, Volume, VolumeCopy, VolumeOperation } from '#proto';
import { rank } from '#scheduler';
import type { LeaderLoop, LoopDependencies } from '../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../base/loops/reconcile-loop.ts';
import { isRelevantNodeChange } from '../base/loops/node-table.ts';
import { ClusterSnapshot } from '../base/objects/cluster-snapshot.ts';
import type { Commit, ReadTransaction, StoreEvent, Subscription } from '../store/types.ts';
import { acceptsEmptyVolume, acceptsStandby } from '../base/tasks/service-config.ts';
import { changedAtMs, isWaitingForNode, stateOf } from '../base/tasks/task-state.ts';
import { nextUserOf } from './claims.ts';
import { lastUsedCopies } from './find-data.ts';
import { lineageOf } from './node-requests.ts';
import { afterFailedStep, afterStep, diskDueMs, isSameOperationStep } from './plan-operation.ts';
import { moveHolderOf } from './plan-standby.ts';
import { runOperation } from './run-operation.ts';
import { afterFailure, lossDelayMs, planVolume } from './plan-volume.ts';
import type { VolumeFacts, VolumeStep } from './plan-volume.ts';
import type { VolumeTransfers } from './transfers.ts';
import { afterCopy, expireCopies, isSameStep, withoutCopy } from './volume-changes.ts';
import {
  companions,
  hasStoppingTasks,
  imagesOf,
  isUnprepared,
  meetingNode,
  needsOtherNode,
  standbyFor,
  usersAndClientsOf,
  usersOf,
  wasOpened,
} from './volume-users.ts';

/** Maximum concurrent jobs of one kind, so that slow moves or waiting clones hold up no failover. */
const jobsMax = 8;
/** Unfinished moves are checked again after this, even without an event. */
const recheckMs: Ms = 5_000;
const retryMs: Ms = 2_000;
/** A downtime that is not worth another AHEAD copy. */
const shortCopyMs: Ms = 3_000;
/** Another attempt of an operation would fail too. */
const lastingCodes = ['DISK_FULL', 'DATA_LOSS', 'NOT_FOUND'] as const;
const pullDeadlineMs: Ms = 600_000;

export interface VolumeMoverOptions extends LoopDependencies {
  readonly transfers: VolumeTransfers;
}

interface VolumeTasks {
  /** They wait for a node. */
  readonly waiting: readonly Task[];
  /** They are on the volume's node, and have not stopped. */
  readonly users: readonly Task[];
}

type Job = Extract<VolumeStep, { readonly kind: 'copy' | 'operate' | 'remove' }>;

interface RunningJob {
  readonly kind: string;
  /** What it was started for. */
  readonly key: string;
  readonly abort: AbortController;
}

export class VolumeMover implements LeaderLoop {
  readonly #options: VolumeMoverOptions;
  readonly #loop: ReconcileLoop;
  readonly #abort = new AbortController();
  /** By volume id. */
  readonly #jobs = new Map<string, RunningJob>();
  /** Tasks that wait for a node and mount volumes. */
  readonly #waiting = new Map<string, Task>();
  readonly #moved: Counter;
  readonly #copied: Counter;
  readonly #failed: Counter;
  /** An operation waits for all tasks of a stack. */
  #awaitsStack = false;
  #snapshotAtMs: Ms = 0;
  #watch: Subscription | undefined;

  constructor(options: VolumeMoverOptions) {
    this.#options = options;
    this.#moved = options.metrics.counter(
      'tessera_volume_moves_total',
      'Volumes moved to another node.',
    );
    this.#copied = options.metrics.counter(
      'tessera_volume_copied_bytes_total',
      'Bytes copied to move volumes.',
    );
    this.#failed = options.metrics.counter(
      'tessera_volume_failed_moves_total',
      'Moves of volumes that were given up.',
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'volumes',
      pass: (signal) => this.#pass(signal),
      onFailure: () => this.#loop.trigger(),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  async start(): Promise<void> {
    const { store, clock } = this.#options;
    const image = store.readSnapshot();
    this.#watch = store.watch((commit) => this.#onCommit(commit), { name: 'volume mover' });
    const pacer = new Pacer(clock, { itemsMax: 2_000, bytesMax: Infinity });
    for (const task of image.list('task')) {
      // Tasks that have changed in the meantime are skipped when they are looked up.
      this.#note(task);
      if (pacer.shouldYield()) await pacer.yield(this.#abort.signal);
    }
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    this.#abort.abort();
    for (const { abort } of this.#jobs.values()) abort.abort();
    await this.#loop.stop();
  }

  #note(task: Task): void {
    if (isWaitingForNode(task) && clusterMountsOf(task.spec).length > 0)
      this.#waiting.set(task.id, task);
    else this.#waiting.delete(task.id);
  }

  #onCommit(commit: Commit): void {
    if (commit.events.some((event) => this.#isRelevant(event))) this.#loop.trigger();
  }

  #isRelevant(event: StoreEvent): boolean {
    if (event.table === 'volume') return true;
    if (event.table === 'node')
      return event.kind !== 'update' || isRelevantNodeChange(event.old, event.object);
    if (event.table !== 'task') return false;
    const wasWaiting = this.#waiting.has(event.object.id);
    if (event.kind === 'remove') this.#waiting.delete(event.object.id);
    else this.#note(event.object);
    const isChanged = event.kind !== 'update' || stateOf(event.old) !== stateOf(event.object);
    const isUser = (event.object.volumes.length > 0 || this.#awaitsStack) && isChanged;
    return isUser || wasWaiting !== this.#waiting.has(event.object.id);
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { clock, store } = this.#options;
    const startedAt = clock.monotonic();
    const image = store.readSnapshot();
    const byName = this.#waitingByVolume(image);
    const nodes = image.count('volume') === 0 ? [] : [...image.list('node')];
    const lastUsed = lastUsedCopies(nodes);
    const failovers: Volume[] = [];
    this.#awaitsStack = false;
    for (const volume of image.list('volume')) {
      this.#awaitsStack ||= Boolean(volume.operation?.stack);
      const waiting = byName.get((volume.spec?.name ?? '').toLowerCase()) ?? [];
      const tasks = { waiting, users: usersAndClientsOf(image, volume) };
      this.#loop.triggerAt(recheckAtMs(image, volume, tasks, clock.now()));
      const reported = { nodes, lastUsed: lastUsed.get(volume.id) };
      const step = await this.#plan(image, volume, tasks, reported, signal);
      const isFailover = step.kind === 'write' && step.volume.failover !== volume.failover;
      if (isFailover) failovers.push(step.volume);
      await this.#take(volume, isFailover ? { kind: 'none' } : step);
    }
    // In one commit: their node may be back before a second one, with later writes in the task's other volume.
    for (const group of Map.groupBy(failovers, ({ failover }) => failover?.standbyAtMs).values()) {
      await store.update((tx) => {
        for (const volume of group) tx.update('volume', volume);
      });
      for (const volume of group) this.#noteFailover(volume);
    }
    return clock.monotonic() - startedAt;
  }

  #waitingByVolume(image: ReadTransaction): ReadonlyMap<string, readonly Task[]> {
    const byName = new Map<string, Task[]>();
    for (const { id } of this.#waiting.values()) {
      const task = image.get('task', id);
      if (task === undefined || !isWaitingForNode(task)) {
        this.#waiting.delete(id);
        continue;
      }
      for (const name of clusterVolumesOf(task)) {
        const key = name.toLowerCase();
        const others = byName.get(key);
        if (others === undefined) byName.set(key, [task]);
        else others.push(task);
      }
    }
    return byName;
  }

  async #plan(
    image: ReadTransaction,
    volume: Volume,
    { waiting, users }: VolumeTasks,
    reported: Pick<VolumeFacts, 'nodes' | 'lastUsed'>,
    signal: AbortSignal,
  ): Promise<VolumeStep> {
    const { clock } = this.#options;
    const node = image.get('node', volume.nodeId);
    // The tasks of a served volume do not decide where it is, and cannot go on without it wherever they are.
    const [task] = isServed(volume) ? [] : [...waiting, ...users];
    const others = task === undefined ? [] : companions(image, task, volume);
    const starting = [...waiting, ...(isServed(volume) || users.every(isUnprepared) ? users : [])];
    const serviceOf = ({ serviceId }: Task) => image.get('service', serviceId);
    const accepting = starting.filter((one) => acceptsEmptyVolume(serviceOf(one)));
    const forStandby = starting.find((one) => acceptsStandby(serviceOf(one)));
    const stack = volume.operation?.stack ?? '';
    const facts = {
      nowMs: clock.now(),
      node: (id: string) => image.get('node', id),
      ...reported,
      userCount: users.length,
      isNeededElsewhere: waiting.some((one) => needsOtherNode(image, one, volume, node)),
      emptyAcceptedAtMs: Math.min(...accepting.map(changedAtMs)),
      acceptedStandby: forStandby && standbyFor(image, forStandby, volume),
      isStackRunning: stack !== '' && hasStoppingTasks(image, stack),
      failedMoves: [volume, ...others].flatMap(({ failedMoves }) => failedMoves),
      meetingNodeId: task && meetingNode(image, task, volume),
      wasOpened: () => wasOpened(image, volume),
    };
    // Searching for a target node reads the whole cluster: only when the plan asks for it.
    let isAsked = false;
    const first = planVolume(volume, {
      ...facts,
      targets: () => {
        isAsked = true;
        return [];
      },
    });
    if (!isAsked) return first;
    const ids = await this.#targetsFor(image, volume, task ?? nextUserOf(image, volume), signal);
    return planVolume(volume, { ...facts, targets: () => ids });
  }

  async #targetsFor(
    image: ReadTransaction,
    volume: Volume,
    task: Task,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const { images, clock } = this.#options;
    const meeting = meetingNode(image, task, volume);
    if (meeting !== undefined && meeting !== volume.nodeId) return [meeting];
    const snapshot = await ClusterSnapshot.of({ image, images }, clock, signal);
    // All of its volumes move to the same node.
    for (const name of clusterVolumesOf(task)) snapshot.view.volumes.set(name, undefined);
    snapshot.view.removeTask(task.id);
    const { nowMs, scoring } = snapshot;
    const nodes = rank(snapshot.view, { ...task, nodeId: '' }, { nowMs, scoring });
    return nodes.map(({ nodeId }) => nodeId).filter((id) => id !== volume.nodeId);
  }

  async #take(volume: Volume, step: VolumeStep): Promise<void> {
    const { store } = this.#options;
    const key = keyOf(volume, step);
    const running = this.#jobs.get(volume.id);
    // The move was cancelled, or has another target.
    if (running !== undefined && running.key !== key) running.abort.abort();
    if (step.kind === 'write') {
      await store.batch([step.volume], (tx, next) => tx.update('volume', next));
      this.#noteGivenUp(volume, step.volume);
    } else if (step.kind === 'delete')
      await store.batch([volume.id], (tx, id) => tx.remove('volume', id));
    else if (step.kind !== 'none' && running === undefined && this.#hasRoomFor(step))
      void this.#run(volume, step, key);
  }

  #hasRoomFor(job: Job): boolean {
    return [...this.#jobs.values()].filter(({ kind }) => kind === kindOf(job)).length < jobsMax;
  }

  async #run(volume: Volume, job: Job, key: string): Promise<void> {
    const { clock, log } = this.#options;
    const abort = new AbortController();
    this.#jobs.set(volume.id, { kind: kindOf(job), key, abort });
    const name = volume.spec?.name ?? volume.id;
    try {
      if (job.kind === 'remove') await this.#remove(volume, job.copy, abort.signal);
      else if (job.kind === 'operate') await this.#operate(volume, job.operation, abort.signal);
      else await this.#copy(volume, abort.signal);
    } catch (error) {
      if (!abort.signal.aborted) {
        log.warn(`volume: ${job.kind} failed, retrying`, { volume: name, err: messageOf(error) });
        if (
          job.kind === 'copy' ||
          (job.kind === 'remove' && job.copy.nodeId === volume.move?.nodeId)
        )
          await this.#noteError(volume, error);
        await sleep(clock, retryMs, abort.signal).catch(() => undefined);
      }
    } finally {
      this.#jobs.delete(volume.id);
      if (!this.#abort.signal.aborted) this.#loop.trigger();
    }
  }

  async #copy(volume: Volume, signal: AbortSignal): Promise<void> {
    const { clock, store, transfers, log } = this.#options;
    const { id: volumeId, nodeId: fromNodeId, epoch, sinceEpoch, move, disk } = volume;
    if (move === undefined) return;
    const isAhead = move.phase === VolumeMovePhase.AHEAD;
    const mode = isAhead ? VolumeSendMode.AHEAD : VolumeSendMode.FINAL;
    const { nodeId: toNodeId } = move;
    const lineage = store.view((tx) => lineageOf(tx, volume));
    const transfer = { volumeId, fromNodeId, epoch, sinceEpoch, toNodeId, mode, disk, lineage };
    // Pulls images now; otherwise the pull would add to the tasks' downtime.
    const pulled = isAhead ? this.#pullImages(volume, move.nodeId, signal) : undefined;
    let bytes = 0;
    const tookMs: Ms[] = [];
    do {
      const startedAt = clock.monotonic();
      const snapshot = hasSnapshots(volume) ? this.#nextSnapshot(toNodeId) : '';
      bytes += await transfers.copy({ ...transfer, snapshot }, signal);
      tookMs.push(clock.monotonic() - startedAt);
    } while (isAhead && needsAnotherPass(tookMs, shortCopyMs));
    await pulled;
    signal.throwIfAborted();
    this.#copied.inc({}, bytes);
    const { value: isMoved } = await store.update((tx) => {
      const present = tx.get('volume', volumeId);
      const next =
        present?.epoch === epoch ? afterCopy(present, move, bytes, clock.now()) : undefined;
      if (next !== undefined) tx.update('volume', next);
      return next !== undefined && !isAhead;
    });
    if (!isMoved) return;
    this.#moved.inc();
    log.info('volume moved', { volume: volume.spec?.name, from: fromNodeId, to: move.nodeId });
  }

  /** Two passes may begin within a millisecond. */
  #nextSnapshot(nodeId: string): string {
    this.#snapshotAtMs = Math.max(this.#snapshotAtMs + 1, this.#options.clock.now());
    return snapshotId(this.#snapshotAtMs, 'copy', moveHolderOf(nodeId));
  }

  async #operate(volume: Volume, operation: VolumeOperation, signal: AbortSignal): Promise<void> {
    const { store, transfers, clock } = this.#options;
    const record = (change: (present: Volume, step: VolumeOperation) => Volume) =>
      store.update((tx) => {
        const present = tx.get('volume', volume.id);
        const step = present?.epoch === volume.epoch ? present.operation : undefined;
        if (present === undefined || step === undefined || !isSameOperationStep(operation, step))
          return;
        const next = change(present, step);
        if (next !== present) tx.update('volume', next);
      });
    try {
      await runOperation(transfers, store.readSnapshot(), volume, operation, signal);
    } catch (error) {
      signal.throwIfAborted();
      const isLasting = lastingCodes.some((code) => hasCode(error, code));
      const attempt = { error: messageOf(error), isLasting, nowMs: clock.now() };
      await record((present, step) => afterFailedStep(present, step, attempt));
      if (!isLasting) throw error;
      return;
    }
    await record((present, step) => afterStep(present, step, hasSnapshots(present)));
  }

  #noteFailover({ spec, nodeId, failover }: Volume): void {
    const fields = {
      volume: spec?.name,
      nodeId,
      lostSeconds: Math.ceil((failover?.lostMs ?? 0) / 1_000),
    };
    this.#options.log.warn('volume continues with its standby copy', fields);
  }

  /** Best effort: if pulling fails, the next task pulls the images itself, or reports why it cannot. */
  async #pullImages(volume: Volume, nodeId: string, signal: AbortSignal): Promise<void> {
    const { store, transfers, clock, log } = this.#options;
    const images = store.view((tx) => usersOf(tx, volume)).flatMap(imagesOf);
    const pulls = images.map((image) => transfers.pull(nodeId, image, signal));
    const all = withDeadline(clock, pullDeadlineMs, 'pulling images', Promise.all(pulls));
    await all.catch((error: unknown) =>
      log.info('pre-pulling images failed', { nodeId, err: messageOf(error) }),
    );
  }

  async #remove(volume: Volume, copy: VolumeCopy, signal: AbortSignal): Promise<void> {
    const { store, transfers } = this.#options;
    const { id: volumeId, isRemoving } = volume;
    const request = WorkRemoveVolume.create({
      volumeId,
      epoch: copy.epoch,
      isLeftover: !isRemoving,
    });
    await transfers.remove(copy.nodeId, request, signal);
    await store.batch([copy], (tx) => {
      const present = tx.get('volume', volumeId);
      // If the volume was removed in the meantime, the node may have more to delete.
      if (present?.isRemoving === isRemoving) tx.update('volume', withoutCopy(present, copy));
    });
  }

  /** Shows the error to users while the move is retried, or gives the move up. */
  async #noteError({ id, epoch, move }: Volume, failure: unknown): Promise<void> {
    const { store, clock, log } = this.#options;
    if (move === undefined) return;
    const isFull = hasCode(failure, 'DISK_FULL');
    const isLasting = isFull || hasCode(failure, 'DATA_LOSS');
    try {
      const { value: change } = await store.update((tx) => {
        const present = tx.get('volume', id);
        if (present?.move === undefined || present.epoch !== epoch) return undefined;
        if (!isSameStep(present.move, move)) return undefined;
        const nowMs = clock.now();
        const userCount = usersAndClientsOf(tx, present).length;
        const attempt = { error: messageOf(failure), isLasting, nowMs, userCount };
        const next = afterFailure(present, present.move, attempt);
        if (next !== present) tx.update('volume', next);
        for (const other of isFull ? [...tx.list('volume')] : []) {
          const expired = expireCopies(other, move.nodeId, nowMs);
          if (expired !== other) tx.update('volume', expired);
        }
        return { present, next };
      });
      if (change !== undefined) this.#noteGivenUp(change.present, change.next);
    } catch (error) {
      // The next attempt fails too, and is recorded.
      if (!hasCode(error, 'NOT_LEADER'))
        log.warn('recording a volume error failed', { volumeId: id, err: error });
    }
  }

  #noteGivenUp(before: Volume, after: Volume): void {
    const failed = after.failedMoves.at(-1);
    if (failed === undefined || before.failedMoves.includes(failed)) return;
    this.#failed.inc();
    const fields = { volume: after.spec?.name, to: failed.nodeId, err: failed.error };
    this.#options.log.warn('volume move given up', fields);
  }
}

/** When the plan for the volume may change without an event. */
function recheckAtMs(image: ReadTransaction, volume: Volume, tasks: VolumeTasks, nowMs: Ms): Ms {
  const { isRemoving, move, failedMoves, oldCopies } = volume;
  const node = image.get('node', volume.nodeId);
  const lostAtMs = (node?.status?.changedAtMs ?? 0) + lossDelayMs;
  if (tasks.waiting.length > 0 && lostAtMs > nowMs) return Math.min(lostAtMs, nowMs + recheckMs);
  const isDrained = node?.spec?.availability === Availability.DRAIN;
  const isActive =
    isRemoving ||
    volume.operation !== undefined ||
    isDrained ||
    move !== undefined ||
    failedMoves.length > 0;
  const isAwaited = tasks.waiting.length > 0 || tasks.users.some(isUnprepared);
  const dueMs = oldCopies.map(({ isKept, expiresAtMs }) => (isKept ? Infinity : expiresAtMs));
  return Math.max(
    nowMs + recheckMs,
    isActive || isAwaited ? 0 : Math.min(...dueMs, diskDueMs(volume)),
  );
}

const kindOf = (job: Job): string =>
  job.kind === 'operate' ? `operate/${job.operation.kind}` : 'copy or remove';

/** Equal for two steps that do the same work. */
function keyOf({ epoch, move }: Volume, step: VolumeStep): string {
  if (step.kind === 'copy') return `copy/${epoch}/${move?.nodeId}/${step.phase}`;
  if (step.kind === 'operate') {
    const { id, kind, isStopping } = step.operation;
    return `operate/${epoch}/${id}/${kind}/${isStopping}`;
  }
  return step.kind === 'remove' ? `remove/${step.copy.nodeId}/${step.copy.epoch}` : step.kind;
}
