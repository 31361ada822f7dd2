/**
 * A Redis cluster of six tasks with fixed addresses, created with redis-cli, on hosts that lose power and
 * network. The tests run in order on one lab.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { Lab, labsRoot } from '#test/_support/lab';
import type { TaskView } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { redisArchive } from '#test/_support/redis-image';

const keyCount = 1_000;
const addresses = [1, 2, 3, 4, 5, 6].map((slot) => `10.77.0.${10 + slot}`);
const server = [
  'redis-server',
  ...['--dir', '/data', '--save', '', '--protected-mode', 'no'],
  ...['--cluster-enabled', 'yes', '--cluster-node-timeout', '2000'],
];

let lab: Lab;
let faults: LabFaults;

test.before('a lab of three hosts with the Redis image', async () => {
  lab = await Lab.up('e2e-redis', 3, 1);
  faults = new LabFaults(lab);
  const archive = join(labsRoot, lab.name, 'redis.tar');
  writeFileSync(archive, await redisArchive('redis:7'));
  await lab.tsctl(['image', 'load', archive]);
});

test.afterEach.always('diagnostics of a failed test', async (t) => {
  if (!t.passed && lab !== undefined) t.log(await lab.evidence());
});

test.after.always(async () => lab?.close());

/** A running Redis server and its container. */
interface Server {
  readonly slot: number;
  readonly address: string;
  readonly host: string;
  readonly container: string;
}

/** The last known state of a task on a lost host may be RUNNING, but its desired state is not. */
const isRunning = ({ status, desiredState }: TaskView): boolean =>
  status.state === 'RUNNING' && desiredState === 'RUNNING';

/** Servers on these hosts that are running according to both managers and containerd. */
async function servers(hosts: readonly string[]): Promise<readonly Server[]> {
  const [tasks, containers] = await Promise.all([
    lab.tasks('redis'),
    lab.runningOf('redis', hosts),
  ]);
  return tasks.filter(isRunning).flatMap(({ id, slot }) => {
    const container = containers.find((one) => one.id.startsWith(id));
    const address = addresses[slot - 1];
    if (container === undefined || address === undefined) return [];
    return [{ slot, address, host: container.host, container: container.id }];
  });
}

const awaitSix = (hosts: readonly string[] = lab.hosts): Promise<readonly Server[]> =>
  poll(
    'six running servers',
    async () => {
      const all = await servers(hosts);
      return all.length === 6 && all;
    },
    { deadlineMs: 120_000 },
  );

let execCount = 0;

/** Runs a command in the server's container. */
async function inside(one: Server, argv: readonly string[]): Promise<string> {
  const id = `e2e${++execCount}`;
  const exec = ['ctr', '-n', 'tessera', 'tasks', 'exec', '--exec-id', id, one.container];
  return await lab.exec(one.host, [...exec, ...argv]);
}

/** Runs redis-cli in the server's container; returns its output. */
const cli = (one: Server, ...words: readonly string[]): Promise<string> =>
  inside(one, ['redis-cli', ...words]);

/** Runs commands for all keys through the service's name, as clients of the cluster do. */
async function ask(one: Server, commands: string): Promise<readonly string[]> {
  const loop = `i=0; while [ $i -lt ${keyCount} ]; do echo "${commands}"; i=$((i+1)); done`;
  const text = await inside(one, ['sh', '-c', `${loop} | redis-cli -c -h redis`]);
  return text.split('\n').filter((line) => line !== '' && !line.startsWith('-> '));
}

const keysReadBy = async (one: Server): Promise<number> =>
  (await ask(one, 'GET key:$i')).filter((line, i) => line === `value:${i}`).length;

const isOk = async (one: Server): Promise<boolean> =>
  (await cli(one, 'cluster', 'info')).includes('cluster_state:ok');

interface Member {
  readonly id: string;
  readonly address: string;
  readonly flags: readonly string[];
  readonly masterId: string;
  readonly slots: readonly string[];
}

/** The members of the cluster according to this server. */
async function members(one: Server): Promise<readonly Member[]> {
  const text = await cli(one, 'cluster', 'nodes');
  return text
    .trim()
    .split('\n')
    .map((line) => {
      const [id = '', address = '', flags = '', masterId = '', , , , , ...slots] = line.split(' ');
      return { id, address: address.split(':')[0] ?? '', flags: flags.split(','), masterId, slots };
    });
}

const isMaster = ({ flags }: Member): boolean => flags.includes('master');
const isHealthy = ({ flags }: Member): boolean => !flags.some((flag) => flag.startsWith('fail'));
const on = (all: readonly Server[], ...hosts: readonly string[]): readonly Server[] =>
  all.filter(({ host }) => hosts.includes(host));

