/** The port `Drbd` over a simulated device, for a host with one volume. Its status passes through the real parser. */
import { parseStatus } from '#agent/volumes/mirror/drbd-status';
import type { KernelStatus } from '#agent/volumes/mirror/drbd-status';
import type { CopyOrigin, Drbd, DrbdStatus } from '#agent/volumes/mirror/ports';
import { ClusterError } from '#lib';
import type { Clock, Random } from '#lib';
import { Disk, DrbdDevice, Link } from './drbd-device.ts';
import { CopyDisk } from './drbd-disk.ts';
import { firstGenerations, justCreated } from './drbd-generations.ts';
import type { DrbdEndpoint, DrbdNetwork } from './drbd-network.ts';

export interface DrbdModelOptions {
  readonly nodeId: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly network: DrbdNetwork;
  readonly blockMs: () => number;
  readonly isMounted: () => boolean;
  readonly onState?: (text: string) => void;
}

const [diskNames, linkNames] = [Object.keys(Disk), Object.keys(Link)];

export function refuseIf(isRefused: boolean, message: string): asserts isRefused is false {
  if (isRefused) throw new ClusterError('RUNTIME_ERROR', message);
}

export class DrbdModel implements DrbdEndpoint {
  readonly nodeId: string;
  readonly disk = new CopyDisk();
  device: DrbdDevice | undefined;
  peerId = '';
  attachment = '';
  readonly #options: DrbdModelOptions;
  #isFencingKnown = true;
  #text = '';
  #parsed: KernelStatus | undefined;

  constructor(options: DrbdModelOptions) {
    this.#options = options;
    this.nodeId = options.nodeId;
    options.network.hosts.push(this);
  }

  /** As in /proc/drbd. */
  get text(): string {
    if (this.device === undefined) return 'down';
    const { isPrimary, link, disk, peerDisk, isFrozen } = this.device.state;
    const role = isPrimary ? 'Primary' : 'Secondary';
    const disks = `${diskNames[disk]}/${diskNames[peerDisk]}`;
    return `cs:${linkNames[link]} ro:${role}/Unknown ds:${disks} C ${isFrozen ? 's' : 'r'}`;
  }

  /** The kernel is gone, without a word to the peer. */
  crash(): void {
    if (this.device !== undefined) this.device.socket = undefined;
    this.device = undefined;
    this.attachment = '';
    this.peerId = '';
    this.#changed();
  }

  /** `pause` passes before each effect. It never ends for a program that has been killed. */
  port(pause: () => Promise<void>): Drbd {
    const act = async (effect: (device: DrbdDevice) => void): Promise<void> => {
      await pause();
      const { device } = this;
      if (device === undefined)
        throw new ClusterError('RUNTIME_ERROR', 'Device minor not allocated');
      effect(device);
    };
    const down = (): void => {
      refuseIf(this.device?.state.isPrimary === true, 'Device is held open by someone');
      this.device?.disconnect();
      if (!this.disk.isFailing) this.disk.file?.flush();
      this.crash();
    };
    return {
      status: () => Promise.resolve(this.#status()),
      createMetadata: (_, origin) => pause().then(() => this.#createMetadata(origin)),
      up: () =>
        pause()
          .then(down)
          .then(pause)
          .then(() => this.#attach()),
      down: () => pause().then(down),
      connect: (_, peerId, discards) =>
        act((device) => {
          refuseIf(device.state.link !== Link.StandAlone, 'Device has a net-config');
          refuseIf(
            discards && device.state.isPrimary,
            '--discard-my-data not allowed when primary',
          );
          this.peerId = peerId;
          device.listen(discards);
        }),
      disconnect: async () => {
        await act((device) => device.disconnect());
        await pause();
        if (!this.disk.isFailing) this.disk.file?.flush();
      },
      promote: () =>
        act((device) => {
          const refusal = device.promote();
          refuseIf(refusal !== undefined, refusal ?? '');
        }),
      demote: () =>
        act((device) => {
          refuseIf(this.#options.isMounted() || device.hasWrites, 'Device is held open by someone');
          device.demote();
        }),
      resume: async () => {
        await act(() => void (this.attachment = ''));
        await act((device) => device.resume());
      },
      setFencing: async (_, isOn) => {
        await act(() => void (this.#isFencingKnown = false));
        await act((device) => {
          refuseIf(device.state.disk === Disk.Diskless, 'Device does not have a disk-config');
          device.isFencing = isOn;
          this.#isFencingKnown = true;
        });
      },
      setAttachment: (_, attachment) => act(() => void (this.attachment = attachment)),
      // It ends at once, and finds nothing.
      compare: () =>
        act(({ state }) => refuseIf(state.link !== Link.Connected, 'Need a connection')),
    };
  }

  #status(): DrbdStatus | undefined {
    const { device, peerId, attachment } = this;
    if (device === undefined || this.#parsed === undefined) return undefined;
    const isFencing = this.#isFencingKnown ? device.isFencing : undefined;
    const differentBytes = device.differentBlocks * 4_096;
    return { ...this.#parsed, differentBytes, isFencing, peerId, attachment };
  }

  #createMetadata(origin: CopyOrigin): void {
    refuseIf(this.device !== undefined, 'Device or resource busy');
    refuseIf(this.disk.isFailing || this.disk.file === undefined, 'Input/output error');
    const named = { empty: justCreated, data: 1_000_000 + this.#options.random.below(2 ** 31) };
    this.disk.metadata = {
      generations: firstGenerations(typeof origin === 'number' ? origin : named[origin]),
      quality: origin === 'empty' ? 'inconsistent' : 'consistent',
      ...{ isPeerBehind: false, wasPrimary: false, hasCrashed: false },
      ...{ bitmap: new Set(), active: new Set() },
    };
  }

  #attach(): void {
    const { disk } = this;
    const { file, metadata } = disk;
    if (file === undefined || metadata === undefined || disk.isFailing)
      throw new ClusterError('RUNTIME_ERROR', 'No valid meta-data signature found');
    const { random, blockMs, clock } = this.#options;
    let device: DrbdDevice | undefined = undefined;
    const after: Clock['after'] = (delayMs, fn) =>
      clock.after(delayMs, () => (this.device === device ? fn() : undefined));
    device = new DrbdDevice({
      ...{ after, random, blockMs, disk, file, metadata },
      beforeResync: () => void (this.attachment = ''),
      onState: () => this.#changed(),
    });
    this.device = device;
    this.#isFencingKnown = true;
    this.#changed();
  }

  #changed(): void {
    const { text } = this;
    if (text === this.#text) return;
    this.#text = text;
    this.#parsed = parseStatus(`0: ${text}`, 0);
    this.#options.onState?.(text);
    this.#options.network.changed();
  }
}
