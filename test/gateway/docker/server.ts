/** What all routes share, with routes of the test's own and real connections. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import * as v from 'valibot';
import type { Connection } from '#client/connection';
import { containerIdOf } from '#gateway/docker/containers/ids';
import { Filters } from '#gateway/docker/http/filters';
import { frame, hijack, json, jsonLines, progress, stream } from '#gateway/docker/http/reply';
import type { Routes } from '#gateway/docker/http/route';
import { integer, struct } from '#gateway/docker/http/schema';
import { DockerApi } from '#gateway/docker/index';
import { refusals } from '#gateway/docker/refusals';
import { ClusterError, deferred, seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { DockerClients } from '#test/_support/docker';
import { startTestGateway } from '#test/_support/gateway';
import { poll } from '#test/_support/poll';

function apiOf(routes: Routes, limits = {}): DockerApi {
  const basics = { clock: systemClock(), log: silentLogger, metrics: silentMetrics };
  return new DockerApi({ ...basics, random: seededRandom(1), routes: [routes, refusals], limits });
}

const anyone = () => ({ connection: {} as Connection, key: 'test' });

async function serve(t: ExecutionContext, routes: Routes, limits = {}): Promise<DockerClients> {
  const api = apiOf(routes, limits);
  const folder = mkdtempSync(join(tmpdir(), 'tessera-docker-'));
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    t.teardown(() => void socket.destroy());
    api.serve(socket, anyone);
  });
  t.teardown(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  await once(server.listen(join(folder, 'socket')), 'listening');
  return new DockerClients(join(folder, 'socket'));
}

const aborted = (signal: AbortSignal): Promise<unknown> => once(signal, 'abort');

test('versions from 1.24 to 1.51 are served, and no version means the newest', async (t) => {
  const docker = await serve(t, {
    'GET /images/{ref...}/json': ({ version, ref }) => json({ version, ref }),
  });
  const get = (start: string) => docker.http(`GET ${start}/images/a/b%3Ac/json`);
  t.like(await get('/v1.24'), { body: { version: 24, ref: 'a/b:c' } });
  t.like(await get(''), { body: { version: 51 }, headers: { 'api-version': '1.51' } });
  const old = await get('/v1.23');
  t.like(old, { status: 400, headers: { 'content-type': 'application/json' } });
  t.regex(old.text, /client version 1.23 is too old. Minimum supported API version is 1.24/);
  t.regex((await get('/v1.52')).text, /too new. Maximum supported API version is 1.51/);
  t.like(await docker.http('GET /images/%zz/json'), { status: 400 });
  t.like(await docker.http('PUT /nothing'), { status: 404, body: { message: 'page not found' } });
});

test('bodies are read as Go reads them, but unsupported fields are refused by name', async (t) => {
  const schema = struct({ Name: v.string(), Inner: struct({ Count: integer() }, 'Size') });
  const routes: Routes = { 'POST /x': async (request) => json(await request.json(schema)) };
  const docker = await serve(t, routes, { jsonBytes: 200 });
  const post = async (body: unknown, headers = {}): Promise<string> => {
    const answer = await docker.http('POST /x', body, headers);
    return `${answer.status} ${answer.text.trim()}`;
  };
  t.is(await post({ name: 'a', Inner: null, Other: { List: [1] } }), '200 {"Name":"a"}');
  t.is(await post({ Inner: { size: 0, Unknown: 1 } }), '200 {"Inner":{}}');
  t.is(await post(undefined), '200 {}');
  t.regex(await post({ Inner: { Size: 1 } }), /^400 .*not support the field Inner.Size/);
  t.regex(await post({ Inner: { Count: 'secret' } }), /^400 .*Inner.Count: expected number"/);
  t.regex(await post({ Inner: { Count: -1 } }), /^400 .*Inner.Count: expected >=0/);
  t.regex(await post([]), /^400 .*expected an object/);
  t.regex(await post('{"secret'), /^400 \{"message":"invalid JSON in the body of the request"/);
  t.regex(await post('{}', { 'content-type': 'text/plain' }), /^400 .*Content-Type/);
  t.regex(await post({ Name: 'a'.repeat(200) }), /^413 /);
  t.regex(await post({ Name: 'a'.repeat(200) }, { 'transfer-encoding': 'chunked' }), /^413 /);
});

test('filters have both forms, and only the names of their list', (t) => {
  const of = (value: unknown) => new Filters(JSON.stringify(value), ['label', 'name']);
  const labels = of({ label: { a: true, 'b=1=2': true } });
  t.true(labels.labels('label', { a: '', b: '1=2' }));
  t.false(labels.labels('label', { b: '1=2' }));
  t.false(of({ label: ['constructor'] }).labels('label', {}));
  t.true(labels.prefix('name', 'anything'));
  const names = of({ name: ['(', '^w.b$'] });
  t.deepEqual(
    ['web', 'webs', '('].map((name) => names.pattern('name', name)),
    [true, false, true],
  );
  t.throws(() => of({ id: ['a'] }), { message: /^invalid filter 'id'/ });
  for (const wrong of [[], 1, { name: 'a' }, { name: [1] }])
    t.throws(() => of(wrong), { message: /^invalid filter:/ });
});

test('errors of the cluster get the status and text of Docker, and others stay in the log', async (t) => {
  const docker = await serve(t, {
    'GET /stale': () => Promise.reject(new ClusterError('STALE_VERSION', 'old')),
    'GET /bug': () => Promise.reject(new Error('secret')),
  });
  const stale = await docker.http('GET /stale');
  t.is(stale.status, 500);
  t.regex(stale.text, /update out of sequence"/);
  t.regex((await docker.http('GET /bug')).text, /"internal error \w+: see the log"/);
  const build = await docker.http('POST /build', 'x'.repeat(5_000_000));
  t.is(build.status, 501);
  t.regex(build.text, /does not support building images: .*docker load/);
  const upgrade = { connection: 'Upgrade', upgrade: 'h2c' };
  t.like(await docker.http('POST /grpc', undefined, upgrade), { status: 501 });
});

test('an error is a status before the first message of a pull, and a message after it', async (t) => {
  async function* pull(count: number): AsyncGenerator<object> {
    if (count > 0) yield { status: 'Downloading' };
    throw new ClusterError('IMAGE_NOT_FOUND', 'gone');
  }
  const docker = await serve(t, {
    'POST /pull/{ref}': ({ ref }) => progress(pull(Number(ref))),
    'GET /logs': () => jsonLines(pull(1)),
  });
  t.like(await docker.http('POST /pull/0'), { status: 404, body: { message: 'gone' } });
  t.regex(
    (await docker.http('POST /pull/1')).text,
    /^\{"status.*\n\{"errorDetail":\{"message":"gone"/,
  );
  await t.throwsAsync(docker.http('GET /logs'));
});

test('a stream waits for a slow client, counts towards the limit, and ends when it leaves', async (t) => {
  let [sent, isOver] = [0, false];
  async function* endless(): AsyncGenerator<Uint8Array> {
    try {
      for (; ; sent++) yield new Uint8Array(65_536);
    } finally {
      isOver = true;
    }
  }
  const routes: Routes = { 'GET /x': () => stream('a/b', endless()), 'GET /y': () => json(1) };
  const docker = await serve(t, routes, { requestsPerCaller: 1 });
  const response = await docker.open('GET /x');
  t.is((await docker.http('GET /y')).status, 429);
  t.true(sent < 100);
  response.destroy();
  await poll('the stream has ended', () => isOver);
  t.is((await docker.http('GET /y')).status, 200);
});

const echo: Routes = {
  async 'POST /exec/{ref}/start'(request) {
    const { Tty = false } = await request.json(v.looseObject({ Tty: v.optional(v.boolean()) }));
    return hijack(Tty, async function* (input) {
      for await (const chunk of input) yield Tty ? chunk : frame('stdout', chunk);
      throw new ClusterError('NOT_FOUND', 'bye');
    });
  },
};

const upgradeHead = (length: number): string =>
  'POST /v1.41/exec/a/start HTTP/1.1\r\nHost: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n' +
  `Content-Type: application/json\r\nContent-Length: ${length}\r\n\r\n`;

test('a hijacked connection separates body and input, and answers after the input has ended', async (t) => {
  const docker = await serve(t, echo);
  const whole = `${upgradeHead(12)}{"Tty":true}input`;
  for (const cut of [whole.length, whole.length - 5, whole.length - 10, whole.length - 17]) {
    const socket = connect(docker.socket);
    socket.write(whole.slice(0, cut));
    // The server has read the first part when it has answered a later connection.
    await docker.http('GET /nothing');
    socket.end(whole.slice(cut));
    t.regex(await text(socket), /^HTTP\/1.1 101 UPGRADED\r\n.*raw-stream.*\r\n\r\ninputbye\r\n$/s);
  }
});

test('a connection to the gateway port is hijacked in the same way', async (t) => {
  const api = apiOf(echo);
  const unused = (): Promise<never> => Promise.reject(new Error('not used'));
  const gateway = await startTestGateway(
    { control: {} as never, authenticate: unused },
    {
      authenticateKey: unused,
      answer: (request, to, _identify, head) => api.answer(request, to, anyone, head),
    },
  );
  t.teardown(() => gateway.close());
  const socket = connectTls({ host: '127.0.0.1', port: gateway.port, ca: gateway.ca });
  socket.write(`${upgradeHead(12)}{"Tty":true}`);
  await once(socket, 'readable');
  socket.end('input');
  t.regex(await text(socket), /^HTTP\/1.1 101 UPGRADED\r\n.*\r\n\r\ninputbye\r\n$/s);
});

test('dockerode reads the frames of a hijacked connection, with and without an upgrade', async (t) => {
  const client = await (await serve(t, echo)).dockerode();
  const upgraded = await client.getExec('a').start({ hijack: true, stdin: true });
  upgraded.end('hi');
  const bye = '\x03\0\0\0\0\0\0\x04bye\n';
  t.is(await text(upgraded), `\x01\0\0\0\0\0\0\x02hi${bye}`);
  t.is(await text(await client.getExec('a').start({})), bye);
});

test('a client that leaves after the end of its input is noticed', async (t) => {
  const left = deferred<void>();
  const docker = await serve(t, {
    'POST /exec/{ref}/start': ({ signal }) =>
      hijack(false, async function* (input) {
        yield* input;
        yield 'ended';
        await aborted(signal);
        left.resolve();
      }),
  });
  const socket = connect(docker.socket).end(upgradeHead(0));
  for await (const chunk of socket) if (String(chunk).includes('ended')) break;
  await t.notThrowsAsync(left.promise);
});

test("a container's id has 64 hexadecimal digits, and similar tasks differ in the first", (t) => {
  t.regex(containerIdOf('z'.repeat(25)), /^[\da-f]{64}$/);
  t.not(containerIdOf(`${'a'.repeat(24)}b`)[0], containerIdOf('a'.repeat(25))[0]);
});
