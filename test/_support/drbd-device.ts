/**
 * A model of one DRBD 8.4 device with protocol C, `fencing resource-and-stonith` without a handler, and `on-io-error
 * detach`. It follows the behaviour of Linux 6.1. It knows its peer only from messages, so the two can disagree.
 */
import type { Clock, Random } from '#lib';
import { allBlocks } from './drbd-disk.ts';
import type { BlockFile, CopyDisk, Metadata } from './drbd-disk.ts';
import { beginSync, corrected, directionOf, withBitmap } from './drbd-generations.ts';
import type { Generations, Side } from './drbd-generations.ts';

/** Both in the kernel's order, which its rules compare by. */
export const Disk = {
  Diskless: 0,
  Inconsistent: 1,
  Outdated: 2,
  DUnknown: 3,
  Consistent: 4,
  UpToDate: 5,
} as const;
export const Link = {
  StandAlone: 0,
  WFConnection: 1,
  WFReportParams: 2,
  Connected: 3,
  WFBitMapS: 4,
  WFBitMapT: 5,
  SyncSource: 6,
  SyncTarget: 7,
} as const;
const { Diskless, Inconsistent, Outdated, DUnknown, Consistent, UpToDate } = Disk;
const { StandAlone, WFConnection, WFReportParams, Connected } = Link;
const { WFBitMapS, WFBitMapT, SyncSource, SyncTarget } = Link;

export interface State {
  readonly isPrimary: boolean;
  readonly isPeerPrimary: boolean;
  readonly link: number;
  readonly disk: number;
  readonly peerDisk: number;
  readonly isFrozen: boolean;
}

/** One end of a TCP connection. */
export interface Socket {
  /** Runs `receive` on the other device, in order, unless the connection has ended for it by then. */
  send(receive: (peer: DrbdDevice) => void): void;
  close(): void;
  readonly winsTies: boolean;
}

export interface DeviceOptions {
  /** Its timers end with the device. */
  readonly after: Clock['after'];
  readonly random: Random;
  readonly disk: CopyDisk;
  readonly file: BlockFile;
  readonly metadata: Metadata;
  /** The time that a resynchronization takes for a block. */
  readonly blockMs: () => number;
  /** The handler `before-resync-target`. */
  readonly beforeResync: () => void;
  readonly onState: () => void;
}

/** `peer`: only the peer's disk has it. */
export type WriteResult = 'local' | 'peer' | 'failed';

interface Write {
  readonly block: number;
  readonly value: number;
  isLocal: boolean;
  remote: 'awaited' | 'done' | 'none';
  /** Undefined once it has been called. */
  done: ((result: WriteResult) => void) | undefined;
}

const clamp = (value: number, low: number, high: number): number =>
  Math.min(Math.max(value, low), high);

export class DrbdDevice {
  state: State;
  isFencing = true;
  /** For the next handshake only. */
  discards = false;
  /** Its disk has failed in the moment before a resynchronization, and the kernel takes the older peer for up to date. */
  hasStalePeer = false;
  socket: Socket | undefined;
  peer: DrbdDevice | undefined;
  readonly #options: DeviceOptions;
  readonly #meta: Metadata;
  /** The transfer log: writes that the peer has not flushed yet. */
  #log: Write[] = [];
  /** Writes that wait to begin. */
  #held: Write[] = [];
  /** A frozen primary begins its new generation only when it goes on alone. */
  #owesGeneration = false;
  #greeting: Side | undefined;
  #peerGenerations: Generations | undefined;
  /** The generation of the data that a primary without a disk has shown. */
  #exposed: number;

  constructor(options: DeviceOptions) {
    this.#options = options;
    const meta = options.metadata;
    this.#meta = meta;
    meta.hasCrashed ||= meta.wasPrimary;
    if (meta.wasPrimary) for (const block of meta.active) meta.bitmap.add(block);
    meta.active.clear();
    const complete = meta.isPeerBehind ? UpToDate : Consistent;
    const disk = { inconsistent: Inconsistent, outdated: Outdated, consistent: complete };
    this.state = {
      ...{ isPrimary: false, isPeerPrimary: false, isFrozen: false, link: StandAlone },
      disk: disk[meta.quality],
      peerDisk: meta.isPeerBehind ? Outdated : DUnknown,
    };
    this.#exposed = meta.generations.current;
    this.#set({});
  }

  get differentBlocks(): number {
    return this.#meta.bitmap.size;
  }

  get hasWrites(): boolean {
    return this.#held.length > 0 || this.#log.some(({ done }) => done !== undefined);
  }

