/** The commands of `tsctl stack`, with a fake terminal and daemon, and real files. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { ClusterError } from '#lib';
import { ControlService, DeployStackResponse, GetServiceResponse, GetStackResponse } from '#proto';
import { GetTaskResponse, ListServicesResponse, ListStackRevisionsResponse } from '#proto';
import { ListNodesResponse, ListStacksResponse, ListTasksResponse, LogChunk } from '#proto';
import { RemoveStackResponse, ReplicatedMode, RollbackStackResponse, Service } from '#proto';
import { ServiceSpec, Stack, StackChange, StackChangeKind, StackRevisionInfo } from '#proto';
import { StackSpec, StackState, StackStatus, Task, TaskState, TaskStatus } from '#proto';
import { ListVolumesResponse, WatchEvent, WatchResponse } from '#proto';
import { StackRunState, StackRunStatus } from '#proto';
import type { DeployStackRequest } from '#proto';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';

async function folderWith(
  t: ExecutionContext,
  files: Readonly<Record<string, string>>,
): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'stack-'));
  t.teardown(() => rm(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
  return folder;
}

const mode = { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 1 }) } as const;
const labels = { 'com.docker.stack.namespace': 'shop' };
const web = Service.create({
  id: 'service1',
  specVersion: 5,
  spec: ServiceSpec.create({ name: 'shop_web', mode, labels }),
});
const aTask = (state: TaskState, error = ''): Task =>
  Task.create({
    id: 'task1',
    serviceId: web.id,
    serviceName: 'shop_web',
    slot: 1,
    specVersion: 5,
    desiredState: TaskState.RUNNING,
    status: TaskStatus.create({ state, error }),
  });
const aStatus = (state: StackState, init: Partial<StackStatus> = {}): StackStatus =>
  StackStatus.create({ state, startedAtMs: startMs, finishedAtMs: startMs, ...init });
const aStack = (state: StackState): Stack =>
  Stack.create({ id: 'stack1', name: 'shop', revision: 2, status: aStatus(state) });
const aRevision = (state: StackState, init: Partial<StackStatus> = {}): StackRevisionInfo =>
  StackRevisionInfo.create({ number: 2, createdAtMs: startMs, status: aStatus(state, init) });

/** A daemon with one service. The deployment finishes after it has been polled a few times. */
function aDaemon(end: StackRevisionInfo, task: Task = aTask(TaskState.RUNNING)): FakeDaemon {
  const begin = aRevision(StackState.DEPLOYING, { finishedAtMs: 0 });
  // Enough polls for the tasks to be read in the meantime.
  const answers = Array.from({ length: 5 }, () => begin);
  const events = [
    WatchEvent.create({ object: { kind: 'service', service: web } }),
    WatchEvent.create({ object: { kind: 'task', task } }),
  ];
  return new FakeDaemon()
    .on(ControlService.getStack, () => GetStackResponse.create())
    .on(ControlService.listServices, () => ListServicesResponse.create())
    .on(ControlService.listVolumes, () => ListVolumesResponse.create())
    .on(ControlService.deployStack, () =>
      DeployStackResponse.create({
        stack: aStack(StackState.DEPLOYING),
        warnings: ['service db stays: use --prune'],
        changes: [
          StackChange.create({ kind: StackChangeKind.CREATED, type: 'service', name: 'shop_web' }),
          StackChange.create({ type: 'network', name: 'shop_default' }),
        ],
      }),
    )
    .on(ControlService.listStackRevisions, () =>
      ListStackRevisionsResponse.create({ revisions: [answers.pop() ?? end] }),
    )
    .on(ControlService.getService, () => GetServiceResponse.create({ service: web }))
    .on(ControlService.listNodes, () => ListNodesResponse.create())
    .on(ControlService.watch, () => [
      WatchResponse.create({ version: 9, isSnapshot: true, events }),
    ]);
}

const composeFile = `
services:
  web:
    image: nginx:\${TAG:-1}
    command: ["nginx", "-g", "daemon off;"]
    environment: { LEVEL: info }
    ports: ["8080:80"]
    networks: [front]
    volumes: ["data:/data", "../nginx.conf:/etc/nginx.conf:ro"]
networks: { front: {} }
volumes: { data: {} }
`;

