import { DispatcherService, NodeUsage, UsageSeries, WorkDone } from '#proto';
import type { WorkReadUsage } from '#proto';
import { callDuplex } from '#proto/rpc';
import type { grpc } from '#proto/rpc';

/** Answers like a node on which one task of each service ran throughout. */
export function answerUsage(channel: grpc.Client, id: string, request: WorkReadUsage): void {
  const column = <T>(value: T): T[] => Array.from({ length: request.steps }, () => value);
  const [cpus, memoryBytes, none] = [column(0.05), column(50e6), column(0)];
  const usage = { cpus, memoryBytes, peakCpus: cpus, peakMemoryBytes: memoryBytes };
  const counts = { tasks: column(1), oomKills: none, oomLimitBytes: none };
  const series = request.serviceIds.map((id) => UsageSeries.create({ id, ...usage, ...counts }));
  const nodeUsage = NodeUsage.create({ series, isSampled: column(true) });
  const call = callDuplex(channel, DispatcherService.work, {});
  // The leader lists a node whose answer fails.
  call.on('error', () => undefined).resume();
  call.write({ body: { kind: 'id', id } });
  call.write({ body: { kind: 'nodeUsage', nodeUsage } });
  call.end({ body: { kind: 'done', done: WorkDone.create() } });
}
