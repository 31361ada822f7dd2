/** CloneStack through the control API. No node copies data here: the tests end the operations of volumes. */
import test from 'ava';
import * as proto from '#proto';
import { Role, StackRunState, TaskState, VolumeOperationKind } from '#proto';
import type { CloneStackResponse, ServiceSpec, Volume } from '#proto';
import { endOperation, failOperation } from '#manager/volumes/plan-operation';
import { storeVersion } from '#manager/store/stored-versions';
import { aGrant } from '../../../_support/callers.ts';
import { refusal } from '../../../_support/control.ts';
import { convert, object, service, workload } from '../../../_support/manifests.ts';
import { StackWorld, stackService } from '../../../_support/stack-world.ts';
import {
  BIND,
  CLUSTER,
  TwoStacks,
  VOLUME,
  aStackService,
  aWholeStack,
  labelsOf,
  mounting,
  on,
  privileged,
  reading,
  root,
} from '../../../_support/two-stacks.ts';
import type { Shape } from '../../../_support/two-stacks.ts';

const request = { ref: 'a', name: 'c' };
const routed = (host: string): Shape => ({
  service: { routes: [proto.Route.create({ host, targetPort: 80 })] },
});
const volumeOf = ({ store }: Pick<TwoStacks, 'store'>, name: string): Volume | undefined =>
  store.view((tx) => tx.byName('volume', name));

async function withStack(...services: readonly ServiceSpec[]): Promise<TwoStacks> {
  const world = await TwoStacks.make();
  await world.deployed(root, ...services);
  await world.place('a_data');
  return world;
}

test('a clone has what runs now, and the same name twice is refused', async (t) => {
  const shapes = [on('a_net'), reading('secrets', 'a_key')];
  const world = await withStack(aStackService('a_web', ...shapes));
  const registryAuth = proto.RegistryAuth.create({ username: 'ann', password: 'pw' });
  await world.update(root, 'a_web', ...shapes, { container: { image: 'app:2', registryAuth } });
  await world.must(root, 'rotateSecret', { ref: 'a_key', data: Buffer.from('rotated') });
  const imageDigests = [proto.ImageDigest.create({ image: 'app:2', digest: 'sha256:1' })];
  await world.store.update((tx) =>
    tx.update('service', { ...world.service('a_web'), imageDigests }),
  );
  t.is(await world.ask(root, 'cloneStack', request), 'accepted');
  const key = world.store.view((tx) => tx.byName('secret', 'c_key'));
  t.is(Buffer.from(key?.data ?? []).toString(), 'rotated');
  t.like(world.service('c_web'), {
    imageDigests,
    isStopped: true,
    spec: {
      task: { containers: [{ image: 'app:2', registryAuth, secrets: [{ source: key?.id }] }] },
    },
  });
  t.like(volumeOf(world, 'c_data')?.operation, {
    kind: VolumeOperationKind.CLONE,
    sourceId: volumeOf(world, 'a_data')?.id,
  });
  t.regex(await world.ask(root, 'cloneStack', request), /^ALREADY_EXISTS: stack c already/);
});

test('what both stacks would write to is refused, unless it is shared', async (t) => {
  const world = await TwoStacks.make();
  const options = { type: 'nfs', o: 'addr=127.0.0.1', device: ':/x' };
  await world.must(root, 'createVolume', {
    spec: proto.VolumeSpec.create({ name: 'nfs', options }),
  });
  await world.deployed(
    root,
    aStackService('a_bind', mounting(BIND, '/srv')),
    aStackService('a_reader', mounting(BIND, '/etc', { isReadOnly: true })),
    aStackService('a_nfs', mounting(CLUSTER, 'nfs')),
    aStackService('a_host', on('host')),
  );
  const outcome = await world.ask(root, 'cloneStack', request);
  const shared = ['/srv', 'host', 'nfs'];
  t.deepEqual(outcome.match(/(?<=--share )\S+/g)?.toSorted(), shared);
  t.regex(
    await world.ask(root, 'cloneStack', { ...request, shared: [...shared, 'a_data'] }),
    /^INVALID_ARGUMENT: --share "a_data"/,
  );
  t.is(await world.ask(root, 'cloneStack', { ...request, shared }), 'accepted');
});

