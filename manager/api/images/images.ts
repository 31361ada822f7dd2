import { ClusterError, messageOf, withDeadline } from '#lib';
import {
  FindImageLayersResponse,
  ImageProgress,
  ListImagesResponse,
  NodeImages,
  NodeState,
  PrunedImages,
  PruneImagesResponse,
  RemoveImageResponse,
  nodeNotReady,
} from '#proto';
import { WorkListImages, WorkLoadImage, WorkPullImage, WorkRemoveImage } from '#proto';
import type { ListImagesRequest, Node, PullImageRequest, RemoveImageRequest } from '#proto';
import { validateImage } from '#spec/validation';
import { ReportedImages, pruneNodes } from '../../images/index.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { untilConnected } from '../../base/agent-requests/index.ts';
import type { AgentAnswer } from '../../base/agent-requests/index.ts';
import { hostnameOf, merged, openParts } from './image-progress.ts';
import type { OnImage } from './image-progress.ts';
import { feed } from '../nodes/node-uploads.ts';
import type { Part } from '../nodes/node-uploads.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { pushImage } from './push-image.ts';
import { findNode } from '../../base/objects/refs.ts';

type ImageHandlers = Pick<
  ControlHandlers,
  | 'loadImage'
  | 'findImageLayers'
  | 'pullImage'
  | 'listImages'
  | 'readImage'
  | 'removeImage'
  | 'pruneImages'
>;

/** How long to wait for a node's response, ms. */
const answerDeadlineMs = 30_000;
const nodeRefsMax = 10_000;
const digestsMax = 4_096;

const isExpected = ({ status }: Node): boolean =>
  status?.state === NodeState.READY || status?.state === NodeState.UNKNOWN;

function targets(tx: ReadTransaction, refs: readonly string[]): readonly Node[] {
  if (refs.length > nodeRefsMax)
    throw new ClusterError('INVALID_ARGUMENT', `too many nodes: use at most ${nodeRefsMax}`);
  if (refs.length > 0) {
    const named = new Map(refs.map((ref) => findNode(tx, ref)).map((node) => [node.id, node]));
    return [...named.values()];
  }
  const ready = [...tx.list('node')].filter((node) => node.status?.state === NodeState.READY);
  if (ready.length === 0)
    throw new ClusterError('UNAVAILABLE', "no node is ready: see 'tsctl node ls'", {
      details: nodeNotReady,
    });
  return ready;
}

async function firstAnswer(options: ControlOptions, part: Part): Promise<AgentAnswer | undefined> {
  if (part.exchange === undefined) throw part.error;
  const iterator = part.exchange.answers[Symbol.asyncIterator]();
  try {
    const what = `node ${hostnameOf(part.node)}`;
    const { done, value } = await withDeadline(
      options.clock,
      answerDeadlineMs,
      what,
      iterator.next(),
    );
    return done === true ? undefined : value;
  } finally {
    part.exchange.cancel();
  }
}

