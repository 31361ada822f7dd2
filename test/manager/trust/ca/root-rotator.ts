import test from 'ava';
import { parseJoinToken } from '#manager';
import type { Manager } from '#manager';
import { withRotation } from '#manager/trust/ca/root-rotation';
import { NodeDescription } from '#proto';
import type { Cluster } from '#proto';
import { clusterId, ManagerWorld, managerNode } from '#test/_support/manager-world';

const digest = 'n'.repeat(50);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

const next = {
  digest,
  certificatePem: bytes('new'),
  keyPem: bytes('key of new'),
  crossCertificatePem: bytes('new by old'),
};

const clusterOf = (manager: Manager): Cluster | undefined =>
  manager.store.view((tx) => tx.get('cluster', clusterId));

/** Simulates the node's agent reporting a certificate from the new root. */
async function renew(world: ManagerWorld, id: string): Promise<void> {
  const leader = await world.leader();
  const written = leader.store.update((tx) => {
    const node = tx.get('node', id);
    if (node === undefined) throw new Error(`no node ${id}`);
    const description = NodeDescription.create({ hostname: id, certificateRoot: digest });
    tx.update('node', { ...node, description });
  });
  await world.clock.resolve(written, 30_000, 'the renewal');
}

for (const seed of [1, 2, 3])
  test(`a rotation completes exactly once, whichever leaders are lost during it (seed ${seed})`, async (t) => {
    const world = new ManagerWorld({ seed });
    await world.start('m1', { first: true });
    const first = await world.leader();
    for (const id of ['m2', 'm3']) {
      const made = first.store.update((tx) => tx.create('node', managerNode(id)));
      await world.clock.resolve(made, 30_000, `the node ${id}`);
      await world.start(id, { peers: ['m1'] });
    }
    const begun = first.store.update((tx) => {
      const cluster = tx.get('cluster', clusterId);
      if (cluster !== undefined) tx.update('cluster', withRotation(cluster, next, 1));
    });
    await world.clock.resolve(begun, 30_000, 'the beginning');
    for (const id of ['m1', 'm2', 'm3']) {
      t.is(clusterOf(await world.leader())?.rootRotation?.digest, digest, `before ${id}`);
      await renew(world, id);
      // The leader is lost while it checks the nodes, or during the last write.
      await world.clock.resolve(world.clock.wait(world.random.next() * 300), 1_000, 'a pause');
      const leader = world.nodeIdOf(await world.leader());
      world.crash(leader);
      await world.leader();
      await world.start(leader);
    }
    const managers = ['m1', 'm2', 'm3'].map((id) => world.manager(id));
    const isOver = () =>
      managers.every((manager) => clusterOf(manager)?.rootRotation === undefined);
    await world.clock.until(isOver, 30_000, 'the end everywhere');
    const roots = managers.map((manager) => clusterOf(manager)?.rootCa);
    t.is(roots[0]?.digest, digest);
    t.is(parseJoinToken(roots[0]?.joinTokens?.worker ?? '').rootDigest, digest);
    t.deepEqual(roots[1], roots[0]);
    t.deepEqual(roots[2], roots[0]);
    await world.stopAll();
  });
