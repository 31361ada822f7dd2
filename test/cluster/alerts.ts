/** Alerts of complete daemons reach a receiver on loopback, through a change of leader. */
import test from 'ava';
import { ClusterError } from '#lib';
import { systemClock } from '#lib/clock-io';
import { connectTo } from '#client/client-io';
import { NodeRole } from '#proto';
import { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';
import { startReceiver } from '#test/_support/alert-receiver';
import { runAlertScenario } from '#test/_support/alert-scenario';
import { awaitReady, awaitVoters, cluster } from '#test/_support/daemon-cluster';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import type { TestDaemon } from '#test/_support/test-daemon';

const { MANAGER, WORKER } = NodeRole;

test('each alert and its resolution arrive, and a repetition has the same id', async (t) => {
  t.timeout(300_000);
  let areBackupsBroken = false;
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its object.
  const { storeBackup } = SimulatedVolumes.prototype;
  SimulatedVolumes.prototype.storeBackup = function store(...args) {
    if (areBackupsBroken) throw new ClusterError('DISK_FULL', 'no space left on device');
    return storeBackup.apply(this, args);
  };
  const daemons = await cluster(t, [MANAGER, MANAGER, WORKER]);
  await awaitReady(daemons[0], 4);
  await awaitVoters(daemons[0], 3);
  const named = (host: string): TestDaemon =>
    daemons.find(({ name }) => name === host) ?? daemons[0];
  const run = async (host: string, args: readonly string[]): Promise<string> => {
    const connection = connectTo({ host: `unix://${named(host).socket}` });
    const parts = { clock: systemClock(), connect: () => Promise.resolve(connection) };
    const { code, out, err } = await tsctl(new FakeDaemon(), args, { parts });
    connection.close();
    if (code !== 0) throw new Error(`tsctl ${args.join(' ')}: ${err}`);
    return out;
  };
  await runAlertScenario(
    t,
    {
      tsctl: run,
      kill: (host) => named(host).stop(),
      start: (host) => named(host).start(),
      breakBackups: (_host, isBroken) => Promise.resolve((areBackupsBroken = isBroken)),
    },
    await startReceiver(t),
  );
  const audit = await run('host2', ['audit']);
  t.regex(audit, /alert-channel ops/);
  const metrics = await Promise.all(daemons.map((daemon) => daemon.metrics.render()));
  t.regex(metrics.join(''), /tessera_alert_messages_total\{channel="ops",outcome="ok"\}/);
  t.notRegex(
    [audit, ...metrics, ...daemons.flatMap(({ lines }) => lines)].join('\n'),
    /\/hook\b|whsec/,
  );
});
