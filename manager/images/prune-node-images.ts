import { ClusterError, sleep, withDeadline } from '#lib';
import type { Clock, Ms } from '#lib';
import { WorkPruneImages } from '#proto';
import type { ImageDigest, PrunedImages, Service, TaskSpec } from '#proto';
import type { Store } from '../store/types.ts';
import type { AgentRequestRouter } from '../base/agent-requests/index.ts';
import type { ReportedImages } from './reported-images.ts';

export interface PruneOptions {
  readonly store: Store;
  readonly work: AgentRequestRouter;
  readonly clock: Clock;
  readonly reportedImages: ReportedImages;
}

/** Generous, because removing images deletes many files. */
const pruneDeadlineMs: Ms = 120_000;
/** Agents report their images soon after they have connected. */
const reportWaitMs: Ms = 3_000;
const pollMs: Ms = 50;

function* imagesNeeded(
  spec: TaskSpec | undefined,
  digests: readonly ImageDigest[],
): Generator<string> {
  const known = new Map(digests.map(({ image, digest }) => [image, digest]));
  for (const { image } of [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]) {
    const at = image.indexOf('@');
    // Without a digest, nodes run the image they have under this name.
    yield at < 0 ? known.get(image) || image : image.slice(at + 1);
  }
}

/** Digests, and the names of images without a digest. */
export function neededImages(services: Iterable<Service>): ReadonlySet<string> {
  const needed = new Set<string>();
  for (const service of services) {
    const { spec, previousSpec, imageDigests, previousImageDigests } = service;
    for (const one of imagesNeeded(spec?.task, imageDigests)) needed.add(one);
    for (const one of imagesNeeded(previousSpec?.task, previousImageDigests)) needed.add(one);
  }
  return needed;
}

/** Prunes images that no service needs on these nodes, in parallel; one result per node. */
export async function pruneNodes<T>(
  options: PruneOptions,
  nodeIds: readonly string[],
  init: Pick<WorkPruneImages, 'request'> & Partial<WorkPruneImages>,
  answered: (nodeId: string, answer: Promise<PrunedImages>) => Promise<T>,
): Promise<readonly T[]> {
  const { store, work, clock, reportedImages } = options;
  const isExpected = (nodeId: string): boolean =>
    work.isConnected(nodeId) && !reportedImages.hasReported(nodeId);
  const giveUpAtMs = clock.monotonic() + reportWaitMs;
  while (nodeIds.some(isExpected) && clock.monotonic() < giveUpAtMs) await sleep(clock, pollMs);
  return await reportedImages.claims.whilePruning(async () => {
    const claimed = reportedImages.claims.claimed(clock.monotonic());
    const needed = [...store.view((tx) => neededImages(tx.list('service'))), ...claimed];
    const pruneImages = WorkPruneImages.create({ ...init, needed });
    const one = async (nodeId: string): Promise<PrunedImages> => {
      if (isExpected(nodeId))
        throw new ClusterError(
          'UNAVAILABLE',
          'this node has not reported its images yet: try again',
        );
      if (work.isConnected(nodeId) && !reportedImages.resolvers().includes(nodeId))
        throw new ClusterError(
          'UNIMPLEMENTED',
          'this node cannot prune images: update its tesserad',
        );
      const exchange = work.request(nodeId, { kind: 'pruneImages', pruneImages });
      try {
        const first = (async () => {
          for await (const answer of exchange.answers)
            if (answer.kind === 'prunedImages') return answer.prunedImages;
          throw new ClusterError('INTERNAL', 'the node returned no result');
        })();
        return await withDeadline(clock, pruneDeadlineMs, 'pruning images', first);
      } finally {
        exchange.cancel();
      }
    };
    return await Promise.all(nodeIds.map((nodeId) => answered(nodeId, one(nodeId))));
  });
}
