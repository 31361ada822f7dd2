import test from 'ava';
import { ClusterError } from '#lib';
import { Resources } from '#proto';
import type { ContainerPlan } from '#agent';
import { cgroupResources, defaultPidsMax } from '#agent/runtime/containerd/oci/cgroup-resources';
import { emptyPlan } from '#test/_support/container-plan';

const resourcesOf = (init: Partial<ContainerPlan>, hasSwapLimit = true, cgroupVersion: 1 | 2 = 1) =>
  cgroupResources({ ...emptyPlan, ...init }, [], { cgroupVersion, hasSwapLimit });
const limits = Resources.create({ memoryBytes: 1 << 20 });

test('without limits only the number of processes is limited', (t) => {
  const resources = resourcesOf({});
  t.deepEqual(resources.pids, { limit: defaultPidsMax });
  t.is(resources.memory, undefined);
  t.is(resources.cpu, undefined);
});

test('limits and reservations become cgroup settings', (t) => {
  const resources = resourcesOf({
    limits: Resources.create({ cpuNano: 1_500_000_000, memoryBytes: 1 << 20, pids: 7 }),
    reservations: Resources.create({ cpuNano: 1_250_000_000, memoryBytes: 1 << 19 }),
  });
  t.deepEqual(resources.memory, { limit: 1 << 20, swap: 2 << 20, reservation: 1 << 19 });
  t.deepEqual(resources.cpu, { quota: 150_000, period: 100_000, shares: 1_280 });
  t.deepEqual(resources.pids, { limit: 7 });
  const one = Resources.create({ cpuNano: 1 });
  t.deepEqual(resourcesOf({ limits: one, reservations: one }).cpu, {
    quota: 1_000,
    period: 100_000,
    shares: 1_024,
  });
});

test('with cgroup v2 a CPU reservation sets the weight itself, never below the default', (t) => {
  for (const [cpus, weight] of [
    [0.1, '100'],
    [1, '100'],
    [2.5, '250'],
    [512, '10000'],
  ] as const) {
    const reservations = Resources.create({ cpuNano: cpus * 1e9 });
    const { cpu, unified } = resourcesOf({ reservations }, true, 2);
    t.deepEqual({ cpu, unified }, { cpu: undefined, unified: { 'cpu.weight': weight } });
    t.is(resourcesOf({ reservations }).unified, undefined);
  }
  t.is(resourcesOf({}, true, 2).unified, undefined);
});

test('CPU shares replace the weight of a reservation, in the same proportion under v1 and v2', (t) => {
  const reservations = Resources.create({ cpuNano: 4e9 });
  for (const [cpuShares, shares, weight] of [
    [1, 2, '1'],
    [512, 512, '50'],
    [1_024, 1_024, '100'],
    [262_144, 262_144, '10000'],
  ] as const)
    for (const plan of [{ cpuShares }, { cpuShares, reservations }]) {
      t.like(resourcesOf(plan), { cpu: { shares }, unified: undefined });
      t.like(resourcesOf(plan, true, 2), { cpu: undefined, unified: { 'cpu.weight': weight } });
    }
});

test('a memory limit works without swap accounting', (t) => {
  t.deepEqual(resourcesOf({ limits }, false).memory, { limit: 1 << 20 });
  t.deepEqual(resourcesOf({ limits, memorySwapBytes: -1 }, false).memory, { limit: 1 << 20 });
  const error = t.throws(() => resourcesOf({ limits, memorySwapBytes: 1 << 21 }, false), {
    instanceOf: ClusterError,
  });
  t.regex(error?.message ?? '', /does not support swap limits: boot it with swapaccount=1/);
});

test('--memory-swap limits memory plus swap', (t) => {
  t.is(resourcesOf({ limits, memorySwapBytes: 1 << 20 }).memory?.swap, 1 << 20);
  t.is(resourcesOf({ limits, memorySwapBytes: -1 }).memory?.swap, -1);
  t.is(resourcesOf({ memorySwapBytes: 1 << 20 }).memory, undefined);
});

test('requested devices are allowed, and all devices for privileged containers', (t) => {
  const fuse = { type: 'c', major: 10, minor: 229 } as const;
  const node = { ...fuse, path: '/dev/fuse', fileMode: 0o600, uid: 0, gid: 0 };
  const { devices } = cgroupResources(emptyPlan, [{ node, access: 'rw' }], {
    cgroupVersion: 2,
    hasSwapLimit: true,
  });
  t.deepEqual(devices.at(-1), { allow: true, ...fuse, access: 'rw' });
  t.deepEqual(resourcesOf({ isPrivileged: true }).devices, [{ allow: true, access: 'rwm' }]);
});
