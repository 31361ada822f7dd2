import { ClusterError } from '#lib';
import { CopyPhase, HeldCopy, VolumeData, VolumeSendMode, hasSnapshots, snapshotsOf } from '#proto';
import type {
  ChangeDisk,
  RemoveSnapshots,
  RemoveStandby,
  ReturnToSnapshot,
  TakeSnapshots,
  UseStandby,
  VolumeDisk,
  WorkReceiveVolume,
  WorkSendVolume,
} from '#proto';
import type { SizedVolumes } from '../../volumes/sized/sized-volumes.ts';
import {
  isPromised,
  missingSnapshot,
  outdatedSnapshots,
  requireNotClosed,
  requireRoomFor,
  requireSnapshot,
  standbyFate,
} from '../../volumes/sized/snapshot-rules.ts';
import type { StandbyState } from '../../volumes/sized/snapshot-rules.ts';
import { isInTheWay, receiving, requireCurrent } from '../../volumes/volume-state.ts';
import type { VolumeState } from '../../volumes/volume-state.ts';

/** The data of each snapshot, by its id. */
type Snapshots = Readonly<Record<string, string>>;

/** One copy of a volume, whose data is a single string. */
export interface Held {
  readonly state: VolumeState;
  readonly data: string;
  readonly disk?: VolumeDisk | undefined;
  readonly snapshots?: Snapshots;
}

interface Standby extends StandbyState {
  readonly disk: VolumeDisk | undefined;
  readonly snapshots: Snapshots;
}

/** The rest of the simulated host. */
interface Host {
  get(volumeId: string): Held | undefined;
  /** DATA_LOSS if it is missing. */
  require(volumeId: string): Held;
  set(volumeId: string, held: Held): void;
  /** Without `held`, the volume's present data. */
  setAside(volumeId: string, held?: Held): void;
  requireRoom(sizeBytes: number): void;
  changed(): void;
}

const outdated = (): ClusterError =>
  new ClusterError('FAILED_PRECONDITION', 'the request is outdated');

const without = (snapshots: Snapshots, gone: readonly { readonly id: string }[]): Snapshots =>
  Object.fromEntries(
    Object.entries(snapshots).filter(([id]) => !gone.some((one) => one.id === id)),
  );

const listOf = ({ snapshots = {} }: Held) => snapshotsOf(Object.keys(snapshots));

export const holdersOf = (held: Held): readonly string[] => [
  ...new Set(listOf(held).flatMap(({ kind, name }) => (kind === 'copy' ? name : []))),
];

/** Follows `sized-volumes-io.ts` and `standby-io.ts`, with the same rules. Every step is atomic. */
export class SimulatedDisks implements SizedVolumes {
  /** By volume id. */
  readonly standbys = new Map<string, Standby>();
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  report(): readonly HeldCopy[] {
    return [...this.standbys].map(([volumeId, { epoch, head, disk }]) =>
      HeldCopy.create({
        volumeId,
        epoch: head === '' ? 0 : epoch,
        phase: CopyPhase.STANDBY,
        folder: '_standby',
        disk,
      }),
    );
  }

  hasSnapshots(volumeId: string): Promise<boolean> {
    return Promise.resolve(hasSnapshots(this.#host.get(volumeId) ?? {}));
  }

  #current({ volumeId, sinceEpoch }: VolumeData): Held {
    const held = this.#host.require(volumeId);
    requireCurrent(held.state, sinceEpoch);
    return held;
  }

  #btrfs(volume: VolumeData): Held & { readonly snapshots: Snapshots } {
    const held = this.#current(volume);
    if (hasSnapshots(held)) return { snapshots: {}, ...held };
    throw new ClusterError('FAILED_PRECONDITION', 'the volume has no btrfs on this node');
  }

