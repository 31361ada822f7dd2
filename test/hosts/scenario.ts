/**
 * What a user does with the package, from the installation to the purge. The README's commands run on the machines.
 * Other commands use this machine's tsctl through host1's socket, which is much faster. host1 has runc, host2 crun.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { must, project } from '../../scripts/steps.ts';
import { outside, retry } from './machines.ts';
import type { Machine } from './machines.ts';
import type { Report, Step } from './report.ts';
import { assertRebooted, cutPower, growAndRestore, moveWithStandby } from './sized-volumes.ts';

interface Setting {
  readonly report: Report;
  readonly hosts: readonly [Machine, Machine];
  readonly deb: string;
  /** Leaves out the purge. */
  readonly isKept: boolean;
}

interface Cluster extends Setting {
  readonly tsctl: (...args: readonly string[]) => Promise<string>;
}

const socket = '/run/tessera/tessera.sock';
const requestCount = 30;
const routeName = 'web.test';
const rootFile = join(project, 'build/hosts-root.pem');
const waiting = ['--quiet', '--timeout', '8m'];

/** Waits for all hosts, also if one fails, so that the evidence is complete. */
export async function onEach<T>(
  hosts: readonly Machine[],
  action: (host: Machine) => Promise<T>,
): Promise<readonly T[]> {
  const results = await Promise.allSettled(hosts.map(action));
  const errors = results.flatMap((one) => (one.status === 'rejected' ? [String(one.reason)] : []));
  if (errors.length > 0) throw new Error(errors.join('\n'));
  return results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
}

/** A command that makes many requests, each on a new connection, and fails at the first without an answer. */
const requests = (address: string): string =>
  `curl --silent --show-error --fail --fail-early --noproxy '*' --max-time 30 "http://${address}/?[1-${requestCount}]"`;

function assertAnswered(output: string): void {
  assert.equal(output.trim().split('\n').length, requestCount, output);
}

/** Each task answers with its own name. */
async function requestPublishedPort({ hosts }: Setting): Promise<void> {
  const answers = await onEach(hosts, async (host) => [
    await must(outside('sh', '-c', requests(`${host.address}:8080`))),
    await host.run(requests(`${host.address}:8080`)),
    await host.run(requests('127.0.0.1:8080')),
  ]);
  for (const output of answers.flat()) assertAnswered(output);
  const names = new Set(answers.flat().flatMap((output) => output.trim().split('\n')));
  assert.equal(names.size, 3, `answers came from ${[...names].join(', ')}`);
}

/** From outside to each host, with a certificate of the cluster's CA, and answered by all three tasks. */
async function requestRoute({ hosts }: Setting, name = routeName): Promise<void> {
  const answers = await onEach(hosts, (host) =>
    must(
      outside(
        ...['curl', '--silent', '--show-error', '--fail', '--fail-early', '--noproxy', '*'],
        ...['--max-time', '60', '--cacert', rootFile, '--connect-to', `::${host.address}:`],
        ...['--location', `http://${name}/?[1-6]`],
      ),
    ),
  );
  for (const output of answers) assert.equal(new Set(output.trim().split('\n')).size, 3, output);
}

/** Fails unless the unit runs the proxy, without a restart, and its newest worker has no privileges. Returns the pids. */
const proxyProcesses = (host: Machine): Promise<string> =>
  host.run(`master=$(systemctl show --property MainPID --value tessera-proxy)
    grep -qx "$master" /run/tessera/proxy/haproxy.pid
    systemctl show --property NRestarts tessera-proxy | grep -qx NRestarts=0
    worker=$(pgrep --newest --parent "$master")
    [ "$(ps -o user= -p "$worker")" = haproxy ]
    grep -qE '^CapEff:\\s0+$' "/proc/$worker/status"
    echo "$master $worker"`);

