/** Tasks as containers, and images, with Docker's clients against three complete daemons. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import test from 'ava';
import type { SimulatedRuntime } from '#agent';
import type { StoredImage } from '#archive/images-io';
import { formatReference, parseReference } from '#archive/images/reference';
import { containerIdOf, objectIdOf } from '#gateway/docker/containers/ids';
import { Attachments, Execs, Terminal } from '#gateway/docker/containers/sessions';
import type { DockerRequest } from '#gateway/docker/http/route';
import { ClusterError, newId } from '#lib';
import { systemClock } from '#lib/clock-io';
import { systemRandom } from '#lib/random-io';
import { ExecProcess, LogStream } from '#proto';
import type { RegistryLogin } from '#proto';
import { run } from '#test/_support/command';
import { cliVersions, dockerOf } from '#test/_support/docker';
import type { DockerClients } from '#test/_support/docker';
import { scriptedPrograms } from '#test/_support/docker-programs';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';
import { TestDaemon } from '#test/_support/test-daemon';
import { blobOf, descriptorOf } from '../../../scripts/image-archive.ts';

const folder = mkdtempSync(join(tmpdir(), 'tessera-containers-'));
const inside = join(folder, 'root');
let lab: SimulatedLab;
let docker: DockerClients;

const runtimes = (): SimulatedRuntime[] =>
  lab.hosts.flatMap((host) => lab.daemon(host).runtime ?? []);

const layer = blobOf('application/vnd.oci.image.layer.v1.tar', randomBytes(700_000));
const config = blobOf(
  'application/vnd.oci.image.config.v1+json',
  JSON.stringify({
    ...{ os: 'linux', architecture: 'amd64', created: '2024-01-02T03:04:05Z' },
    config: { Cmd: ['serve'] },
    rootfs: { type: 'layers', diff_ids: [layer.digest] },
    history: [{ created_by: 'COPY app /' }, { created_by: 'CMD serve', empty_layer: true }],
  }),
);
const manifest = blobOf(
  'application/vnd.oci.image.manifest.v1+json',
  JSON.stringify({ config: descriptorOf(config), layers: [descriptorOf(layer)] }),
);

const storedImage = (name: string): StoredImage => ({
  name: formatReference(parseReference(name)),
  target: descriptorOf(manifest),
  platform: { os: 'linux', architecture: 'amd64' },
  async *read(digest) {
    yield* [layer, config, manifest].filter((one) => one.digest === digest).map((one) => one.bytes);
  },
});

const checkLogin = ({ auth }: RegistryLogin): Promise<void> =>
  auth?.password === 'right'
    ? Promise.resolve()
    : Promise.reject(new ClusterError('REGISTRY_UNAUTHORIZED', 'the password is wrong'));

test.before(async (t) => {
  t.timeout(300_000);
  mkdirSync(join(inside, 'etc'), { recursive: true });
  writeFileSync(join(inside, 'etc/motd'), 'hello');
  symlinkSync('motd', join(inside, 'etc/link'));
  TestDaemon.programs = scriptedPrograms(inside, runtimes);
  lab = await SimulatedLab.up(3);
  docker = dockerOf(lab.daemon('host1'));
  for (const runtime of runtimes()) {
    Object.assign(runtime, { registries: { checkLogin, setLogins: () => undefined } });
    Object.assign(runtime.images, { open: (name: string) => Promise.resolve(storedImage(name)) });
    runtime.images.pullError = (name) =>
      name.startsWith('missing') ? new ClusterError('IMAGE_NOT_FOUND', 'no such tag') : undefined;
  }
  const flags = ['-d', '--name', 'web', '--mode', 'global', '--restart-delay', '0s'];
  await lab.tsctl(['service', 'create', ...flags, '--container-label', 'team=shop', 'web:1']);
  await lab.awaitRunning('web', 3);
  await poll('3 are listed', async () => (await webIds()).length === 3);
});

test.after.always(async () => {
  await lab.close();
  rmSync(folder, { recursive: true, force: true });
});

async function webIds(): Promise<string[]> {
  const filters = JSON.stringify({ label: ['team=shop'] });
  const { body } = await docker.http(`GET /containers/json?filters=${filters}`);
  return (body as { Id: string }[]).map(({ Id }) => Id);
}

/** Writes a line to the log of the only container of a service. */
function print(service: string, line: string, stream: LogStream): void {
  for (const { host, id } of lab.runningOf(service))
    lab.daemon(host).runtime?.print(id, line, stream);
}

