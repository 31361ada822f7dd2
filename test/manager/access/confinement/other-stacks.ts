import test from 'ava';
import type { ExecutionContext } from 'ava';
import {
  AttachContainer,
  CopyPhase,
  DeployStackRequest,
  DnsConfig,
  DnsName,
  EndpointSpec,
  ExecProcess,
  ExecStart,
  HeldCopy,
  VolumeReport,
  HeldImages,
  LoadImageHeader,
  NetworkAllocation,
  NetworkSpec,
  ReadFiles,
  RegistryAuth,
  RestoreVolumeHeader,
  Role,
  SecretSpec,
  ServiceDependency,
  SubnetConfig,
  UpdateState,
  UpdateStatus,
  VolumeBackupPolicy,
  VolumeSpec,
  FileReference,
  WriteFiles,
} from '#proto';
import type { PlanChangesResponse } from '#proto';
import type { ControlHandlers } from '#manager/api/options';
import { ReportedImages } from '#manager/images/reported-images';
import { aGrant } from '../../../_support/callers.ts';
import { refusal } from '../../../_support/control.ts';
import { fastClock } from '../../../_support/fast-clock.ts';
import { stackSecret } from '../../../_support/stack-world.ts';
import {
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
  replicas,
  root,
} from '../../../_support/two-stacks.ts';
import type { Shape } from '../../../_support/two-stacks.ts';

const needsHost = /^PERMISSION_DENIED: .* needs the host permission: .*--host-access$/;
const needsRole = /^PERMISSION_DENIED: .*deployer/;
const hidden = /^NOT_FOUND: /;
/** No agent is connected, so this is how far an allowed call gets. */
const reachesNode = /^UNAVAILABLE: .*(?:not connected|no node is connected|no node can distribute)/;

const sharedWith = (stacks: string) => ({ 'tessera.io/shared-with': stacks });
const image = (name: string): Shape => ({ container: { image: name } });
const data = Buffer.from('aws_access_key_id=3\naws_secret_access_key=4');
const digest = `sha256:${'b'.repeat(64)}`;

/** With a clock that does not wait for agents. */
const withoutAgents = (): Promise<TwoStacks> =>
  TwoStacks.make({ clock: fastClock(), managerAddress: () => 'm1:7377' });

/** The call is refused for `ann`, and has the outcome `passed` for `hank`. */
async function onlyWithHost(
  t: ExecutionContext,
  world: TwoStacks,
  method: keyof ControlHandlers,
  request: object,
  passed = /^accepted$/,
): Promise<void> {
  t.regex(await world.ask(world.ann, method, request), needsHost, method);
  t.regex(await world.ask(world.hank, method, request), passed, method);
}

/** Gives one of the objects of `b` these labels too. */
function relabel(world: TwoStacks, table: 'network', name: string, more: object): Promise<unknown> {
  return world.store.update((tx) => {
    const found = tx.byName(table, name);
    const spec = found?.spec && { ...found.spec, labels: { ...found.spec.labels, ...more } };
    if (found !== undefined) tx.update(table, { ...found, spec });
  });
}

for (const [table, name, shapeOf] of [
  ['secret', 'b_key', (ref: string) => reading('secrets', ref)],
  ['config', 'b_conf', (ref: string) => reading('configs', ref)],
  ['network', 'b_net', on],
  ['volume', 'b_data', () => mounting(CLUSTER, 'b_data')],
] as const) {
  test(`a ${table} of another stack can be used only once it is shared`, async (t) => {
    const world = await TwoStacks.make();
    const { id = '' } = world.store.view((tx) => tx.byName(table, name)) ?? {};
    await relabel(world, table as 'network', name, sharedWith('c'));
    for (const ref of [name, id, id.slice(0, 8)])
      t.regex(
        await world.create(world.ann, 'a_web', shapeOf(ref)),
        /^NOT_FOUND|^PERMISSION_DENIED/,
      );
    await relabel(world, table as 'network', name, sharedWith('c, a'));
    t.is(await world.create(world.ann, 'a_web', shapeOf(name)), 'accepted');
    t.is(await world.update(world.ann, 'a_web', image('app:2'), shapeOf(name)), 'accepted');
  });

  test(`a ${table} of another stack that an admin gave one service is not open to the others`, async (t) => {
    const world = await TwoStacks.make();
    t.is(await world.create(root, 'a_first', shapeOf(name)), 'accepted');
    t.regex(await world.update(world.ann, 'a_first', image('app:2'), shapeOf(name)), needsHost);
    await onlyWithHost(t, world, 'createService', { spec: aStackService('a_web', shapeOf(name)) });
  });
}

