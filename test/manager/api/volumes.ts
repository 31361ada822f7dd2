/** The rules for cluster volumes, and for mounts that refer to them. */
import test from 'ava';
import { seededRandom } from '#lib';
import {
  CreateServiceRequest,
  CreateVolumeRequest,
  GetVolumeRequest,
  Mount,
  MountKind,
  NodeDescription,
  NodeState,
  NodeStatus,
  RemoveNodeRequest,
  RemoveVolumeRequest,
  ServiceSpec,
  StackSpec,
  UpdateServiceRequest,
  VolumeSearch,
  VolumeSpec,
} from '#proto';
import type { Service } from '#proto';
import { applyStack } from '#manager/workloads/stacks/apply-stack';
import { convertedLabel } from '#manager/volumes/write-volume';
import { stackLabel } from '#spec/stack-label';
import {
  aCall,
  aReadyNode,
  makeTestControl,
  refusal,
  withContainer,
} from '../../_support/control.ts';
import type { TestControl } from '../../_support/control.ts';

const { VOLUME, CLUSTER } = MountKind;

const mounting = (
  name: string,
  init: Partial<Mount>,
  more: Partial<ServiceSpec> = {},
): ServiceSpec =>
  ServiceSpec.create({
    ...withContainer({ mounts: [Mount.create({ target: '/data', kind: VOLUME, ...init })] }),
    ...more,
    name,
  });

async function createService(
  { control: handlers }: TestControl,
  spec: ServiceSpec,
): Promise<Service | undefined> {
  const request = CreateServiceRequest.create({ spec, isImageUnresolved: true });
  return (await handlers.createService(request, aCall())).service;
}

const createVolume = (
  { control: handlers }: TestControl,
  init: Partial<VolumeSpec>,
): Promise<unknown> =>
  handlers.createVolume(
    CreateVolumeRequest.create({ spec: VolumeSpec.create(init) }),
    aCall(),
  ) as Promise<unknown>;

const kindOf = (service: Service | undefined): MountKind | undefined =>
  service?.spec?.task?.containers[0]?.mounts[0]?.kind;

test('a mount uses the cluster volume if the volume was created before the service', async (t) => {
  const control = await makeTestControl();
  t.is(kindOf(await createService(control, mounting('old', { source: 'shared' }))), VOLUME);
  t.is(
    await refusal(createVolume(control, { name: 'shared' })),
    "FAILED_PRECONDITION: service old uses shared as a separate volume on each node: choose another name, or run 'tsctl volume convert shared'",
  );
  await createVolume(control, { name: 'db' });
  t.is(kindOf(await createService(control, mounting('new', { source: 'db' }))), CLUSTER);
  const { services } = await control.control.getVolume(
    GetVolumeRequest.create({ ref: 'DB' }),
    aCall(),
  );
  t.deepEqual(services, ['new']);
  t.regex(
    await refusal(
      control.control.removeVolume(
        RemoveVolumeRequest.create({ ref: 'db' }),
        aCall(),
      ) as Promise<unknown>,
    ),
    /^FAILED_PRECONDITION: volume db is in use by service new:/,
  );
});

test('per-slot names are resolved; names that depend on the node are rejected', async (t) => {
  const control = await makeTestControl();
  const slots = mounting('kv', { kind: CLUSTER, source: 'kv-{{.Task.Slot}}' });
  await createService(control, slots);
  t.regex(
    await refusal(
      createService(control, mounting('a', { kind: CLUSTER, source: '{{.Node.Hostname}}' })),
    ),
    /^INVALID_SPEC: .*the name cannot depend on the node/,
  );
  t.regex(
    await refusal(
      createService(
        control,
        mounting('b', { kind: CLUSTER, source: 'x' }, { mode: { kind: 'global', global: {} } }),
      ),
    ),
    /^INVALID_SPEC: .*a global service cannot use it/,
  );
  t.regex(
    await refusal(
      createService(control, mounting('c', { kind: CLUSTER, source: 'x', isExisting: true })),
    ),
    /^NOT_FOUND: volume x not found: create it with/,
  );
});

const refused: readonly (readonly [Partial<VolumeSpec>, RegExp])[] = [
  [{ name: '-x' }, /invalid volume name/],
  [{ name: 'x', driver: 'ceph' }, /driver "ceph" is not supported: use local/],
  [{ name: 'x', options: { size: '1G' } }, /unknown --opt "size"/],
  [{ name: 'x', options: { type: 'ext4', device: '/dev/sda1' } }, /"ext4" is not supported/],
  [{ name: 'x', options: { o: 'bind', device: '/srv/../etc' } }, /not an absolute path/],
  [{ name: 'x', options: { type: 'nfs', device: 'data' } }, /use :\/PATH with o=addr=SERVER/],
];