test('a container id leads back to its task', (t) => {
  const ids = ['0'.repeat(25), 'z'.repeat(25), newId(systemRandom()), `${'0'.repeat(23)}g0`];
  t.deepEqual(ids.map(containerIdOf).map(objectIdOf), ids);
});

test('an exec or an attachment is known only to its caller, who cannot open them without limit', (t) => {
  const [clock, random, { signal }] = [systemClock(), systemRandom(), new AbortController()];
  const by = (callerKey: string, ref = '') =>
    ({ callerKey, ref, clock, random, signal }) as DockerRequest;
  const execs = new Execs();
  const add = (callerKey: string): string =>
    execs.add(by(callerKey), {
      ...{ containerId: 'c', taskId: 't', containerName: '', terminal: new Terminal() },
      ...{ wanted: { stdout: true, stderr: true }, exitCode: null, changedAtMs: clock.monotonic() },
      process: ExecProcess.create({ args: ['x'.repeat(3 << 20)] }),
      state: 'created',
    });
  const [id] = [add('ann'), add('ann')];
  t.is(execs.find(by('ann', id)).taskId, 't');
  t.throws(() => execs.find(by('bob', id)), { message: /No such exec/ });
  t.throws(() => add('ann'), { message: /too many execs/ });
  t.notThrows(() => add('bob'));
  const attachments = new Attachments();
  attachments.add(by('ann'), 'c');
  t.is(attachments.find(by('bob'), 'c'), undefined);
});

test.serial('long: dockerode uses the tasks of all nodes as containers', async (t) => {
  t.timeout(300_000);
  const client = await docker.dockerode();
  const listed = await client.listContainers();
  t.is(new Set(listed.map(({ Labels }) => Labels['com.docker.swarm.node.id'])).size, 3);
  const [summary] = listed;
  const [Id, name] = [summary?.Id ?? '', summary?.Names[0] ?? ''];
  t.regex(`${Id} ${name}`, /^[0-9a-f]{64} \/web\.\w{25}\.\w{25}$/);
  t.like(summary, {
    State: 'running',
    Image: 'web:1',
    NetworkSettings: { Networks: { bridge: { IPAddress: '10.200.0.2' } } },
  });
  for (const ref of [Id, Id.slice(0, 12), name.slice(1)])
    t.like(await client.getContainer(ref).inspect(), { Id, Name: name, State: { Running: true } });
  await t.throwsAsync(client.getContainer('web').inspect(), {
    message: /404.*No such container: web/,
  });
  const container = client.getContainer(Id);
  t.regex(String(await container.logs({ stdout: true, timestamps: true })), /\.\d{9}Z started/);
  const stats = await container.stats({ stream: false, 'one-shot': true });
  t.like(stats, { id: Id, memory_stats: { usage: 1 << 20 }, cpu_stats: { online_cpus: 4 } });
  t.true(
    stats.cpu_stats.system_cpu_usage > 0 &&
      Date.parse(stats.read) >= (summary?.Created ?? 0) * 1000,
  );
  t.deepEqual(await container.top(), {
    Titles: ['PID', 'USER', 'TIME', 'COMMAND'],
    Processes: [['1', 'root', '0:00', 'sleep 1d']],
  });

  const exec = await container.exec({ Cmd: ['cat'], AttachStdin: true, AttachStdout: true });
  t.like(await exec.inspect(), { ExitCode: null, ContainerID: Id });
  const duplex = await exec.start({ hijack: true, stdin: true });
  duplex.end('ping');
  t.deepEqual(await buffer(duplex), Buffer.from('\u0001\0\0\0\0\0\0\u0004ping'));
  t.like(await exec.inspect(), { ExitCode: 0, Running: false });
  await t.throwsAsync(exec.start({}), { message: /409/ });
  const sized = await container.exec({ Cmd: ['size'], Tty: true, AttachStdout: true });
  const terminal = await sized.start({ Tty: true });
  await sized.resize({ h: 30, w: 100 });
  t.is(await text(terminal), '100x30');

  const archive = await buffer(await container.getArchive({ path: '/etc/motd' }));
  await container.putArchive(archive, { path: '/' });
  t.is(readFileSync(join(inside, 'motd'), 'utf8'), 'hello');
  const { headers } = await docker.http(`HEAD /containers/${Id}/archive?path=/etc/link`);
  const stat: unknown = JSON.parse(atob(String(headers['x-docker-container-path-stat'])));
  t.like(stat, { name: 'link', mode: 2 ** 27 + 0o777, linkTarget: 'motd' });
  await t.throwsAsync(container.getArchive({ path: '/none' }), { message: /404/ });

  await t.throwsAsync(container.remove(), { message: /409/ });
  const waited = container.wait();
  await container.kill();
  t.like(await waited, { StatusCode: 137 });
  await t.throwsAsync(container.stop(), { message: /304/ });
  await poll('it is replaced', async () => (await webIds()).length === 3);
  t.false((await webIds()).includes(Id));
});

