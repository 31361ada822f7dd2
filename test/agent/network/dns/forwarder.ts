import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { Forwarder } from '#agent/network/dns/forwarder-io';
import { ask, read } from '#test/_support/dns';
import { freePort } from '#test/_support/free-port';

const codes = { works: 0, fails: 2, 'has no such name': 3, 'does not know how': 4, refuses: 5 };
type Manner = keyof typeof codes | 'is silent';

/** Starts servers on 127.0.0.2 and up, all on the same port, and counts their queries. */
async function serversThat(t: ExecutionContext, ...manners: readonly Manner[]) {
  const port = await freePort();
  const addresses = manners.map((_, at) => `127.0.0.${at + 2}`);
  const asked = manners.map(() => 0);
  for (const [at, manner] of manners.entries()) {
    const socket: Socket = createSocket('udp4');
    socket.on('message', (bytes, { port: from, address }) => {
      asked[at] = (asked[at] ?? 0) + 1;
      if (manner === 'is silent') return;
      const answer = Buffer.from(bytes);
      answer.writeUInt16BE(0x8180 | codes[manner], 2);
      socket.send(answer, from, address);
    });
    socket.bind(port, addresses[at]);
    await once(socket, 'listening');
    t.teardown(() => socket.close());
  }
  // Generous for slow machines, but silent servers have to be waited for.
  const tryMs = manners.includes('is silent') ? 1_000 : 10_000;
  const forwarder = new Forwarder({ port, tryMs });
  const answer = async () =>
    read(await forwarder.ask(ask('example.com', 'A'), addresses, true, 'me')).code;
  return { answer, asked };
}

for (const manner of ['fails', 'does not know how', 'refuses', 'is silent'] as const)
  test(`when a name server ${manner}, the next one is asked`, async (t) => {
    const { answer, asked } = await serversThat(t, manner, 'works', 'works');
    t.is(await answer(), codes.works);
    t.deepEqual(asked, [1, 1, 0]);
  });

test('NXDOMAIN is a valid answer', async (t) => {
  const { answer, asked } = await serversThat(t, 'has no such name', 'works');
  t.is(await answer(), codes['has no such name']);
  t.deepEqual(asked, [1, 0]);
});

test('when all name servers refuse, the refusal is returned immediately', async (t) => {
  const { answer, asked } = await serversThat(t, 'refuses', 'fails');
  t.is(await answer(), codes.refuses);
  t.deepEqual(asked, [1, 1]);
});

test('an unresponsive server is asked again before a refusal is returned', async (t) => {
  const { answer, asked } = await serversThat(t, 'fails', 'is silent');
  t.is(await answer(), codes.fails);
  t.deepEqual(asked, [1, 2]);
});

test('a name server without a route does not crash the daemon', async (t) => {
  // No interface has this name, so the kernel refuses to connect.
  const forwarder = new Forwarder({ tryMs: 10_000 });
  const asked = forwarder.ask(ask('example.com', 'A'), ['fe80::1%absent0'], true, 'me');
  const error = await t.throwsAsync(asked, { message: 'no name server answered' });
  t.regex(String(error?.cause), /connect E/);
});