  async takeSnapshots(request: TakeSnapshots): Promise<boolean> {
    const { snapshot, base, isOnlyIfChanged } = request;
    const all = request.volumes.map((volume) => [volume.volumeId, this.#btrfs(volume)] as const);
    for (const { volumeId, epoch } of isPromised(snapshot) ? request.volumes : [])
      requireNotClosed(this.#host.get(volumeId)?.state, epoch);
    if (all.every(([, { snapshots }]) => snapshot in snapshots)) return true;
    const isUnchanged = (held: Held): boolean =>
      held.snapshots?.[base] === held.data && listOf(held).at(-1)?.id === base;
    const isNeeded = !isOnlyIfChanged || !all.every(([, held]) => isUnchanged(held));
    for (const [, held] of all) requireRoomFor(requireSnapshot(snapshot), listOf(held));
    for (const [volumeId, held] of all) {
      const kept = without(held.snapshots, outdatedSnapshots(request, listOf(held)));
      const snapshots = isNeeded ? { ...kept, [snapshot]: held.data } : kept;
      this.#host.set(volumeId, { ...held, snapshots });
    }
    return Promise.resolve(isNeeded);
  }

  async listSnapshots(volume: VolumeData): Promise<readonly string[]> {
    return Promise.resolve(listOf(this.#btrfs(volume)).map(({ id }) => id));
  }

  async removeSnapshots({ volume, ids, holders }: RemoveSnapshots): Promise<void> {
    const data = VolumeData.create(volume);
    const held = this.#btrfs(data);
    if (ids.length > 0) requireNotClosed(held.state, data.epoch);
    const gone = listOf(held).filter(
      ({ id, kind, name }) => ids.includes(id) || (kind === 'copy' && holders.includes(name)),
    );
    this.#host.set(data.volumeId, { ...held, snapshots: without(held.snapshots, gone) });
    return Promise.resolve();
  }

  async restoreSnapshot({ volume, snapshot, replaced }: ReturnToSnapshot): Promise<void> {
    const given = VolumeData.create(volume);
    const held = this.#btrfs(given);
    if (held.state.phase !== 'closed' || held.state.epoch !== given.epoch) throw outdated();
    const data = held.snapshots[snapshot];
    if (data === undefined) throw missingSnapshot(requireSnapshot(snapshot));
    const snapshots = { [replaced]: held.data, ...held.snapshots };
    this.#host.set(given.volumeId, { ...held, data, snapshots });
    return Promise.resolve();
  }

  async grow({ volume, disk }: ChangeDisk): Promise<void> {
    const data = VolumeData.create(volume);
    const held = this.#current(data);
    if (held.disk === undefined)
      throw new ClusterError('FAILED_PRECONDITION', 'the volume is a folder on this node');
    if (disk === undefined || disk.sizeBytes <= held.disk.sizeBytes) return;
    this.#host.requireRoom(disk.sizeBytes - held.disk.sizeBytes);
    this.#host.set(data.volumeId, { ...held, disk: { ...held.disk, sizeBytes: disk.sizeBytes } });
    return Promise.resolve();
  }

  async convert({ volume, disk, isFinal }: ChangeDisk): Promise<void> {
    const data = VolumeData.create(volume);
    const held = this.#current(data);
    if (isFinal && (held.state.phase !== 'closed' || held.state.epoch !== data.epoch))
      throw outdated();
    if (held.disk !== undefined) return;
    this.#host.requireRoom(disk?.sizeBytes ?? 0);
    if (isFinal) this.#host.set(data.volumeId, { ...held, disk });
    return Promise.resolve();
  }

  /** All snapshots, whatever the receiver has. */
  send(request: WorkSendVolume): string {
    const { volumeId, mode, snapshot: head } = request;
    let held = this.#btrfs(request);
    if (mode === VolumeSendMode.AHEAD || mode === VolumeSendMode.FINAL) {
      const { name } = requireSnapshot(head);
      const earlier = listOf(held).filter((one) => one.kind === 'copy' && one.name === name);
      held = { ...held, snapshots: { ...without(held.snapshots, earlier), [head]: held.data } };
      this.#host.set(volumeId, held);
    }
    const data = held.snapshots[head];
    if (data === undefined) throw missingSnapshot(requireSnapshot(head));
    const snapshots = mode === VolumeSendMode.CLONE ? { [head]: data } : held.snapshots;
    return JSON.stringify({ head, snapshots });
  }

  prepare({ volumeId, epoch, lineage, disk }: WorkReceiveVolume): string {
    receiving(this.#host.get(volumeId)?.state, epoch);
    const next = { epoch: epoch - 1, lineage };
    const before = this.standbys.get(volumeId);
    const fate = before && standbyFate(before, next);
    if (fate === 'outdated request') throw outdated();
    if (before !== undefined && fate === 'set aside') this.#setAside(volumeId, before);
    const kept = fate === 'replace' ? before : undefined;
    this.#host.requireRoom((disk?.sizeBytes ?? 0) - (kept?.disk?.sizeBytes ?? 0));
    const isComplete = kept !== undefined && kept.head !== '';
    const standby = isComplete ? { ...kept, disk } : { ...next, disk, head: '', snapshots: {} };
    this.standbys.set(volumeId, standby);
    this.#host.changed();
    return 'btrfs:';
  }

  async receive(
    { volumeId, epoch, lineage, mode }: WorkReceiveVolume,
    text: string,
  ): Promise<void> {
    receiving(this.#host.get(volumeId)?.state, epoch);
    const next = { epoch: epoch - 1, lineage };
    const standby = this.standbys.get(volumeId);
    if (standby === undefined || standbyFate(standby, next) !== 'replace')
      throw new ClusterError('FAILED_PRECONDITION', 'the volume is not prepared for a copy');
    const sent = JSON.parse(text) as Pick<Standby, 'head' | 'snapshots'>;
    this.standbys.set(volumeId, { ...standby, ...next, ...sent });
    this.#host.changed();
    if (mode === VolumeSendMode.FINAL) await this.useStandby({ volumeId, epoch, snapshot: '' });
  }

  async useStandby({ volumeId, epoch, snapshot }: UseStandby): Promise<void> {
    const present = this.#host.get(volumeId)?.state;
    const standby = this.standbys.get(volumeId);
    if (present?.epoch === epoch && present.phase !== 'receiving' && standby === undefined) return;
    receiving(present, epoch);
    if (standby?.snapshots[standby.head] === undefined)
      throw new ClusterError('DATA_LOSS', 'this node has no complete standby copy');
    const data = standby.snapshots[snapshot || standby.head];
    if (data === undefined) throw missingSnapshot(requireSnapshot(snapshot));
    if (isInTheWay(present, epoch)) this.#host.setAside(volumeId);
    this.standbys.delete(volumeId);
    const { disk, snapshots, head: copy } = standby;
    this.#host.set(volumeId, { state: { epoch, phase: 'received', copy }, data, disk, snapshots });
    return Promise.resolve();
  }

  async removeStandby(request: RemoveStandby): Promise<void> {
    const { volumeId } = request;
    const standby = this.standbys.get(volumeId);
    const fate = standby && standbyFate(standby, request);
    if (standby === undefined || fate === 'outdated request') return;
    if (fate === 'set aside') this.#setAside(volumeId, standby);
    this.standbys.delete(volumeId);
    this.#host.changed();
    return Promise.resolve();
  }

  #setAside(volumeId: string, { epoch, head, disk, snapshots }: Standby): void {
    const state = { epoch, phase: 'closed', copy: '' } as const;
    this.standbys.delete(volumeId);
    this.#host.setAside(volumeId, { state, data: snapshots[head] ?? '', disk, snapshots });
  }
}
