/** The real HAProxy with streams, steady traffic, many names and failures. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2';
import { Agent as TlsAgent, createServer as createTlsServer } from 'node:https';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import test from 'ava';
import { WebSocket, WebSocketServer } from 'ws';
import { deferred } from '#lib';
import { BackendProtocol, Endpoint, ProxySettings } from '#proto';
import { poll } from '../../_support/poll.ts';
import { aCertificate, echo, post, RealProxy } from '../../_support/real-proxy.ts';

const never = new AbortController().signal;

test.serial(
  'long: a port in use is reported until it is free, and a killed proxy returns',
  async (t) => {
    const proxy = await RealProxy.create(t);
    const port = proxy.host.setup.httpsPort;
    const other = createServer().listen({ port, host: '127.0.0.1', reusePort: true });
    await once(other, 'listening');
    proxy.route('a', { host: 'a.test', isPlainHttp: false });
    await Promise.all([proxy.addTask('a', 'a1'), proxy.certify('a.test')]);
    await proxy.apply();
    t.deepEqual(proxy.problems, [
      `this node serves no routes: another program listens on port ${port}`,
    ]);
    other.close();
    await poll('the problem to end', () => proxy.problems.length === 0);
    t.is(await proxy.who('https://a.test/'), 'a1');
    for (const victim of ['worker', 'master']) {
      const pid = await proxy.workerPid();
      // Even if a file of a certificate has become unusable.
      if (victim === 'master')
        for (const name of proxy.host.list())
          if (name.endsWith('.pem')) proxy.host.write(name, 'x');
      process.kill(victim === 'worker' ? pid : proxy.masterPid, 'SIGKILL');
      await poll(
        'a new process',
        async () =>
          (await proxy.workerPid()) !== pid && (await proxy.who('https://a.test/')) === 'a1',
        { deadlineMs: 20_000, describe: () => proxy.problems },
      );
    }
  },
);

test.serial('long: HTTP/2, gRPC, TLS to tasks, WebSockets and streamed bodies pass', async (t) => {
  const proxy = await RealProxy.create(t);
  const { httpPort, httpsPort } = proxy.host.setup;
  const grpc = createHttp2Server((incoming, response) => {
    response.addTrailers({ 'grpc-status': '0' });
    incoming.pipe(response);
  }).listen(proxy.taskPort, proxy.addEndpoint('grpc', 'grpc1'));
  const pem = Buffer.from((await aCertificate('task')).keyPem);
  const tls = createTlsServer({ key: pem, cert: pem }, (incoming, response) =>
    echo(incoming, response, 'tls1'),
  );
  proxy.servers.set('tls1', tls.listen(proxy.taskPort, proxy.addEndpoint('tls', 'tls1')));
  const streaming = await proxy.addTask('stream', 'stream1', (incoming, response) =>
    incoming.pipe(response),
  );
  new WebSocketServer({ server: streaming }).on('connection', (socket) =>
    socket.on('message', (data) => socket.send(data)),
  );
  await Promise.all([
    proxy.addTask('a', 'a1'),
    proxy.certify('*.x.test'),
    proxy.certify('rsa.x.test', 'own', 'rsa:2048'),
  ]);
  proxy.route('a', { host: '*.x.test', isPlainHttp: false, stripPrefix: '/api', bodyBytesMax: 10 });
  await proxy.apply();
  proxy.route('grpc', { host: 'grpc.x.test', isPlainHttp: false, protocol: BackendProtocol.H2C });
  proxy.route('tls', { host: 'tls.test', protocol: BackendProtocol.HTTPS });
  proxy.route('stream', { host: 'stream.test' });
  await proxy.apply();
  t.deepEqual(proxy.problems, []);
  t.is(await proxy.who('http://tls.test/'), 'tls1');
  t.is((await proxy.ask('https://rsa.x.test/')).subject, 'own');

  const session = connectHttp2(`https://127.0.0.1:${httpsPort}`, {
    servername: 'a.x.test',
    rejectUnauthorized: false,
  });
  t.teardown(() => {
    session.destroy();
    grpc.close();
  });
  t.like(
    JSON.parse(await text(session.request({ ':authority': 'a.x.test', ':path': '/api/%61' }))),
    { url: '/%61' },
  );
  const large = session
    .request({ ':authority': 'a.x.test', ':method': 'POST' })
    .end('x'.repeat(11));
  t.like(await once(large.resume(), 'response'), [{ ':status': 413 }]);
  const call = session.request({ ':authority': 'grpc.x.test', ':method': 'POST', te: 'trailers' });
  const upload = request({
    port: httpPort,
    host: '127.0.0.1',
    method: 'POST',
    headers: { host: 'stream.test' },
  });
  upload.write('one');
  const [download] = (await once(upload, 'response')) as [IncomingMessage];
  t.is(String(await once(download, 'data')), 'one');
  const socket = new WebSocket(`ws://127.0.0.1:${httpPort}/`, { headers: { host: 'stream.test' } });
  t.teardown(() => socket.terminate());
  await once(socket, 'open');
  call.write('one');
  t.is(String(await once(call, 'data')), 'one');

  const pid = await proxy.workerPid();
  proxy.route('b', { host: 'b.test', stripPrefix: '/x' });
  await proxy.apply();
  t.not(await proxy.workerPid(), pid);
  socket.send('two');
  t.is(String((await once(socket, 'message'))[0]), 'two');
  upload.end('two');
  t.is(String(await once(download, 'data')), 'two');
  t.like(await once(call.end().resume(), 'trailers'), [{ 'grpc-status': '0' }]);
});

test.serial(
  'long: the client is the one that listed balancers and trusted proxies name',
  async (t) => {
    const proxy = await RealProxy.create(t);
    proxy.route('a', { host: 'a.test' });
    await proxy.addTask('a', 'a1');
    await proxy.apply();
    proxy.settings = ProxySettings.create({
      ...proxy.settings,
      proxyProtocolFrom: ['127.0.0.8'],
      trustedProxies: ['127.0.0.9', '10.0.0.0/8'],
    });
    await proxy.apply();
    const viaBalancer = (localAddress: string): Promise<string> => {
      const socket = connect({ port: proxy.host.setup.httpPort, host: '127.0.0.1', localAddress });
      socket.write(
        'PROXY TCP4 192.0.2.7 192.0.2.1 1000 80\r\nGET / HTTP/1.0\r\nhost: a.test\r\n\r\n',
      );
      return text(socket);
    };
    t.regex(await viaBalancer('127.0.0.8'), /"x-forwarded-for":"192\.0\.2\.7"/);
    t.regex(await viaBalancer('127.0.0.1'), /^HTTP\/1.. 400/);
    for (const [chain, client] of [
      ['192.0.2.1, 192.0.2.2', '192.0.2.2'],
      ['192.0.2.1, 192.0.2.2, 10.1.1.1', '192.0.2.2'],
      ['192.0.2.1, unknown', '127.0.0.9'],
    ]) {
      const headers = { 'x-forwarded-for': chain, 'x-forwarded-proto': 'https' };
      t.like(
        (await proxy.ask('http://a.test/', { localAddress: '127.0.0.9', headers })).seen?.headers,
        {
          'x-real-ip': client,
          'x-forwarded-for': `${chain}, 127.0.0.9`,
          'x-forwarded-proto': 'https',
        },
      );
      t.like((await proxy.ask('http://a.test/', { headers })).seen?.headers, {
        'x-real-ip': '127.0.0.1',
        'x-forwarded-proto': 'http',
      });
    }
  },
);

test.serial(
  'long: no request fails or arrives twice while tasks, rules and the agent are replaced',
  async (t) => {
    const proxy = await RealProxy.create(t);
    const arrived: string[] = [];
    const addTask = (task: string) =>
      proxy.addTask('a', task, (incoming, response) => {
        arrived.push(incoming.url ?? '');
        setTimeout(() => echo(incoming, response, task), 5);
      });
    proxy.route('a', { host: 'a.test', isPlainHttp: false });
    await Promise.all([addTask('a0'), proxy.certify('a.test')]);
    await proxy.apply();
    const agent = new TlsAgent({ keepAlive: true });
    t.teardown(() => agent.destroy());
    const failures: unknown[] = [];
    const end = new AbortController();
    let sent = 0;
    const clients = Array.from({ length: 8 }, async (_, at) => {
      while (!end.signal.aborted) {
        const answer = await proxy
          .ask(`https://a.test/${sent++}`, { agent, ...(at % 2 === 0 ? post('x') : {}) })
          .catch(String);
        if (typeof answer === 'string' || answer.seen?.headers['x-forwarded-for'] !== '127.0.0.1')
          failures.push(answer);
      }
    });
    for (let round = 1; round <= 20; round++) {
      await addTask(`a${round}`);
      proxy.stopServing(`a${round - 1}`);
      if (round % 2 === 0)
        proxy.route('a', {
          host: 'a.test',
          isPlainHttp: false,
          requestHeaders: { round: String(round) },
        });
      if (round % 5 === 0) await proxy.restartAgent();
      await proxy.apply();
      await proxy.agent.drained(`a${round - 1}`, never);
      proxy.servers
        .get(`a${round - 1}`)
        ?.close()
        .closeAllConnections();
      proxy.endpoints.delete(`a${round - 1}`);
    }
    end.abort();
    await Promise.all(clients);
    t.log(`${sent} requests`);
    t.deepEqual(failures, []);
    t.deepEqual([arrived.length, new Set(arrived).size], [sent, sent]);
  },
);

test.serial(
  'long: a name that changes its owner never reaches the new one without its login',
  async (t) => {
    const proxy = await RealProxy.create(t);
    await Promise.all([proxy.addTask('open', 'open1'), proxy.addTask('shut', 'shut1')]);
    proxy.route('open', { host: 'a.test' });
    await proxy.apply();
    const [busy, idle] = [new Agent({ keepAlive: true }), new Agent({ keepAlive: true })];
    const answers = new Set<string | number>();
    const end = new AbortController();
    const client = (async () => {
      while (!end.signal.aborted) answers.add(await proxy.who('http://a.test/', { agent: busy }));
    })();
    for (let round = 0; round < 3; round++) {
      t.is(await proxy.who('http://a.test/', { agent: idle }), 'open1');
      proxy.services.clear();
      proxy.route('shut', { host: 'a.test', basicAuthSecret: 's', stripPrefix: `/${round}` });
      await proxy.apply();
      // This connection is still with the process from before the reload.
      t.is(await proxy.who('http://a.test/', { agent: idle }), 401);
      proxy.services.clear();
      proxy.route('open', { host: 'a.test' });
      await proxy.apply();
    }
    end.abort();
    await client;
    for (const agent of [busy, idle]) agent.destroy();
    t.deepEqual(answers, new Set(['open1', 401]));
  },
);

test.serial(
  'long: a route whose rules cannot be loaded is closed, and the others go on changing',
  async (t) => {
    const proxy = await RealProxy.create(t);
    proxy.route('a', { host: 'a.test' });
    await proxy.addTask('a', 'a1');
    await proxy.apply();
    proxy.host.write('actions.lua', 'not Lua');
    proxy.route('a', { host: 'a.test', basicAuthSecret: 's' }, { host: 'b.test' });
    await proxy.apply();
    t.deepEqual(
      [await proxy.who('http://a.test/'), await proxy.who('http://b.test/')],
      [503, 'a1'],
    );
    t.regex(proxy.problems.join(), /not up to date.*Lua/);
  },
);

test.serial(
  'long: 1,000 names are served, and spare backends are renewed when they run out',
  async (t) => {
    const proxy = await RealProxy.create(t);
    const certificate = await aCertificate('any');
    const add = (name: string): void => {
      proxy.route(name, { host: `${name}.test`, isPlainHttp: false });
      proxy.certificates.set(name, { ...certificate, host: `${name}.test` });
    };
    for (let i = 0; i < 1_000; i++) {
      add(`s${i}`);
      proxy.addEndpoint(`s${i}`, `t${i}`);
    }
    const timed = async (): Promise<number> => {
      const startedAt = performance.now();
      await proxy.apply();
      return Math.round(performance.now() - startedAt);
    };
    const times = [await timed()];
    const pid = await proxy.workerPid();
    for (let i = 0; i < 7; i++) {
      add(`n${i}`);
      await proxy.addTask(`n${i}`, `n${i}`);
      times.push(await timed());
      t.is(await proxy.who(`https://n${i}.test/`), `n${i}`);
    }
    const memory = [pid, proxy.masterPid].map(
      (one) => /VmRSS:\s+(.*)/.exec(readFileSync(`/proc/${one}/status`, 'utf8'))?.[1],
    );
    t.log(
      `ms for all, then for each new name: ${times.join(' ')}; worker and master: ${memory.join(', ')}`,
    );
    t.is(await proxy.workerPid(), pid);
    for (let i = 0; i < 300; i++) proxy.route(`more${i}`, { host: `more${i}.test` });
    await proxy.addTask('more299', 'last');
    await proxy.apply();
    t.deepEqual(
      [await proxy.who('http://more299.test/'), await proxy.who('https://n0.test/')],
      ['last', 'n0'],
    );
    t.deepEqual(proxy.problems, []);
  },
);

test.serial(
  'long: forward auth fails closed on a server that is not trusted, breaks off or is slow',
  async (t) => {
    const proxy = await RealProxy.create(t);
    const held: ServerResponse[] = [];
    await proxy.addTask('auth', 'auth1', (incoming, response) => {
      const wish = incoming.headers['x-forwarded-uri'];
      if (wish === '/hold') held.push(response);
      else if (wish === '/break') incoming.socket.destroy();
      else response.writeHead(wish === '/large' ? 403 : 200).end('x'.repeat(100_000));
    });
    const pem = Buffer.from((await aCertificate('localhost')).keyPem);
    const untrusted = createTlsServer({ key: pem, cert: pem }, (_, response) => response.end());
    proxy.servers.set('untrusted', untrusted.listen(proxy.taskPort, '127.0.0.1'));
    const at = (origin: string) => ({ url: `${origin}:${proxy.taskPort}`, responseHeaders: [] });
    proxy.route('auth');
    proxy.route(
      'a',
      { host: 'a.test', forwardAuth: at('http://auth'), forwardAuthServiceId: 'auth' },
      { host: 'tls.test', forwardAuth: at('https://localhost') },
    );
    await proxy.addTask('a', 'a1');
    await proxy.apply();
    t.deepEqual(proxy.problems, []);
    const pid = await proxy.workerPid();
    t.is(await proxy.who('http://tls.test/'), 503);
    t.is(await proxy.who('http://a.test/break'), 502);
    t.like(await proxy.ask('http://a.test/large'), { status: 403, body: '' });

    const slow = proxy.who('http://a.test/hold');
    const leaving = new AbortController();
    const left = Array.from({ length: 8 }, () =>
      proxy.who('http://a.test/hold', { signal: leaving.signal }).catch(String),
    );
    await poll('all to be asked', () => held.length >= 9);
    leaving.abort();
    await Promise.all(left);
    t.is(await proxy.who('http://a.test/', { headers: { cookie: 'x'.repeat(8_000) } }), 'a1');
    t.is(await slow, 504);
    for (const response of held) response.end();
    t.is(await proxy.who('http://a.test/'), 'a1');
    t.is(await proxy.workerPid(), pid);
  },
);

test.serial(
  'long: requests to a node that is down are ended, and removed tasks are forgotten',
  async (t) => {
    const proxy = await RealProxy.create(t);
    const arrived = deferred<void>();
    proxy.route('a', { host: 'a.test' });
    await proxy.addTask('a', 'lost', () => arrived.resolve());
    await proxy.apply();
    const answer = proxy.who('http://a.test/', post('x')).catch(() => 'closed');
    await arrived.promise;
    proxy.endpoints.set('lost', Endpoint.create({ ...proxy.endpoints.get('lost'), isLost: true }));
    await proxy.apply();
    t.regex(String(await answer), /^(?:50.|closed)$/);
    proxy.endpoints.clear();
    await proxy.apply();
    await poll('the server to be deleted', async () => {
      const { tasks } = await proxy.agent.stats();
      return (
        tasks.size === 0 &&
        !(await proxy.host.ask('runtime', 'show servers state')).includes('lost')
      );
    });
  },
);
