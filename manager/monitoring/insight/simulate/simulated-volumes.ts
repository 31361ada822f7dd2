import { clusterVolumesOf, mountDisksOf } from '#spec/template/task-templates';
import { NodeState, hasTwoCopies, standbyCopy, isServed } from '#proto';
import type { Node, Task, Volume } from '#proto';
import type { ClusterView } from '#scheduler';
import {
  isLost,
  isMountedAnywhere,
  spaceClaim,
  volumeLocation,
} from '../../../base/tasks/volume-location.ts';
import { allowsWriters } from '../../../volumes/sole-writer.ts';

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
  /** By name in lower case. */
  readonly #volumes = new Map<string, Volume>();
  /** The volumes that continue from their standby copy, by name, and its node. */
  readonly #failovers = new Map<string, string>();
  /** The same for second copies. */
  readonly #takeovers = new Map<string, string>();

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
    if (isMountedAnywhere(volume) || isServed(volume)) this.#anywhere.add(name);
    this.#volumes.set(name.toLowerCase(), volume);
  }

  isShared(name: string): boolean {
    return allowsWriters(this.#volumes.get(name.toLowerCase()));
  }

  /** Pins the task's unused volumes to the node; false if another task in the same pass pinned one elsewhere, or took the space. */
  mount(task: Task, nodeId: string): boolean {
    if (this.#movesData) return true;
    const { volumes } = this.#view;
    const names = this.#namesOf(task);
    if (names.some((name) => (volumes.get(name)?.nodeId ?? nodeId) !== nodeId)) return false;
    const [node, created] = [this.#nodeOf(nodeId), mountDisksOf(task)];
    if (node !== undefined && volumes.lackOfSpace(node, names, created) !== undefined) return false;
    for (const name of names.filter((one) => volumes.get(one) === undefined)) {
      this.#pin(name, nodeId);
      const volume = this.#volumes.get(name.toLowerCase());
      const disk = (volume && spaceClaim(volume)?.disk) ?? created.get(name);
      if (disk) volumes.claim(name, { volumeId: volume?.id ?? name, disk, nodeIds: [nodeId] });
    }
    return true;
  }

  /** The task's node is lost. Returns whether another node has a current copy of all its volumes, and gets them. */
  takeOver(task: Task): boolean {
    const names = this.#namesOf(task);
    const volumes = names.map((name) => this.#volumes.get(name.toLowerCase()));
    const node = this.#nodeOf(volumes[0]?.mirror?.secondaryId ?? '');
    if (node?.status?.state !== NodeState.READY) return false;
    const isThere = (one: Volume | undefined): boolean =>
      one?.nodeId === task.nodeId && one.mirror?.secondaryId === node.id && hasTwoCopies(one);
    if (!volumes.every(isThere)) return false;
    for (const name of names) {
      this.#pin(name, node.id);
      this.#takeovers.set(name, node.id);
    }
    return true;
  }

  /** The task's node is lost, and with it the data. */
  lose(task: Task, usesStandby: boolean): void {
    const names = this.#namesOf(task);
    const standbyId = usesStandby ? this.#standbyOf(names) : undefined;
    for (const name of names) {
      this.#pin(name, standbyId ?? task.nodeId);
      if (standbyId !== undefined) this.#failovers.set(name, standbyId);
    }
  }

  /** One line for each volume that continues from another copy. */
  failoverNotes(): readonly string[] {
    const notes = (moved: ReadonlyMap<string, string>, copy: string, writes: string): string[] =>
      [...moved].flatMap(([name, nodeId]) => {
        const node = this.#nodeOf(nodeId);
        return node?.status?.state === NodeState.READY
          ? `volume ${name} continues from its ${copy} copy on ${node.description?.hostname || nodeId}, ${writes}`
          : [];
      });
    const stalled = [...this.#volumes.values()].filter(
      (one) => isServed(one) && isLost(one, this.#nodeOf) && !hasTwoCopies(one),
    );
    return [
      ...stalled.map(
        ({ spec }) =>
          `tasks on all nodes wait for volume ${spec?.name ?? ''}, which has no second copy`,
      ),
      ...notes(this.#takeovers, 'second', 'with every write'),
      ...notes(this.#failovers, 'standby', 'without the last writes'),
    ];
  }

  /** The node that has a complete standby copy of all these volumes. */
  #standbyOf(names: readonly string[]): string | undefined {
    const volumes = names.map((name) => this.#volumes.get(name.toLowerCase()));
    const node = this.#nodeOf(volumes[0]?.standby?.nodeId ?? '');
    if (node?.status?.state !== NodeState.READY) return undefined;
    const isThere = (one: Volume | undefined): boolean =>
      one?.standby?.nodeId === node.id && (standbyCopy(one, node)?.epoch ?? 0) > 0;
    return volumes.every(isThere) ? node.id : undefined;
  }

  #namesOf(task: Task): readonly string[] {
    return clusterVolumesOf(task).filter((name) => !this.#anywhere.has(name));
  }

  #pin(name: string, nodeId: string): void {
    const state = `is on ${this.#nodeOf(nodeId)?.description?.hostname || nodeId}`;
    this.#view.volumes.set(name, { nodeId, state });
  }
}