async function serveRoute(cluster: Cluster): Promise<void> {
  await retry(async () => {
    writeFileSync(rootFile, await cluster.tsctl('certificate', 'ca', '--private'));
    await requestRoute(cluster);
  });
  await onEach(cluster.hosts, proxyProcesses);
}

/** The proxy serves without tesserad, and the next one takes it over as it is. */
async function restartDaemons(cluster: Cluster): Promise<void> {
  const { hosts, tsctl } = cluster;
  const before = await onEach(hosts, proxyProcesses);
  // A manager that is away marks no node down, so it stops first and starts last.
  for (const host of hosts) await host.run('systemctl stop tesserad');
  try {
    await requestRoute(cluster);
  } finally {
    for (const host of hosts.toReversed()) await host.run('systemctl start tesserad');
  }
  await retry(() => tsctl('service', 'update', '--detach', '--route-add', 'new.test=80', 'web'));
  await retry(() => requestRoute(cluster, 'new.test'));
  assert.deepEqual(await onEach(hosts, proxyProcesses), before);
}

/** A reload makes the master read its files and bind its sockets again, within the limits of the unit. */
async function reloadProxies(cluster: Cluster): Promise<void> {
  const route = 'rules.test=80,response-header=X-Route:rules';
  await cluster.tsctl('service', 'update', '--detach', '--route-add', route, 'web');
  await retry(() => requestRoute(cluster, 'rules.test'));
  await onEach(cluster.hosts, proxyProcesses);
}

async function assertContainerdSurvived({ hosts }: Setting): Promise<void> {
  await onEach(hosts, (host) =>
    host.run(`journalctl --output cat --unit containerd | grep -A 12 '^panic' && exit 1
      systemctl show --property NRestarts containerd tesserad | grep '=[1-9]' && exit 1
      systemctl is-active containerd tesserad`),
  );
}

export async function install(host: Machine, deb: string): Promise<void> {
  await host.copy(deb, join(project, 'build/busybox.tar'));
  await host.run(`${host.name === 'host1' ? 'dpkg --purge crun' : ''}
    mkdir /srv/notes
    useradd --create-home member
    useradd --create-home stranger
    list_state | sort >/var/tmp/before
    apt install --yes --no-install-recommends ./${basename(deb)}
    systemctl is-active tesserad
    echo 'allow-privileged: true' >>/etc/tessera/tesserad.yaml
    systemctl reload tesserad`);
}

/** Commands run through runuser get the user's present groups. */
async function assertGroupAccess(host: Machine): Promise<void> {
  assert.equal(await host.run(`stat --format '%U:%G %a' ${socket}`), 'root:tessera 660');
  await host.run('usermod --append --groups tessera member');
  const as = (user: string, command: string): string =>
    `cd /; runuser --user ${user} -- env HOME=/nonexistent ${command}`;
  assert.match(await host.run(as('member', 'tsctl node ls')), /Leader/);
  const refusal = await host.run(`${as('stranger', 'tsctl node ls')} 2>&1 && exit 1; :`);
  assert.match(refusal, /permission denied: .* group tessera/);
  const usable = (user: string): Promise<string> =>
    host.run(
      `${as(user, 'find /run/tessera /var/lib/tessera /etc/tessera -readable -o -writable')} 2>/dev/null | sort`,
    );
  const open = (await usable('stranger')).split('\n');
  const gained = (await usable('member')).split('\n').filter((path) => !open.includes(path));
  assert.deepEqual(gained, ['/run/tessera/docker.sock', socket]);
}

async function formCluster([first, second]: Setting['hosts']): Promise<void> {
  const output = await first.run(
    `tsctl init --advertise-addr ${first.address} --dispatcher-heartbeat 20s`,
  );
  const command = /tsctl join --token .*/.exec(output)?.[0];
  assert.ok(command !== undefined, output);
  await second.run(command);
}