function first<T>(all: readonly T[]): T {
  const [one] = all;
  if (one === undefined) throw new Error('no server');
  return one;
}

/** A server that is a member of the cluster; replacements have to be added first. */
async function memberOf(all: readonly Server[]): Promise<Server> {
  for (const one of all) if ((await members(one)).length > 1) return one;
  throw new Error('no server is a member of the cluster');
}

/** The run IDs of the servers at these addresses, queried from one server; '' = no response. */
async function answering(from: Server, at: readonly string[]): Promise<readonly string[]> {
  const look = `timeout 3 redis-cli -h $a info server | sed -n 's/^run_id:\\([0-9a-f]*\\).*/\\1/p'`;
  const text = await inside(from, [
    'sh',
    '-c',
    `for a in ${at.join(' ')}; do echo "=$(${look})"; done`,
  ]);
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.slice(1));
}

const containersOn = async (host: string): Promise<readonly string[]> =>
  (await lab.exec(host, ['ctr', '-n', 'tessera', 'containers', 'ls', '-q'])).split('\n');

const since = (startedMs: number): string =>
  `${((performance.now() - startedMs) / 1_000).toFixed(1)} s`;

test.serial('six servers with fixed addresses form a cluster', async (t) => {
  await lab.tsctl(['network', 'create', '--subnet', '10.77.0.0/24', 'cache']);
  const network = ['--network', ['name=cache', ...addresses.map((ip) => `ip=${ip}`)].join()];
  // Servers are replaced only after the cluster has promoted the replicas of lost masters.
  const placed = [
    ...['--replicas', '6', '--spread', 'node.hostname:1:soft'],
    ...['--toleration', 'node.tessera.io/unreachable:NoExecute:15'],
  ];
  const create = ['service', 'create', '--name', 'redis', ...network, ...placed];
  await lab.tsctl([...create, 'redis:7', ...server], { deadlineMs: 120_000 });
  const all = await awaitSix();
  // redis-cli does not know the hosts. It makes masters of the first half of the list, and replicas of the
  // second half, shifted by one: in this order, each replica is on a different host from its master.
  const turns = [0, 1].flatMap((turn) => lab.hosts.flatMap((host) => on(all, host)[turn] ?? []));
  t.is(turns.length, 6, 'two on each host');
  const listed = turns.map(({ address }) => `${address}:6379`);
  const made = ['--cluster', 'create', ...listed, '--cluster-replicas', '1', '--cluster-yes'];
  const one = first(all);
  t.regex(await cli(one, ...made), /All 16384 slots covered/);
  await poll('the cluster is ok on all servers', async () =>
    (await Promise.all(all.map(isOk))).every(Boolean),
  );
  const hostOf = (address: string) => all.find((each) => each.address === address)?.host;
  const seen = await members(one);
  for (const { masterId, address } of seen.filter((each) => !isMaster(each))) {
    const master = seen.find(({ id }) => id === masterId);
    t.not(
      hostOf(address),
      hostOf(master?.address ?? ''),
      'a master and its replica on the same host',
    );
  }
  t.deepEqual(seen.map(({ address }) => address).toSorted(), addresses, 'the requested addresses');
  t.deepEqual([...new Set(await ask(one, 'SET key:$i value:$i'))], ['OK']);
  t.is(await keysReadBy(one), keyCount);
});

test.serial('after a power failure of a host the cluster recovers with all keys', async (t) => {
  const before = await awaitSix();
  const lost = on(before, 'host3');
  const one = first(on(before, 'host1'));
  // Replication is asynchronous: a failover may lose keys that are not replicated yet.
  await poll('all keys are replicated', async () => {
    const counts = await cli(one, '--cluster', 'call', `${one.address}:6379`, 'dbsize');
    const sum = [...counts.matchAll(/:6379: (\d+)/g)].reduce(
      (all, [, count]) => all + Number(count),
      0,
    );
    return sum === 2 * keyCount;
  });
  const masters = (await members(one)).filter(isMaster).map(({ address }) => address);
  t.is(lost.filter(({ address }) => masters.includes(address)).length, 1, 'one of them a master');
  const cutMs = performance.now();
  faults.cutPower('host3');
  await poll(
    'the loss is detected',
    async () => (await members(one)).filter((each) => !isHealthy(each)).length === 2,
  );
  const serve = (each: Member): boolean =>
    isMaster(each) && isHealthy(each) && each.slots.length > 0;
  await poll(
    'a replica is promoted',
    async () => (await isOk(one)) && (await members(one)).filter(serve).length === 3,
  );
  t.log(`cluster ok again ${since(cutMs)} after the cut`);
  // Other servers are updated later, and the service's name includes the lost tasks until the node is DOWN.
  await poll('every key can be read', async () => (await keysReadBy(one)) === keyCount);
  t.log(`every key read ${since(cutMs)} after the cut`);
  const after = await awaitSix(['host1', 'host2']);
  t.log(`six servers again ${since(cutMs)} after the cut`);
  t.deepEqual(on(after, 'host3'), []);
  for (const { slot, address } of lost) {
    const replacement = after.find((each) => each.slot === slot);
    t.is(await inside(replacement ?? one, ['hostname', '-i']), `${address}\n`);
  }
  t.log(await lab.tsctl(['service', 'ps', 'redis']));
});