test('the same files under the new name keep the clone apart, with its data', async (t) => {
  const ports = [proto.PortConfig.create({ targetPort: 80, publishedPort: 8080 })];
  const files = (name: string): proto.StackSpec => ({
    ...aWholeStack(name, [
      aStackService(`${name}_web`, on('b_net', { aliases: ['web'] }), mounting(CLUSTER, 'b_data'), {
        service: { endpoint: proto.EndpointSpec.create({ ports }) },
      }),
      aStackService(`${name}_db`, on('fixed'), mounting(CLUSTER, 'pg'), routed('a.example.com')),
    ]),
    volumes: [proto.VolumeSpec.create({ name: 'pg' })],
    networks: [
      proto.NetworkSpec.create({
        name: 'fixed',
        subnets: [proto.SubnetConfig.create({ subnet: '10.77.0.0/24' })],
      }),
    ],
  });
  const world = await TwoStacks.make();
  await world.must(root, 'deployStack', { spec: files('a') });
  t.regex(await world.ask(root, 'cloneStack', request), /deployment of stack a is in progress/);
  await world.finish('a');
  for (const name of ['pg', 'b_data']) await world.place(name);
  await world.must(root, 'cloneStack', request);
  t.regex(await world.ask(root, 'deployStack', { spec: files('c') }), /is still being cloned/);
  await world.store.update((tx) => {
    for (const volume of tx.list('volume')) tx.update('volume', endOperation(volume));
  });
  await world.finish('c');
  await world.must(root, 'cloneStack', { ref: 'c', name: 'd' });
  await world.store.update((tx) => {
    for (const volume of tx.list('volume')) tx.update('volume', endOperation(volume));
  });
  for (const [name, host] of [
    ['c', 'c.a.example.com'],
    ['d', 'd.c.a.example.com'],
  ] as const) {
    const { id } = volumeOf(world, `${name}_pg`) ?? {};
    await world.must(root, 'deployStack', { spec: files(name) });
    t.is(volumeOf(world, `${name}_pg`)?.id, id);
    const network = world.store.view((tx) => tx.byName('network', `${name}_b_net`))?.id;
    t.like(world.service(`${name}_web`).spec?.task, {
      networks: [{ network }],
      containers: [{ mounts: [{ source: `${name}_b_data` }] }],
    });
    t.deepEqual(world.service(`${name}_web`).spec?.endpoint?.ports, []);
    t.like(world.service(`${name}_db`).spec, {
      routes: [{ host }],
      task: { containers: [{ mounts: [{ source: `${name}_pg` }] }] },
    });
  }
});

test('a clone takes over no volume, secret or slot that exists', async (t) => {
  const world = await withStack(
    aStackService('a_web', mounting(VOLUME, 'a_cache')),
    aStackService('a_kv', mounting(CLUSTER, 'a_kv-{{.Task.Slot}}')),
  );
  for (const name of ['c_cache', 'd_kv-7'])
    await world.must(root, 'createVolume', { spec: proto.VolumeSpec.create({ name }) });
  const spec = proto.SecretSpec.create({ name: 'e_key', labels: labelsOf('e') });
  await world.must(root, 'createSecret', { spec, data: Buffer.from('mine') });
  const clone = (name: string) => world.ask(root, 'cloneStack', { ref: 'a', name });
  t.regex(await clone('c'), /^ALREADY_EXISTS: volume c_cache/);
  t.regex(await clone('d'), /^ALREADY_EXISTS: d_kv would mount/);
  t.regex(await clone('e'), /^ALREADY_EXISTS: secret e_key/);
});

/** A StatefulSet with a claim, a policy and a Service, which names the namespace b too. */
function manifests(stack: string, namespace: string): proto.StackSpec {
  const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'] } };
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const containers = [{ name: 'db', image: 'db:1', args: ['db.a.svc', 'x.b.svc'], volumeMounts }];
  const spec = { serviceName: 'db', volumeClaimTemplates: [claim] };
  const policy = { podSelector: {}, ingress: [{ from: [{ podSelector: {} }] }] };
  const objects = [
    workload('db', { kind: 'StatefulSet', spec, pod: { containers } }),
    service('db', { ports: [{ port: 5432 }] }),
    object('NetworkPolicy', 'own', { spec: policy }),
  ];
  const existing = { secrets: [], configs: [], volumes: [], namespaces: ['a', 'b'] };
  return { ...convert(objects, { stack, namespace, existing }).spec, namespace };
}