test('the owner of an object counts, and not its name', async (t) => {
  const world = await TwoStacks.make();
  const spec = VolumeSpec.create({ name: 'a_lent-1', labels: labelsOf('b') });
  await world.must(root, 'createVolume', { spec });
  for (const source of ['a_lent-1', 'a_lent-{{.Task.Slot}}'])
    t.regex(await world.create(world.ann, 'a_web', mounting(CLUSTER, source)), needsHost);
  t.is(await world.create(world.hank, 'a_web', mounting(CLUSTER, 'a_lent-1')), 'accepted');
});

test("a volume of the stack that mounts the node's storage must be shared with it", async (t) => {
  const world = await TwoStacks.make();
  const options = { type: 'none', o: 'bind', device: '/srv' };
  const spec = VolumeSpec.create({ name: 'a_srv', labels: labelsOf('a'), options });
  await world.must(root, 'createVolume', { spec });
  t.regex(await world.create(world.ann, 'a_web', mounting(VOLUME, 'a_srv')), needsHost);
  const shared = { ...spec, labels: { ...spec.labels, ...sharedWith('a') } };
  await onlyWithHost(t, world, 'updateVolume', { ref: 'a_srv', spec: shared });
  t.is(await world.create(world.ann, 'a_web', mounting(VOLUME, 'a_srv')), 'accepted');
});

test('on a shared network, a stack has only its own names and no fixed addresses', async (t) => {
  const world = await TwoStacks.make();
  const spec = NetworkSpec.create({ name: 'proxy', labels: sharedWith('*') });
  await world.must(root, 'createNetwork', { spec });
  for (const more of [
    { aliases: ['b_web'] },
    { aliases: ['db'] },
    { aliases: ['a_x.example.com'] },
    { addresses: ['10.0.0.9'] },
  ])
    t.regex(await world.create(world.ann, 'a_web', on('proxy', more)), needsHost);
  const named = (name: string) => {
    const endpoint = EndpointSpec.create({ dnsNames: [DnsName.create({ name })] });
    const spec = { ...aStackService('a_named', on('proxy')), endpoint };
    return world.ask(world.ann, 'createService', { spec });
  };
  for (const name of ['b_web', 'db', 'a_x.example.com']) t.regex(await named(name), needsHost);
  t.is(await named('a_x'), 'accepted');
  t.is(await world.create(world.ann, 'a_web', on('proxy', { aliases: ['a_www'] })), 'accepted');
  t.is(await world.create(world.hank, 'a_db', on('proxy', { aliases: ['db'] })), 'accepted');
  t.regex(await world.ask(world.ann, 'removeNetwork', { ref: 'proxy' }), /^NOT_FOUND|^PERMISSION/);
});

test('a name server on a network of another stack needs the host permission', async (t) => {
  const world = await TwoStacks.make();
  const subnets = [SubnetConfig.create({ subnet: '10.0.5.0/24' })];
  await world.store.update((tx) => {
    for (const one of tx.list('network'))
      tx.update('network', { ...one, allocation: NetworkAllocation.create({ subnets }) });
  });
  const task = { dns: DnsConfig.create({ nameservers: ['10.0.5.3'] }) };
  await onlyWithHost(t, world, 'createService', { spec: aStackService('a_web', { task }) });
});

