/** What users and tokens see and change, with marker strings in everything that they must not see. */
import test from 'ava';
import { stackLabel } from '#scheduler';
import {
  ContainerSpec,
  ControlService,
  CreateServiceRequest,
  DeployStackRequest,
  HealthCheck,
  ImageInfo,
  LifecycleHook,
  Mount,
  MountKind,
  NodeDescription,
  NodeImages,
  Placement,
  PortConfig,
  Resources,
  ResourceRequirements,
  Role,
  EndpointSpec,
  ServiceSpec,
  StackSpec,
  StackStatus,
  Task,
  TaskSpec,
  TaskState,
  TaskStats,
  UsageKind,
  UsageSeries,
  TaskStatus,
  UpdateState,
  UpdateStatus,
  UpdateServiceRequest,
  WatchRequest,
  redactedText,
} from '#proto';
import type { CallContext, Grant, Service } from '#proto';
import { streamsMax } from '#manager/api/roles/open-streams';
import { aCaller, aGrant } from '#test/_support/callers';
import { aCall, aReadyNode, aSpec, makeTestControl, refusal } from '#test/_support/control';
import type { TestControlOptions } from '#test/_support/control';
import { completed, everyMethod, inStack, namesIn, outcomeOf } from '#test/_support/every-method';
import type { Outcome, Refs } from '#test/_support/every-method';
import { FakeWorker } from '#test/_support/fake-worker';
import { manualClock } from '#test/_support/manual-clock';
import { tasksOf } from '#test/_support/marked-tasks';

const { VIEWER, OPERATOR, DEPLOYER, ADMIN } = Role;
const root = aCall();
const replicated = (replicas: number) =>
  ({ kind: 'replicated', replicated: { replicas } }) as const;
const oneCpu = ResourceRequirements.create({ reservations: Resources.create({ cpuNano: 1e9 }) });

/** Everything in it has the stack's name; its settings also have `-value`. */
function stackSpec(stack: string, port: number, round: number): StackSpec {
  const { service, job, network, secret, config, volume } = namesIn(stack);
  const value = (what: string): string => `${stack}-value-${what}-${round}`;
  const check = (test: HealthCheck['test']) => HealthCheck.create({ test });
  const file = (source: string) => [{ source, name: '', target: '', uid: 0, gid: 0, env: '' }];
  const container = ContainerSpec.create({
    image: `registry.example/${stack}:1`,
    command: [value('command')],
    args: [value('arg')],
    env: [`KEY=${value('env')}`],
    secrets: file(secret),
    configs: file(config),
    mounts: [Mount.create({ kind: MountKind.CLUSTER, source: volume, target: '/data' })],
    health: check({ kind: 'command', command: { args: [value('check')], isShell: false } }),
    readiness: check({
      kind: 'http',
      http: {
        followsRedirects: false,
        port: 80,
        path: `/${value('path')}`,
        isHttps: false,
        headers: [`A: ${value('header')}`],
      },
    }),
    postStart: [LifecycleHook.create({ command: [value('hook')], env: [`KEY=${value('hook')}`] })],
  });
  const task = TaskSpec.create({
    containers: [container],
    networks: [{ network, aliases: [], addresses: [], isIsolated: false }],
    resources: oneCpu,
  });
  const ports = [PortConfig.create({ targetPort: 80, publishedPort: port })];
  const endpoint = EndpointSpec.create({ ports });
  const plain = TaskSpec.create({
    containers: [ContainerSpec.create({ image: 'busybox', env: container.env })],
  });
  const once = {
    kind: 'replicatedJob',
    replicatedJob: { completions: 0, maxConcurrent: 0 },
  } as const;
  const named = (name: string) => ({ name, labels: {}, templateDriver: '' });
  const options = { type: 'nfs', device: `:/${stack}-value`, o: 'addr=10.9.9.9' };
  const subnets = [{ subnet: `10.${port % 100}.0.0/24`, gateway: '', ipRange: '' }];
  const specs = ControlService.createVolume.request;
  const volumeOf = (spec: object) => (completed(specs, { spec }) as { spec: never }).spec;
  const networkOf = (spec: object) =>
    (completed(ControlService.createNetwork.request, { spec }) as { spec: never }).spec;
  return StackSpec.create({
    name: stack,
    services: [
      ServiceSpec.create({ name: service, task, endpoint, mode: replicated(1) }),
      ServiceSpec.create({ name: job, task: plain, mode: once }),
    ],
    tests: [ServiceSpec.create({ name: `${stack}_test`, task: plain, mode: once })],
    networks: [networkOf({ name: network, subnets })],
    volumes: [volumeOf({ name: volume }), volumeOf({ name: `${stack}_share`, options })],
    secrets: [{ spec: named(secret), data: Buffer.from('secret'), isKept: false }],
    configs: [{ spec: named(config), data: Buffer.from(value('config')), isKept: false }],
    chart: { name: stack, version: '1', appVersion: '', values: `{"key":"${value('chart')}"}` },
  });
}

