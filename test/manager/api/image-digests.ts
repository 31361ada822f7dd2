import test from 'ava';
import {
  ContainerSpec,
  HeldImage,
  HeldImages,
  ManagerStatus,
  RegistryAuth,
  ResolvedImage,
  UpdateServiceRequest,
} from '#proto';
import type { ImageDigest, Service, WorkResolveImage } from '#proto';
import { ReportedImages } from '#manager/images/reported-images';
import { aCall, aReadyNode, makeTestControl, withContainer } from '../../_support/control.ts';
import type { TestControl, TestControlOptions } from '../../_support/control.ts';
import { FakeWorker } from '../../_support/fake-worker.ts';
import { VirtualClock } from '../../_support/virtual-clock.ts';

const call = aCall();
const digest = (digit: number): string => `sha256:${String(digit).repeat(64)}`;

interface Own extends TestControl {
  readonly clock: VirtualClock;
  readonly held: ReportedImages;
  /** The digests in the registry by name; undefined = it does not respond. */
  readonly registry: Map<string, string>;
  readonly asked: WorkResolveImage[];
}

/** Nodes n1 and n2, whose agents query a registry. */
async function make(canResolve = true, options: TestControlOptions = {}): Promise<Own> {
  const clock = new VirtualClock();
  const held = new ReportedImages();
  const own = await makeTestControl({ clock, reportedImages: held, ...options });
  const registry = new Map<string, string>();
  const asked: WorkResolveImage[] = [];
  for (const nodeId of ['n1', 'n2']) {
    new FakeWorker(own.work, nodeId, (stream) => {
      const { kind } = stream.request;
      if (kind?.kind !== 'resolveImage') return;
      asked.push(kind.resolveImage);
      const found = registry.get(kind.resolveImage.image);
      if (found === undefined) return stream.done('no such image', 'IMAGE_NOT_FOUND');
      if (found === '') return;
      const resolvedImage = ResolvedImage.create({ digest: found });
      stream.say({ kind: 'resolvedImage', resolvedImage }).done();
    });
    held.set(nodeId, HeldImages.create({ canResolve }));
  }
  return { ...own, clock, held, registry, asked };
}

const holds = (own: Own, nodeId: string, image: string, one: string, loadedAtMs = 0): void =>
  own.held.set(
    nodeId,
    HeldImages.create({
      canResolve: true,
      images: [HeldImage.create({ names: [image], digest: one, loadedAtMs })],
    }),
  );

async function create(own: Own, image: string, isImageUnresolved = false) {
  const request = { spec: withContainer({ image }), isImageUnresolved };
  return await own.clock.resolve(own.control.createService(request, call), 10_000);
}

async function update(own: Own, init: Partial<UpdateServiceRequest>) {
  const { service } = await own.control.getService({ ref: 'web' }, call);
  const request = UpdateServiceRequest.create({
    ref: 'web',
    version: service?.meta?.version ?? 0,
    spec: service?.spec,
    ...init,
  });
  return await own.clock.resolve(own.control.updateService(request, call), 10_000);
}

const digestsOf = (digests: readonly ImageDigest[] | undefined): readonly string[] =>
  (digests ?? []).map((one) => `${one.image} ${one.digest.slice(7, 8)}`);
const runs = (service: Service | undefined): readonly string[] => digestsOf(service?.imageDigests);

test('a new service runs the digest of the tag in the registry', async (t) => {
  const own = await make();
  own.registry.set('reg.lan/app:latest', digest(1));
  const { service, warnings } = await create(own, 'reg.lan/app:latest');
  t.deepEqual(runs(service), ['reg.lan/app:latest 1']);
  t.is(service?.spec?.task?.containers[0]?.image, 'reg.lan/app:latest', 'the spec is as given');
  t.deepEqual(warnings, []);
});

test('the most recently loaded image is used without querying a registry', async (t) => {
  const own = await make();
  own.registry.set('app', digest(9));
  holds(own, 'n1', 'app:latest', digest(1), 100);
  holds(own, 'n2', 'app:latest', digest(2), 200);
  const { service } = await create(own, 'app');
  t.deepEqual(runs(service), ['app 2']);
  t.true(service?.imageDigests[0]?.isLoaded);
  t.is(own.asked.length, 0);
});

test('ResolveImage finds a loaded image, and asks the registry unless it is told not to', async (t) => {
  const own = await make();
  own.registry.set('web:1', digest(9));
  holds(own, 'n1', 'app:1', digest(1), 100);
  const resolve = (image: string, isLoadedOnly: boolean) =>
    own.clock.resolve(own.control.resolveImage({ image, isLoadedOnly }, call), 10_000);
  t.like(await resolve('app:1', true), { digest: { digest: digest(1), isLoaded: true } });
  await t.throwsAsync(resolve('web:1', true), { code: 'NOT_FOUND' });
  t.is(own.asked.length, 0);
  t.like(await resolve('web:1', false), { digest: { digest: digest(9), isLoaded: false } });
});

test('if the registry does not respond, the digest pulled by nodes is used', async (t) => {
  const own = await make();
  holds(own, 'n2', 'app:1', digest(3));
  const { service, warnings } = await create(own, 'app:1');
  t.deepEqual(runs(service), ['app:1 3']);
  t.deepEqual(warnings, []);
});

test('an unknown image causes a warning, not an error', async (t) => {
  const own = await make();
  const { service, warnings } = await create(own, 'app:1');
  t.deepEqual(runs(service), []);
  t.regex(warnings.join(), /app:1 could not be resolved.*each node may run a different version/);
});

test('agents of the previous release are not used to query registries', async (t) => {
  const own = await make(false);
  const before = own.clock.now();
  const { warnings } = await create(own, 'app:1');
  t.is(warnings.length, 1);
  t.is(own.clock.now(), before);
  t.is(own.asked.length, 0);
});

