/** The HTTP server, with handlers that the test controls. test/daemon/gateway.ts runs it in a cluster. */
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate as turn } from 'node:timers/promises';
import { connect } from 'node:tls';
import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv2020 } from 'ajv/dist/2020.js';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import type { GatewayOptions } from '#gateway';
import { fromJson } from '#gateway/api/from-json';
import { openApiDocument } from '#gateway/api/openapi';
import { ClusterError, deferred } from '#lib';
import type { Clock, ErrorCode } from '#lib';
import { methods } from '#manager/access/methods';
import { ControlService, ExecOutput, LogChunk, toJson } from '#proto';
import type { CallContext, ExecInput, FieldInfo, MessageCodec, Method } from '#proto';
import { startTestGateway } from '../_support/gateway.ts';
import type { GatewayClient } from '../_support/gateway.ts';
import { poll } from '../_support/poll.ts';

const token = 'good';

/** Timers fire only when the test says so. */
function heldClock(): Clock & { fire(delayMs: number): void } {
  const timers = new Set<{ delayMs: number; run: () => void }>();
  return {
    now: () => 0,
    monotonic: () => 0,
    after(delayMs, run) {
      const timer = { delayMs, run };
      timers.add(timer);
      return { cancel: () => timers.delete(timer) };
    },
    fire(delayMs) {
      for (const timer of [...timers].filter((one) => one.delayMs === delayMs)) {
        timers.delete(timer);
        timer.run();
      }
    },
  };
}

async function start(
  t: ExecutionContext,
  control: Readonly<Record<string, (request: never, context: CallContext) => unknown>>,
  options: Partial<GatewayOptions> = {},
): Promise<GatewayClient> {
  const client = await startTestGateway({
    control: control as unknown as GatewayOptions['control'],
    authenticate: (given) =>
      given.startsWith(token)
        ? Promise.resolve({ kind: 'credential', credentialId: given })
        : Promise.reject(new ClusterError('UNAUTHENTICATED', 'not valid')),
    ...options,
  });
  t.teardown(() => client.close());
  return client;
}

/** Everything that the server sends until it closes the connection. */
function exchange({ port, ca }: GatewayClient, request: string): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port, ca });
  socket.write(request);
  return text(socket);
}

const post = (headers: string): string =>
  `POST /api/v1/RemoveService HTTP/1.1\r\nHost: x\r\n${headers}\r\n\r\n`;
const removeService = ({ ref }: { ref: string }) => Promise.resolve({ id: ref });
const aborted = (signal: AbortSignal): Promise<unknown> =>
  signal.aborted ? Promise.resolve() : once(signal, 'abort');

test('a call gets its caller and address, and is answered in JSON without CORS headers', async (t) => {
  const client = await start(t, {
    removeService: ({ ref }: { ref: string }, { caller, address }) =>
      Promise.resolve({ id: `${ref} ${caller.kind} ${address.replace(/\d+$/, 'PORT')}` }),
  });
  const headers = { origin: 'https://other.example' };
  const answer = await client.call('RemoveService', { ref: 'web' }, token, { headers });
  t.like(answer, { status: 200, body: { id: 'web credential 127.0.0.1:PORT' } });
  const preflight = await client.call('RemoveService', '', undefined, { verb: 'OPTIONS', headers });
  t.like(preflight, { status: 405, headers: { allow: 'POST' } });
  t.notRegex(Object.keys({ ...answer.headers, ...preflight.headers }).join(), /access-control/);
});

