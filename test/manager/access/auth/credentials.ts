/** Users, tokens and their checks in virtual time, from the commands of `tsctl` down to the store. */
import test from 'ava';
import type { Connection } from '#client/connection';
import { catchUp } from '#daemon/manager/user-calls';
import { ClusterError, seededRandom, silentLogger, silentMetrics, sleep } from '#lib';
import { Authenticator } from '#manager/access/auth/authenticator';
import { credentialReaper } from '#manager/access/auth/credential-reaper';
import { covers } from '#manager/access/auth/grants';
import { matchesStack } from '#spec/stack-label';
import { authenticationHandlers } from '#manager/access/auth/handlers';
import { providerAccess } from '#manager/access/auth/oidc/login-handlers';
import {
  ControlService,
  Node,
  Role,
  RootCa,
  WatchRequest,
  formatToken,
  parseInvitation,
} from '#proto';
import { GetReadIndexResponse, ManagerStatus } from '#proto';
import type { CallContext, Caller } from '#proto';
import { aCaller, aGrant } from '#test/_support/callers';
import { aCall, makeTestControl } from '#test/_support/control';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { manualClock } from '#test/_support/manual-clock';
import { makeTestStore } from '#test/_support/test-store';
import { VirtualClock, settle } from '#test/_support/virtual-clock';

const dayMs = 86_400_000;
const invalid = { code: 'UNAUTHENTICATED', message: /^the token or invitation is not valid/ };
const basics = { log: silentLogger, metrics: silentMetrics };

async function aWorld(storeVersion?: number) {
  const clock = manualClock();
  const clusterStore = makeTestStore({
    clock,
    ...(storeVersion === undefined ? {} : { storeVersion: 4 }),
  }).store;
  const { control, store } = await makeTestControl({ clock, clusterStore });
  await store.update((tx) => {
    const managerStatus = ManagerStatus.create({ address: '192.0.2.1:7377' });
    tx.create('node', Node.create({ id: 'old', managerStatus }));
    const rootCa = RootCa.create({ digest: 'p'.repeat(50) });
    for (const cluster of [...tx.list('cluster')])
      tx.update('cluster', { ...cluster, rootCa, storeVersion: storeVersion ?? 4 });
  });
  const parts = { ...basics, store, clock, random: seededRandom(2) };
  const authenticator = new Authenticator({ ...parts, catchUp: () => Promise.resolve() });
  const handlers = authenticationHandlers({
    ...parts,
    providers: providerAccess(clock),
    managerAddresses: () => ['192.0.2.1:7377'],
  });
  const runAs = (caller: Caller, line: string) => {
    const call = (method: object, request: unknown): unknown => {
      const [name = '', { request: codec } = ControlService.getUser] =
        Object.entries(ControlService).find(([, one]) => one === method) ?? [];
      const handler = control[name as keyof typeof control] as (
        request: unknown,
        context: CallContext,
      ) => unknown;
      return handler(codec.create(request as never), aCall(caller));
    };
    const connect = () => Promise.resolve({ call } as unknown as Connection);
    return tsctl(new FakeDaemon(), line.split(' '), { parts: { clock, connect } });
  };
  const run = (line: string) => runAs({ kind: 'local' }, line);
  const accept = (invitation: string, nonce = 1, deviceName = 'laptop') =>
    handlers.acceptInvitation(
      { invitation, nonce: new Uint8Array(32).fill(nonce), deviceName },
      aCall(),
    );
  const login = (token: string) => authenticator.authenticate(token, '192.0.2.9:1');
  return {
    ...parts,
    control,
    run,
    runAs,
    accept,
    login,
    renew: async (token: string) => (await handlers.renewCredential({ token }, aCall())).token,
    device: async (line: string) => (await accept((await run(line)).out)).token,
    grantsOf: async (token: string) => authenticator.subjectOf(await login(token))?.grants,
  };
}