  /** Undefined if it has no access to good data. */
  read(): readonly number[] | undefined {
    if (this.state.disk === UpToDate) return this.#options.file.blocks;
    const { peer } = this;
    return peer && this.state.peerDisk === UpToDate ? peer.#options.file.blocks : undefined;
  }

  /** With a flush, which waits for the local disk only. */
  write(block: number, value: number, done: (result: WriteResult) => void): void {
    this.#held.push({ block, value, isLocal: false, remote: 'none', done });
    this.#beginWrites();
  }

  /** Returns the reason for a refusal. */
  promote(): string | undefined {
    const { isPrimary, isPeerPrimary, link, disk, peerDisk } = this.state;
    if (isPrimary) return undefined;
    if (link === WFReportParams) return 'In transient state, retry after next state change';
    if (isPeerPrimary || (link >= Connected && this.peer?.state.isPrimary === true))
      return 'Multiple primaries not allowed by config';
    const isFenced = this.isFencing && link < Connected && peerDisk >= DUnknown;
    const next = disk === Consistent && !isFenced ? UpToDate : disk;
    if (next < UpToDate && peerDisk < UpToDate) return 'Need access to UpToDate data';
    if (isFenced) return 'Refusing to be Primary while peer is not outdated';
    this.discards = false;
    this.#set({ isPrimary: true, disk: next });
    if (link < Connected || peerDisk === Diskless) this.#beginGenerationOnce();
    return undefined;
  }

  demote(): void {
    this.#set({ isPrimary: false });
  }

  listen(discards: boolean): void {
    this.discards = discards;
    this.#set({ link: WFConnection });
  }

  disconnect(): void {
    this.lose(StandAlone);
  }