/** The stacks shop and zebra on one node, which they fill, and `zebra-loose` outside any stack. */
async function twoStacks(options: TestControlOptions = {}) {
  const world = await makeTestControl({ managerAddress: () => 'm1:7377', ...options });
  const { store, control, work } = world;
  const resources = Resources.create({ cpuNano: 2e9, memoryBytes: 1 << 30 });
  const volumes = ['shop_local', 'zebra_local'];
  const description = NodeDescription.create({ hostname: 'host1', resources, volumes });
  await store.update((tx) => tx.create('node', aReadyNode('n1', 'host1', { description })));
  for (const round of [1, 2])
    for (const spec of [stackSpec('shop', 8001, round), stackSpec('zebra', 8002, round)])
      await control.deployStack(
        DeployStackRequest.create({
          spec,
          isImageUnresolved: true,
          hiddenValues: [`${spec.name}-value`],
        }),
        root,
      );
  const loose = {
    spec: aSpec({ name: 'zebra-loose', mode: replicated(0) }),
    isImageUnresolved: true,
  };
  await control.createService(loose, root);
  await store.update((tx) => {
    for (const [name, other] of [
      ['shop', 'zebra'],
      ['zebra', 'shop'],
    ] as const) {
      const [service, stack] = [tx.serviceByName(`${name}_web`), tx.byName('stack', name)];
      if (service === undefined || stack === undefined) throw new Error(`no stack ${name}`);
      for (const task of tasksOf(service, name, other)) tx.create('task', task);
      const message = `update paused after a failure: ${name}-output, preempted by ${other}_web.1`;
      const { specVersion } = service;
      const paused = { state: UpdateState.PAUSED, specVersion, message, cause: message };
      tx.update('service', { ...service, updateStatus: UpdateStatus.create(paused) });
      tx.update('stack', { ...stack, status: StackStatus.create({ message: `${name}-output` }) });
    }
  });
  const images = [
    'registry.example/shop:1',
    'registry.example/zebra:1',
    'tessera.internal/zebra/web:1',
    'zebra-web:latest',
  ].map((name) => ImageInfo.create({ names: [name], digest: `sha256:${name}` }));
  new FakeWorker(
    work,
    'n1',
    (stream) => {
      const { kind } = stream.request;
      if (kind?.kind === 'listImages')
        stream.say({ kind: 'images', images: NodeImages.create({ images }) });
      if (kind?.kind === 'logs')
        for (const id of kind.logs.taskIds) stream.line(id, `${id.slice(0, -21)}-output`);
      if (kind?.kind === 'readUsage') {
        const series = [
          UsageSeries.create({ kind: UsageKind.TASK, id: 'zebra1', serviceId: 'zebra' }),
        ];
        stream.say({ kind: 'nodeUsage', nodeUsage: { series, isSampled: [] } });
      }
      if (kind?.kind === 'readStats') {
        const tasks = kind.readStats.taskIds.map((taskId) => TaskStats.create({ taskId }));
        stream.say({ kind: 'nodeTaskStats', nodeTaskStats: { tasks } });
      }
      stream.done();
    },
    ['exec'],
  );
  const as = async (...grants: Grant[]): Promise<CallContext> =>
    aCall((await aCaller(store, grants)).caller);
  const stored = (name: string): Service | undefined => store.view((tx) => tx.serviceByName(name));
  /** Reads, changes and writes a spec, as `tsctl` does. */
  const change = async (
    call: CallContext,
    ref: string,
    edit: (spec: ServiceSpec) => ServiceSpec,
  ) => {
    const { service } = await control.getService({ ref }, call);
    const spec = edit(service?.spec ?? aSpec());
    const request = { ref, version: service?.meta?.version ?? 0, spec, isImageUnresolved: true };
    return control.updateService(UpdateServiceRequest.create(request), call);
  };
  return { ...world, as, stored, change };
}

