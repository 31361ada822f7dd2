/**
 * Encrypted networks on real hosts with real containers: traffic between tasks never leaves a host unencrypted, even during
 * key rotation and when wireguard-go or an agent is killed. The tests run in order on one lab.
 */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { shortId } from '#lib';
import { run } from '#test/_support/command';
import { registerLabCleanup, Lab } from '#test/_support/lab';
import type { RuntimeTask } from '#test/_support/lab';
import { bridgeOf, captured, isVxlanOf } from '#test/_support/packet-capture';
import { poll } from '#test/_support/poll';

let lab: Lab;
let execs = 0;
const marker = 'the-quick-brown-marker-of-the-test';

test.before('a lab of three hosts with frequent key rotation', async () => {
  lab = await Lab.up('sealed', 3, 1, ['--network-key-period=10s']);
});

registerLabCleanup(test, () => lab);

/** Handles SIGTERM: httpd as process 1 would run until the grace period of ten seconds is over. */
const serve = `trap 'exit 0' TERM
mkdir -p /www; echo ${marker} >/www/index.html; httpd -f -p 80 -h /www & wait`;

/** Runs a program in the task; returns its output, or '' when it fails. */
async function inside({ host, id }: RuntimeTask, argv: readonly string[]): Promise<string> {
  const exec = ['ctr', '-n', 'tessera', 'tasks', 'exec', '--exec-id', `e${++execs}`, id];
  const { code, stdout } = await lab.tryExec(host, [...exec, ...argv]);
  return code === 0 ? stdout : '';
}

const fetched = (task: RuntimeTask, name: string): Promise<string> =>
  inside(task, ['timeout', '5', 'wget', '-q', '-O', '-', `http://${name}/`]);

async function addressesOf(service: string): Promise<readonly string[]> {
  const tasks = (await lab.tasks(service)).filter(({ status }) => status.state === 'RUNNING');
  const shown = tasks as unknown as {
    readonly networks?: readonly { readonly address: string }[];
  }[];
  return shown.map(({ networks }) => networks?.[0]?.address ?? '').toSorted();
}

interface NetworkInfo {
  readonly vni: number;
  readonly isEncrypted: boolean;
}

async function networkOf(name: string): Promise<NetworkInfo> {
  const text = await lab.tsctl(['network', 'inspect', name]);
  const shown = JSON.parse(text) as unknown;
  const [one] = (Array.isArray(shown) ? shown : [shown]) as {
    readonly network?: unknown;
    readonly spec?: { readonly isEncrypted?: boolean };
    readonly allocation?: { readonly vni?: number };
  }[];
  return { vni: one?.allocation?.vni ?? 0, isEncrypted: one?.spec?.isEncrypted === true };
}

/** Creates a service on the network with one task per host, and waits until the tasks reach each other. */
async function startTasks(network: string): Promise<readonly RuntimeTask[]> {
  const what = ['-d', '--name', `${network}-web`, '--mode', 'global', '--network', network];
  await lab.tsctl(['service', 'create', ...what, 'busybox:latest', 'sh', '-c', serve]);
  const tasks = await lab.awaitRunning(`${network}-web`, 3);
  for (const task of tasks)
    await poll(`${task.host} reaches all tasks`, async () => {
      const addresses = await addressesOf(`${network}-web`);
      const answers = await Promise.all(addresses.map((address) => fetched(task, address)));
      return addresses.length === 3 && answers.every((text) => text.includes(marker));
    });
  return tasks;
}

/** Captures the traffic of host2 while all tasks fetch from each other, by name, virtual address and address. */
async function capture(network: string, tasks: readonly RuntimeTask[]): Promise<readonly Buffer[]> {
  const addresses = await addressesOf(`${network}-web`);
  const virtual = /Address: (\S+)\s*$/.exec(
    (await inside(tasks[0] as RuntimeTask, ['nslookup', '-type=a', `${network}-web`])).trim(),
  );
  const names = [`${network}-web`, virtual?.[1] ?? '', ...addresses];
  return await captured(lab.name, 'host2', async () => {
    for (const task of tasks)
      for (const name of names)
        if (!(await fetched(task, name)).includes(marker))
          throw new Error(`${task.host} gets no response from ${name}`);
  });
}