  resume(): void {
    if (this.state.link === WFReportParams && this.#owesGeneration) this.lose();
    if (this.#owesGeneration) this.#beginGeneration();
    if (this.state.link < Connected) this.#giveUpLog();
    this.#set({ isFrozen: false });
  }

  /** This side has noticed that the connection is over. */
  lose(link: number = WFConnection): void {
    this.socket?.close();
    this.socket = undefined;
    this.peer = undefined;
    this.#set({ link });
    if (!this.state.isFrozen) this.#giveUpLog();
  }

  /** A connection has come about. */
  greet(socket: Socket, peer: DrbdDevice): void {
    this.socket = socket;
    this.peer = peer;
    // Writing the metadata flushes the disk's cache.
    this.#flush();
    this.#set({ link: WFReportParams });
    this.#greeting = this.#side();
    this.discards = false;
    const [side, { disk }] = [this.#greeting, this.state];
    socket.send((other) => other.#handshake(side, disk));
  }

  #side(): Side {
    return {
      generations: this.#meta.generations,
      hasCrashed: this.#meta.hasCrashed,
      isPrimary: this.state.isPrimary,
      isInconsistent: this.state.disk === Inconsistent,
      discards: this.discards,
      winsTies: this.socket?.winsTies === true,
    };
  }

  #handshake(peer: Side, peerDisk: number): void {
    const { isPrimary, disk, isFrozen } = this.state;
    const own = { ...this.#side(), discards: this.#greeting?.discards === true };
    const hasDisks = disk !== Diskless && peerDisk !== Diskless;
    const direction = hasDisks ? directionOf(own, peer) : 0;
    const isOtherData = disk === Diskless && peer.generations.current !== this.#exposed;
    if (direction === undefined || (own.discards && peer.discards)) return this.disconnect();
    if (isPrimary && (isOtherData || (direction < 0 && disk >= Consistent)))
      return this.disconnect();
    if (direction > 0 && disk === Inconsistent) return this.disconnect();
    if (hasDisks) this.#meta.generations = corrected(own.generations, peer.generations);
    this.#peerGenerations = corrected(peer.generations, own.generations);
    if (Math.abs(direction) === 2) for (const block of allBlocks) this.#meta.bitmap.add(block);
    // A peer that was attached again may have lost its cache. The frozen writes succeed without it, and it catches up.
    if (direction === 0 && peerDisk === Consistent && isFrozen && this.#owesGeneration) {
      this.#giveUpLog();
      this.#beginGeneration();
      return this.lose();
    }
    const hasNoData = disk <= Inconsistent && peerDisk <= Inconsistent;
    if (isPrimary && (peer.isPrimary || hasNoData)) return this.disconnect();
    const syncing = direction > 0 ? WFBitMapS : WFBitMapT;
    const link = direction === 0 ? Connected : syncing;
    this.#set({ link, peerDisk, isPeerPrimary: peer.isPrimary });
    if (link === WFBitMapS) this.#sendBitmap();
    return undefined;
  }

  #sendBitmap(): void {
    const blocks = [...this.#meta.bitmap];
    this.socket?.send((peer) => {
      for (const block of blocks) peer.#meta.bitmap.add(block);
      if (peer.state.link === WFBitMapT) peer.#sendBitmap();
      else if (peer.state.link === WFBitMapS) peer.#becomeSource();
    });
  }

  #becomeSource(): void {
    this.#set({ link: SyncSource });
    this.#meta.generations = beginSync(this.#meta.generations, this.#freshGeneration());
    const current = this.#meta.generations.bitmap;
    this.socket?.send((peer) => {
      if (peer.state.link !== WFBitMapT) return;
      peer.#meta.generations = { ...peer.#meta.generations, current, bitmap: 0 };
      peer.#options.beforeResync();
      peer.#set({ link: SyncTarget });
      peer.#fetchBlock();
    });
  }

  #fetchBlock(): void {
    const { socket } = this;
    const { after, blockMs } = this.#options;
    const [block] = this.#meta.bitmap;
    if (this.state.link !== SyncTarget) return;
    if (block === undefined) return this.#endAsTarget();
    after(blockMs(), () => {
      if (this.socket === socket) socket?.send((source) => source.#serveBlock(block));
    });
  }

  #serveBlock(block: number): void {
    if (this.state.link !== SyncSource) return;
    const value = this.#options.file.blocks[block] ?? 0;
    this.socket?.send((target) => {
      if (!target.#store(block, value)) return;
      target.#flush();
      target.#meta.bitmap.delete(block);
      target.socket?.send((source) => source.#meta.bitmap.delete(block));
      target.#fetchBlock();
    });
  }

  #endAsTarget(): void {
    const source = this.#peerGenerations ?? this.#meta.generations;
    this.#meta.generations = withBitmap(withBitmap(source, this.#meta.generations.current), 0);
    this.#set({ link: Connected, disk: UpToDate, peerDisk: UpToDate });
    this.socket?.send((peer) => {
      if (peer.state.link !== SyncSource) return;
      peer.#meta.generations = withBitmap(peer.#meta.generations, 0);
      peer.#set({ link: Connected, peerDisk: UpToDate });
    });
  }

  #freshGeneration(): number {
    return 1_000_000 + this.#options.random.below(2 ** 31);
  }

  #beginGeneration(): void {
    this.#owesGeneration = false;
    if (this.state.disk === Diskless) return;
    const { current: bitmap, history } = this.#meta.generations;
    const generations = { current: this.#freshGeneration(), bitmap, history };
    this.#meta.generations = generations;
    this.socket?.send((peer) => {
      peer.#peerGenerations = generations;
      if (peer.state.disk === Diskless) peer.#exposed = generations.current;
    });
  }

  #beginGenerationOnce(): void {
    if (this.#meta.generations.bitmap !== 0) return;
    if (this.state.isFrozen) this.#owesGeneration = true;
    else this.#beginGeneration();
  }

  #flush(): void {
    if (!this.#options.disk.isFailing) this.#options.file.flush();
  }

  /** False if the disk has failed. */
  #store(block: number, value: number): boolean {
    if (this.#options.disk.isFailing) this.#set({ disk: Diskless });
    if (this.state.disk === Diskless) return false;
    this.#options.file.blocks[block] = value;
    return true;
  }

  #beginWrites(): void {
    const { isFrozen, link } = this.state;
    if (isFrozen || link === WFReportParams) return;
    for (const write of this.#held.splice(0)) {
      const { block, value } = write;
      if (this.state.disk !== Diskless) this.#meta.active.add(block);
      write.isLocal = this.#store(block, value);
      this.#flush();
      this.#log.push(write);
      this.#replicate(write);
    }
  }

