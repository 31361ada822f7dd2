/** `tsctl alert`, against the control API of a cluster in virtual time. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { Connection } from '#client/connection';
import { AlertChannelSpec, ControlService } from '#proto';
import type { Method } from '#proto';
import type { MethodName } from '#manager/access/methods';
import { describeCall } from '#manager/access/audit/describe-call';
import { AlertWorld } from '#test/_support/alert-world';
import { aCall } from '#test/_support/control';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import type { FakeOptions, Outcome } from '#test/_support/fake-cli';

function run(
  world: AlertWorld,
  line: string | readonly string[],
  more: FakeOptions = {},
): Promise<Outcome> {
  const call = (method: Method<object, object>, request: object): Promise<unknown> => {
    const name = Object.entries(ControlService).find(([, one]) => Object.is(one, method))?.[0];
    return world.request(name as MethodName, request);
  };
  const connect = () => Promise.resolve({ call } as unknown as Connection);
  const args = typeof line === 'string' ? line.split(' ') : line;
  return tsctl(new FakeDaemon(), args, { ...more, parts: { connect, clock: world.clock } });
}

test('alerts are listed with cause and remedy, silenced and unsilenced', async (t) => {
  const world = await AlertWorld.make();
  await run(world, 'alert rule update node-down --after 10s');
  t.regex((await run(world, 'alert rule ls')).out, /^node-down +10s \(default 1m\) +a node/m);
  await world.loseNode('n2');
  await world.clock.advance(20_000);
  const { out } = await run(world, 'alert ls');
  t.regex(out, /^\w{12} +firing +critical +node-down +20 seconds ago +node n2 is down$/m);
  t.regex((await run(world, 'alert ls -v')).out, /^ {2}Remedy: +check the host.*node rm n2'$/m);
  const id = (await run(world, 'alert ls -q')).out.trim();
  const silence = (await run(world, `alert silence ${id} --comment disk`)).out.trim();
  t.regex((await run(world, 'alert ls')).out, /firing \(silenced\)/);
  t.regex((await run(world, 'alert ls --silences')).out, /node-down +node n2 +in 2 hours +disk/);
  t.like(await run(world, `alert unsilence ${silence}`), { code: 0 });
  await run(world, 'alert channel rm ops');
  t.regex((await run(world, 'alert ls')).err, /alerts are sent nowhere/);
});

test('an address comes from a flag, a file or standard input, and is never shown', async (t) => {
  const world = await AlertWorld.make();
  const folder = await mkdtemp(join(tmpdir(), 'tessera-alerts-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const address = 'https://127.0.0.1:1/s3cret';
  await writeFile(join(folder, 'url'), `${address}\n`);
  t.regex(
    (await run(world, `alert channel create a --webhook ${address}`)).out,
    /^whsec_\S{44}\n$/,
  );
  const outcomes = [
    await run(world, `alert channel create b --slack @${folder}/url`),
    await run(world, 'alert channel create c --ntfy -', { secret: address }),
    await run(world, 'alert channel ls --format json'),
    await run(world, 'alert channel test a'),
    await run(world, `alert channel create d --smtp ${address}`),
    await run(world, `alert channel create ${address} --slack ${address}`),
    await run(world, `alert channel rm ${address}`),
  ];
  t.deepEqual(
    outcomes.map(({ code }) => code === 0),
    [true, true, true, true, false, false, false],
  );
  t.notRegex(JSON.stringify(outcomes), /s3cret|whsec/);
  const tx = world.store.readSnapshot();
  for (const name of ['a', 'b', 'c']) t.is(tx.byName('alertChannel', name)?.spec?.address, address);
  const call = { method: 'createAlertChannel', resource: 'alert-channel', context: aCall() };
  for (const name of ['a', address]) {
    const record = describeCall(tx, call, { spec: AlertChannelSpec.create({ name, address }) });
    t.notRegex(JSON.stringify(record), /s3cret/);
  }
});

test('mistakes are refused with what to do', async (t) => {
  const world = await AlertWorld.make();
  world.receivers.set('ops', () => ({ error: 'the connection was refused' }));
  const url = 'http://127.0.0.1:1';
  const cases: readonly (readonly [string | readonly string[], RegExp])[] = [
    ['alert channel create x', /give exactly one of --webhook, /],
    [`alert channel create ops --slack ${url}`, /already exists/],
    [`alert channel create x --ntfy ${url}`, /does not end with a topic/],
    [`alert channel create x --slack ${url} --every 1m`, /only for --heartbeat/],
    ['alert channel create x --smtp smtp://127.0.0.1:1', /needs --from, and --to/],
    [
      'alert channel create x --smtp smtp://127.0.0.1:1 --from a@b --to a@b,c@d',
      /not a mail address/,
    ],
    ['alert channel test ops', /cannot send to alert channel ops: the connection was refused/],
    ['alert channel tets --x', /did you mean 'tsctl alert channel test'/],
    ['alert silence', /say what to silence/],
    [['alert', 'silence', '--stack', ''], /a name is empty/],
    ['alert silence --all --node n1', /only one of/],
    ['alert silence --all --for 400d', /--for is 400d: use a duration from 1s to 365d/],
    ['alert silence --kind node-dwn', /do you mean node-down/],
  ];
  for (const [line, expected] of cases) t.regex((await run(world, line)).err, expected);
});

test('help and completion reach the third level', async (t) => {
  const world = await AlertWorld.make();
  t.regex((await run(world, 'alert channel')).out, /^Usage: tsctl alert channel COMMAND/);
  t.regex((await run(world, 'help alert channel create')).out, /--webhook <url>/);
  const complete = async (line: string): Promise<string> =>
    (await run(world, ['__complete', `tsctl ${line}`])).out.replace(/\t.*/g, '');
  t.is(await complete('alert channel '), 'create\nls\ntest\nrm\n');
  t.is(await complete('alert channel rm '), 'ops\n');
  t.is(await complete('alert channel create x --sl'), '--slack\n');
  t.is(await complete('alert silence --kind node-d'), 'node-down\n');
});

test('a silence that cannot match is refused, and one of a missing stack gets a warning', async (t) => {
  const world = await AlertWorld.make();
  const errOf = async (flags: string) => (await run(world, `alert silence ${flags}`)).err;
  t.regex(await errOf('--node n1 --kind crash-loop'), /use one of node-down/);
  t.regex(await errOf('--stack shop --kind node-down'), /a stack has no alerts of the kind/);
  t.regex(await errOf('--node n1 --node n2'), /--node is repeated/);
  t.regex(await errOf('--stack nosuch'), /warning: there is no stack nosuch/);
  t.is(await errOf('--node n1 --kind node-down'), '');
});

test('a log drain without encryption gets a warning, and an empty header file is refused', async (t) => {
  const world = await AlertWorld.make();
  const create = 'log-drain create a --url http://logs.example';
  t.regex((await run(world, `${create} --header-file /dev/null`)).err, /the input is empty/);
  t.regex((await run(world, create)).err, /warning: .* not encrypted/);
});
