/** Events and the output of failed tasks, with complete daemons. */
import test from 'ava';
import { ConfigSpec, ControlService, CreateConfigRequest } from '#proto';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

const managers = ['host1', 'host2', 'host3'];

test('long: events and the last output outlive the node, the leader and a restart of all managers', async (t) => {
  const lab = await SimulatedLab.up(4);
  t.teardown(() => lab.close());
  await lab.tsctl(['cluster', 'update', '--snapshot-interval', '100']);
  await lab.tsctl(['node', 'promote', 'host2']);
  await poll('host2 is a manager', () => lab.tsctl(['node', 'ls'], { host: 'host2' }));
  await lab.tsctl([
    ...['service', 'create', '--detach', '--no-resolve-image', '--name', 'web'],
    ...['--constraint', 'node.hostname==host4', '--restart-condition', 'none'],
    ...['--env', 'SIM_EXIT_AFTER_MS=50', '--env', 'SIM_EXIT_CODE=3', 'app:1', 'crash'],
  ]);
  const hasOutput = async (host: string): Promise<boolean> =>
    (await lab.daemon(host).metric('tessera_history_outputs')) === 1;
  await poll('host2 has the output', () => hasOutput('host2'));
  const logs = await lab.tsctl(['service', 'logs', 'web']);
  t.regex(logs, /web\.1\S+ +\| started .*crash\n.*exited 3\n$/);
  // Enough commits that the log no longer has the failure: host3 gets a snapshot, and must copy the events.
  for (let at = 0; at < 650; at++) {
    const spec = ConfigSpec.create({ name: `config${at}` });
    const request = CreateConfigRequest.create({ spec, data: new Uint8Array(1) });
    await lab.daemon('host1').call(ControlService.createConfig, request);
  }
  await lab.tsctl(['node', 'promote', 'host3']);
  await poll('host3 has the output', () => hasOutput('host3'));

  const past = ['events', '--since', '1h', '--until', '0s', '--filter', 'service=web'];
  const events = await lab.tsctl(past);
  t.regex(events, /service create .*\n[^]*task failed .*exitCode=3/);
  const expectAll = async (host: string): Promise<void> => {
    const ask = (args: readonly string[]) =>
      poll(args.join(' '), async () => {
        const result = await lab.tryTsctl(args, { host });
        return result.stdout !== '' && result;
      });
    t.like(await ask(past), { stdout: events, stderr: '' });
    const { stdout, stderr } = await ask(['service', 'logs', 'web']);
    t.is(stdout, logs);
    t.regex(stderr, /host4/);
  };
  await lab.daemon('host4').stop();
  await lab.daemon('host1').stop();
  await expectAll('host2');

  for (const host of managers) await lab.daemon(host).stop();
  await Promise.all(managers.map((host) => lab.daemon(host).start()));
  await expectAll('host3');

  await lab.tsctl(['node', 'rm', '--force', 'host4']);
  t.regex(await lab.tsctl(['service', 'logs', '--grep', 'cr.sh', 'web']), /^.*started crash\n$/);
  t.regex(await lab.tsctl(['service', 'logs', '--tail', '1', 'web']), /^web\.1\S+ +\| exited 3\n$/);
});
