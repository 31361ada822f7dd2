/**
 * The rules for snapshots, clones and standby copies: each has a state that its volume had at the promised time. The
 * states are read from the disks after every event. The managers' records only tell which node to read, and what they
 * promise to users.
 */
import type { Ms } from '#lib';
import { VolumeOperationKind } from '#proto';
import type { Volume } from '#proto';
import { check } from './sim-failure.ts';
import type { VolumeDisk } from './volumes-disk.ts';
import type { Records } from './volumes-records.ts';

/** The volumes of the one task that has two. Its service has `--on-volume-loss standby`. */
export const pairNames: readonly string[] = ['pg', 'wal'];

/** How far a manager's clock may be ahead. */
const skewMaxMs: Ms = 3_000;

/** What is known of one volume. */
interface Watched {
  record: Volume;
  /** Each state with the time at which it was first seen. */
  readonly states: { readonly atMs: Ms; readonly data: string }[];
  /** The names of manual snapshots that it must have. */
  readonly snapshots: Set<string>;
  /** The states that its standby copy may have, from a failover until the copy is the data. */
  promised?: readonly string[] | undefined;
}

export interface CloneRequest {
  readonly sourceId: string;
  readonly atMs: Ms;
  /** The data of the snapshot, if one was named. */
  readonly data: string | undefined;
}

export class States {
  /** By name, until they are complete. */
  readonly clones = new Map<string, CloneRequest>();
  /** Names of the volumes for which the user has asked for the standby copy. */
  readonly adopting = new Set<string>();
  readonly #records: Records;
  readonly #diskOf: (nodeId: string) => VolumeDisk | undefined;
  readonly #watched = new Map<string, Watched>();
  /** The states that the two volumes had together. */
  readonly #pairs = new Set<string>();
  /** One of the two has failed over by itself, and their task has not started since. */
  #isPairInDoubt = false;
  #wasClusterRestored = false;
  /** Found within a call of the agent, which would take an exception for a failed task. */
  #violation = '';

  constructor(records: Records, diskOf: (nodeId: string) => VolumeDisk | undefined) {
    this.#records = records;
    this.#diskOf = diskOf;
  }

  /** The disk that has the volume's data, if the node of the record has such a disk mounted. */
  homeOf({ id, nodeId, sinceEpoch }: Volume): VolumeDisk | undefined {
    const disk = this.#diskOf(nodeId);
    const state = disk?.state(id);
    const isData = state !== undefined && state.phase !== 'receiving' && state.epoch >= sinceEpoch;
    return isData ? disk : undefined;
  }

  /** The states that the volume has had from this time on. */
  since(volumeId: string, sinceMs: Ms): readonly string[] {
    const states = this.#watched.get(volumeId)?.states ?? [];
    const first = states.findLastIndex(({ atMs }) => atMs < sinceMs);
    return states.slice(Math.max(0, first)).map(({ data }) => data);
  }

  /** The snapshot was acknowledged. `volume`: the record from before the request. */
  snapshotTaken({ id, replacedAtMs }: Volume, name: string): void {
    const watched = this.#watched.get(id);
    if (watched?.record.replacedAtMs === replacedAtMs) watched.snapshots.add(name);
  }

  snapshotRemoved(volumeId: string, name: string): void {
    this.#watched.get(volumeId)?.snapshots.delete(name);
  }

  /** The user chooses the data of this volume, whatever the task's other one has. */
  chosen(name: string): void {
    if (pairNames.includes(name)) this.#isPairInDoubt = false;
  }

  clusterRestored(): void {
    this.#wasClusterRestored = true;
    this.#isPairInDoubt = false;
  }