type World = Awaited<ReturnType<typeof twoStacks>>;

async function callEvery({ control }: World, call: CallContext, refs: Refs) {
  const read = await control.getService({ ref: 'shop_web' }, call);
  const current = { version: read.service?.meta?.version ?? 0, spec: read.service?.spec };
  const outcomes = new Map<string, Outcome>();
  for (const [name, [needed, request]] of Object.entries(everyMethod(refs, 'shop', current)))
    if (call !== root || needed !== 'admin')
      outcomes.set(
        name,
        await outcomeOf(control, name, { ...request, isImageUnresolved: true }, call),
      );
  return outcomes;
}

const methodsWith = (outcomes: ReadonlyMap<string, Outcome>, ...markers: string[]): string[] =>
  [...outcomes]
    .filter(([, one]) => markers.some((marker) => JSON.stringify(one).includes(marker)))
    .map(([name]) => name);

function idsIn({ store }: World, stack: string): Refs {
  const names = namesIn(stack);
  return store.view((tx) => ({
    stack: tx.byName('stack', stack)?.id ?? '',
    service: tx.serviceByName(names.service)?.id ?? '',
    job: tx.serviceByName(names.job)?.id ?? '',
    task: `${stack}1new`.padEnd(25, '0'),
    network: tx.byName('network', names.network)?.id ?? '',
    secret: tx.byName('secret', names.secret)?.id ?? '',
    config: tx.byName('config', names.config)?.id ?? '',
    volume: tx.byName('volume', names.volume)?.id ?? '',
  }));
}

const mapRefs = (refs: Refs, map: (ref: string) => string): Refs =>
  Object.fromEntries(Object.entries(refs).map(([key, ref]) => [key, map(ref)])) as Refs;

test('root sees the markers that the other tests look for', async (t) => {
  const outcomes = await callEvery(await twoStacks(), root, namesIn('shop'));
  const missing = (marker: string, names: string) =>
    names.split(' ').filter((name) => !methodsWith(outcomes, marker).includes(name));
  const lists =
    'listNodes listServices listTasks listStacks listNetworks listSecrets listConfigs listVolumes listImages';
  t.deepEqual(
    missing('zebra', `${lists} getNode getService getTaskStats explainPlacement watch`),
    [],
  );
  const specs =
    'getService listRevisions getTask getStack listStackRevisions getConfig listVolumes';
  t.deepEqual(missing('shop-value', `${specs} watch pauseUpdate triggerService`), []);
  t.deepEqual(
    missing('shop-output', 'getService getTask getStack explainPlacement serviceLogs watch'),
    [],
  );
});

test('no method tells a deployer of one stack anything of another', async (t) => {
  const world = await twoStacks();
  const ids = Object.values(idsIn(world, 'zebra'));
  const outcomes = await callEvery(
    world,
    await world.as(aGrant(DEPLOYER, 'shop', true)),
    namesIn('shop'),
  );
  t.deepEqual(methodsWith(outcomes, 'zebra', ...ids.map((id) => id.slice(0, 12))), []);
  t.deepEqual(methodsWith(outcomes, '"THROWN"', '"INTERNAL"'), []);
  t.true(methodsWith(outcomes, 'shop-value').includes('getStack'));
  t.true(methodsWith(outcomes, 'shop:1').includes('listImages'));
});