async function withManifests(): Promise<TwoStacks> {
  const world = await TwoStacks.make();
  for (const namespace of ['a', 'b']) {
    const [name, labels] = [`${namespace}_namespace`, labelsOf(namespace)];
    const spec = proto.NetworkSpec.create({ name, namespace, labels, isInternal: true });
    await world.must(root, 'createNetwork', { spec });
  }
  await world.must(root, 'deployStack', { spec: manifests('a', 'a') });
  await world.finish('a');
  await world.store.update((tx) => {
    const labels = { ...labelsOf('a'), 'io.kubernetes.namespace': 'a' };
    const spec = proto.VolumeSpec.create({ name: 'a_data-db-0', labels });
    if (tx.byName('volume', spec.name) === undefined)
      tx.create('volume', proto.Volume.create({ id: 'claim', spec }));
  });
  await world.place('a_data-db-0');
  return world;
}

const networksOf = (world: TwoStacks, name: string) =>
  world
    .service(name)
    .spec?.task?.networks.map((one) => world.store.view((tx) => tx.get('network', one.network)));

test('a clone of Kubernetes manifests has a namespace of its own, also after a deployment', async (t) => {
  const world = await withManifests();
  const requireApart = (): void => {
    const { spec } = world.service('c_db');
    t.is(networksOf(world, 'c_db')?.length, 1);
    t.like(networksOf(world, 'c_db'), [
      { spec: { name: 'c_namespace', namespace: 'c', isInternal: true }, formerNamespaces: ['a'] },
    ]);
    t.like(spec, {
      endpoint: { dnsNames: [{ name: 'db' }] },
      task: { containers: [{ mounts: [{ source: 'c_data-db-{{.Task.Index}}' }] }] },
    });
    t.regex(JSON.stringify(spec?.networkPolicies), /io.kubernetes.namespace"[^}]*\["c"\]/);
    for (const one of [spec, volumeOf(world, 'c_data-db-0')?.spec])
      t.is(one?.labels['io.kubernetes.namespace'], 'c');
  };
  const { warnings } = (await world.must(root, 'cloneStack', request)) as CloneStackResponse;
  t.regex(warnings.join(), /--share b_namespace/);
  requireApart();
  t.is(volumeOf(world, 'c_data-db-0')?.operation?.sourceId, volumeOf(world, 'a_data-db-0')?.id);
  await world.store.update((tx) => {
    for (const volume of tx.list('volume')) tx.update('volume', endOperation(volume));
  });
  for (const namespace of ['c', 'a']) {
    await world.finish('c');
    await world.must(root, 'deployStack', { spec: manifests('c', namespace) });
    requireApart();
  }
});

test("a clone joins other namespaces when asked, and never the original's or one that is in use", async (t) => {
  const world = await withManifests();
  const clone = (more: object) => world.ask(root, 'cloneStack', { ...request, ...more });
  t.regex(await clone({ shared: ['a_namespace'] }), /^INVALID_ARGUMENT: --share "a_namespace"/);
  t.regex(await clone({ name: 'C_1' }), /invalid namespace/);
  const labels = { 'io.kubernetes.namespace': 'd' };
  await world.must(root, 'createVolume', { spec: proto.VolumeSpec.create({ name: 'x', labels }) });
  t.regex(await clone({ name: 'd' }), /^ALREADY_EXISTS: namespace d/);
  t.is(await clone({ shared: ['b_namespace'] }), 'accepted');
  t.deepEqual(
    networksOf(world, 'c_db')?.map((one) => one?.spec?.name),
    ['c_namespace', 'b_namespace'],
  );
  t.is(world.service('c_db').spec?.endpoint?.dnsNames.length, 1);
});

test('secrets are not cloned for a caller who may not read them', async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(root, aStackService('a_web', on('a_net'), reading('secrets', 'a_key')));
  const reader = await world.caller(aGrant(Role.OPERATOR, 'a'), aGrant(Role.DEPLOYER, 'c'));
  t.regex(await world.ask(reader, 'cloneStack', request), /^PERMISSION_DENIED/);
});

