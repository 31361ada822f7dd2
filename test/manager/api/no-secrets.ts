/** No API method returns a secret, except those meant to. Covers every method, including any added later. */
import test from 'ava';
import { ClusterLock, ClusterSpec, ContainerSpec, ControlService, FileReference } from '#proto';
import { Credential, CredentialHashes, Provider, ProviderSpec, User } from '#proto';
import { ConfigSpec, NetworkSpec, VolumeSpec } from '#proto';
import { DeployStackRequest, LoginRegistryRequest, RegistryAuth, RootRotation } from '#proto';
import { SecretSpec, StackSecret, StackSpec, Task, TaskSpec, WatchRequest } from '#proto';
import type { Method } from '#proto';
import { aCall, aReadyNode, aSpec, makeTestControl } from '../../_support/control.ts';
import type { TestControl } from '../../_support/control.ts';

type AnyMethod = Method<unknown, unknown>;

/** A marker contained in every secret in this test. */
const mark = 'CONFIDENTIAL';
const hidden = Buffer.from(mark);
const registryAuth = RegistryAuth.create({ username: 'ann', password: mark, identityToken: mark });

/** Methods whose purpose is to return tokens, keys and secrets. */
const revealing = [
  'getJoinTokens',
  'rotateJoinToken',
  'getUnlockKey',
  'rotateUnlockKey',
  'showSecret',
];

/** Names and ids of the objects below. */
const refs = ['', 'web', 'other', 'password', 'shop', 't1', 'n1', 'registry.example'];

async function filled(): Promise<TestControl> {
  const own = await makeTestControl({ makeToken: () => mark });
  const { control, store } = own;
  const container = ContainerSpec.create({
    image: 'registry/web:1',
    registryAuth,
    secrets: [FileReference.create({ source: 'password' })],
  });
  const task = TaskSpec.create({ containers: [container], initContainers: [container] });
  const spec = aSpec({ task });
  const call = aCall();
  await control.createSecret({ spec: SecretSpec.create({ name: 'password' }), data: hidden }, call);
  const isImageUnresolved = true;
  const { service } = await control.createService({ spec, isImageUnresolved }, call);
  const version = service?.meta?.version ?? 0;
  const changed = { ...spec, labels: { a: 'b' } };
  const update = { ref: 'web', version, spec: changed, rollback: false, isImageUnresolved };
  await control.updateService(update as never, call);
  const name = 'other';
  await control.createConfig({ spec: ConfigSpec.create({ name }), data: Buffer.from('a') }, call);
  await control.createNetwork({ spec: NetworkSpec.create({ name }) }, call);
  await control.createVolume({ spec: VolumeSpec.create({ name }) }, call);
  const secret = StackSecret.create({
    spec: SecretSpec.create({ name: 'shop_key' }),
    data: hidden,
  });
  const stack = StackSpec.create({
    name: 'shop',
    services: [{ ...spec, name: 'shop_web' }],
    tests: [{ ...spec, name: 'shop_test' }],
    secrets: [secret],
  });
  await control.deployStack(DeployStackRequest.create({ spec: stack, isImageUnresolved }), call);
  const login = { registry: 'registry.example', auth: registryAuth, skipCheck: true };
  await control.loginRegistry(LoginRegistryRequest.create(login), call);
  await store.update((tx) => {
    const [cluster] = [...tx.list('cluster')];
    if (cluster?.rootCa === undefined) return;
    tx.update('cluster', {
      ...cluster,
      storeVersion: 4,
      spec: ClusterSpec.create({ ...cluster.spec, autolockManagers: true }),
      rootCa: { ...cluster.rootCa, keyPem: hidden, joinTokens: { worker: mark, manager: mark } },
      rootRotation: RootRotation.create({ keyPem: hidden, digest: 'next' }),
      lock: ClusterLock.create({ unlockKey: hidden, version: 1 }),
    });
    tx.create('user', User.create({ id: 'u1', name }));
    const hashes = CredentialHashes.create({ current: hidden, refreshToken: mark });
    tx.create('credential', Credential.create({ id: 'c1', userId: 'u1', hashes }));
    tx.create(
      'provider',
      Provider.create({
        id: 'p1',
        spec: ProviderSpec.create({ name, clientSecret: mark, dashboardClientSecret: mark }),
      }),
    );
    tx.create('node', aReadyNode('n1', 'host1'));
    tx.create('task', Task.create({ id: 't1', serviceId: service?.id ?? '', spec: task }));
  });
  return own;
}

/** Requests with each name in the fields that name an object. */
function requestsOf({ request }: AnyMethod): readonly unknown[] {
  // No name is both a service and a node, and a service would wait for nodes to connect.
  if (request === ControlService.getUsageHistory.request)
    return [ControlService.getUsageHistory.request.create({ refs: ['t1'] })];
  const named = request.fields.filter(
    ({ name, type, shape }) =>
      type === 'string' && /ref|name|registry/i.test(name) && shape !== 'map',
  );
  const make = (ref: string): unknown =>
    request.create(
      Object.fromEntries(
        named.map(({ name, shape }) => [name, shape === 'list' ? [ref] : ref]),
      ) as never,
    );
  return named.length === 0 ? [request.create()] : refs.map(make);
}

test('no response contains a secret', async (t) => {
  const { control } = await filled();
  const all = Object.entries(ControlService) as unknown as [keyof typeof control, AnyMethod][];
  const isRead = (name: string): boolean => /^(?:get|list)/.test(name);
  // Removals come last.
  const rank = (name: string): number => (isRead(name) ? 0 : name.startsWith('remove') ? 2 : 1);
  const answered = new Set<string>();
  for (const [name, method] of all.toSorted(([a], [b]) => rank(a) - rank(b))) {
    if (method.requestStream || method.responseStream || revealing.includes(name)) continue;
    for (const request of requestsOf(method)) {
      const handler = control[name] as (request: unknown, context: unknown) => Promise<unknown>;
      let bytes: Uint8Array;
      try {
        bytes = method.response.encode(await handler(request, aCall()));
        answered.add(name);
      } catch (error) {
        bytes = Buffer.from(String(error));
      }
      t.false(Buffer.from(bytes).includes(mark), name);
    }
  }
  const silent = all.map(([name]) => name).filter((name) => isRead(name) && !answered.has(name));
  // Listing backups or snapshots needs a node that answers: test/daemon/volumes.ts.
  t.deepEqual(silent, [...revealing.filter(isRead), 'listVolumeBackups', 'listSnapshots']);
});

test('watches contain no secrets', async (t) => {
  const { control } = await filled();
  const abort = new AbortController();
  // The retained changes, including the previous version of each object.
  const request = WatchRequest.create({ isDetailed: true, sinceMs: 1 });
  const kinds = new Set<string | undefined>();
  for await (const message of control.watch(request, aCall({ kind: 'local' }, abort.signal))) {
    for (const { object } of message.events) kinds.add(object?.kind);
    const bytes = ControlService.watch.response.encode(message);
    t.false(Buffer.from(bytes).includes(mark));
    if (kinds.has('task')) break;
  }
  abort.abort();
  t.is(kinds.size, 7, [...kinds].join());
});
