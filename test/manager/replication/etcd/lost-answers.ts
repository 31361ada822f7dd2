/** Lost transactions and responses: each entry is in the log once or not at all. */
import test from 'ava';
import { seededRandom } from '#lib';
import { EtcdError } from '#manager/replication/etcd/etcd-port';
import { EtcdCluster } from '../../../_support/etcd-cluster.ts';
import { bytes, leaderOf, startManager } from '../../../_support/etcd-world.ts';
import { FaultyEtcd } from '../../../_support/faulty-etcd.ts';
import type { TransactionFate } from '../../../_support/faulty-etcd.ts';
import { poll } from '../../../_support/poll.ts';

const seed = Number(process.env['SEED'] ?? 1);

async function alone(t: Parameters<typeof EtcdCluster.start>[0]): Promise<EtcdCluster> {
  const cluster = await EtcdCluster.start(t, { size: 1 });
  await cluster.ready();
  return cluster;
}

test('an entry whose responses are lost is reported as committed and written once', async (t) => {
  t.log(`seed ${seed}: SEED=${seed} ava test/manager/replication/etcd/lost-answers.ts`);
  const random = seededRandom(seed);
  const cluster = await alone(t);
  let isFaulty = false;
  const fates: readonly TransactionFate[] = ['done', 'done', 'unheard', 'lost', 'late'];
  const fate = (): TransactionFate => (isFaulty ? (fates[random.below(5)] ?? 'done') : 'done');
  const etcd = new FaultyEtcd(cluster.client(), fate);
  const manager = await startManager(t, cluster, 1, { etcd });
  await leaderOf([manager]);
  isFaulty = true;
  const texts = Array.from({ length: 20 }, (_, i) => `entry ${i}`);
  for (const text of texts) {
    const outcome = await manager.replicator.propose(bytes(text));
    t.is(outcome.kind, 'committed', text);
    if (random.below(4) === 0)
      t.true(
        (await etcd.arrive()).every((isDone) => !isDone),
        'late requests change nothing',
      );
  }
  t.deepEqual(manager.state.texts, texts);
  isFaulty = false;
  const again = await startManager(t, cluster, 1);
  t.deepEqual(again.state.applied, manager.state.applied);
});

test('an entry rejected under a new leader stays rejected, and one written before is reported', async (t) => {
  const cluster = await alone(t);
  let fate: TransactionFate = 'done';
  const etcd = new FaultyEtcd(cluster.client(), () => {
    const now = fate;
    // Retries are lost until the test allows them, however early they come.
    if (fate !== 'done') fate = 'lost';
    return now;
  });
  const old = await startManager(t, cluster, 1, { etcd });
  await leaderOf([old]);
  await old.replicator.propose(bytes('first'));

  for (const [first, expected, isWritten] of [
    ['unheard', 'committed', true],
    ['late', 'rejected', true],
    ['late', 'rejected', false],
  ] as const) {
    // One attempt is written or in flight; then another process replaces the manager and may write.
    fate = first;
    const outcome = old.replicator.propose(bytes(first));
    await etcd.range('wait');
    const next = await startManager(t, cluster, 1);
    await leaderOf([next]);
    if (isWritten) await next.replicator.propose(bytes(`after ${first}`));
    fate = 'done';
    t.is((await outcome).kind, expected, first);
    t.deepEqual(await etcd.arrive(), first === 'late' ? [false] : []);
    await old.replicator.readBarrier();
    t.is(old.state.texts.includes(first), expected === 'committed', first);
    await next.replicator.stop();
    await leaderOf([old]);
  }
});

test('when etcd is full after an unanswered attempt, the outcome is reported as unknown, with the reason', async (t) => {
  const cluster = await alone(t);
  let fate: TransactionFate = 'done';
  let isFull = false;
  const etcd = new FaultyEtcd(cluster.client(), () => {
    if (isFull) throw new EtcdError('etcd is full', 'no-space');
    isFull = fate !== 'done';
    return fate;
  });
  const manager = await startManager(t, cluster, 1, { etcd });
  await leaderOf([manager]);
  fate = 'late';
  const outcome = await manager.replicator.propose(bytes('late'));
  t.deepEqual(outcome, { kind: 'unknown', reason: 'etcd is full' });
  t.true(manager.replicator.isLeader());
  [fate, isFull] = ['done', false];
  t.deepEqual(await etcd.arrive(), [true]);
  await poll('the next entry is written', async () => {
    const next = await manager.replicator.propose(bytes('next'));
    return next.kind === 'committed';
  });
  t.deepEqual(manager.state.texts, ['late', 'next']);
});
