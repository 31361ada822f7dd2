import test from 'ava';
import { ClusterError } from '#lib';
import {
  Availability,
  ControlService,
  GetServiceResponse,
  ListNodesResponse,
  ListServicesResponse,
  ListTasksResponse,
  LocalService,
  InfoResponse,
  Node,
  ContainerSpec,
  NodeDescription,
  NodeSpec,
  NodeState,
  NodeStatus,
  RemoveServiceResponse,
  Service,
  ServiceSpec,
  Task,
  TaskSpec,
  TaskState,
  TaskStatus,
  UpdateServiceResponse,
} from '#proto';
import type { UpdateServiceRequest } from '#proto';
import { findCommand } from '#cli/build-program';
import { dockerCommands } from '#cli/docker-commands';
import { pathOf, wholeProgram, withCommands } from '#test/_support/compatibility/command-promises';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';
import { taskRow } from '#cli/service/task-list';

const service = (name: string, version: number): Service =>
  Service.create({
    id: `${name}-id`.padEnd(25, 'x'),
    meta: { version, createdAtMs: 0, updatedAtMs: 0 },
    spec: ServiceSpec.create({
      name,
      task: TaskSpec.create(),
      mode: { kind: 'replicated', replicated: { replicas: 2 } },
    }),
  });

test('an invalid command line exits with 2 and prints one helpful line', async (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['servce ls', /^tsctl: 'servce' is not a tsctl command: did you mean 'tsctl service'\?$/],
    ['servce ls -q', /^tsctl: 'servce' is not a tsctl command: did you mean 'tsctl service'\?$/],
    [
      '-c x service lss --quiet',
      /'lss' is not a tsctl service command: did you mean 'tsctl service ls'\?$/,
    ],
    ['service -q', /unknown option '-q': see 'tsctl --help'$/],
    ['service creat', /did you mean 'tsctl service create'\?$/],
    ['frobnicate', /see 'tsctl --help'$/],
    ['service create --replcas 3 x', /unknown option '--replcas': did you mean --replicas\?$/],
    [
      'service create',
      /missing required argument 'IMAGE': set it here or in the file given by --from$/,
    ],
    ['service scale web', /'web': use SERVICE=REPLICAS$/],
    ['service scale web=-1', /'web=-1|'-1'/],
    ['service ls --format xml', /--format xml: use one of table, json, name, or a template$/],
    ['service ls -f colour=red', /--filter 'colour=red'/],
    ['service ls -f mode=replicatd', /'mode=replicatd': use one of replicated, global,/],
    ['service ps -f desired-state=runing web', /--filter 'desired-state=runing': use one of/],
    ['node ls -f role=manger', /--filter 'role=manger': use one of manager, worker$/],
    ['node ls -f availability=x', /--filter 'availability=x': use one of active, pause, drain$/],
    ['service update --cap-add NET_ADMIN web', /--cap-add is not supported: use --cap-add-add$/],
    ['service logs --details web', /--details is not supported: .*omit it$/],
    ['node update host1', /nothing to change/],
    ['update', /nothing to change/],
    ['init --cert-expiry 10x', /--cert-expiry '10x': use a duration/],
    ['init --label =x', /--label '=x'/],
    ['cluster update-address', /nothing to change/],
    ['init --force', /--force requires --force-new-cluster$/],
    ['init --force-new-cluster --restore b', /cannot be used with --restore or cluster settings/],
    ['init --restore b --cert-expiry 24h', /uses the cluster settings of the backup/],
    ['node update --availability away host1', /--availability 'away': use one of/],
    ['join-token', /missing required argument 'ROLE': see 'tsctl join-token --help'$/],
    ['join-token boss', /ROLE 'boss': use one of worker, manager$/],
    ['join host1:7377', /join token missing: use '--token TOKEN' or '--token-file FILE'/],
    ['node ls extra', /too many arguments .*: extra: see 'tsctl node ls --help'$/],
    ['version --format', /argument missing: see 'tsctl version --help'$/],
  ];
  const daemon = new FakeDaemon()
    .on(ControlService.listServices, () => ListServicesResponse.create())
    .on(ControlService.listNodes, () => ListNodesResponse.create())
    .on(ControlService.listTasks, () => ListTasksResponse.create())
    .on(LocalService.info, () => InfoResponse.create());
  for (const [line, message] of cases) {
    const { code, err, out } = await tsctl(daemon, line.split(' '));
    t.is(code, 2, line);
    t.is(out, '', line);
    t.regex(err.trimEnd(), message, line);
    t.is(err.trimEnd().split('\n').length, 1, err);
  }
});

