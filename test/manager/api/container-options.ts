/** Invalid container options are rejected with a message that says what to do. */
import test from 'ava';
import {
  ContainerSpec,
  Mount,
  MountKind,
  ResourceRequirements,
  Resources,
  SecurityOptions,
  TaskSpec,
  FileReference,
  HealthCheck,
} from '#proto';
import type { ServiceSpec } from '#proto';
import { aCall, aSpec, makeTestControl, refusal, withContainer } from '../../_support/control.ts';

const task = (init: Partial<TaskSpec>): ServiceSpec =>
  aSpec({
    task: TaskSpec.create({ containers: [ContainerSpec.create({ image: 'web' })], ...init }),
  });
const volume = (source: string, isExisting = false) =>
  withContainer({
    mounts: [Mount.create({ kind: MountKind.VOLUME, source, target: '/a', isExisting })],
  });
const device = (source: string, access = '') =>
  withContainer({ devices: [{ source, target: '', access }] });
const swap = (memorySwapBytes: number, memoryBytes = 0) =>
  task({
    resources: ResourceRequirements.create({
      memorySwapBytes,
      limits: Resources.create({ memoryBytes }),
    }),
  });

const variable = (init: Partial<FileReference>, env: readonly string[] = []) =>
  withContainer({ env, secrets: [FileReference.create({ source: 'db', env: 'A', ...init })] });
const tcp = (init: Partial<HealthCheck>): HealthCheck =>
  HealthCheck.create({ test: { kind: 'tcpPort', tcpPort: 80 }, ...init });

const table: readonly (readonly [string, ServiceSpec, RegExp])[] = [
  [
    'a label that containerd acts on',
    withContainer({ labels: { 'containerd.io/gc.root': '1' } }),
    /^INVALID_SPEC: --container-label "containerd.io\/gc.root": labels that start with containerd.io\/ are reserved: choose another name$/,
  ],
  [
    'a label longer than containerd keeps',
    withContainer({ labels: { a: 'é'.repeat(2_048) } }),
    /name and value are longer than 4096 bytes: shorten them$/,
  ],
  [
    'a template with an unknown field',
    withContainer({ env: ['A={{.Task.Colour}}'] }),
    /^INVALID_SPEC: template: --env A:1:\d+: .*Colour/,
  ],
  [
    'a template that gives no host name',
    task({ hostname: '{{.Service.Labels}}' }),
    /^INVALID_SPEC: invalid --hostname "map\[\]": /,
  ],
  [
    'a template for a volume that must exist',
    volume('a-{{.Task.Slot}}', true),
    /existing cannot be used with a template, because nodes are selected by volume name$/,
  ],
  ['a variable that is also a secret', variable({}, ['A=b']), /already has this variable/],
  [
    'a variable with a mode',
    variable({ mode: 0o400 }),
    /a variable has no target, uid, gid or mode/,
  ],
  [
    'a value in the name of a variable',
    variable({ env: 'A=hunter2' }),
    /invalid --secret env: use/,
  ],
  ['an address in a volume name', volume('a-{{.Task.Address}}'), /can be used only in variables/],
  [
    'a startup check without a test',
    withContainer({ startup: HealthCheck.create({ retries: 9 }) }),
    /add --startup-cmd/,
  ],
  [
    'successes of a health check',
    withContainer({ health: tcp({ successes: 2 }) }),
    /only for readiness checks$/,
  ],
  [
    'root with non-root',
    withContainer({ user: '0:5', security: SecurityOptions.create({ isNonRoot: true }) }),
    /is root, which --security-opt non-root forbids/,
  ],
  [
    'resources of the main container',
    withContainer({ resources: ResourceRequirements.create() }),
    /move them to spec.task.resources$/,
  ],
  [
    'an unknown ulimit',
    withContainer({ ulimits: [{ name: 'files', soft: 1, hard: 1 }] }),
    /^INVALID_SPEC: unknown --ulimit "files": use one of core, cpu, /,
  ],
  [
    'a soft limit above the hard one',
    withContainer({ ulimits: [{ name: 'nofile', soft: 2, hard: 1 }] }),
    /the soft limit exceeds the hard limit: use SOFT:HARD$/,
  ],
  [
    'an impossible OOM score',
    withContainer({ oomScoreAdj: 1_001 }),
    /--oom-score-adj is 1001: use a whole number from -1000 to 1000$/,
  ],
  [
    'a device that is no path',
    device('vendor.com/gpu=all'),
    /use an absolute path such as \/dev\/fuse$/,
  ],
  ['an unknown access to a device', device('/dev/fuse', 'rx'), /use a combination of r, w and m$/],
  [
    'the name of a profile with a space',
    withContainer({ security: SecurityOptions.create({ apparmorProfile: 'a b' }) }),
    /invalid profile name in --security-opt apparmor="a b"$/,
  ],
  ['a swap limit without one of memory', swap(1 << 30), /--memory-swap requires --limit-memory$/],
  [
    'less memory and swap than memory',
    swap(1 << 22, 1 << 23),
    /it is the total of memory and swap/,
  ],
];

for (const [title, spec, message] of table)
  test(`refused: ${title}`, async (t) => {
    const { control } = await makeTestControl();
    t.regex(await refusal(control.createService({ spec }, aCall())), message);
  });

test('templates are accepted in fields that support them', async (t) => {
  for (const spec of [
    task({ hostname: '{{.Node.Hostname}}-{{.Task.Slot}}' }),
    volume('data-{{.Task.Slot}}'),
    withContainer({ env: ['A={{index .Service.Labels "missing"}}', 'B={{"{{"}}'] }),
    withContainer({ env: ['A={{.Task.Address}} {{.Node.Address}}'], user: ':5' }),
    swap(-1, 1 << 23),
  ]) {
    const { control } = await makeTestControl();
    t.is(await refusal(control.createService({ spec }, aCall())), 'accepted');
  }
});