test('a dependency on a service of another stack needs the host permission', async (t) => {
  const world = await TwoStacks.make();
  const dependsOn = [ServiceDependency.create({ service: 'b_web', isOptional: true })];
  const spec = aStackService('a_web', { service: { dependsOn } });
  await onlyWithHost(t, world, 'createService', { spec });
});

test("a variable cannot have another stack's secret", async (t) => {
  const world = await TwoStacks.make();
  const from = (source: string) => ({
    container: { secrets: [FileReference.create({ source, env: 'KEY' })] },
  });
  t.regex(await world.create(world.ann, 'a_web', from('b_key')), /^NOT_FOUND|^PERMISSION_DENIED/);
  t.is(await world.create(root, 'a_web', from('b_key')), 'accepted');
});

test("backups cannot use another stack's secret, but a shared one", async (t) => {
  const world = await withoutAgents();
  await world.deployed(world.ann);
  await world.place('a_data');
  const url = 's3://bucket/a';
  const backup = VolumeBackupPolicy.create({ periodMs: 60_000, keep: 1, url, secret: 'b_key' });
  const spec = VolumeSpec.create({ name: 'a_data', labels: labelsOf('a'), backup });
  const header = RestoreVolumeHeader.create({ ref: 'a_data', url: `${url}.tar`, secret: 'b_key' });
  const calls = [
    ['updateVolume', { ref: 'a_data', spec }, hidden, /^accepted$/],
    ['backupVolume', { ref: 'a_data', url, secret: 'b_key' }, needsHost, reachesNode],
    ['restoreVolume', { part: { kind: 'header', header } }, needsHost, reachesNode],
  ] as const;
  const ofNode = { part: { kind: 'header', header: { ...header, url: 'm1:/b.tar' } } } as const;
  t.regex(await world.ask(world.ann, 'restoreVolume', ofNode), needsHost);
  const listing = { ref: 'a_data', from: 'm1:/srv' };
  t.regex(await world.ask(world.ann, 'listVolumeBackups', listing), needsHost);
  for (const [method, request, refused] of calls)
    t.regex(await world.ask(world.ann, method, request), refused, method);
  await relabel(world, 'secret' as 'network', 'b_key', sharedWith('a'));
  for (const [method, request, , passed] of calls)
    t.regex(await world.ask(world.ann, method, request), passed, method);
});

test('a secret that says where backups go is changed only with the host permission', async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(world.ann);
  const policy = { periodMs: 60_000, keep: 1, url: 's3://bucket/a', secret: 'a_key' };
  const backup = VolumeBackupPolicy.create(policy);
  const spec = VolumeSpec.create({ name: 'a_data', labels: labelsOf('a'), backup });
  await world.must(world.hank, 'updateVolume', { ref: 'a_data', spec });
  await onlyWithHost(t, world, 'rotateSecret', { ref: 'a_key', data });
});

test('a secret that another stack uses cannot be rotated', async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(world.ann);
  t.is(await world.update(root, 'b_web', reading('secrets', 'a_key')), 'accepted');
  t.regex(await world.ask(world.ann, 'rotateSecret', { ref: 'a_key', data }), needsRole);
  const both = await world.caller(aGrant(Role.DEPLOYER, 'a'), aGrant(Role.DEPLOYER, 'b'));
  t.is(await world.ask(both, 'rotateSecret', { ref: 'a_key', data }), 'accepted');
});