let sealed: readonly RuntimeTask[];

test.serial(
  'traffic of tasks is readable on a normal network, but not on an encrypted one',
  async (t) => {
    await lab.tsctl(['network', 'create', 'open']);
    await lab.tsctl(['network', 'create', '--opt', 'encrypted', 'shut']);
    const open = await startTasks('open');
    sealed = await startTasks('shut');
    const [openNetwork, shutNetwork] = [await networkOf('open'), await networkOf('shut')];
    t.false(openNetwork.isEncrypted);
    t.true(shutNetwork.isEncrypted);
    t.regex(await lab.tsctl(['network', 'inspect', '--pretty', 'shut']), /Encrypted: +yes/);
    const clear = await capture('open', open);
    t.true(
      clear.some((frame) => frame.includes(marker)),
      'the capture contains unencrypted data',
    );
    t.true(clear.some((frame) => isVxlanOf(openNetwork.vni, frame)));
    const secret = await capture('shut', sealed);
    t.log(`${clear.length} and ${secret.length} frames`);
    t.true(secret.length > 20, 'the network had traffic');
    t.false(secret.some((frame) => frame.includes(marker)));
    t.false(secret.some((frame) => isVxlanOf(shutNetwork.vni, frame)));
  },
);

/** Pattern for ping, repeated throughout the packet. */
const pattern = 'sixteen-byte-mrk';

interface Place {
  readonly host: string;
  readonly net: string;
  readonly address: string;
}

/** The task of the encrypted network on a host. */
async function placeOn(host: string): Promise<Place> {
  const tasks = await lab.tasks('shut-web');
  const id = sealed.find((task) => task.host === host)?.id;
  const task = tasks.find((one) => `${one.id}.main` === id);
  if (task === undefined) throw new Error(`no task on ${host}`);
  return {
    host,
    net: `--net=/run/netns/ts-${shortId(task.id)}`,
    address: task.status.address ?? '',
  };
}

interface Pings {
  readonly sent: number;
  readonly received: number;
}

async function pings(from: Place, to: Place, count: number, everyS: number): Promise<Pings> {
  const hex = Buffer.from(pattern).toString('hex');
  const argv = ['-q', '-p', hex, '-i', String(everyS), '-c', String(count), '-W', '2', to.address];
  const { stdout } = await lab.tryExec(from.host, ['nsenter', from.net, 'ping', ...argv]);
  const [, sent = '', received = ''] =
    /(\d+) packets transmitted, (\d+) received/.exec(stdout) ?? [];
  return { sent: Number(sent), received: Number(received) };
}

/** Pids of wireguard-go on the host; none where the kernel supports WireGuard. */
const processes = async (host: string): Promise<string> =>
  (await lab.tryExec(host, ['pgrep', '-f', '^wireguard-go tswg'])).stdout.trim();

const keysOf = async (host: string): Promise<readonly string[]> =>
  [...(await lab.exec(host, ['wg', 'show', 'all', 'public-key'])).matchAll(/\S+=/g)].map(String);

test.serial('killing an agent loses no packet and does not stop wireguard-go', async (t) => {
  const [from, to] = [await placeOn('host2'), await placeOn('host3')];
  const before = await processes('host2');
  const counted = pings(from, to, 400, 0.02);
  await lab.exec('host2', ['sh', '-c', 'kill -9 $(cat /run/lab/tesserad.pid)']);
  const { sent, received } = await counted;
  t.is(sent, 400);
  t.is(received, 400);
  const after = new Set((await processes('host2')).split('\n'));
  t.true(before === '' || before.split('\n').some((pid) => after.has(pid)));
});

