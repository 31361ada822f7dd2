import { clusterVolumesOf } from '#spec/template/task-templates';
import type { Node, Task, Volume } from '#proto';
import type { ClusterView } from '#scheduler';
import {
  isLost,
  isMountedAnywhere,
  spaceClaim,
  volumeLocation,
} from '../../tasks/volume-location.ts';

type NodeOf = (id: string) => Node | undefined;

/**
 * Pins tasks to the nodes that hold their volumes' data. With `movesData`, only to lost nodes: data on other nodes is
 * moved to wherever its tasks go.
 */
export class SimulatedVolumes {
  readonly #view: ClusterView;
  readonly #nodeOf: NodeOf;
  readonly #movesData: boolean;
  /** Names of volumes that every node can mount. */
  readonly #anywhere = new Set<string>();
  readonly #shared = new Map<string, boolean>();

  constructor(view: ClusterView, nodeOf: NodeOf, movesData: boolean) {
    this.#view = view;
    this.#nodeOf = nodeOf;
    this.#movesData = movesData;
  }

  set(volume: Volume): void {
    const name = volume.spec?.name ?? '';
    const isPinned = !this.#movesData || isLost(volume, this.#nodeOf);
    this.#view.volumes.set(name, isPinned ? volumeLocation(volume, this.#nodeOf) : undefined);
    if (!volume.isRemoving) this.#view.volumes.claim(name, spaceClaim(volume));
    if (isMountedAnywhere(volume)) this.#anywhere.add(name);
    this.#shared.set(name.toLowerCase(), volume.spec?.isShared === true);
  }

  isShared(name: string): boolean {
    return this.#shared.get(name.toLowerCase()) === true;
  }

  /** Pins the task's unused volumes to the node; false if another task in the same pass pinned one elsewhere. */
  mount(task: Task, nodeId: string): boolean {
    if (this.#movesData) return true;
    const { volumes } = this.#view;
    const names = this.#namesOf(task);
    if (names.some((name) => (volumes.get(name)?.nodeId ?? nodeId) !== nodeId)) return false;
    for (const name of names) if (volumes.get(name) === undefined) this.#pin(name, nodeId);
    return true;
  }

  /** The task's node is lost, and with it the data. */
  lose(task: Task): void {
    for (const name of this.#namesOf(task)) this.#pin(name, task.nodeId);
  }

  #namesOf(task: Task): readonly string[] {
    return clusterVolumesOf(task).filter((name) => !this.#anywhere.has(name));
  }

  #pin(name: string, nodeId: string): void {
    const state = `is on ${this.#nodeOf(nodeId)?.description?.hostname || nodeId}`;
    this.#view.volumes.set(name, { nodeId, state });
  }
}
