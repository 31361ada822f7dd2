/** `service create --from`: a service in YAML. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { ClusterError, UsageError } from '#lib';
import { specFromFlags, withLocations } from '#cli/service/flag-spec';
import { addContainers, serviceFromFile, withCommandLine } from '#cli/service/flag-spec';
import { describedCluster } from '#cli/simulate/simulation-file';
import {
  ControlService,
  CreateServiceResponse,
  GetServiceResponse,
  Service,
  ServiceSpec,
  toJson,
  reservationsOf,
  resourcesOf,
} from '#proto';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

const sources = { env: {}, readFile: () => 'FILED=1\n' };

/** The spec that `service create --from` sends for the file, with these flags and arguments. */
const specOf = (text: string, flags: Record<string, unknown> = {}, line: string[] = []): unknown =>
  toJson(ServiceSpec, serviceOf(text, flags, line));

function serviceOf(
  text: string,
  flags: Record<string, unknown> = {},
  line: string[] = [],
): ServiceSpec {
  const filed = serviceFromFile('web.yaml', text, flags);
  const [image, ...args] = line;
  const runs = withCommandLine(filed, image, args);
  const spec = withLocations(filed.locations, () =>
    specFromFlags(runs.image, runs.args, filed.flags, sources),
  );
  return addContainers(spec, filed.containers, sources);
}

const placed = `
name: web
image: web:2
args: [serve, --port, 8080]
replicas: 3
env: {LEVEL: info, REGION: north}
env-file: web.env
label: [tier=front]
constraint: [node.role==worker]
node-selector: {disk: ssd}
toleration: ["disk=slow:NoSchedule", "gpu:NoExecute:30"]
affinity: [db@node.labels.zone]
anti-affinity: [self@node.hostname]
spread: [node.labels.zone]
placement-pref: [spread=node.labels.rack]
replicas-max-per-node: 2
reserve-cpu: 0.5
reserve-memory: 64MiB
priority: 100
max-unavailable: 25%
read-only: true
`;

test('the fields of a service file are equivalent to the flags', (t) => {
  const flags = {
    name: 'web',
    replicas: '3',
    env: ['LEVEL=info', 'REGION=north'],
    envFile: ['web.env'],
    label: ['tier=front'],
    constraint: ['node.role==worker'],
    nodeSelector: ['disk=ssd'],
    toleration: ['disk=slow:NoSchedule', 'gpu:NoExecute:30'],
    affinity: ['db@node.labels.zone'],
    antiAffinity: ['self@node.hostname'],
    spread: ['node.labels.zone'],
    placementPref: ['spread=node.labels.rack'],
    replicasMaxPerNode: '2',
    reserveCpu: '0.5',
    reserveMemory: '64MiB',
    priority: '100',
    maxUnavailable: '25%',
    readOnly: true,
  };
  const spec = specFromFlags('web:2', ['serve', '--port', '8080'], flags, sources);
  t.deepEqual(specOf(placed), toJson(ServiceSpec, spec));
});

test('a file can add init containers and sidecars, with their own settings', (t) => {
  const text = `
image: web:2
env: {LEVEL: info}
init-containers:
  - image: web:2
    args: [migrate, --all]
    env: {URL: "db://x"}
    mount: ["source=data,target=/data"]
sidecars:
  - {name: proxy, image: proxy:1, health-tcp: 8080, user: "1000"}
`;
  const { task } = serviceOf(text);
  t.deepEqual(
    task?.initContainers.map(({ name, image, args, env, user, isSidecar }) =>
      [name, image, args.join(' '), env.join(' '), user, isSidecar].join('|'),
    ),
    ['proxy|proxy:1|||1000|true', '|web:2|migrate --all|URL=db://x||false'],
  );
  t.is(task?.initContainers[1]?.mounts[0]?.source, 'data');
  t.is(task?.initContainers[0]?.health?.test?.kind, 'tcpPort');
  t.deepEqual(task?.containers[0]?.env, ['LEVEL=info']);
  for (const [line, message] of [
    ['sidecars: [{name: x}]', 'web.yaml:2:12: sidecars[0]: add the field image'],
    ['sidecars: [{image: x, replicas: 2}]', "web.yaml:2:23: sidecars[0]: unknown field 'replicas'"],
    ['sidecars: [{image: x, user: ""}]', undefined],
    [
      'init-containers: [{image: x, stop-grace-period: soon}]',
      "web.yaml:2:49: stop-grace-period 'soon': use a duration, e.g. 10s, 1m30s or 500ms",
    ],
  ] as const) {
    const make = () => serviceOf(`image: web\n${line}`);
    if (message === undefined) t.notThrows(make);
    else t.true(t.throws(make, { instanceOf: UsageError })?.message.startsWith(message));
  }
});

