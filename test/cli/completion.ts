import { execFileSync } from 'node:child_process';
import test from 'ava';
import { ClusterError } from '#lib';
import { bashScript } from '#cli/commands/completion/scripts';
import { wordsOfLine } from '#cli/completion/complete';
import {
  ControlService,
  ImageInfo,
  ListImagesResponse,
  ListNetworksResponse,
  ListNodesResponse,
  ListRegistryLoginsResponse,
  ListServicesResponse,
  ListTasksResponse,
  ListVolumesResponse,
  Network,
  NetworkSpec,
  Node,
  NodeDescription,
  NodeImages,
  RegistryLoginInfo,
  Service,
  ServiceSpec,
  Task,
  Volume,
  VolumeSpec,
} from '#proto';
import { pathOf, wholeProgram, withCommands } from '#test/_support/compatibility/command-promises';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

const named = (name: string): Service => Service.create({ spec: ServiceSpec.create({ name }) });

const daemon = new FakeDaemon()
  .on(ControlService.listServices, () =>
    ListServicesResponse.create({ services: [named('web'), named('worker'), named('db')] }),
  )
  .on(ControlService.listNodes, () =>
    ListNodesResponse.create({
      nodes: ['host1', 'host2'].map((hostname) =>
        Node.create({ id: hostname, description: NodeDescription.create({ hostname }) }),
      ),
    }),
  )
  .on(ControlService.listNetworks, () =>
    ListNetworksResponse.create({
      networks: [Network.create({ spec: NetworkSpec.create({ name: 'backend' }) })],
    }),
  )
  .on(ControlService.listVolumes, () =>
    ListVolumesResponse.create({
      volumes: [Volume.create({ spec: VolumeSpec.create({ name: 'data' }) })],
    }),
  )
  .on(ControlService.listImages, () =>
    ListImagesResponse.create({
      nodes: ['a', 'b'].map((nodeId) =>
        NodeImages.create({ nodeId, images: [ImageInfo.create({ names: ['web:2'] })] }),
      ),
    }),
  )
  .on(ControlService.listRegistryLogins, () =>
    ListRegistryLoginsResponse.create({
      logins: [RegistryLoginInfo.create({ registry: 'registry.lan:5000' })],
    }),
  )
  .on(ControlService.listTasks, () =>
    ListTasksResponse.create({ tasks: [Task.create({ serviceName: 'web', slot: 1 })] }),
  );

async function completed(line: string, from = daemon): Promise<string[]> {
  const { out, err, code } = await tsctl(from, ['__complete', line]);
  if (err !== '' || code !== 0) throw new Error(`${code}: ${err}`);
  return out
    .split('\n')
    .slice(0, -1)
    .map((one) => one.split('\t')[0] ?? '');
}

/** Command line and expected candidates. */
const lines: readonly (readonly [line: string, candidates: readonly string[]])[] = [
  ['tsctl serv', ['service']],
  ['tsctl service ro', ['rollback']],
  ['tsctl -c default service ro', ['rollback']],
  ['tsctl service create --restart-m', ['--restart-max-delay', '--restart-max-attempts']],
  ['tsctl service update w', ['web', 'worker']],
  ['tsctl service rm web ', ['worker', 'db']],
  ['tsctl service scale d', ['db=']],
  ['tsctl service logs web', ['web', 'web.1']],
  ['tsctl why web.', ['web.1']],
  ['tsctl node update --availability ', ['active', 'pause', 'drain']],
  ['tsctl node update --availability=d', ['--availability=drain']],
  ['tsctl node update --role manager ', ['host1', 'host2']],
  ['tsctl network inspect ', ['backend']],
  ['tsctl volume rm d', ['data']],
  ['tsctl volume clone d', ['data']],
  ['tsctl volume snapshot restore d', ['data']],
  ['tsctl volume snapshot rm d', ['data']],
  ['tsctl events --filter ', ['type=', 'event=', 'service=', 'node=']],
  ['tsctl logout ', ['registry.lan:5000']],
  ['tsctl service create --network b', ['backend']],
  ['tsctl service create ', ['web:2']],
  ['tsctl service update --image ', ['web:2']],
  ['tsctl service create --update-failure-action ', ['pause', 'continue', 'rollback']],
  ['tsctl service create --endpoint-mode ', ['vip', 'dnsrr']],
  ['tsctl service create --env-file ', [':files']],
  ['tsctl chart package ', [':files']],
  ['tsctl chart package --destination ', [':files']],
  ['tsctl chart pull --untardir ', [':files']],
  ['tsctl stats --sort-by ', ['name', 'cpu', 'memory']],
  ['tsctl service create web:2 --', [':files']],
  ['tsctl service ls -f n', ['name=']],
  ['tsctl service ls -o ', ['table', 'json', 'name']],
  ['tsctl update --auto-rebalance ', ['on', 'off']],
  ['tsctl update --strategy ', ['even', 'spread', 'binpack']],
  ['tsctl context use ', ['default']],
  ['tsctl --context ', ['default']],
  ['tsctl join-token ', ['worker', 'manager']],
  ['tsctl nope ', []],
  ['tsctl service nope ', []],
  ['tsctl network create ', []],
];