/** Images on nodes: load an archive, pull, list, remove, prune. */
export function imageHandlers(options: ControlOptions): ImageHandlers {
  const { store } = options;
  const note =
    (loadedAtMs: number): OnImage =>
    (nodeId, name, digest) =>
      options.reportedImages?.note(nodeId, name, { digest, loadedAtMs });
  const nodesOf = async (
    refs: readonly string[],
    signal: AbortSignal,
  ): Promise<readonly Node[]> => {
    await store.readBarrier(signal);
    // After an election, a node is ready only once it has found the new leader.
    const expected = store.view((tx) =>
      refs.length > 0 ? targets(tx, refs) : [...tx.list('node')].filter(isExpected),
    );
    await untilConnected(options.work, options.clock, expected);
    return store.view((tx) => targets(tx, refs));
  };
  return {
    async *loadImage(request, context) {
      const chunks = request[Symbol.asyncIterator]();
      const first = await chunks.next();
      const part = first.done === true ? undefined : first.value.part;
      if (part?.kind !== 'header')
        throw new ClusterError('INVALID_ARGUMENT', 'the first message must be the image header');
      const { nodeRefs, name, isPush } = part.header;
      if (name !== '') validateImage('name', name);
      if (options.confinement !== undefined) await store.readBarrier(context.signal);
      options.confinement?.requirePush(name);
      if (isPush) {
        const nodes = await nodesOf(nodeRefs, context.signal);
        yield* pushImage(options, nodes, name, chunks, context.signal);
        return;
      }
      const loadedAtMs = options.clock.now();
      const work = WorkLoadImage.create({ name, loadedAtMs });
      const parts = openParts(options, await nodesOf(nodeRefs, context.signal), {
        kind: 'loadImage',
        loadImage: work,
      });
      let fault: unknown;
      void feed(options, parts, 'image', chunks).catch((error: unknown) => {
        fault = error;
        const interrupted = new ClusterError('CANCELLED', 'the image upload was interrupted');
        for (const each of parts) each.exchange?.cancel(interrupted);
      });
      yield* merged(parts, name, context.signal, note(loadedAtMs));
      if (fault !== undefined) throw fault;
    },

    async findImageLayers({ digests }, context) {
      if (digests.length > digestsMax)
        throw new ClusterError('INVALID_ARGUMENT', `too many digests: use at most ${digestsMax}`);
      await store.readBarrier(context.signal);
      const found = (await options.blobs?.held(digests, context.signal)) ?? [];
      return FindImageLayersResponse.create({ digests: found });
    },

    async *pullImage(request: PullImageRequest, context) {
      validateImage('image', request.image);
      options.confinement?.requirePull();
      const { image, auth } = request;
      const parts = openParts(options, await nodesOf(request.nodeRefs, context.signal), {
        kind: 'pullImage',
        pullImage: WorkPullImage.create({ image, auth }),
      });
      yield* merged(parts, image, context.signal, note(0));
    },

    async listImages(request: ListImagesRequest, context) {
      const parts = openParts(options, await nodesOf(request.nodeRefs, context.signal), {
        kind: 'listImages',
        listImages: WorkListImages.create(),
      });
      const nodes = await Promise.all(
        parts.map(async (part) => {
          const own = { nodeId: part.node.id, nodeHostname: hostnameOf(part.node) };
          try {
            const answer = await firstAnswer(options, part);
            const images = answer?.kind === 'images' ? answer.images.images : [];
            return NodeImages.create({ ...own, images });
          } catch (error) {
            return NodeImages.create({ ...own, error: messageOf(error) });
          }
        }),
      );
      return ListImagesResponse.create({ nodes });
    },

    async *readImage(readImage, { signal }) {
      validateImage('image', readImage.image);
      const [node] = await nodesOf([readImage.nodeRef], signal);
      signal.throwIfAborted();
      const exchange = options.work.request(node?.id ?? '', { kind: 'readImage', readImage });
      const cancel = (): void =>
        exchange.cancel(new ClusterError('CANCELLED', 'the call has ended'));
      signal.addEventListener('abort', cancel, { once: true });
      try {
        for await (const answer of exchange.answers)
          if (answer.kind === 'imagePart') yield answer.imagePart;
      } finally {
        signal.removeEventListener('abort', cancel);
        exchange.cancel();
      }
    },

    async removeImage(request: RemoveImageRequest, context) {
      if (request.image === '')
        throw new ClusterError('INVALID_ARGUMENT', 'no image specified: name the image to remove');
      const { image, force } = request;
      const parts = openParts(options, await nodesOf(request.nodeRefs, context.signal), {
        kind: 'removeImage',
        removeImage: WorkRemoveImage.create({ image, force }),
      });
      const results: ImageProgress[] = [];
      for await (const progress of merged(parts, image, context.signal))
        if (progress.isDone) results.push(progress);
      return RemoveImageResponse.create({ results });
    },

    async pruneImages(request, context) {
      const nodes = await nodesOf(request.nodeRefs, context.signal);
      const byId = new Map(nodes.map((node) => [node.id, node]));
      const { reportedImages = new ReportedImages() } = options;
      const pruned = await pruneNodes(
        { ...options, reportedImages },
        [...byId.keys()],
        { request },
        async (nodeId, answer) => {
          const node = byId.get(nodeId);
          const own = { nodeId, nodeHostname: node === undefined ? nodeId : hostnameOf(node) };
          try {
            const { images, freedBytes } = await answer;
            return PrunedImages.create({ ...own, images, freedBytes });
          } catch (error) {
            return PrunedImages.create({ ...own, error: messageOf(error) });
          }
        },
      );
      return PruneImagesResponse.create({ nodes: pruned });
    },
  };
}