function testWeb(cluster: Cluster, loaded: Step): readonly Step[] {
  const { report, hosts, tsctl } = cluster;
  const created = report.step(
    'service create --replicas 3 --publish --route',
    [loaded],
    async () => {
      await tsctl('network', 'create', 'front');
      await hosts[0].run(
        `tsctl service create --name web --replicas 3 --publish 8080:80 --route https://${routeName}=80 --network front --env ROLE=web web:latest`,
      );
      // A task without a health check is running before its server listens.
      await onEach(hosts, (host) => retry(() => host.run('in_network web curl -sS 127.0.0.1')));
    },
  );
  return [
    created,
    report.step('the published port answers, on each host and from outside', [created], () =>
      requestPublishedPort(cluster),
    ),
    report.step('the virtual IP answers, on each host and in its tasks', [created], () =>
      onEach(hosts, async (host) => {
        const vip = await host.run('resolve web web');
        assertAnswered(await host.run(requests(vip)));
        assertAnswered(await host.run(`in_network web ${requests(vip)}`));
      }),
    ),
    report.step('the fast path is on', [created], () =>
      onEach(hosts, (host) => retry(() => host.run('nft list table netdev tessera_fast'))),
    ),
  ];
}

async function deployStack({ tsctl }: Cluster): Promise<void> {
  await tsctl('network', 'create', '--subnet', '172.30.1.0/24', '--isolated', 'isolated');
  await tsctl('network', 'create', '--subnet', '172.30.2.0/24', '--opt', 'encrypted', 'encrypted');
  const file = join(import.meta.dirname, 'compose.yaml');
  await tsctl('stack', 'deploy', ...waiting, '--keep-failed', '--compose-file', file, 't');
}

async function requestEncrypted({ hosts: [first] }: Setting): Promise<void> {
  const sent = async (): Promise<number> =>
    Number(await first.run("wg show all transfer | awk '{ sum += $4 } END { print sum + 0 }'"));
  const before = await sent();
  await first.run(`vault=$(resolve friend tasks.t_privileged)
    in_network friend ping -c 5 -i 0.2 -w 60 -s 20000 $vault`);
  const bytes = (await sent()) - before;
  assert.ok(bytes >= 100_000, `only ${bytes} bytes went through WireGuard`);
}

async function assertIsolated({ hosts }: Setting): Promise<void> {
  const address = await hosts[1].run(
    "in_network vault ip -4 -o address | grep -oP 'inet \\K172.30.1.\\d+'",
  );
  assertAnswered(await hosts[0].run(`in_network friend ${requests(address)}`));
  // Exit code 7: the connection was rejected.
  await onEach(hosts, (host) =>
    host.run(`in_network stranger curl -sS --max-time 30 ${address} && exit 1; [ $? = 7 ]`),
  );
}

function testContainers(cluster: Cluster, deployed: Step): readonly Step[] {
  const { report, hosts } = cluster;
  const [first, second] = hosts;
  const step = (title: string, body: () => Promise<unknown>): Step =>
    report.step(title, [deployed], body);
  return [
    step('an isolated network admits only the allowed service', () => assertIsolated(cluster)),
    step('an encrypted network goes through WireGuard', () => requestEncrypted(cluster)),
    step('limits reach the cgroup', async () => {
      const script = 'for name in cpu memory pids; do cgroup_file friend $name.max; done';
      assert.equal(await first.run(script), '100000 100000\n67108864\n50');
    }),
    step('a reserved CPU weighs no less than no reservation', async () => {
      const weights = await first.run(
        'cgroup_file friend cpu.weight; cgroup_file stranger cpu.weight',
      );
      const [reserved = 0, plain = Infinity] = weights.split('\n').map(Number);
      assert.ok(reserved >= plain, `${reserved} against ${plain}`);
    }),
    step('a privileged container has every capability', async () => {
      const mask = (pid: string): Promise<string> => second.run(`grep CapEff /proc/${pid}/status`);
      assert.equal(await mask('$(pid_of privileged)'), await mask('1'));
    }),
    step('a container under AppArmor signals its child, with runc and crun', () =>
      onEach(hosts, async (host) => {
        assert.match(
          await host.run('cat /proc/$(pid_of stranger)/attr/current'),
          /tessera-default/,
        );
        const result = await retry(() => host.run("grep -B 9 'exit code' /srv/notes/kill"));
        assert.equal(result, 'exit code 0');
        const runtime = await host.run('cat /run/containerd/*.v2.task/tessera/*/runtime');
        assert.equal(runtime.includes('crun'), host === second, runtime);
      }),
    ),
  ];
}