for (const [line, candidates] of lines)
  test(`'${line}' is completed`, async (t) => {
    t.deepEqual(await completed(line), candidates);
  });

// Candidates are parsed from help texts, so rewording one can lose them.
test('service flags with a fixed set of values complete exactly the accepted ones', async (t) => {
  const create = withCommands(await wholeProgram()).find(
    (command) => pathOf(command) === 'tsctl service create',
  );
  const accepted: Record<string, readonly string[]> = {};
  const offered: Record<string, readonly string[]> = {};
  for (const { long = '', required } of create?.options ?? []) {
    // --security-opt takes NAME=VALUE.
    if (!required || /file|from|security-opt/.test(long)) continue;
    const { err } = await tsctl(daemon, ['service', 'create', '--dry-run', long, '?', 'web:2']);
    const values = /'\?': use one of (.+)/.exec(err)?.[1];
    if (values === undefined) continue;
    accepted[long] = values.split(', ').toSorted();
    offered[long] = (await completed(`tsctl service create ${long} `)).toSorted();
  }
  t.true(Object.keys(accepted).length >= 8, Object.keys(accepted).join(' '));
  t.deepEqual(offered, accepted);
});

test('names with shell metacharacters are not offered', async (t) => {
  const nodes = ['good', 'a;reboot', 'b$(reboot)', 'c`reboot`', 'd|sh', '--force'].map((hostname) =>
    Node.create({ id: hostname, description: NodeDescription.create({ hostname }) }),
  );
  const own = new FakeDaemon().on(ControlService.listNodes, () =>
    ListNodesResponse.create({ nodes }),
  );
  t.deepEqual(await completed('tsctl node inspect ', own), ['good']);
});

test('completion without a cluster has no names and no error', async (t) => {
  const down = new FakeDaemon().on(ControlService.listServices, () => {
    throw new ClusterError('UNAVAILABLE', 'cannot reach tesserad');
  });
  t.deepEqual(await completed('tsctl service rm ', down), []);
  t.deepEqual(await completed('tsctl service r', down), ['rollback', 'resume', 'rm']);
});

test('an incomplete line is split into words like in a shell', (t) => {
  t.deepEqual(wordsOfLine('a  "b c" d\\ e '), ['a', 'b c', 'd e', '']);
  t.deepEqual(wordsOfLine("a 'b c"), ['a', 'b c']);
  t.deepEqual(wordsOfLine(''), ['']);
});

/** The candidates that bash gets for the line if `tsctl` prints `answer`. */
function inBash(line: string, answer: string): string {
  const script = `${bashScript}
tsctl() { printf '%b' "$ANSWER"; }
compopt() { echo "compopt $*"; }
COMP_LINE=$LINE COMP_POINT=\${#LINE} COMP_WORDS=(tsctl) COMP_CWORD=0
_tsctl
printf '%s\\n' "\${COMPREPLY[@]}"`;
  const env = { ...process.env, LINE: line, ANSWER: answer };
  return execFileSync('bash', ['-c', script], { env }).toString();
}

test('bash gets the part to replace and file names, and adds no space after =', (t) => {
  t.is(inBash('tsctl node ', 'ls\\tList\\nps\\n'), 'ls\nps\n');
  t.is(inBash('tsctl x --role=w', '--role=worker\\n'), 'worker\n');
  t.is(inBash('tsctl image rm web:', 'web:2\\n'), '2\n');
  t.is(inBash('tsctl service scale w', 'web=\\n'), 'compopt -o nospace\nweb=\n');
  t.is(inBash('tsctl x --from ', ':files\\n').trim(), 'compopt -o default');
});
