/** Port maps, DNS names and namespaces on real hosts, with the resolvers of busybox and nginx. */
import test from 'ava';
import { ociArchive } from '../../scripts/image-archive.ts';
import { debianImage } from '#test/_support/debian-image';
import { registerLabCleanup, Lab } from '#test/_support/lab';
import type { RuntimeTask } from '#test/_support/lab';
import { service, workload, yamlOf } from '#test/_support/manifests';
import { poll } from '#test/_support/poll';

let lab: Lab;
let client: RuntimeTask;
let execs = 0;
const full = 'prod.svc.cluster.local';

/** Answers with its full name on port 8080. */
const server = 'hostname -f > /tmp/index.html; trap "exit 0" TERM; httpd -f -p 8080 -h /tmp & wait';

const create = (flags: string) =>
  lab.tsctl([
    'service',
    'create',
    ...flags.trim().split(/\s+/),
    'busybox:latest',
    'sh',
    '-c',
    server,
  ]);

async function inside({ host, id }: RuntimeTask, script: string): Promise<string> {
  const exec = ['ctr', '-n', 'tessera', 'tasks', 'exec', '--exec-id', `e${++execs}`, id];
  const { stdout, stderr } = await lab.tryExec(host, [...exec, 'sh', '-c', script]);
  return (stdout + stderr).trim();
}

const get = (from: RuntimeTask, url: string): Promise<string> =>
  inside(from, `timeout 5 wget -q -O- http://${url}`);

async function answers(from: RuntimeTask, url: string, expected: RegExp): Promise<void> {
  let last = '';
  await poll(
    `${url} answers ${expected}`,
    async () => expected.test((last = await get(from, url))),
    {
      describe: () => last,
    },
  );
}

test.before('a lab of two hosts with an isolated namespace', async () => {
  lab = await Lab.up('namespaces', 2, 1);
  await lab.setHeartbeat('long');
  await lab.tsctl(['network', 'create', '--isolated', '--namespace', 'prod', 'one']);
  await lab.tsctl(['network', 'create', '--namespace', 'dev', 'two']);
  await create(`--name client --network one --dns-search ${full} --dns-search svc.cluster.local
    --dns-name me --port-map 80:8080 --hostname caller`);
  await create(`--name store --network one --replicas 2 --allow-from client --port-map http=80:8080
    --dns-name web --dns-name name=peers,type=headless,task-prefix=web
    --hostname web-{{.Task.Index}} --domainname peers.${full}`);
  [client] = (await lab.awaitRunning('client', 1)) as [RuntimeTask];
});

registerLabCleanup(test, () => lab);

test.serial('every form of a name leads to the mapped port, and tasks count from 0', async (t) => {
  for (const name of ['web', 'web.prod', 'web.prod.svc', `web.${full}`, 'store'])
    await answers(client, name, /^web-[01]\.peers/);
  for (const name of ['web-0', 'web-1']) {
    await answers(client, `${name}.peers:8080`, /^web/);
    t.is(await get(client, `${name}.peers.${full}:8080`), `${name}.peers.${full}`);
  }
  t.regex(await inside(client, 'nslookup -type=srv _http._tcp.peers.prod'), /8080 web-1\.peers/);
});

test.serial(
  'a task reaches itself, and a port map opens nothing on an isolated network',
  async (t) => {
    for (const name of ['me', 'client']) t.is(await get(client, name), 'caller');
    for (const task of await lab.awaitRunning('store', 2))
      t.regex(await get(task, 'me'), /No route to host/);
  },
);

test.serial('a task that is not ready has a name only if all tasks are published', async (t) => {
  await create(`--detach --name slow --network one --allow-from client --ready-tcp 1 --hostname slow
    --dns-name name=all,type=headless-all,task-prefix=slow --dns-name name=ready,type=headless,task-prefix=slow`);
  await answers(client, 'slow-0.all.prod:8080', /^slow$/);
  t.regex(await get(client, `slow-0.ready.${full}:8080`), /bad address/);
});

test.serial('another namespace is reached over its network only', async (t) => {
  await create('--name other --network two --dns-name web --port-map 80:8080 --hostname other');
  t.regex(await get(client, 'web.dev.svc.cluster.local'), /bad address/);
  await create('--name guest --network two --network one --dns-name guest-name');
  const [guest] = (await lab.awaitRunning('guest', 1)) as [RuntimeTask];
  await answers(guest, 'web', /^other$/);
  t.regex(await get(guest, 'web.prod'), /No route to host/);
  t.regex(await get(client, `guest-name.${full}`), /bad address/);
});

test.serial('names and ports change without replacing tasks', async (t) => {
  const ids = async () => (await lab.awaitRunning('store', 2)).map(({ id }) => id).toSorted();
  const before = await ids();
  const flags = `--port-map-rm 80 --port-map-add 81:8080 --dns-name-add name=old,target=web.${full}`;
  await lab.tsctl(['service', 'update', ...flags.split(' '), 'store']);
  await answers(client, 'old:81', /^web-[01]/);
  t.regex(await get(client, 'web'), /refused/);
  t.deepEqual(await ids(), before);
});

test.serial("nginx finds the name server and the services by Kubernetes' names", async (t) => {
  const image = await debianImage('nginx:names', { programs: ['/usr/sbin/nginx'], config: {} });
  await lab.tsctl(['image', 'load'], { input: await ociArchive([image]) });
  const settings = `daemon off; master_process off; user root; pid /tmp/pid; error_log stderr; events {} http {
    access_log off; ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((one) => `${one}_temp_path /tmp;`).join(' ')}
    resolver kube-dns.kube-system.svc.cluster.local;
    server { listen 80;
      location /fixed { proxy_pass http://web/; }
      location /late { set $to web.dev.svc.cluster.local; proxy_pass http://$to/; } } }`;
  await lab.tsctl(['config', 'create', 'nginx', '-'], { input: settings });
  await lab.tsctl([
    ...[
      'service',
      'create',
      '--name',
      'proxy',
      '--network',
      'two',
      '--mount',
      'type=tmpfs,target=/tmp',
    ],
    ...['--config', 'source=nginx,target=/nginx.conf', 'nginx:names', 'nginx', '-c', '/nginx.conf'],
  ]);
  const [guest] = (await lab.awaitRunning('guest', 1)) as [RuntimeTask];
  await answers(guest, 'proxy/fixed', /^other$/);
  t.is(await get(guest, 'proxy/late'), 'other');
});

test.serial('a Service for one pod leads its own port to that pod alone', async (t) => {
  const ports = [{ name: 'http', containerPort: 8080 }];
  const containers = [
    { name: 'main', image: 'busybox:latest', command: ['sh', '-c', server], ports },
  ];
  const set = workload('db', { kind: 'StatefulSet', spec: { replicas: 2 }, pod: { containers } });
  const apply = (pod: string) => {
    const primary = service('primary', { selector: { 'statefulset.kubernetes.io/pod-name': pod } });
    const input = yamlOf([set, primary, service('db', { ports: [{ port: 80, targetPort: 1 }] })]);
    return lab.tsctl(['apply', '-n', 'shop', '-f', '-'], { input });
  };
  for (const pod of ['db-0', 'db-1']) {
    await apply(pod);
    for (const task of await lab.awaitRunning('shop_db', 2)) {
      await answers(task, 'primary', new RegExp(`^${pod}$`));
      const often =
        'for _ in $(seq 8); do wget -qO- $PRIMARY_SERVICE_HOST:$PRIMARY_SERVICE_PORT; done';
      t.is(await inside(task, `${often} | uniq`), pod);
      t.regex(await get(task, 'db'), /refused/);
    }
  }
});
