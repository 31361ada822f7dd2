import { PrunedImages } from '#proto';
import type { WorkPruneImages } from '#proto';
import { imagesInUse } from '../task/task-record.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

/** Sends the list of removed images; on a dry run, the images that would be removed. */
export async function pruneImages(work: WorkPruneImages, context: RequestContext): Promise<void> {
  const { runtime, nodeId, signal, tasks } = context;
  const { isAll = false, untilMs = 0, isDryRun = false } = work.request ?? {};
  const pruned = await runtime.images.prune(
    {
      needed: work.needed,
      inUse: imagesInUse(tasks),
      isAll,
      untilMs,
      isDryRun,
      diskPercent: work.diskPercent,
      cause: work.isAutomatic ? (work.diskPercent > 0 ? 'disk' : 'age') : 'request',
    },
    signal,
  );
  const prunedImages = PrunedImages.create({ nodeId, ...pruned });
  await sendUp(context, { kind: 'prunedImages', prunedImages });
}
