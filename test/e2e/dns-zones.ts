/** A zone on Debian's BIND follows the routes and the hosts of a lab. `dig` says what the server has. */
import { isDeepStrictEqual } from 'node:util';
import test from 'ava';
import { gatewayAddress } from '#cli/lab/names';
import { startBind } from '#test/_support/bind';
import type { Bind } from '#test/_support/bind';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { addressOf, indexOf, saveFile } from '#test/_support/lab-routes';
import { poll } from '#test/_support/poll';

const [app, www] = ['app.example.com', 'www.example.com'];

let lab: Lab;
let bind: Bind;
let stopBind: (() => Promise<void>) | undefined;
let before: readonly string[];

test.before('three hosts, and a zone with a foreign record', async () => {
  lab = await Lab.up('dns-zones', 3, 1);
  await lab.setHeartbeat('long');
  bind = await startBind(['www A 203.0.113.1'], gatewayAddress(indexOf(lab)));
  stopBind = () => bind.stop();
  before = await bind.dump();
  await lab.tsctl(['secret', 'create', 'tsig', await saveFile(lab, 'tsig.key', bind.key)]);
});

registerLabCleanup(
  test,
  () => lab,
  async () => stopBind?.(),
);

function awaitHosts(name: string, hosts: readonly string[]): Promise<boolean> {
  const expected = hosts.map((host) => addressOf(lab, host)).sort();
  let seen: readonly string[] = [];
  return poll(
    `${name} points to ${hosts.join(', ') || 'nothing'}`,
    async () => isDeepStrictEqual((seen = await bind.dig(name)), expected),
    { deadlineMs: 120_000, everyMs: 500, describe: () => seen },
  );
}

test.serial('records appear with a route, and a foreign record is untouched', async (t) => {
  const route = (name: string): string[] => ['--route', `http://${name}=80`];
  await lab.tsctl(['service', 'create', '--detach', '--name', 'web', ...route(www), 'web:latest']);
  const create = ['dns-zone', 'create', 'example.com', '--provider', 'rfc2136'];
  create.push('--secret', 'tsig', '--server', bind.server);
  t.regex(await lab.tsctl([...create, '--dry-run']), /did not create \(A 203\.0\.113\.1\)/);
  await lab.tsctl(create);
  t.deepEqual(await bind.dump(), before);
  await lab.tsctl(['service', 'update', '--detach', '--route-add', `http://${app}=80`, 'web']);
  await awaitHosts(app, lab.hosts);
  t.deepEqual(await bind.dig(www), ['203.0.113.1']);
  const why = await lab.tsctl(['why', '--dns', bind.server, `http://${app}`]);
  t.regex(why, /zone example\.com points app\.example\.com to /);
  t.regex(await lab.tsctl(['audit']), /CreateDnsZone .*dns-zone example\.com.*dry run/);
  t.log(why, await lab.tsctl(['dns-zone', 'inspect', '--pretty', 'example.com']));
});

test.serial('the records lose a dead host', async (t) => {
  await lab.setHeartbeat('default');
  await lab.fault('kill', 'host3');
  const startedMs = performance.now();
  t.true(await awaitHosts(app, ['host1', 'host2']));
  t.log(`after ${Math.round((performance.now() - startedMs) / 1000)} s`);
  await lab.setHeartbeat('long');
});

test.serial('the records go with the route, and leave the zone as it was', async (t) => {
  await lab.tsctl(['service', 'rm', 'web']);
  await awaitHosts(app, []);
  t.deepEqual(await bind.dump(), before);
});
