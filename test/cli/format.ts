/** `--format` with templates as docker users write them. */
import test from 'ava';
import {
  Availability,
  ContainerSpec,
  ControlService,
  GetServiceResponse,
  ImageInfo,
  InfoResponse,
  ListImagesResponse,
  ListNodesResponse,
  ListServicesResponse,
  ListTasksResponse,
  LocalService,
  LocalState,
  Node,
  NodeDescription,
  NodeImages,
  NodeRole,
  NodeSpec,
  NodeState,
  NodeStatus,
  Service,
  ServiceSpec,
  Task,
  TaskSpec,
  TaskState,
  TaskStatus,
} from '#proto';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';

const image = 'web:2';
const task = TaskSpec.create({ containers: [ContainerSpec.create({ image, env: ['A=1'] })] });
const service = Service.create({
  id: 'n3a5k2cqw8x1r7t0p9m4b6v2z',
  spec: ServiceSpec.create({
    name: 'web',
    labels: { 'com.example/tier': 'front' },
    task,
    mode: { kind: 'replicated', replicated: { replicas: 3 } },
  }),
});

const node = (id: string, hostname: string, role: NodeRole): Node =>
  Node.create({
    id,
    role,
    description: NodeDescription.create({ hostname, tesseraVersion: '0.1.0' }),
    spec: NodeSpec.create({ availability: Availability.ACTIVE }),
    status: NodeStatus.create({ state: NodeState.READY }),
  });

const daemon = new FakeDaemon()
  .on(ControlService.listServices, () => ListServicesResponse.create({ services: [service] }))
  .on(ControlService.getService, () => GetServiceResponse.create({ service }))
  .on(ControlService.listImages, () =>
    ListImagesResponse.create({
      nodes: [
        NodeImages.create({
          nodeHostname: 'host1',
          images: [
            ImageInfo.create({
              names: ['registry:5000/app:2', 'web'],
              digest: `sha256:${'0123456789abcdef'.repeat(4)}`,
            }),
          ],
        }),
      ],
    }),
  )
  .on(ControlService.listNodes, () =>
    ListNodesResponse.create({
      nodes: [node('id1', 'host1', NodeRole.MANAGER), node('id2', 'host2', NodeRole.WORKER)],
    }),
  )
  .on(ControlService.listTasks, () =>
    ListTasksResponse.create({
      tasks: [
        Task.create({
          id: 'task1',
          serviceName: 'web',
          slot: 1,
          nodeId: 'id2',
          spec: task,
          desiredState: TaskState.RUNNING,
          status: TaskStatus.create({ state: TaskState.RUNNING, changedAtMs: startMs }),
        }),
      ],
    }),
  )
  .on(LocalService.info, () =>
    InfoResponse.create({
      nodeId: 'id1',
      state: LocalState.ACTIVE,
      role: NodeRole.WORKER,
      tesseraVersion: '0.1.0',
    }),
  );

