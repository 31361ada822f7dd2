/** PostgreSQL on a volume with two copies, under writes, while hosts fail. Every step begins and ends with two current copies. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { databaseService } from './database.ts';
import type { RowWriter } from './database.ts';
import { retry } from './machines.ts';
import type { Machine } from './machines.ts';

export interface Cluster {
  readonly hosts: readonly [Machine, Machine, Machine];
  readonly tsctl: (...args: readonly string[]) => Promise<string>;
  readonly writer: RowWriter;
}

export interface Roles {
  readonly primary: Machine;
  readonly secondary: Machine;
}

const patienceMs = 900_000;

/** Asks the managers, and then the kernels. */
export const awaitPair = ({ hosts, tsctl }: Cluster): Promise<Roles> =>
  retry(async () => {
    const on = hosts.filter(({ isReachable }) => isReachable);
    const script =
      'minor=$(cat /run/tessera/copies/$1/minor 2>/dev/null) && grep "^ *$minor: " /proc/drbd || :';
    const text = await tsctl('volume', 'inspect', '--format', '{{.id}} {{json .mirror}}', 'db');
    assert.match(text, /"singleSinceMs":0,/);
    const lines = await Promise.all(
      on.map((host) => host.run(`set -- ${text.split(' ')[0]}; ${script}`)),
    );
    const [primary, secondary] = ['Primary/Secondary', 'Secondary/Primary'].map((roles) =>
      on.find((_, at) => lines[at]?.includes(`cs:Connected ro:${roles} ds:UpToDate/UpToDate C r`)),
    );
    assert.ok(primary !== undefined && secondary !== undefined, `${lines.join('\n')}\n${text}`);
    await primary.run('pid_of db');
    return { primary, secondary };
  }, patienceMs);

export const awaitNodes = ({ tsctl }: Pick<Cluster, 'tsctl'>): Promise<void> =>
  retry(async () => {
    const nodes = await tsctl('node', 'ls');
    assert.equal(nodes.match(/\bhost\d +Ready\b/g)?.length, 3, nodes);
  }, patienceMs);

export async function createDatabase(cluster: Cluster): Promise<void> {
  const { tsctl, writer } = cluster;
  await tsctl('volume', 'create', '--size', '256M', '--copies', '2', 'db');
  await tsctl('service', 'create', '--quiet', '--timeout', '8m', ...databaseService('db'));
  await awaitPair(cluster);
  await writer.start();
  await writer.check();
}

async function settle(cluster: Cluster): Promise<Roles> {
  await awaitNodes(cluster);
  const roles = await awaitPair(cluster);
  await cluster.writer.check();
  return roles;
}

/** Prints how long it took until the task's process was there, by the clock of its new host. */
async function takeOver(
  cluster: Cluster,
  { secondary }: Roles,
  fail: () => Promise<void>,
): Promise<void> {
  const clock = "awk '{ print $1 }' /proc/uptime";
  const beforeSeconds = Number(await secondary.run(clock));
  await fail();
  const started = `awk '{ print $22 / 100 }' /proc/$(pid_of db)/stat`;
  await cluster.writer.check();
  const seconds = Number(await secondary.run(started)) - beforeSeconds;
  console.log(`      the task started on ${secondary.name} after ${seconds.toFixed(1)} s`);
}

async function switchOff(
  cluster: Cluster,
  roles: Roles,
  host: Machine,
  whileOff: () => Promise<unknown>,
): Promise<void> {
  const taskOf = (): Promise<string> => roles.primary.run('pid_of db');
  if (host === roles.primary) await takeOver(cluster, roles, () => host.cutPower());
  else {
    const before = await taskOf();
    await host.cutPower();
    await cluster.writer.check();
    console.log(`      the task ${(await taskOf()) === before ? 'went on' : 'was restarted'}`);
  }
  await whileOff();
  await host.powerOn();
  await settle(cluster);
}

/** First the secondary, then the primary, and then the host that is left, whatever it has by then. */
export async function switchOffEach(
  cluster: Cluster,
  whileOff: () => Promise<unknown>,
): Promise<void> {
  const { primary, secondary } = await awaitPair(cluster);
  for (const host of new Set([secondary, primary, ...cluster.hosts])) {
    const roles = await awaitPair(cluster);
    const role = Object.entries(roles).find(([, one]) => one === host)?.[0] ?? 'no copy';
    console.log(`      ${host.name}: ${role}`);
    await switchOff(cluster, roles, host, whileOff);
  }
}