test('deploy sends what the file describes, and waits until it runs', async (t) => {
  const folder = await folderWith(t, {
    'shop/compose.yaml': composeFile,
    'shop/.env': 'TAG=2\n',
    'nginx.conf': 'events {}',
  });
  const daemon = aDaemon(aRevision(StackState.DEPLOYED));
  const args = ['stack', 'deploy', '-c', join(folder, 'shop/compose.yaml'), '--prune', 'shop'];
  const outcome = await tsctl(daemon, args);
  t.is(outcome.code, 0, outcome.err);
  t.is(outcome.err, 'tsctl: warning: service db stays: use --prune\n');
  t.is(outcome.out, 'Creating service shop_web\nshop_web  1/1 running\n');
  const sent = daemon.requests.find(({ path }) => path === ControlService.deployStack.path);
  const request = sent?.request as DeployStackRequest;
  t.like(request, { isPruning: true, isImageUpdated: true, isImageUnresolved: false });
  const { spec } = request;
  const [service] = spec?.services ?? [];
  t.like(service, { name: 'shop_web', endpoint: { ports: [{ publishedPort: 8080 }] } });
  t.like(service?.task?.containers[0], {
    image: 'nginx:2',
    args: ['nginx', '-g', 'daemon off;'],
    env: ['LEVEL=info'],
    mounts: [{ source: 'shop_data', target: '/data' }],
    configs: [{ target: '/etc/nginx.conf' }],
  });
  t.is(service?.task?.networks[0]?.network, 'shop_front');
  t.is(spec?.volumes[0]?.name, 'shop_data');
  t.is(new TextDecoder().decode(spec?.configs[0]?.data), 'events {}');
});

test('a failed deployment names the service, and shows its last output', async (t) => {
  const folder = await folderWith(t, { 'compose.yaml': 'services: {web: {image: "app:2"}}' });
  const message = 'task shop_web.1: exit code 3.';
  const failed = { failedService: 'shop_web', failedTaskId: 'task1', failedRevision: 2, message };
  const daemon = aDaemon(
    { ...aRevision(StackState.ROLLED_BACK, failed), number: 3 },
    aTask(TaskState.FAILED, 'exit code 3'),
  )
    .on(ControlService.getTask, () => GetTaskResponse.create({ task: aTask(TaskState.FAILED) }))
    .on(ControlService.serviceLogs, () => [
      LogChunk.create({
        taskId: 'task1',
        line: Buffer.from('\u001b[1;31mno\u001b[0m database at db:5432'),
      }),
    ]);
  const { code, err, out } = await tsctl(daemon, [
    ...['stack', 'up', '--resolve-image', 'never', '-c', join(folder, 'compose.yaml'), 'shop'],
  ]);
  t.is(code, 1);
  t.regex(out, /^shop_web {2}0\/1 failed: exit code 3$/m);
  t.regex(err, /^Last output of shop_web\.1:\n {2}no database at db:5432$/m);
  t.regex(
    err,
    /^tsctl: stack shop not deployed: service shop_web failed: task shop_web\.1: exit code 3; the previous version was restored$/m,
  );
  t.like(daemon.requests[1]?.request, { isImageUpdated: false, isImageUnresolved: true });
});

test('--detach and Ctrl-C leave the deployment running', async (t) => {
  const folder = await folderWith(t, { 'compose.yaml': 'services: {web: {image: "app:2"}}' });
  const args = ['stack', 'deploy', '-c', join(folder, 'compose.yaml')];
  const detached = aDaemon(aRevision(StackState.DEPLOYED));
  t.is((await tsctl(detached, [...args, '--detach', 'shop'])).code, 0);
  t.is(detached.requests.at(-1)?.path, ControlService.deployStack.path);
  const interrupt = new AbortController();
  const daemon = aDaemon(aRevision(StackState.DEPLOYING, { finishedAtMs: 0 }));
  daemon.on(ControlService.listNodes, () => {
    interrupt.abort(new Error('SIGINT'));
    return ListNodesResponse.create();
  });
  const { code, out } = await tsctl(daemon, [...args, 'shop'], { signal: interrupt.signal });
  t.is(code, 0);
  t.regex(out, /continues in the background\.\nUse 'tsctl stack ps shop' to check progress/);
});