test('flags override the file, and an image on the command line replaces its arguments', (t) => {
  const changed = specOf(placed, { replicas: '5', label: ['a=b'] }, ['web:3', 'debug']);
  const line = placed
    .replace('replicas: 3', 'replicas: 5')
    .replace('label: [tier=front]', 'label: [a=b]')
    .replace('image: web:2', 'image: web:3')
    .replace('args: [serve, --port, 8080]', 'args: debug');
  t.deepEqual(changed, specOf(line));
});

test('values of a file keep their original text', (t) => {
  const container = (text: string): { env: unknown; isReadOnly: unknown; args: unknown } => {
    const spec = specOf(`image: a\n${text}`) as { task: { containers: [never] } };
    return spec.task.containers[0];
  };
  const env = `env:
  VERSION: 1.10
  ZIP: 01234
  MODE: 0755
  PHONE: +49
  ID: 12345678901234567890
  HEX: 0x1F
  DATE: 2024-01-01
  BIG: 1_000
  ANSWER: yes
  QUOTED: "1.10"
  BLOCK: |-
    two
    lines
`;
  t.deepEqual(container(env).env, [
    ...['VERSION=1.10', 'ZIP=01234', 'MODE=0755', 'PHONE=+49', 'ID=12345678901234567890'],
    ...['HEX=0x1F', 'DATE=2024-01-01', 'BIG=1_000', 'ANSWER=yes', 'QUOTED=1.10'],
    'BLOCK=two\nlines',
  ]);
  t.deepEqual(container('args: [1.10, 010, -0, True]').args, ['1.10', '010', '-0', 'True']);
  t.deepEqual(container('env: [VERSION=1.10, &v ZIP=01]').env, ['VERSION=1.10', 'ZIP=01']);
});

test('boolean fields accept all spellings of true and false', (t) => {
  const isReadOnly = (word: string): unknown => {
    const spec = specOf(`image: a\nread-only: ${word}`);
    return (spec as { task: { containers: [{ isReadOnly: boolean }] } }).task.containers[0]
      .isReadOnly;
  };
  for (const word of ['true', 'True', 'YES', 'on', 'y', '"yes"', '1'])
    t.is(isReadOnly(word), true, word);
  for (const word of ['false', 'FALSE', 'no', 'Off', 'n', '0']) t.is(isReadOnly(word), false, word);
  for (const word of ['maybe', '2', 'yess', '""'])
    t.throws(() => isReadOnly(word), {
      message: /^web\.yaml:2:12: read-only '.*': use true or false$/,
    });
});