test.serial('key rotation does not interrupt traffic', async (t) => {
  const [from, to] = [await placeOn('host1'), await placeOn('host2')];
  const counted = pings(from, to, 5_500, 0.02);
  const before = await Promise.all([keysOf('host1'), keysOf('host2')]);
  await poll(
    'all keys are new',
    async () => {
      const now = await Promise.all([keysOf('host1'), keysOf('host2')]);
      return now.every(
        (keys, i) => keys.length > 0 && !keys.some((key) => before[i]?.includes(key)),
      );
    },
    { deadlineMs: 100_000, everyMs: 500 },
  );
  // The last rotation may still be in progress.
  await pings(from, to, 100, 0.02);
  await lab.exec('host1', ['pkill', '-INT', '-x', 'ping']);
  const { sent, received } = await counted;
  t.log(`${sent - received} of ${sent} lost while the keys of both hosts changed`);
  t.true(sent > 100 && sent < 5_500, `${sent} sent`);
  t.true(sent - received <= 4, 'packets in flight when a tunnel was removed');
});

test.serial(
  'a killed wireguard-go is restarted, and nothing is sent unencrypted in the meantime',
  async (t) => {
    const [from, to] = [await placeOn('host2'), await placeOn('host1')];
    const { vni } = await networkOf('shut');
    const frames = await captured(lab.name, 'host2', async () => {
      const counted = pings(from, to, 300, 0.02);
      // Gives the other pings time to start.
      await pings(from, to, 5, 0.2);
      const kill =
        'pkill -9 -f "^wireguard-go tswg" || ip link delete tswg0 || ip link delete tswg1';
      await lab.exec('host2', ['sh', '-c', kill]);
      const killedMs = performance.now();
      await poll(
        'packets are delivered again',
        async () => (await pings(from, to, 1, 0.2)).received === 1,
      );
      t.log(`repaired after ${(performance.now() - killedMs).toFixed(0)} ms`);
      const { sent, received } = await counted;
      t.log(`${sent - received} of ${sent} lost`);
      t.true(received > 0 && received < sent, 'it failed and was restored');
    });
    t.true(frames.length > 50);
    t.false(frames.some((frame) => frame.includes(pattern)));
    t.false(frames.some((frame) => isVxlanOf(vni, frame)));
  },
);

/** Sends an unencrypted VXLAN packet with this VNI to each of the addresses and ports. */
function forgery(vni: number, ports: readonly number[], addresses: readonly string[]): string {
  const argument = JSON.stringify([vni, ports, addresses]);
  return `
    const [vni, ports, addresses] = ${argument};
    const packet = Buffer.alloc(8 + 60, 255);
    packet.fill(0, 0, 8);
    packet[0] = 8;
    packet.writeUIntBE(vni, 4, 3);
    // A broadcast frame with a valid source: the kernel rejects frames without one.
    packet.set([2, 66, 10, 99, 99, 99], 14);
    let left = ports.length * addresses.length;
    for (const address of addresses) {
      const socket = require('node:dgram').createSocket(address.includes(':') ? 'udp6' : 'udp4');
      for (const port of ports)
        socket.send(packet, port, address, (error) => {
          if (error) console.log(error.code);
          if (--left === 0) process.exit(0);
        });
    }`;
}

/**
 * Sends packets from the machine that runs the lab to host1's addresses, as if the network were not encrypted. Resolves to
 * the number of IPv6 addresses, the family that the tunnels use.
 */
async function forge(vni: number, ports: readonly number[]): Promise<number> {
  const shown = await lab.exec('host1', ['ip', '-json', 'address', 'show', 'dev', 'eth0']);
  const [link] = JSON.parse(shown) as { readonly addr_info: { readonly local: string }[] }[];
  const bridge = await bridgeOf(lab.name);
  const addresses = (link?.addr_info ?? []).map(({ local }) =>
    local.includes(':') ? `${local}%${bridge}` : local,
  );
  const sixes = addresses.filter((address) => address.includes(':')).length;
  if (sixes === 0) throw new Error('no IPv6 on eth0');
  const output = await run([process.execPath, '-e', forgery(vni, ports, addresses)]);
  if (output !== '') throw new Error(`a forged packet could not be sent: ${output}`);
  return sixes;
}

