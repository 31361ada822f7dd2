/** Routes in the transactions of services, stacks, secrets and the cluster. */
import test from 'ava';
import { EndpointSpec, FailureAction, ForwardAuth, IngressSpec, Placement } from '#proto';
import { DeployStackRequest, PortConfig, PublishMode, Role, Route, UpdateConfig } from '#proto';
import type { ClusterSpec, ServiceSpec } from '#proto';
import type { PlanChangesResponse } from '#proto';
import { planText } from '../../../cli/plan/plan-text.ts';
import { clusterOf } from '#manager/base/objects/refs';
import { aGrant } from '#test/_support/callers';
import { refusal } from '#test/_support/control';
import { StackWorld, stackSecret, stackService } from '#test/_support/stack-world';
import {
  TwoStacks,
  aStackService,
  aWholeStack,
  on,
  replicas,
  root,
} from '#test/_support/two-stacks';
import type { Shape } from '#test/_support/two-stacks';

const route = (host: string, more: Partial<Route> = {}): Route =>
  Route.create({ host, targetPort: 8080, ...more });
const routed = (host: string, more: Partial<Route> = {}): Shape => ({
  ...on('a_net'),
  service: { routes: [route(host, more)] },
});
const inB = (host: string, more: Partial<Route> = {}): Shape => ({
  ...routed(host, more),
  ...on('b_net'),
});
const asking = (url: string): Partial<Route> => ({ forwardAuth: ForwardAuth.create({ url }) });
const ports = (mode: PublishMode = PublishMode.INGRESS): EndpointSpec =>
  EndpointSpec.create({ ports: [PortConfig.create({ publishedPort: 443, targetPort: 1, mode })] });
const passwords = `ann:$2y$05$${'a'.repeat(53)}\n`;

async function twoStacks(): Promise<TwoStacks> {
  const world = await TwoStacks.make();
  await world.deployed(world.ann, aStackService('a_auth', on('a_net')));
  return world;
}

function setCluster(world: TwoStacks, change: Partial<ClusterSpec>): Promise<string> {
  const { spec, meta } = world.store.view(clusterOf);
  return world.ask(root, 'updateCluster', { version: meta?.version, spec: { ...spec, ...change } });
}
const setIngress = (world: TwoStacks, init: Partial<IngressSpec>): Promise<string> =>
  setCluster(world, { ingress: IngressSpec.create(init) });

test('another stack can take neither a name, a path below it, nor what a wildcard matches', async (t) => {
  const world = await twoStacks();
  t.is(await world.update(root, 'b_web', inB('b.example.com')), 'accepted');
  t.is(await world.create(root, 'b_any', inB('*.example.org')), 'accepted');
  for (const taken of [
    routed('b.example.com'),
    routed('b.example.com', { path: '/api' }),
    routed('b.example.com', { isPlainHttp: true }),
    routed('*.example.com'),
    routed('*.example.org', { path: '/api' }),
    routed('a.example.org'),
  ]) {
    const answer = await world.create(world.ann, 'a_web', taken);
    t.regex(answer, /^FAILED_PRECONDITION: route .* belongs to another stack/);
    t.regex(answer, /--ingress-share-add '\S+=STACK'$/);
    t.notRegex(answer, /b_web|b_any|stack b/);
  }
  t.notRegex(await world.create(world.ann, 'a_web', routed('*.example.com')), /b\.example/);
  const spec = aWholeStack('a', [aStackService('a_web', routed('b.example.com'))]);
  t.regex(await world.ask(world.ann, 'deployStack', { spec }), /belongs to another stack/);
  const deployStack = DeployStackRequest.create({ spec, isImageUnresolved: true });
  const change = { request: { kind: 'deployStack', deployStack } };
  t.regex(await world.ask(world.ann, 'planChanges', { change }), /belongs to another stack/);
  t.is(await world.create(world.ann, 'a_web', routed('x.b.example.com')), 'accepted');
  t.is(await world.create(root, 'b_api', inB('b.example.com', { path: '/api' })), 'accepted');
  t.regex(await world.create(root, 'b_two', inB('b.example.com')), /b_web already has this route/);
});

