/** What a task receives of a request, asked of the real HAProxy. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import test from 'ava';
import { poll } from '#test/_support/poll';
import { echo, post, RealProxy } from '../../_support/real-proxy.ts';

const queries = ['', '?', '?sig=a%2fb%3d&name=%7Ebob%2E', '?discount=100%', '?a=/../b&&c=+'];

test('path, query and body pass as they came, unless a guard needs the normal form', async (t) => {
  const proxy = await RealProxy.create(t);
  const forwardAuth = { url: `http://auth:${proxy.taskPort}/`, responseHeaders: [] };
  proxy.route('auth');
  proxy.route(
    'a',
    { host: 'open.test' },
    { host: 'open.test', path: '/strip', stripPrefix: '/strip' },
    { host: 'mixed.test', allowedAddresses: ['192.0.2.1'] },
    { host: 'mixed.test', path: '/public' },
    { host: 'sso.test', forwardAuth, forwardAuthServiceId: 'auth' },
  );
  await Promise.all([proxy.addTask('a', 'a1'), proxy.addTask('auth', 'auth1')]);
  await proxy.apply();
  t.deepEqual(proxy.problems, []);
  const kept = ['/a%20b', '/%7ebob/%2e', '/a/../b/./c', '/.hidden', '//a%2fb', '/100%', '/%zz'];
  const expected: Record<string, string | number> = {
    ...Object.fromEntries(kept.map((path) => [`open.test${path}`, path])),
    'open.test/strip/%7ebob%2f': '/%7ebob%2f',
    'open.test/%73trip/x': '/x',
    'open.test/strip/../strip/x': '/x',
    'mixed.test/public/%7ebob%2f': '/public/%7ebob%2f',
    'mixed.test/%70ublic/x': '/public/x',
    'mixed.test/private/../public/x': '/public/x',
    'mixed.test/public/%2e%2e/public': '/public',
    'mixed.test/public/%2e%2e/private': 403,
    'mixed.test/public/%%32e%%32e/private': 400,
    'sso.test/public/../%61dmin': '/admin',
    'sso.test/%%361dmin': 400,
  };
  for (const [url, path] of Object.entries(expected))
    for (const query of queries) {
      const { seen, status } = await proxy.ask(`http://${url}${query}`);
      t.is(seen?.url ?? status, typeof path === 'number' ? path : `${path}${query}`, url);
    }
  const body = `a=%7e%2f&\r\n0\r\n\r\n${randomBytes(100_000).toString('base64')}`;
  for (const host of ['open.test', 'sso.test'])
    for (const headers of [{}, { 'transfer-encoding': 'chunked' }])
      t.true((await proxy.ask(`http://${host}/%7e`, post(body, headers))).seen?.body === body);
});

test("no spelling of a header that the route controls is the client's", async (t) => {
  const proxy = await RealProxy.create(t);
  const forwardAuth = { url: `http://auth:${proxy.taskPort}/`, responseHeaders: ['Remote-User'] };
  proxy.settings = { ...proxy.settings, trustedProxies: ['127.0.0.1'] };
  proxy.route('auth');
  proxy.route('a', {
    host: 'a.test',
    forwardAuth,
    forwardAuthServiceId: 'auth',
    requestHeaders: { 'X-Role': 'guest', X_Debug: '' },
  });
  await Promise.all([proxy.addTask('a', 'a1'), proxy.addTask('auth', 'auth1')]);
  await proxy.apply();
  const forged = ['_', '.', '~', '+'].flatMap((mark) =>
    ['Remote-User', 'X-Role', 'X-Debug', 'X-Forwarded-For', 'X-Real-Ip'].map((name) =>
      name.replaceAll('-', mark),
    ),
  );
  const headers = Object.fromEntries([...forged, 'X_Other'].map((name) => [name, 'client']));
  const seen = (await proxy.ask('http://a.test/', { headers })).seen?.headers ?? {};
  t.deepEqual(
    Object.keys(seen).filter((name) => seen[name] === 'client'),
    ['x_other'],
  );
  t.is(seen['x-role'], 'guest');
});

test('a balancer gets an answer to its health check by address', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.route('a', { host: 'a.test' });
  await proxy.addTask('a', 'a1');
  await proxy.apply();
  t.is(await proxy.who('http://192.0.2.1/healthz'), 200);
  t.is(await proxy.who('http://192.0.2.1/'), 404);
  t.is(await proxy.who('http://a.test/healthz'), 'a1');
});

test('long: the proxy closes idle connections before a task would, and reuses busy ones', async (t) => {
  const proxy = await RealProxy.create(t);
  const burst = 300;
  const waiting: (() => void)[] = [];
  const lastUsed = new Map<Socket, number>();
  let longestIdleMs = 0;
  let connections = 0;
  proxy.route('a', { host: 'a.test' });
  const server = await proxy.addTask('a', 'a1', (incoming, response, task) => {
    response.on('finish', () => lastUsed.set(incoming.socket, performance.now()));
    waiting.push(() => echo(incoming, response, task));
    if (incoming.url !== '/burst' || waiting.length === burst)
      for (const answer of waiting.splice(0)) answer();
  });
  server.keepAliveTimeout = 60_000;
  server.on('connection', (socket) => {
    connections++;
    socket.on('close', () => {
      longestIdleMs = Math.max(longestIdleMs, performance.now() - (lastUsed.get(socket) ?? NaN));
      lastUsed.delete(socket);
    });
  });
  await proxy.apply();
  for (let i = 0; i < 200; i++) await proxy.ask('http://a.test/', post('x'));
  t.true(connections < 100, `${connections} connections`);
  await Promise.all(Array.from({ length: burst }, () => proxy.ask('http://a.test/burst')));
  await poll('all connections are closed', () => lastUsed.size === 0);
  t.log(`${Math.round(longestIdleMs)} ms`);
  // gunicorn's keep-alive, the shortest among the common servers.
  t.true(longestIdleMs < 2_000, `${longestIdleMs} ms`);
});

test('a GET is repeated if the task resets a reused connection', async (t) => {
  const proxy = await RealProxy.create(t);
  const used = new WeakSet<Socket>();
  proxy.route('a', { host: 'a.test' });
  await proxy.addTask('a', 'a1', (incoming, response, task) => {
    if (used.has(incoming.socket)) return void incoming.socket.resetAndDestroy();
    used.add(incoming.socket);
    echo(incoming, response, task);
  });
  await proxy.apply();
  for (let i = 0; i < 10; i++) t.is(await proxy.who('http://a.test/'), 'a1');
});