test('an unresponsive registry delays one request by 3 s and is then skipped for a minute', async (t) => {
  const own = await make();
  own.registry.set('app:1', '');
  const start = own.clock.now();
  await create(own, 'app:1');
  t.is(own.clock.now() - start, 3_000);
  const request = { spec: { ...withContainer({ image: 'app:1' }), name: 'other' } };
  await own.clock.resolve(own.control.createService(request, call), 10_000);
  t.is(own.clock.now() - start, 3_000);
});

test('with --no-resolve-image nodes resolve the name, also after a forced update', async (t) => {
  const own = await make();
  own.registry.set('app:1', digest(1));
  t.deepEqual(runs((await create(own, 'app:1', true)).service), ['app:1 ']);
  const spec = withContainer({ image: 'app:1', env: ['A=1'] });
  t.deepEqual(runs((await update(own, { spec })).service), ['app:1 ']);
});

test('an update with the same image name runs the newly pushed image', async (t) => {
  const own = await make();
  own.registry.set('app:latest', digest(1));
  const first = (await create(own, 'app:latest')).service;
  own.registry.set('app:latest', digest(2));
  const same = (await update(own, {})).service;
  t.deepEqual(runs(same), ['app:latest 1'], 'any other update keeps the digest');
  t.is(same?.specVersion, first?.specVersion);
  const pushed = (await update(own, { isImageUpdated: true })).service;
  t.deepEqual(runs(pushed), ['app:latest 2']);
  t.true((pushed?.specVersion ?? 0) > (same?.specVersion ?? 0), 'tasks are replaced');
  const again = (await update(own, { isImageUpdated: true })).service;
  t.is(again?.specVersion, pushed?.specVersion, 'nothing is replaced by the same image');
});

test('a rollback restores the previous digest', async (t) => {
  const own = await make();
  own.registry.set('app:latest', digest(1));
  await create(own, 'app:latest');
  own.registry.set('app:latest', digest(2));
  await update(own, { isImageUpdated: true });
  const { service } = await update(own, { rollback: true });
  t.deepEqual(runs(service), ['app:latest 1']);
  t.deepEqual(digestsOf(service?.previousImageDigests), ['app:latest 2']);
});

test('an image that can no longer be resolved keeps its digest, with a warning', async (t) => {
  const own = await make();
  own.registry.set('app:latest', digest(1));
  await create(own, 'app:latest');
  own.registry.delete('app:latest');
  const { service, warnings } = await update(own, { isImageUpdated: true });
  t.deepEqual(runs(service), ['app:latest 1']);
  t.is(warnings.length, 1);
  t.regex(warnings.join(), /stays at sha256:1111/);
});

test('each image of a service is resolved with the credentials of its container', async (t) => {
  const own = await make();
  own.registry.set('app:1', digest(1)).set('init:1', digest(2));
  const registryAuth = RegistryAuth.create({ username: 'me', password: 'secret' });
  const spec = withContainer({ image: 'app:1', registryAuth });
  const initContainers = [ContainerSpec.create({ image: 'init:1' })];
  const whole = { ...spec, task: spec.task && { ...spec.task, initContainers } };
  const created = own.control.createService({ spec: whole }, call);
  const { service } = await own.clock.resolve(created, 1000);
  t.deepEqual(runs(service), ['app:1 1', 'init:1 2']);
  t.deepEqual(
    own.asked.find(({ image }) => image === 'app:1')?.auth?.username,
    registryAuth.username,
  );
});

test('a new leader waits for reports of loaded images before it queries registries', async (t) => {
  const own = await make();
  own.registry.set('app:1', digest(9));
  own.held.restart(['n1', 'n2', 'lost'], own.clock.monotonic());
  own.clock.after(300, () => holds(own, 'n1', 'app:1', digest(1), 100));
  own.clock.after(400, () => holds(own, 'n2', 'other:1', digest(2)));
  const start = own.clock.now();
  const { service } = await create(own, 'app:1');
  t.deepEqual(runs(service), ['app:1 1']);
  t.is(own.asked.length, 0);
  t.is(own.clock.now() - start, 3_000, 'a lost node is waited for no longer');
});

test('a new leader does not wait for the node of the failed leader', async (t) => {
  const members = [
    { raftId: 1, isLeader: true, reachable: true, isSilent: false },
    { raftId: 2, isLeader: false, reachable: true, isSilent: true },
  ];
  const own = await make(true, { managerStatus: () => members });
  await own.store.update((tx) => {
    const managerStatus = ManagerStatus.create({ raftId: 2, address: 'host3:7377' });
    tx.create('node', aReadyNode('lost', 'host3', { managerStatus }));
  });
  own.registry.set('app:1', digest(9));
  own.held.restart(['n1', 'n2', 'lost'], own.clock.monotonic());
  own.clock.after(100, () => holds(own, 'n1', 'app:1', digest(1), 100));
  own.clock.after(400, () => holds(own, 'n2', 'other:1', digest(2)));
  const start = own.clock.now();
  const { service } = await create(own, 'app:1');
  t.deepEqual(runs(service), ['app:1 1']);
  t.is(own.clock.now() - start, 400, 'until the nodes that are there have reported');
});

test('no image is resolved while nodes are pruning', async (t) => {
  const own = await make();
  holds(own, 'n1', 'app:1', digest(1), 100);
  const removing = Promise.withResolvers<void>();
  const pruning = own.held.claims.whilePruning(() => removing.promise);
  own.clock.after(500, () => {
    own.held.set('n1', HeldImages.create());
    removing.resolve();
  });
  const { service } = await create(own, 'app:1');
  await pruning;
  t.deepEqual(runs(service), [], 'what was removed is not promised');
});
