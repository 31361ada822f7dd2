/** A host with the real `MirrorKeeper`, a simulated kernel, and at most one task, which writes all the time. */
import { MirrorKeeper } from '#agent/volumes/mirror/mirror-keeper';
import { opened } from '#agent/volumes/volume-state';
import { silentLogger, silentMetrics } from '#lib';
import type { Logger, Random } from '#lib';
import { MirrorPhase } from '#proto';
import type { TaskVolume, WorkMirrors } from '#proto';
import { blockCount } from '#test/_support/drbd-disk';
import type { WriteResult } from '#test/_support/drbd-device';
import { DrbdModel } from '#test/_support/drbd-model';
import type { DrbdNetwork } from '#test/_support/drbd-network';
import type { VirtualClock } from '#test/_support/virtual-clock';
import { VolumeFolder } from './mirrors-files.ts';
import type { Ledger } from './mirrors-ledger.ts';
import { SimProcess } from './sim-process.ts';

export interface Surroundings {
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly network: DrbdNetwork;
  readonly ledger: Ledger;
  /** They differ by seed. */
  readonly pace: { readonly stepMs: number; readonly blockMs: number; readonly writeMs: number };
  trace(text: string): void;
  onFilesChange(host: MirrorsHost): void;
}

export interface Assignment extends Pick<TaskVolume, 'epoch' | 'sinceEpoch'> {
  readonly id: string;
}

interface Writer {
  readonly nodeId: string;
  readonly start: number;
  readonly taskId: string;
  readonly isOnDrbd: boolean;
  isDead: boolean;
  isWriting: boolean;
}

const never = new Promise<never>(() => undefined);

export class MirrorsHost {
  readonly id: string;
  readonly drbd: DrbdModel;
  readonly folder: VolumeFolder;
  keeper: MirrorKeeper | undefined;
  isOn = true;
  hasSession = false;
  assignment: Assignment | undefined;
  /** The tunnel: its own key, and those that it accepts, by node. They end with the boot. */
  publicKey = '';
  peerKeys = new Map<string, string>();
  readonly #world: Surroundings;
  #process: SimProcess | undefined;
  #writer: Writer | undefined;
  #bootCount = 0;
  #isWorking = false;

  constructor(id: string, world: Surroundings) {
    this.id = id;
    this.#world = world;
    const { clock, random, network, pace } = world;
    this.drbd = new DrbdModel({
      ...{ nodeId: id, clock, random, network },
      blockMs: () => random.below(pace.blockMs),
      isMounted: () => this.folder.isMounted || this.isBusy,
      onState: (text) => world.trace(`${id} ${text}`),
    });
    this.folder = new VolumeFolder(this.drbd, {
      isBusy: () => this.isBusy,
      kill: () => this.#killTask(),
      onFormat: () => this.drbd.disk.file?.blocks.fill(0),
      onChange: () => world.onFilesChange(this),
    });
  }

  get isBusy(): boolean {
    return this.#writer !== undefined && (!this.#writer.isDead || this.#writer.isWriting);
  }