test('patterns match as regular expressions do, and cover only patterns that match no more', (t) => {
  const words = (letters: string, length: number): string[] =>
    length === 0
      ? []
      : letters
          .split('')
          .flatMap((first) => ['', ...words(letters, length - 1)].map((rest) => first + rest));
  const [patterns, names] = [words('ab*', 4), words('ab', 5)];
  const matched = new Map(
    patterns.map((pattern) => [
      pattern,
      new Set(names.filter((name) => new RegExp(`^${pattern.replaceAll('*', '.*')}$`).test(name))),
    ]),
  );
  const wrong = [...matched].flatMap(([held, expected]) => [
    ...names.filter((name) => matchesStack(held, name) !== expected.has(name)),
    ...patterns.filter(
      (wanted) =>
        covers(aGrant(Role.VIEWER, held), aGrant(Role.VIEWER, wanted)) &&
        matched.get(wanted)?.isSubsetOf(expected) !== true,
    ),
  ]);
  t.deepEqual(wrong, []);
  t.false(covers(aGrant(Role.VIEWER, '*'), aGrant(Role.VIEWER)), 'objects outside stacks');
});

test('an invitation gives one device, repeatably, and nothing else', async (t) => {
  const { run, accept, login, renew, clock } = await aWorld();
  const replaced = (await run('user create -q ann --role viewer')).out;
  const invitation = (await run('user invite -q ann --manager example.com:1')).out;
  const text = parseInvitation(invitation);
  if (text === undefined) return t.fail();
  t.deepEqual(
    [parseInvitation(replaced)?.managers, text.managers],
    [['192.0.2.1:7377'], ['example.com:1']],
  );
  await t.throwsAsync(accept(replaced), invalid);
  await t.throwsAsync(login(formatToken(text)), invalid);
  await t.throwsAsync(renew(formatToken(text)), invalid);
  const race = await Promise.allSettled([
    accept(invitation, 1),
    accept(invitation, 2),
    accept(invitation, 1),
  ]);
  t.deepEqual(
    race.map(({ status }) => status),
    ['fulfilled', 'rejected', 'fulfilled'],
  );
  t.deepEqual(race[0], race[2]);
  await t.notThrowsAsync(login((await accept(invitation, 1)).token));
  await t.throwsAsync(login(formatToken(text)), invalid);
  const late = (await run('user invite -q ann --expires 1h')).out;
  clock.at += dayMs / 24;
  await t.throwsAsync(accept(late), invalid);
});

test('a renewal locks out neither a client that crashed nor one that runs twice', async (t) => {
  const { device, renew, login, clock } = await aWorld();
  const first = await device('user create -q ann --role viewer');
  t.is(await renew(first), first);
  clock.at = 8 * dayMs;
  const [second, twice] = await Promise.all([renew(first), renew(first)]);
  t.not(second, first);
  t.is(twice, second);
  clock.at = 89 * dayMs;
  await t.notThrowsAsync(login(first));
  t.is(await renew(first), second);
  const third = await renew(second);
  await t.throwsAsync(login(first), invalid);
  clock.at = 98 * dayMs;
  await t.throwsAsync(login(second), invalid);
  await t.notThrowsAsync(login(third));
  clock.at = 179 * dayMs;
  await t.throwsAsync(renew(third), invalid);
});

test('a token never holds more than its owner, and goes with the owner', async (t) => {
  const { run, runAs, device, login, grantsOf } = await aWorld();
  const ann = await login(await device('user create -q ann --role deployer --stack shop-*'));
  await run('token create other --role admin');
  for (const more of [
    'admin',
    'deployer',
    'viewer --stack shop*',
    'deployer --stack shop-a --host-access',
  ])
    t.regex(
      (await runAs(ann, `token create ci --role ${more}`)).err,
      /cannot grant more than you hold/,
    );
  t.not((await runAs(ann, 'user update ann --role admin --all-stacks')).code, 0);
  const token = (await runAs(ann, 'token create -q ci --role deployer --stack shop-a*')).out;
  t.deepEqual(await grantsOf(token), [aGrant(Role.DEPLOYER, 'shop-a*')]);
  t.regex(
    (await runAs(await login(token), 'token create more --role viewer --stack shop-a')).err,
    /needs the role admin/,
  );
  t.is((await runAs(ann, 'token ls -q')).out, 'ci\n');
  t.regex((await runAs(ann, 'token rm other')).err, /not found/);
  t.regex(
    (await runAs(ann, 'token create other --role viewer --stack shop-a')).err,
    /not yours: choose another name\n/,
  );
  t.regex((await run('user update ann --role admin')).err, /add --all-stacks/);
  await run('user update ann --role operator --stack shop-ab --stack blog');
  t.regex((await run('token ls')).out, /^ci +operator +shop-ab +ann /m);
  t.deepEqual(await grantsOf(token), [aGrant(Role.OPERATOR, 'shop-ab')]);
  t.like(await run('user rm ann'), { out: 'ann\n', err: 'Also removed the tokens of ann: ci\n' });
  await t.throwsAsync(login(token), invalid);
});

