/** What a viewer, and a deployer of one stack, get through Docker's API with their tokens. */
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import test from 'ava';
import { dockerOf } from '#test/_support/docker';
import { freePort } from '#test/_support/free-port';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

type Call = readonly [line: string, body?: object];
let lab: SimulatedLab;
let port = 0;
let ca = '';

const named = (stack: string, name: string) => ({
  Name: `${stack}_${name}`,
  Labels: { 'com.docker.stack.namespace': stack },
});

const serviceOf = (stack: string, name: string, container = {}, network = `${stack}_a`) => ({
  ...named(stack, name),
  TaskTemplate: {
    ContainerSpec: { Image: 'web:1', Env: ['KEY=hunter2'], ...container },
    Networks: [{ Target: network }],
  },
});

const creations = (stack: string, name: string): readonly Call[] => [
  ['POST /secrets/create', { ...named(stack, name), Data: btoa('hunter2') }],
  ['POST /configs/create', { ...named(stack, name), Data: btoa('hunter2') }],
  ['POST /networks/create', { ...named(stack, name), Driver: 'overlay' }],
  ['POST /volumes/create', named(stack, name)],
  ['POST /services/create', serviceOf(stack, name)],
];

const kinds = ['services', 'secrets', 'configs', 'networks', 'volumes'];
const removals = (name: string): readonly Call[] =>
  kinds.map((kind) => [`DELETE /${kind}/${name}`]);

const intrusions = (service: string): readonly Call[] => [
  [`GET /services/${service}/logs?stdout=1`],
  [`GET /containers/${service}.1/logs?stdout=1`],
  [`GET /containers/${service}.1/archive?path=/etc`],
  [`GET /containers/${service}.1/top`],
  [`POST /containers/${service}.1/kill`],
  [`POST /containers/${service}.1/stop`],
  [`DELETE /containers/${service}.1?force=1`],
];

const onCluster: readonly Call[] = [
  ['POST /nodes/host1/update?version=1', { Role: 'manager', Availability: 'drain' }],
  ['DELETE /nodes/host1?force=1'],
  ['POST /swarm/update?version=1&rotateWorkerToken=1', {}],
  ['GET /swarm/unlockkey'],
  ['POST /swarm/leave?force=1'],
  ['POST /images/prune'],
  ['POST /containers/create', { Image: 'web:1' }],
];

async function callerWith(...flags: readonly string[]) {
  const token = (await lab.tsctl(['token', 'create', '-q', ...flags])).trim();
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const send = (...[line, body]: Call) =>
    new Promise<{ status: number; text: string }>((resolve, reject) => {
      const [method, path] = line.split(' ');
      request({ host: '127.0.0.1', port, ca, method, path, headers, agent: false }, (response) =>
        resolve(text(response).then((all) => ({ status: response.statusCode ?? 0, text: all }))),
      )
        .on('error', reject)
        .end(body && JSON.stringify(body));
    });
  await poll('the gateway answers', () => send('GET /_ping'));
  return {
    send,
    /** The calls whose answers have another status. */
    async unlike(status: RegExp, calls: readonly Call[]): Promise<readonly string[]> {
      const others: string[] = [];
      for (const call of calls) {
        const answer = await send(...call);
        if (!status.test(String(answer.status)))
          others.push(`${call[0]}: ${JSON.stringify(answer)}`);
      }
      return others;
    },
    async read(paths: readonly string[]): Promise<string> {
      const answers = await Promise.all(paths.map((path) => send(`GET /${path}`)));
      const failed = answers.find(({ status }) => status !== 200);
      if (failed !== undefined) throw new Error(failed.text);
      return answers.map((answer) => answer.text).join('');
    },
  };
}

const lists = [...kinds, 'tasks', 'containers/json', 'swarm', 'info'];
const inspections = ['services/shop_a', 'configs/shop_a', 'containers/shop_a.1/json'];

test.before(async (t) => {
  t.timeout(120_000);
  lab = await SimulatedLab.up(1);
  port = await freePort();
  await lab.tsctl(['cluster', 'update', '--gateway-port', String(port)]);
  const admin = dockerOf(lab.daemon('host1'));
  ca = ((await admin.http('GET /swarm')).body as { TLSInfo: { TrustRoot: string } }).TLSInfo
    .TrustRoot;
  for (const call of [...creations('shop', 'a'), ...creations('blog', 'a')])
    t.like(await admin.http(...call), { status: 201 });
  for (const name of ['shop_a', 'blog_a']) await lab.awaitRunning(name, 1);
});
test.after.always(() => lab.close());

test.serial('a viewer sees all stacks without their values, and changes nothing', async (t) => {
  const viewer = await callerWith('viewer', '--role', 'viewer');
  const seen = await viewer.read([...lists, ...inspections]);
  t.true(seen.includes('shop_a') && seen.includes('blog_a'));
  t.notRegex(seen, new RegExp(`hunter2|${btoa('hunter2')}|TSTKN`));
  const calls = [...creations('shop', 'b'), ...removals('shop_a'), ...intrusions('shop_a')];
  t.deepEqual(await viewer.unlike(/403/, [...calls, ...onCluster]), []);
});

test.serial('a deployer has its own stack, and neither the others nor the hosts', async (t) => {
  const deployer = await callerWith('deployer', '--role', 'deployer', '--stack', 'shop');
  const seen = await deployer.read([...lists, ...inspections]);
  t.regex(seen, /KEY=hunter2/);
  t.notRegex(seen, /blog|TSTKN/);
  const others = [...removals('blog_a'), ...intrusions('blog_a')];
  const inspected = kinds.map((kind): Call => [`GET /${kind}/blog_a`]);
  t.deepEqual(await deployer.unlike(/404/, [...others, ...inspected]), []);
  const bind = { Mounts: [{ Type: 'bind', Source: '/srv', Target: '/srv' }] };
  const beyond: readonly Call[] = [
    ['POST /services/create', serviceOf('shop', 'c', bind)],
    ['POST /services/create', serviceOf('blog', 'c', {}, 'shop_a')],
    ['POST /services/create', { ...serviceOf('shop', 'c'), Labels: {} }],
  ];
  t.deepEqual(
    await deployer.unlike(/403/, [...creations('blog', 'b').slice(0, -1), ...beyond, ...onCluster]),
    [],
  );
  const joined = serviceOf('shop', 'c', {}, 'blog_a');
  t.deepEqual(await deployer.unlike(/40[34]/, [['POST /services/create', joined]]), []);
  t.deepEqual(
    await deployer.unlike(/20\d/, [...creations('shop', 'b'), ...removals('shop_b')]),
    [],
  );
});
