/** The faults of the world `volumes`. Each begins a little later, in the middle of the user's next command, and ends by itself. */
import type { Ms, Random } from '#lib';
import { folderOf } from './volumes-cluster.ts';
import type { Machine, VolumesCluster } from './volumes-cluster.ts';

/** Longer than `--on-volume-loss empty` waits. */
export const longMs: Ms = 75_000;

const largeDiskBytes = 2 ** 40;

export class VolumeFaults {
  readonly #cluster: VolumesCluster;
  readonly #random: Random;
  #isOver = false;

  constructor(cluster: VolumesCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** One function for each kind of fault. */
  kinds(): readonly (() => void)[] {
    const kinds: readonly ((machine: Machine) => void)[] = [
      (machine) => this.#kill(machine),
      (machine) => this.#kill(this.#leading() ?? machine),
      (machine) => this.powerOff(machine),
      (machine) => this.#bootWithoutDisk(machine),
      (machine) => this.#cutOff(machine),
      (machine) => this.#cutOff(this.#leading() ?? machine),
      (machine) => this.#pause(machine),
      (machine) => this.#fillDisk(machine),
      (machine) => this.#crashTask(machine),
      ...(this.#cluster.isSized ? [(machine: Machine) => this.#shrinkDisk(machine)] : []),
    ];
    const { clock, machines } = this.#cluster;
    return kinds.map((inject) => () => {
      clock.after(this.#random.below(4_000), () => {
        const machine = machines[this.#random.below(machines.length)];
        // A new manager has no log to start from until it has joined.
        if (!this.#isOver && machine !== undefined && this.#cluster.leader() !== undefined)
          inject(machine);
      });
    });
  }

  /** Ends all faults. */
  heal(): void {
    this.#isOver = true;
    this.#cluster.network.heal();
    for (const machine of this.#cluster.machines) {
      if (!machine.isMounted) machine.host.cutPower();
      machine.host.resume();
      this.#cluster.boot(machine, true);
      machine.disk.isFull = false;
      if (this.#cluster.isSized) machine.disk.resize(largeDiskBytes);
    }
  }

  lose(machine: Machine, durationMs = longMs): void {
    if (this.#random.below(2) === 0) this.powerOff(machine, durationMs);
    else this.#cutOff(machine, durationMs);
  }

  powerOff(machine: Machine, durationMs = this.#outageMs(machine)): void {
    machine.host.cutPower();
    this.#lasts(machine, 'is off', durationMs, () => this.#cluster.boot(machine, true));
  }

  #leading(): Machine | undefined {
    return this.#cluster.machines.find(({ host }) => host === this.#cluster.leader());
  }

  #outageMs({ isManager }: Machine): Ms {
    return this.#random.below(10_000) + (!isManager && this.#random.below(2) === 0 ? longMs : 0);
  }

  #lasts(machine: Machine, what: string, durationMs: Ms, end: () => void): void {
    const { host } = machine;
    const { clock, trace } = this.#cluster;
    trace(`${host.id} ${what} for ${durationMs} ms`);
    clock.after(durationMs, () => {
      if (this.#isOver || machine.host !== host) return;
      trace(`over: ${host.id} ${what}`);
      end();
    });
  }

  #kill(machine: Machine): void {
    if (!machine.host.isUp) return;
    machine.host.kill();
    this.#lasts(machine, 'has no daemon', this.#random.below(5_000), () => machine.host.boot());
  }

  #bootWithoutDisk(machine: Machine): void {
    if (!machine.host.isUp) return;
    machine.host.cutPower();
    this.#cluster.boot(machine, false);
    this.#lasts(machine, 'runs without its disk', 5_000 + this.#outageMs(machine), () => {
      machine.host.cutPower();
      this.#cluster.boot(machine, true);
    });
  }

  #cutOff(machine: Machine, durationMs = this.#outageMs(machine)): void {
    const { network, machines } = this.#cluster;
    for (const { host } of machines)
      if (host !== machine.host) network.cut(machine.host.id, host.id);
    this.#cluster.trace(`${machine.host.id} is cut off for ${durationMs} ms`);
    this.#cluster.clock.after(durationMs, () => network.heal());
  }

  #pause(machine: Machine): void {
    machine.host.pause();
    this.#lasts(machine, 'is paused', this.#random.below(6_000), () => machine.host.resume());
  }

  #fillDisk(machine: Machine): void {
    const folder = folderOf(machine);
    folder.isFull = true;
    this.#cluster.trace(`the disk of ${machine.host.id} is full`);
    this.#cluster.clock.after(this.#random.below(40_000), () => {
      folder.isFull = false;
    });
  }

  /** Until the faults end, it has room for a few volumes at most. */
  #shrinkDisk({ disk, host }: Machine): void {
    const mebibytes = this.#random.below(1_500);
    this.#cluster.trace(`the disk of ${host.id} has ${mebibytes} MiB for volumes`);
    disk.resize(mebibytes * 2 ** 20);
  }

  #crashTask({ host }: Machine): void {
    const running = host.runtime.peek().filter(({ phase }) => phase === 'running');
    const container = running[this.#random.below(Math.max(1, running.length))];
    if (container === undefined) return;
    this.#cluster.trace(`task ${container.taskId.slice(0, 6)} crashes`);
    host.runtime.exit(container.id, 1);
  }
}
