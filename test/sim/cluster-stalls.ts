import type { Random } from '#lib';
import { NodeState } from '#proto';
import type { VirtualClock } from '#test/_support/virtual-clock';
import type { ClusterChecker } from './cluster-checker.ts';
import type { SimHost } from './cluster-host.ts';
import { check } from './sim-failure.ts';

/** Pauses some daemons of a healthy cluster for four seconds: no node may be DOWN, and the leader must stay. */
export async function checkStall(
  clock: VirtualClock,
  hosts: readonly SimHost[],
  checker: ClusterChecker,
  random: Random,
): Promise<void> {
  const leader = hosts.find(({ manager }) => manager?.isLeader());
  const paused = hosts.filter(() => random.below(2) === 0);
  const what = `a pause of ${paused.map(({ id }) => id).join(', ')}`;
  for (const host of paused) host.pause();
  clock.after(4_000, () => {
    for (const host of paused) host.resume();
  });
  for (let step = 0; step < 90; step++) {
    await clock.advance(100);
    check(leader?.manager?.isLeader() === true, () => `${what} cost ${leader?.id} its leadership`);
    for (const { id } of hosts)
      check(
        checker.nodes.get(id)?.status?.state !== NodeState.DOWN,
        () => `${what} made ${id} DOWN`,
      );
  }
}
