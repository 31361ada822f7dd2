/** Every endpoint of Docker's API with dockerode, and then the commands for containers and images, against three real hosts. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import test from 'ava';
import type Dockerode from 'dockerode';
import { gatewayAddress } from '#cli/lab/names';
import { readLab } from '#cli/lab/state-io';
import { refusals } from '#gateway/docker/refusals';
import { allRoutes } from '#gateway/docker/routes';
import { run } from '#test/_support/command';
import { DockerClients } from '#test/_support/docker';
import { checked } from '#test/_support/docker-answers';
import { Lab, labsRoot, registerLabCleanup } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { TinyRegistry } from '#test/_support/tiny-registry';
import { busyboxImage } from '../../scripts/busybox-image.ts';
import { buildImage } from '../../scripts/image-archive.ts';

/** Missing from dockerode's types. */
interface Saving {
  getImages(options: object): Promise<NodeJS.ReadableStream>;
}

const login = { username: 'ann', password: 'right' };
const registry = new TinyRegistry({ login: { kind: 'basic', ...login } });
let lab: Lab;
let clients: DockerClients;
let client: Dockerode;
let folder: string;

const clientsOf = (host: string): DockerClients =>
  new DockerClients(join(dirname(lab.socketOf(host)), 'docker.sock'));

test.before('a lab of three hosts, and a registry', async () => {
  folder = await mkdtemp(join(tmpdir(), 'docker-containers-'));
  lab = await Lab.up('dcontainers', 3, 1, ['--no-proxy=198.18.0.0/15']);
  await lab.setHeartbeat('long');
  clients = clientsOf('host1');
  client = await clients.dockerode();
  const address = await registry.start(gatewayAddress(readLab(labsRoot, lab.name)?.index ?? 0));
  const trust = 'mkdir -p "$0" && echo "insecure: true" >"$0/registry.yaml"';
  for (const host of lab.hosts)
    await lab.exec(host, ['sh', '-c', trust, `/var/lib/tessera/certs.d/${address}`]);
});

registerLabCleanup(
  test,
  () => lab,
  () => registry.stop(),
);
test.after.always(() => rm(folder, { recursive: true, force: true }));

/** For the endpoints that dockerode has no method for. */
const dial = (on: Dockerode, method: string, path: string, options?: object): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const call = { method, path, options, statusCodes: { 200: true } };
    on.modem.dial(call, (error, answer) => (error ? reject(error) : resolve(answer)));
  });

const served = new Set<string>();

/** Adds the routes that the host's daemon has answered with success since its start. */
async function noteServed(host: string): Promise<void> {
  const metrics = await lab.exec(host, [
    'busybox',
    'wget',
    '-qO-',
    'http://127.0.0.1:7378/metrics',
  ]);
  const counted = /^tessera_docker_requests_total\{route="(.*)",status="2\d\d"\}/gm;
  for (const [, route = ''] of metrics.matchAll(counted)) served.add(route);
}

test.serial('dockerode: the system, the swarm and its nodes', async (t) => {
  t.is(String(await client.ping()), 'OK');
  const { headers } = await clients.http('HEAD /_ping');
  t.like(headers, { ostype: 'linux', swarm: 'active/manager', 'docker-experimental': 'false' });
  t.is((await client.version()).ApiVersion, String(headers['api-version']));
  t.like(checked('info', await client.info()).Swarm, { LocalNodeState: 'active', Nodes: 3 });
  const before = checked('swarm', await client.swarmInspect());
  const _query = { version: before.Version.Index, rotateWorkerToken: true };
  await client.swarmUpdate({ _query, _body: before.Spec });
  t.not(checked('swarm', await client.swarmInspect()).JoinTokens.Worker, before.JoinTokens.Worker);
  const nodes = (await client.listNodes()).map((one) => checked('node', one));
  t.deepEqual(nodes.map((one) => one.Description.Hostname).toSorted(), [...lab.hosts]);
  const node = client.getNode('host2');
  await poll('the node is updated, without a write of its status in between', async () => {
    const { Version, Spec } = checked('node', await node.inspect());
    await node.update({ version: Version.Index, ...Spec, Labels: { zone: 'b' } });
    return true;
  });
  t.like(await node.inspect(), { Spec: { Role: 'worker', Labels: { zone: 'b' } } });
});