test('wrong requests get a status and a message, and reach no handler', async (t) => {
  const client = await start(t, {});
  const said = async (...call: Parameters<GatewayClient['call']>): Promise<string> => {
    const { status, error } = await client.call(...call);
    return `${status} ${error?.message}`;
  };
  const container = (one: unknown) => ({ spec: { task: { containers: [one] } } });
  const at = '400 spec.task.containers[0]';
  const cases: readonly (readonly [unknown, string])[] = [
    ['{"spec": hunter2}', '400 the request: not valid JSON in UTF-8'],
    ['{"spec": {},}', '400 the request: not valid JSON in UTF-8 at position 12'],
    [[], '400 the request: expected an object, got an array'],
    [container({ has_init: true }), `${at}: unknown field "has_init": did you mean "hasInit"?`],
    [container({ image: 7 }), `${at}.image: expected a string, got a number`],
    [container({ image: '\ud800' }), `${at}.image: not valid Unicode`],
    [container({ args: 'hunter2' }), `${at}.args: expected an array, got a string`],
    [container(null), `${at}: expected an object, got null`],
    [
      { spec: { replicated: { replicas: -1 } } },
      '400 spec.replicated.replicas: expected an integer from 0 to 4294967295',
    ],
    [
      { spec: { replicated: {}, global: {} } },
      '400 spec: replicated and global are mutually exclusive',
    ],
    ['{"spec":{"labels":{"__proto__":"x"}}}', '400 spec.labels: "__proto__" cannot be a key'],
    [
      `[${'{},'.repeat(100_000)}{}]`,
      '413 the request is too large: the maximum is 100000 objects and arrays',
    ],
    [
      container({ image: '{'.repeat(5 << 20) }),
      '413 the request is too large: the maximum is 4 MiB of data',
    ],
  ];
  for (const [body, expected] of cases) t.is(await said('CreateService', body, token), expected);
  t.is(await said('CreateSecret', { data: '*' }, token), '400 data: expected bytes in base64');
  t.is(
    await said('RotateJoinToken', { role: 'boss' }, token),
    '400 role: expected one of "WORKER", "MANAGER"',
  );
  t.regex(await said('constructor', {}, token), /^404 no such method/);
  t.regex(await said('../other', {}, token), /^404 no such path/);
  t.regex(await said('Watch', {}, token), /^426 Watch is a stream/);
  t.regex(await said('GetNode', {}, token, { headers: { 'content-type': 'text/plain' } }), /^415/);
  t.like(await client.stream('GetNode', [], token), { status: 405 });
  const refused = { status: 401, headers: { 'www-authenticate': 'Bearer' } };
  for (const wrong of [undefined, 'bad']) {
    t.like(await client.call('GetNode', 'not JSON', wrong), refused);
    t.like(await client.stream('Watch', [{}], wrong), refused);
    t.like(await client.call('openapi.json', '', wrong, { verb: 'GET' }), refused);
  }
});

test('error codes become HTTP statuses, and unexpected errors are not shown', async (t) => {
  const client = await start(t, {
    getNode: ({ ref }: { ref: ErrorCode | '' }) =>
      Promise.reject(ref === '' ? new Error('hunter2') : new ClusterError(ref, 'text')),
  });
  const expected = {
    INVALID_SPEC: 400,
    PERMISSION_DENIED: 403,
    NOT_FOUND: 404,
    STALE_VERSION: 409,
    IN_USE: 409,
    LIMIT_EXCEEDED: 429,
    NO_LEADER: 503,
    OUTCOME_UNKNOWN: 504,
    DISK_FULL: 507,
  };
  for (const [code, status] of Object.entries(expected))
    t.like(await client.call('GetNode', { ref: code }, token), { status, error: { code } });
  const { status, error } = await client.call('GetNode', '', token);
  t.regex(`${status} ${error?.message}`, /^500 internal error \w+: see the log$/);
});

test('a body is not awaited without a valid token, or if it is too large', async (t) => {
  const client = await start(t, { removeService }, { limits: { bodyBytes: 1_000 } });
  const allowed = `Authorization: Bearer ${token}\r\n`;
  t.regex(await exchange(client, post('Content-Length: 10')), /^HTTP\/1.1 401/);
  t.regex(
    await exchange(client, post('Expect: 100-continue\r\nContent-Length: 10')),
    /^HTTP\/1.1 401/,
  );
  t.regex(await exchange(client, post(`${allowed}Content-Length: 1001`)), /^HTTP\/1.1 413/);
  const chunked = `${post(`${allowed}Transfer-Encoding: chunked`)}3e9\r\n${'x'.repeat(1001)}\r\n`;
  t.regex(await exchange(client, chunked), /^HTTP\/1.1 413/);
  t.regex(await exchange(client, post(`X: ${'x'.repeat(9_000)}`)), /^HTTP\/1.1 431/);
  t.is((await client.stream('Watch', [{ serviceRef: 'x'.repeat(1_000) }], token)).status, 1009);
});