test('if the managers stay unreachable, the error says that the deployment continues', async (t) => {
  const folder = await folderWith(t, { 'compose.yaml': 'services: {web: {image: "app:2"}}' });
  let asked = 0;
  const daemon = aDaemon(aRevision(StackState.DEPLOYED)).on(
    ControlService.listStackRevisions,
    () => {
      asked++;
      throw new ClusterError('UNAVAILABLE', 'cannot reach tesserad');
    },
  );
  const args = ['stack', 'deploy', '-q', '-c', join(folder, 'compose.yaml'), 'shop'];
  const { code, err } = await tsctl(daemon, args);
  t.is(code, 1);
  t.true(asked > 10);
  t.regex(
    err,
    /reach tesserad\. The managers continue the deployment: see 'tsctl stack ps shop'$/m,
  );
});

test('rm waits until the stack is removed, and keeps volumes by default', async (t) => {
  let asked = 0;
  const daemon = new FakeDaemon()
    .on(ControlService.removeStack, () => RemoveStackResponse.create({ id: 'stack1' }))
    .on(ControlService.getStack, () => {
      if (++asked > 2) throw new ClusterError('NOT_FOUND', 'stack shop not found');
      return GetStackResponse.create({ stack: aStack(StackState.REMOVING) });
    });
  t.deepEqual(await tsctl(daemon, ['stack', 'down', 'shop']), { code: 0, out: 'shop\n', err: '' });
  t.is(asked, 3);
  t.like(daemon.requests[0]?.request, { ref: 'shop', removesVolumes: false });
  await tsctl(daemon, ['stack', 'rm', '--volumes', '--detach', 'shop']);
  t.like(daemon.requests.at(-1)?.request, { removesVolumes: true });
});

test('Ctrl-C does not stop the removal, and is not reported as a file error', async (t) => {
  const interrupt = new AbortController();
  const daemon = new FakeDaemon()
    .on(ControlService.removeStack, () => RemoveStackResponse.create({ id: 'stack1' }))
    .on(ControlService.getStack, () => {
      interrupt.abort(new Error('SIGINT'));
      return GetStackResponse.create({ stack: aStack(StackState.REMOVING) });
    });
  const { signal } = interrupt;
  const removal = await tsctl(daemon, ['stack', 'rm', 'shop'], { signal });
  t.deepEqual([removal.code, removal.err], [0, '']);
  t.regex(removal.out, /^shop\n\nThe removal continues in the background\.\nUse 'tsctl stack ls' /);
  const folder = await folderWith(t, { 'compose.yaml': 'services: {web: {image: "app:2"}}' });
  const args = ['stack', 'deploy', '-c', join(folder, 'compose.yaml'), 'shop'];
  t.deepEqual(await tsctl(daemon, args, { signal }), {
    code: 1,
    out: '',
    err: 'tsctl: interrupted\n',
  });
});

test('ls, services and ps show the parts of the stack', async (t) => {
  const other = Service.create({ id: 'o', spec: ServiceSpec.create({ name: 'other', mode }) });
  const daemon = new FakeDaemon()
    .on(ControlService.listStacks, () =>
      ListStacksResponse.create({ stacks: [aStack(StackState.ROLLED_BACK)], services: [1] }),
    )
    .on(ControlService.listServices, () => ListServicesResponse.create({ services: [web, other] }))
    .on(ControlService.listNodes, () => ListNodesResponse.create())
    .on(ControlService.getStack, () => {
      throw new ClusterError('NOT_FOUND', 'stack none not found');
    })
    .on(ControlService.listTasks, () =>
      ListTasksResponse.create({ tasks: [aTask(TaskState.RUNNING)] }),
    );
  const stacks = await tsctl(daemon, ['stack', 'ls']);
  t.regex(stacks.out, /^NAME +SERVICES +REVISION +STATE +DEPLOYED\nshop +1 +2 +rolled back +Less/);
  t.is((await tsctl(daemon, ['stack', 'ls', '-q'])).out, 'shop\n');
  t.is((await tsctl(daemon, ['stack', 'services', '--format', 'name', 'shop'])).out, 'shop_web\n');
  t.is((await tsctl(daemon, ['stack', 'ps', '--format', 'name', 'shop'])).out, 'shop_web.1\n');
  t.is((await tsctl(daemon, ['stack', 'ps', 'none'])).code, 1);
  const completed = await tsctl(daemon, ['__complete', 'tsctl stack rm s']);
  t.is(completed.out, 'shop\n');
});