test('users and tokens are shown without hashes, and one device can be revoked', async (t) => {
  const { run, device, accept, login, grantsOf, clock, control } = await aWorld();
  const laptop = await device('user create -q ann --role admin');
  const desk = (await accept((await run('user invite -q ann')).out, 2, 'desk\u001B')).token;
  await run('user update ann --role deployer --stack shop');
  t.deepEqual(
    await grantsOf(laptop),
    [aGrant(Role.DEPLOYER, 'shop')],
    'host access goes with the role',
  );
  await run('user update ann --host-access');
  await run('token create ci --role viewer --expires 30d');
  clock.at += 3 * dayMs;
  t.deepEqual((await run('user ls')).out.split('\n'), [
    'NAME   ROLE                     STACKS   DEVICES   CREATED',
    'ann    deployer (host access)   shop     2         3 days ago',
    '',
  ]);
  t.regex((await run('token ls')).out, /^ci +viewer +\(all\) +root +in 3 weeks$/m);
  t.regex(
    (await run('user inspect --pretty ann')).out,
    /^\w{12} +device +desk- +3 days ago +in 2 months$/m,
  );
  for (const line of ['user inspect ann', 'user ls --format json', 'token ls --format json'])
    t.notRegex((await run(line)).out, /hashes/);
  for await (const message of control.watch(WatchRequest.create({ isDetailed: true }), aCall())) {
    t.deepEqual(
      message.events.map(({ object }) => object?.kind),
      ['node'],
    );
    break;
  }
  await run('user update ann --host-access=false');
  await run('user revoke ann laptop');
  await t.throwsAsync(login(laptop), invalid);
  t.deepEqual(await grantsOf(desk), [aGrant(Role.DEPLOYER, 'shop')]);
});

test('bad requests are refused and store nothing', async (t) => {
  const { run, store } = await aWorld();
  const refusals = {
    'user create ann': /--role is required/,
    'user create root --role viewer': /stands for root/,
    'user create a/b --role viewer': /is not valid/,
    'user create ann --role admin --stack a': /cannot be limited to stacks/,
    'user create ann --role viewer --expires 31d': /at most 30 days/,
    'user create ann --role viewer --manager nowhere': /use HOST:PORT/,
    'token create ci --role viewer --stack=': /--stack ''/,
    'token create ci --role viewer --stack a,b': /pattern .* is not valid/,
    'token create ci --role viewer --host-access': /needs the role deployer/,
    'token create ci --role viewer --expires 0': /every credential expires/,
  };
  for (const [line, expected] of Object.entries(refusals)) t.regex((await run(line)).err, expected);
  t.is(
    store.view((tx) => tx.count('user') + tx.count('credential')),
    0,
  );
});

test('a cluster with an older manager refuses users and tokens', async (t) => {
  const { run } = await aWorld(3);
  for (const line of ['user create ann --role viewer', 'token create ci --role viewer'])
    t.regex(
      (await run(line)).err,
      /needs cluster version 4.*update tesserad on these managers first: old/,
    );
});

