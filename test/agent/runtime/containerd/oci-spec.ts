import test from 'ava';
import { ClusterError, allCapabilities, defaultCapabilities } from '#lib';
import type { ContainerPlan } from '#agent';
import { capabilitiesOf, capabilitySet } from '#agent/runtime/containerd/oci/capabilities';
import { buildSpec } from '#agent/runtime/containerd/oci/oci-spec';
import type { SpecContext } from '#agent/runtime/containerd/oci/oci-spec';
import { signalNumber } from '#agent/runtime/containerd/signals';
import { resolveUser } from '#agent/runtime/containerd/oci/user';
import { emptyPlan } from '#test/_support/container-plan';

const plan: ContainerPlan = {
  ...emptyPlan,
  args: ['serve'],
  env: ['A=b'],
  networkNamespacePath: '/run/netns/ts-task1',
};
const context: SpecContext = {
  user: { uid: 0, gid: 0, additionalGids: [] },
  cgroupParent: '/tessera/',
  cgroupVersion: 1,
  arch: 'x64',
  hasSeccomp: true,
  hasSwapLimit: true,
  readOnlyFolders: new Set(['/s']),
  apparmorProfile: undefined,
  capabilities: allCapabilities,
  maskedPaths: [],
  devices: [],
  openFilesMax: undefined,
};
const build = (init: Partial<ContainerPlan> = {}, around: Partial<SpecContext> = {}) =>
  buildSpec({ ...plan, ...init }, { ...context, ...around });
const namespaces = (spec: ReturnType<typeof build>) =>
  spec.linux.namespaces.map(({ type }) => type);
const code = (work: () => unknown): string => {
  try {
    work();
    return '';
  } catch (error) {
    return error instanceof ClusterError ? error.code : String(error);
  }
};

test('a container has its own namespaces and joins the network namespace of its task', (t) => {
  const spec = build();
  t.deepEqual(namespaces(spec), ['pid', 'ipc', 'uts', 'mount', 'network']);
  t.is(spec.linux.namespaces.at(-1)?.path, '/run/netns/ts-task1');
  t.is(spec.linux.cgroupsPath, '/tessera/task1.main');
  t.is(spec.annotations['io.containerd.runc.v2.group'], 'task1');
});

test('a container in the host’s network namespace gets no network sysctls', (t) => {
  const spec = build({ networkNamespacePath: '' });
  t.false(namespaces(spec).includes('network'));
  t.deepEqual(spec.linux.sysctl, {});
});

test('with cgroup v2 a container has its own cgroup namespace', (t) => {
  t.true(namespaces(build({}, { cgroupVersion: 2 })).includes('cgroup'));
});

test('root has the default capabilities, other users no effective ones', (t) => {
  const root = build().process.capabilities;
  t.deepEqual(root.effective.toSorted(), [...defaultCapabilities].toSorted());
  const other = build({}, { user: { uid: 1000, gid: 1000, additionalGids: [] } }).process;
  t.deepEqual(other.capabilities.effective, []);
  t.deepEqual(other.capabilities.permitted, []);
  t.false(other.noNewPrivileges, 'programs like sudo and ping work');
});

test('capabilities are dropped and added by name, in this order', (t) => {
  t.true(capabilitySet(['net_admin'], []).includes('CAP_NET_ADMIN'));
  t.deepEqual(capabilitySet(['CAP_CHOWN'], ['ALL']), ['CAP_CHOWN']);
  t.false(capabilitySet([], ['NET_RAW']).includes('CAP_NET_RAW'));
  t.deepEqual(capabilitySet(['all'], []), allCapabilities);
  t.false(capabilitySet(['ALL'], ['SYS_ADMIN']).includes('CAP_SYS_ADMIN'));
  t.deepEqual(capabilitySet(['ALL'], [], capabilitiesOf('21')), ['CAP_CHOWN', 'CAP_KILL']);
  t.is(
    code(() => capabilitySet(['FLY'], [])),
    'INVALID_SPEC',
  );
});

test('a plan that cannot be run is INVALID_SPEC', (t) => {
  t.is(
    code(() => build({ args: [] })),
    'INVALID_SPEC',
  );
  t.is(
    code(() => build({ workingDirectory: 'relative' })),
    'INVALID_SPEC',
  );
  const mount = { kind: 'tmpfs', source: '', isReadOnly: false, sizeBytes: 0, mode: 0 } as const;
  t.is(
    code(() => build({ mounts: [{ ...mount, target: 'no' }] })),
    'INVALID_SPEC',
  );
});

