/** Stacks from Kubernetes manifests: their shared network, what outlives them, and who may read their secrets. */
import test from 'ava';
import {
  CreateServiceRequest,
  DnsName,
  EndpointSpec,
  NetworkAttachmentConfig,
  NetworkSpec,
  Role,
  SecretSpec,
  StackSecret,
  StackSpec,
  TaskState,
  VolumeSpec,
} from '#proto';
import type { ReadStackSecretsResponse, RemoveStackResponse, ServiceSpec } from '#proto';
import {
  hookLabel,
  keyLabel,
  kindLabel,
  namespaceLabel,
  policies,
  policyLabel,
} from '#spec/namespace';
import { policyLabelsOf } from '#manager/base/tasks/network-names';
import { aGrant } from '#test/_support/callers';
import { refusal } from '#test/_support/control';
import { StackWorld, stackService } from '#test/_support/stack-world';
import type { ServiceShape } from '#test/_support/stack-world';
import { TwoStacks, labelsOf, root } from '#test/_support/two-stacks';

const pod = (name: string, shape: ServiceShape = {}): ServiceSpec =>
  stackService(name, { network: 'prod_namespace', ...shape });

const named = (name: string): ServiceShape => ({
  spec: { endpoint: EndpointSpec.create({ dnsNames: [DnsName.create({ name })] }) },
});

const secretWith = (name: string, labels: Record<string, string>): StackSecret =>
  StackSecret.create({ spec: SecretSpec.create({ name, labels }), data: Buffer.from('hunter2') });

const password = secretWith('shop_db.password', {
  [keyLabel]: 'password',
  [policyLabel]: policies.withVolumes,
});
const keep = { [policyLabel]: policies.keep };
const prod = { namespace: 'prod' };

const namesIn = (world: StackWorld, table: 'network' | 'secret' | 'volume' | 'service'): string[] =>
  world.store
    .view((tx) =>
      [...tx.list(table)].flatMap((one) =>
        ('isReplaced' in one && one.isReplaced) || ('isRemoving' in one && one.isRemoving)
          ? []
          : (one.spec?.name ?? ''),
      ),
    )
    .filter((name) => name !== 'ingress')
    .toSorted();

async function remove(world: StackWorld, ref: string, removesVolumes = false): Promise<string> {
  const { warnings } = (await world.remove({ ref, removesVolumes })) as RemoveStackResponse;
  await world.clock.until(
    () => !world.store.view((tx) => tx.byName('stack', ref)),
    600_000,
    'it is gone',
  );
  return warnings.join('\n');
}

test('the network of a namespace comes with its first stack and goes with its last', async (t) => {
  const world = await StackWorld.make(1);
  await Promise.all(
    ['a', 'b', 'prod'].map((name) =>
      world.deploy([pod(`${name}_web`)], { ...prod, name }, { isPruning: true }),
    ),
  );
  t.deepEqual(namesIn(world, 'network'), ['prod_namespace']);
  await remove(world, 'prod');
  await remove(world, 'a');
  t.deepEqual(namesIn(world, 'network'), ['prod_namespace']);
  await remove(world, 'b');
  t.deepEqual(namesIn(world, 'network'), []);
});

test('a network that was made by hand is used and stays, but only if it is the namespace’s', async (t) => {
  const world = await StackWorld.make(1);
  await world.ask('createNetwork', {
    spec: NetworkSpec.create({ name: 'prod_namespace', ...prod, mtu: 1300 }),
  });
  await world.ask('createNetwork', { spec: NetworkSpec.create({ name: 'test_namespace' }) });
  await world.deploy([pod('shop_web')], prod);
  await remove(world, 'shop');
  t.deepEqual(namesIn(world, 'network'), ['prod_namespace', 'test_namespace']);
  t.regex(
    await refusal(world.deploy([pod('shop_web')], { namespace: 'test' })),
    /is not that of namespace test/,
  );
  t.regex(await refusal(world.deploy([], { namespace: 'a_b' })), /invalid namespace/);
});

test('what was put into the stack by hand outlives deployments, and its network the stack', async (t) => {
  const world = await StackWorld.make(1);
  const labels = labelsOf('prod');
  const deploy = (name: string) =>
    world.deploy([pod(name)], { ...prod, name: 'prod' }, { isPruning: true });
  await world.ask('createNetwork', {
    spec: NetworkSpec.create({ name: 'prod_namespace', ...prod, labels }),
  });
  await world.ask('createSecret', {
    spec: SecretSpec.create({ name: 'prod_db.key', labels }),
    data: Buffer.from('x'),
  });
  await world.deploy([pod('prod_old')], { ...prod, name: 'prod' });
  const spec = pod('prod_tool', { spec: { labels } });
  await world.ask('createService', CreateServiceRequest.create({ spec, isImageUnresolved: true }));
  const { changes } = await deploy('prod_web');
  t.deepEqual(
    changes.map(({ name }) => name),
    ['prod_web', 'prod_old'],
  );
  const isClean = (): boolean =>
    !world.named('prod_old') &&
    world.store.view((tx) => tx.byName('stack', 'prod')?.deployment?.isCleaning === false);
  await world.clock.until(isClean, 600_000, 'pruned');
  t.deepEqual(
    [namesIn(world, 'service'), namesIn(world, 'secret')],
    [['prod_tool', 'prod_web'], ['prod_db.key']],
  );
  await remove(world, 'prod');
  t.deepEqual([namesIn(world, 'network'), namesIn(world, 'secret')], [['prod_namespace'], []]);
});