test.serial(
  'dockerode runs a container, and what cannot be honoured is refused by name',
  async (t) => {
    t.timeout(300_000);
    const client = await docker.dockerode();
    const output = new PassThrough();
    const [result, ran] = (await client.run('web:1', ['say', 'out', '', '3'], output)) as [
      object,
      { readonly id: string },
    ];
    t.like(result, { StatusCode: 3 });
    t.is(await text(output), 'out');
    t.deepEqual((await client.pruneContainers()).ContainersDeleted, [ran.id]);

    const HostConfig = { Binds: ['data:/data:ro'], Memory: 1 << 26 };
    const wanted = { name: 'one', Image: 'web:1', Env: ['SIM_STOP_AFTER_MS=never'], HostConfig };
    const one = await client.createContainer(wanted);
    t.like(await one.inspect(), { Name: '/one', State: { Status: 'created' } });
    await t.throwsAsync(client.createContainer(wanted), { message: /409.*already in use/ });
    await one.start();
    t.like(await one.inspect(), {
      Id: one.id,
      State: { Status: 'running' },
      HostConfig: { Memory: 1 << 26 },
      Mounts: [{ Name: 'data', RW: false }],
    });
    t.is(lab.runningOf('one')[0]?.host, 'host1');
    t.is((await client.listServices()).length, 1);
    const followed = text(await one.logs({ follow: true, stdout: true }));
    await one.stop({ t: 0 });
    t.regex(await followed, /^.{8}started [^\n]*\n.{8}exited 137\n$/s);
    await one.remove();
    await t.throwsAsync(one.inspect(), { message: /404/ });

    const refused = [
      [{ HostConfig: { PidMode: 'host' } }, /HostConfig.PidMode/],
      [{ HostConfig: { Binds: ['/a:/b:shared'] } }, /option shared/],
      [{ Domainname: 'example.test' }, /Domainname/],
      [{ Image: 'missing' }, /404.*No such image: missing/],
    ] as const;
    for (const [fields, message] of refused)
      await t.throwsAsync(client.createContainer({ Image: 'web:1', ...fields } as object), {
        message,
      });
  },
);