test('routes never take a host that is served', async (t) => {
  const world = await withStack(
    aStackService('a_web', on('a_net'), routed('example.com')),
    aStackService('a_any', on('a_net'), routed('*.example.com')),
  );
  const clone = (hosts: object) => world.ask(root, 'cloneStack', { ...request, hosts });
  t.regex(await clone({}), /already serves c\.example\.com: .* --route 'example\.com=HOST'/);
  t.regex(await clone({ 'example.com': 'example.com' }), /^ALREADY_EXISTS/);
  t.regex(await clone({ 'other.com': 'x.com' }), /has no route for "other\.com"/);
  t.regex(await clone({ 'example.com': 'not a host' }), /^INVALID_SPEC/);
  t.is(await clone({ 'example.com': 'example.org' }), 'accepted');
  t.is(world.service('c_any').spec?.routes[0]?.host, '*.c.example.com');
});

test("each slot's volume is cloned, and those of one task go to a node that has room for all", async (t) => {
  const sources = ['kv-{{.Task.Slot}}', '{{.Service.Name}}-log-{{.Task.Index}}'];
  const mounts = sources.map((source, at) =>
    proto.Mount.create({ kind: CLUSTER, source, target: `/${at}` }),
  );
  const world = await withStack(aStackService('a_kv', { container: { mounts } }));
  const disk = { sizeBytes: 2 ** 30, filesystem: 'btrfs' };
  const withRoom = (room: Readonly<Record<string, number>>) =>
    world.store.update((tx) => {
      for (const node of tx.list('node')) {
        const copies = [...tx.list('volume')]
          .filter(({ nodeId }) => nodeId === node.id)
          .map(({ id: volumeId, disk: own }) =>
            proto.HeldCopy.create({ volumeId, epoch: 1, phase: proto.CopyPhase.OPEN, disk: own }),
          );
        const freeBytes = (room[node.id] ?? 0) * 2 ** 30;
        const volumeReport = proto.VolumeReport.create({
          filesystems: ['btrfs'],
          freeBytes,
          copies,
        });
        const description = proto.NodeDescription.create({ ...node.description, volumeReport });
        tx.update('node', { ...node, description });
      }
    });
  await world.store.update((tx) => {
    for (const name of ['kv-2', 'a_kv-log-1']) {
      const storage = proto.VolumeStorage.create(disk);
      const spec = proto.VolumeSpec.create({ name, labels: labelsOf('a'), storage });
      const place = { nodeId: 'w1', epoch: 1, isAutomatic: true, disk };
      tx.create('volume', proto.Volume.create({ id: name, spec, ...place }));
    }
  });
  await withRoom({ w1: 1.5, m1: 1.5 });
  t.regex(await world.ask(root, 'cloneStack', request), /no node can take .* needs 2GiB/);
  await withRoom({ w1: 1.5, m1: 2 });
  const { volumes } = (await world.must(root, 'cloneStack', request)) as CloneStackResponse;
  t.deepEqual(volumes.map(({ spec, nodeId }) => `${spec?.name} ${nodeId}`).toSorted(), [
    'c_data w1',
    'c_kv-2 m1',
    'c_kv-log-1 m1',
  ]);
  t.true(volumeOf(world, 'c_kv-2')?.isAutomatic);
  t.is(new Set(volumes.map(({ operation }) => operation?.id)).size, 1);
});

test('the caller needs the role deployer on both stacks, and is confined as in a deployment', async (t) => {
  const world = await withStack(aStackService('a_web', on('a_net'), mounting(CLUSTER, 'a_data')));
  const reader = await world.caller(aGrant(Role.OPERATOR, 'a'), aGrant(Role.DEPLOYER, 'c'));
  const both = await world.caller(aGrant(Role.DEPLOYER, 'a'), aGrant(Role.DEPLOYER, 'c*'));
  t.regex(await world.ask(world.ann, 'cloneStack', request), /^PERMISSION_DENIED/);
  t.regex(await world.ask(reader, 'cloneStack', request), /^PERMISSION_DENIED/);
  t.is(await world.ask(both, 'cloneStack', request), 'accepted');
  const second = { ref: 'a', name: 'c2' };
  await world.update(root, 'a_web', privileged);
  t.regex(await world.ask(both, 'cloneStack', second), /needs the host permission/);
  await world.place('b_data');
  await world.update(root, 'a_web', mounting(CLUSTER, 'b_data'));
  t.regex(await world.ask(both, 'cloneStack', second), /^PERMISSION_DENIED: .*volume b_data/);
});

