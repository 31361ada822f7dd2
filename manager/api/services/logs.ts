import { LogOptions } from '#proto';
import type { CallContext, ServiceLogsRequest, Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { abortWith } from '../../agent-requests/index.ts';
import type { Channel } from '../../agent-requests/index.ts';
import { LogReader } from './log-reader.ts';
import type { LogScope } from './log-reader.ts';
import { withSavedOutputs } from './saved-output.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { findScope } from '../../objects/refs.ts';

function scopeOf(tx: ReadTransaction, ref: string): LogScope {
  const { service, task } = findScope(tx, ref);
  return task === undefined
    ? { serviceId: service?.id ?? '', taskId: '' }
    : { serviceId: task.serviceId, taskId: task.id };
}

/** Identifies a client by its credential, or its certificate and host; root on the managers counts as one client. */
function clientOf({ caller, address }: CallContext): string {
  const host = address.replace(/:\d+$/, '');
  if (caller.kind === 'credential') return caller.credentialId;
  return `${caller.kind === 'node' ? caller.nodeId : caller.kind} ${host}`;
}

/** Logs of a service or of one task, merged from all nodes in order of arrival. */
export function logHandlers(options: ControlOptions): Pick<ControlHandlers, 'serviceLogs'> {
  const { store } = options;
  return {
    async *serviceLogs(request: ServiceLogsRequest, context) {
      await store.readBarrier(context.signal);
      const log = request.options ?? LogOptions.create();
      const { scope, tasks } = store.view((tx) => {
        const found = scopeOf(tx, request.ref);
        return { scope: found, tasks: [...tx.tasksOfService(found.serviceId)] };
      });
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
        reader.ask(tasks);
        if (!log.follow || scope.taskId !== '') reader.complete();
        yield* withSavedOutputs(options, scope, log, reader.out);
      } finally {
        subscription.cancel();
        reader.out.abort();
      }
    },
  };
}