test('the stack label cannot be set, changed or removed to leave the stack, even with the host permission', async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(world.ann, aStackService('a_web'));
  for (const labels of [labelsOf('b'), labelsOf('A'), {}])
    for (const caller of [world.ann, world.hank]) {
      const named = { name: 'a_new', labels };
      for (const outcome of [
        await world.create(caller, 'a_new', { service: { labels } }),
        await world.update(caller, 'a_web', { service: { labels } }),
        await world.ask(caller, 'createNetwork', { spec: NetworkSpec.create(named) }),
        await world.ask(caller, 'createVolume', { spec: VolumeSpec.create(named) }),
        await world.ask(caller, 'createSecret', { spec: SecretSpec.create(named), data }),
        await world.ask(caller, 'createConfig', { spec: SecretSpec.create(named), data }),
        await world.ask(caller, 'updateVolume', {
          ref: 'a_data',
          spec: VolumeSpec.create({ name: 'a_data', labels }),
        }),
      ])
        t.regex(outcome, /^PERMISSION_DENIED: /);
    }
  const dora = await world.caller(aGrant(Role.DEPLOYER));
  t.is(await world.update(dora, 'a_web', { service: { labels: labelsOf('b') } }), 'accepted');
});

test('a lower role on another stack does not allow writes there', async (t) => {
  const world = await TwoStacks.make();
  const mixed = await world.caller(aGrant(Role.DEPLOYER, 'a', true), aGrant(Role.OPERATOR, 'b'));
  const spec = aWholeStack('b', [aStackService('b_web')]);
  t.regex(await world.update(mixed, 'b_web', image('app:2')), needsRole);
  t.regex(await world.ask(mixed, 'deployStack', { spec }), needsRole);
  t.regex(await world.ask(mixed, 'removeStack', { ref: 'b' }), needsRole);
  t.regex(await world.ask(mixed, 'rotateSecret', { ref: 'b_key', data }), needsRole);
  t.regex(
    await world.ask(mixed, 'createService', { spec: aStackService('a_x'), like: 'b_web' }),
    needsRole,
  );
  t.is(await world.ask(mixed, 'stopStack', { ref: 'b' }), 'accepted');
});

test('names outside the stack need the host permission, for every kind of object', async (t) => {
  const world = await TwoStacks.make();
  for (const name of ['web', 'b_new', 'ab_new']) {
    const named = { name, labels: labelsOf('a') };
    await onlyWithHost(t, world, 'createService', { spec: { ...aStackService(name), ...named } });
    await onlyWithHost(t, world, 'createNetwork', { spec: NetworkSpec.create(named) });
    await onlyWithHost(t, world, 'createVolume', { spec: VolumeSpec.create(named) });
    await onlyWithHost(t, world, 'createSecret', { spec: SecretSpec.create(named), data });
    await onlyWithHost(t, world, 'createConfig', { spec: SecretSpec.create(named), data });
  }
});

for (const [how, claim] of [
  ['exists', (world) => world.must(root, 'deployStack', { spec: aWholeStack('a_b', []) })],
  ['has a deployer', (world) => world.caller(aGrant(Role.DEPLOYER, 'a_b'))],
] satisfies readonly (readonly [string, (world: TwoStacks) => Promise<unknown>])[])
  test(`stack a cannot take the names of a stack a_b that ${how}`, async (t) => {
    const world = await TwoStacks.make();
    t.is(await world.create(world.ann, 'a_b_early'), 'accepted');
    await claim(world);
    t.is(await world.update(world.ann, 'a_b_early', image('app:2')), 'accepted');
    t.is(await world.create(world.ann, 'a_c_web'), 'accepted');
    for (const source of ['a_B_cache', 'a_{{.Node.Hostname}}_cache'])
      t.regex(await world.create(world.ann, 'a_web', mounting(VOLUME, source)), needsHost);
    await onlyWithHost(t, world, 'deployStack', {
      spec: aWholeStack('a', [aStackService('a_B_web')]),
    });
  });