  #replicate(write: Write): void {
    const { link, peerDisk } = this.state;
    const isSent = peerDisk === UpToDate || (link >= WFBitMapT && peerDisk >= Inconsistent);
    if (link === WFBitMapS) this.socket?.send((peer) => peer.#meta.bitmap.add(write.block));
    if (!isSent) return this.#giveUp(write);
    write.remote = 'awaited';
    this.socket?.send((peer) => peer.#receive(write));
  }

  #receive(write: Write): void {
    const { socket } = this;
    const { after, random } = this.#options;
    if (!this.#store(write.block, write.value))
      return socket?.send((primary) => primary.#giveUp(write));
    if (this.state.peerDisk === Diskless) {
      this.#meta.bitmap.add(write.block);
      this.#meta.active.add(write.block);
    }
    socket?.send((primary) => {
      write.remote = 'done';
      primary.#complete(write);
    });
    // The barrier follows the write, and the primary does not wait for it.
    after(random.below(400), () => {
      if (this.socket !== socket) return;
      this.peer?.socket?.send((self) => {
        self.#flush();
        socket?.send((primary) => primary.#forget(write));
      });
    });
  }

  #forget(write: Write): void {
    this.#log = this.#log.filter((other) => other !== write);
  }

  #complete(write: Write): void {
    const { done, isLocal, remote } = write;
    write.done = undefined;
    if (isLocal) done?.('local');
    else done?.(remote === 'done' ? 'peer' : 'failed');
  }

  #giveUp(write: Write): void {
    if (this.state.disk !== Diskless) this.#meta.bitmap.add(write.block);
    this.#forget(write);
    this.#complete(write);
  }

  #giveUpLog(): void {
    for (const write of this.#log) this.#giveUp(write);
  }

  /** The state with what its parts imply. */
  #implied(wanted: State): State {
    let { link, disk, peerDisk, isPeerPrimary } = wanted;
    if (link > Connected && (disk === Diskless || peerDisk === Diskless)) link = Connected;
    if (link < Connected) {
      isPeerPrimary = false;
      if (peerDisk > DUnknown || peerDisk === Diskless) peerDisk = DUnknown;
    } else {
      if (disk > Inconsistent) disk = UpToDate;
      if (peerDisk > Inconsistent) peerDisk = UpToDate;
    }
    if (link === WFBitMapT) [disk, peerDisk] = [clamp(disk, Inconsistent, Outdated), UpToDate];
    if (link === WFBitMapS) peerDisk = clamp(peerDisk, Inconsistent, Consistent);
    if (link === SyncTarget) [disk, peerDisk] = [Inconsistent, UpToDate];
    if (link === SyncSource) peerDisk = Inconsistent;
    const next = { ...wanted, link, disk, peerDisk, isPeerPrimary };
    const isExposed = (one: State): boolean =>
      one.isPrimary && one.link < Connected && one.peerDisk > Outdated;
    const freezes = this.isFencing && disk !== Diskless && isExposed(next);
    return freezes && !isExposed(this.state) ? { ...next, isFrozen: true } : next;
  }

  #set(change: Partial<State>): void {
    const before = this.state;
    const implied = this.#implied({ ...before, ...change });
    const thaws = implied.isFrozen && implied.link >= Connected;
    const next = thaws ? { ...implied, isFrozen: false } : implied;
    const { isPrimary, isPeerPrimary, link, disk, peerDisk } = next;
    this.state = next;
    if (before.disk !== Diskless) this.#exposed = this.#meta.generations.current;
    if (disk !== Diskless) this.#record(next);
    if (thaws) this.#owesGeneration = false;
    const hadPeer = before.peerDisk === Inconsistent || before.peerDisk > DUnknown;
    const hasLostPeer =
      (hadPeer && peerDisk === DUnknown) || (peerDisk === Diskless && before.peerDisk !== Diskless);
    const writesThrough = peerDisk === Diskless && isPeerPrimary && !before.isPeerPrimary;
    if (disk === UpToDate && (writesThrough || (hasLostPeer && (isPrimary || isPeerPrimary))))
      this.#beginGenerationOnce();
    const hasFailed = disk === Diskless && before.disk !== Diskless;
    this.hasStalePeer ||= hasFailed && before.link === WFBitMapS;
    if (link >= WFReportParams && (hasFailed || isPrimary !== before.isPrimary))
      this.socket?.send((peer) =>
        peer.#set({ isPeerPrimary: isPrimary, ...(hasFailed && { peerDisk: Diskless }) }),
      );
    if (thaws)
      for (const write of this.#log)
        if (write.remote === 'done') this.#forget(write);
        else this.#replicate(write);
    this.#options.onState();
    if (this.#held.length > 0) this.#options.after(0, () => this.#beginWrites());
  }

  #record({ isPrimary, isPeerPrimary, disk, peerDisk }: State): void {
    const meta = this.#meta;
    const complete = disk === Outdated ? 'outdated' : 'consistent';
    meta.quality = disk === Inconsistent ? 'inconsistent' : complete;
    meta.isPeerBehind = peerDisk === Inconsistent || peerDisk === Outdated;
    meta.wasPrimary = isPrimary || (isPeerPrimary && peerDisk === Diskless);
    if (disk === UpToDate && peerDisk === UpToDate) meta.hasCrashed = false;
  }
}