/** File content and error message. */
const mistakes: readonly (readonly [string, string | RegExp])[] = [
  ['replica: 3', "web.yaml:1:1: unknown field 'replica': did you mean 'replicas'?"],
  ['image: a\nquantum: 3', "web.yaml:2:1: unknown field 'quantum'"],
  ['ports: [80]', "web.yaml:1:1: unknown field 'ports': did you mean 'publish'?"],
  ['- web', "web.yaml:1:1: expected a mapping, e.g. 'name: value'"],
  ['image: [a, b]', /^web\.yaml:1:8: image: expected a single value/],
  ['image: a\nenv: {A: [1]}', /^web\.yaml:2:10: env\.A: expected a single value/],
  ['image: a\nenv:\n  A:\n  B: 1', /^web\.yaml:3:\d: env\.A: value missing: /],
  ['image: a\nenv: {A: null}', /^web\.yaml:2:10: env\.A: value missing: /],
  ['image: a\nenv: {A:1}', /^web\.yaml:2:7: env\.A:1: value missing: /],
  ['image: a\nreplicas: ~', /^web\.yaml:2:11: replicas: value missing: /],
  ['image: a\nreplicas: many', /^web\.yaml:2:11: replicas 'many': use an integer/],
  ['image: a\ntoleration:\n- a\n- ":Never"', /^web\.yaml:4:3: toleration ':Never': /],
  ['image: a\nmode: global\nreplicas: 3', /^web\.yaml:3:11: replicas/],
  ['image: a\nreplicas: 010', /^web\.yaml:2:11: replicas: '010' is ambiguous/],
  ['image: "a\ntty: true', /^web\.yaml:1:8: not valid YAML: the closing " is missing/],
  ['image: a\nimage: b', /^web\.yaml:2:1: not valid YAML: Map keys must be unique/],
  ['image: !Ref a', /^web\.yaml:1:8: not valid YAML: /],
  ['x: &x {A: 1}\nenv: {<<: *x}', /^web\.yaml:1:1: unknown field 'x'/],
  [
    'env:\n  <<: {A: 1}',
    "web.yaml:2:3: env: merge keys ('<<') are not supported: repeat the values",
  ],
  ['image: a\n---\nimage: b', /^web\.yaml:3:1: the file has more than one document/],
  ['', 'web.yaml: the file is empty'],
  ['# nothing\n---\n', 'web.yaml: the file is empty'],
  ['image: a\nenv:\n\tA: 1', /^web\.yaml:3:1: not valid YAML: Tabs/],
  ['```yaml\nimage: a\n```', /^web\.yaml:1:1: not valid YAML: remove the line with ```/],
  ['image:\u00a0a\nname: b', /^web\.yaml:1:7: not valid YAML: replace the no-break/],
  ['name: web', "missing required argument 'IMAGE': set it here or in the file given by --from"],
];

for (const [text, message] of mistakes)
  test(`the error for ${JSON.stringify(text)} includes its location`, (t) => {
    t.throws(() => specOf(text), { instanceOf: UsageError, message });
  });

test('errors from the manager about a file include the location', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tessera-file-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const path = join(folder, 'web.yaml');
  await writeFile(path, 'image: web:2\nname: "not so"\nconstraint:\n- a==b\n- zone=a\n');
  const refused = async (message: string): Promise<string> => {
    const daemon = new FakeDaemon().on(ControlService.createService, () => {
      throw new ClusterError('INVALID_SPEC', message);
    });
    return (await tsctl(daemon, ['service', 'create', '--from', path])).err;
  };
  t.is(
    await refused('--name "not so" is not valid'),
    `tsctl: ${path}:2:7: name "not so" is not valid\n`,
  );
  t.is(
    await refused('constraint "zone=a": has no =='),
    `tsctl: ${path}:5:3: constraint "zone=a": has no ==\n`,
  );
  t.is(await refused('--update-delay is too long'), 'tsctl: --update-delay is too long\n');
});

test('field names of compose files have suggestions that exist', (t) => {
  for (const name of ['environment', 'volumes', 'networks', 'command', 'restart', 'extra_hosts']) {
    const message = t.throws(() => specOf(`${name}: x`), { instanceOf: UsageError }).message;
    const [, meant = ''] = /did you mean '([a-z-]+)'/.exec(message) ?? [];
    const again = t.throws(() => specOf(`${meant}: [{}]`), { instanceOf: UsageError }).message;
    t.notRegex(again, /unknown field/, `${name} -> ${meant}`);
  }
});

test('service update --dry-run prints the resulting spec and changes nothing', async (t) => {
  const spec = ServiceSpec.create({ name: 'web', labels: { a: '1' } });
  const previousSpec = ServiceSpec.create({ name: 'web', labels: { b: '2' } });
  const service = Service.create({ id: 's1', spec, previousSpec });
  const daemon = new FakeDaemon().on(ControlService.getService, () =>
    GetServiceResponse.create({ service }),
  );
  const labelsOf = async (...flags: readonly string[]): Promise<unknown> => {
    const printed = await tsctl(daemon, ['service', 'update', '--dry-run', ...flags, 'web']);
    t.deepEqual([printed.err, printed.code], ['', 0]);
    return (JSON.parse(printed.out) as { labels: unknown }).labels;
  };
  t.deepEqual(await labelsOf('--label-add', 'c=3'), { a: '1', c: '3' });
  t.deepEqual(await labelsOf('--rollback'), { b: '2' });
  t.deepEqual(
    new Set(daemon.requests.map(({ path }) => path)),
    new Set([ControlService.getService.path]),
  );
});

test('a document can have start and end markers', (t) => {
  t.deepEqual(specOf('---\nimage: a\n...\n---\n'), specOf('image: a'));
});

test('nested aliases that expand too far are an error', (t) => {
  const list = (anchor: string, item: string): string =>
    `&${anchor} [${Array.from({ length: 400 }, () => item).join(', ')}]`;
  t.throws(() => specOf(`image: a\nargs: ${list('a', 'x')}\nlabel: [*a, *a]`), {
    message: /expected a single value/,
  });
  const pairs = `&p {${Array.from({ length: 400 }, (_, at) => `a${at}: x`).join(', ')}}`;
  const nodes = `{nodes: [{labels: ${pairs}}${', {labels: *p}'.repeat(300)}]}`;
  t.throws(() => describedCluster('plan.yaml', nodes), { message: /more than 100000 values/ });
});

test('service create --from sends the service; an image is required without a file', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tessera-file-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const path = join(folder, 'web.yaml');
  await writeFile(path, placed.replace('env-file: web.env\n', ''));
  const sent: ServiceSpec[] = [];
  const daemon = new FakeDaemon().on(ControlService.createService, ({ spec }) => {
    if (spec !== undefined) sent.push(spec);
    return CreateServiceResponse.create({ service: Service.create({ id: 's1', spec }) });
  });
  const made = await tsctl(daemon, ['service', 'create', '-d', '--from', path, '--priority', '7']);
  t.deepEqual([made.code, made.err, made.out], [0, '', 's1\n']);
  const line = placed.replace('env-file: web.env\n', '').replace('priority: 100', 'priority: 7');
  t.deepEqual(sent[0] && toJson(ServiceSpec, sent[0]), specOf(line));
  const without = await tsctl(daemon, ['service', 'create', '-d', '--name', 'web']);
  t.not(without.code, 0);
  t.regex(without.err, /missing required argument 'IMAGE': set it here or in the file/);
  const missing = await tsctl(daemon, ['service', 'create', '--from', join(folder, 'other')]);
  t.regex(missing.err, /--from .*other: no such file/);
  await writeFile(path, 'x'.repeat((1 << 20) + 1));
  const large = await tsctl(daemon, ['service', 'create', '--from', path]);
  t.regex(large.err, /larger than 1048576 bytes/);
});

test('containers have their own limits, and a task reserves the most that they need at one time', (t) => {
  const { task } = serviceOf(`
image: web:2
limit-memory: 64m
reserve-memory: 64m
reserve-cpu: 1
sidecars:
  - {name: proxy, image: a, limit-memory: 16m, reserve-memory: 8m, reserve-cpu: 0.5}
  - {name: plain, image: a}
init-containers:
  - {image: a, reserve-memory: 32m, reserve-cpu: 2}
`);
  const limitOf = (name: string) => resourcesOf(task, name)?.limits?.memoryBytes;
  t.deepEqual([limitOf('proxy'), limitOf('plain')], [16 << 20, 64 << 20]);
  t.like(reservationsOf(task), { memoryBytes: 72 << 20, cpuNano: 2.5e9 });
});