test('stack a_b cannot take the volumes that stack a has under its names', async (t) => {
  const world = await TwoStacks.make();
  t.is(await world.create(world.ann, 'a_db', mounting(CLUSTER, 'a_b_{{.Task.Slot}}')), 'accepted');
  const abe = await world.caller(aGrant(Role.DEPLOYER, 'a_b'));
  const labels = labelsOf('a_b');
  const volume = (name: string) => ({ spec: VolumeSpec.create({ name, labels }) });
  t.regex(await world.ask(abe, 'createVolume', volume('a_b_2')), needsHost);
  t.is(await world.ask(abe, 'createVolume', volume('a_b_db_data')), 'accepted');
  for (const shape of [mounting(VOLUME, 'a_b_x_cache'), mounting(CLUSTER, 'a_b_{{.Task.Slot}}')])
    t.regex(await world.create(abe, 'a_b_web', shape, { service: { labels } }), needsHost);
});

test('a local volume that another stack mounts needs the host permission, whatever its name', async (t) => {
  const world = await TwoStacks.make();
  t.is(await world.update(root, 'b_web', mounting(VOLUME, 'a_cache')), 'accepted');
  const spec = aStackService('a_web', mounting(VOLUME, 'a_cache'));
  await onlyWithHost(t, world, 'createService', { spec });
});

test('only a deployer of the whole cluster converts local volumes', async (t) => {
  const world = await withoutAgents();
  t.regex(await world.ask(world.hank, 'convertVolume', { name: 'a_cache' }), /^PERMISSION_DENIED/);
  const dora = await world.caller(aGrant(Role.DEPLOYER));
  t.regex(
    await world.ask(dora, 'convertVolume', { name: 'a_cache' }),
    /local volume a_cache not found/,
  );
});

const push = (name: string) => ({
  part: { kind: 'header', header: LoadImageHeader.create({ name, isPush: true }) },
});

test('a deployer pushes images only under the name of the stack', async (t) => {
  const world = await withoutAgents();
  for (const name of [
    '',
    'app:1',
    'a-web',
    'tessera.internal/b/web',
    'tessera.internal/ab/web',
    `tessera.internal/a/web@${digest}`,
  ])
    await onlyWithHost(t, world, 'loadImage', push(name), reachesNode);
  t.regex(await world.ask(world.ann, 'loadImage', push('tessera.internal/a/web:1')), reachesNode);
  t.is(
    await world.create(world.ann, 'a_web', image(`tessera.internal/a/web@${digest}`)),
    'accepted',
  );
  t.regex(await world.ask(world.ann, 'pullImage', { image: 'app:1' }), /^PERMISSION_DENIED/);
});

for (const [what, theirs, attempts] of [
  ['pushed', image(`tessera.internal/b/web@${digest}`), ['tessera.internal/b/other:1']],
  ['built by an admin', image(`b-web@${digest}`), ['b-web', 'docker.io/library/b-web:latest']],
  [
    'pulled with credentials',
    {
      container: {
        image: `r.example/b/web@${digest}`,
        registryAuth: RegistryAuth.create({ username: 'b', password: 'p' }),
      },
    },
    ['r.example/b/web:2'],
  ],
] as const)
  test(`an image of another stack that was ${what} needs the host permission`, async (t) => {
    const world = await TwoStacks.make();
    t.is(await world.update(root, 'b_web', theirs), 'accepted');
    for (const name of [...attempts, `app@${digest}`, `tessera.internal/a/web@${digest}`])
      t.regex(await world.create(world.ann, 'a_web', image(name)), needsHost, name);
    t.is(await world.create(world.hank, 'a_web', image(attempts[0])), 'accepted');
  });

test('two stacks can push and run the same image', async (t) => {
  const reportedImages = new ReportedImages();
  const world = await TwoStacks.make({ reportedImages });
  t.is(await world.update(root, 'b_web', image(`tessera.internal/b/web@${digest}`)), 'accepted');
  reportedImages.set('w1', HeldImages.create());
  reportedImages.note('w1', 'tessera.internal/a/web', { digest, loadedAtMs: 1 });
  t.is(
    await world.create(world.ann, 'a_web', image(`tessera.internal/a/web@${digest}`)),
    'accepted',
  );
});