const volumeFile = '/proc/$(pid_of db)/root/data/file';

async function moveVolume({ hosts, tsctl }: Cluster): Promise<void> {
  await tsctl('volume', 'create', 'db');
  await tsctl(
    ...['service', 'create', ...waiting, '--name', 'db', '--env', 'ROLE=db'],
    ...['--stop-signal', 'SIGKILL', '--mount', 'source=db,target=/data', 'web:latest'],
  );
  const isOnFirst = (await hosts[0].run('pid_of db 2>/dev/null || :')) !== '';
  const [from, to] = isOnFirst ? hosts : [hosts[1], hosts[0]];
  await from.run(`echo moved >${volumeFile}`);
  await tsctl('volume', 'move', 'db', to.name);
  await retry(() => to.run(`grep -x moved ${volumeFile}`));
  await from.run('if pid_of db; then exit 1; fi');
}

/** A later repair would hide a deletion, so the kernel's events are the evidence. */
async function restartNetworkd(cluster: Cluster): Promise<void> {
  await onEach(cluster.hosts, (host) =>
    host.run(`ip monitor rule route >/var/tmp/events & monitor=$!
      until grep -q 198.51.100.0 /var/tmp/events; do
        ip route add blackhole 198.51.100.0/24; ip route delete blackhole 198.51.100.0/24
      done
      systemctl restart systemd-networkd
      /usr/lib/systemd/systemd-networkd-wait-online --any
      kill $monitor
      if grep -E '^Deleted.*(table|lookup|dev) (247|ts|tessera)' /var/tmp/events; then exit 1; fi`),
  );
  await requestEncrypted(cluster);
}

/** The proxy's unit is exempt: its stop timeout of a few seconds is how open connections are ended. */
async function assertCleanShutdown(host: Machine): Promise<void> {
  assert.equal(/Waiting for process.*/.exec(host.console())?.[0], undefined);
  await host.run(`ls /srv/notes/stopped
    if journalctl --boot -1 _PID=1 | grep -v tessera-proxy | grep -i 'timed out'; then exit 1; fi`);
}

async function assertRecovered(cluster: Cluster): Promise<void> {
  const { hosts } = cluster;
  await retry(() => requestPublishedPort(cluster), 600_000);
  await retry(() => requestEncrypted(cluster));
  await retry(() => assertIsolated(cluster));
  await retry(() => Promise.any(hosts.map((host) => host.run(`grep -x moved ${volumeFile}`))));
}

export const purge = (host: Machine): Promise<string> =>
  host.run(`apt purge --yes tessera >/var/tmp/purge 2>&1 || { cat /var/tmp/purge; exit 1; }
    rm -f /srv/notes/*
    list_state | sort | diff /var/tmp/before -
    if pgrep -af '^[^ ]*(containerd-shim|/tessera/node|haproxy .*/run/tessera)'; then exit 1; fi
    if ss --no-header --listening --tcp --numeric | grep -E ':(80|443) '; then exit 1; fi
    if systemctl list-units --state=active,failed --no-legend 'tessera-proxy*' | grep .; then exit 1; fi`);