test('a mount replaces a standard mount on the same target, and comes after its parent mounts', (t) => {
  const mount = { kind: 'bind', source: '/s', isReadOnly: true, sizeBytes: 0, mode: 0 } as const;
  const spec = build({
    mounts: [
      { ...mount, target: '/data/inner/deep' },
      { ...mount, target: '/data' },
      { ...mount, kind: 'tmpfs', target: '/dev/shm', sizeBytes: 4096, isReadOnly: false },
    ],
  });
  const targets = spec.mounts.map(({ destination }) => destination);
  t.true(targets.indexOf('/data') < targets.indexOf('/data/inner/deep'));
  t.is(targets.filter((target) => target === '/dev/shm').length, 1);
  const shm = spec.mounts.find(({ destination }) => destination === '/dev/shm');
  t.true(shm?.options.includes('size=4096'));
  const data = spec.mounts.find(({ destination }) => destination === '/data');
  t.deepEqual(data?.options, ['rbind', 'rprivate', 'ro', 'rro']);
});

test('TERM is set for a terminal unless the spec sets it', (t) => {
  t.true(build({ tty: true }).process.env.includes('TERM=xterm'));
  t.deepEqual(build({ tty: true, env: ['TERM=vt100'] }).process.env, ['TERM=vt100']);
});

test('sysctls of the task override the defaults', (t) => {
  const name = 'net.ipv4.ip_unprivileged_port_start';
  t.is(build().linux.sysctl[name], '0');
  t.is(build({ sysctls: { [name]: '1024' } }).linux.sysctl[name], '1024');
});

const files = {
  passwd: 'root:x:0:0::/root:/bin/sh\napp:x:1000:1001::/:/bin/sh\nbroken\n# none:x:5:5\n',
  group: 'root:x:0:\napp:x:1001:\nextra:x:1002:app,other\n',
};

test('a user is found by name or number, with its groups', (t) => {
  const app = { uid: 1000, gid: 1001, additionalGids: [1001, 1002] };
  t.deepEqual(resolveUser('app', [], files), app);
  t.deepEqual(resolveUser('1000', [], files), app);
  t.deepEqual(resolveUser('', [], files), { uid: 0, gid: 0, additionalGids: [0] });
  t.deepEqual(resolveUser('77', [], files), { uid: 77, gid: 0, additionalGids: [0] });
});

test("a specified group replaces the user's groups; extra groups are added", (t) => {
  t.deepEqual(resolveUser('app:extra', [], files), {
    uid: 1000,
    gid: 1002,
    additionalGids: [1002],
  });
  t.deepEqual(resolveUser('5:6', ['extra', '9', '6'], files), {
    uid: 5,
    gid: 6,
    additionalGids: [6, 1002, 9],
  });
});

test('a user or group that the image does not have is INVALID_SPEC', (t) => {
  for (const user of ['who', 'app:who', '4294967296', '1:4294967296'])
    t.is(
      code(() => resolveUser(user, [], files)),
      'INVALID_SPEC',
      user,
    );
  t.is(
    code(() => resolveUser('', ['who'], files)),
    'INVALID_SPEC',
  );
});

test('signals are parsed by name and number', (t) => {
  t.is(signalNumber('SIGTERM'), 15);
  t.is(signalNumber('term'), 15);
  t.is(signalNumber('9'), 9);
  t.is(signalNumber('RTMIN+3'), 37);
  t.is(signalNumber('SIGRTMAX-1'), 63);
  for (const name of ['SIGNOPE', '0', '65', 'RTMAX+1', '', '-1'])
    t.is(
      code(() => signalNumber(name)),
      'INVALID_ARGUMENT',
      name,
    );
});

test('the default limit of open files is 2^20, or the hard limit of containerd if that is lower', (t) => {
  const limitsOf = (openFilesMax: number | undefined, ulimits: ContainerPlan['ulimits'] = []) =>
    build({ ulimits }, { openFilesMax }).process.rlimits;
  const files = (soft: number, hard = soft) => [{ type: 'RLIMIT_NOFILE', soft, hard }];
  t.deepEqual(limitsOf(1_073_741_816), files(1_048_576));
  t.deepEqual(limitsOf(524_288), files(524_288));
  t.deepEqual(limitsOf(524_288, [{ name: 'nofile', soft: 5, hard: 2 ** 21 }]), files(5, 2 ** 21));
  t.is(limitsOf(undefined), undefined);
});
