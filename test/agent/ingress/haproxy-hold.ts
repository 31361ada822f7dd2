/** The real HAProxy holds and counts the requests of services that autoscale. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { ServerResponse } from 'node:http';
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { WebSocket, WebSocketServer } from 'ws';
import { deferred } from '#lib';
import { BackendProtocol, RoutedService } from '#proto';
import { holdLimits } from '#agent/ingress/hold-rules';
import { poll } from '../../_support/poll.ts';
import { echo, post, RealProxy } from '../../_support/real-proxy.ts';

const never = new AbortController().signal;
const loadOf = ({ samples }: RealProxy, id = 'a') => samples.at(-1)?.get(id);

const untilLoad = (proxy: RealProxy, open: number, held: number, id = 'a'): Promise<boolean> =>
  poll(
    `${open} open and ${held} held requests`,
    () => loadOf(proxy, id)?.open === open && loadOf(proxy, id)?.held === held,
    { everyMs: 5, deadlineMs: 30_000, describe: () => JSON.stringify(loadOf(proxy, id)) },
  );

/** The sample that began after this call. */
async function nextSample(proxy: RealProxy): Promise<void> {
  const count = proxy.samples.length;
  await poll('two samples', () => proxy.samples.length >= count + 2);
}

test.serial('long: 200 requests wait until the task listens, also across a reload', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.autoscaledRoute('a', { host: 'a.test', stripPrefix: '/api' });
  await proxy.apply();
  t.deepEqual(proxy.problems, []);
  const bodyOf = (at: number): string => `${at} `.repeat(at % 20 === 0 ? 200_000 : 10);
  const answers = Array.from({ length: 200 }, (_, at) =>
    proxy.ask('http://a.test/api/api/x', post(bodyOf(at))),
  );
  await untilLoad(proxy, 0, 200);
  t.regex(await proxy.metrics.render(), /^tessera_proxy_held_requests\{service="a"\} 200$/m);

  const pid = await proxy.workerPid();
  proxy.route('b', { host: 'b.test', stripPrefix: '/x' });
  const address = proxy.addEndpoint('a', 'a1');
  await proxy.apply();
  t.not(await proxy.workerPid(), pid);
  await poll('the old worker to pass them on', async () =>
    (await proxy.host.ask('runtime', 'show table held')).includes('conn_cur=200'),
  );
  // Longer than HAProxy would retry a refused connection.
  await delay(3_500);
  t.like(loadOf(proxy), { held: 200 });

  let received = 0;
  const server = createServer((incoming, response) => {
    received++;
    echo(incoming, response, 'a1');
  });
  proxy.servers.set('a1', server.listen(proxy.taskPort, address));
  for (const [at, { seen, headers }] of (await Promise.all(answers)).entries()) {
    t.true(seen?.body === bodyOf(at), `request ${at}`);
    t.notRegex(JSON.stringify([headers, seen?.headers]), /tessera/);
    t.like(seen, { url: '/api/x', headers: { 'x-forwarded-for': '127.0.0.1' } });
  }
  t.is(received, 200);
  await untilLoad(proxy, 0, 0);
});

test.serial('long: a held request is announced, so its report waits for no sample', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.autoscaledRoute('a', { host: 'a.test' });
  await proxy.apply();
  let count = 0;
  const follow = proxy.host.follow.bind(proxy.host);
  proxy.host.follow = (command, onOutput, signal) =>
    follow(command, () => (count++, onOutput()), signal);
  // The new worker is followed too.
  proxy.route('b', { host: 'b.test', stripPrefix: '/x' });
  await proxy.apply();
  await nextSample(proxy);
  const before = count;
  const answer = proxy.who('http://a.test/');
  await poll('the announcement', () => count > before, { deadlineMs: 10_000 });
  await untilLoad(proxy, 0, 1);
  await proxy.addTask('a', 'a1');
  await proxy.apply();
  t.is(await answer, 'a1');
  t.like((await proxy.agent.stats()).services.get('a'), { requests: 1, errors: 0 });
  await poll('the old worker to exit', async () => {
    const [, old = ''] = (await proxy.host.ask('master', 'show proc')).split('# old workers');
    return !old.includes('worker');
  });
});