test.serial('long: dockerode pulls, reads, saves, tags, loads and removes images', async (t) => {
  t.timeout(300_000);
  const client = await docker.dockerode();
  t.regex(await text(await client.pull('app:1')), /"host3","status":"Pull complete".*Digest/s);
  t.regex(await text(await client.pull('missing:1')), /errorDetail.*no such tag/);
  const tags = async (reference: string): Promise<unknown> =>
    (await client.listImages({ filters: { reference: [reference] } })).flatMap(
      (one) => one.RepoTags,
    );
  t.deepEqual([await tags('a*'), await tags('app:2')], [['app:1'], []]);
  const image = client.getImage('app:1');
  t.like(await image.inspect(), { RepoTags: ['app:1'], Os: 'linux', Config: { Cmd: ['serve'] } });
  t.like(await image.history(), [
    { CreatedBy: 'CMD serve', Size: 0 },
    { CreatedBy: 'COPY app /', Size: layer.size },
  ]);

  const path = join(folder, 'app.tar');
  writeFileSync(path, await buffer(await image.get()));
  await run(['tar', '-xf', path, '-C', folder]);
  const read = (name: string): Buffer => readFileSync(join(folder, name));
  const layerPath = `blobs/${layer.digest.replace(':', '/')}`;
  t.like(JSON.parse(String(read('manifest.json'))), [{ RepoTags: ['app:1'], Layers: [layerPath] }]);
  t.like(JSON.parse(String(read('index.json'))), { manifests: [{ digest: manifest.digest }] });
  t.true(read(layerPath).equals(layer.bytes));
  t.regex(await text(await client.loadImage(path)), /^\{"stream":"Loaded image: [^\n]*\n$/);
  await image.tag({ repo: 'app', tag: '2' });
  t.true(runtimes().every(({ images }) => images.has('app:2')));
  t.like(await client.getImage('app:2').remove(), [{ Untagged: 'app:2' }]);
  await t.throwsAsync(client.getImage('app:2').inspect(), { message: /404.*No such image: app:2/ });

  const login = { username: 'ann', serveraddress: 'https://registry.test/v1/' };
  t.like(await client.checkAuth({ ...login, password: 'right' }), { Status: 'Login Succeeded' });
  await t.throwsAsync(client.checkAuth({ ...login, password: 'wrong' }), { message: /401/ });
  t.notRegex(await lab.tsctl(['registry', 'ls']), /registry.test/);

  t.is(await lab.tsctl(['image', 'inspect', '--format', '{{.Config.Cmd}}', 'app:1']), '[serve]\n');
  t.regex(await lab.tsctl(['image', 'history', 'app:1']), /CMD serve.*\n<missing> +COPY app/);
  await lab.tsctl(['image', 'save', '-o', join(folder, 'same.tar'), 'app:1']);
  t.true(read('same.tar').equals(read('app.tar')));
  t.regex(await lab.tsctl(['image', 'tag', 'app:1', 'app:3']), /host2: +app:3: loaded/);
});

test.serial('long: a created container has its terminal, its signals and its events', async (t) => {
  t.timeout(300_000);
  const client = await docker.dockerode();
  const filters = JSON.stringify({ container: ['shell'], event: ['die'] });
  const events = await docker.open(`GET /events?filters=${filters}`);
  t.teardown(() => events.destroy());
  const shell = await client.createContainer({
    name: 'shell',
    Image: 'web:1',
    Cmd: ['size'],
    Tty: true,
  });
  const output = text(await shell.attach({ stream: true, stdout: true }));
  await shell.resize({ h: 30, w: 100 });
  await shell.start();
  t.is(await output, '100x30');
  const [line] = (await once(events, 'data')) as [Buffer];
  t.like(JSON.parse(String(line)), { Actor: { ID: shell.id, Attributes: { name: 'shell' } } });
  await shell.remove({ force: true });

  const signals: string[] = [];
  for (const runtime of runtimes()) {
    const kill = runtime.kill.bind(runtime);
    runtime.kill = (id, name, signal) => {
      if (runtime.planOf(id)?.args[0] === 'signalled') signals.push(name);
      return kill(id, name, signal);
    };
  }
  const fields = { Cmd: ['signalled'], Env: ['SIM_STOP_AFTER_MS=never'], StopSignal: 'SIGQUIT' };
  const daemon = await client.createContainer({ Image: 'web:1', ...fields });
  await daemon.start();
  await daemon.kill({ signal: '1' });
  await t.throwsAsync(daemon.kill({ signal: 'NONE' }), { message: /400.*invalid signal/ });
  await daemon.stop({ t: 0 });
  t.deepEqual(signals, ['SIGHUP', 'SIGQUIT', 'SIGKILL']);
  await daemon.remove();
  await text(await client.pull('unused:1'));
  const { SpaceReclaimed } = await client.pruneImages({ filters: { dangling: ['false'] } });
  t.true(SpaceReclaimed > 0 && runtimes().every(({ images }) => !images.has('unused:1')));
});

for (const cli of cliVersions)
  test.serial(`long: docker ${cli} runs, inspects and stops containers`, async (t) => {
    t.timeout(600_000);
    const attempt = (line: string, input = '') => docker.attempt(line.split(' '), { cli, input });
    const out = async (line: string, input = ''): Promise<string> =>
      (await docker.run(line.split(' '), { cli, input })).trim();
    t.regex(await out('ps --filter name=web'), /(?:\n\w{12} +web:1 .* Up .* web\.[\w.]+){3}/);
    const said = { code: 3, stdout: 'out', stderr: 'err' };
    t.like(await attempt('run --rm --name once web:1 say out err 3'), said);
    t.is(await out('run --rm --name once -i web:1 cat', 'ping'), 'ping');
    const failed = await attempt('run --rm -e SIM_START_ERROR=broken web:1');
    t.regex(`${failed.code} ${failed.stderr}`, /^125 .*broken/s);
    t.regex((await attempt('run --cpuset-cpus 0 web:1')).stderr, /HostConfig.CpusetCpus/);
    t.regex((await attempt('run -c 300000 web:1')).stderr, /HostConfig.CpuShares: is 300000/);
    t.is(await out('ps -aq --filter is-task=false'), '');

    await lab.tsctl(['network', 'create', `net${cli}`]);
    const id = await out(`run -d --name db -c 512 -p 8080:80 --network net${cli} -v db:/db web:1`);
    t.is(await out('inspect -f {{.Id}} db'), id);
    t.is(await out('inspect -f {{.HostConfig.CpuShares}} db'), '512');
    t.regex(await out('inspect db'), /"IPPrefixLen": [1-9]/);
    t.is(await out('port db 80'), '0.0.0.0:8080');
    print('db', 'oops', LogStream.STDERR);
    t.like(await attempt('logs --tail 1 db'), { stdout: '', stderr: 'oops\n' });
    t.like(await attempt('exec db say out err 3'), said);
    const large = randomBytes(1 << 20).toString('hex');
    t.true((await out('exec -i db cat', large)) === large);
    t.like(await attempt('exec db none'), { code: 127 });
    t.regex(await out('stats --no-stream db'), /db +0.00% +1MiB \/ 8GiB/);
    t.regex(await out('top db'), /sleep 1d/);
    const local = join(folder, cli);
    await out(`cp db:/etc ${local}`);
    await out(`cp -L db:/etc/link ${local}/copy`);
    await out(`cp ${local}/copy db:/new${cli}`);
    t.is(readFileSync(join(inside, `new${cli}`), 'utf8'), 'hello');
    const attached = attempt('attach db');
    await poll('it is attached', async () =>
      /^tessera_docker_open_requests 2/m.test(await lab.daemon('host1').metrics.render()),
    );
    await out('stop db');
    t.like(await attached, { code: 0, stdout: 'exited 0\n' });
    t.is(await out('wait db'), '0');
    t.regex(await out('ps -a --filter exited=0'), /Exited \(0\) .* db/);
    await out('rm db');

    t.regex(await out('pull app:1'), /Status: Downloaded/);
    t.regex(await out('images app'), /app\W+1 /);
    t.regex(await out('history app:1'), /COPY app/);
    t.is(await out('inspect -f {{.Os}} app:1'), 'linux');
    await out(`save -o ${local}.tar app:1`);
    t.regex(await out(`load -i ${local}.tar`), /^Loaded image/);
    await out('tag app:1 app:new');
    t.regex(await out('rmi app:new'), /Untagged: .*app:new/);
    t.regex(await out('login -u ann --password-stdin registry.test', 'right'), /Login Succeeded/);
  });