test('a rollback does not get a name back that another stack has taken', async (t) => {
  const world = await twoStacks();
  await world.create(world.ann, 'a_web', routed('example.com'));
  await world.update(world.ann, 'a_web', on('a_net'));
  t.is(await world.update(root, 'b_web', inB('example.com')), 'accepted');
  const rollback = () => world.ask(world.ann, 'updateService', { ref: 'a_web', rollback: true });
  t.regex(await rollback(), /belongs to another stack/);
  await world.must(root, 'removeService', { ref: 'b_web' });
  t.is(await rollback(), 'accepted');
});

test('an admin shares a name with the stacks that are listed', async (t) => {
  const world = await twoStacks();
  await world.update(root, 'b_web', inB('example.com'));
  const api = routed('example.com', { path: '/api' });
  await setIngress(world, { sharedHosts: ['example.com=b', 'example.org'] });
  t.regex(await world.create(world.ann, 'a_web', api), /belongs to another stack/);
  await setIngress(world, { sharedHosts: ['example.com=b', 'example.com=a*'] });
  t.is(await world.create(world.ann, 'a_web', api), 'accepted');
  t.regex(await world.create(world.ann, 'a_two', routed('example.com')), /another stack already/);
  t.regex(await setIngress(world, {}), /example.com is still shared/);
});

test('settings are checked, and kept when a client omits them', async (t) => {
  const world = await twoStacks();
  for (const bad of [{ trustedProxies: ['lb'] }, { nodeLabel: 'a b' }, { sharedHosts: ['a,b'] }])
    t.regex(await setIngress(world, bad), /^INVALID_SPEC: invalid --ingress-/);
  await setIngress(world, { proxyProtocolFrom: ['10.0.0.0/8', '::1'] });
  t.is(await setCluster(world, { ingress: undefined }), 'accepted');
  t.deepEqual(world.store.view(clusterOf).spec?.ingress?.proxyProtocolFrom, ['10.0.0.0/8', '::1']);
});

