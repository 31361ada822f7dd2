import { DispatcherService, LogChunk, WorkDone } from '#proto';
import type { WorkLogs } from '#proto';
import { callDuplex } from '#proto/rpc';
import type { grpc } from '#proto/rpc';

export const linesPerTaskAndSecond = 500;
const periodMs = 20;

/** Answers like a node whose tasks have printed nothing yet, and print without a pause from now on. */
export function answerLogs(channel: grpc.Client, id: string, { taskIds, options }: WorkLogs): void {
  const call = callDuplex(channel, DispatcherService.work, {});
  call.on('error', () => undefined).resume();
  call.write({ body: { kind: 'id', id } });
  if (options?.follow !== true)
    return void call.end({ body: { kind: 'done', done: WorkDone.create() } });
  const startedMs = Date.now();
  let count = 0;
  const timer = setInterval(() => {
    for (
      const atMs = Date.now();
      count < ((atMs - startedMs) * linesPerTaskAndSecond) / 1000;
      count++
    ) {
      const text = `\u001b[32mINFO\u001b[0m GET /orders/${count} status=200 took=12ms printed=${atMs}`;
      for (const taskId of taskIds) {
        const log = LogChunk.create({
          taskId,
          containerName: 'main',
          atMs,
          line: Buffer.from(text),
        });
        call.write({ body: { kind: 'log', log } });
      }
    }
  }, periodMs);
  call.once('status', () => clearInterval(timer));
}