test.serial('long: requests that a route refuses are neither held nor counted', async (t) => {
  const proxy = await RealProxy.create(t);
  const users = { ann: `{SHA}${hash('sha1', 'secret', 'base64')}` };
  proxy.autoscaledRoute(
    'a',
    { host: 'login.test', basicAuthSecret: 's', users },
    { host: 'office.test', allowedAddresses: ['192.0.2.0/24'] },
    { host: 'small.test', bodyBytesMax: 3 },
    { host: 'secure.test', isPlainHttp: false },
  );
  const refused = async () => [
    await proxy.who('http://login.test/', { auth: 'ann:wrong' }),
    await proxy.who('http://office.test/'),
    await proxy.who('http://small.test/', post('four')),
    await proxy.who('http://secure.test/'),
  ];
  await proxy.apply();
  t.deepEqual(await refused(), [401, 403, 413, 308]);
  await nextSample(proxy);
  await proxy.addTask('a', 'a1');
  await proxy.apply();
  t.deepEqual(await refused(), [401, 403, 413, 308]);
  await nextSample(proxy);
  t.deepEqual(
    proxy.samples.filter((one) => one?.has('a')),
    [],
  );
  t.is(await proxy.who('http://login.test/', { auth: 'ann:secret' }), 'a1');
  await untilLoad(proxy, 0, 0);
});

test.serial('long: requests beyond the number or the time get 503 and the reason', async (t) => {
  const limits = { ...holdLimits, requestsPerServiceMax: 3, requestsMax: 4, waitMs: 5_000 };
  const proxy = await RealProxy.create(t, undefined, limits);
  for (const id of ['a', 'b']) proxy.autoscaledRoute(id, { host: `${id}.test` });
  await proxy.apply();
  const held = [1, 2, 3].map(() => proxy.ask('http://a.test/'));
  await untilLoad(proxy, 0, 3);
  const full = {
    status: 503,
    headers: { 'retry-after': '5' },
    body: 'Too many requests are waiting for this service to start\n',
  };
  t.like(await proxy.ask('http://a.test/'), full);
  held.push(proxy.ask('http://b.test/'));
  await untilLoad(proxy, 0, 1, 'b');
  t.like(await proxy.ask('http://b.test/'), full);
  for (const answer of await Promise.all(held))
    t.like(answer, { ...full, body: 'This service has not started in time\n' });
  await nextSample(proxy);
  const metrics = await proxy.metrics.render();
  t.regex(metrics, /^tessera_proxy_hold_refusals_total\{service="a",reason="full"\} 1$/m);
  t.regex(metrics, /^tessera_proxy_hold_refusals_total\{service="a",reason="timeout"\} 3$/m);
  t.like((await proxy.agent.stats()).services.get('a'), { requests: 4, errors: 4 });
});

test.serial('long: the gap of an update has a time of its own', async (t) => {
  const proxy = await RealProxy.create(t, undefined, { ...holdLimits, waitMs: 3_600_000 });
  proxy.autoscaledRoute('a', { host: 'a.test' });
  proxy.services.set('a', RoutedService.create({ ...proxy.services.get('a'), holdMs: 300 }));
  await proxy.apply();
  t.like(await proxy.ask('http://a.test/'), { body: 'This service has not started in time\n' });
});

test.serial('long: a request that still waits when the update ends reaches the task', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.autoscaledRoute('a', { host: 'a.test' });
  proxy.services.set('a', RoutedService.create({ ...proxy.services.get('a'), holdMs: 20_000 }));
  await proxy.apply();
  const answer = proxy.ask('http://a.test/');
  await untilLoad(proxy, 0, 1);
  proxy.route('a', { host: 'a.test' });
  await proxy.addTask('a', 'a1');
  await proxy.apply();
  t.like(await answer, { status: 200 });
});

