/**
 * `tsctl doctor network` on real hosts: reports no problems on a healthy cluster, and finds each injected fault with its
 * remedy. The tests run in order on one lab.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { gatewayAddress, hostAddress } from '#cli/lab/names';
import { readLab } from '#cli/lab/state-io';
import { registerLabCleanup, Lab, labsRoot } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { webServer } from '#test/_support/requests';

const port = 8080;
/** Full path: an npm directory in PATH may contain another program of that name. */
const nft = '/usr/sbin/nft';

let lab: Lab;
let addresses: readonly string[];
let silent: string;
/** External name server of the hosts: answers everything with NXDOMAIN. */
const outside = createSocket('udp4');

interface Problem {
  readonly check: string;
  readonly what: string;
  readonly evidence: string;
  readonly remedy: string;
}

test.before('a lab of three hosts with a service on all of them', async () => {
  lab = await Lab.up('doctor', 3, 1);
  const index = readLab(labsRoot, 'doctor')?.index ?? 0;
  addresses = [1, 2, 3].map((host) => hostAddress(index, host));
  silent = hostAddress(index, 99);
  outside.on('message', (asked, from) => {
    const answer = Buffer.from(asked);
    answer.writeUInt16BE(0x8183, 2);
    outside.send(answer, from.port, from.address);
  });
  outside.bind(53, gatewayAddress(index));
  await once(outside, 'listening');
  for (const host of lab.hosts) {
    const text = `nameserver ${gatewayAddress(index)}\n`;
    writeFileSync(`${lab.stateOf(host)}/run/lab/resolv.conf`, text);
    await lab.exec(host, ['mount', '--bind', '/run/lab/resolv.conf', '/etc/resolv.conf']);
  }
  await lab.tsctl(['network', 'create', '--ipv6', 'front']);
  const more = ['--mode', 'global', '--network', 'front', '--publish', `${port}:80`];
  await lab.tsctl(['service', 'create', '--name', 'web', ...more, 'busybox:latest', ...webServer]);
  await lab.awaitRunning('web', 3);
});

test.after.always('close the name server', () => outside.close());

registerLabCleanup(test, () => lab);

/** Repeats the diagnosis until it shows the expected problems: nodes detect changes of their links within 15 s. */
async function problems(
  t: ExecutionContext,
  what: string,
  isSeen: (found: readonly Problem[]) => boolean,
  more: readonly string[] = [],
): Promise<readonly Problem[]> {
  let seen = '';
  const found = await poll(
    what,
    async () => {
      const { code, stdout, stderr } = await lab.tryTsctl([
        'doctor',
        'network',
        '--format',
        'json',
        ...more,
      ]);
      seen = stdout + stderr;
      if (!stdout.startsWith('{')) return undefined;
      const list = (JSON.parse(stdout) as { problems: readonly Problem[] }).problems;
      t.is(code, list.length === 0 ? 0 : 1, seen);
      return isSeen(list) ? list : undefined;
    },
    { deadlineMs: 60_000, describe: () => seen },
  );
  t.log(
    found.map(({ what: text, evidence, remedy }) => `${text}\n${evidence}\n${remedy}`).join('\n'),
  );
  return found;
}

const healthy = (t: ExecutionContext) => problems(t, 'no problems', (found) => found.length === 0);

const only = (check: string) => (found: readonly Problem[]) =>
  found.length === 1 && found[0]?.check === check;

/** Drops incoming packets that match; resolves to a function that removes the rule. */
async function drop(host: string, match: readonly string[]): Promise<() => Promise<string>> {
  await lab.exec(host, [nft, 'add table inet fault']);
  const chain = 'add chain inet fault in { type filter hook prerouting priority -300; }';
  await lab.exec(host, [nft, chain]);
  await lab.exec(host, [nft, `add rule inet fault in ${match.join(' ')} drop`]);
  return () => lab.exec(host, [nft, 'delete table inet fault']);
}

async function deviceOf(host: string, prefix: string): Promise<string> {
  const text = await lab.exec(host, ['ip', '-br', 'link']);
  return new RegExp(`^${prefix}[0-9a-z]+`, 'm').exec(text)?.[0] ?? `none in ${text}`;
}

/** Reverts the fault of the current test. */
let repair: (() => Promise<unknown>) | undefined;