  pairStarted(what: string, data: readonly (string | undefined)[]): void {
    if (this.#isPairInDoubt && !this.#pairs.has(data.join()))
      this.#violation = `after a failover ${what} starts on ${data.join(' and ')}, which are of two moments`;
    this.#isPairInDoubt = false;
  }

  /** `volumes`: as the leader has them. */
  afterEvent(volumes: readonly Volume[], nowMs: Ms): void {
    check(this.#violation === '', () => this.#violation);
    if (this.#wasClusterRestored && volumes.length > 0) this.#forget(volumes);
    for (const volume of volumes) this.#follow(volume);
    for (const watched of this.#watched.values()) this.#check(watched);
    this.sample(nowMs);
  }

  /** Notes what the volumes have now. */
  sample(atMs: Ms): void {
    const pair: string[] = [];
    for (const { record, states } of this.#watched.values()) {
      const data = this.homeOf(record)?.read(record.id);
      if (data === undefined) continue;
      if (data !== states.at(-1)?.data) states.push({ atMs, data });
      const at = pairNames.indexOf(record.spec?.name ?? '');
      if (at >= 0 && !record.isRemoving) pair[at] = data;
    }
    if (!this.#isPairInDoubt) this.#pairs.add(pair.join());
  }

  /** The records have gone back in time. */
  #forget(volumes: readonly Volume[]): void {
    this.#wasClusterRestored = false;
    const earlier = new Map(this.#watched);
    this.#watched.clear();
    for (const record of volumes) {
      const states = earlier.get(record.id)?.states ?? [];
      this.#watched.set(record.id, { record, states, snapshots: new Set() });
    }
  }

  #follow(volume: Volume): void {
    const { id, failover, meta } = volume;
    const name = volume.spec?.name ?? '';
    const watched = this.#watched.get(id);
    if (watched === undefined) {
      if (name.startsWith('clone')) this.#records.cloneIds.add(id);
      this.#watched.set(id, { record: volume, states: [], snapshots: new Set() });
      return;
    }
    const before = watched.record;
    // A leader that was replaced may not know it yet.
    if ((meta?.version ?? 0) <= (before.meta?.version ?? 0)) return;
    watched.record = volume;
    if (volume.replacedAtMs !== before.replacedAtMs) {
      watched.snapshots.clear();
      watched.promised = undefined;
    }
    if (failover !== undefined && failover.atMs !== before.failover?.atMs) {
      const isAsked = this.adopting.has(name);
      check(isAsked || pairNames.includes(name), () => `${name} uses its standby copy unasked`);
      this.#isPairInDoubt ||= !isAsked;
      watched.promised = this.since(id, failover.standbyAtMs - skewMaxMs);
      this.#records.failsOver(id, this.#diskOf(volume.nodeId));
    }
    const hasEnded = volume.operation === undefined && volume.failedOperation === undefined;
    if (!hasEnded || volume.isRemoving) return;
    const home = this.homeOf(volume);
    const { kind, snapshot = '' } = before.operation ?? {};
    if (kind === VolumeOperationKind.RESTORE_SNAPSHOT && home !== undefined)
      check(
        home.read(id) === home.snapshots(id)[snapshot],
        () => `${name} has '${home.read(id)}' after the restore of ${snapshot}`,
      );
  }

  #check(watched: Watched): void {
    const { record, promised, snapshots } = watched;
    const { id, epoch, failover, isRemoving, operation } = record;
    const name = record.spec?.name ?? '';
    const home = this.homeOf(record);
    const data = home?.read(id);
    if (home === undefined || data === undefined || isRemoving) return;
    // An archive has arrived, and the record is about to say so.
    if ((home.state(id)?.epoch ?? 0) > epoch) return;
    if (promised !== undefined) {
      check(
        promised.includes(data),
        () =>
          `${name} continues with '${data}', but had '${promised[0]}' at ${failover?.standbyAtMs}`,
      );
      this.#records.mayReturn(id, data, true);
      watched.promised = undefined;
    }
    for (const wanted of snapshots)
      check(
        Object.keys(home.snapshots(id)).some((one) => one.endsWith(`.manual.${wanted}`)),
        () => `snapshot ${wanted} of ${name} is gone`,
      );
    const request = this.clones.get(name);
    if (request === undefined || operation !== undefined) return;
    const { sourceId, atMs } = request;
    const allowed = request.data === undefined ? this.since(sourceId, atMs) : [request.data];
    check(
      allowed.includes(data),
      () => `${name} has '${data}' instead of '${allowed[0]}' or later`,
    );
    this.clones.delete(name);
  }
}