test('unauthenticated connections are limited in number and time, and others stay open', async (t) => {
  const clock = heldClock();
  const limits = { unauthenticatedPerHost: 1, unauthenticatedMs: 1 };
  const client = await start(t, { removeService }, { clock, limits });
  t.is((await client.call('RemoveService', {}, token)).status, 200);
  const idle = connect({ host: '127.0.0.1', port: client.port, ca: client.ca }).resume();
  await once(idle, 'secureConnect');
  await once(connectTcp(client.port, '127.0.0.1').resume(), 'close');
  t.is((await client.call('RemoveService', {}, token)).status, 200);
  idle.on('error', () => undefined);
  clock.fire(1);
  await new Promise((resolve) => idle.once('close', resolve));
  t.is((await client.call('RemoveService', {}, token)).status, 200);
});

test('a call that takes too long is cancelled, and a caller has a limit of its own', async (t) => {
  const clock = heldClock();
  const started = deferred<AbortSignal>();
  const getNode = (_: unknown, { signal }: CallContext): Promise<never> => {
    started.resolve(signal);
    return deferred<never>().promise;
  };
  const limits = { callMs: 5_000, callsPerCaller: 1 };
  const client = await start(t, { getNode, removeService }, { clock, limits });
  const slow = client.call('GetNode', {}, token);
  const signal = await started.promise;
  t.is((await client.call('RemoveService', {}, token)).status, 429);
  t.is((await client.stream('Watch', [{}], token)).status, 429);
  t.is((await client.call('RemoveService', {}, `${token}-other`)).status, 200);
  clock.fire(5_000);
  t.like(await slow, { status: 504, error: { code: 'DEADLINE_EXCEEDED' } });
  t.true(signal.aborted);
  t.is((await client.call('RemoveService', {}, token)).status, 200);
});

test('a duplex stream carries bytes both ways, and ends with a result or an error', async (t) => {
  const client = await start(t, {
    async *exec(inputs: AsyncIterable<ExecInput>) {
      for await (const { body } of inputs) {
        if (body?.kind !== 'input') throw new ClusterError('NOT_FOUND', 'no such task');
        yield ExecOutput.create({ body: { kind: 'output', output: body.input } });
      }
      yield ExecOutput.create({ body: { kind: 'exit', exit: { code: 3 } } });
    },
  });
  t.like(await client.stream('Exec', [{ input: 'AP8=' }, { input: 'aGk=' }], token), {
    status: 200,
    body: [{ output: 'AP8=' }, { output: 'aGk=' }, { exit: { code: 3 } }],
  });
  t.like(await client.stream('Exec', [{ input: 'aGk=' }, { start: {} }], token), {
    status: 404,
    body: [{ output: 'aGk=' }],
    error: { code: 'NOT_FOUND' },
  });
  t.like(await client.stream('Exec', [{ input: 'aGk=' }, { input: 1 }], token), {
    status: 400,
    error: { message: 'input: expected a string, got a number' },
  });
  t.is((await client.stream('Exec', [], token)).status, 400);
});

/** The value of `read` once it has been the same for many turns of the event loop. */
async function settled(read: () => number): Promise<number> {
  let last = read();
  for (let same = 0; same < 500; same++) {
    await turn();
    if (read() !== last) [last, same] = [read(), 0];
  }
  return last;
}

/** More than the kernel's buffers of a connection hold. */
const flood = { count: 200, bytes: new Uint8Array(256 << 10) };

test('a client that does not read stops the handler, and is disconnected in the end', async (t) => {
  const clock = heldClock();
  const ended = deferred<void>();
  let sent = 0;
  async function* serviceLogs(): AsyncGenerator<LogChunk> {
    try {
      for (; sent < flood.count; sent++) yield LogChunk.create({ line: flood.bytes });
    } finally {
      ended.resolve();
    }
  }
  const client = await start(t, { serviceLogs }, { clock, limits: { pingPeriodMs: 1 } });
  const socket = client.webSocket('ServiceLogs', token);
  t.teardown(() => socket.terminate());
  await once(socket, 'open');
  socket.pause();
  socket.send('{}');
  await poll('the first response', () => Promise.resolve(sent > 0));
  t.true((await settled(() => sent)) < flood.count / 2);
  clock.fire(1);
  clock.fire(1);
  await ended.promise;
  t.true(sent < flood.count / 2);
});

