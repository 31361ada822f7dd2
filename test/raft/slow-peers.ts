import test from 'ava';
import type { MemberId } from 'raft-ts';
import { Cluster } from '#test/_support/raft-cluster';

/** Cuts members off while their processes are found alive, or not. Returns the time until a role changes. */
async function msUntilChange(pick: 'leader' | 'followers', isAlive: boolean): Promise<number> {
  const cluster = await Cluster.of(3);
  const { id } = (await cluster.leader()).node.status();
  await cluster.clock.advance(300);
  const silent: readonly MemberId[] = pick === 'leader' ? [id] : cluster.others(id);
  cluster.isAlive = () => isAlive;
  for (const one of silent) cluster.cut(one);
  const beganMs = cluster.clock.monotonic();
  const changes = cluster.roles.length;
  await cluster.clock.until(() => cluster.roles.length > changes, 20_000, 'a change');
  return cluster.clock.monotonic() - beganMs;
}

for (const pick of ['leader', 'followers'] as const) {
  test(`silent ${pick}: there is no election for five seconds if the process is alive`, async (t) => {
    const tookMs = await msUntilChange(pick, true);
    t.true(tookMs > 5000 && tookMs < 6100, `${tookMs} ms`);
  });

  test(`silent ${pick}: the usual timeout applies if the process is gone`, async (t) => {
    t.true((await msUntilChange(pick, false)) <= 1000);
  });
}

test('nobody waits for a leader that was gone and has started again', async (t) => {
  const cluster = await Cluster.of(3);
  const { id } = (await cluster.leader()).node.status();
  cluster.cut(id);
  await cluster.clock.advance(300);
  cluster.isAlive = () => true;
  await cluster.clock.advance(800);
  t.true(cluster.others(id).some((one) => cluster.get(one).node.status().role === 'leader'));
});
