/**
 * Ports for this host's copies of volumes with two copies. docs/internals/decisions/0011-fencing.md has the rules.
 *
 * A copy is the file `_copy` in the volume's folder, with DRBD's metadata in `copy.meta` and a `HeldMirror` in `copy.json`.
 * On the primary, `_data` is a second name of the same file, so the rest of the agent sees an ordinary volume with a size.
 *
 * | file | what it does |
 * |---|---|
 * | `next-step.ts` | decides what to do with a copy, from the leader's order and what the host has |
 * | `run-step.ts` | does that through the ports |
 * | `mirror-keeper.ts`, `copy-follower.ts` | follow the orders, and report |
 * | `drbd-io.ts`, `drbd.sh`, `drbd-status.ts` | steer the kernel's DRBD 8.4 |
 * | `copy-files-io.ts`, `copy.sh` | the files of a copy, and who may mount it |
 * | `tunnel-io.ts`, `tunnel.sh`, `addresses.ts` | the WireGuard tunnel between nodes |
 */
import type { CopyLink, CopyState, HeldMirror, WorkMirrors } from '#proto';

export interface DrbdStatus {
  readonly isPrimary: boolean;
  readonly state: CopyState;
  readonly peerState: CopyState;
  readonly link: CopyLink;
  /** It has lost its peer while fencing, and completes no write. */
  readonly isFrozen: boolean;
  readonly isComparing: boolean;
  /** What a resynchronization has left to do, or a comparison has found. */
  readonly differentBytes: number;
  /** Undefined if a change of it was interrupted. */
  readonly isFencing: boolean | undefined;
  /** The node of the last `connect`. */
  readonly peerId: string;
  /** As in `MirrorReport`. */
  readonly attachment: string;
}

/**
 * What new metadata says about the file. `empty`: nothing, so it gets all blocks from its peer. `data`: it is complete,
 * and unrelated to any other. A number: it holds only zeros, as does every copy that was made with this number.
 */
export type CopyOrigin = 'empty' | 'data' | number;

/** All by volume id. A reboot undoes everything but `createMetadata`. Errors are RUNTIME_ERROR, with DRBD's message. */
export interface Drbd {
  /** Undefined if it is not up. */
  status(volumeId: string): Promise<DrbdStatus | undefined>;
  /** Only while it is down. */
  createMetadata(volumeId: string, origin: CopyOrigin): Promise<void>;
  /** Afterwards it is a secondary that is standalone, fencing, and without an attachment. */
  up(volumeId: string): Promise<void>;
  /** Only for a secondary. For the peer it looks like a broken link. */
  down(volumeId: string): Promise<void>;
  /** Only while standalone. `discards`: if both copies have writes of their own, this one's are given up. */
  connect(volumeId: string, peerId: string, discards: boolean): Promise<void>;
  /** For the peer it looks like a broken link. Afterwards all that the copy has received is durable. */
  disconnect(volumeId: string): Promise<void>;
  /** Fails for a copy that is outdated or inconsistent; and while fencing, unless the peer is connected or outdated. */
  promote(volumeId: string): Promise<void>;
  /** Fails while the device is mounted anywhere. */
  demote(volumeId: string): Promise<void>;
  /** Ends a freeze, and the attachment. The frozen writes succeed, with the local copy alone. */
  resume(volumeId: string): Promise<void>;
  /** While fencing, a primary freezes when it loses a peer that was up to date. Turning it off does not end a freeze. */
  setFencing(volumeId: string, isOn: boolean): Promise<void>;
  /** DRBD forgets it before the copy begins to receive a resynchronization. */
  setAttachment(volumeId: string, attachment: string): Promise<void>;
  /** Begins a comparison. Only while connected and in sync. */
  compare(volumeId: string): Promise<void>;
}

export interface CopyFacts {
  /** Undefined = the host has no copy. */
  readonly held: HeldMirror | undefined;
  /** How much of the file is reserved. */
  readonly reservedBytes: number;
  /** The epoch in `state.json`, if `_data` is a complete disk. */
  readonly dataEpoch: number | undefined;
  /** `_data` is the copy. */
  readonly isLinked: boolean;
  /** Tasks may mount it. */
  readonly isOpen: boolean;
  /** `_data` is mounted, through DRBD or not. */
  readonly isMounted: boolean;
}

/** All by volume id. Every call can be repeated, and none waits for a frozen device. */
export interface CopyFiles {
  read(volumeId: string): Promise<CopyFacts>;
  /** Durable. The first one makes the files a copy. */
  store(volumeId: string, held: HeldMirror): Promise<void>;
  /** A new file of zeros. DISK_FULL. */
  create(volumeId: string, sizeBytes: number): Promise<void>;
  /** Unmounts `_data`, and makes it the file of a copy. */
  wrap(volumeId: string): Promise<void>;
  /** Makes the file at least this large, without holes. DISK_FULL. */
  reserve(volumeId: string, sizeBytes: number): Promise<void>;
  /** Writes an empty file system through DRBD. */
  format(volumeId: string, filesystem: string): Promise<void>;
  /** The copy becomes `_data`, with this epoch. Other data there is set aside. */
  link(volumeId: string, epoch: number): Promise<void>;
  unlink(volumeId: string): Promise<void>;
  open(volumeId: string): Promise<void>;
  /** Begins to unmount it, unless it is busy. */
  close(volumeId: string): Promise<void>;
  /** As `close`, whatever uses it. Afterwards no program can learn the outcome of a write, or begin one. */
  killUsers(volumeId: string): Promise<void>;
  /** Only `_data` remains, as a volume without DRBD. */
  unwrap(volumeId: string): Promise<void>;
  /** Deletes the copy, or sets it aside. */
  remove(volumeId: string, isKept: boolean): Promise<void>;
  /** They last until the host boots. */
  saveOrders(work: WorkMirrors): Promise<void>;
  loadOrders(): Promise<WorkMirrors | undefined>;
}

export interface VolumeTunnel {
  /** Gives the tunnel these peers and the addresses of these orders, and returns its public key. Without peers it is removed. */
  apply(work: WorkMirrors): Promise<string>;
}

export interface MirrorHost {
  readonly drbd: Drbd;
  readonly files: CopyFiles;
  readonly tunnel: VolumeTunnel;
}
