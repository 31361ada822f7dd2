import { LogChunk, LogOptions, NodeState, compileLogFilter } from '#proto';
import type { CallContext, Node, ServiceLogsRequest, Task } from '#proto';
import { abortWith, untilConnected } from '../../base/agent-requests/index.ts';
import type { Channel } from '../../base/agent-requests/index.ts';
import { LogReader } from './log-reader.ts';
import { findLogScope } from './log-scope.ts';
import { withSavedOutputs } from './saved-output.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

/** Nodes of this store version keep logs, and say which when they connect. */
const keepingVersion = 5;
const missingNodesMax = 10;

/** Nodes that may have logs of any service, since they have not connected to this leader yet. Waits briefly for them. */
async function missingNodes({ store, work, clock }: ControlOptions): Promise<readonly Node[]> {
  const isMissing = ({ id, status, description }: Node): boolean =>
    !work.logs.has(id) &&
    !work.isConnected(id) &&
    status?.state !== NodeState.DOWN &&
    (description?.storeVersion ?? 0) >= keepingVersion;
  const nodes = store.view((tx) => [...tx.list('node')].filter(isMissing));
  await untilConnected(work, clock, nodes);
  return nodes.filter(isMissing);
}

/** Identifies a client by its credential, or its certificate and host; root on the managers counts as one client. */
function clientOf({ caller, address }: CallContext): string {
  const host = address.replace(/:\d+$/, '');
  if (caller.kind === 'credential') return caller.credentialId;
  if (caller.kind === 'task') return caller.taskId;
  return `${caller.kind === 'node' ? caller.nodeId : caller.kind} ${host}`;
}

/** Logs of a service or of one task, merged from all nodes in order of arrival. */
export function logHandlers(options: ControlOptions): Pick<ControlHandlers, 'serviceLogs'> {
  const { store } = options;
  return {
    async *serviceLogs(request: ServiceLogsRequest, context) {
      await store.readBarrier(context.signal);
      const log = request.options ?? LogOptions.create();
      await compileLogFilter(log);
      const missing = await missingNodes(options);
      const scope = store.view((tx) => findLogScope(tx, options, request.ref, context.caller));
      const tasks = store.view((tx) => [...tx.tasksOfService(scope.serviceId)]);
      const reader = new LogReader(options, scope, log, clientOf(context));
      abortWith(context.signal, reader.out as Channel<never>);
      const subscription = store.watch(
        (commit) => {
          if (!log.follow) return;
          const fresh: Task[] = [];
          for (const event of commit.events) {
            if (event.table === 'task' && event.kind !== 'remove') fresh.push(event.object);
            if (event.table === 'service' && event.kind === 'remove') reader.complete();
          }
          if (fresh.length > 0) reader.ask(fresh);
        },
        { only: { kind: 'service', serviceId: scope.serviceId }, name: 'logs' },
      );
      try {
        reader.ask(tasks, scope.taskId === '');
        if (!log.follow || scope.taskId !== '' || scope.isRemoved) reader.complete();
        const unasked = missing.filter(({ id }) => !tasks.some(({ nodeId }) => nodeId === id));
        const error = 'the node is not connected: logs of earlier tasks may be missing';
        if (scope.taskId === '')
          for (const { id } of unasked.slice(0, missingNodesMax))
            yield LogChunk.create({ nodeId: id, error });
        yield* withSavedOutputs(options, scope, log, reader.out);
      } finally {
        subscription.cancel();
        reader.out.abort();
      }
    },
  };
}
