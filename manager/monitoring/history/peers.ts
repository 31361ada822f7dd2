/** How managers copy history from each other: both ends of the History service. */
import { ClusterError, hasCode } from '#lib';
import type { Ms } from '#lib';
import { GetEventSegmentResponse, ListTaskOutputsResponse, NodeRole } from '#proto';
import type { CallContext, Handlers, HistoryService } from '#proto';
import type { EventJournal } from './event-journal.ts';
import type { TaskOutputs } from './task-outputs.ts';

type Methods = Handlers<typeof HistoryService>;

/** A client of another manager. Every call has a deadline. */
export type HistoryPeer = {
  readonly [Name in keyof Methods]: (
    request: Parameters<Methods[Name]>[0],
  ) => ReturnType<Methods[Name]>;
};

function requireManager({ caller }: CallContext): void {
  if (caller.kind !== 'node' || caller.role !== NodeRole.MANAGER)
    throw new ClusterError('PERMISSION_DENIED', 'only managers may copy the history');
}

/** `journal`: resolves when it has the commits so far. */
export function peerHandlers(journal: () => Promise<EventJournal>, outputs: TaskOutputs): Methods {
  return {
    async getEventSegment({ beforeVersion }, context) {
      requireManager(context);
      const events = await journal();
      const span = events.spans.findLast(({ afterVersion }) => afterVersion < beforeVersion);
      return GetEventSegmentResponse.create({ segment: span && (await events.read(span)) });
    },
    async listTaskOutputs(_request, context) {
      requireManager(context);
      return ListTaskOutputsResponse.create({ outputs: outputs.all() });
    },
    async getTaskOutput({ taskId }, context) {
      requireManager(context);
      const output = await outputs.get(taskId);
      if (output === undefined)
        throw new ClusterError('NOT_FOUND', 'this manager has no output of that task');
      return output;
    },
    async putTaskOutput(output, context) {
      requireManager(context);
      await outputs.put(output);
      return {};
    },
  };
}

/** Fills the journal's holes, newest first, as far as the peer and the limits allow. `save` writes the journal. */
export async function copyEvents(
  peer: HistoryPeer,
  journal: EventJournal,
  oldestMs: Ms,
  save: () => Promise<void>,
): Promise<void> {
  for (const hole of journal.holes.toReversed())
    for (let beforeVersion = hole.lastVersion; beforeVersion > hole.afterVersion; ) {
      // It would be the oldest segment, and be deleted at once.
      if (hole.afterVersion === 0 && !journal.hasRoom) return;
      const { segment } = await peer.getEventSegment({ beforeVersion });
      if (segment === undefined || segment.lastMs < oldestMs) return;
      if (segment.afterVersion >= beforeVersion) return;
      journal.fill(segment);
      await save();
      beforeVersion = segment.afterVersion;
    }
}

export async function copyOutputs(peer: HistoryPeer, outputs: TaskOutputs): Promise<void> {
  for (const { taskId } of outputs.wanted((await peer.listTaskOutputs({})).outputs))
    try {
      await outputs.put(await peer.getTaskOutput({ taskId }));
    } catch (error) {
      if (!hasCode(error, 'NOT_FOUND')) throw error;
    }
}
