/** Where standby copies are placed, through tsctl and complete daemons. */
import test from 'ava';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

test('long: a standby copy gets a node when a constraint is lifted under the running task', async (t) => {
  const lab = await SimulatedLab.up(2);
  t.teardown(() => lab.close());
  const tsctl = (line: string): Promise<string> => lab.tsctl(line.split(' '));
  const explained = (pattern: RegExp): Promise<unknown> =>
    poll(`why shows ${pattern}`, async () => pattern.test(await tsctl('why --volume db')));
  await tsctl('volume create --size 256M --standby-every 10s db');
  const pin = 'node.hostname==host1';
  await tsctl(`service create -d --name db --constraint ${pin} --mount source=db,target=/d db:1`);
  await explained(/has no node: .*service db cannot run on node host2/);
  await lab.awaitRunning('db', 1);
  await tsctl(`service update -d --constraint-rm ${pin} db`);
  await t.notThrowsAsync(explained(/standby copy: host2, /));
});