test('two stacks of a namespace cannot have a Service of the same name', async (t) => {
  const world = await StackWorld.make(1);
  await world.deploy([pod('shop_db', named('db')), pod('shop_db2', named('db'))], prod);
  t.regex(
    await refusal(world.deploy([pod('blog_db', named('db'))], { ...prod, name: 'blog' })),
    /^ALREADY_EXISTS: namespace prod already has a Service db, of service shop_db/,
  );
  const elsewhere = pod('blog_db', { ...named('db'), network: 'test_namespace' });
  await t.notThrowsAsync(world.deploy([elsewhere], { namespace: 'test', name: 'blog' }));
});

test('passwords stay for as long as volumes do, also after a failed installation', async (t) => {
  const world = await StackWorld.make(1);
  const parts = {
    ...prod,
    secrets: [password],
    volumes: [VolumeSpec.create({ name: 'shop_data' })],
  };
  world.breakImage('broken');
  await world.deploy([pod('shop_db', { image: 'broken' })], parts, { isPruning: true });
  t.is(await world.settled(), 'FAILED');
  await world.clock.until(
    () => world.stack()?.deployment?.isCleaning === false,
    600_000,
    'cleaned',
  );
  t.deepEqual(namesIn(world, 'secret'), ['shop_db.password']);
  t.regex(await remove(world, 'shop'), /secrets of shop stay with its volumes/);
  const { secrets } = (await world.ask('readStackSecrets', {
    name: 'shop',
  })) as ReadStackSecretsResponse;
  t.deepEqual(
    secrets.map(({ data }) => Buffer.from(data).toString()),
    ['hunter2'],
  );
  await remove(world, 'shop', true);
  t.deepEqual([namesIn(world, 'secret'), namesIn(world, 'volume')], [[], []]);

  await world.deploy([pod('shop_db')], { ...prod, secrets: [password] });
  t.is(await remove(world, 'shop'), '');
  t.deepEqual(namesIn(world, 'secret'), []);
});

test('neither pruning nor removal takes what has the policy keep', async (t) => {
  const world = await StackWorld.make(1);
  await world.deploy([pod('shop_db', { spec: { labels: keep } }), pod('shop_web')], {
    ...prod,
    secrets: [secretWith('shop_key', keep), secretWith('shop_other', {})],
    volumes: [
      VolumeSpec.create({ name: 'shop_data', labels: keep }),
      VolumeSpec.create({ name: 'shop_cache' }),
    ],
  });
  await world.settled();
  await world.deploy([], prod, { isPruning: true });
  await world.clock.until(
    () => !namesIn(world, 'secret').includes('shop_other'),
    600_000,
    'pruned',
  );
  const warnings = await remove(world, 'shop', true);
  t.deepEqual(warnings.match(/^\w+ \w+(?= stays)/gm), [
    'service shop_db',
    'secret shop_key',
    'volume shop_data',
  ]);
  await remove(world, 'shop', true);
  t.deepEqual(
    (['service', 'secret', 'volume', 'network'] as const).flatMap((table) => namesIn(world, table)),
    ['shop_db', 'shop_key', 'shop_data', 'prod_namespace'],
  );
});

test('a hook runs with each deployment, and a plain Job only when it changes', async (t) => {
  const world = await StackWorld.make(1);
  world.agents.fate = ({ serviceName }) =>
    serviceName === 'shop_web' ? undefined : { afterMs: 100, state: TaskState.COMPLETE };
  const created = world.createdTasks();
  for (const [image, version] of [
    ['web:1', '1'],
    ['web:2', '1'],
    ['web:3', '2'],
  ] as const) {
    const job = (name: string, labels: object): ServiceSpec =>
      pod(name, { isJob: true, spec: { labels: { [kindLabel]: 'Job', version, ...labels } } });
    await world.deploy(
      [
        job('shop_seed', {}),
        job('shop_hook', { [hookLabel]: 'pre-upgrade' }),
        pod('shop_web', { image }),
      ],
      prod,
    );
    t.is(await world.settled(), 'DEPLOYED');
  }
  const runs = (name: string): number => created.filter((one) => one.startsWith(name)).length;
  t.deepEqual([runs('shop_seed'), runs('shop_hook')], [1, 3]);
});

