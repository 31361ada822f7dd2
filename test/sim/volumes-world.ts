/**
 * Simulates a small cluster whose tasks write to volumes: real managers, agents and `tsctl`, on simulated disks. A user
 * works with it while faults happen, and `volumes-records.ts` checks after every event that no data is lost. Then all faults
 * end, and every volume whose data still exists has to be in use again.
 *
 * With an odd seed all volumes are folders. With an even one some have sizes, and `volumes-states.ts` adds its rules.
 */
import { messageOf, seededRandom } from '#lib';
import type { Ms, Random } from '#lib';
import { VirtualClock } from '#test/_support/virtual-clock';
import { SimFailure } from './sim-failure.ts';
import type { PlanContext, WorldResult } from './sim-failure.ts';
import { Trace } from './sim-trace.ts';
import { VolumesCluster } from './volumes-cluster.ts';
import { VolumeFaults, longMs } from './volumes-faults.ts';
import { textOf } from './volumes-records.ts';
import { unsettled } from './volumes-settled.ts';
import { VolumeUser } from './volumes-user.ts';

const stepCount = 30;
const convergeMs: Ms = 300_000;
const weekMs: Ms = 7 * 24 * 3_600_000;

/** Its wall clock can jump, so that copies that are kept for days expire. */
class JumpingClock extends VirtualClock {
  jumpedMs: Ms = 0;

  override now(): Ms {
    return super.now() + this.jumpedMs;
  }
}

class VolumesWorld {
  readonly #clock = new JumpingClock();
  readonly #trace = new Trace(150);
  readonly #random: Random;
  readonly #cluster: VolumesCluster;
  readonly #faults: VolumeFaults;
  readonly #user: VolumeUser;

