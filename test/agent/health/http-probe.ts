/** HTTP and TCP checks against real servers on this host. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { openNetworkProbe } from '#agent/health/network-probe-io';
import type { NetworkProbe, NetworkTest } from '#agent/health/probes';

type HttpTest = Extract<NetworkTest, { readonly kind: 'http' }>;
type Check = (options?: Partial<HttpTest>, timeoutMs?: number) => Promise<string | undefined>;

interface Checked {
  readonly port: number;
  readonly probe: NetworkProbe;
  /** All checks share one probe, as those of a container do. */
  readonly check: Check;
}

async function listen(t: ExecutionContext, server: Server): Promise<Checked> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const probe = openNetworkProbe('', '');
  t.teardown(() => {
    probe.close();
    server.close();
  });
  const check: Check = (options, timeoutMs = 60_000) =>
    probe.check({ kind: 'http', port, path: '/', ...options }, timeoutMs);
  return { port, probe, check };
}

/** Calls `answer` with the path of each request. */
const rawServer = (answer: (socket: Socket, path: string) => void): Server =>
  createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (request) => answer(socket, String(request).split(' ')[1] ?? ''));
  });

test('the status after 103 Early Hints decides', async (t) => {
  const server = createHttpServer((request, response) => {
    response.writeEarlyHints({ link: '</a.css>; rel=preload; as=style' });
    response.writeHead(Number(request.url?.slice(1))).end('<h1>no database</h1>');
  });
  const { check } = await listen(t, server);
  t.is(await check({ path: '/200' }), undefined);
  t.is(await check({ path: '/399' }), undefined);
  t.is(await check({ path: '/400' }), 'HTTP/1.1 400 Bad Request\nno database');
});

test('HTTPS accepts any certificate, and sends the headers and the server name', async (t) => {
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout -'.split(' ');
  const pem = execFileSync('openssl', request, { stdio: 'pipe' });
  const seen: unknown[] = [];
  const server = createHttpsServer({ key: pem, cert: pem }, ({ headers, socket }, response) => {
    seen.push([(socket as TLSSocket).servername, headers.host, headers['x-key']]);
    response.end();
  });
  const { check, port } = await listen(t, server);
  const text = String.raw`a: $(id) %s \x41 '`;
  const headers = ['host: shop.example:8443', `X-Key: ${text}`];
  t.is(await check({ isHttps: true, headers }), undefined);
  t.is(await check({ isHttps: true }), undefined);
  t.deepEqual(seen, [
    ['shop.example', 'shop.example:8443', text],
    ['localhost', `localhost:${port}`, undefined],
  ]);
  t.is(await check(), 'no answer');
  const plain = await listen(t, createHttpServer());
  t.regex((await plain.check({ isHttps: true })) ?? '', /^no HTTPS: \w/);
});

test('a good status line is enough, and other protocols fail', async (t) => {
  const answers: Readonly<Record<string, string>> = {
    '/line': 'HTTP/1.0 200 OK\n',
    '/cgi': 'HTTP/1.1 503 Down\nContent-Type: text/plain\n\nstarting',
    '/ssh': 'SSH-2.0\r\n',
  };
  const server = rawServer((socket, path) => socket.end(answers[path] ?? ''));
  const { check } = await listen(t, server);
  t.is(await check({ path: '/line' }), undefined);
  t.is(await check({ path: '/cgi' }), 'HTTP/1.1 503 Down\nstarting');
  t.is(await check({ path: '/ssh' }), 'no HTTP: SSH-2.0');
  t.is(await check({ path: '/nothing' }), 'no answer');
});

test('a check closes an endless or silent connection, and the next check sees nothing of it', async (t) => {
  const closed: Promise<unknown>[] = [];
  const server = rawServer((socket, path) => {
    closed.push(new Promise((resolve) => socket.on('close', resolve)));
    if (path === '/silent') return;
    const flood = (): unknown => socket.write(`HTTP/1.1 ${path.slice(1)} X\r\n\r\n`.repeat(9_999));
    socket.on('drain', flood);
    flood();
  });
  const { check } = await listen(t, server);
  for (let round = 0; round < 3; round++) {
    t.is(await check({ path: '/200' }), undefined);
    t.regex((await check({ path: '/500' })) ?? '', /^HTTP\/1.1 500 X\n[^]{1,1000}$/);
  }
  await Promise.all(closed);
  t.is(await check({ path: '/silent' }, 100), 'no result after 0.1 s');
  await Promise.all(closed);
  t.is(await check({ path: '/200' }), undefined);
});

test('a TCP check passes while the port is open', async (t) => {
  const server = createServer();
  const { check, port, probe } = await listen(t, server);
  t.is(await probe.check({ kind: 'tcp', port }, 60_000), undefined);
  server.close();
  const refused = `nothing accepts connections on port ${port}`;
  t.is(await probe.check({ kind: 'tcp', port }, 60_000), refused);
  t.is(await check(), refused);
});

test('a check that the host cannot run is not a failure of the task', async (t) => {
  const probe = openNetworkProbe('/no/such/namespace', '');
  await t.throwsAsync(probe.check({ kind: 'tcp', port: 1 }, 60_000), { code: 'RUNTIME_ERROR' });
});

test('redirects are followed on request, to the same host only and not forever', async (t) => {
  const locations: Record<string, string> = {
    '/moved': '/broken',
    '/loop': '/loop',
    '/away': 'http://other.invalid/broken',
  };
  const server = createHttpServer(({ url = '' }, response) => {
    const location = locations[url];
    response.writeHead(location ? 302 : 500, location ? { location } : {}).end();
  });
  const { check } = await listen(t, server);
  const follow = (path: string) => check({ path, followsRedirects: true });
  t.is(await check({ path: '/moved' }), undefined);
  t.regex((await follow('/moved')) ?? '', /^HTTP\/1.1 500/);
  t.is(await follow('/away'), undefined);
  t.is(await follow('/loop'), 'stopped after 10 redirects');
});

test("a check of the task's own address names it, and does not try the loopback address", async (t) => {
  const hosts: unknown[] = [];
  const server = createHttpServer(({ headers }, response) =>
    response.end(hosts.push(headers.host) && ''),
  );
  const { port } = await listen(t, server);
  const check = async (address: string) => {
    const probe = openNetworkProbe('', address);
    t.teardown(() => probe.close());
    return await probe.check({ kind: 'http', port, path: '/' }, 60_000, true);
  };
  t.is(await check('127.0.0.1'), undefined);
  t.is(await check('127.0.0.2'), `nothing accepts connections on port ${port} of 127.0.0.2`);
  t.deepEqual(hosts, [`127.0.0.1:${port}`]);
});
