/**
 * Simulates one volume with two copies under faults, for the rules in docs/internals/decisions/0011-fencing.md. No acknowledged write
 * may be lost or hidden, and no two nodes may acknowledge writes. When the faults have ended, the volume has to be in use
 * and have two equal copies again.
 */
import type { Ms } from '#lib';
import { unfitMaxMs } from '#manager/volumes/mirror/choose-secondary';
import { MirrorPhase, hasTwoCopies } from '#proto';
import { Disk } from '#test/_support/drbd-device';
import { MirrorsCluster, describe } from './mirrors-cluster.ts';
import { MirrorFaults } from './mirrors-faults.ts';
import { SimFailure, check } from './sim-failure.ts';
import type { PlanContext, WorldResult } from './sim-failure.ts';

const faultCount = 12;
const convergeMs: Ms = 240_000;

/** While the record counts on a copy, and the copy has its attachment, it has every acknowledged write. */
function checkCopies(cluster: MirrorsCluster): void {
  const { volume, ledger } = cluster;
  const { mirror, nodeId, search } = volume;
  if (ledger.failure !== undefined) throw ledger.failure;
  const isPaired = mirror?.phase === MirrorPhase.PAIRED || mirror?.phase === MirrorPhase.SEALING;
  if (!isPaired || search !== undefined) return;
  for (const { id, drbd } of cluster.hosts) {
    const recorded = id === nodeId ? mirror.primaryAttachment : mirror.secondaryAttachment;
    if (recorded === '' || drbd.attachment !== recorded) continue;
    if (drbd.device?.state.disk !== Disk.UpToDate) continue;
    const missing = ledger.missingIn(drbd.disk.file?.blocks ?? []);
    check(missing === undefined, () => `the copy on ${id} counts as current without ${missing}`);
  }
}

/** Undefined if nothing is left to wait for. */
function unsettled(cluster: MirrorsCluster): string | undefined {
  const { volume, hosts } = cluster;
  const members = [volume.nodeId, volume.mirror?.secondaryId];
  if (volume.search !== undefined) return 'the search does not end';
  if (!hasTwoCopies(volume)) return 'the volume has no second copy';
  if (volume.move ?? volume.operation) return 'a move or an operation does not end';
  const stray = hosts.find(({ id, folder, isOn }) => isOn && !members.includes(id) && folder.held);
  if (stray !== undefined) return `${stray.id} keeps a copy`;
  const [first, second] = members.map((id) => cluster.host(id)?.drbd.disk.file?.blocks.join());
  return first === second ? undefined : 'the copies differ';
}

async function converge(cluster: MirrorsCluster): Promise<void> {
  const { clock, ledger } = cluster;
  const endMs = clock.monotonic() + convergeMs;
  let settledAt = Infinity;
  while (ledger.acknowledgedCount <= settledAt || unsettled(cluster) !== undefined) {
    await clock.advance(1_000);
    const problem = unsettled(cluster);
    settledAt = problem === undefined ? Math.min(settledAt, ledger.acknowledgedCount) : Infinity;
    if (clock.monotonic() > endMs)
      throw new SimFailure('convergence', problem ?? 'no write is acknowledged');
  }
}

/** The frequency of each kind of fault depends on the seed. Many come right after a step, where the windows are short. */
async function disturb(cluster: MirrorsCluster, faults: MirrorFaults): Promise<void> {
  const { clock, random } = cluster;
  const kinds = faults
    .kinds()
    .flatMap((kind) => Array.from({ length: Math.max(0, random.below(5) - 1) }, () => kind));
  const wait = async (isOver: () => boolean, maxMs: Ms): Promise<void> => {
    const endMs = clock.monotonic() + maxMs;
    while (!isOver() && (await clock.step(endMs)));
  };
  await wait(() => cluster.records.length > 0, 1_000);
  for (let count = 0; count < faultCount; count++) {
    const changeCount = cluster.changeCount + 1 + random.below(12);
    const { epoch } = cluster.volume.mirror ?? {};
    const waits = [
      () => wait(() => hasTwoCopies(cluster.volume), 30_000),
      () => wait(() => cluster.changeCount >= changeCount, 10_000),
      () => wait(() => cluster.volume.mirror?.epoch !== epoch, 15_000),
      () => clock.advance(random.below(12_000)),
    ];
    await waits[count === 0 && random.below(4) > 0 ? 0 : random.below(waits.length)]?.();
    kinds[random.below(kinds.length)]?.();
  }
  await clock.advance(random.below(20_000));
}

/** A host with a copy never returns. Writes go on without an operator, and another host gets a copy. */
async function loseHost(cluster: MirrorsCluster): Promise<void> {
  const { clock, ledger, random, volume } = cluster;
  const host = cluster.host(random.below(3) > 0 ? volume.nodeId : volume.mirror?.secondaryId);
  if (host === undefined) return;
  cluster.trace(`FAULT ${host.id} is lost`);
  cluster.breakSession(host, 'up', 'down');
  host.switchOff(false);
  await clock.advance(15_000);
  const [count, endMs] = [ledger.acknowledgedCount, clock.monotonic() + convergeMs];
  while (ledger.acknowledgedCount === count) {
    if (clock.monotonic() > endMs) throw new SimFailure('convergence', 'writes do not go on');
    await clock.advance(1_000);
  }
  await clock.advance(3_000);
  clock.jumpedMs += unfitMaxMs;
  await converge(cluster);
}

async function run(seed: number): Promise<WorldResult> {
  const cluster = new MirrorsCluster(seed);
  const faults = new MirrorFaults(cluster);
  const { clock, events, ledger } = cluster;
  clock.onEvent(() => checkCopies(cluster));
  try {
    cluster.start();
    await disturb(cluster, faults);
    cluster.trace('HEAL');
    faults.heal();
    await clock.advance(100);
    faults.setCopies(2);
    await converge(cluster);
    if (seed % 4 === 0) await loseHost(cluster);
  } catch (error) {
    if (!(error instanceof SimFailure)) throw error;
    const hosts = cluster.hosts.map(
      ({ id, drbd, folder }) =>
        `${id}: ${drbd.text} [${drbd.disk.file?.blocks.join()}] ${JSON.stringify([folder.held, folder.state])}`,
    );
    const record = `${describe(cluster.volume)} ${cluster.volume.mirror?.error}`;
    error.message += `\n  ${[...events.tail(), record, ...hosts].join('\n  ')}`;
    throw error;
  }
  const summary = `${ledger.acknowledgedCount} writes, ${cluster.records.length} records`;
  return { traceHash: events.hash, eventCount: clock.eventCount, summary };
}

export const mirrorsWorld: PlanContext = { name: 'mirrors', run };