test('routes and published ports 80 and 443 exclude each other on ingress nodes', async (t) => {
  const world = await twoStacks();
  const everywhere = { ...on('b_net'), service: { endpoint: ports() } };
  await world.update(root, 'b_web', everywhere);
  const first = routed('example.com');
  t.regex(await world.create(root, 'a_web', first), /port 443, which service b_web publishes/);
  t.regex(await world.create(world.ann, 'a_web', first), /port 443, which another stack publishes/);
  const placement = Placement.create({ constraints: ['node.role==worker'] });
  const onWorkers = [{ task: { placement } }, { service: { endpoint: ports(PublishMode.HOST) } }];
  await world.update(root, 'b_web', on('b_net'), ...onWorkers);
  t.regex(await world.create(root, 'a_web', first), /routes need port 443/);
  const label = (ref: string): Promise<string> => {
    const { meta, spec } = world.store.view((tx) => tx.get('node', ref)) ?? {};
    const labelled = { ...spec, labels: { edge: '' } };
    return world.ask(root, 'updateNode', { ref, version: meta?.version, spec: labelled });
  };
  await setIngress(world, { nodeLabel: 'edge' });
  t.is(await label('m1'), 'accepted');
  t.is(await world.create(root, 'a_web', first), 'accepted');
  t.regex(await label('w1'), /routes need port 443/);
  t.regex(await setIngress(world, {}), /routes need port 443/);
  t.regex(await setCluster(world, { gatewayPort: 80 }), /routes need port 80/);
  t.regex(await world.update(root, 'b_web', everywhere), /in use by the cluster's routes/);
});

test("a route's secret must exist, be the stack's, and stay usable", async (t) => {
  const world = await twoStacks();
  const using = (basicAuthSecret: string) =>
    world.create(world.ann, 'a_web', routed('example.com', { basicAuthSecret }));
  await world.must(root, 'createSecret', stackSecret('other', passwords));
  const { spec, data } = stackSecret('a_users', passwords);
  const labels = aStackService('a_web').labels;
  await world.must(world.ann, 'createSecret', { spec: { ...spec, labels }, data });
  t.regex(await using('missing'), /^NOT_FOUND/);
  t.regex(await using('other'), /^NOT_FOUND/);
  t.regex(await using('a_key'), /has no line USER:HASH/);
  t.is(await using('users'), 'accepted');
  const before = world.service('a_web');
  t.is(before.spec?.routes[0]?.basicAuthSecret, 'a_users');
  t.regex(await world.ask(root, 'removeSecret', { ref: 'a_users' }), /a route of service a_web/);
  const rotate = (text: string) =>
    world.ask(world.ann, 'rotateSecret', { ref: 'a_users', data: Buffer.from(text) });
  t.regex(await rotate('# nobody'), /has no line USER:HASH/);
  t.regex(await rotate('ann:plain text'), /a hash of an unknown kind/);
  t.is(await rotate(passwords.replace('ann', 'bob')), 'accepted');
  t.is(world.service('a_web'), before);
  const foreign = routed('example.com', { basicAuthSecret: 'other' });
  t.is(await world.update(root, 'a_web', foreign), 'accepted');
  t.is(await world.update(world.ann, 'a_web', foreign, replicas(2)), 'accepted');
  await world.must(root, 'removeSecret', { ref: 'a_users' });
  t.regex(await world.ask(root, 'updateService', { ref: 'a_web', toRevision: 1 }), /^NOT_FOUND/);
});

test('forward auth to another stack or to any URL needs more than the role on the stack', async (t) => {
  const world = await twoStacks();
  await world.update(root, 'b_web', on('b_net'));
  const both = await world.caller(aGrant(Role.DEPLOYER, 'a'), aGrant(Role.VIEWER, 'b'));
  const ask = (caller: typeof root, url: string) =>
    world.create(caller, 'a_web', routed('example.com', asking(url)));
  for (const url of ['http://localhost:81/', 'http://127.0.0.1/', 'https://sso.example.com/'])
    t.regex(await ask(world.ann, url), /forward auth to .* needs the host permission/);
  t.regex(await ask(world.ann, 'http://b_web/'), /^NOT_FOUND/);
  t.regex(await ask(both, 'http://b_web/'), /^PERMISSION_DENIED/);
  t.is(await ask(world.ann, 'http://auth:9091/verify'), 'accepted');
  t.is(world.service('a_web').spec?.routes[0]?.forwardAuth?.url, 'http://a_auth:9091/verify');
  t.deepEqual(world.service('a_auth').authPorts, [9091]);
  t.regex(await world.update(root, 'a_auth', on('host')), /routes cannot reach service a_auth/);
  t.regex(await world.create(root, 'a_x', routed('x.test'), on('host')), /^INVALID_SPEC/);
  const outside = routed('example.com', asking('https://sso.example.com/'));
  t.is(await world.update(world.hank, 'a_web', outside), 'accepted');
});

const shop = (name: string, routes: readonly Route[], image = 'app:1'): ServiceSpec => ({
  ...stackService(name, { image }),
  routes,
});

test('only the first route replaces tasks, and so does being asked for forward auth', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([shop('shop_web', []), shop('shop_auth', [], 'auth:0')]);
  await world.settled();
  const created = world.createdTasks();
  const deploy = async (...routes: readonly Route[]): Promise<number> => {
    const before = created.length;
    await world.deploy([shop('shop_web', routes), shop('shop_auth', [], 'auth:1')]);
    t.is(await world.settled(), 'DEPLOYED');
    return created.length - before;
  };
  t.is(await deploy(), 1);
  t.is(await deploy(route('a.test')), 1);
  t.is(await deploy(route('a.test', { targetPort: 81 }), route('b.test')), 0);
  t.is(await deploy(route('a.test', asking('http://auth:9091'))), 1);
  t.is(created.at(-1), 'shop_auth auth:1');
  t.is(await deploy(), 0);
});

test('a route moves within a deployment, and back with its rollback', async (t) => {
  const world = await StackWorld.make();
  const routes = [route('a.test')];
  await world.deploy([shop('shop_web', routes), shop('shop_api', [])]);
  await world.settled();
  await world.deploy([shop('shop_api', routes), shop('shop_web', [])]);
  t.is(await world.settled(), 'DEPLOYED');
  const renamed = [shop('shop_new', routes, 'app:2'), shop('shop_web', [])];
  t.regex(await refusal(world.deploy(renamed)), /shop_api already has this route/);
  world.breakImage('app:2');
  await world.deploy(renamed, {}, { isPruning: true });
  t.is(await world.settled(), 'ROLLED_BACK');
  t.deepEqual(world.named('shop_api')?.spec?.routes, routes);
  t.is(world.named('shop_new')?.isRemoving ?? true, true);
});