test('invalid volumes are refused with the reason', async (t) => {
  const control = await makeTestControl();
  for (const [spec, message] of refused)
    t.regex(await refusal(createVolume(control, spec)), message);
  await createVolume(control, { name: 'x', options: { type: 'nfs', o: 'addr=s', device: ':/d' } });
  t.regex(await refusal(createVolume(control, { name: 'X' })), /^ALREADY_EXISTS/);
});

for (const [how, place] of [
  ['holds', { nodeId: 'n9' }],
  ['may hold, after a cluster restore,', { nodeId: 'n1', search: VolumeSearch.create() }],
] as const)
  test(`a lost node that ${how} volume data can only be removed with force`, async (t) => {
    const control = await makeTestControl();
    await createVolume(control, { name: 'db' });
    await control.store.update((tx) => {
      const status = NodeStatus.create({ state: NodeState.DOWN });
      tx.create('node', aReadyNode('n9', 'host9', { status }));
      const volume = tx.byName('volume', 'db');
      if (volume !== undefined) tx.update('volume', { ...volume, ...place });
    });
    const remove = (force: boolean): Promise<unknown> =>
      control.control.removeNode(
        RemoveNodeRequest.create({ ref: 'n9', force }),
        aCall(),
      ) as Promise<unknown>;
    t.regex(await refusal(remove(false)), /node host9 has the data of volume db:/);
    await t.notThrowsAsync(remove(true));
  });

const reportLocal = ({ store }: TestControl, ...volumes: string[]): Promise<unknown> => {
  const description = NodeDescription.create({ hostname: 'host9', volumes });
  return store.update((tx) => tx.create('node', aReadyNode('n9', 'host9', { description })));
};

const hiding = (name: string): RegExp =>
  new RegExp(
    `^FAILED_PRECONDITION: .*local volume ${name} on host9: .*'tsctl volume convert ${name}'.*'tsctl volume rm --local ${name}'`,
  );

test('no command creates a cluster volume that hides a local one', async (t) => {
  const control = await makeTestControl();
  const update = async (spec: ServiceSpec): Promise<unknown> => {
    const version = control.store.view((tx) => tx.serviceByName(spec.name))?.meta?.version ?? 0;
    const request = { ref: spec.name, version, spec, isImageUnresolved: true };
    return await control.control.updateService(UpdateServiceRequest.create(request), aCall());
  };
  const slots = (replicas: number): ServiceSpec =>
    mounting(
      'kv',
      { kind: CLUSTER, source: 'kv-{{.Task.Slot}}' },
      { mode: { kind: 'replicated', replicated: { replicas } } },
    );
  await createVolume(control, { name: 'both' });
  await createService(control, mounting('l2', { source: 'l2' }));
  await reportLocal(control, 'both', 'kv-3', 'l2', 'left');

  t.regex(await refusal(createVolume(control, { name: 'LEFT' })), hiding('left'));
  const left = mounting('a', { kind: CLUSTER, source: 'left' });
  t.regex(await refusal(createService(control, left)), hiding('left'));
  t.regex(await refusal(update(mounting('l2', { kind: CLUSTER, source: 'l2' }))), hiding('l2'));
  await createService(control, slots(2));
  t.regex(await refusal(update(slots(3))), hiding('kv-3'));

  await update(mounting('l2', { source: 'l2', target: '/other' }));
  await createService(control, mounting('b', { kind: CLUSTER, source: 'both' }));
  t.regex(await refusal(createVolume(control, { name: 'both' })), /^ALREADY_EXISTS/);
});

test('a stack does not hide a local volume, and takes over a converted one', async (t) => {
  const control = await makeTestControl();
  const labels = { [stackLabel]: 'g' };
  const deploy = (name: string): Promise<unknown> => {
    const volumes = [VolumeSpec.create({ name, driver: 'local', labels })];
    const spec = StackSpec.create({ name: 'g', volumes });
    const content = { spec, digestsOf: () => [], removed: new Set<string>() };
    return control.store.update((tx) =>
      applyStack(tx, content, { random: seededRandom(1), nowMs: 1 }),
    );
  };
  await createVolume(control, { name: 'g_kept', labels: { [convertedLabel]: 'true' } });
  await createVolume(control, { name: 'g_other' });
  await reportLocal(control, 'g_dbv', 'g_kept');
  t.regex(await refusal(deploy('g_dbv')), hiding('g_dbv'));
  t.regex(await refusal(deploy('g_other')), /does not belong to a stack/);
  await deploy('g_kept');
  t.deepEqual(
    control.store.view((tx) => tx.byName('volume', 'g_kept')?.spec?.labels),
    labels,
  );
});
