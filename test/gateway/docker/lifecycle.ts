/** What a cluster adds to the life cycle of containers. `test/e2e/docker-scenarios` compares the rest with dockerd. */
import test from 'ava';
import type { Service } from '#proto';
import { dockerOf } from '#test/_support/docker';
import type { DockerClients } from '#test/_support/docker';
import { scriptedPrograms } from '#test/_support/docker-programs';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';
import { TestDaemon } from '#test/_support/test-daemon';

let lab: SimulatedLab;
let docker: DockerClients;

test.before(async (t) => {
  t.timeout(300_000);
  // Signals are sent through the programs' stream.
  TestDaemon.programs = scriptedPrograms('/nonexistent', () => []);
  lab = await SimulatedLab.up(3);
  docker = dockerOf(lab.daemon('host1'));
  await lab.tsctl(['cluster', 'update', '--task-history-limit', '1']);
});
test.after.always(() => lab.close());

interface Inspected {
  readonly State: { readonly Status: string; readonly ExitCode: number };
  readonly RestartCount: number;
}

async function call(line: string, body?: object): Promise<unknown> {
  const answer = await docker.http(line, body);
  if (answer.status >= 300) throw new Error(`${line}: ${answer.status} ${answer.text}`);
  return answer.body;
}

const inspect = (name: string) => call(`GET /containers/${name}/json`) as Promise<Inspected>;

async function run(name: string, fields: object = {}): Promise<void> {
  await call(`POST /containers/create?name=${name}`, { Image: 'web:1', ...fields });
  await call(`POST /containers/${name}/start`);
}

const hostOf = (name: string): string | undefined => lab.runningOf(name)[0]?.host;

const hostsWithFiles = (): readonly string[] =>
  lab.hosts.flatMap((host) => [...(lab.daemon(host).runtime?.keptFiles ?? [])].map(() => host));

async function removeAll(...names: readonly string[]): Promise<void> {
  for (const name of names) await call(`DELETE /containers/${name}?force=1`);
  await poll('their files are removed', () => hostsWithFiles().length === 0);
}

const setAvailability = (host: string, value: string): Promise<string> =>
  lab.tsctl(['node', 'update', '--availability', value, host]);

test.serial(
  'the containers of a bridge network run on one node, even if the manager takes none',
  async (t) => {
    t.timeout(300_000);
    await call('POST /networks/create', { Name: 'project' });
    const HostConfig = { NetworkMode: 'project' };
    await setAvailability('host1', 'pause');
    await Promise.all(['a', 'b'].map((name) => run(name, { HostConfig })));
    await setAvailability('host1', 'active');
    await run('c', { HostConfig });
    t.not(hostOf('a'), 'host1');
    t.deepEqual([hostOf('b'), hostOf('c')], [hostOf('a'), hostOf('a')]);
    const PortBindings = { '80/tcp': [{ HostPort: '8080' }] };
    await t.throwsAsync(run('d', { HostConfig: { ...HostConfig, PortBindings } }), {
      message: /create.* 409 .*bridge network project are on node host[23]/,
    });
    await removeAll('a', 'b', 'c');
  },
);

test.serial(
  'restarts stay on the node, which keeps the files until the container is removed',
  async (t) => {
    t.timeout(300_000);
    const removed: string[] = [];
    for (const host of lab.hosts) {
      const files = lab.daemon(host).runtime?.keptFiles ?? new Set<string>();
      const remove = files.delete.bind(files);
      files.delete = (key) => removed.push(key) > 0 && remove(key);
    }
    await run('kept', { HostConfig: { RestartPolicy: { Name: 'always' } } });
    const home = hostOf('kept') ?? '';
    // The scheduler would prefer the other nodes now.
    const busy = ['--name', 'busy', '--replicas', '2', '--constraint', `node.hostname==${home}`];
    await lab.tsctl(['service', 'create', '-d', ...busy, 'web:1']);
    await call('POST /containers/kept/restart');
    t.is(hostOf('kept'), home);
    lab.daemon(home).runtime?.exit(lab.runningOf('kept')[0]?.id ?? '', 0);
    await poll('it is restarted', async () => {
      const { State, RestartCount } = await inspect('kept');
      return State.Status === 'running' && RestartCount === 1;
    });
    const drain = await lab.tryTsctl(['node', 'drain', home]);
    t.regex(drain.stderr, /container kept is stopped, not moved/);
    await poll(
      'it waits for its node',
      async () => (await inspect('kept')).State.Status === 'restarting',
    );
    await setAvailability(home, 'active');
    await lab.awaitRunning('kept', 1);
    await call('POST /containers/kept/stop');
    await call('POST /containers/kept/rename?name=renamed');
    t.is((await inspect('renamed')).State.Status, 'exited');
    t.deepEqual([hostsWithFiles(), removed], [[home], []]);
    const update = await lab.tryTsctl(['service', 'update', '-d', '--image', 'web:2', 'renamed']);
    t.regex(update.stderr, /would replace the files of container renamed/);
    await removeAll('renamed');
  },
);