test("the cluster's registry login serves a stack only if it is shared, or for a repository that it has", async (t) => {
  const world = await TwoStacks.make();
  const auth = RegistryAuth.create({ username: 'cluster', password: 'p' });
  const login = (registry: string, isShared: boolean) =>
    world.must(root, 'loginRegistry', { registry, auth, skipCheck: true, isShared });
  await login('r.example', false);
  await login('docker.io', false);
  t.is(await world.create(world.ann, 'a_db', image('postgres:17')), 'accepted');
  await onlyWithHost(t, world, 'createService', {
    spec: aStackService('a_web', image('r.example/web:1')),
  });
  t.is(await world.update(world.ann, 'a_web', image(`r.example/web@${digest}`)), 'accepted');
  t.regex(await world.create(world.ann, 'a_api', image('r.example/api')), /tsctl login --shared/);
  await login('r.example', true);
  t.is(await world.create(world.ann, 'a_api', image('r.example/api')), 'accepted');
});

test('the limits of a stack count all of its objects, and never prevent a reduction', async (t) => {
  const world = await TwoStacks.make();
  t.is(await world.create(world.ann, 'a_web', replicas(300)), 'accepted');
  t.regex(await world.create(world.ann, 'a_api', replicas(201)), /more than 500 tasks/);
  t.is(await world.create(world.hank, 'a_api', replicas(400)), 'accepted');
  t.is(await world.update(world.ann, 'a_api', replicas(399)), 'accepted');
  const config = (at: number) => ({
    spec: SecretSpec.create({ name: `a_${at}`, labels: labelsOf('a') }),
    data: new Uint8Array(1_000_000),
  });
  for (const at of [1, 2, 3, 4]) await world.must(world.ann, 'createConfig', config(at));
  await onlyWithHost(t, world, 'createConfig', config(5));
});

test('moving or restoring a volume to a manager needs the host permission', async (t) => {
  const world = await withoutAgents();
  await world.deployed(world.ann);
  await world.place('a_data');
  const header = RestoreVolumeHeader.create({ ref: 'a_data', nodeRef: 'm1' });
  await onlyWithHost(t, world, 'restoreVolume', { part: { kind: 'header', header } }, reachesNode);
  await onlyWithHost(t, world, 'moveVolume', { ref: 'a_data', nodeRef: 'm1' });
});

const agent = [privileged, image('tessera.internal/a/agent'), reading('configs', 'a_conf')];

test('a privileged service can be scaled, restarted, stopped and removed, but not changed', async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(world.hank, aStackService('a_agent', ...agent));
  t.regex(await world.update(world.ann, 'a_agent', ...agent, image('app:2')), needsHost);
  t.regex(await world.update(world.ann, 'a_agent'), needsHost, 'its tasks are still privileged');
  t.is(await world.update(world.ann, 'a_agent', ...agent, replicas(3)), 'accepted');
  t.is(
    await world.update(world.ann, 'a_agent', ...agent, { task: { forceUpdate: 1 } }),
    'accepted',
  );
  const spec = aWholeStack('a', [aStackService('a_agent', ...agent), aStackService('a_web')]);
  t.is(await world.ask(world.ann, 'deployStack', { spec }), 'accepted');
  await world.finish('a');
  t.is(await world.ask(world.ann, 'stopStack', { ref: 'a' }), 'accepted');
  t.is(await world.ask(world.ann, 'startStack', { ref: 'a' }), 'accepted');
  t.is(await world.ask(world.ann, 'removeService', { ref: 'a_agent' }), 'accepted');
  await onlyWithHost(t, world, 'deployStack', { spec });
});

test('a privileged job can be triggered, but not replaced by a service of another mode', async (t) => {
  const world = await TwoStacks.make();
  const job: Shape = { service: { mode: { kind: 'globalJob', globalJob: {} } } };
  await world.deployed(world.hank, aStackService('a_job', privileged, job));
  const run = (world.service('a_job').jobStatus?.lastRun ?? 0) + 1;
  t.is(await world.ask(world.ann, 'triggerService', { ref: 'a_job', run }), 'accepted');
  await onlyWithHost(t, world, 'deployStack', { spec: aWholeStack('a', [aStackService('a_job')]) });
});