  constructor(seed: number) {
    const random = seededRandom(seed);
    const trace = (text: string): void => this.#trace.add(this.#clock.monotonic(), text);
    this.#random = random.fork('steps');
    this.#cluster = new VolumesCluster(this.#clock, random.fork('cluster'), trace, seed % 2 === 0);
    this.#faults = new VolumeFaults(this.#cluster, random.fork('faults'));
    this.#user = new VolumeUser(this.#cluster, this.#faults, random.fork('user'));
    this.#clock.onEvent(() => {
      const { failure } = this.#cluster;
      if (failure !== undefined) throw new SimFailure('assertion', messageOf(failure), failure);
      this.#cluster.afterEvent();
    });
  }

  async run(): Promise<WorldResult> {
    try {
      await this.#cluster.form();
      await this.#converge();
      await this.#user.backUpCluster();
      await this.#work();
      this.#cluster.trace('heal');
      this.#faults.heal();
      await this.#converge();
    } catch (error) {
      const failure =
        error instanceof SimFailure ? error : new SimFailure('convergence', String(error), error);
      failure.message += `\n  ${[...this.#trace.tail(), ...this.#describe()].join('\n  ')}`;
      throw failure;
    }
    const { written, histories } = this.#cluster.records;
    const summary = `${written} records in ${histories.length} histories`;
    return { traceHash: this.#trace.hash, eventCount: this.#clock.eventCount, summary };
  }

  /** The frequency of each kind of step depends on the seed: some are frequent, some never happen. */
  async #work(): Promise<void> {
    const random = this.#random;
    const jump = (): void => {
      this.#cluster.trace('a week passes');
      this.#clock.jumpedMs += weekMs;
    };
    const waitLong = (): Promise<void> => this.#clock.advance(random.below(70_000));
    const kinds: readonly (() => unknown)[] = [
      ...this.#user.kinds(),
      ...this.#faults.kinds(),
      jump,
      waitLong,
    ];
    const steps = kinds.flatMap((kind) => Array.from({ length: random.below(3) }, () => kind));
    if (this.#cluster.isSized)
      for (const kind of this.#user.sized.kinds())
        steps.push(...Array.from({ length: random.below(6) }, () => kind));
    for (let count = 0; count < stepCount; count++) {
      for (let tries = 0; tries < 10 && this.#cluster.leader() === undefined; tries++)
        await this.#clock.advance(1_000);
      await steps[random.below(steps.length)]?.();
      await this.#clock.advance(random.below(random.below(2) === 0 ? 300 : 5_000));
    }
  }

  async #converge(): Promise<void> {
    const clock = this.#clock;
    const endMs = clock.monotonic() + convergeMs;
    const wait = async (what: () => string): Promise<void> => {
      if (clock.monotonic() > endMs) throw new SimFailure('convergence', what());
      await clock.advance(1_000);
    };
    while (!this.#cluster.areReady()) await wait(() => 'not all nodes are ready');
    while (!(await this.#user.runEverything())) await wait(() => 'commands fail without a fault');
    const unused = (): readonly string[] =>
      this.#user.volumeNames.filter((name) => this.#isMissing(name));
    // A copy that was closed for a move may be older than one on a disk that no longer exists.
    if (this.#cluster.isSized && this.#cluster.hasLostNodes) {
      // Time for failovers, and for a service that accepts an empty volume.
      const givesUpAtMs = clock.monotonic() + longMs;
      while (unused().length > 0 && clock.monotonic() < givesUpAtMs) await clock.advance(1_000);
      const waiting = unused();
      for (const name of waiting) await this.#user.sized.recover(name);
      // The deployment has failed meanwhile.
      if (waiting.includes('shop_data')) await this.#user.runEverything();
    } else if (this.#cluster.hasDestroyedDisks) {
      while (unused().length > 0 && clock.monotonic() < endMs - convergeMs / 2)
        await clock.advance(1_000);
      for (const name of unused()) if (this.#isSearched(name)) await this.#user.adopt(name);
    }
    while (unused().length > 0)
      await wait(() => `no task continues with the data of ${unused().join(', ')}`);
    const left = (): string | undefined =>
      this.#cluster.isSized ? unsettled(this.#cluster) : undefined;
    while (left() !== undefined) await wait(() => `volume ${left()}`);
  }

  #isSearched(name: string): boolean {
    return this.#cluster.view((tx) => tx.byName('volume', name)?.search) !== undefined;
  }

  /** Whether the volume should be in use and is not. Without its data on a mounted disk it may wait for a person. */
  #isMissing(name: string): boolean {
    const { records, machines, hasLostNodes } = this.#cluster;
    const current = records.current(name);
    const writing = records.writing(name);
    if (writing.length > 0) return !writing.every((history) => current.includes(history));
    const volumeId = this.#cluster.view((tx) => tx.byName('volume', name)?.id) ?? '';
    if (records.isRemoved(volumeId)) return false;
    if (this.#cluster.isSized) return true;
    const copies = machines.flatMap(({ disk }) => disk.copies());
    const areWhole = current.every(
      (history) => !history.wasHit && copies.includes(textOf(history)),
    );
    return !hasLostNodes || (current.length > 0 && areWhole);
  }

  /** For failures: what the managers and the disks have. */
  #describe(): readonly string[] {
    const { machines } = this.#cluster;
    const volumes = this.#cluster.view((tx) => [...tx.list('volume')]) ?? [];
    return volumes.flatMap(({ id, spec, ...volume }) => [
      `${spec?.name}: ${JSON.stringify({ ...volume, meta: undefined })}`,
      ...machines.flatMap(({ host, disk, mountPoint }) =>
        [disk, mountPoint]
          .filter((folder) => folder.state(id) !== undefined || folder.sized.standbys.has(id))
          .map(
            (folder) =>
              `  ${host.id}${folder === disk ? '' : ', under the disk'}: '${folder.read(id)}' ${JSON.stringify([folder.state(id), folder.snapshots(id), folder.sized.standbys.get(id)])}`,
          ),
      ),
    ]);
  }
}

export const volumesWorld: PlanContext = {
  name: 'volumes',
  run: (seed) => new VolumesWorld(seed).run(),
};
