/** Local volumes, and nodes that leave with data, through tsctl and complete daemons. */
import test from 'ava';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

test('long: a local volume is listed, converted and removed, and a node does not leave with the only copy', async (t) => {
  const lab = await SimulatedLab.up(3);
  t.teardown(() => lab.close());
  const tsctl = (line: string, host = 'host1') => lab.tryTsctl(line.split(' '), { host });
  const listed = (pattern: RegExp): Promise<unknown> =>
    poll(`volume ls shows ${pattern}`, async () => pattern.test((await tsctl('volume ls')).stdout));
  const { images } = lab.daemon('host1').runtime ?? {};
  if (images !== undefined) {
    const { configOf } = images;
    images.configOf = (name) => ({ ...configOf(name), volumes: ['/var/kv'] });
  }
  const kv = await tsctl('service create -q --name kv --constraint node.hostname==host1 kv:1');
  t.regex(kv.stderr, /warning: the image keeps data in \/var\/kv \(VOLUME\)/);

  const created = await tsctl(
    'service create -d --name db --constraint node.hostname!=host1 --constraint node.hostname!=host3 --mount source=db,target=/data db:1',
  );
  t.regex(created.stderr, /db is a local volume/);
  await listed(/local +db +host2 .*local\n/);
  await tsctl(
    'service update -d --constraint-rm node.hostname!=host3 --constraint-add node.hostname!=host2 db',
  );
  await listed(/db +host2,host3 /);
  await tsctl('service update -d --update-monitor 1ms --constraint-rm node.hostname!=host2 db');
  t.is((await tsctl('volume ls -q')).stdout, '');
  t.is((await tsctl('volume ls -q -f scope=local')).stdout, 'db\n');
  t.regex((await tsctl('volume rm db')).stderr, /not found.*add --local or --node/);
  t.regex((await tsctl('volume rm --local db')).stderr, /volume db is in use by service db/);
  t.regex(
    (await tsctl('volume convert db')).stderr,
    /host\d, host\d each have their own volume db/,
  );

  await poll('converted', async () => (await tsctl('volume convert --node host2 db')).code === 0);
  await lab.awaitRunning('db', 1, { hosts: ['host2'] });
  await listed(/db +host2 .*cluster\nlocal +db +host3 .*local\n$/);
  t.regex((await tsctl('volume convert db')).stderr, /already a cluster volume/);
  t.regex((await tsctl('volume inspect --pretty db')).stdout, /^Labels: .*converted=true$/m);
  await poll('removed', async () => (await tsctl('volume rm --node host3 db')).code === 0);
  await listed(/CREATED\nlocal +db +host2 .*ago\n$/);

  const refused = await tsctl('leave', 'host2');
  t.regex(
    refused.stderr,
    /Only this node has the data of volume db: run 'tsctl node drain --wait /,
  );
  t.is(refused.code, 1);
  t.regex((await tsctl('node drain --wait host2')).stdout, /host2: empty\n$/);
  t.like(await tsctl('leave', 'host2'), { code: 0, stderr: '' });
  await lab.daemon('host1').stop();
  t.regex((await tsctl('leave', 'host3')).stderr, /no leader could tell .* use --force/);
  t.is((await tsctl('leave --force', 'host3')).code, 0);
});
