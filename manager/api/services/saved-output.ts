/** Adds to a service's logs what the managers have saved of failed tasks whose node cannot answer. */
import { LogOrigin, NodeState, compileLogFilter } from '#proto';
import type { LogChunk, LogOptions, TaskOutput } from '#proto';
import { stackOf } from '#spec/stack-label';
import type { ReadTransaction } from '../../store/types.ts';
import type { ControlOptions } from '../options.ts';
import type { LogScope } from './log-scope.ts';

/** The chunks that a node would send for these options. */
async function selected(
  chunks: readonly LogChunk[],
  log: LogOptions,
): Promise<readonly LogChunk[]> {
  const isMatch = await compileLogFilter(log);
  const matching = chunks
    .filter(({ atMs }) => atMs >= log.sinceMs && atMs < (log.untilMs || Infinity))
    .filter(({ line }) => isMatch(line));
  const positions = log.positions.filter(({ taskId }) => taskId === chunks[0]?.taskId);
  return matching
    .slice(Math.max(0, matching.length - (log.tail ?? Infinity)))
    .filter(({ containerName, stream, atMs }) =>
      positions.every(
        (one) => one.containerName !== containerName || one.stream !== stream || one.atMs <= atMs,
      ),
    );
}

/** undefined while the cluster has the task. */
function originOf(tx: ReadTransaction, output: TaskOutput): LogOrigin | undefined {
  const { taskId, serviceId, slot } = output;
  if (tx.get('task', taskId) !== undefined) return undefined;
  const { name = '', labels = {}, task } = tx.get('service', serviceId)?.spec ?? {};
  const hasSeveralContainers = task !== undefined && task.containers.length > 1;
  const stack = stackOf({ labels });
  return LogOrigin.create({ serviceId, serviceName: name, stack, slot, hasSeveralContainers });
}

/** `scope.taskId`: '' = all tasks. `chunks` are those of the nodes; one with an error names a node that has failed. */
export async function* withSavedOutputs(
  { history, store, work }: ControlOptions,
  scope: LogScope,
  log: LogOptions,
  chunks: AsyncIterable<LogChunk>,
): AsyncGenerator<LogChunk> {
  const saved = (history?.outputs.of(scope.serviceId) ?? []).filter(
    ({ taskId }) => scope.taskId === '' || taskId === scope.taskId,
  );
  /** Those of which no line has been sent. */
  const unsent = new Map(saved.map((output) => [output.taskId, output]));
  const sent = new Set<string>();
  async function* linesOn(isLost: (nodeId: string) => boolean): AsyncGenerator<LogChunk> {
    for (const output of unsent.values()) {
      if (!isLost(output.nodeId)) continue;
      unsent.delete(output.taskId);
      const origin = store.view((tx) => originOf(tx, output));
      const readable = await history?.outputs.lines(output.taskId, scope.mayRead);
      const lines = await selected(readable ?? [], log);
      if (lines.length > 0) sent.add(output.taskId);
      for (const chunk of lines) yield { ...chunk, origin };
    }
  }
  yield* linesOn((nodeId) => {
    const node = store.view((tx) => tx.get('node', nodeId));
    return (
      node === undefined || (node.status?.state === NodeState.DOWN && !work.isConnected(nodeId))
    );
  });
  for await (const chunk of chunks) {
    // A node that has returned would repeat them.
    if (chunk.error === '' && sent.has(chunk.taskId)) continue;
    if (chunk.error === '') unsent.delete(chunk.taskId);
    else yield* linesOn((nodeId) => nodeId === chunk.nodeId);
    yield chunk;
  }
  yield* linesOn((nodeId) => !work.isConnected(nodeId));
}