for (const by of ['name', 'id', 'prefix'] as const)
  test(`objects of another stack are not found by ${by}, exactly like those that do not exist`, async (t) => {
    const answers = async (disguise: (ref: string) => string) => {
      const world = await twoStacks();
      const given = by === 'name' ? namesIn('zebra') : idsIn(world, 'zebra');
      const refs = mapRefs(given, (ref) => disguise(by === 'prefix' ? ref.slice(0, 8) : ref));
      const others = () =>
        world.store.view((tx) =>
          (['service', 'network', 'secret', 'config', 'volume', 'stack'] as const)
            .flatMap((table) => [...tx.list(table)])
            .filter((one) => ('name' in one ? one.name : one.spec?.name)?.startsWith('zebra')),
        );
      const before = others();
      const outcomes = await callEvery(world, await world.as(aGrant(DEPLOYER, 'shop', true)), refs);
      t.deepEqual(others(), before);
      const longestFirst = Object.values(refs).toSorted((a, b) => b.length - a.length);
      const plain = (text: string) =>
        longestFirst.reduce((all, ref) => all.replaceAll(ref, 'REF'), text);
      return [...outcomes].map(([name, { error }]) =>
        // Refusals name the caller, which differs.
        plain(`${name} ${JSON.stringify(error)}`).replace(/caller-\w+/, ''),
      );
    };
    const found = await answers((ref) => ref);
    t.deepEqual(found, await answers((ref) => `qq${ref.slice(2)}`));
    t.true(found.filter((line) => line.includes('REF not found')).length > 20);
  });

for (const pattern of ['shop', ''])
  test(`viewers and operators of '${pattern}' see no values, and viewers no output`, async (t) => {
    for (const role of [VIEWER, OPERATOR]) {
      const world = await twoStacks();
      const outcomes = await callEvery(
        world,
        await world.as(aGrant(role, pattern)),
        namesIn('shop'),
      );
      t.deepEqual(methodsWith(outcomes, '-value', '"THROWN"', '"INTERNAL"'), []);
      t.is(methodsWith(outcomes, '-output').length === 0, role === VIEWER);
      t.is(methodsWith(outcomes, 'zebra').length === 0, pattern !== '');
      t.regex(outcomes.get('getService')?.sent ?? '', /KEY=<redacted/);
    }
  });

test('a user without a role can only ask about its own access', async (t) => {
  const { as, control } = await twoStacks();
  const call = await as();
  const all = everyMethod(namesIn('shop'), 'shop', { version: 1, spec: aSpec() });
  t.deepEqual(Object.keys(all).toSorted(), Object.keys(ControlService).toSorted());
  for (const [name, [needed, request]] of Object.entries(all)) {
    const { error } = await outcomeOf(control, name, request, call);
    t.is(error?.message.includes('has no role') === true, needed !== 'anyone', name);
  }
});

test('an operator scales and restarts the real spec, and changes nothing else', async (t) => {
  const { as, change, stored, control } = await twoStacks();
  const call = await as(aGrant(OPERATOR, 'shop'));
  const before = stored('shop_web')?.spec ?? aSpec();
  const restarted = (spec: ServiceSpec) => ({
    ...spec,
    task: spec.task && { ...spec.task, forceUpdate: 1 },
  });
  await change(call, 'shop_web', (spec) => ({ ...spec, mode: replicated(0) }));
  await change(call, 'shop_web', restarted);
  t.deepEqual(stored('shop_web')?.spec, restarted({ ...before, mode: replicated(0) }));

  const needsDeployer =
    /^PERMISSION_DENIED: .*'update service' needs the role deployer for stack shop/;
  const relabel = (spec: ServiceSpec) => ({ ...spec, labels: { ...spec.labels, a: 'b' } });
  t.regex(await refusal(change(call, 'shop_web', relabel)), needsDeployer);
  t.regex(await refusal(change(call, 'shop_web', () => before)), needsDeployer, 'a right guess');
  const rollback = UpdateServiceRequest.create({ ref: 'shop_web', rollback: true });
  t.regex(await refusal(control.updateService(rollback, call)), needsDeployer);
});

