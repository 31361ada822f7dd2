import { ClusterError } from '#lib';
import { EventGap, ListEventsResponse, Role } from '#proto';
import type { RecordedEvent } from '#proto';
import { eventTypes } from '#spec/events/describe';
import { stackOf } from '#spec/stack-label';
import { readEventPage } from '../monitoring/history/index.ts';
import type { ReadTransaction } from '../store/types.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import type { Scope } from '../access/roles/scope.ts';
import { unscoped } from '../store/unscoped.ts';

/** The attributes of a task's events that can quote its output, or name another service. */
const messageNames: ReadonlySet<string> = new Set(['error', 'output']);

/** The rules of a watch, for an object that may be gone. `tx` is not filtered. */
function shownEvent(
  tx: ReadTransaction,
  scope: Scope,
  event: RecordedEvent,
): RecordedEvent | undefined {
  if (event.type === 'node') return event;
  // The past of a service moves with it to another stack, like its revisions.
  const spec = tx.get('service', event.serviceId)?.spec;
  const stack = spec === undefined ? event.stack : stackOf(spec);
  if (!scope.includes(stack)) return undefined;
  if (event.type !== 'task') return { ...event, stack };
  // Until a node has the task, its error says why it cannot be scheduled.
  const role = event.nodeId === '' ? Role.OPERATOR : scope.roleIn(stack);
  const attributes = Object.entries(event.attributes).map(([name, text]): [string, string] => [
    name,
    messageNames.has(name) ? scope.shownMessage(tx, role, text) : text,
  ]);
  return { ...event, stack, attributes: Object.fromEntries(attributes) };
}

export function eventHandlers(options: ControlOptions): Pick<ControlHandlers, 'listEvents'> {
  const { store, clock, history, scope } = options;
  return {
    async listEvents(request, { signal }) {
      if (request.types.some((type) => !eventTypes.some((one) => one === type)))
        throw new ClusterError('INVALID_ARGUMENT', `types: use ${eventTypes.join(', ')}`);
      await store.readBarrier(signal);
      if (history === undefined) {
        const gaps = [EventGap.create({ toMs: clock.now() })];
        return ListEventsResponse.create({ gaps });
      }
      const snapshot = store.readSnapshot();
      const tx = unscoped(snapshot);
      return readEventPage(await history.journal(), request, (event) =>
        scope === undefined ? event : shownEvent(tx, scope, event),
      );
    },
  };
}