test('a handler that does not read stops the client, which can cancel the call', async (t) => {
  const mayRead = deferred<void>();
  const cancelled = deferred<unknown>();
  const client = await start(t, {
    async *exec(inputs: AsyncIterable<ExecInput>, { signal }) {
      cancelled.resolve(aborted(signal));
      await mayRead.promise;
      let code = 0;
      for await (const _ of inputs) code++;
      yield ExecOutput.create({ body: { kind: 'exit', exit: { code } } });
      await aborted(signal);
    },
  });
  const socket = client.webSocket('Exec', token);
  await once(socket, 'open');
  const message = JSON.stringify({ input: flood.bytes.toBase64() });
  let [sent, isDone] = [0, false];
  const next = (): void => {
    if (isDone || sent === flood.count) socket.send('null');
    else socket.send(message, next);
    sent++;
  };
  next();
  const count = await settled(() => sent);
  t.true(count < flood.count / 2);
  isDone = true;
  mayRead.resolve();
  const [data] = (await once(socket, 'message')) as [Buffer];
  t.deepEqual(JSON.parse(data.toString()), { result: { exit: { code: sent - 1 } } });
  socket.close();
  await cancelled.promise;
});

test('the served document is valid OpenAPI 3.1, with a path for each method', async (t) => {
  const client = await start(t, {});
  const { body } = await client.call('openapi.json', '', token, { verb: 'GET' });
  t.is(Object.keys((body as { paths: object }).paths).length, Object.keys(ControlService).length);
  t.deepEqual(await new Validator().validate(body as Record<string, unknown>), { valid: true });
});

/** A message with every field set; of each oneof, the last. */
function filled(codec: MessageCodec<unknown>, within: readonly string[] = []): unknown {
  const itemOf = ({ type, names, message }: FieldInfo): unknown => {
    if (message !== undefined)
      return filled(message() as MessageCodec<unknown>, [...within, codec.typeName]);
    if (names !== undefined) return Number(Object.keys(names).at(-1));
    const scalars: Record<string, unknown> = { string: 'é', bytes: Uint8Array.of(255), bool: true };
    return scalars[type] ?? (type === 'double' ? 0.5 : type.endsWith('64') ? 2 ** 52 : 7);
  };
  const entries = codec.fields.map((field) => {
    const { name, shape, oneof } = field;
    if (within.includes(codec.typeName)) return ['', undefined];
    const item = itemOf(field);
    const value = shape === 'list' ? [item] : shape === 'map' ? { key: item } : item;
    return oneof === undefined ? [name, value] : [oneof, { kind: name, [name]: value }];
  });
  return codec.create(Object.fromEntries(entries) as object);
}

test('long: the JSON of every message parses back, and matches its schema in the OpenAPI document', (t) => {
  const ajv = new Ajv2020({ strict: false, validateFormats: false, code: { optimize: false } });
  const closed = JSON.stringify(openApiDocument(methods)).replaceAll(
    '"type":"object","properties"',
    '"type":"object","additionalProperties":false,"properties"',
  );
  ajv.addSchema(JSON.parse(closed) as object, 'api');
  for (const method of Object.values(ControlService) as Method<unknown, unknown>[]) {
    const path = `api#/paths/~1api~1v1~1${method.path.split('/').at(-1)}`;
    for (const [side, at] of [
      ['request', 'requestBody'],
      ['response', 'responses/200'],
    ] as const) {
      const codec = method[side];
      const message = filled(codec);
      const json: unknown = JSON.parse(JSON.stringify(toJson(codec, message)));
      t.deepEqual(codec.encode(fromJson(codec, json)), codec.encode(message), codec.typeName);
      const schema = method.responseStream
        ? `${path}/get/x-websocket/${side}`
        : `${path}/post/${at}/content/application~1json/schema`;
      t.true(ajv.validate(schema, json), `${codec.typeName}: ${ajv.errorsText()}`);
    }
  }
});