  startDaemon(): void {
    if (!this.isOn || this.keeper !== undefined) return;
    const { clock, random, pace } = this.#world;
    const process = new SimProcess(clock, 0);
    const pause = (): Promise<void> => {
      const delayMs = random.below(random.below(12) === 0 ? 10 * pace.stepMs : pace.stepMs);
      return process.isAlive ? new Promise((end) => process.clock.after(delayMs, end)) : never;
    };
    const note = (message: string, fields: Record<string, unknown> = {}): void => {
      const { step = message, epoch, err } = fields;
      this.#world.trace([this.id, step, epoch ?? err].join(' '));
    };
    const log: Logger = { ...silentLogger, info: note, warn: note, debug: note };
    this.#process = process;
    this.keeper = new MirrorKeeper({
      ...{ clock: process.clock, random, log, metrics: silentMetrics, nodeId: this.id },
      drbd: this.drbd.port(pause),
      files: this.folder.port(pause),
      tunnel: { apply: (work) => pause().then(() => this.#applyTunnel(work)) },
      isUsed: () => this.assignment !== undefined || this.isBusy,
      hasSession: () => this.hasSession,
    });
    void this.keeper.start();
  }

  killDaemon(): void {
    this.#process?.kill();
    this.keeper = undefined;
    this.hasSession = false;
  }

  /** `isClean`: the caches are written first. */
  switchOff(isClean: boolean): void {
    const { folder, drbd } = this;
    const file = drbd.disk.file ?? folder.data;
    this.killDaemon();
    this.#killTask();
    this.#writer = undefined;
    if (isClean && !drbd.disk.isFailing) {
      drbd.device?.disconnect();
      if (drbd.device?.state.isFrozen === false) drbd.device.demote();
      file?.flush();
    } else file?.cutPower(this.#world.random);
    this.isOn = false;
    this.publicKey = '';
    this.peerKeys.clear();
    Object.assign(folder, { isOpen: false, isMounted: false, orders: undefined });
    drbd.crash();
    this.#world.ledger.excuse(this.id);
  }

  boot(): void {
    if (!this.isOn) this.#bootCount++;
    this.isOn = true;
    this.startDaemon();
  }

  assign(assignment: Assignment | undefined): void {
    this.assignment = assignment;
    if (this.#writer?.taskId !== assignment?.id) this.#stopTask();
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.#work();
  }

  #applyTunnel({ peers }: WorkMirrors): string {
    const keyOf = (id: string, key: string): string => key || (this.peerKeys.get(id) ?? '');
    this.peerKeys = new Map(peers.map((one) => [one.nodeId, keyOf(one.nodeId, one.publicKey)]));
    if (peers.length === 0) this.publicKey = '';
    else this.publicKey ||= `${`${this.id}x${this.#bootCount++}x`.padEnd(43, 'A')}=`;
    this.#world.network.changed();
    return this.publicKey;
  }

  /** A task that waits for a frozen write cannot react to a signal, and lives until its grace period is over. */
  #stopTask(): void {
    const writer = this.#writer;
    if (writer?.isWriting === true && this.drbd.device?.state.isFrozen === true)
      this.#world.clock.after(10_000, () => void (writer.isDead = true));
    else this.#killTask();
  }

  #killTask(): void {
    if (this.#writer !== undefined) this.#writer.isDead = true;
  }

  #work(): void {
    const { clock, random, pace } = this.#world;
    this.#isWorking = this.assignment !== undefined;
    if (!this.#isWorking) return;
    if (!this.isBusy) this.#startTask();
    if (this.#writer?.isDead === false && !this.#writer.isWriting) this.#write(this.#writer);
    clock.after(random.below(pace.writeMs), () => this.#work());
  }

  #startTask(): void {
    const { folder, assignment, id: nodeId } = this;
    const { ledger } = this.#world;
    const isUsable = folder.data !== undefined && (folder.held === undefined || folder.isOpen);
    if (assignment === undefined || this.keeper === undefined || !isUsable) return;
    try {
      folder.state = opened(folder.state, { ...assignment, isNew: false });
    } catch {
      return;
    }
    folder.isMounted = true;
    const flags = { isOnDrbd: folder.isLinked, isDead: false, isWriting: false };
    this.#writer = { nodeId, start: ledger.start(), taskId: assignment.id, ...flags };
    this.#world.onFilesChange(this);
  }

  #write(writer: Writer): void {
    const { ledger, random } = this.#world;
    const { device, disk } = this.drbd;
    const { data } = this.folder;
    const blocks = writer.isOnDrbd ? device?.read() : data?.blocks;
    if (writer.isOnDrbd && device?.state.isPrimary !== true)
      return ledger.fail(`a task on ${this.id} uses a device that is no primary`);
    if (blocks === undefined || (!writer.isOnDrbd && disk.isFailing)) return this.#killTask();
    const block = random.below(blockCount);
    const value = ledger.nextValue(blocks[block] ?? 0);
    // A known gap: docs/internals/decisions/0011-fencing.md.
    const missing = device?.hasStalePeer === true ? undefined : ledger.missingIn(blocks);
    const done = (result: WriteResult): void => {
      writer.isWriting = false;
      if (result === 'failed') writer.isDead = true;
      if (writer.isDead) return;
      this.#world.trace(`${this.id} acknowledges ${value} in block ${block}, ${result}`);
      if (missing !== undefined) ledger.fail(`the task on ${this.id} goes on without ${missing}`);
      const phase = this.folder.held?.phase;
      const isPaired = phase === MirrorPhase.PAIRED || phase === MirrorPhase.SEALING;
      // Otherwise the disk of the only current copy has failed.
      if (result === 'local') ledger.acknowledge(writer, { block, value }, undefined);
      else if (isPaired) ledger.acknowledge(writer, { block, value }, this.drbd.peerId);
    };
    writer.isWriting = true;
    if (writer.isOnDrbd) return device?.write(block, value, done);
    data?.blocks.splice(block, 1, value);
    data?.flush();
    return done('local');
  }
}
