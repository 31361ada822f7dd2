/** `docker events`. */
import type { Connection } from '#client/connection';
import { readEvents } from '#client/events/event-stream';
import { deferred, hasCode, withDeadline } from '#lib';
import type { Ms } from '#lib';
import { ControlService, mainContainer } from '#proto';
import type { Attachments } from '../containers/sessions.ts';
import { badRequest } from '../http/errors.ts';
import { stream } from '../http/reply.ts';
import type { Routes } from '../http/route.ts';
import {
  containerAction,
  dockerEvent,
  eventFilters,
  eventLine,
  matchesEvent,
} from './event-json.ts';

type Labels = Readonly<Record<string, string>>;

/** Per stream; the oldest are dropped. */
const rememberedMax = 1_000;

/** `ref`: a task, or the job of a standalone container. */
async function readLabels(connection: Connection, ref: string, serviceId: string): Promise<Labels> {
  if (ref === serviceId) {
    const { service } = await connection.call(ControlService.getService, { ref });
    return service?.spec?.task?.containers[0]?.labels ?? {};
  }
  const { task } = await connection.call(ControlService.getTask, { ref });
  return mainContainer(task?.serviceName ?? '', task?.spec)?.labels ?? {};
}

/** Events do not have the labels of a container. For a task that is gone, those last seen for its service are used. */
function labelReader(
  connection: Connection,
): (taskId: string, serviceId: string) => Promise<Labels> {
  const known = new Map<string, Labels>();
  return async (ref, serviceId) => {
    try {
      const labels = await readLabels(connection, ref, serviceId);
      known.delete(serviceId);
      known.set(serviceId, labels);
      if (known.size > rememberedMax) known.delete(known.keys().next().value ?? '');
    } catch (error) {
      // The stream outlives a change of leader.
      if (hasCode(error, 'CANCELLED')) throw error;
    }
    return known.get(serviceId) ?? {};
  };
}

/** Calls `onMessage` before each message of a stream. */
const observed = (connection: Connection, onMessage: () => void): Connection => ({
  ...connection,
  async *stream(method, request, signal) {
    for await (const message of connection.stream(method, request, signal)) {
      onMessage();
      yield message;
    }
  },
});

/** Compose ends with a container's `die`, so its output is sent first, for up to this long. */
const outputMsMax: Ms = 5_000;

export const eventRoutes = (attachments: Attachments): Routes => ({
  async 'GET /events'(request) {
    const { query, connection } = request;
    const filters = query.filters(eventFilters);
    const untilMs = query.timeMs('until');
    // As in Docker, an end without a start includes the past.
    const sinceMs = query.timeMs('since') ?? (untilMs === undefined ? undefined : 1);
    if (sinceMs !== undefined && untilMs !== undefined && sinceMs > untilMs)
      throw badRequest(
        `\`since\` time (${query.text('since')}) cannot be after \`until\` time (${query.text('until')})`,
      );
    const watching = deferred<void>();
    const events = readEvents(
      request,
      observed(connection, () => watching.resolve()),
      { sinceMs, untilMs },
      (gap) => request.log.debug('events are missing', { gap }),
    );
    // Clients act once they have the header, and expect the events of what they do.
    const first = events.next();
    await Promise.race([watching.promise, first]);
    const labelsOf = labelReader(connection);
    const wantsContainers = filters.equals('type', 'container') && filters.equals('scope', 'local');
    async function* lines(): AsyncGenerator<string> {
      try {
        for (let next = await first; next.done !== true; next = await events.next()) {
          const { value } = next;
          const needsLabels = wantsContainers && containerAction(value) !== undefined;
          const labels = needsLabels ? await labelsOf(value.id, value.serviceId) : {};
          const event = dockerEvent(value, labels);
          if (event === undefined || !matchesEvent(filters, event)) continue;
          if (event.Action === 'die') {
            const ended = attachments.outputEnded(request, event.Actor.ID);
            await withDeadline(request.clock, outputMsMax, 'output', ended).catch(() => undefined);
          }
          yield eventLine(event, value.atMs);
        }
      } finally {
        await events.return(undefined);
      }
    }
    return stream('application/json', lines());
  },
});