test('docker commands that have another name here suggest existing commands', async (t) => {
  const seen = async (line: string): Promise<string> => {
    const { code, err } = await tsctl(new FakeDaemon(), line.split(' '));
    t.is(code, 2, line);
    return err;
  };
  t.is(
    await seen('ps -a'),
    "tsctl: 'ps' is not a tsctl command: use 'tsctl service ps SERVICE', or 'tsctl node ps NODE'\n",
  );
  t.is(
    await seen('container logs -f web'),
    "tsctl: 'container' is not a tsctl command: use 'tsctl service logs SERVICE'\n",
  );
  for (const line of dockerCommands) {
    t.is(findCommand(line.split(' ')), undefined, line);
    const err = await seen(line);
    const named = [...err.matchAll(/'tsctl ([^']+)'/g)].map(([, words = '']) => words.split(' '));
    t.true(named.length > 0, err);
    for (const words of named) t.truthy(findCommand(words), err);
  }
});

test('an error from the daemon is printed, and the exit code is 1', async (t) => {
  const daemon = new FakeDaemon().on(ControlService.getService, () => {
    throw new ClusterError('NOT_FOUND', "service web not found: see 'tsctl service ls'");
  });
  const { code, err } = await tsctl(daemon, ['service', 'scale', '-d', 'web=3']);
  t.is(code, 1);
  t.is(err, "tsctl: service web not found: see 'tsctl service ls'\n");
});