test.serial('dockerode: images, from a registry and from an archive', async (t) => {
  const built = await buildImage(busyboxImage([], { Tag: 'app' }));
  registry.put('app', '1', built);
  const [name, Id] = [`${registry.host}/app:1`, built.manifest.digest];
  const authconfig = { ...login, serveraddress: registry.host };
  t.like(await client.checkAuth(authconfig), { Status: 'Login Succeeded' });
  await t.throwsAsync(client.checkAuth({ ...authconfig, password: 'x' }), { message: /401/ });
  const image = client.getImage(name);
  const found: unknown = await image.distribution({ authconfig } as object);
  t.like(found, { Descriptor: { digest: Id } });
  const pulled = await text(await client.pull(name, { authconfig }));
  t.regex(pulled, /(?:Pull complete.*){3}Digest: sha256.*Status: Downloaded newer image/s);
  const listed = (await client.listImages()).map((one) => checked('listedImage', one));
  t.like(
    listed.find((one) => one.Id === Id),
    { RepoTags: [name] },
  );
  t.is(checked('image', await image.inspect()).Id, Id);
  t.not(((await image.history()) as unknown[]).map((one) => checked('layer', one)).length, 0);
  await image.tag({ repo: 'app', tag: '2' });
  const copy = client.getImage('app:2');
  const archive = await buffer(await copy.get());
  t.deepEqual(
    await buffer(await (client as Dockerode & Saving).getImages({ names: ['app:2'] })),
    archive,
  );
  t.like(await copy.remove(), [{ Untagged: 'app:2' }]);
  await writeFile(join(folder, 'app.tar'), archive);
  t.regex(await text(await client.loadImage(join(folder, 'app.tar'))), /Loaded image: app:2\\n/);
  t.true(JSON.stringify(await client.df()).includes(Id));
  t.deepEqual(await client.pruneImages(), { ImagesDeleted: [], SpaceReclaimed: 0 });
});

const untilResized = 'until [ "$(stty size 2>&1)" = "30 100" ]; do sleep 0.1; done; echo resized';
const Labels = { team: 'shop' };
const filters = { label: ['team=shop'] };

test.serial('dockerode: a service with its network, volume, secret and config', async (t) => {
  const network = await client.createNetwork({ Name: 'back', Driver: 'overlay', Labels });
  await client.createVolume({ Name: 'data', Labels });
  const file = { Name: 'file', Labels, Data: btoa('text') };
  const secret = (await client.createSecret(file)) as Dockerode.Secret;
  const config = (await client.createConfig(file)) as Dockerode.Config;
  const File = (Name: string) => ({ Name, UID: '0', GID: '0', Mode: 0o444 });
  const ContainerSpec = {
    ...{ Image: 'busybox', Labels, StopGracePeriod: 0 },
    Args: ['sh', '-c', 'echo $(cat /run/secrets/key /page); exec sleep 1000000'],
    Secrets: [{ SecretID: secret.id, SecretName: 'file', File: File('key') }],
    Configs: [{ ConfigID: config.id, ConfigName: 'file', File: File('/page') }],
  };
  await client.createService({
    ...{ Name: 'api', Labels, Mode: { Replicated: { Replicas: 1 } } },
    TaskTemplate: { ContainerSpec, Networks: [{ Target: 'back' }] },
  });
  const service = client.getService('api');
  await poll('it is scaled', async () => {
    const { Version, Spec } = checked('service', await service.inspect());
    await service.update({
      version: Version.Index,
      ...Spec,
      Mode: { Replicated: { Replicas: 3 } },
    });
    return true;
  });
  const listed = await poll('three tasks run', async () => {
    const [one] = await client.listServices({ status: true, filters });
    return one?.ServiceStatus?.RunningTasks === 3 && one;
  });
  t.deepEqual(listed.ServiceStatus, { RunningTasks: 3, DesiredTasks: 3, CompletedTasks: 0 });
  t.is(checked('service', listed).Endpoint.VirtualIPs[0]?.NetworkID, network.id);
  const all: unknown[] = await client.listTasks({ filters: { service: ['api'] } });
  const tasks = all.map((one) => checked('task', one));
  t.is(new Set(tasks.map(({ NodeID }) => NodeID)).size, 3);
  const task = client.getTask(tasks[0]?.ID ?? '');
  t.is(checked('task', await task.inspect()).ServiceID, listed.ID);
  const line = /node\.id=\w{25},.*service\.id=\w{25},.*task\.id=\w{25} texttext\n/g;
  for (const [path, count] of [
    ['/services/api', 3],
    [`/tasks/${task.id}`, 1],
  ] as const) {
    const logs = () => dial(client, 'GET', `${path}/logs?`, { stdout: true, details: true });
    await poll(`${path} has logs`, async () => String(await logs()).match(line)?.length === count);
  }

  for (const one of [secret, config]) {
    const { Version, Spec } = checked('file', await one.inspect());
    await one.update({ version: Version.Index, ...Spec, Labels: { ...Labels, new: '1' } });
  }
  const files = [...(await client.listSecrets()), ...(await client.listConfigs())];
  t.deepEqual(
    files.map((one) => checked('file', one).Spec.Labels['new']),
    ['1', '1'],
  );
  t.is(checked('network', (await client.listNetworks({ filters }))[0]).Id, network.id);
  t.is(checked('network', await network.inspect()).Name, 'back');
  t.is(checked('volume', (await client.listVolumes({ filters })).Volumes[0]).Name, 'data');
  t.deepEqual(checked('volume', await client.getVolume('data').inspect()).Labels, Labels);
});