test('what a viewer has read cannot be written back, not even by root', async (t) => {
  const { as, change, control } = await twoStacks();
  const viewer = await as(aGrant(VIEWER));
  const { service } = await control.getService({ ref: 'shop_web' }, viewer);
  const { spec: stack = StackSpec.create() } = await control.getStack(
    { ref: 'shop', revision: 0, isPrevious: false },
    viewer,
  );
  const { config } = await control.getConfig({ ref: 'shop_conf' }, viewer);
  const { volume } = await control.getVolume({ ref: 'shop_share' }, viewer);
  const deploy = (part: Partial<StackSpec>) =>
    control.deployStack(
      DeployStackRequest.create({ spec: StackSpec.create({ name: 'shop', ...part }) }),
      root,
    );
  for (const write of [
    () => change(root, 'shop_web', (spec) => service?.spec ?? spec),
    () => control.rotateConfig({ ref: 'shop_conf', data: config?.data ?? Buffer.from('') }, root),
    () => control.createVolume({ spec: volume?.spec && { ...volume.spec, name: 'copy' } }, root),
    () => deploy({ services: stack.services }),
    () => deploy({ configs: stack.configs }),
    () => deploy({ chart: stack.chart }),
    () => control.rotateConfig({ ref: 'shop_conf', data: Buffer.from(`${redactedText}\n`) }, root),
    () =>
      control.rotateSecret(
        { ref: namesIn('shop').secret, data: Buffer.from(`a=${redactedText};`) },
        root,
      ),
    () =>
      change(root, 'shop_web', (spec) => ({
        ...spec,
        labels: { ...spec.labels, a: `${redactedText}!` },
      })),
    () =>
      change(root, 'shop_web', (spec) => ({
        ...spec,
        task: TaskSpec.create({
          containers: [ContainerSpec.create({ image: 'a', args: redactedText.split(' ') })],
        }),
      })),
  ])
    t.regex(await refusal(write()), new RegExp(`^INVALID_SPEC: .*${redactedText}`));
});

test('each stack has its own role, and a refusal names the one that would do', async (t) => {
  const { as, control } = await twoStacks();
  const call = await as(aGrant(DEPLOYER, 'sh*'), aGrant(VIEWER, 'zebra'));
  const { sent } = await outcomeOf(control, 'listServices', {}, call);
  t.deepEqual(
    ['shop-value', 'zebra_web', 'zebra-value', 'zebra-loose'].map((marker) =>
      sent.includes(marker),
    ),
    [true, true, false, false],
  );
  const needs = async (name: string, request: object) =>
    /needs the role (.*?);/.exec(
      (await outcomeOf(control, name, request, call)).error?.message ?? '',
    )?.[1];
  t.is(await needs('serviceLogs', { ref: 'zebra_web' }), 'operator for stack zebra');
  t.is(await needs('removeStack', { ref: 'zebra' }), 'deployer for stack zebra');
  t.is(await needs('pruneImages', {}), 'deployer for the whole cluster');
  t.is(await needs('getJoinTokens', {}), 'admin');
  const canI = async (stack: string) =>
    (await control.canI({ verb: 'logs', resource: 'service', stack }, call)).permissions[0]
      ?.isAllowed;
  t.deepEqual([await canI('shop'), await canI('zebra'), await canI('')], [true, false, false]);
});

test('refusals for a deployer of one stack say what would work', async (t) => {
  const { as, control } = await twoStacks();
  const call = await as(aGrant(DEPLOYER, 'shop'));
  const data = Buffer.from('x');
  const errorOf = async (method: string, request: object, caller = call) =>
    (await outcomeOf(control, method, { data, isImageUnresolved: true, ...request }, caller)).error
      ?.message ?? '';
  for (const type of ['Secret', 'Config', 'Volume', 'Network', 'Service']) {
    const spec = type === 'Service' ? aSpec({ name: 'shop_x' }) : { name: 'shop_x' };
    t.regex(
      await errorOf(`create${type}`, { spec }),
      /: add --label com.docker.stack.namespace=shop$/,
    );
  }
  const bridged = aSpec({ name: 'shop_x', labels: inStack('shop') });
  t.regex(await errorOf('createService', { spec: bridged }), /--network none/);
  const labels = { ...inStack('zebra'), 'tessera.io/shared-with': 'shop' };
  t.is(await errorOf('createSecret', { spec: { name: 'common', labels } }, root), '');
  for (const method of ['removeSecret', 'rotateSecret']) {
    const message = await errorOf(method, { ref: 'common' });
    t.regex(message, /secret common is not in your stacks, which may only use it/);
    t.notRegex(message, /zebra/);
    t.regex(await errorOf(method, { ref: namesIn('zebra').secret }), /not found/);
  }
  const { volumes } = stackSpec('zebra', 8_002, 1);
  const spec = StackSpec.create({ name: 'shop', volumes: volumes.slice(0, 1) });
  t.regex(
    await errorOf('deployStack', { spec }),
    /choose another name, or .*shared-with=shop .* external/,
  );
});