test('expired credentials are refused at once and removed a day later', async (t) => {
  const world = await aWorld();
  const { run, clock, login } = world;
  const token = (await run('token create -q short --role viewer --expires 2d')).out;
  await run('token create long --role viewer');
  const namesAt = async (atMs: number): Promise<string> => {
    clock.at = atMs;
    const reaper = credentialReaper(world);
    await reaper.start();
    await reaper.stop();
    return (await run('token ls -q')).out;
  };
  t.is(await namesAt(2 * dayMs), 'long\nshort\n');
  await t.throwsAsync(login(token), invalid);
  t.is(await namesAt(3 * dayMs), 'long\n');
});

/** A follower that gets the leader's changes only when it asks. */
async function aFollower() {
  const clock = new VirtualClock();
  const { store } = makeTestStore({ clock: manualClock() });
  const ann = await aCaller(store, [aGrant(Role.ADMIN)]);
  const leader = { isReachable: true, requests: 0, change: (): unknown => undefined };
  const ask = async (): Promise<void> => {
    leader.requests++;
    if (!leader.isReachable) throw new ClusterError('UNAVAILABLE', 'cut off');
    await leader.change();
  };
  const authenticator = new Authenticator({ ...basics, store, clock, catchUp: ask });
  const login = (token: string, host = '192.0.2.9') =>
    authenticator.authenticate(token, `${host}:1`);
  return { clock, store, ann, leader, authenticator, login };
}

test('a follower that lags accepts a new token, and a revoked one for 5 s at most', async (t) => {
  const { clock, store, ann, leader, login } = await aFollower();
  const stored = store.view((tx) => tx.get('credential', ann.credentialId));
  if (stored === undefined) return t.fail();
  await login(ann.token);
  leader.change = () => store.update((tx) => tx.remove('credential', stored.id));
  await clock.advance(5_001);
  await t.throwsAsync(login(ann.token), invalid);
  leader.change = () => store.update((tx) => tx.create('credential', stored));
  t.deepEqual(await login(ann.token), ann.caller);
});

test("catching up waits until the follower has applied the leader's version", async (t) => {
  const { clock, store } = await aFollower();
  const version = store.view((tx) => tx.version) + 1;
  const ask = () => Promise.resolve(GetReadIndexResponse.create({ version }));
  const wait = () => catchUp(store, clock, ask, { kind: 'local' });
  await t.throwsAsync(clock.resolve(wait(), 60_000), { code: 'DEADLINE_EXCEEDED' });
  await t.notThrowsAsync(Promise.all([wait(), aCaller(store, [])]));
});

test('a manager that is cut off refuses calls after 5 s and ends streams after 35 s', async (t) => {
  const { clock, ann, leader, login, authenticator } = await aFollower();
  await login(ann.token);
  let inner: AbortSignal | undefined;
  const stream = authenticator.whileCurrent(aCall(ann.caller), async function* ({ signal }) {
    inner = signal;
    yield await sleep(clock, dayMs, signal);
  });
  const ended = t.throwsAsync(stream.next(), { code: 'NO_LEADER' });
  await clock.advance(100_000);
  leader.isReachable = false;
  await clock.advance(5_001);
  await t.throwsAsync(login(ann.token), { code: 'NO_LEADER' });
  await clock.advance(20_000);
  t.false(inner?.aborted, 'an election does not end it');
  await clock.advance(10_000);
  t.true(inner?.aborted);
  await ended;
});

test('failed attempts slow down their address, but not a valid token from there', async (t) => {
  const { clock, ann, leader, login } = await aFollower();
  const wrong = ann.token.replace(/.{64}$/, '0'.repeat(64));
  await Promise.all(Array.from({ length: 20 }, () => t.throwsAsync(login(wrong), invalid)));
  t.is(leader.requests, 1, 'they share one request to the leader');
  let answered = 0;
  const throttled = { code: 'LIMIT_EXCEEDED', message: /^too many failed attempts from 192.0.2.9/ };
  const more = Array.from({ length: 10 }, () =>
    t.throwsAsync(login(wrong), throttled).then(() => answered++),
  );
  await settle();
  t.is(answered, 2, 'eight wait');
  t.deepEqual(await login(ann.token), ann.caller);
  await t.throwsAsync(login(wrong, '192.0.2.10'), invalid);
  await clock.advance(60_000);
  await Promise.all(more);
  await t.throwsAsync(login(wrong), invalid);
});
