/** The location of a cluster volume: tasks that mount it run on the same node. And the space that volumes with a size need. */
import { CopyPhase } from '#proto';
import type { Node, NeededDisk } from '#proto';

export interface VolumeLocation {
  /** The only node for tasks that mount the volume; empty = none at this time. */
  readonly nodeId: string;
  /** E.g. "is on host1", or "is being moved to host2". */
  readonly state: string;
  /** A move has failed: tasks start on the node even if it is drained or paused, or has NoSchedule taints. */
  readonly isFallback?: boolean;
  /** The node serves it, so that tasks may run on others too. */
  readonly isServed?: boolean;
}

export interface SpaceClaim {
  readonly volumeId: string;
  readonly disk: NeededDisk;
  /** The nodes that have a copy of it, or are about to get one. */
  readonly nodeIds: readonly string[];
  /** Its tasks need a node with NFS. */
  readonly isServed?: boolean;
}

/** What the node reports as reserved for the volume. */
function reservedBytes({ description }: Node, volumeId: string): number {
  const copies = (description?.volumeReport?.copies ?? []).filter(
    (copy) => copy.volumeId === volumeId && copy.phase !== CopyPhase.SET_ASIDE,
  );
  return Math.max(0, ...copies.map(({ disk }) => disk?.sizeBytes ?? 0));
}

/** Owned by ClusterView. Volumes that any node can mount are not in it. */
export class VolumeIndex {
  readonly #byName = new Map<string, VolumeLocation>();
  readonly #claims = new Map<string, SpaceClaim>();
  readonly #claimsByNode = new Map<string, Set<SpaceClaim>>();

  set(name: string, location: VolumeLocation | undefined): void {
    if (location === undefined) this.#byName.delete(name.toLowerCase());
    else this.#byName.set(name.toLowerCase(), location);
  }

  get(name: string): VolumeLocation | undefined {
    return this.#byName.get(name.toLowerCase());
  }

  /** The first of the volumes that the node does not have. */
  missing(nodeId: string, names: readonly string[]): string | undefined {
    return names.find((name) => {
      const location = this.get(name);
      return location !== undefined && location.isServed !== true && location.nodeId !== nodeId;
    });
  }

  /** Returns the earlier claim. */
  claim(name: string, claim: SpaceClaim | undefined): SpaceClaim | undefined {
    const before = this.#claims.get(name.toLowerCase());
    if (before !== undefined)
      for (const id of before.nodeIds) this.#claimsByNode.get(id)?.delete(before);
    if (claim === undefined) {
      this.#claims.delete(name.toLowerCase());
      return before;
    }
    this.#claims.set(name.toLowerCase(), claim);
    for (const id of claim.nodeIds)
      this.#claimsByNode.set(id, (this.#claimsByNode.get(id) ?? new Set()).add(claim));
    return before;
  }

  /** What the node has yet to reserve for the volumes that it was given. */
  pendingBytes(node: Node): number {
    let bytes = 0;
    for (const { volumeId, disk } of this.#claimsByNode.get(node.id) ?? [])
      bytes += Math.max(0, disk.sizeBytes - reservedBytes(node, volumeId));
    return bytes;
  }

  /**
   * Why the node cannot take those of the volumes that have no location; undefined if it can. `created`: the disks of
   * volumes that the task would create, by name.
   */
  lackOfSpace(
    node: Node,
    names: readonly string[],
    created: ReadonlyMap<string, NeededDisk>,
  ): string | undefined {
    const report = node.description?.volumeReport;
    let neededBytes = 0;
    for (const name of names) {
      const claim = this.#claims.get(name.toLowerCase());
      if ((claim ?? created.get(name))?.isServed === true && report?.canShare !== true)
        return `node(s) lacked NFS for volume ${name}`;
      const disk = claim?.disk ?? created.get(name);
      const isSettled = this.get(name) !== undefined || claim?.nodeIds.includes(node.id) === true;
      if (disk === undefined || isSettled) continue;
      if (report?.filesystems.includes(disk.filesystem) !== true)
        return `node(s) lacked ${disk.filesystem} for volume ${name}`;
      if (disk.isMirrored && !report.canMirror)
        return `node(s) lacked DRBD for the two copies of volume ${name}`;
      // A node that is short of space deletes what a move has left there.
      neededBytes += Math.max(0, disk.sizeBytes - reservedBytes(node, claim?.volumeId ?? ''));
      if (neededBytes > 0 && neededBytes + this.pendingBytes(node) > report.freeBytes)
        return `node(s) had too little disk space for volume ${name}`;
    }
    return undefined;
  }
}
