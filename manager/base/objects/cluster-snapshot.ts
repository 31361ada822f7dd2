import { Pacer } from '#lib';
import type { Clock, Ms } from '#lib';
import type { Node, Task } from '#proto';
import { ClusterView, Meter, scoringOf } from '#scheduler';
import type { ImageIndex, Pause, ScoringConfig } from '#scheduler';
import type { ReadTransaction } from '../../store/types.ts';
import { spaceClaim, volumeLocation } from '../tasks/volume-location.ts';
import { unscoped } from '../../store/unscoped.ts';

/** Objects read per turn of the event loop. */
const slice = { itemsMax: 2_000, bytesMax: Infinity } as const;
/** Scheduler work per turn of the event loop, in its own units; a few milliseconds. */
const unitsPerSlice = 100_000;

export interface ClusterSnapshotState {
  readonly image: ReadTransaction;
  /** Images reported by nodes, read-only; undefined when unknown. */
  readonly images: ImageIndex | undefined;
}

/** The cluster at one moment, as the scheduler sees it. Its view is a copy that may be changed. */
export class ClusterSnapshot {
  readonly image: ReadTransaction;
  readonly view: ClusterView;
  readonly scoring: ScoringConfig;
  readonly nowMs: Ms;
  /** Says when long work on the snapshot should pause. */
  readonly meter: Meter;
  readonly #pacer: Pacer;
  readonly #signal: AbortSignal | undefined;

  private constructor(state: ClusterSnapshotState, clock: Clock, signal: AbortSignal | undefined) {
    const { image } = state;
    this.image = image;
    this.view = new ClusterView(state.images);
    this.nowMs = clock.now();
    this.#pacer = new Pacer(clock, slice);
    this.meter = new Meter(unitsPerSlice, () => this.#pacer.isLate());
    this.#signal = signal;
    let scoring: ScoringConfig | undefined;
    for (const cluster of image.list('cluster')) scoring = scoringOf(cluster.spec?.scheduling);
    this.scoring = scoring ?? scoringOf(undefined);
  }

  /** Reads the whole image, over several turns of the event loop if it is large. */
  static async of(
    state: ClusterSnapshotState,
    clock: Clock,
    signal?: AbortSignal,
  ): Promise<ClusterSnapshot> {
    const snapshot = new ClusterSnapshot(state, clock, signal);
    // Hidden tasks take up room too. The scheduler's reasons count them, but never name them.
    await snapshot.#read(unscoped(state.image));
    return snapshot;
  }

  async #read(image: ReadTransaction): Promise<void> {
    for (const node of image.list('node')) {
      this.view.setNode(node);
      if (this.#pacer.shouldYield()) await this.#pacer.yield(this.#signal);
    }
    for (const volume of image.list('volume')) {
      const location = volumeLocation(volume, (id) => this.node(id));
      if (location !== undefined) this.view.volumes.set(volume.spec?.name ?? '', location);
      if (!volume.isRemoving) this.view.volumes.claim(volume.spec?.name ?? '', spaceClaim(volume));
    }
    for (const task of image.list('task')) {
      this.view.setTask(task);
      if (this.#pacer.shouldYield()) await this.#pacer.yield(this.#signal);
    }
  }

  /** Runs a generator to completion, yielding to the event loop at each pause. */
  async inSlices<R>(steps: Generator<Pause, R>): Promise<R> {
    for (;;) {
      const { done, value } = steps.next();
      if (done === true) return value;
      await this.#pacer.yield(this.#signal);
    }
  }

  node(id: string): Node | undefined {
    return id === '' ? undefined : this.image.get('node', id);
  }

  /** The host name, or the id if the node was removed or has not reported one. */
  nodeName(id: string): string {
    return this.node(id)?.description?.hostname || id;
  }

  /** Such as web.3; for a global service, with the node name instead of the slot. */
  taskName({ serviceName, slot, nodeId }: Task): string {
    return `${serviceName}.${slot > 0 ? slot : this.nodeName(nodeId)}`;
  }
}