test('history, diff and rollback use the revisions', async (t) => {
  const withImage = (image: string): StackSpec =>
    StackSpec.create({
      name: 'shop',
      services: [
        ServiceSpec.create({ name: 'shop_web', labels: { 'com.docker.stack.image': image } }),
        ServiceSpec.create({ name: 'shop_db' }),
      ],
    });
  const failed = { failedService: 'shop_web', failedRevision: 1, message: 'did not start in time' };
  const revisions = [2, 1].map((number) => ({
    ...aRevision(StackState.DEPLOYED, number === 1 ? failed : {}),
    number,
  }));
  const daemon = aDaemon(aRevision(StackState.DEPLOYED))
    .on(ControlService.listStackRevisions, () => ListStackRevisionsResponse.create({ revisions }))
    .on(ControlService.getStack, ({ revision }) =>
      GetStackResponse.create({
        stack: aStack(StackState.DEPLOYED),
        spec: withImage(`app:${revision}`),
        revision: revisions.find(({ number }) => number === revision),
      }),
    )
    .on(ControlService.rollbackStack, () =>
      RollbackStackResponse.create({ stack: aStack(StackState.DEPLOYING) }),
    );
  const history = await tsctl(daemon, ['stack', 'history', 'shop']);
  t.regex(history.out, /^2 .* deployed +shop_web *$/m);
  t.regex(history.out, /^1 .* service shop_web: did not start in time *$/m);
  const diff = await tsctl(daemon, ['stack', 'diff', 'shop']);
  t.regex(diff.out, /^--- revision 1\n\+\+\+ revision 2\n/);
  t.regex(diff.out, /^-.*app:1\n\+.*app:2$/m);
  const back = await tsctl(daemon, ['stack', 'rollback', '--to', '1', 'shop']);
  t.is(back.code, 0, back.err);
  const request = daemon.requests.find(({ path }) => path.endsWith('RollbackStack'))?.request;
  t.deepEqual(request, { ref: 'shop', toRevision: 1, revision: undefined, restoresData: false });
});

test('logs of several services are merged by time', async (t) => {
  const second = Service.create({
    id: 's2',
    spec: ServiceSpec.create({ name: 'shop_db', labels }),
  });
  const lines = (name: string, times: readonly number[]): LogChunk[] =>
    times.map((atMs) => LogChunk.create({ atMs, line: Buffer.from(`${name} ${atMs}`) }));
  const daemon = new FakeDaemon()
    .on(ControlService.listServices, () => ListServicesResponse.create({ services: [web, second] }))
    .on(ControlService.serviceLogs, ({ ref }) =>
      ref === 'shop_db' ? lines('db', [1, 4, 5]) : lines('web', [2, 3, 6]),
    );
  const all = await tsctl(daemon, ['stack', 'logs', '--raw', 'shop']);
  t.is(all.out, 'db 1\nweb 2\nweb 3\ndb 4\ndb 5\nweb 6\n');
  const some = await tsctl(daemon, ['stack', 'logs', '--raw', 'shop', 'db']);
  t.is(some.out, 'db 1\ndb 4\ndb 5\n');
  t.regex((await tsctl(daemon, ['stack', 'logs', 'shop', 'x'])).err, /has no service x: it has/);
});

test('config prints the table of supported attributes', async (t) => {
  const { code, out } = await tsctl(new FakeDaemon(), ['stack', 'config', '--support']);
  t.is(code, 0);
  t.regex(out, /^services\.\*\.provider +refused +/m);
});

test('config prints a project that a cluster cannot run, and the reason', async (t) => {
  const folder = await folderWith(t, {
    'compose.yaml': 'services: {a: {image: "a:1", gpus: all}}',
  });
  const { code, out, err } = await tsctl(new FakeDaemon(), [
    ...['stack', 'config', '-c', join(folder, 'compose.yaml'), 'shop'],
  ]);
  t.is(code, 2);
  t.regex(out, /^name: shop\nservices:\n {2}a:\n {4}gpus:\n/);
  t.regex(err, /compose\.yaml:1:36: services\.a\.gpus: not supported/);
});

