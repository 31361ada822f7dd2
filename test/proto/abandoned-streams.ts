import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { BackupChunk, ControlService, ExecInput } from '#proto';
import type { Handlers } from '#proto';
import { callDuplex, callServerStream, grpc, writeTo } from '#proto/rpc';
import { serve } from '#proto/serve-io';
import { poll } from '#test/_support/poll';

/** A server whose streams never end, and how many of them are open. */
async function endlessServer(messageBytes: number) {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-unit-'));
  const address = `unix:${folder}/socket`;
  const server = new grpc.Server();
  const open = { count: 0, ended: 0 };
  const { backupCluster } = ControlService;
  const handlers = {
    async *backupCluster() {
      open.count++;
      try {
        for (;;) yield BackupChunk.create({ chunk: new Uint8Array(messageBytes) });
      } finally {
        open.ended++;
      }
    },
  } as unknown as Handlers<{ backupCluster: typeof backupCluster }>;
  serve(server, { backupCluster }, handlers, {
    identify: () => ({ caller: { kind: 'local' }, address: '', isForwarded: false }),
    clock: systemClock(),
    random: seededRandom(1),
    log: silentLogger,
    metrics: silentMetrics,
  });
  await new Promise<void>((resolve, reject) =>
    server.bindAsync(address, grpc.ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(error),
    ),
  );
  const close = (): void => {
    server.forceShutdown();
    rmSync(folder, { recursive: true, force: true });
  };
  return { address, open, close };
}

for (const [how, messageBytes] of [
  ['small messages', 10],
  ['more than the connection takes', 1 << 20],
] as const)
  test(`a stream abandoned by its reader is closed on the server: ${how}`, async (t) => {
    const { address, open, close } = await endlessServer(messageBytes);
    t.teardown(close);
    const client = new grpc.Client(address, grpc.credentials.createInsecure());
    t.teardown(() => client.close());
    const call = () =>
      callServerStream(client, ControlService.backupCluster, {}, { deadlineMs: Infinity });
    for (let i = 0; i < 10; i++) for await (const _chunk of call()) break;
    // A slow reader that disconnects while the server waits for free buffer space.
    const slow = call();
    await slow.next();
    await poll('the server waits', () => open.count === 11);
    await new Promise((resolve) => setTimeout(resolve, 200));
    await slow.return(undefined);
    await poll('every stream has ended', () => open.ended === 11, {
      describe: () => JSON.stringify(open),
    });
    t.is(open.count, 11);
  });

test('writes to a call that has ended are rejected with its error', async (t) => {
  const { address, close } = await endlessServer(1);
  t.teardown(close);
  const client = new grpc.Client(address, grpc.credentials.createInsecure());
  t.teardown(() => client.close());
  const call = callDuplex(client, ControlService.exec).on('error', () => undefined);
  await new Promise((resolve) => call.once('status', resolve));
  const writeAll = async (): Promise<void> => {
    for (;;) await writeTo(call, ExecInput.create());
  };
  await t.throwsAsync(writeAll, { code: 'UNIMPLEMENTED' });
});