/** Command line (words separated by single spaces), format and output. */
const outputs: readonly (readonly [line: string, format: string, out: string])[] = [
  [
    'service ls',
    '{{.ID}} {{.Name}} {{.Mode}} {{.Replicas}} {{.Image}}{{.Ports}}',
    'n3a5k2cqw8x1 web replicated 0/0 web:2\n',
  ],
  ['service ls', 'table {{.Name}}\\t{{.Image}}', 'NAME   IMAGE\nweb    web:2\n'],
  [
    'service ls',
    'table {{upper .Name}}\\t{{.Labels}}',
    'NAME   LABELS\nWEB    map[com.example/tier:front]\n',
  ],
  ['service ls', '{{index .Labels "com.example/tier"}}', 'front\n'],
  ['service ls', '{{json .Name}}', '"web"\n'],
  [
    'node ls',
    '{{.Hostname}}:{{.Status}}:{{.Availability}}:{{.ManagerStatus}}:{{.EngineVersion}}:{{.Self}}',
    'host1:Ready:Active::0.1.0:true\nhost2:Ready:Active::0.1.0:false\n',
  ],
  ['node ls', 'table {{.ID}}\\t{{.ManagerStatus}}', 'ID    MANAGER STATUS\nid1\nid2\n'],
  [
    'service ps web',
    '{{.Name}} {{.Node}} {{.DesiredState}} {{.CurrentState}}{{.Error}}',
    'web.1 host2 Running Running less than a second ago\n',
  ],
  [
    'image ls',
    '{{.Node}} {{.Repository}} {{.Tag}} {{.ID}}',
    'host1 registry:5000/app 2 0123456789ab\nhost1 web <none> 0123456789ab\n',
  ],
  ['context ls', '{{.Name}}{{if .Current}} (in use){{end}}', 'default (in use)\n'],
  [
    'service inspect web',
    '{{.spec.name}} {{.spec.replicated.replicas}} {{.updateStatus}}',
    'web 3 <no value>\n',
  ],
  [
    'service inspect web',
    '{{index .spec.labels "com.example/tier"}} {{.spec.labels.none}}',
    'front <no value>\n',
  ],
  [
    'service inspect web',
    '{{range .spec.task.containers}}{{.image}} {{.env}} {{len .mounts}}{{end}}',
    'web:2 [A=1] 0\n',
  ],
  [
    'info',
    '{{.nodeId}} {{.state}} {{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}',
    'id1 ACTIVE active false\n',
  ],
  ['version', '{{.server}} {{.Server.Version}}', '0.1.0 0.1.0\n'],
];

for (const [line, format, out] of outputs)
  test(`tsctl ${line} --format '${format}'`, async (t) => {
    const words = line.split(' ');
    const printed = await tsctl(daemon, [...words, '--format', format]);
    t.deepEqual([printed.err, printed.out, printed.code], ['', out, 0]);
    t.deepEqual(await tsctl(daemon, [...words, '-o', format]), printed);
  });

test('{{json .}} prints all fields of a row, and the same object as --format json', async (t) => {
  const row = (await tsctl(daemon, ['node', 'ls', '--format', '{{json .}}'])).out.split('\n')[1];
  t.like(JSON.parse(row ?? ''), {
    ...{ ID: 'id2', Hostname: 'host2', Status: 'Ready', Availability: 'Active', Self: false },
    ...{ ManagerStatus: '', EngineVersion: '0.1.0', Role: 'worker', Labels: {} },
    TLSStatus: 'Unknown',
  });
  const inspect = async (format: string): Promise<unknown> =>
    JSON.parse((await tsctl(daemon, ['service', 'inspect', 'web', '-f', format])).out);
  t.deepEqual([await inspect('{{json .}}')], await inspect('json'));
});

test('-o json is the same as --format json', async (t) => {
  for (const line of ['service ls', 'service inspect web', 'info', 'version', 'node ls']) {
    const long = await tsctl(daemon, [...line.split(' '), '--format', 'json']);
    t.deepEqual(await tsctl(daemon, [...line.split(' '), '-o', 'json']), long);
    t.notThrows(() => JSON.parse(long.out));
  }
});

test('an unknown field is an error that lists the known ones', async (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [
      'service ls',
      /can't evaluate field Nope: use \.ID, \.Image, \.Labels, \.Mode, \.Name, \.Ports, \.Replicas$/,
    ],
    ['service inspect web', /can't evaluate field Nope: use \.id, \.meta, \.spec, /],
    ['info', /can't evaluate field Nope: use .*\.nodeId.*\.Swarm/],
  ];
  for (const [line, message] of cases) {
    const { err, code } = await tsctl(daemon, [...line.split(' '), '--format', '{{.Nope}}']);
    t.regex(err.trimEnd(), message);
    t.is(code, 2);
  }
});

test('an error in a template includes line and column', async (t) => {
  const { err, code } = await tsctl(daemon, ['info', '--format', '{{.id']);
  t.deepEqual(
    [err, code],
    ["tsctl: template: --format:1:0: unclosed action: '}}' is missing\n", 2],
  );
});