test('an unsupported list item is reported with its own location', async (t) => {
  const cases = {
    'volumes: [/a:/a, {type: image, source: b, target: /b}]':
      '22: services.a.volumes[1]: type image',
    'tmpfs: [/a, "/b:size=x"]': "17: services.a.tmpfs[1] 'x': use a size",
    'security_opt: [seccomp=unconfined, x=1]': "40: services.a.security_opt[1] 'x=1'",
    'ports: ["1:1", "80-90:2"]': '20: services.a.ports[1]: port 2 is published on 80',
    'configs: [{source: b, target: /x}, {source: b, uid: app}]':
      "57: services.a.configs[1].uid: 'app': use a number",
  };
  for (const [text, expected] of Object.entries(cases)) {
    const service = `services:\n  a:\n    image: a\n    ${text}\nconfigs: {b: {external: true}}`;
    const folder = await folderWith(t, { 'compose.yaml': service });
    const args = ['stack', 'config', '-q', '-c', join(folder, 'compose.yaml')];
    const { err } = await tsctl(new FakeDaemon(), args);
    t.true(err.includes(`compose.yaml:4:${expected}`), err);
  }
});

test('all unsupported attributes are reported together, one line each', async (t) => {
  const config = async (text: string): Promise<readonly (readonly string[])[]> => {
    const folder = await folderWith(t, { 'compose.yaml': text, 'src/a.js': 'a'.repeat(600_000) });
    const file = ['-c', join(folder, 'compose.yaml')];
    const { code, err } = await tsctl(new FakeDaemon(), ['stack', 'config', '-q', ...file]);
    t.is(code, 2);
    const plan = await tsctl(new FakeDaemon(), ['stack', 'deploy', '--dry-run', ...file]);
    t.deepEqual(plan, { code: 1, out: '', err });
    return [...err.matchAll(/^tsctl: .*?compose\.yaml:(\d+:\d+): (\S+):/gm)].map((one) =>
      one.slice(1),
    );
  };
  const unsupported = `services:
  web: {image: web, use_api_socket: true}
  gpu: {image: gpu, gpus: all}
`;
  t.deepEqual(await config(unsupported), [
    ['2:37', 'services.web.use_api_socket'],
    ['3:27', 'services.gpu.gpus'],
  ]);
  const unusable = `services:
  web: {image: web, volumes: [./src:/a:ro, ./src:/b:ro, data:/data], secrets: [key]}
secrets: {key: {file: ./key}}
volumes: {data: {driver: ceph}}
`;
  t.deepEqual(await config(unusable), [
    ['2:31', 'services.web.volumes[0]'],
    ['2:44', 'services.web.volumes[1]'],
    ['3:23', 'secrets.key.file'],
    ['4:26', 'volumes.data.driver'],
  ]);
});

test('objects used only by inactive profiles are neither required nor created', async (t) => {
  const folder = await folderWith(t, {
    'compose.yaml': `
services:
  web:
    image: web:1
    build: {secrets: [s1]}
    networks: [n1]
    volumes: [v1:/a, {type: cluster, source: v2, target: /b}]
    secrets: [s2]
    configs: [c1]
  debug:
    image: debug:1
    profiles: [debug]
    networks: [n9]
    volumes: [v9:/a]
    secrets: [s9]
    configs: [c9]
networks: {n1: , n9: {driver: macvlan}}
volumes: {v1: , v2: , v9: {driver: ceph}}
secrets: {s1: {external: true}, s2: {external: true}, s9: {file: missing}}
configs: {c1: {external: true}, c9: {environment: MISSING}}
`,
  });
  const args = ['stack', 'config', '--format', 'json', '-c', join(folder, 'compose.yaml'), 'shop'];
  const { code, err, out } = await tsctl(new FakeDaemon(), args);
  t.is(code, 0, err);
  const project = JSON.parse(out) as Readonly<Record<string, object>>;
  const kinds = ['networks', 'volumes', 'secrets', 'configs'];
  t.deepEqual(
    kinds.flatMap((kind) => Object.keys(project[kind] ?? {})),
    ['n1', 'v1', 'v2', 's1', 's2', 'c1'],
  );
  const all = await tsctl(new FakeDaemon(), [...args, '--profile', 'debug']);
  t.regex(all.err, /networks\.n9\.driver: 'macvlan' is not supported/);
  await writeFile(join(folder, 'compose.yaml'), 'networks: {shared: }');
  t.regex((await tsctl(new FakeDaemon(), args)).out, /"shop_shared"/);
});