export async function cutOffPrimary(cluster: Cluster): Promise<void> {
  const roles = await awaitPair(cluster);
  const { primary } = roles;
  await takeOver(cluster, roles, () => primary.setLink(false));
  await sleep(20_000);
  const healedAt = await roles.secondary.run('date +%s');
  await primary.setLink(true);
  await settle(cluster);
  // It has killed the database while it was still cut off.
  await primary.run(`journalctl --unit tesserad --until @${healedAt} --output cat | grep '"step":"kill"'
    if pid_of db; then exit 1; fi`);
}

/** Its copy is reserved, so it goes on, and afterwards has every row. */
export async function fillSecondary(cluster: Cluster): Promise<void> {
  const { secondary } = await awaitPair(cluster);
  await secondary.run(`for size in 1G 64M 4M 256K 4K; do
      while fallocate -l $size /var/tmp/fill.$((++count)) 2>/dev/null; do :; done; done
    if head -c 1M /dev/zero >/var/tmp/fill.last; then exit 1; fi`);
  try {
    await sleep(20_000);
    await cluster.writer.check();
    await secondary.run('grep "cs:Connected .* ds:UpToDate/UpToDate" /proc/drbd');
  } finally {
    await secondary.run('rm /var/tmp/fill.*');
  }
  await settle(cluster);
}

export async function drainPrimary(cluster: Cluster): Promise<void> {
  const { tsctl } = cluster;
  const before = await awaitPair(cluster);
  const resyncs = (): Promise<string> =>
    before.secondary.run("dmesg | grep -c 'Began resync' || :");
  const count = await resyncs();
  await retry(() => tsctl('node', 'update', '--availability', 'drain', before.primary.name));
  await retry(() => before.secondary.run('pid_of db'), patienceMs);
  await cluster.writer.check();
  await retry(() => tsctl('node', 'update', '--availability', 'active', before.primary.name));
  assert.equal((await awaitPair(cluster)).primary, before.secondary);
  assert.equal(await resyncs(), count, 'the copies were apart');
}

export async function rebootAll(cluster: Cluster): Promise<void> {
  await awaitPair(cluster);
  await Promise.all(cluster.hosts.map((host) => host.reboot()));
  await settle(cluster);
  for (const host of cluster.hosts)
    await host.run(
      `if journalctl --boot -1 _PID=1 | grep -v tessera-proxy | grep -i 'timed out'; then exit 1; fi`,
    );
}

/** Also under writes: growing, a comparison, and the removal and return of the second copy, all without a restart. */
export async function changeInUse(cluster: Cluster): Promise<void> {
  const { tsctl, hosts } = cluster;
  const { primary, secondary } = await awaitPair(cluster);
  const pid = await primary.run('pid_of db');
  await tsctl('volume', 'update', '--size', '320M', 'db');
  await primary.run(`[ "$(df -m --output=size /proc/${pid}/root/db | tail -n 1)" -ge 320 ]`);
  await cluster.writer.measure('two copies');
  await tsctl('volume', 'update', '--copies', '1', 'db');
  await retry(() =>
    secondary.run('if ls /var/lib/tessera/volumes/.cluster/*/_copy; then exit 1; fi'),
  );
  await cluster.writer.measure('one copy');
  await tsctl('volume', 'update', '--detach', '--copies', '2', 'db');
  await awaitPair(cluster);
  await tsctl('volume', 'update', '--compare-every', '1h', 'db');
  await cluster.writer.check();
  assert.equal(await primary.run('pid_of db'), pid);
  for (const host of hosts)
    await host.run(`for file in /var/lib/tessera/volumes/.cluster/*/_copy; do
      [ ! -f "$file" ] || [ $(($(stat -c %b "$file") * 512)) -ge "$(stat -c %s "$file")" ]; done`);
}

export async function removeDatabase({ hosts, tsctl, writer }: Cluster): Promise<void> {
  await writer.stop();
  await tsctl('service', 'rm', 'db');
  const id = (await tsctl('volume', 'inspect', '--format', '{{.id}}', 'db')).trim();
  await retry(() => tsctl('volume', 'rm', 'db'));
  for (const host of hosts)
    await retry(() =>
      host.run(`[ ! -e /var/lib/tessera/volumes/.cluster/${id} ]; [ ! -e /run/tessera/copies/${id}/minor ]
      if losetup --list | grep ${id}; then exit 1; fi`),
    );
}