export async function testPackage(setting: Setting): Promise<void> {
  const { report, hosts, deb } = setting;
  const [first] = hosts;
  let local = '';
  const tsctl = (...args: readonly string[]): Promise<string> =>
    must([join(project, 'bin/tsctl'), '--host', `unix://${local}`, ...args], {
      timeoutMs: 600_000,
    });
  const cluster = { ...setting, tsctl };

  const booted = report.step('the machines boot', [], async () => {
    await onEach(hosts, (host) => host.boot());
    const versions = 'uname -r; dpkg-query --show containerd crun haproxy nftables runc systemd';
    console.log(
      `      ${(await first.run(versions)).replaceAll('\n', ', ').replaceAll('\t', ' ')}`,
    );
  });
  const installed = report.step('apt install', [booted], () =>
    onEach(hosts, (host) => install(host, deb)),
  );
  const joined = report.step('init and join', [installed], () => formCluster(hosts));
  const loaded = report.step('image load', [joined], async () => {
    local = await first.forward(socket);
    await retry(async () => {
      const nodes = await tsctl('node', 'ls');
      assert.equal(nodes.match(/\bReady\b/g)?.length, 2, nodes);
    });
    await tsctl('image', 'load', join(project, 'build/busybox.tar'));
  });
  const web = testWeb(cluster, loaded);
  const routed = report.step('the unit of the proxy serves the route', web.slice(0, 1), () =>
    serveRoute(cluster),
  );
  await web[0];
  const deployed = report.step('stack deploy', [loaded], () => deployStack(cluster));
  const containers = testContainers(cluster, deployed);
  await deployed;
  const moved = report.step('a volume moves with its data', [loaded], () => moveVolume(cluster));
  await Promise.all([...web, routed, ...containers, moved]);

  // One after the other: each keeps a machine's only processor busy.
  const grown = report.step('volumes with a size grow, and return to a snapshot', [loaded], () =>
    growAndRestore(cluster),
  );
  await grown;
  const mirrored = report.step('a volume with a size moves', [loaded], () =>
    moveWithStandby(cluster),
  );
  await mirrored;
  await report.step('doctor host is clean', [installed], () =>
    onEach(hosts, (host) => host.run('tsctl doctor host')),
  );
  await report.step('the group tessera opens the sockets and nothing else', [loaded], () =>
    assertGroupAccess(first),
  );
  await report.step('doctor network is clean', [loaded], () =>
    tsctl('doctor', 'network', '--timeout', '4m'),
  );
  await report.step('a restart of systemd-networkd deletes no route or rule', [deployed], () =>
    restartNetworkd(cluster),
  );
  await report.step('a route with rules reloads the proxy', [routed], () => reloadProxies(cluster));
  await report.step('containerd and tesserad have not restarted', [installed], () =>
    assertContainerdSurvived(cluster),
  );
  await report.step('the route is served across a restart of tesserad', [routed], () =>
    restartDaemons(cluster),
  );

  const rebooted = report.step('the machines reboot', [installed], () =>
    onEach(hosts, (host) => host.reboot()),
  );
  await Promise.all([
    report.step(
      'the shutdown stopped the containers and waited for none',
      [rebooted, deployed],
      () => onEach(hosts, assertCleanShutdown),
    ),
    report.step('the group still has the socket', [rebooted, joined], () =>
      retry(() => first.run(`stat --format '%G %a' ${socket} | grep -x 'tessera 660'`)),
    ),
    report.step('services come back', [rebooted, ...web.slice(0, 1), deployed, moved], async () => {
      await assertRecovered(cluster);
      await assertContainerdSurvived(cluster);
    }),
    report.step('the route comes back, with the same CA', [rebooted, routed], async () => {
      await retry(() => requestRoute(cluster), 600_000);
      await onEach(hosts, proxyProcesses);
    }),
  ]);
  const remounted = report.step(
    'volumes with a size come back',
    [rebooted, grown, mirrored],
    async () => {
      await first.forward(socket);
      await assertRebooted(cluster);
    },
  );
  await report.step(
    'a power cut loses no synced write, and the standby copy takes over',
    [remounted],
    () => cutPower(cluster),
  );
  if (!setting.isKept)
    await report.step('apt purge leaves nothing', [rebooted], () => onEach(hosts, purge));
}
