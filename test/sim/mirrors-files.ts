/** The port `CopyFiles` for a host with one volume, in the steps of the real one, so that it can be killed between them. */
import type { CopyFiles } from '#agent/volumes/mirror/ports';
import { reportedPhase } from '#agent/volumes/volume-state';
import type { VolumeState } from '#agent/volumes/volume-state';
import { ClusterError } from '#lib';
import { CopyPhase, HeldCopy } from '#proto';
import type { HeldMirror, WorkMirrors } from '#proto';
import { BlockFile, blockCount } from '#test/_support/drbd-disk';
import { refuseIf } from '#test/_support/drbd-model';
import type { DrbdModel } from '#test/_support/drbd-model';

export const volumeId = 'v';
export const volumeDisk = { sizeBytes: blockCount * 4_096, filesystem: 'ext4' };

export interface FileUsers {
  /** A task has the volume mounted, even if it is dead and only waits for a write. */
  isBusy(): boolean;
  kill(): void;
  onFormat(): void;
  onChange(): void;
}

export class VolumeFolder {
  held: HeldMirror | undefined;
  /** `_data` and `state.json`. */
  data: BlockFile | undefined;
  state: VolumeState | undefined;
  isFull = false;
  /** These end with the boot. */
  isOpen = false;
  isMounted = false;
  orders: WorkMirrors | undefined;
  readonly #drbd: DrbdModel;
  readonly #users: FileUsers;

  constructor(drbd: DrbdModel, users: FileUsers) {
    this.#drbd = drbd;
    this.#users = users;
  }

  get isLinked(): boolean {
    return this.held !== undefined && this.data !== undefined && this.data === this.#drbd.disk.file;
  }

  /** For the node's report. */
  copies(): readonly HeldCopy[] {
    const { held: mirror, data, state } = this;
    const common = { volumeId, disk: volumeDisk };
    const phase = state === undefined ? CopyPhase.OPEN : reportedPhase(state);
    return [
      ...(data ? [HeldCopy.create({ ...common, epoch: state?.epoch ?? 0, phase })] : []),
      ...(mirror ? [HeldCopy.create({ ...common, phase: CopyPhase.MIRROR, mirror })] : []),
    ];
  }

  port(pause: () => Promise<void>): CopyFiles {
    const { disk } = this.#drbd;
    const write = async (effect: () => void, needsRoom = false): Promise<void> => {
      await pause();
      refuseIf(disk.isFailing, 'Input/output error');
      if (needsRoom && this.isFull) throw new ClusterError('DISK_FULL', 'No space left on device');
      effect();
      this.#users.onChange();
    };
    const unmount = (): void => {
      refuseIf(this.#users.isBusy(), 'the volume is in use');
      this.isMounted = false;
    };
    const unlink = async (): Promise<void> => {
      if (!this.isLinked) return;
      await write(() => {
        unmount();
        this.data = undefined;
        this.state = undefined;
      });
    };
    const unwrap = (): Promise<void> =>
      write(() => {
        this.held = undefined;
        this.isOpen = false;
        disk.file = undefined;
        disk.metadata = undefined;
      });
    const close = (): void => {
      this.isOpen = false;
      this.isMounted &&= this.#users.isBusy();
    };
    return {
      read: () =>
        Promise.resolve({
          held: this.held,
          reservedBytes: disk.file === undefined ? 0 : volumeDisk.sizeBytes,
          dataEpoch: this.data && this.state?.epoch,
          isLinked: this.isLinked,
          isOpen: this.isOpen,
          isMounted: this.isMounted,
        }),
      store: (_, held) => write(() => void (this.held = held), this.held === undefined),
      create: () => unwrap().then(() => write(() => void (disk.file = new BlockFile()), true)),
      wrap: async () => {
        await unwrap();
        await write(() => {
          unmount();
          disk.file = this.data;
        });
      },
      reserve: () => write(() => undefined, true),
      format: () => write(() => this.#users.onFormat()),
      link: (_, epoch) =>
        write(() => {
          if (!this.isLinked) unmount();
          this.data = disk.file;
          this.state = { epoch, phase: 'received', copy: '' };
        }, true),
      unlink,
      open: () => pause().then(() => void (this.isOpen = true)),
      close: () => pause().then(close),
      killUsers: async () => {
        await pause();
        this.isOpen = false;
        this.isMounted = false;
        await pause();
        this.#users.kill();
      },
      unwrap,
      remove: () => unlink().then(unwrap),
      saveOrders: (work) => Promise.resolve(void (this.orders = work)),
      loadOrders: () => Promise.resolve(this.orders),
    };
  }
}