test('conflicts with hidden objects are refused without naming them', async (t) => {
  const { as, change, control, stored } = await twoStacks();
  const call = await as(aGrant(DEPLOYER, 'shop', true));
  const labels = inStack('shop');
  const create = (method: string, spec: object) =>
    outcomeOf(control, method, { spec, data: Buffer.from('x'), isImageUnresolved: true }, call);
  await create('createNetwork', { name: 'shop_open', labels });
  await create('createSecret', { name: 'shop_open', labels });
  await create('createVolume', { name: 'shop_open', labels });
  const container = ContainerSpec.create({
    image: 'busybox',
    secrets: [{ source: 'shop_open', name: '', target: '', uid: 0, gid: 0, env: '' }],
    mounts: [Mount.create({ kind: MountKind.CLUSTER, source: 'shop_open', target: '/open' })],
  });
  const networks = [{ network: 'shop_open', aliases: [], addresses: [], isIsolated: false }];
  const task = TaskSpec.create({ containers: [container], networks });
  await change(root, 'zebra-loose', (spec) => ({ ...spec, task }));
  const { endpoint } = stored('zebra_web')?.spec ?? {};
  const subnets = [{ subnet: '10.2.0.0/24', gateway: '', ipRange: '' }];
  const outcomes = [
    await create('createService', aSpec({ name: 'shop_new', labels, endpoint })),
    await create('createNetwork', { name: 'shop_new', labels, subnets }),
    await outcomeOf(control, 'removeNetwork', { ref: 'shop_open' }, call),
    await outcomeOf(control, 'removeSecret', { ref: 'shop_open' }, call),
    await outcomeOf(control, 'removeVolume', { ref: 'shop_open' }, call),
  ];
  for (const { error } of outcomes) {
    t.is(error?.code, 'FAILED_PRECONDITION', error?.message);
    t.regex(error?.message ?? '', /<hidden>/);
    t.notRegex(JSON.stringify(error), /zebra|[0-9a-z]{25}.*[0-9a-z]{25}/);
  }
});

test('a service keeps what an admin has given it from outside its stack', async (t) => {
  const { as, change, control, stored } = await twoStacks();
  const networks = [{ network: 'zebra_net', aliases: [], addresses: [], isIsolated: false }];
  await change(root, 'shop_web', (spec) => ({
    ...spec,
    allowFrom: ['zebra_web'],
    task: spec.task && { ...spec.task, networks },
  }));
  const before = stored('shop_web')?.spec ?? aSpec();
  const call = await as(aGrant(DEPLOYER, 'shop'));
  await change(call, 'shop_web', (spec) => ({ ...spec, mode: replicated(0) }));
  t.deepEqual(stored('shop_web')?.spec, { ...before, mode: replicated(0) });
  const { serviceIds } = await control.getNetwork({ ref: 'zebra_net' }, call);
  t.deepEqual(serviceIds, [stored('shop_web')?.id]);
  t.regex(
    await refusal(control.removeNetwork({ ref: 'zebra_net' }, call)),
    /^PERMISSION_DENIED: .* only use it/,
  );
});

test('plans and explanations count the tasks of other stacks, but do not name them', async (t) => {
  const { as, control, store, stored } = await twoStacks();
  const call = await as(aGrant(DEPLOYER, 'shop', true));
  const containers = [ContainerSpec.create({ image: 'busybox' })];
  const task = (priority: number) =>
    TaskSpec.create({ containers, resources: oneCpu, placement: Placement.create({ priority }) });
  const plan = async (priority: number, by: CallContext) => {
    const services = [aSpec({ name: 'shop_big', task: task(priority), mode: replicated(2) })];
    const spec = StackSpec.create({ name: 'shop', services });
    const deployStack = DeployStackRequest.create({ spec, isImageUnresolved: true });
    const change = { request: { kind: 'deployStack', deployStack } } as const;
    return JSON.stringify(await control.planChanges({ change, isKept: false }, by));
  };
  t.regex(await plan(5, root), /1 task of zebra_web is preempted for shop_big/);
  t.regex(await plan(5, call), /1 task of <hidden> is preempted for shop_big/);
  t.notRegex(await plan(5, call), /zebra/);

  const spec = aSpec({ name: 'shop_big', labels: inStack('shop'), task: task(0) });
  await control.createService(CreateServiceRequest.create({ spec, isImageUnresolved: true }), call);
  const status = TaskStatus.create({ state: TaskState.PENDING });
  const pending = {
    serviceId: stored('shop_big')?.id ?? '',
    slot: 1,
    desiredState: TaskState.RUNNING,
  };
  await store.update((tx) =>
    tx.create('task', Task.create({ ...pending, id: 'p', spec: task(0), status })),
  );
  const why = JSON.stringify(await control.explainPlacement({ ref: 'shop_big' }, call));
  t.regex(why, /Insufficient cpu/);
  t.notRegex(why, /zebra/);
});

