/** Pushed images: uploaded to one node, from which the others pull them. */
import { ClusterError, hasCode } from '#lib';
import { ImageProgress, WorkLoadImage, WorkPullImage, nodeNotReady, isNodeAway } from '#proto';
import type { Node } from '#proto';
import { imageName } from '#scheduler';
import { copyTargets, ReportedImages } from '../../images/index.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isOnNode, isWanted } from '../../base/tasks/task-state.ts';
import { merged, openParts } from './image-progress.ts';
import { feed } from '../nodes/node-uploads.ts';
import type { ControlOptions } from '../options.ts';

/** Up to this disk usage, the leader's own node receives the image, since the upload already arrives there. */
const diskPercentMax = 80;

type Chunks = Parameters<typeof feed>[3];

export async function* pushImage(
  options: ControlOptions,
  nodes: readonly Node[],
  name: string,
  chunks: Chunks,
  signal: AbortSignal,
): AsyncGenerator<ImageProgress> {
  const { clock, reportedImages = new ReportedImages() } = options;
  const loadedAtMs = clock.now();
  const loadImage = WorkLoadImage.create({ name, loadedAtMs, isPartial: true });
  const parts = openParts(options, [receiver(options, nodes)], { kind: 'loadImage', loadImage });
  let fault: unknown;
  void feed(options, parts, 'image', chunks).catch((error: unknown) => {
    fault = error;
    const interrupted = new ClusterError('CANCELLED', 'the image upload was interrupted');
    for (const each of parts) each.exchange?.cancel(interrupted);
  });
  const loaded = new Map<string, string>();
  yield* merged(parts, name, signal, (nodeId, image, digest) => {
    loaded.set(image, digest);
    reportedImages.note(nodeId, image, { digest, loadedAtMs });
  });
  if (fault !== undefined) throw fault;
  for (const [image, digest] of loaded) {
    const users = options.store.view((tx) => nodesWith(tx, image));
    const ids = new Set(copyTargets({ ...options, reportedImages }, digest, users));
    const targets = nodes.filter(({ id }) => ids.has(id));
    const pullImage = WorkPullImage.create({ image: `${image}@${digest}` });
    const copies = openParts(options, targets, { kind: 'pullImage', pullImage });
    const note = (nodeId: string): void =>
      reportedImages.note(nodeId, image, { digest, loadedAtMs });
    try {
      for await (const progress of merged(copies, image, signal, note))
        yield withoutFailure({ ...progress, image });
    } catch (error) {
      if (!hasCode(error, 'NOT_LEADER') && !isNodeAway(error)) throw error;
    }
  }
}

function receiver({ nodeId, work, reportedImages }: ControlOptions, nodes: readonly Node[]): Node {
  const diskOf = ({ id }: Node): number => reportedImages?.diskPercent(id) ?? 0;
  const able = nodes.filter(({ id }) => work.servesStreams(id, 'image-blob'));
  const own = able.find((node) => node.id === nodeId && diskOf(node) <= diskPercentMax);
  const chosen = own ?? able.toSorted((a, b) => diskOf(a) - diskOf(b))[0];
  if (chosen !== undefined) return chosen;
  if (nodes.some(({ id }) => !work.isConnected(id)))
    throw new ClusterError('UNAVAILABLE', 'no node is connected that can receive the image', {
      details: nodeNotReady,
    });
  throw new ClusterError(
    'UNAVAILABLE',
    "no node can distribute images: use 'tsctl image load', or upgrade the nodes",
  );
}

/** Nodes with tasks that use this name: they will need the image first. */
function nodesWith(tx: ReadTransaction, image: string): ReadonlySet<string> {
  const name = imageName(image);
  const services = [...tx.list('service')].filter(({ spec }) =>
    [...(spec?.task?.containers ?? []), ...(spec?.task?.initContainers ?? [])].some(
      (container) => imageName(container.image) === name,
    ),
  );
  const tasks = services.flatMap(({ id }) => [...tx.tasksOfService(id)]);
  return new Set(
    tasks.filter((task) => isOnNode(task) && isWanted(task)).map(({ nodeId }) => nodeId),
  );
}

/** A failed copy is not an error: the image is in the cluster, and nodes that lack it pull it on demand. */
function withoutFailure(progress: ImageProgress): ImageProgress {
  if (progress.error === '') return progress;
  return { ...progress, error: '', status: `no copy yet: ${progress.error}` };
}