test.serial('long: after an update, requests wait until this node reaches the task', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.autoscaledRoute('a', { host: 'a.test' });
  proxy.services.set('a', RoutedService.create({ ...proxy.services.get('a'), holdMs: 60_000 }));
  await proxy.apply();
  proxy.route('a', { host: 'a.test' });
  const address = proxy.addEndpoint('a', 'a1');
  await proxy.apply();
  const answer = proxy.ask('http://a.test/');
  await untilLoad(proxy, 0, 1);
  const server = createServer((incoming, response) => echo(incoming, response, 'a1'));
  t.teardown(() => server.close().closeAllConnections());
  server.listen(proxy.taskPort, address);
  t.like(await answer, { status: 200 });
  await poll('holding to end', () => proxy.samples.at(-1)?.size === 0);
});

test.serial('long: requests wait in the gap of each further update', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.route('a', { host: 'a.test' });
  await proxy.addTask('a', 'a0');
  await proxy.apply();
  // Often enough to meet each of the random pauses after a gap.
  for (let number = 1; number <= 80; number++) {
    proxy.autoscaledRoute('a', { host: 'a.test' });
    proxy.services.set('a', RoutedService.create({ ...proxy.services.get('a'), holdMs: 60_000 }));
    proxy.endpoints.clear();
    await proxy.apply();
    const answer = proxy.ask('http://a.test/', post('x'));
    await untilLoad(proxy, 0, 1);
    await proxy.addTask('a', `a${number}`);
    await proxy.apply();
    t.like(await answer, { status: 200 });
    proxy.route('a', { host: 'a.test' });
    await proxy.apply();
    t.like(await proxy.ask('http://a.test/', post('x')), { status: 200 });
  }
});

test.serial('long: WebSockets, gRPC and cookies pass after being held, and count', async (t) => {
  const proxy = await RealProxy.create(t);
  const { httpPort, httpsPort } = proxy.host.setup;
  proxy.autoscaledRoute('a', { host: 'a.test', stickyCookie: 'task' });
  proxy.autoscaledRoute('g', { host: 'g.test', isPlainHttp: false, protocol: BackendProtocol.H2C });
  await proxy.certify('g.test');
  await proxy.apply();
  const socket = new WebSocket(`ws://127.0.0.1:${httpPort}/`, { headers: { host: 'a.test' } });
  const session = connectHttp2(`https://127.0.0.1:${httpsPort}`, {
    servername: 'g.test',
    rejectUnauthorized: false,
  });
  const opened = once(socket, 'open');
  const first = proxy.ask('http://a.test/');
  const call = session.request({ ':authority': 'g.test', ':method': 'POST', te: 'trailers' });
  call.write('one');
  await untilLoad(proxy, 0, 2);
  await untilLoad(proxy, 0, 1, 'g');
  const grpc = createHttp2Server((incoming, response) => {
    response.addTrailers({ 'grpc-status': '0', 'x-te': incoming.headers['te'] ?? '' });
    incoming.pipe(response);
  }).listen(proxy.taskPort, proxy.addEndpoint('g', 'g1'));
  t.teardown(() => {
    socket.terminate();
    session.destroy();
    grpc.close();
  });
  new WebSocketServer({ server: await proxy.addTask('a', 'a1') }).on('connection', (one) =>
    one.on('message', (data) => one.send(data)),
  );
  await proxy.apply();
  await opened;
  t.is(String(await once(call, 'data')), 'one');
  await untilLoad(proxy, 1, 0, 'g');
  t.like(await once(call.end().resume(), 'trailers'), [{ 'grpc-status': '0', 'x-te': 'trailers' }]);
  const cookies = (await first).headers['set-cookie'];
  t.is(cookies?.length, 1);
  t.deepEqual(cookies, (await proxy.ask('http://a.test/')).headers['set-cookie']);
  await untilLoad(proxy, 1, 0);

  // Neither a reload nor a new agent loses sight of the WebSocket.
  proxy.route('b', { host: 'b.test', stripPrefix: '/x' });
  await proxy.apply();
  await proxy.restartAgent();
  await proxy.apply();
  await nextSample(proxy);
  t.like(loadOf(proxy), { open: 1, held: 0 });
  socket.send('two');
  t.is(String((await once(socket, 'message'))[0]), 'two');
  socket.close();
  await untilLoad(proxy, 0, 0);
});