/** With the stack shop running, and its clone waiting for the data. */
async function cloning() {
  const world = await StackWorld.make();
  await world.write((tx) => {
    for (const node of tx.list('node')) {
      const description = proto.NodeDescription.create({ ...node.description, storeVersion });
      tx.update('node', { ...node, description });
    }
  });
  world.agents.fate = ({ serviceName }) =>
    /migrate|seed/.test(serviceName) ? { afterMs: 100, state: TaskState.COMPLETE } : undefined;
  const schedule = proto.JobSchedule.create({ cron: '* * * * *' });
  const restart = proto.RestartPolicy.create({ condition: proto.RestartCondition.ON_FAILURE });
  const condition = proto.DependencyCondition.COMPLETED;
  const dependsOn = [proto.ServiceDependency.create({ service: 'shop_migrate', condition })];
  await world.deploy(
    [
      stackService('shop_migrate', { isJob: true }),
      stackService('shop_cron', {
        isJob: true,
        spec: { job: proto.JobConfig.create({ schedule }) },
      }),
      aStackService('shop_seed', { task: { restart } }),
      aStackService('shop_db', mounting(CLUSTER, 'shop_data'), { service: { dependsOn } }),
    ],
    { volumes: [proto.VolumeSpec.create({ name: 'shop_data' })] },
  );
  await world.settled();
  const change = (name: string, next: (volume: Volume) => Volume) =>
    world.write((tx) => {
      const volume = tx.byName('volume', name);
      if (volume !== undefined) tx.update('volume', next(volume));
    });
  await change('shop_data', (volume) => ({ ...volume, isFresh: false }));
  const created = world.createdTasks();
  await world.ask('cloneStack', proto.CloneStackRequest.create({ ref: 'shop', name: 'staging' }));
  const stack = (name: string) => world.store.view((tx) => tx.byName('stack', name));
  return {
    world,
    change,
    stack,
    tasks: () => created.filter((one) => one.startsWith('staging')),
    pass: (ms: number) => world.clock.advance(ms),
    until: (state: StackRunState) =>
      world.clock.until(() => stack('staging')?.runStatus?.state === state, 60_000, 'the state'),
  };
}

test('a clone starts after a copy of any length, and runs no job', async (t) => {
  const { change, stack, tasks, pass, until } = await cloning();
  await pass(15 * 60_000);
  t.deepEqual(tasks(), []);
  await change('staging_data', endOperation);
  await until(StackRunState.STARTED);
  await pass(120_000);
  t.like(stack('staging'), {
    status: { state: proto.StackState.DEPLOYED },
    runStatus: { failedService: '' },
  });
  t.deepEqual(tasks(), ['staging_db app:1']);
});

test('a clone without its data stays stopped, and its removal frees the name', async (t) => {
  const { world, change, stack, tasks, until } = await cloning();
  await change('staging_data', (volume) => failOperation(volume, 'the disk is full', 1));
  await until(StackRunState.STOPPED);
  t.deepEqual(tasks(), []);
  await world.remove({ ref: 'staging', removesVolumes: true });
  await world.clock.until(() => stack('staging') === undefined, 60_000, 'it is removed');
  t.deepEqual(world.images()['shop_db'], ['app:1']);
  const again = proto.CloneStackRequest.create({ ref: 'shop', name: 'staging' });
  t.is(await refusal(world.ask('cloneStack', again)), 'accepted');
});

test("the original's data outlasts its removal until the clone has it", async (t) => {
  const { world, change, stack, pass, until } = await cloning();
  await world.remove({ removesVolumes: true });
  await pass(60_000);
  t.like(volumeOf(world, 'shop_data'), { isRemoving: false });
  await change('staging_data', endOperation);
  await until(StackRunState.STARTED);
  t.is(stack('shop'), undefined);
  t.is(volumeOf(world, 'shop_data'), undefined);
  t.deepEqual(world.images(), { staging_db: ['app:1'] });
});
