import test from 'ava';
import { LocalState, NodeRole } from '#proto';
import { awaitReady, cluster, info } from '#test/_support/daemon-cluster';
import { poll } from '#test/_support/poll';

const dayMs = 24 * 3_600_000;

test('a node reports that its certificate is about to expire if it cannot be renewed', async (t) => {
  const [one, two] = await cluster(t, [NodeRole.WORKER]);
  if (two === undefined) return t.fail();
  await awaitReady(one, 2);
  await one.stop();
  await two.stop();
  two.clockShiftMs = 85 * dayMs;
  await two.start();
  const said = await poll('info reports it', async () => {
    const { error, state } = await info(two);
    return error !== '' && { error, state };
  });
  t.regex(said.error, /^the certificate of this node expires at 20.*Z and cannot be renewed: /);
  t.is(said.state, LocalState.ACTIVE);
  // Uses the real time: a certificate that only becomes valid in 85 days would fail TLS verification.
  await one.start();
  await poll('the certificate is renewed', async () => (await info(two)).error === '');
  // By the shifted clock, the new certificate is already due for renewal.
  for (let i = 0; i < 100; i++) await info(two);
  const renewals = two.lines.filter((line) => line.startsWith('info certificate renewed'));
  t.is(renewals.length, 1);
});