test('help is printed to standard output with examples, and the exit code is 0', async (t) => {
  for (const line of ['--help', 'service --help', 'service create --help', 'lab up --help']) {
    const { code, out, err } = await tsctl(new FakeDaemon(), line.split(' '));
    t.is(code, 0, line);
    t.is(err, '', line);
    t.regex(out, /^Usage: tsctl/, line);
    if (line.split(' ').length > 2) t.regex(out, /\nExamples:\n {2}(?:# .+\n {2})?tsctl /, line);
  }
});

test("'help COMMAND' prints the same as 'COMMAND --help'", async (t) => {
  for (const line of ['', 'service', 'service create', 'cp']) {
    const words = line === '' ? [] : line.split(' ');
    const help = await tsctl(new FakeDaemon(), ['help', ...words]);
    t.deepEqual(help, await tsctl(new FakeDaemon(), [...words, '--help']), line);
    t.is(help.code, 0);
  }
});

test('help of every command has a summary and examples, and fits into 80 columns', async (t) => {
  const long: string[] = [];
  for (const command of withCommands(await wholeProgram())) {
    const path = pathOf(command);
    const { out } = await tsctl(new FakeDaemon(), [...path.split(' ').slice(1), '--help']);
    const lines = out.split('\n').filter((line) => line.length > 80);
    long.push(...lines.map((line) => `${path}: ${line}`));
    t.regex(out, /^Usage: .+\n\n[A-Z]/, path);
    if (command.commands.length === 0) t.regex(out, /\nExamples:\n/, path);
  }
  t.deepEqual(long, []);
});

test('--version and -v print the version', async (t) => {
  const asked = await Promise.all(
    ['version', '--version', '-v'].map((line) => tsctl(new FakeDaemon(), [line])),
  );
  for (const { code, out } of asked) {
    t.is(code, 0);
    t.regex(out, /^Client: \d+\.\d+\.\d+ /);
  }
});

test('create sends the spec and does not parse the flags of the container command', async (t) => {
  const daemon = new FakeDaemon().on(ControlService.createService, ({ spec }) => ({
    service: Service.create({ id: 'abc', spec }),
    warnings: ['mind the gap'],
  }));
  const line = 'service create -d=true --read-only=false --name web busybox ls -d --tty=false';
  const { code, out, err } = await tsctl(daemon, line.split(' '));
  t.is(code, 0, err);
  t.is(out, 'abc\n');
  t.is(err, 'tsctl: warning: mind the gap\n');
  const requests = daemon.requests as { request: { spec: ServiceSpec } }[];
  const spec = requests[0]?.request.spec;
  t.like(spec?.task?.containers[0], {
    image: 'busybox',
    args: ['ls', '-d', '--tty=false'],
    isReadOnly: false,
  });
});

test('an update with a stale version is retried', async (t) => {
  let version = 7;
  const daemon = new FakeDaemon()
    .on(ControlService.getService, () =>
      GetServiceResponse.create({ service: service('web', version) }),
    )
    .on(ControlService.updateService, (request: UpdateServiceRequest) => {
      if (request.version < 9) {
        version++;
        throw new ClusterError('STALE_VERSION', 'service web was changed meanwhile');
      }
      return UpdateServiceResponse.create({ service: service('web', request.version) });
    });
  const line = ['service', 'update', '-d', '--env-add', 'A=1', 'web'];
  const { code, err } = await tsctl(daemon, line);
  t.is(code, 0, err);
  const updates = daemon.requests.filter(({ path }) => path.endsWith('/UpdateService'));
  t.deepEqual(
    updates.map(({ request }) => (request as UpdateServiceRequest).version),
    [7, 8, 9],
  );
});

test('rm continues after errors, prints all of them, and exits with 1', async (t) => {
  const daemon = new FakeDaemon()
    .on(ControlService.removeService, ({ ref }) => {
      if (ref !== 'b') throw new ClusterError('NOT_FOUND', `service ${ref} not found`);
      return RemoveServiceResponse.create({ id: 'id-b' });
    })
    .on(ControlService.watch, () => {
      throw new ClusterError('NOT_FOUND', 'no service is named id-b');
    });
  const { code, out, err } = await tsctl(daemon, ['service', 'rm', 'a', 'b', 'c']);
  t.is(code, 1);
  t.is(out, 'b\n');
  t.is(err, 'tsctl: service a not found\ntsctl: service c not found\n');
});

const node = (id: string, hostname: string, state: NodeState): Node =>
  Node.create({
    id,
    spec: NodeSpec.create({ availability: Availability.ACTIVE }),
    description: NodeDescription.create({ hostname, tesseraVersion: '0.1.0' }),
    status: NodeStatus.create({ state }),
  });

test("node ls prints docker's columns, marks the node that answers, sorts by number", async (t) => {
  const daemon = new FakeDaemon()
    .on(ControlService.listNodes, () =>
      ListNodesResponse.create({
        nodes: [
          node('c'.repeat(25), 'host10', NodeState.DOWN),
          { ...node('b'.repeat(25), 'host2', NodeState.READY), managerStatus: leader },
        ],
      }),
    )
    .on(LocalService.info, () => InfoResponse.create({ nodeId: 'b'.repeat(25) }));
  const { out } = await tsctl(daemon, ['node', 'ls']);
  t.is(
    out,
    [
      'ID                            HOSTNAME   STATUS   AVAILABILITY   MANAGER STATUS   ENGINE VERSION',
      `${'b'.repeat(25)} *   host2      Ready    Active         Leader           0.1.0`,
      `${'c'.repeat(25)}     host10     Down     Active                          0.1.0`,
      '',
    ].join('\n'),
  );
  t.is((await tsctl(daemon, ['node', 'ls', '-q'])).out, `${'b'.repeat(25)}\n${'c'.repeat(25)}\n`);
  t.is((await tsctl(daemon, ['node', 'ls', '--format', 'name'])).out, 'host2\nhost10\n');
  const json = JSON.parse((await tsctl(daemon, ['node', 'ls', '--format', 'json'])).out) as unknown;
  t.like(json, [{ status: { state: 'READY' } }, { status: { state: 'DOWN' } }]);
});

const leader = { raftId: 1, address: '', isLeader: true, reachability: 2 as const };

function task(id: string, slot: number, state: TaskState, agoMs: number, error = ''): Task {
  const isOver = state > TaskState.RUNNING;
  return Task.create({
    id: id.padEnd(25, id),
    serviceName: 'web',
    slot,
    nodeId: 'b'.repeat(25),
    spec: TaskSpec.create({
      containers: [ContainerSpec.create({ image: 'busybox:1' })],
    }),
    meta: { version: 1, createdAtMs: startMs - agoMs, updatedAtMs: 0 },
    desiredState: isOver ? TaskState.SHUTDOWN : TaskState.RUNNING,
    status: TaskStatus.create({ state, changedAtMs: startMs - agoMs, error }),
  });
}

test('service ps shows the history of a slot below its newest task', async (t) => {
  const pages = [
    ListTasksResponse.create({
      tasks: [
        task('e', 2, TaskState.RUNNING, 3_600_000),
        task('a', 1, TaskState.FAILED, 60_000, 'exit 1'),
      ],
      nextAfterId: 'more',
    }),
    ListTasksResponse.create({ tasks: [task('c', 1, TaskState.RUNNING, 5_000)] }),
  ];
  const daemon = new FakeDaemon()
    .on(ControlService.listNodes, () =>
      ListNodesResponse.create({ nodes: [node('b'.repeat(25), 'host2', NodeState.READY)] }),
    )
    .on(ControlService.listTasks, ({ afterId }) => pages[afterId === '' ? 0 : 1] ?? pages);
  const { out, err } = await tsctl(daemon, ['service', 'ps', 'web']);
  t.is(err, '');
  t.is(
    out,
    [
      'ID             NAME        IMAGE       NODE    DESIRED STATE   CURRENT STATE               ERROR      PORTS',
      'cccccccccccc   web.1       busybox:1   host2   Running         Running 5 seconds ago',
      'aaaaaaaaaaaa    \\_ web.1   busybox:1   host2   Shutdown        Failed about a minute ago   "exit 1"',
      'eeeeeeeeeeee   web.2       busybox:1   host2   Running         Running about an hour ago',
      '',
    ].join('\n'),
  );
});

test('flags of commands with many flags are grouped under headings', async (t) => {
  for (const [line, expected] of [
    ['service create', { Container: '--env', Network: '--publish', Placement: '--replicas' }],
    [
      'service update',
      { Storage: '--mount-add', Resources: '--limit-cpu', Updates: '--update-order' },
    ],
  ] as const) {
    const { out } = await tsctl(new FakeDaemon(), [...line.split(' '), '--help']);
    const parts = new Map(
      out.split(/\n\n(?=[A-Z][a-z]+:\n)/).map((part) => [part.slice(0, part.indexOf(':')), part]),
    );
    for (const [heading, flag] of Object.entries(expected))
      t.true(parts.get(heading)?.includes(`${flag} `), `${line}: ${flag} under ${heading}`);
    t.is(parts.get('Options')?.match(/^ +-/gm)?.length, 1, 'all but --help has a heading');
  }
});

test('ps shows why a task was stopped, and how many failures came before it', (t) => {
  const status = TaskStatus.create({ state: TaskState.SHUTDOWN, changedAtMs: 1_000 });
  const task = Task.create({ status, restartCount: 4, stopReason: 'node is down' });
  const row = taskRow(task, false, { nowMs: 6_000, isTruncated: true, nodeName: String });
  t.deepEqual(row.slice(5, 7), ['Shutdown 5 seconds ago (restart 4)', '"node is down"']);
});