test.serial(
  'a container holds its network from its creation, and its fixed address from its start',
  async (t) => {
    t.timeout(300_000);
    await call('POST /networks/create', {
      Name: 'fixed',
      IPAM: { Config: [{ Subnet: '10.91.0.0/24' }] },
    });
    const fields = {
      HostConfig: { NetworkMode: 'fixed', RestartPolicy: { Name: 'always' } },
      NetworkingConfig: {
        EndpointsConfig: { fixed: { IPAMConfig: { IPv4Address: '10.91.0.77' } } },
      },
    };
    await run('old', fields);
    await t.throwsAsync(run('new', fields), {
      message: /start.*10.91.0.77.* in use by container old/,
    });
    // `docker run --rm` waits for the removal before it shows the error.
    const once = { ...fields, HostConfig: { NetworkMode: 'fixed', AutoRemove: true } };
    await t.throwsAsync(run('once', once), { message: /start.* in use by container old/ });
    await t.throwsAsync(inspect('once'), { message: / 404 / });
    await call('POST /containers/old/stop');
    await call('DELETE /containers/old');
    await call('POST /containers/new/rename?name=old');
    await t.throwsAsync(call('DELETE /networks/fixed'), {
      message: /in use by container old.*'docker rm'/,
    });
    await call('POST /containers/old/start');
    t.regex(JSON.stringify(await inspect('old')), /"IPAddress":"10.91.0.77"/);
    await removeAll('old');
  },
);

test.serial('a container is not stopped or held up by its health check', async (t) => {
  t.timeout(300_000);
  for (const host of lab.hosts)
    Object.assign(lab.daemon(host).runtime ?? {}, { execOf: () => ({ exitCode: 1 }) });
  await run('slow', { Healthcheck: { Test: ['CMD', 'false'], Interval: 6e11 } });
  t.like(await inspect('slow'), { State: { Status: 'running', Health: { Status: 'starting' } } });
  await run('sick', { Healthcheck: { Test: ['CMD', 'false'], Interval: 1e8, Retries: 1 } });
  const health = async () => JSON.stringify(await inspect('sick'));
  await poll('it is unhealthy', async () => (await health()).includes('"unhealthy"'));
  for (const host of lab.hosts)
    Object.assign(lab.daemon(host).runtime ?? {}, { execOf: () => ({}) });
  await poll('it has recovered', async () => (await health()).includes('"healthy"'));
  t.is((await inspect('sick')).State.Status, 'running');
  await removeAll('sick', 'slow');
});

test.serial('a container keeps its image when the tag is pulled again', async (t) => {
  t.timeout(300_000);
  const pull = async (version: string): Promise<void> => {
    const digest = `sha256:${version.repeat(64)}`;
    for (const images of lab.hosts.flatMap((host) => lab.daemon(host).runtime?.images ?? [])) {
      const { configOf } = images;
      const config = { ...configOf('moving:1'), digest, command: [`/v${version}`] };
      images.configOf = (name) =>
        name === 'moving:1' || name.endsWith(digest) ? config : configOf(name);
    }
    await docker.http('POST /images/create?fromImage=moving&tag=1');
  };
  const created: string[] = [];
  for (const runtime of lab.hosts.flatMap((host) => lab.daemon(host).runtime ?? [])) {
    const create = runtime.create.bind(runtime);
    runtime.create = (plan, signal) => {
      created.push(plan.image.replace(/^.*@sha256:(.).*$/, '$1'));
      return create(plan, signal);
    };
  }
  await pull('1');
  await run('first', { Image: 'moving:1' });
  await pull('2');
  await call('POST /containers/first/restart');
  await run('second', { Image: 'moving:1' });
  t.deepEqual(created, ['1', '1', '2']);
  t.like(await inspect('first'), { Config: { Image: 'moving:1' } });
  await removeAll('first', 'second');
});

test.serial('the creation warns of each setting that differs from Docker', async (t) => {
  t.timeout(300_000);
  const warnings = async (fields: object): Promise<string> => {
    const answer = await call('POST /containers/create?name=warned', { Image: 'web:1', ...fields });
    await removeAll('warned');
    return (answer as { Warnings: string[] }).Warnings.join('\n');
  };
  const policy = (Name: string) => warnings({ HostConfig: { RestartPolicy: { Name } } });
  t.is(await policy('no'), '');
  t.is(await warnings({ OpenStdin: true, AttachStdin: true }), '');
  t.regex(await policy('always'), /acts as 'unless-stopped'.*\n.*cannot reach them/);
  t.regex(await policy('on-failure'), /^the managers carry out[^\n]*$/);
  t.regex(await warnings({ OpenStdin: true }), /'docker attach' cannot write/);
  t.regex(await warnings({ OpenStdin: true, AttachStdin: true, Tty: true }), /when you detach/);
  await call('POST /networks/create', {
    Name: 'own',
    IPAM: { Config: [{ Subnet: '10.92.0.0/24' }] },
  });
  const EndpointsConfig = { own: { IPAMConfig: { IPv4Address: '10.92.0.7' } } };
  t.regex(await warnings({ NetworkingConfig: { EndpointsConfig } }), /keeps the address 10.92.0.7/);
});

test.serial('a container that was stopped is no failed job, unlike one that crashed', async (t) => {
  t.timeout(300_000);
  const outcome = () =>
    poll('the run has ended', async () => {
      const [job] = JSON.parse(await lab.tsctl(['service', 'inspect', 'halted'])) as Service[];
      const state = String(job?.jobStatus?.runs.at(-1)?.state);
      return state !== 'RUNNING' && state;
    });
  await run('halted');
  await call('POST /containers/halted/stop?signal=KILL');
  t.is(await outcome(), 'COMPLETE');
  t.is((await inspect('halted')).State.ExitCode, 137);
  await call('POST /containers/halted/start');
  lab.daemon(hostOf('halted') ?? '').runtime?.exit(lab.runningOf('halted')[0]?.id ?? '', 1);
  t.is(await outcome(), 'FAILED');
  await removeAll('halted');
});