test.serial('a deleted key is replaced immediately', async (t) => {
  const [from, to] = [await placeOn('host1'), await placeOn('host3')];
  const before = await keysOf('host3');
  const counted = pings(from, to, 750, 0.02);
  const script = 'rm /var/lib/tessera/agent/wireguard.json; kill -9 $(cat /run/lab/tesserad.pid)';
  await lab.exec('host3', ['sh', '-c', script]);
  await poll('it has a new key', async () => {
    const keys = await keysOf('host3');
    return keys.length > 0 && !keys.some((key) => before.includes(key));
  });
  await poll('packets are delivered', async () => (await pings(from, to, 1, 0.2)).received === 1);
  const { sent, received } = await counted;
  t.log(`${sent - received} of ${sent} lost`);
  t.true(received > 0);
  t.is(
    await lab.exec('host3', ['stat', '-c', '%a %U', '/var/lib/tessera/agent/wireguard.json']),
    '600 root\n',
  );
});

test.serial('unencrypted packets with the VNI of an encrypted network are dropped', async (t) => {
  const { vni } = await networkOf('shut');
  const find = 'ip -json -details link show type vxlan';
  const links = JSON.parse(await lab.exec('host1', ['sh', '-c', find])) as {
    readonly ifname: string;
    readonly linkinfo: { readonly info_data: { readonly id: number; readonly port: number } };
  }[];
  const device = links.find(({ linkinfo }) => linkinfo.info_data.id === vni);
  const port = device?.linkinfo.info_data.port ?? 0;
  const file = `/sys/class/net/${device?.ifname}/statistics/rx_packets`;
  const taken = async (): Promise<number> => Number(await lab.exec('host1', ['cat', file]));
  const before = await taken();
  await forge(vni, [4_789, port]);
  t.is(await taken(), before);
  // Without the rule they are accepted, until it is restored. Full path: npm may have another nft in PATH.
  await lab.exec('host1', ['/usr/sbin/nft', 'flush', 'chain', 'inet', 'tessera_overlay', 'guard']);
  const sixes = await forge(vni, [port]);
  t.is(await taken(), before + sixes, 'the packets arrive without the rule');
  const script = forgery(vni, [port], ['ff02::1%eth0']);
  const output = await lab.exec('host2', [process.execPath, '-e', script]);
  t.is(output.trim(), 'EPERM', 'nodes do not send such packets either');
});

test.serial('a node without WireGuard gets no tasks of the network and reports why', async (t) => {
  const program = (await processes('host3')) === '' ? '/usr/bin/wg' : '/usr/bin/wireguard-go';
  await lab.exec('host3', ['mount', '--bind', '/dev/null', program]);
  const complaints = (): number =>
    readFileSync(`${lab.stateOf('host3')}/tesserad.log`, 'utf8').split('"complaint"').length;
  const before = complaints();
  await lab.exec('host3', ['sh', '-c', 'ip link delete tswg0; ip link delete tswg1; :']);
  await poll('the agent has noticed', () => complaints() > before);
  const where = ['--network', 'shut', '--constraint', 'node.hostname==host3'];
  await lab.tsctl([
    ...['service', 'create', '--detach', '--name', 'late', ...where],
    ...['busybox:latest', 'sleep', '3600'],
  ]);
  const error = await poll('the reason', async () => {
    const [task] = await lab.tasks('late');
    const text = task?.status.error ?? '';
    return task?.status.state === 'PREPARING' && text.includes('WireGuard') ? text : undefined;
  });
  t.log(error);
  t.regex(error, /network shut is not up on this node: WireGuard: /);
  await lab.exec('host3', ['umount', program]);
  await lab.awaitRunning('late', 1);
  await lab.tsctl(['service', 'rm', '--detach', 'late']);
});

test.serial('tunnels and devices are removed with the last task', async (t) => {
  await lab.tsctl(['service', 'rm', '--detach', 'shut-web']);
  for (const host of lab.hosts)
    await poll(`${host} has no tunnel`, async () => {
      const links = await lab.exec(host, ['ip', '-o', 'link', 'show']);
      const rules = await lab.exec(host, ['ip', '-6', 'rule']);
      return !links.includes('tswg') && !rules.includes('2479') && (await processes(host)) === '';
    });
  await lab.tsctl(['network', 'rm', 'shut']);
  t.pass();
});