async function repaired(): Promise<void> {
  const own = repair;
  repair = undefined;
  await own?.();
}

test.beforeEach((t) => t.timeout(120_000));

test.afterEach.always('revert the fault', repaired);

test.serial('a healthy cluster has no problems, and every check has run', async (t) => {
  await healthy(t);
  const { code, stdout } = await lab.tryTsctl(['doctor', 'network']);
  t.is(code, 0, stdout);
  for (const host of lab.hosts)
    t.regex(stdout, new RegExp(`^${host} +(?:ok [1-9]\\d* +){8}ok [1-9]\\d*$`, 'm'));
  t.regex(stdout, /\nno problems\n$/);
  t.log(stdout);
});

test.serial('dropped overlay packets between two nodes are reported with the port', async (t) => {
  repair = await drop('host1', ['ip saddr', addresses[1] ?? '', 'udp dport 4789']);
  const [problem] = await problems(t, 'the drop is reported', only('reach'));
  t.regex(problem?.what ?? '', /host1 and host2 cannot reach each other .*UDP port 4789/);
  t.regex(problem?.evidence ?? '', /data-path addresses, are answered$/);
  t.regex(problem?.evidence ?? '', /the rule '.*' of chain in in table inet fault on host1 drops/);
  t.regex(problem?.remedy ?? '', /^allow UDP port 4789 between 198\.18\.\d+\.1, 198\.18\.\d+\.2/);
  await repaired();
  await healthy(t);
});

test.serial('a smaller MTU of an uplink is reported with the sizes', async (t) => {
  const set = (mtu: string) => lab.exec('host3', ['ip', 'link', 'set', 'eth0', 'mtu', mtu]);
  repair = () => set('1500');
  await set('1400');
  const [problem] = await problems(t, 'the MTU is reported', only('mtu'));
  t.regex(problem?.what ?? '', /large packets are dropped between host3 and host1, host2/);
  t.regex(
    problem?.evidence ?? '',
    /^packets of 1450 bytes .* at most 13\d\d bytes pass .* host3 eth0 1400$/,
  );
  t.regex(problem?.remedy ?? '', /^raise the MTU of eth0 on host3 to 1500 .*--opt mtu=1350$/);
  await repaired();
  await healthy(t);
});

test.serial('failing TCP with working pings is reported', async (t) => {
  repair = await drop('host2', ['iifname "tsb*"', 'meta l4proto tcp']);
  const found = await problems(t, 'it is reported', (all) =>
    all.some((one) => one.check === 'checksum'),
  );
  const problem = found.find(({ check }) => check === 'checksum');
  t.regex(problem?.what ?? '', /TCP fails between host2 and host1, host3, although pings succeed/);
  t.regex(problem?.remedy ?? '', /ethtool -K eth0 /);
  await repaired();
  await healthy(t);
});

test.serial(
  'a firewall rule that drops packets of tasks is reported, and the diagnosis leaves nothing behind',
  async (t) => {
    const state = async (): Promise<string> =>
      lab.exec('host3', ['sh', '-c', `ip netns list; ${nft} list tables; pgrep -c '^nft$'`]);
    const before = await state();
    await lab.exec('host3', [nft, 'add table inet fault']);
    repair = () => lab.exec('host3', [nft, 'delete table inet fault']);
    const chain = 'add chain inet fault late { type filter hook forward priority 50; }';
    await lab.exec('host3', [nft, chain]);
    await lab.exec('host3', [nft, 'add rule inet fault late iifname "tsb*" drop']);
    const found = await problems(t, 'it is reported', (all) =>
      all.some((one) => one.check === 'tasks'),
    );
    // Other hosts may report a lost connection too, if a published port has passed it on to host3.
    const problem = found.find(({ check, what }) => check === 'tasks' && what.includes('host3'));
    t.regex(
      problem?.what ?? '',
      /^a firewall rule on host3 drops packets from tasks .*to external addresses/,
    );
    t.regex(
      problem?.evidence ?? '',
      /^the rule 'iifname "tsb\*" drop' of chain late in table inet fault dropped /,
    );
    await repaired();
    await healthy(t);
    t.is(await state(), before);
  },
);