test.serial('long: no request is lost while the only task is stopped and replaced', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.autoscaledRoute('a', { host: 'a.test' });
  await proxy.addTask('a', 'a0');
  await proxy.apply();
  const ending = new AbortController();
  const answers: (string | number)[] = [];
  const clients = Array.from({ length: 8 }, async () => {
    while (!ending.signal.aborted) answers.push(await proxy.who('http://a.test/', post('x')));
  });
  for (let at = 0; at < 15; at++) {
    const task = `a${at}`;
    await poll(`an answer of ${task}`, () => answers.includes(task), { everyMs: 5 });
    proxy.stopServing(task);
    await proxy.apply();
    await proxy.agent.drained(task, never);
    proxy.servers.get(task)?.close().closeAllConnections();
    proxy.endpoints.delete(task);
    await proxy.addTask('a', `a${at + 1}`);
    await proxy.apply();
  }
  ending.abort();
  await Promise.all(clients);
  t.log(`${answers.length} requests`);
  t.deepEqual(
    answers.filter((one) => typeof one === 'number'),
    [],
  );
});

test.serial(
  'long: a task stays enabled when autoscaling begins and the agent restarts',
  async (t) => {
    const proxy = await RealProxy.create(t);
    const slow = deferred<ServerResponse>();
    proxy.route('a', { host: 'a.test' });
    await proxy.addTask('a', 'a1', (incoming, response, task) =>
      incoming.url === '/slow' ? slow.resolve(response) : echo(incoming, response, task),
    );
    proxy.host.isListening = () => Promise.resolve(false);
    await proxy.apply();
    const answer = proxy.ask('http://a.test/slow');
    const response = await slow.promise;
    t.deepEqual(proxy.samples, []);
    proxy.autoscaledRoute('a', { host: 'a.test' });
    await proxy.apply();
    await untilLoad(proxy, 1, 0);
    response.end();
    await answer;
    t.is(await proxy.who('http://a.test/'), 'a1');
    await proxy.restartAgent();
    proxy.samples.length = 0;
    await proxy.apply();
    // The new agent learns of the request before its time.
    await untilLoad(proxy, 0, 0);
    t.is(await proxy.who('http://a.test/'), 'a1');

    const pid = await proxy.workerPid();
    process.kill(pid, 'SIGSTOP');
    await poll('a sample without an answer', () => proxy.samples.at(-1) === undefined).finally(() =>
      process.kill(pid, 'SIGCONT'),
    );
    proxy.route('a', { host: 'a.test' });
    await proxy.apply();
    await poll('a last, empty sample', () => proxy.samples.at(-1)?.size === 0);
  },
);

test.serial('long: the time to answer is counted for a service', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.route('a', { host: 'a.test' });
  await proxy.addTask('a', 'a1', (_, response) => void setTimeout(() => response.end(), 100));
  await proxy.apply();
  const beganMs = performance.now();
  for (let at = 0; at < 5; at++) await proxy.ask('http://a.test/');
  const tookMs = performance.now() - beganMs;
  const { durationMs = 0 } = (await proxy.agent.stats()).services.get('a') ?? {};
  t.true(durationMs >= 480 && durationMs <= tookMs + 10, `${durationMs} of ${tookMs} ms`);
});