test('images with build are only built by a deployment, after everything else is checked', async (t) => {
  const service = 'services: {web: {build: "."}, db: {image: "db:1", build: "."}}';
  const folder = await folderWith(t, { 'compose.yaml': service });
  const file = ['-c', join(folder, 'compose.yaml'), 'shop'];
  const options = { env: { PATH: '/nowhere' } };
  const daemon = new FakeDaemon().on(ControlService.getStack, () => GetStackResponse.create());
  const names = await tsctl(daemon, ['stack', 'config', '--images', ...file], options);
  t.deepEqual(names, { code: 0, out: 'db:1\nshop-web\n', err: '' });
  const { code, err } = await tsctl(daemon, ['stack', 'deploy', ...file], options);
  t.is(code, 1);
  t.regex(err, /^tsctl: warning: service db: using image db:1 from the registry/);
  t.regex(err, /no builder for images/);
  const mounting = service.replace('"db:1"', '"db:1", volumes: ["x:/x"]');
  await writeFile(join(folder, 'compose.yaml'), `${mounting}\nvolumes: {x: {driver: ceph}}`);
  const wrong = await tsctl(daemon, ['stack', 'deploy', ...file], options);
  t.regex(wrong.err, /compose\.yaml:2:23: volumes\.x\.driver: 'ceph' is not supported/);
  t.deepEqual(
    daemon.requests.map(({ path }) => path),
    [ControlService.getStack.path],
  );
});

test('deploy --only sends the chosen services with the objects that they use', async (t) => {
  const folder = await folderWith(t, {
    'compose.yaml': `
services:
  web: { image: web, networks: [front], configs: [page], depends_on: [db] }
  db: { image: db, volumes: ["data:/data"], configs: [settings] }
networks: { front: {} }
volumes: { data: {} }
configs: { page: { content: a }, settings: { content: b } }
`,
  });
  const daemon = aDaemon(aRevision(StackState.DEPLOYED));
  const deploy = (...flags: readonly string[]) =>
    tsctl(daemon, ['stack', 'deploy', '-d', '-c', join(folder, 'compose.yaml'), ...flags, 'shop']);
  t.regex(
    (await deploy('--only', 'wbe')).err,
    /--only wbe: no such service: the files have (web, db|db, web)/,
  );
  t.regex((await deploy('--only', 'web', '--prune')).err, /cannot be used with/);
  t.is((await deploy('--only', 'web')).code, 0);
  const sent = daemon.requests.filter(({ path }) => path.endsWith('DeployStack'));
  const [{ isPartial, spec }] = sent.map(({ request }) => request) as [DeployStackRequest];
  const { services, networks, volumes, configs } = StackSpec.create(spec);
  const parts = [...services, ...networks, ...volumes, ...configs.map((one) => one.spec)];
  t.deepEqual([sent.length, isPartial], [1, true]);
  t.deepEqual(
    parts.map((one) => one?.name),
    ['shop_web', 'shop_front', 'shop_page'],
  );
});

test('stop and start wait for the managers, and report failures and other commands', async (t) => {
  const { STOPPING, STOPPED, STARTING, STARTED } = StackRunState;
  const run = (line: readonly string[], ...steps: Partial<StackRunStatus>[]) => {
    const stack = aStack(StackState.DEPLOYED);
    const daemon = new FakeDaemon()
      .on(ControlService.stopStack, () => ({ stack }))
      .on(ControlService.startStack, () => ({ stack }))
      .on(ControlService.listServices, () => ListServicesResponse.create())
      .on(ControlService.listStacks, () => {
        const runStatus = StackRunStatus.create(steps.shift());
        return ListStacksResponse.create({ stacks: [{ ...stack, runStatus }], services: [1] });
      });
    return tsctl(daemon, ['stack', ...line]);
  };
  const stop = ['stop', '-q', 'shop'];
  t.like(await run(stop, { state: STOPPING }, { state: STOPPED }), { code: 0, out: 'shop\n' });
  t.regex(
    (await run(stop, { state: STOPPING }, { state: STARTING })).err,
    /was started in the meantime/,
  );
  const failure = { state: STARTED, failedService: 'shop_web', message: 'no luck' };
  const failed = await run(['start', '-q', 'shop'], { state: STARTING }, failure);
  t.is(failed.code, 1);
  t.regex(failed.err, /stack shop has not started completely: service shop_web failed: no luck/);
  t.regex((await run(['ls'], { state: STOPPED })).out, /^shop +1 +2 +stopped /m);
});