test.serial(
  'replacements can join the cluster, and the lost host removes its old containers when it is back',
  async (t) => {
    const all = await awaitSix(['host1', 'host2']);
    const one = await memberOf(all);
    const entry = `${one.address}:6379`;
    const stale = (await members(one)).filter((each) => !isHealthy(each));
    // The replacements have no nodes.conf, so they are new members with the addresses of old ones.
    for (const { id } of stale) await cli(one, '--cluster', 'call', entry, 'cluster', 'forget', id);
    const known = new Set((await members(one)).map(({ address }) => address));
    for (const address of addresses.filter((each) => !known.has(each))) {
      await cli(one, '--cluster', 'add-node', `${address}:6379`, entry, '--cluster-slave');
      known.add(address);
      const others = all.filter((each) => known.has(each.address));
      await poll(`${address} is a replica according to all members`, async () =>
        (await Promise.all(others.map(members))).every((seen) =>
          seen.some((each) => each.address === address && each.flags.includes('slave')),
        ),
      );
    }
    const check = await poll('the cluster is complete', async () => {
      const text = await cli(one, '--cluster', 'check', entry);
      return (text.match(/1 slaves/g) ?? []).length === 3 && text;
    });
    t.regex(check, /\[OK\] 1000 keys in 3 masters/);
    const answers = await answering(one, addresses);
    t.is(new Set(answers).size, 6);
    const kept = new Set(all.map(({ container }) => container));
    await faults.boot('host3');
    await poll('host3 is ready and has no old containers', async () => {
      const nodes = await lab.tsctl(['node', 'ls']);
      const old = (await containersOn('host3')).filter((id) => id !== '' && !kept.has(id));
      return /host3 +Ready/.test(nodes) && old.length === 0;
    });
    t.deepEqual(await answering(one, addresses), answers, 'the same servers as before');
    t.true(await isOk(one));
  },
);

test.serial(
  'after a partition no traffic reaches the old servers of the reconnected host',
  async (t) => {
    const before = await awaitSix();
    const old = on(before, 'host2');
    const moved = old.map(({ address }) => address);
    const one = first(on(before, 'host1'));
    const oldIds = await answering(one, moved);
    t.true(oldIds.length > 0 && !oldIds.includes(''));
    const cutMs = performance.now();
    await faults.cut('host2');
    await poll(
      'every address has a new server',
      async () => {
        const slots = (await lab.tasks('redis')).filter(isRunning).map(({ slot }) => slot);
        if (new Set(slots).size < 6) return false;
        const ids = await answering(one, moved);
        return ids.every((id) => id !== '' && !oldIds.includes(id));
      },
      { deadlineMs: 120_000 },
    );
    t.log(`new servers respond ${since(cutMs)} after the cut`);
    const replacements = await answering(one, moved);
    const stillThere = (await containersOn('host2')).filter((id) =>
      old.some((each) => each.container === id),
    );
    t.is(stillThere.length, old.length, 'the isolated servers keep running');
    let isOver = false;
    const reconnect = async (): Promise<void> => {
      await faults.heal('host2');
      await poll('the old servers are removed', async () => {
        const left = await containersOn('host2');
        return !old.some(({ container }) => left.includes(container));
      });
    };
    // Checks continuously, from before the host is reconnected until the old servers are removed.
    const look = async (): Promise<void> => {
      let checks = 0;
      for (let isLast = false; !isLast; checks++) {
        isLast = isOver;
        t.deepEqual(await answering(one, moved), replacements);
      }
      t.log(`${checks} checks`);
    };
    await Promise.all([look(), reconnect().finally(() => (isOver = true))]);
  },
);