test.serial('a closed port is reported with both hosts, protocol and number', async (t) => {
  // Established connections are not affected.
  const opening = 'tcp flags & (syn | ack) == syn';
  repair = await drop('host1', [`ip saddr ${addresses[1]} tcp dport 7377 ${opening}`]);
  const [problem] = await problems(t, 'it is reported', only('open-ports'));
  t.regex(problem?.what ?? '', /^port 7377\/tcp on host1 is not reachable from host2: /);
  t.regex(problem?.evidence ?? '', /^the rule '.*' of chain in in table inet fault on host1 drops/);
  await repaired();
  await healthy(t);
});

test.serial('a host without nft reports it in node ls, info and /healthz', async (t) => {
  repair = () => lab.exec('host3', ['umount', nft]);
  const hiding = `: >/run/lab/nothing; chmod 644 /run/lab/nothing; mount --bind /run/lab/nothing ${nft}`;
  await lab.exec('host3', ['sh', '-c', hiding]);
  const listed = await poll('node ls reports it', async () => {
    const text = await lab.tsctl(['node', 'ls']);
    return / nft$/m.test(text) ? text : undefined;
  });
  t.regex(listed, /^\S+ +host3 +Ready +Active .* nft$/m);
  t.regex(await lab.exec('host3', ['tsctl', 'info']), /^Problem: .*apt install nftables/m);
  const health = await lab.exec('host3', ['curl', '-s', 'http://127.0.0.1:7378/healthz']);
  t.regex(health, /apt install nftables/);
  await repaired();
});

test.serial('a process on a published port is reported until it stops', async (t) => {
  const script = `setsid busybox httpd -f -p ${port} </dev/null >/dev/null 2>&1 & echo $! >/run/lab/rival`;
  repair = () => lab.exec('host2', ['sh', '-c', 'kill $(cat /run/lab/rival)']);
  await lab.exec('host2', ['sh', '-c', script]);
  const [problem] = await problems(t, 'the conflict is reported', only('ports'));
  t.regex(
    problem?.what ?? '',
    /a process listens on port 8080\/tcp, which a service has published/,
  );
  t.regex(problem?.evidence ?? '', /^busybox \(pid \d+\) listens on it$/);
  t.regex(problem?.remedy ?? '', /configure another port for it/);
  await repaired();
  await healthy(t);
});

test.serial('a forwarding entry added by another program is reported', async (t) => {
  const device = await deviceOf('host2', 'tsv');
  const mac = '02:42:0a:09:09:09';
  const entry = [mac, 'dev', device, 'self', 'permanent', 'dst', '198.18.0.77'];
  const found = await poll('the entry is reported', async () => {
    // The node may have repaired it in the meantime.
    await lab.exec('host2', ['bridge', 'fdb', 'replace', ...entry]);
    const { stdout } = await lab.tryTsctl(['doctor', 'network', '--node', 'host2']);
    return stdout.includes(mac) ? stdout : undefined;
  });
  t.regex(
    found,
    /entries: 1 entry for links, neighbours, forwarding or rules differs from the cluster's state/,
  );
  t.regex(found, new RegExp(`found: fdb ${device} ${mac}: stale \\(198\\.18\\.0\\.77\\)`));
  await healthy(t);
});

test.serial('an unresponsive name server is reported', async (t) => {
  // An unused address on the hosts' own network.
  const text = `nameserver ${silent}\n`;
  writeFileSync(`${lab.stateOf('host3')}/run/lab/silent.conf`, text);
  repair = () => lab.exec('host3', ['umount', '/etc/resolv.conf']);
  await lab.exec('host3', ['mount', '--bind', '/run/lab/silent.conf', '/etc/resolv.conf']);
  const [problem] = await problems(t, 'it is reported', only('names'));
  t.regex(problem?.what ?? '', /tasks on this node cannot resolve external names/);
  t.regex(problem?.evidence ?? '', /^1 of 1 name servers .* 198\.18\.\d+\.99$/);
  await repaired();
  await healthy(t);
});

test.serial('a node that does not respond in time is reported', async (t) => {
  repair = () => lab.fault('cont', 'host3');
  await lab.fault('stop', 'host3');
  const [problem] = await problems(
    t,
    'it is reported',
    (found) => found.some(({ check }) => check === 'answer'),
    ['--timeout', '3s'],
  );
  t.regex(problem?.what ?? '', /^host3 could not be checked$/);
  t.regex(problem?.remedy ?? '', /tsctl node inspect host3/);
  await repaired();
  await healthy(t);
});