test('a new pod may fail for some minutes until what it needs is up', async (t) => {
  const world = await StackWorld.make(1);
  const upAtMs = world.clock.now() + 150_000;
  world.agents.fate = () =>
    world.clock.now() < upAtMs ? { afterMs: 100, state: TaskState.FAILED } : undefined;
  await world.deploy([pod('shop_web', { spec: { labels: { [kindLabel]: 'Deployment' } } })], prod);
  t.is(await world.settled(), 'DEPLOYED');
});

test('a confined deployer has the namespaces that are named like its stacks', async (t) => {
  const world = await TwoStacks.make();
  const deploy = (caller: typeof root, name: string, namespace: string): Promise<string> => {
    const services = [pod(`${name}_app`, { ...named(name), network: `${namespace}_namespace` })];
    const secrets = [secretWith(`${name}_s`, { [namespaceLabel]: namespace })];
    return world.ask(caller, 'deployStack', {
      spec: StackSpec.create({ name, namespace, services, secrets }),
    });
  };
  const denied = /^PERMISSION_DENIED: namespace default needs the role deployer .* --namespace a,/;
  t.regex(await deploy(world.ann, 'a', 'default'), denied);
  t.is(await deploy(root, 'c', 'default'), 'accepted');
  t.regex(await deploy(world.ann, 'a', 'default'), denied);
  const spec = SecretSpec.create({
    name: 'a_db',
    labels: { ...labelsOf('a'), [namespaceLabel]: 'default' },
  });
  t.regex(
    await world.ask(world.ann, 'createSecret', { spec, data: Buffer.from('x') }),
    /^PERMISSION_DENIED: .*the namespace default/,
  );
  t.is(await deploy(world.ann, 'a', 'a'), 'accepted');
  const team = await world.caller(aGrant(Role.DEPLOYER, 'd'), aGrant(Role.DEPLOYER, 'default'));
  t.is(await deploy(team, 'd', 'default'), 'accepted');
});

test('joining another namespace needs the role for it, and no label or network fakes one', async (t) => {
  const world = await TwoStacks.make();
  const deploy = (caller: typeof root, name: string, ...others: readonly string[]) => {
    const networks = [name, ...others].map((one) =>
      NetworkAttachmentConfig.create({ network: `${one}_namespace` }),
    );
    const spec = pod(`${name}_app`);
    const services = [{ ...spec, task: spec.task && { ...spec.task, networks } }];
    return world.ask(caller, 'deployStack', {
      spec: StackSpec.create({ name, namespace: name, services }),
    });
  };
  t.is(await deploy(root, 'c'), 'accepted');
  t.regex(await deploy(world.ann, 'a', 'c'), /^(?:PERMISSION_DENIED|NOT_FOUND): .*c_namespace/);
  const team = await world.caller(aGrant(Role.DEPLOYER, 'd'), aGrant(Role.DEPLOYER, 'c'));
  t.is(await deploy(team, 'd', 'c'), 'accepted');
  const fake = NetworkSpec.create({ name: 'a_fake', namespace: 'c', labels: labelsOf('a') });
  await world.ask(root, 'createNetwork', { spec: fake });
  world.store.view((tx) => {
    const claimed = (network: string) => {
      const spec = stackService('x', { network: tx.byName('network', network)?.id ?? 'missing' });
      return policyLabelsOf(tx, { ...spec, labels: { [namespaceLabel]: 'c' } })[namespaceLabel];
    };
    t.truthy(tx.byName('network', 'a_fake'));
    t.deepEqual(['d_namespace', 'a_fake'].map(claimed), ['d', undefined]);
  });
});

test('only its deployers read a stack’s Secrets, and no other secret is returned', async (t) => {
  const world = await TwoStacks.make();
  for (const name of ['a', 'c']) {
    const secrets = [
      secretWith(`${name}_db.key`, { [keyLabel]: 'key' }),
      secretWith(`${name}_plain`, {}),
    ];
    await world.must(root, 'deployStack', { spec: StackSpec.create({ name, secrets }) });
  }
  const { secrets } = (await world.must(world.ann, 'readStackSecrets', {
    name: 'a',
  })) as ReadStackSecretsResponse;
  t.deepEqual(
    secrets.map(({ spec }) => spec?.name),
    ['a_db.key'],
  );
  t.regex(await world.ask(world.ann, 'readStackSecrets', { name: 'c' }), /^NOT_FOUND/);
  const operator = await world.caller(aGrant(Role.OPERATOR, ''), aGrant(Role.DEPLOYER, 'a'));
  t.regex(await world.ask(operator, 'readStackSecrets', { name: 'c' }), /^PERMISSION_DENIED/);
});
