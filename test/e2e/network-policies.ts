/** NetworkPolicies with real packets between two hosts. What is expected comes from Kubernetes' manual. */
import test from 'ava';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import type { RuntimeTask } from '#test/_support/lab';
import { object, service, workload, yamlOf } from '#test/_support/manifests';
import { poll } from '#test/_support/poll';

let lab: Lab;
let execs = 0;
const tasks = new Map<string, RuntimeTask>();

const script =
  'echo up > /tmp/index.html; for port in 8080 8081 9090; do httpd -p $port -h /tmp; done; exec sleep 9999';

function pods(name: string, host: string, spec: object = {}, more: object = {}): readonly object[] {
  const ports = [{ name: 'http', containerPort: 8080 }];
  const containers = [{ name, image: 'busybox:latest', command: ['sh', '-c', script], ports }];
  const pod = { containers, terminationGracePeriodSeconds: 0, nodeName: host };
  return [workload(name, { pod, ...more }), service(name, spec)];
}

const app = (name: string) => ({ podSelector: { matchLabels: { app: name } } });
const namespace = (name: string) => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
});
const published = { type: 'NodePort', ports: [{ port: 80, targetPort: 'http', nodePort: 30_080 }] };
const shop = [...pods('db', 'host1', published), ...pods('near', 'host1'), ...pods('far', 'host2')];

const apply = (flags: string, objects: readonly object[]) =>
  lab.tsctl(['apply', '-q', '--prune', ...flags.split(' '), '-f', '-'], { input: yamlOf(objects) });

const limit = (spec: object) =>
  apply('-n shop', [...shop, object('NetworkPolicy', 'p', { spec: { ...app('db'), ...spec } })]);

async function inside(name: string, text: string): Promise<string> {
  const { host = '', id = '' } = tasks.get(name) ?? {};
  const exec = ['ctr', '-n', 'tessera', 'tasks', 'exec', '--exec-id', `e${++execs}`, id];
  const { stdout, stderr } = await lab.tryExec(host, [...exec, 'sh', '-c', text]);
  return (stdout + stderr).trim();
}

const addresses = new Map<string, string>();
const at = (name: string, port: number): string => `${addresses.get(name)}:${port}`;

/** `from` is a pod or a host. */
async function outcome(from: string, to: string): Promise<string> {
  const get = `timeout 20 busybox wget -qO- http://${to} 2>&1`;
  const text = tasks.has(from)
    ? await inside(from, get)
    : (await lab.tryExec(from, ['sh', '-c', get])).stdout.trim();
  return /No route to host|Permission denied/.test(text) ? 'rejected' : text;
}

/** All of them hold in one round. */
async function observe(
  ...wanted: readonly (readonly [from: string, to: string, result: string])[]
): Promise<void> {
  let wrong: readonly string[] = [];
  const look = async (): Promise<boolean> => {
    const seen = await Promise.all(wanted.map(([from, to]) => outcome(from, to)));
    wrong = wanted.flatMap(([from, to, result], n) =>
      seen[n]?.includes(result) ? [] : `${from} to ${to}: ${seen[n]}`,
    );
    return wrong.length === 0;
  };
  await poll('the policy holds', look, { deadlineMs: 120_000, describe: () => wrong.join('\n') });
}

test.before('two hosts with two stacks of one namespace, and a guest', async () => {
  lab = await Lab.up('policies', 2, 1);
  await lab.setHeartbeat('long');
  await apply('-n shop', shop);
  const metadata = { annotations: { 'tessera.io/namespaces': 'shop' } };
  await Promise.all([
    apply('-n shop --name extra', pods('other', 'host2')),
    apply('-n ops', pods('guest', 'host2', {}, { metadata })),
  ]);
  for (const full of ['shop_db', 'shop_near', 'shop_far', 'extra_other', 'ops_guest']) {
    const name = full.replace(/.*_/, '');
    const [[task], [view]] = await Promise.all([lab.awaitRunning(full, 1), lab.tasks(full)]);
    tasks.set(name, task as RuntimeTask);
    addresses.set(name, view?.networks?.[0]?.address ?? '');
  }
  for (const host of lab.hosts)
    addresses.set(
      host,
      (await lab.tsctl(['node', 'inspect', '--format', '{{.status.address}}', host])).trim(),
    );
});

registerLabCleanup(test, () => lab);

