/** Sends one image request to several nodes, and merges their progress. */
import { ClusterError, hasCode, messageOf } from '#lib';
import { ImageProgress, isNodeAway } from '#proto';
import type { Node } from '#proto';
import { Channel, abortWith, printable } from '../../base/agent-requests/index.ts';
import type { AgentRequestKind } from '../../base/agent-requests/index.ts';
import type { Part } from '../nodes/node-uploads.ts';
import type { ControlOptions } from '../options.ts';

const progressQueueMax = 256;

export function hostnameOf(node: Node): string {
  return node.description?.hostname || node.id;
}

function failure(node: Node, image: string, error: unknown): ImageProgress {
  return ImageProgress.create({
    nodeId: node.id,
    nodeHostname: hostnameOf(node),
    image,
    isDone: true,
    error: messageOf(error),
    errorCode: error instanceof ClusterError ? error.code : undefined,
  });
}

/** Called when a node has the image under this name. */
export type OnImage = (nodeId: string, name: string, digest: string) => void;

export function openParts(
  options: ControlOptions,
  nodes: readonly Node[],
  kind: AgentRequestKind,
): Part[] {
  return nodes.map((node) => {
    try {
      return { node, exchange: options.work.request(node.id, kind), error: undefined };
    } catch (error) {
      return { node, exchange: undefined, error };
    }
  });
}

/**
 * Forwards a node's progress. An archive may contain several images: each ends with an `isDone`
 * message, and every node sends at least one.
 */
async function report(
  part: Part,
  image: string,
  out: Channel<ImageProgress>,
  onImage: OnImage | undefined,
  isAlone: boolean,
): Promise<void> {
  const { node, exchange } = part;
  let last: ImageProgress | undefined;
  let isAnyDone = false;
  try {
    if (exchange === undefined) throw part.error;
    for await (const answer of exchange.answers) {
      if (answer.kind !== 'imageProgress') continue;
      const { imageProgress } = answer;
      const { image: name, status, error } = imageProgress;
      const texts = { image: printable(name), status: printable(status), error: printable(error) };
      last = { ...imageProgress, ...texts, nodeId: node.id, nodeHostname: hostnameOf(node) };
      isAnyDone ||= last.isDone;
      if (last.isDone && last.digest !== '') onImage?.(node.id, last.image, last.digest);
      await out.push(last);
    }
    if (!isAnyDone) await out.push({ ...(last ?? failure(node, image, '')), isDone: true });
  } catch (error) {
    const isRepeated = hasCode(error, 'NOT_LEADER') || (isAlone && isNodeAway(error));
    if (onImage !== undefined && isRepeated) out.end(error);
    else await out.push(failure(node, image, error));
  }
}

/**
 * Pass `onImage` when the nodes receive images. With it, losing leadership throws NOT_LEADER, so that the client can
 * retry the call, and so does losing the only node; without it, nodes that have not responded are reported as failed.
 */
export async function* merged(
  parts: readonly Part[],
  image: string,
  signal: AbortSignal,
  onImage?: OnImage,
): AsyncGenerator<ImageProgress> {
  const out = new Channel<ImageProgress>(progressQueueMax);
  abortWith(signal, out as Channel<never>);
  out.onClose(() => {
    for (const part of parts) part.exchange?.cancel();
  });
  void Promise.allSettled(
    parts.map((part) => report(part, image, out, onImage, parts.length === 1)),
  ).then(() => out.end());
  yield* out;
}
