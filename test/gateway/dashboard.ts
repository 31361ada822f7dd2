/** Sessions and the WebSocket of the dashboard, without a browser: the real gateway, and the page's own `Channel`. */
import { once } from 'node:events';
import { request as plainRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { request as secureRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { WebSocket } from 'ws';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { auditedLogins } from '#manager/access/audit/index';
import { AuditLog } from '#manager/access/audit/index';
import { Authenticator } from '#manager/access/auth/authenticator';
import { authenticationHandlers } from '#manager/access/auth/handlers';
import { providerAccess } from '#manager/access/auth/oidc/login-handlers';
import { clusterOf } from '#manager/base/objects/refs';
import { storeVersion } from '#manager/store/stored-versions';
import { ClusterSpec, ControlService, LogChunk, Role, RootCa, SocketFrame } from '#proto';
import { NodeState, TaskState, TaskStatus, tokenOfLoginCode } from '#proto';
import type { Caller, Method, SummaryUpdate } from '#proto';
import { aCaller, aGrant } from '#test/_support/callers';
import { aCall, aReadyNode, aSpec, makeTestControl, withContainer } from '#test/_support/control';
import { startTestGateway } from '#test/_support/gateway';
import { aTask } from '#test/_support/objects';
import { poll } from '#test/_support/poll';
import { makeTestStore } from '#test/_support/test-store';
import { Gateway } from '#gateway';
import type { GatewayOptions } from '#gateway';
import { Channel } from '../../web/api/channel.ts';

const minuteMs = 60_000;
const never = new AbortController().signal;
const ended = { code: 'UNAUTHENTICATED' };

interface Session {
  readonly cookie: string;
  readonly proof: string;
}

interface Answer extends Session {
  readonly status: number;
  readonly error: string | undefined;
}

async function post(url: string, body: object, headers: object, ca?: Buffer): Promise<Answer> {
  const all = { 'content-type': 'application/json', origin: new URL(url).origin, ...headers };
  const sent = (ca ? secureRequest : plainRequest)(url, {
    method: 'POST',
    headers: all,
    ca,
    agent: false,
  });
  const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
  const { proof = '', error } = JSON.parse(await text(response)) as {
    proof?: string;
    error?: { code: string };
  };
  const [cookie = ''] = response.headers['set-cookie'] ?? [];
  return { status: response.statusCode ?? 0, cookie, proof, error: error?.code };
}

const open = <Request, Response>(
  channel: Channel,
  method: Method<Request, Response>,
  request: Partial<Request> = {},
  signal = never,
): AsyncGenerator<Response> => channel.open(method, method.request.create(request), signal);

const call = async <Request, Response>(...all: Parameters<typeof open<Request, Response>>) =>
  (await open(...all).next()).value as Response;

async function aWorld(
  t: ExecutionContext,
  handlers: Partial<GatewayOptions['control']> = {},
  limits: GatewayOptions['limits'] = {},
) {
  const time = { shiftMs: 0 };
  const clock = { ...systemClock(), now: () => Date.now() + time.shiftMs };
  const { store } = makeTestStore({ clock });
  const parts = {
    store,
    clock,
    random: seededRandom(2),
    log: silentLogger,
    metrics: silentMetrics,
  };
  const audit = new AuditLog({ ...parts, nodeId: 'm1' });
  const { control } = await makeTestControl({ clock, clusterStore: store, audit });
  await store.update((tx) => {
    const spec = ClusterSpec.create({ gatewayPort: 7443 });
    const rootCa = RootCa.create({ digest: 'p'.repeat(50) });
    tx.update('cluster', { ...clusterOf(tx), rootCa, storeVersion });
    tx.update('cluster', { ...clusterOf(tx), spec });
  });
  const authenticator = new Authenticator({ ...parts, catchUp: () => Promise.resolve() });
  const access = { providers: providerAccess(clock), managerAddresses: () => [] };
  const options = {
    control: { ...control, ...handlers },
    authenticate: (token: string, address: string) => authenticator.authenticate(token, address),
    logins: auditedLogins(audit, store, (own) =>
      authenticationHandlers({ ...parts, ...access, store: own }),
    ),
  };
  const gateway = await startTestGateway({ ...options, limits });
  t.teardown(() => Promise.all([gateway.close(), audit.stop()]));
  const origin = `https://127.0.0.1:${gateway.port}`;
  const headersOf = ({ cookie }: Session) => ({ cookie: cookie.replace(/;.*/, '') });
  const socket = (session: Session, from = origin): WebSocket =>
    new WebSocket(`${origin}/session/socket`, {
      ca: gateway.ca,
      origin: from,
      headers: headersOf(session),
    });
  const act = (action: string, body: object, headers = {}): Promise<Answer> =>
    post(`${origin}/session/${action}`, body, headers, gateway.ca);
  const link = async (caller: Caller): Promise<string> =>
    (await control.createLoginLink({}, aCall(caller))).url.replace(/.*#login=/, '');
  const connect = async (session: Session): Promise<Channel> => {
    const channel = new Channel(socket(session) as never, session.proof);
    await channel.ready;
    return channel;
  };
  return {
    ...{ store, control, time, gateway, options, parts, socket, act, link, connect },
    logIn: async (caller: Caller = { kind: 'local' }) => act('link', { code: await link(caller) }),
    as: (session: Session, action: string, headers = {}): Promise<Answer> =>
      act(action, {}, { ...headersOf(session), 'tessera-proof': session.proof, ...headers }),
  };
}

test('a link logs in once, as its creator, and the audit log names that person', async (t) => {
  const { store, control, time, gateway, act, link, connect } = await aWorld(t);
  const alice = await aCaller(store, [aGrant(Role.DEPLOYER)], { name: 'alice' });
  const [code, late] = [await link(alice.caller), await link(alice.caller)];
  t.is((await gateway.call('WhoAmI', {}, tokenOfLoginCode(code))).status, 401, 'no bearer token');
  const session = await act('link', { code });
  t.regex(
    session.cookie,
    /^__Host-tessera-\d+=\w{57}; Path=\/; HttpOnly; SameSite=Strict; Secure$/,
  );
  t.like(await act('link', { code }), { error: 'UNAUTHENTICATED', cookie: '' });
  const channel = await connect(session);
  await call(channel, ControlService.createService, { spec: aSpec(), isImageUnresolved: true });
  await t.throwsAsync(call(channel, ControlService.listUsers), { code: 'PERMISSION_DENIED' });
  await t.throwsAsync(call(channel, ControlService.createLoginLink), {
    code: 'FAILED_PRECONDITION',
  });
  const { records } = await control.listAuditRecords(
    ControlService.listAuditRecords.request.create(),
    aCall(),
  );
  t.deepEqual(
    records
      .filter(({ outcome }) => outcome === 'OK')
      .map(({ user, method }) => `${user} ${method}`),
    ['CreateLoginLink', 'CreateLoginLink', 'AcceptLoginLink', 'CreateService'].map(
      (one) => `alice ${one}`,
    ),
  );
  time.shiftMs = 11 * minuteMs;
  t.is((await act('link', { code: late })).error, 'UNAUTHENTICATED');
});

test('one half of a session is not enough, and other origins are refused', async (t) => {
  const { gateway, socket, act, as, link, logIn, connect } = await aWorld(t);
  const [session, other] = [await logIn(), await logIn()];
  for (const wrong of [{ proof: '' }, { proof: other.proof }, { cookie: '' }]) {
    await t.throwsAsync(connect({ ...session, ...wrong }), ended);
    t.is((await as({ ...session, ...wrong }, 'logout')).error, 'UNAUTHENTICATED');
  }
  const headers = { cookie: session.cookie, 'tessera-proof': session.proof };
  t.is((await gateway.call('WhoAmI', {}, undefined, { headers })).status, 401);
  const code = await link({ kind: 'local' });
  const neighbour = `https://127.0.0.1:${gateway.port + 1}`;
  for (const origin of [neighbour, `http://127.0.0.1:${gateway.port}`, 'null', '']) {
    t.is((await as(session, 'logout', { origin })).status, 403);
    t.is((await act('link', { code }, { origin })).status, 403);
    await t.throwsAsync(once(socket(session, origin), 'open'), { message: /403/ });
  }
  t.is((await as(session, 'logout', { 'sec-fetch-site': 'same-site' })).status, 403);
  t.is((await call(await connect(session), ControlService.whoAmI)).name, 'root');
});

test('on the loopback address, the gateway answers to no other name and has no API', async (t) => {
  const { options, parts, link } = await aWorld(t);
  const gateway = new Gateway({ ...parts, ...options, providers: () => [] });
  const origin = `http://127.0.0.1:${await gateway.listen('127.0.0.1', 0)}`;
  t.teardown(() => gateway.close());
  const body = { code: await link({ kind: 'local' }) };
  const rebound = { host: 'other.test', origin: 'http://other.test' };
  t.is((await post(`${origin}/session/link`, body, rebound)).status, 403);
  t.is((await post(`${origin}/api/v1/WhoAmI`, {}, {})).status, 404);
  t.regex((await post(`${origin}/session/link`, body, {})).cookie, /^tessera-\d+=/);
});

test('a session ends when it is idle, after eight hours, and at logout', async (t) => {
  const { control, time, as, logIn, connect } = await aWorld(t);
  const [idle, busy, left] = [await logIn(), await logIn(), await logIn()];
  t.regex((await as(left, 'logout')).cookie, /=; .*Max-Age=0/);
  await t.throwsAsync(connect(left), ended);
  for (let minutes = 25; minutes < 8 * 60; minutes += 25) {
    time.shiftMs = minutes * minuteMs;
    t.is((await as(busy, 'renew')).error, undefined);
    if (minutes === 50) t.is((await as(idle, 'renew')).error, 'UNAUTHENTICATED');
  }
  await connect(busy);
  time.shiftMs = (8 * 60 + 1) * minuteMs;
  await t.throwsAsync(connect(busy), ended);
  const oldest = await logIn();
  for (let count = 0; count < 20; count++) await control.createLoginLink({}, aCall());
  await t.throwsAsync(connect(oldest), ended);
  t.deepEqual(await control.removeSessions({ isCurrentOnly: false }, aCall()), { count: 20 });
});

test('the connection closes at once when its user, device or token is removed', async (t) => {
  const { store, control, act, link, logIn, connect } = await aWorld(t);
  const grants = [aGrant(Role.VIEWER)];
  const [ann, bob] = [await aCaller(store, grants), await aCaller(store, grants)];
  const ci = await aCaller(store, grants, { kind: 'token' });
  for (const [{ caller }, remove] of [
    [ann, () => control.removeUser({ ref: ann.userId }, aCall())],
    [bob, () => control.removeDevice({ ref: bob.userId, device: bob.credentialId }, aCall())],
    [ci, () => control.removeToken({ ref: ci.credentialId }, aCall())],
  ] as const) {
    const [channel, code] = [await connect(await logIn(caller)), await link(caller)];
    const updates = open(channel, ControlService.watchSummary);
    await updates.next();
    await remove();
    await t.throwsAsync(updates.next(), ended);
    t.true(channel.closed.aborted);
    t.is((await act('link', { code })).error, 'UNAUTHENTICATED');
  }
});

test('a stream that is not read waits, holds up no other call, and can be cancelled', async (t) => {
  const state = { sent: 0, isOver: false };
  const { logIn, connect } = await aWorld(t, {
    async *serviceLogs() {
      try {
        for (;;) yield LogChunk.create({ atMs: state.sent++, line: new Uint8Array(8 << 10) });
      } finally {
        state.isOver = true;
      }
    },
  });
  const channel = await connect(await logIn());
  const chunks = open(channel, ControlService.serviceLogs);
  for (let at = 0; at < 200; at++) t.like((await chunks.next()).value, { atMs: at });
  for (let count = 0; count < 5; count++) await call(channel, ControlService.whoAmI);
  t.true(state.sent <= 200 + 65, `${state.sent} were sent`);
  await chunks.return(undefined);
  await poll('the end of the handler', () => state.isOver);
});

test('a malformed frame closes the connection, and a stranger may send only little', async (t) => {
  const { socket, logIn } = await aWorld(t);
  const session = await logIn();
  const answerTo = async (...frames: Uint8Array[]): Promise<string[]> => {
    const [own, codes] = [socket(session), [] as string[]];
    own.on('error', () => undefined);
    own.on('message', (data: Buffer) => {
      codes.push(SocketFrame.decode(data).error?.code ?? 'OK');
      own.send(frames.shift() ?? Uint8Array.of(0xff));
    });
    await once(own, 'open');
    own.send(frames.shift() ?? '');
    await new Promise((resolve) => own.once('close', resolve));
    return codes;
  };
  const frame = (init: Partial<SocketFrame>) => SocketFrame.encode(SocketFrame.create(init));
  const { proof } = session;
  t.deepEqual(
    await answerTo(
      frame({ proof }),
      frame({ id: 1, method: 'constructor' }),
      frame({ id: 2, method: 'GetNode', messages: [Uint8Array.of(10, 9)] }),
      frame({ id: 3, method: 'GetNode', isEnd: true }),
    ),
    ['OK', 'UNIMPLEMENTED', 'INVALID_ARGUMENT', 'INVALID_ARGUMENT', 'INVALID_ARGUMENT'],
  );
  t.deepEqual(await answerTo(frame({ id: 1, method: 'ListNodes' })), ['UNAUTHENTICATED']);
  t.deepEqual(await answerTo(frame({ proof, messages: [new Uint8Array(1 << 20)] })), []);
});

test('a WebSocket that shows no session is closed', async (t) => {
  const { socket } = await aWorld(t, {}, { firstMessageMs: 20 });
  const [data] = (await once(socket({ cookie: '', proof: '' }), 'message')) as [Buffer];
  t.is(SocketFrame.decode(data).error?.code, 'DEADLINE_EXCEEDED');
});

test('the summary follows tasks and nodes, and has only what the role shows', async (t) => {
  const { store, control, logIn, connect } = await aWorld(t);
  const create = async (stack: string): Promise<string> => {
    const spec = aSpec({ name: `${stack}_web`, labels: { 'com.docker.stack.namespace': stack } });
    const { service } = await control.createService({ spec, isImageUnresolved: true }, aCall());
    return service?.id ?? '';
  };
  const [shop, bank] = [await create('shop'), await create('bank')];
  const task = (id: string, serviceId: string, state: TaskState, error = '') =>
    aTask({
      ...{
        id,
        serviceId,
        nodeId: state > TaskState.PENDING ? 'n1' : '',
        desiredState: TaskState.RUNNING,
      },
      status: TaskStatus.create({ state, error }),
    });
  await store.update((tx) => {
    tx.create('node', aReadyNode('n1', 'host1'));
    for (let at = 0; at < 250; at++) tx.create('node', aReadyNode(`idle${at}`, `idle${at}`));
    tx.create('task', task('t1', shop, TaskState.RUNNING));
    tx.create('task', task('t2', shop, TaskState.PENDING, 'no room'));
    tx.create('task', task('t3', shop, TaskState.FAILED, 'printed a password'));
    tx.create('task', task('t4', bank, TaskState.RUNNING));
  });
  const viewer = await aCaller(store, [aGrant(Role.VIEWER, 'shop')]);
  const updates = open(await connect(await logIn(viewer.caller)), ControlService.watchSummary);
  const next = async () => {
    const parts: SummaryUpdate[] = [];
    while (parts.at(-1)?.hasMore !== false)
      parts.push((await updates.next()).value as SummaryUpdate);
    return <K extends 'nodes' | 'services' | 'serviceSummaries' | 'nodeSummaries' | 'removedIds'>(
      list: K,
    ) => parts.flatMap((part): readonly SummaryUpdate[K][number][] => part[list]);
  };
  const first = await next();
  t.is(first('nodes').length, 251);
  t.deepEqual(
    first('services').map(({ id }) => id),
    [shop],
  );
  t.like(
    first('nodeSummaries').find(({ id }) => id === 'n1'),
    { tasks: 1, running: 1 },
  );
  t.like(first('serviceSummaries'), [
    {
      ...{ id: shop, running: 1, desired: 3, pending: 1, failed: 1 },
      pendingTask: { spec: undefined, status: { error: 'no room' } },
      failedTask: { id: 't3', status: { error: '<details need the role operator>' } },
    },
  ]);
  const [service, running] = store.view(
    (tx) => [tx.get('service', shop), tx.get('task', 't1')] as const,
  );
  if (service === undefined || running === undefined) return t.fail();
  // As after a rollback, the first has an earlier version but the current spec.
  for (const [env, outdated] of [
    ['A=new', 0],
    ['A=old', 1],
  ] as const) {
    await store.update((tx) => {
      const spec = withContainer({ env: ['A=new'] });
      const [stored, own] = [tx.get('service', shop) ?? service, tx.get('task', 't1') ?? running];
      tx.update('service', {
        ...stored,
        specVersion: 9,
        spec: { ...spec, name: 'shop_web', labels: service.spec?.labels ?? {} },
      });
      tx.update('task', {
        ...own,
        imageDigests: stored.imageDigests,
        spec: withContainer({ env: [env] }).task,
      });
    });
    t.like((await next())('serviceSummaries'), [{ outdated }]);
  }
  await store.update((tx) => {
    const node = tx.get('node', 'n1');
    if (node?.status)
      tx.update('node', { ...node, status: { ...node.status, state: NodeState.DOWN } });
  });
  t.like((await next())('serviceSummaries'), [{ id: shop, running: 0 }]);
  await store.update((tx) => [shop, bank].forEach((id) => tx.remove('service', id)));
  t.deepEqual((await next())('removedIds'), [shop]);
});
