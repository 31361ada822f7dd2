import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { BackupChunk, ControlService } from '#proto';
import type { Handlers } from '#proto';
import { callServerStream, channelOptions, grpc } from '#proto/rpc';
import { serve } from '#proto/serve-io';

const chunkBytes = 1 << 20;

/** Streams `chunks` MiB to each caller. Returns its port. */
async function server(t: ExecutionContext, chunks: number): Promise<number> {
  const one = new grpc.Server(channelOptions);
  const { backupCluster } = ControlService;
  const handlers = {
    async *backupCluster() {
      for (let i = 0; i < chunks; i++)
        yield BackupChunk.create({ chunk: new Uint8Array(chunkBytes) });
    },
  } as unknown as Handlers<{ backupCluster: typeof backupCluster }>;
  serve(one, { backupCluster }, handlers, {
    identify: () => ({ caller: { kind: 'local' }, address: '', isForwarded: false }),
    clock: systemClock(),
    random: seededRandom(1),
    log: silentLogger,
    metrics: silentMetrics,
  });
  t.teardown(() => one.forceShutdown());
  return await new Promise((resolve, reject) =>
    one.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (error, port) =>
      error === null ? resolve(port) : reject(error),
    ),
  );
}

/** Forwards connections to `port`, and answers at `bytesPerSecond`. */
async function slowLink(t: ExecutionContext, port: number, bytesPerSecond: number) {
  const sockets: Socket[] = [];
  const link = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    sockets.push(near, far);
    for (const socket of [near, far]) socket.on('error', () => near.destroy());
    near.pipe(far);
    const answer = async (): Promise<void> => {
      for await (const piece of far as AsyncIterable<Uint8Array>) {
        await delay((piece.length / bytesPerSecond) * 1_000);
        near.write(piece);
      }
      near.end();
    };
    answer().catch(() => near.destroy());
  });
  link.listen(0, '127.0.0.1');
  await once(link, 'listening');
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
    link.close();
  });
  return `127.0.0.1:${(link.address() as AddressInfo).port}`;
}

test('a slow connection that is busy with data is not mistaken for a dead one', async (t) => {
  const chunks = 7;
  const address = await slowLink(t, await server(t, chunks), 800_000);
  // Pings sooner than in production, so that the test is shorter.
  const options = { ...channelOptions, 'grpc.keepalive_time_ms': 500 };
  const client = new grpc.Client(address, grpc.credentials.createInsecure(), options);
  t.teardown(() => client.close());
  let received = 0;
  const limits = { deadlineMs: 60_000 };
  for await (const { chunk } of callServerStream(client, ControlService.backupCluster, {}, limits))
    received += chunk.length;
  t.is(received, chunks * chunkBytes);
});