test.serial('ingress rules admit each peer to its own ports, also from other stacks', async (t) => {
  const local = /inet6 (fe80\S+)\//.exec(await inside('db', 'ip address show eth0'))?.[1];
  const linkLocal = (): Promise<string> =>
    inside('near', `timeout 10 nc ${local}%eth0 8080 -e true; echo exit $?`);
  t.regex(await linkLocal(), /exit 0$/);
  await limit({
    ingress: [
      { from: [app('far'), app('other')], ports: [{ port: 'http' }] },
      { from: [app('near'), namespace('ops')], ports: [{ port: 8081, endPort: 9090 }] },
      { from: [app('guest')] },
    ],
  });
  await observe(
    ['far', 'db', 'up'],
    ['other', 'db', 'up'],
    ['far', at('db', 9090), 'rejected'],
    ['near', 'db', 'rejected'],
    ['near', at('db', 8080), 'rejected'],
    ['near', at('db', 9090), 'up'],
    ['guest', 'db.shop:8081', 'up'],
    ['guest', 'db.shop', 'rejected'],
    ['db', 'db', 'up'],
    ['db', 'far', 'up'],
    ['host1', at('db', 8080), 'up'],
  );
  t.notRegex(await linkLocal(), /exit 0$/);
});

test.serial('an ipBlock limits the clients of a published port', async (t) => {
  const cidr = `${addresses.get('host2')}/32`;
  await limit({ ingress: [{ from: [{ ipBlock: { cidr } }] }] });
  await observe(['host2', at('host1', 30_080), 'up'], ['far', 'db', 'rejected']);
  await limit({ ingress: [{ from: [{ ipBlock: { cidr: '0.0.0.0/0', except: [cidr] } }] }] });
  await observe(['host2', at('host1', 30_080), 'rejected'], ['far', 'db', 'up']);
  t.pass();
});

test.serial(
  'egress rules cover pods, the name server and the outside, but not replies',
  async (t) => {
    await lab.exec('host2', [
      'sh',
      '-c',
      'mkdir /run/www; busybox httpd -p 8099 -h /run/www >/dev/null 2>&1',
    ]);
    const outside = at('host2', 8_099);
    const connect = (): Promise<string> =>
      inside('db', `timeout 20 nc ${outside.replace(':', ' ')} -e true; echo exit $?`);
    t.regex(await connect(), /exit 0$/);
    const toFar = { to: [app('far')], ports: [{ port: 'http' }] };
    await limit({ policyTypes: ['Egress'], egress: [toFar] });
    await observe(
      ['db', at('far', 8080), 'up'],
      ['db', at('far', 9090), 'rejected'],
      ['db', at('near', 8080), 'rejected'],
      ['db', 'far', 'bad address'],
      ['far', 'db', 'up'],
      ['host2', at('host1', 30_080), 'up'],
    );
    t.regex(await connect(), /No route to host/);
    const dns = {
      ...namespace('kube-system'),
      podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } },
    };
    const block = { ipBlock: { cidr: `${addresses.get('host2')}/32` } };
    const egress = [toFar, { to: [dns], ports: [{ protocol: 'UDP', port: 53 }] }, { to: [block] }];
    await limit({ policyTypes: ['Egress'], egress });
    await observe(['db', 'far', 'up'], ['db', 'near', 'rejected']);
    t.regex(await connect(), /exit 0$/);
  },
);

test.serial('without the policy its rules are gone, and no task was replaced', async (t) => {
  await apply('-n shop', shop);
  await observe(['db', 'near', 'up'], ['near', 'db', 'up']);
  t.notRegex(
    await lab.exec('host1', ['nft', 'list', 'table', 'inet', 'tessera_mesh']),
    /policies_|peers4_/,
  );
  t.deepEqual(await lab.runningOf('shop_db'), [tasks.get('db')]);
});

test.serial('a node that cannot enforce a policy stops the task that has it', async (t) => {
  await limit({});
  // Only in the mount namespace of this host.
  await lab.exec('host1', ['mount', '-t', 'tmpfs', 'tmpfs', '/proc/sys/net/bridge']);
  const isStopped = async (): Promise<boolean> =>
    (await lab.tasks('shop_db')).some(({ status }) => status.error?.includes('cannot isolate'));
  await poll('the task has failed', isStopped, { deadlineMs: 120_000, everyMs: 1_000 });
  await lab.awaitRunning('shop_db', 0);
  t.deepEqual(await lab.runningOf('shop_near'), [tasks.get('near')]);
});