test('a new digest for the tag of a privileged service needs the host permission', async (t) => {
  const reportedImages = new ReportedImages();
  const world = await TwoStacks.make({ reportedImages });
  await world.deployed(world.hank, aStackService('a_agent', privileged));
  reportedImages.set('w1', HeldImages.create());
  reportedImages.note('w1', 'app:1', { digest, loadedAtMs: 1 });
  world.work.isConnected = () => true;
  const { spec, meta } = world.service('a_agent');
  const again = { isImageUnresolved: false, isImageUpdated: true };
  await onlyWithHost(t, world, 'updateService', { ref: 'a_agent', spec, ...meta, ...again });
  t.is(world.service('a_agent').imageDigests[0]?.digest, digest);
});

test("a privileged service's files, image and data are changed only with the host permission", async (t) => {
  const world = await withoutAgents();
  const services = [aStackService('a_agent', ...agent, mounting(CLUSTER, 'a_data'))];
  await world.deployed(world.hank, ...services);
  await world.place('a_data');
  const header = RestoreVolumeHeader.create({ ref: 'a_data' });
  const writer = aStackService('a_web', mounting(CLUSTER, 'a_data'));
  const spec = { ...aWholeStack('a', []), configs: [stackSecret('a_conf', 'two')] };
  t.is(await world.ask(world.ann, 'rotateSecret', { ref: 'a_key', data }), 'accepted');
  await onlyWithHost(t, world, 'loadImage', push('tessera.internal/a/agent:2'), reachesNode);
  await onlyWithHost(t, world, 'restoreVolume', { part: { kind: 'header', header } }, reachesNode);
  await onlyWithHost(t, world, 'createService', { spec: writer });
  await onlyWithHost(t, world, 'deployStack', { spec });
  await onlyWithHost(t, world, 'rotateConfig', { ref: 'a_conf', data });
});

test("adopting another copy of a privileged service's volume needs the host permission", async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(
    world.hank,
    aStackService('a_agent', privileged, mounting(CLUSTER, 'a_data')),
  );
  await world.place('a_data');
  await world.store.update((tx) => {
    const node = tx.get('node', 'm1');
    const volumeId = tx.byName('volume', 'a_data')?.id ?? '';
    const copies = [HeldCopy.create({ volumeId, epoch: 1, phase: CopyPhase.OPEN })];
    const description = node?.description && {
      ...node.description,
      volumeReport: VolumeReport.create({ copies }),
    };
    if (node !== undefined) tx.update('node', { ...node, description });
  });
  await onlyWithHost(t, world, 'adoptVolume', { ref: 'a_data', nodeRef: 'm1' });
});

test('exec and cp need the host permission while the task or its service is privileged', async (t) => {
  const world = await withoutAgents();
  await world.deployed(world.hank, aStackService('a_agent', privileged), aStackService('a_web'));
  await world.run('a_agent');
  await world.run('a_web');
  const open = (ref: string, action?: ExecStart['action']) => ({
    start: ExecStart.create({ ref, action }),
  });
  t.regex(await world.ask(world.ann, 'openExec', open('a_web')), reachesNode);
  for (const action of [
    { kind: 'process', process: ExecProcess.create() },
    { kind: 'readFiles', readFiles: ReadFiles.create() },
    { kind: 'writeFiles', writeFiles: WriteFiles.create() },
    { kind: 'attach', attach: AttachContainer.create() },
  ] as const)
    await onlyWithHost(t, world, 'openExec', open('a_agent.1', action), reachesNode);
  t.is(await world.update(world.hank, 'a_agent'), 'accepted');
  await onlyWithHost(t, world, 'openExec', open('a_agent'), reachesNode);
});