test('the automatic rollback of an update leaves out a route that was taken meanwhile', async (t) => {
  const world = await StackWorld.make();
  const update = UpdateConfig.create({ failureAction: FailureAction.ROLLBACK, parallelism: 1 });
  await world.deploy([shop('shop_web', [route('a.test'), route('b.test')]), shop('shop_api', [])]);
  await world.settled();
  world.breakImage('app:2');
  const change = (ref: string, spec: Partial<ServiceSpec>) => {
    const { meta, spec: present } = world.named(ref) ?? {};
    const request = { ref, version: meta?.version, spec: { ...present, ...spec } };
    return world.ask('updateService', { ...request, isImageUnresolved: true } as never);
  };
  await Promise.all([
    change('shop_web', { task: shop('', [], 'app:2').task, routes: [], update }),
    change('shop_api', { routes: [route('a.test')] }),
  ]);
  await world.clock.advance(120_000);
  t.deepEqual(world.named('shop_web')?.spec?.routes, [route('b.test')]);
});

test('the name of the HTTP API needs its port, and is shared with no stack', async (t) => {
  const world = await twoStacks();
  const name = (gatewayHost: string): Promise<string> => setIngress(world, { gatewayHost });
  t.regex(await name('api.example.com'), /needs the HTTP API: set --gateway-port/);
  t.is(await setCluster(world, { gatewayPort: 7443 }), 'accepted');
  t.is(await world.update(root, 'b_web', inB('b.example.com')), 'accepted');
  t.regex(await name('b.example.com'), /is a route of service b_web/);
  t.regex(await name('*.example.com'), /not a wildcard/);
  t.regex(await name('api.example.com/x'), /invalid name/);
  t.is(await name('api.example.com'), 'accepted');
  const below = inB('api.example.com', { path: '/api', isPlainHttp: true });
  t.regex(await world.update(root, 'b_web', below), /is the name of the cluster's HTTP API/);
  t.regex(await setCluster(world, { gatewayPort: 0 }), /--gateway-route ''/);
  t.is(await world.update(root, 'b_web', on('b_net')), 'accepted');
  const published = { ...on('b_net'), service: { endpoint: ports() } };
  t.regex(await world.update(root, 'b_web', published), /in use by the cluster's routes/);
});

test('a published port that bypasses a restriction, and the loss of one, get a warning', async (t) => {
  const world = await StackWorld.make();
  const [open, guarded] = [route('a.test'), route('a.test', { allowedAddresses: ['::1'] })];
  const deploy = async (one: Route, targetPort: number): Promise<string> => {
    const endpoint = EndpointSpec.create({ ports: [PortConfig.create({ targetPort })] });
    const { warnings } = await world.deploy([{ ...shop('shop_web', [one]), endpoint }]);
    await world.settled();
    return warnings.filter((text) => text.includes('a.test')).join();
  };
  t.is(await deploy(open, 8080), '');
  t.regex(await deploy(guarded, 8080), /^shop_web: port 8080 is also published, .* bypass allow/);
  t.is(await deploy(guarded, 9090), '');
  t.regex(await deploy(open, 9090), /^route https:..a.test loses allow/);

  const other = await twoStacks();
  await other.create(root, 'a_web', routed('a.test', asking('http://auth')));
  const spec = aStackService('a_web', routed('a.test'));
  const request = { ref: 'a_web', version: other.service('a_web').meta?.version, spec };
  t.regex(JSON.stringify(await other.must(root, 'updateService', request)), /loses forward-auth/);
});

test('the plan of a new stack lists its routes', async (t) => {
  const world = await TwoStacks.make();
  const spec = aWholeStack('a', [aStackService('a_web', routed('new.example.com'))]);
  const deployStack = DeployStackRequest.create({ spec, isImageUnresolved: true });
  const change = { request: { kind: 'deployStack', deployStack } };
  const { plan } = (await world.must(root, 'planChanges', { change })) as PlanChangesResponse;
  t.regex(plan ? planText(plan) : '', /\+ service a_web\n.*routes +host=new.example.com/s);
});