test('a watch sees a service that leaves its stacks as removed, and nothing of it afterwards', async (t) => {
  const { as, change, control } = await twoStacks();
  const call = await as(aGrant(VIEWER, 'shop'));
  const watch = control
    .watch(WatchRequest.create({ isDetailed: true }), call)
    [Symbol.asyncIterator]();
  t.teardown(() => void watch.return?.());
  t.notRegex(JSON.stringify(await watch.next()), /zebra|-value|-output/);
  const moveTo = (stack: string) =>
    change(root, 'shop_job', (spec) => ({ ...spec, labels: { [stackLabel]: stack } }));
  for (const stack of ['zebra', 'zebra2', 'shop']) await moveTo(stack);
  const messages = [await watch.next(), await watch.next()];
  t.like(messages, [{ value: { events: [{ kind: 2 }] } }, { value: { events: [{ kind: 0 }] } }]);
  t.notRegex(JSON.stringify(messages[0]), /zebra/);
});

test('streams end when a role is taken away or the user is removed, and not when one is added', async (t) => {
  const { control, store } = await twoStacks();
  const { caller, userId } = await aCaller(store, [aGrant(ADMIN, '', true)]);
  const setGrants = (...grants: Grant[]) =>
    store.update((tx) => {
      const user = tx.get('user', userId);
      if (user !== undefined) tx.update('user', { ...user, grants });
    });
  const open = async () => {
    const watch = control.watch(WatchRequest.create(), aCall(caller))[Symbol.asyncIterator]();
    await watch.next();
    return { next: refusal(watch.next()) };
  };
  const asAdmin = await open();
  await setGrants(aGrant(DEPLOYER, 'shop'));
  t.regex(await asAdmin.next, /^PERMISSION_DENIED: user \S+ has lost a role/);

  const asDeployer = await open();
  // An upload that waits for its client.
  const silent = {
    [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => undefined) }),
  };
  const upload = refusal(Array.fromAsync(control.loadImage(silent, aCall(caller))));
  await setGrants(aGrant(DEPLOYER, 's*'), aGrant(VIEWER));
  await store.update((tx) => tx.remove('user', userId));
  t.regex(await asDeployer.next, /^UNAUTHENTICATED/);
  t.regex(await upload, /^UNAUTHENTICATED/);
  t.regex(await refusal(control.listServices({ afterId: '' }, aCall(caller))), /^UNAUTHENTICATED/);
});

test('a stream ends when its token expires, and one token has a limited number', async (t) => {
  const due: (() => void)[] = [];
  const base = manualClock();
  const after = (delayMs: number, run: () => void) => {
    if (delayMs === 1_000) due.push(run);
    return delayMs === 0 ? base.after(0, run) : { cancel: () => undefined };
  };
  const { control, store } = await makeTestControl({ clock: { ...base, after } });
  const { caller } = await aCaller(store, [aGrant(VIEWER)], { kind: 'token', expiresAtMs: 1_000 });
  const open = () => control.watch(WatchRequest.create(), aCall(caller))[Symbol.asyncIterator]();
  const watches = Array.from({ length: streamsMax }, open);
  await Promise.all(watches.map((watch) => watch.next()));
  t.regex(await refusal(open().next()), /^LIMIT_EXCEEDED/);
  const ends = watches.map((watch) => refusal(watch.next()));
  base.at = 1_000;
  for (const run of due) run();
  t.true((await Promise.all(ends)).every((end) => end.startsWith('UNAUTHENTICATED')));
});