for (const [method, request] of [
  ['updateService', { ref: 'a_agent', rollback: true }],
  ['updateService', { ref: 'a_agent', toRevision: 1 }],
  ['rollbackStack', { ref: 'a' }],
  ['rollbackStack', { ref: 'a', toRevision: 1 }],
] as const)
  test(`returning to a privileged spec needs the host permission: ${JSON.stringify(request)}`, async (t) => {
    const world = await TwoStacks.make();
    await world.deployed(world.hank, aStackService('a_agent', privileged));
    await world.deployed(world.hank, aStackService('a_agent'));
    await onlyWithHost(t, world, method, request);
  });

test('a plan is checked when it is made, and again for whoever applies it', async (t) => {
  const world = await TwoStacks.make({ clock: fastClock() });
  const spec = aWholeStack('a', [aStackService('a_agent', privileged)]);
  const deployStack = DeployStackRequest.create({ spec, isImageUnresolved: true });
  const request = { change: { request: { kind: 'deployStack', deployStack } }, isKept: true };
  t.regex(await world.ask(world.ann, 'planChanges', request), needsHost);
  const { sealed } = (await world.must(world.hank, 'planChanges', request)) as PlanChangesResponse;
  await onlyWithHost(t, world, 'applyPlan', { sealed });
});

for (const jobs of ['tests', 'hooks'])
  test(`a chart's ${jobs} are checked when they are stored, and protect their files`, async (t) => {
    const world = await TwoStacks.make();
    const spec = { ...aWholeStack('a', []), [jobs]: [aStackService('a_test', ...agent)] };
    await onlyWithHost(t, world, 'deployStack', { spec });
    await onlyWithHost(t, world, 'rotateConfig', { ref: 'a_conf', data });
  });

test('while the leader could restore a privileged service, its stack needs the host permission', async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(world.hank, aStackService('a_agent', ...agent));
  const spec = aWholeStack('a', [aStackService('a_agent')]);
  await world.must(world.hank, 'deployStack', { spec });
  t.regex(await world.ask(world.ann, 'rotateConfig', { ref: 'a_conf', data }), /could restore it/);
  const bare = { ...spec, configs: [] };
  t.regex(await world.ask(world.ann, 'deployStack', { spec: bare }), /could restore it/);
  await world.deployed(world.hank, ...spec.services);
  t.is(await world.ask(world.ann, 'rotateConfig', { ref: 'a_conf', data }), 'accepted');
});

test('while a failed update would restore a privileged spec, the service needs the host permission', async (t) => {
  const world = await TwoStacks.make();
  t.is(await world.create(world.hank, 'a_agent', privileged), 'accepted');
  t.is(await world.update(world.hank, 'a_agent'), 'accepted');
  const { specVersion } = world.service('a_agent');
  const updateStatus = UpdateStatus.create({ state: UpdateState.PAUSED, specVersion });
  await world.store.update((tx) =>
    tx.update('service', { ...world.service('a_agent'), updateStatus }),
  );
  t.regex(await world.update(world.ann, 'a_agent', image('app:2')), /could restore it/);
  t.is(await world.update(world.hank, 'a_agent', image('app:2')), 'accepted');
});

test('the permission is read in the transaction, and not when the call begins', async (t) => {
  const world = await TwoStacks.make();
  const spec = aWholeStack('a', [aStackService('a_agent', privileged)]);
  const barrier = Promise.withResolvers<void>();
  const waiting = Promise.withResolvers<void>();
  const update = world.store.update.bind(world.store);
  world.store.update = async (write) => {
    waiting.resolve();
    await barrier.promise;
    return update(write);
  };
  const outcome = refusal(world.must(world.hank, 'deployStack', { spec }));
  await waiting.promise;
  await update((tx) => {
    for (const user of tx.list('user'))
      tx.update('user', { ...user, grants: [aGrant(Role.DEPLOYER, 'a')] });
  });
  barrier.resolve();
  t.regex(await outcome, needsHost);
});
