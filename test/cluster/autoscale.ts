/** Autoscaling through `tsctl` and complete daemons, whose nodes measure simulated containers. */
import test from 'ava';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

test('a service grows by the samples of its nodes, and tsctl shows why', async (t) => {
  t.timeout(300_000);
  const lab = await SimulatedLab.up(2);
  t.teardown(() => lab.close());
  const tsctl = (line: string): Promise<string> => lab.tsctl(line.split(' '));
  for (const host of lab.hosts) {
    const { runtime } = lab.daemon(host);
    if (runtime === undefined) continue;
    const { statsOf } = runtime;
    runtime.statsOf = (id) => ({ ...statsOf(id), memoryBytes: 64 << 20 });
  }
  await tsctl(
    'service create --name web --reserve-memory 8m --autoscale min=2,max=3,memory=50% --no-resolve-image web:1',
  );
  t.regex(await tsctl('service ls'), /2\/2 \(auto 2-3\)/);
  const scaled = await lab.tryTsctl(['service', 'scale', 'web=1']);
  t.regex(scaled.stderr, /service web is autoscaled from 2 to 3 replicas/);
  await poll('the service grows', () => lab.runningOf('web').length === 3, { deadlineMs: 120_000 });
  const [why, pretty] = [await tsctl('why web'), await tsctl('service inspect --pretty web')];
  t.log(why, pretty, scaled.stderr);
  t.regex(
    why,
    /^Autoscaling:\n {2}settings: min=2,max=3,memory=50%\n {2}memory is at 800% of the reservation/m,
  );
  t.regex(
    pretty,
    /^Replicas: +3\nAutoscale: +min=2,max=3,memory=50%\nLast scaled: .*, from 2 to 3: memory/m,
  );
  await tsctl('service update --env-add A=1 --update-parallelism 0 --update-monitor 1s web');
  await tsctl('service update --no-autoscale web');
  t.regex(await tsctl('service ls'), /3\/3 +web:1/);
});
