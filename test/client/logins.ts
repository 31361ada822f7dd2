/** Contexts with credentials, TESSERA_TOKEN and failover, against a real manager. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { chooseTarget } from '#cli/flags/global-flags';
import { connectTo } from '#client/client-io';
import type { Connection, Target } from '#client/connection';
import { contextStore } from '#client/contexts-io';
import type { ContextStore } from '#client/contexts-io';
import { isRead, nextStep } from '#client/failover';
import { storedCredential } from '#client/stored-credential';
import { ClusterError, requireKnownFormat } from '#lib';
import type { ErrorCode } from '#lib';
import { systemClock } from '#lib/clock-io';
import { methods } from '#manager';
import { ControlService, DeviceCredential, Role, SecretSpec } from '#proto';
import { aGrant } from '#test/_support/callers';
import { cluster } from '#test/_support/daemon-cluster';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { poll } from '#test/_support/poll';
import type { TestDaemon } from '#test/_support/test-daemon';

const { createSecret, createToken, createUser, listNodes, listSecrets } = ControlService;
const grants = [aGrant(Role.ADMIN)];
const dayMs = 86_400_000;

function folder(t: ExecutionContext): { readonly dir: string; readonly contexts: ContextStore } {
  const dir = mkdtempSync(join(tmpdir(), 'tessera-logins-'));
  t.teardown(() => rmSync(dir, { recursive: true }));
  return { dir, contexts: contextStore(dir) };
}

function open(t: ExecutionContext, target: Target, shiftMs = 0): Connection {
  const own = systemClock();
  // No other manager is tried merely because the first one is slow.
  const after = () => ({ cancel: () => undefined });
  const clock = { monotonic: () => own.monotonic(), now: () => own.now() + shiftMs, after };
  const connection = connectTo(target, { clock });
  t.teardown(() => connection.close());
  return connection;
}

/** Another address of the daemon. While `isMute`, requests arrive and answers do not. */
async function relayTo(t: ExecutionContext, { address }: TestDaemon) {
  const sockets: Socket[] = [];
  const server = createServer((near) => {
    const far = connect(Number(address.split(':')[1]), '127.0.0.1');
    sockets.push(near, far);
    for (const socket of [near, far]) socket.on('error', () => undefined);
    near.pipe(far).on('data', (bytes: Buffer) => void (relay.isMute || near.write(bytes)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const relay = {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    isMute: false,
    close: (): void => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  t.teardown(relay.close);
  return relay;
}

test.serial(
  'an invitation makes a private context that renews itself and shows no secret',
  async (t) => {
    const [one] = await cluster(t, []);
    const { dir, contexts } = folder(t);
    const user = await one.call(createUser, createUser.request.create({ name: 'ann', grants }));
    const secret = user.invitation?.text ?? '';
    const run = (line: string) =>
      tsctl(new FakeDaemon(), line.split(' '), {
        secret,
        parts: { contexts, clock: systemClock() },
      });
    const alias = one.address.replace('127.0.0.1', 'localhost');
    t.regex((await run('context create a/b --invitation -')).err, /name 'a\/b' is not valid/);
    t.like(await run(`context create prod --invitation - --host ${alias}`), {
      code: 0,
      out: 'prod\n',
    });
    const file = join(dir, 'contexts/prod.json');
    for (const path of [file, join(dir, 'device-key')]) t.is(statSync(path).mode & 0o777, 0o600);
    t.throws(() => requireKnownFormat(file, JSON.parse(readFileSync(file, 'utf8'))), {
      code: 'NEWER_FORMAT',
    });
    const first = contexts.login('prod').read().token;
    for (const line of ['inspect prod', 'ls', 'ls --format json', 'inspect prod -f {{json}}']) {
      const { out, err } = await run(`context ${line}`);
      t.false(`${out}${err}`.includes(first.slice(-64)), line);
    }
    t.like(contexts.get('prod'), { user: 'ann', host: `${alias},${one.address}` });

    await one.stop();
    one.clockShiftMs = 8 * dayMs;
    await one.start();
    await poll('a leader', () => one.call(listNodes, listNodes.request.create()));
    const target = chooseTarget({ context: 'prod' }, {}, contexts);
    await Promise.all([1, 2, 3].map(() => open(t, target, 8 * dayMs).call(listNodes)));
    t.not(contexts.login('prod').read().token, first);
    t.is(contexts.get('prod').host, `${alias},${one.address}`);
    t.deepEqual(readdirSync(join(dir, 'contexts')), ['prod.json']);
    t.is((await open(t, target, 8 * dayMs).call(listNodes)).nodes.length, 1);
  },
);

test.serial('after a lost manager a read is repeated, and a write is not', async (t) => {
  const [one] = await cluster(t, []);
  const { contexts } = folder(t);
  const { token } = await one.call(createToken, createToken.request.create({ name: 'ci', grants }));
  const through = async () => {
    const relay = await relayTo(t, one);
    const env = { TESSERA_HOST: `${relay.address},${one.address}`, TESSERA_TOKEN: token };
    const connection = open(t, chooseTarget({}, env, contexts));
    await connection.call(listNodes);
    relay.isMute = true;
    return { relay, connection };
  };
  const writer = await through();
  const spec = SecretSpec.create({ name: 'once' });
  const write = writer.connection.call(createSecret, { spec, data: new Uint8Array(1) });
  await poll('the write is committed', async () => {
    return (await one.call(listSecrets, listSecrets.request.create())).secrets.length === 1;
  });
  writer.relay.close();
  await t.throwsAsync(write, { code: 'UNAVAILABLE', message: /check the current state/ });
  t.is((await writer.connection.call(listSecrets)).secrets.length, 1);

  const reader = await through();
  const read = reader.connection.call(listSecrets);
  reader.relay.close();
  t.is((await read).secrets.length, 1);

  // A context that knows a manager that is gone learns the present ones.
  const managers = [reader.relay.address, one.address];
  const old = DeviceCredential.create({
    token,
    user: 'ci',
    managers,
    refreshAtMs: Date.now() + dayMs,
  });
  contexts.saveLogin({ name: 'prod' }, storedCredential(old, [], 0));
  await open(t, chooseTarget({ context: 'prod' }, {}, contexts)).call(listNodes);
  t.is(contexts.get('prod').host, one.address);

  for (const [TESSERA_HOST, TESSERA_TOKEN, message] of [
    [reader.relay.address, token, /^cannot reach a manager at 127.0.0.1:\d+: check the addresses/],
    [one.address, `${token.slice(0, -64)}${'0'.repeat(64)}`, /is not valid/],
    [one.address, 'nonsense', /the token is malformed/],
  ] as const) {
    const target = chooseTarget({}, { TESSERA_HOST, TESSERA_TOKEN }, contexts);
    await t.throwsAsync(open(t, target).call(listNodes), { message });
  }
});

test('a renewal neither revives a removed context nor overwrites a newer token', (t) => {
  const { dir, contexts } = folder(t);
  const credential = (token: string) => DeviceCredential.create({ token, managers: ['a:1'] });
  contexts.saveLogin({ name: 'prod' }, storedCredential(credential('third'), [], 0));
  const login = contexts.login('prod');
  login.replace?.('first', credential('second'), 0);
  t.is(login.read().token, 'third');
  const file = join(dir, 'contexts/prod.json');
  writeFileSync(file, readFileSync(file, 'utf8').replace('"third"', 'third'));
  t.notRegex(t.throws(() => login.read(), { message: /damaged/ }).message, /third/);
  contexts.remove('prod');
  login.replace?.('third', credential('fourth'), 0);
  t.is(contexts.list().length, 1);
});

test('TESSERA_TOKEN is never ignored in favour of root, unless a flag says so', (t) => {
  const { contexts } = folder(t);
  const env = { TESSERA_TOKEN: 'TSAPI-1-x' };
  for (const more of [{}, { TESSERA_HOST: 'ssh://far' }])
    t.throws(() => chooseTarget({}, { ...env, ...more }, contexts), { message: /is not used for/ });
  for (const TESSERA_TOKEN of ['', '\n'])
    t.throws(() => chooseTarget({}, { TESSERA_TOKEN }, contexts), { message: /set, but empty/ });
  t.is(chooseTarget({ context: 'default' }, env, contexts).login, undefined);
  t.is(chooseTarget({}, { TESSERA_TOKEN: 'TSTKN-1-x' }, contexts).login, undefined);
  const target = chooseTarget({ host: 'a:1, b:2' }, env, contexts);
  t.deepEqual(target.login?.read(), { token: env.TESSERA_TOKEN, hosts: ['a:1', 'b:2'] });
  t.notRegex(JSON.stringify(target), /TSAPI/);
});

test('only a call that certainly had no effect is repeated, and not for ever', (t) => {
  const step = (code: ErrorCode, isAnswer: boolean, path: string, more = {}): string =>
    nextStep(new ClusterError(code, ''), isAnswer, { path, count: 1, canRepeat: true, ...more });
  const [write, read] = [createSecret.path, listNodes.path];
  t.is(step('NO_LEADER', true, write), 'repeat');
  t.is(step('NO_LEADER', true, write, { count: 4 }), 'move');
  t.is(step('UNAVAILABLE', false, read, { canRepeat: false }), 'move');
  t.is(step('DEADLINE_EXCEEDED', false, write), 'move');
  for (const code of ['OUTCOME_UNKNOWN', 'UNAVAILABLE', 'NOT_FOUND'] as const)
    t.is(step(code, true, write), 'stay', code);
  for (const [name, { path }] of Object.entries(ControlService))
    t.is(isRead(path), methods[name as keyof typeof methods].isRead, name);
});
