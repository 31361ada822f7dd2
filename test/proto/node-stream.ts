import test from 'ava';
import type { ExecutionContext } from 'ava';
import { ClusterError, messageOf } from '#lib';
import { systemClock } from '#lib/clock-io';
import { streamOn } from '#proto/node-stream-io';
import type { NodeStream } from '#proto';
import { poll } from '../_support/poll.ts';
import { socketPair } from '../_support/socket-pair.ts';
import { VirtualClock } from '../_support/virtual-clock.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

async function open(t: ExecutionContext) {
  const sockets = await socketPair();
  t.teardown(() => sockets.forEach((socket) => socket.destroy()));
  const [a, b] = sockets.map((socket) => streamOn(socket, systemClock()));
  return { sockets, a: a as NodeStream, b: b as NodeStream };
}

async function read(stream: NodeStream): Promise<string> {
  const seen: string[] = [];
  try {
    for await (const message of stream.incoming) seen.push(Buffer.from(message).toString());
    return [...seen, 'end'].join(' ');
  } catch (error) {
    return [...seen, messageOf(error)].join(' ');
  }
}

test('messages arrive whole and in order in both directions, then the stream ends', async (t) => {
  const { a, b, sockets } = await open(t);
  for (const text of ['one', '', 'three']) await a.send(bytes(text));
  a.end();
  t.is(await read(b), 'one  three end');
  await b.send(bytes('answer'));
  b.end();
  t.is(await read(a), 'answer end');
  await poll('both connections to close', () => sockets.every((socket) => socket.destroyed));
});

test('an error follows the messages before it, with its code', async (t) => {
  const { a, b } = await open(t);
  await a.send(bytes('one'));
  a.fail(new ClusterError('NOT_FOUND', 'no such thing'));
  t.is(await read(b), 'one no such thing');
  await t.throwsAsync(b.send(bytes('more')), { code: 'NOT_FOUND' });
  await t.throwsAsync(a.send(bytes('more')), { code: 'NOT_FOUND' });
});

test('a broken connection is UNAVAILABLE for a reader and for a blocked sender', async (t) => {
  const { a, b, sockets } = await open(t);
  const reading = read(a);
  const sending = (async () => {
    for (;;) await b.send(Buffer.alloc(1 << 20));
  })();
  sockets[0].destroy();
  t.regex(await reading, /connection between the nodes was lost/);
  await t.throwsAsync(sending, { code: 'UNAVAILABLE' });
});

test('a sender waits for a reader that does not read, with bounded buffers', async (t) => {
  const { a, b } = await open(t);
  const count = 64;
  let sent = 0;
  const sending = (async () => {
    for (; sent < count; sent++) await a.send(Buffer.alloc(1 << 20, sent));
    a.end();
  })();
  await poll('the sender to wait', async () => {
    const before = sent;
    await new Promise((resolve) => setTimeout(resolve, 100));
    return before > 0 && before === sent;
  });
  t.true(sent < count / 2, `${sent} MiB are buffered`);
  let next = 0;
  for await (const message of b.incoming) {
    t.is(message.length, 1 << 20);
    t.is(message[0], next++);
  }
  t.is(next, count);
  await sending;
});

test('leaving the read loop early fails the stream on the other end', async (t) => {
  const { a, b } = await open(t);
  await a.send(bytes('one'));
  for await (const _ of b.incoming) break;
  t.regex(await read(a), /stopped reading/);
});

test('a silent peer is considered lost after 15 s', async (t) => {
  const [one, other] = await socketPair();
  t.teardown(() => [one, other].forEach((socket) => socket.destroy()));
  const clock = new VirtualClock();
  const reading = read(streamOn(one, clock));
  await clock.advance(14_000);
  t.false(one.destroyed);
  await clock.advance(6_000);
  t.regex(await reading, /does not respond/);
});