test.serial('dockerode: the task of a worker as a container', async (t) => {
  const listed = (await client.listContainers({ filters })).map((one) =>
    checked('listedContainer', one),
  );
  t.is(listed.length, 3);
  const { ID } = checked('node', await client.getNode('host2').inspect());
  const id = listed.find((one) => one.Labels['com.docker.swarm.node.id'] === ID)?.Id ?? '';
  const container = client.getContainer(id);
  t.regex(checked('container', await container.inspect()).Name, /^\/api\.\d\.\w{25}$/);
  const logs = await container.logs({ stdout: true, timestamps: true });
  t.regex(String(logs.subarray(8)), /^[\d:T-]+\.\d{9}Z texttext\n$/);
  const stats = checked('stats', await container.stats({ stream: false }));
  t.true(stats.cpu_stats.system_cpu_usage > stats.precpu_stats.system_cpu_usage);
  t.true(Date.parse(stats.read) >= (listed[0]?.Created ?? 0) * 1000, stats.read);
  t.regex(JSON.stringify(await container.top()), /"Titles":\["PID".*"Processes":.*sleep 1000000/);

  const io = { Tty: true, AttachStdin: true, AttachStdout: true };
  const exec = await container.exec({ Cmd: ['sh', '-c', `${untilResized}; exit 4`], ...io });
  t.is(checked('exec', await exec.inspect()).ExitCode, null);
  const output = text(await exec.start({ hijack: true, stdin: true, Tty: true }));
  await exec.resize({ h: 30, w: 100 });
  t.is(await output, 'resized\r\n');
  t.like(checked('exec', await exec.inspect()), { ExitCode: 4, Running: false, ContainerID: id });

  await container.putArchive(await buffer(await container.getArchive({ path: '/page' })), {
    path: '/tmp',
  });
  const { headers } = (await container.infoArchive({ path: '/tmp/page' })) as IncomingMessage;
  const stat: unknown = JSON.parse(atob(String(headers['x-docker-container-path-stat'])));
  t.like(stat, { name: 'page', size: 4, mode: 0o444, linkTarget: '' });
  await container.kill();
  t.like(await container.wait(), { StatusCode: 137 });
});

test.serial(
  'dockerode: containers of its own, their events, and removing everything',
  async (t) => {
    const events = await client.getEvents({ filters: { container: ['once'], event: ['die'] } });
    const Cmd = ['sh', '-c', `${untilResized}; exit 5`];
    const single = await client.createContainer({ name: 'once', Image: 'busybox', Tty: true, Cmd });
    const output = text(await single.attach({ stream: true, stdout: true }));
    await single.start();
    await single.resize({ h: 30, w: 100 });
    t.is(await output, 'resized\r\n');
    for await (const line of events) {
      const { Actor } = checked('event', JSON.parse(String(line)));
      t.like(Actor, { ID: single.id, Attributes: { name: 'once', exitCode: '5' } });
      break;
    }
    await single.remove();
    const sleeper = await client.createContainer({ Image: 'busybox', Cmd: ['sleep', '1000000'] });
    await sleeper.start();
    await sleeper.rename({ name: 'sleeper' });
    await sleeper.restart({ t: 0 });
    t.like(await sleeper.inspect(), { Name: '/sleeper', State: { Running: true } });
    await sleeper.stop({ t: 0 });
    t.like(await client.pruneContainers(), { ContainersDeleted: [sleeper.id], SpaceReclaimed: 0 });

    await client.getService('api').remove();
    await client.getSecret('file').remove();
    await client.getConfig('file').remove();
    await client.getNetwork('back').remove();
    await client.getVolume('data').remove();
    await client.createNetwork({ Name: 'spare', Driver: 'overlay' });
    t.deepEqual(await client.pruneNetworks(), { NetworksDeleted: ['spare'] });
    await client.createVolume({ Name: 'spare' });
    t.like(await client.pruneVolumes({ filters: { all: ['true'] } }), {
      VolumesDeleted: ['spare'],
    });
    const lists = [
      client.listServices(),
      client.listSecrets(),
      client.listConfigs(),
      client.listNetworks({ filters }),
    ];
    t.deepEqual(await Promise.all(lists), [[], [], [], []]);
  },
);

test.serial(
  'dockerode: a host leaves, has a locked swarm of its own, and joins again',
  async (t) => {
    const third = await clientsOf('host3').dockerode();
    const AdvertiseAddr = checked('node', await client.getNode('host3').inspect()).Status.Addr;
    await third.swarmLeave({ force: true });
    await client.getNode('host3').remove({ force: true });
    t.regex(String(await third.swarmInit({ AdvertiseAddr, AutoLockManagers: true })), /^\w{25}$/);
    const key = (await dial(third, 'GET', '/swarm/unlockkey')) as object;
    await noteServed('host3');
    await lab.fault('kill', 'host3');
    await lab.start('host3');
    await poll('it is locked', async () => JSON.stringify(await third.info()).includes('"locked"'));
    await dial(third, 'POST', '/swarm/unlock', key);
    await poll('it is a manager again', async () => (await third.listNodes()).length === 1);
    await third.swarmLeave({ force: true });
    const RemoteAddrs = checked('info', await client.info()).Swarm.RemoteManagers.map(
      ({ Addr }) => Addr,
    );
    const JoinToken = checked('swarm', await client.swarmInspect()).JoinTokens.Worker;
    await third.swarmJoin({ AdvertiseAddr, RemoteAddrs, JoinToken });
    const state = async () => checked('node', await client.getNode('host3').inspect()).Status.State;
    await poll('it is ready', async () => (await state()) === 'ready');
  },
);

test.serial(
  'dockerode has had an answer from every route, and the others say what to use',
  async (t) => {
    for (const host of ['host1', 'host3']) await noteServed(host);
    const refused = [...Object.keys(refusals), 'PUT /volumes/{ref}'];
    const routes = allRoutes().flatMap((group) => Object.keys(group));
    t.deepEqual(
      routes.filter((route) => !served.has(route) && !refused.includes(route)),
      [],
    );
    for (const route of refused) {
      const [method = '', path = ''] = route
        .replace('*', 'GET')
        .replaceAll(/\{.*?\}|\.\+/g, 'x')
        .split(' ');
      await t.throwsAsync(
        dial(client, method, path),
        { message: /501.*does not support .*: / },
        route,
      );
    }
  },
);

const docker = async (...args: readonly string[]): Promise<string> =>
  (await clients.run(args)).trim();

test.serial('run passes on input, output and the exit code', async (t) => {
  const args = ['run', '--rm', '-i', 'busybox', 'sh', '-c', 'tr a-z A-Z; echo bad >&2; exit 3'];
  const { code, stdout, stderr } = await clients.attempt(args, { input: 'hello\n' });
  t.deepEqual([code, stdout, stderr], [3, 'HELLO\n', 'bad\n']);
});

test.serial('a task on a worker is a container for logs, exec, cp and kill', async (t) => {
  const script = 'trap "exit 7" USR1; echo up; while :; do sleep 0.1; done';
  const create = ['service', 'create', '--name', 'web', '--constraint', 'node.hostname==host2'];
  await lab.tsctl([...create, '--restart-condition', 'none', 'busybox', 'sh', '-c', script]);
  const id = await docker('ps', '-q', '--filter', 'label=com.docker.swarm.service.name=web');
  await poll('its first line', async () => (await docker('logs', id)) === 'up');
  const [sent, back] = [join(folder, 'sent'), join(folder, 'back')];
  await writeFile(sent, 'some data');
  await docker('cp', sent, `${id}:/file`);
  t.is(await docker('exec', id, 'cat', '/file'), 'some data');
  await docker('cp', `${id}:/file`, back);
  t.is(await readFile(back, 'utf8'), 'some data');
  await docker('kill', '--signal', 'USR1', id);
  t.is(await docker('wait', id), '7');
});

test.serial(
  'an image that is tagged, saved, removed and loaded keeps its ID and runs',
  async (t) => {
    const idOf = (name: string): Promise<string> =>
      docker('image', 'inspect', '-f', '{{.Id}}', name);
    const archive = join(folder, 'copy.tar');
    await docker('tag', 'busybox', 'copy:1');
    await docker('save', '-o', archive, 'copy:1');
    t.regex(await run(['tar', '-tf', archive]), /^manifest\.json$/m);
    await docker('rmi', 'copy:1');
    await t.throwsAsync(idOf('copy:1'), { message: /No such image/ });
    t.regex(await docker('load', '-i', archive), /^Loaded image: copy:1$/m);
    t.is(await idOf('copy:1'), await idOf('busybox'));
    t.is(await docker('run', '--rm', 'copy:1', 'echo', 'ok'), 'ok');
  },
);
