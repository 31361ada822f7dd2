/** Answers nodes that need a blob: has another node send it, or lets them download it from the registry. */
import { hasCode, messageOf, newId, withDeadline } from '#lib';
import type { Basics, Ms, Random } from '#lib';
import { FindBlobResponse, NodeState, SendBlob, StreamHello, WorkFindBlobs } from '#proto';
import type { FindBlobRequest } from '#proto';
import type { AgentRequestRouter } from '../base/agent-requests/index.ts';
import { requireMember } from '../base/objects/refs.ts';
import type { Store } from '../store/types.ts';
import { openStream } from '../base/streams/open-stream.ts';
import { BlobSources } from './blob-sources.ts';
import type { ReportedImages } from './reported-images.ts';
import { isDigest } from './reported-images.ts';

/** The kind of stream on which nodes send blobs. */
const streamKind = 'image-blob';
/** Time for a node to connect, before the next node is tried. */
const openDeadlineMs: Ms = 4_000;
/** Maximum source nodes tried per request. */
const triesMax = 3;
/** Maximum nodes asked which layers they have. */
const askedMax = 50;
const askDeadlineMs: Ms = 5_000;
/** The list of managers is read this often. */
const managersPeriodMs: Ms = 1_000;

export interface BlobFinderOptions extends Basics {
  readonly store: Store;
  readonly work: AgentRequestRouter;
  readonly reportedImages: ReportedImages;
  /** This manager's node. */
  readonly nodeId: string;
  /** host:port of this manager. */
  readonly address: string;
}

export class BlobFinder {
  readonly #options: BlobFinderOptions;
  readonly #sources = new BlobSources();
  readonly #random: Random;
  readonly #answers;
  /** Addresses of the READY managers, by node id. */
  #managers: ReadonlyMap<string, string> = new Map();
  #managersAtMs: Ms = Number.NEGATIVE_INFINITY;

  constructor(options: BlobFinderOptions) {
    this.#options = options;
    this.#random = options.random.fork('image streams');
    this.#answers = options.metrics.counter(
      'tessera_image_blobs_found_total',
      'Image layer requests from nodes, by the source they were directed to (node, registry).',
      ['source'],
    );
  }

  /** PERMISSION_DENIED for a node that is not in the cluster state, e.g. after a restore. */
  async find(nodeId: string, request: FindBlobRequest): Promise<FindBlobResponse> {
    this.#options.store.view((tx) => requireMember(tx, nodeId));
    const { digest, imageDigest, isManifest, offset } = request;
    const failed = new Set(request.failedNodeIds);
    if (!isDigest(digest) || !isDigest(imageDigest)) return FindBlobResponse.create();
    const { work, reportedImages, log } = this.#options;
    const { holders } = reportedImages;
    for (let tries = 0; tries < triesMax; tries++) {
      const source = this.#sources.choose({
        digest,
        nodeId,
        failed,
        holders: holders.of(imageDigest, isManifest),
        isUsable: (id) => work.servesStreams(id, streamKind),
        isManifest,
      });
      if (source === undefined) break;
      const sendBlob = SendBlob.create({ digest, imageDigest, offset });
      const end = { nodeId: source.nodeId, kind: streamKind, request: SendBlob.encode(sendBlob) };
      const streamId = newId(this.#random);
      const address = this.#relay(source.nodeId, nodeId);
      try {
        const hello = StreamHello.create({ streamId, peerNodeId: nodeId });
        const opened = openStream(work, end, address, hello);
        await withDeadline(this.#options.clock, openDeadlineMs, 'opening the stream', opened);
        this.#answers.inc({ source: 'node' });
        return FindBlobResponse.create({
          address,
          hello: StreamHello.create({ streamId, peerNodeId: source.nodeId }),
          patienceMs: source.patienceMs,
          loadedAtMs: holders.loadedAtMs(imageDigest, source.nodeId),
        });
      } catch (error) {
        if (hasCode(error, 'NOT_LEADER')) throw error;
        failed.add(source.nodeId);
        log.debug('opening blob stream failed', { nodeId: source.nodeId, err: messageOf(error) });
      }
    }
    if (!isManifest) this.#answers.inc({ source: 'registry' });
    return FindBlobResponse.create();
  }

  /** Asks nodes which of these blobs they have, and records the answers. */
  async held(digests: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    const { work, clock, reportedImages } = this.#options;
    const asked = reportedImages
      .resolvers()
      .filter((nodeId) => work.servesStreams(nodeId, streamKind))
      .slice(0, askedMax);
    const findBlobs = WorkFindBlobs.create({ digests });
    const nodes = new Map<string, string[]>();
    const ask = async (nodeId: string): Promise<void> => {
      const exchange = work.request(nodeId, { kind: 'findBlobs', findBlobs });
      try {
        const first = exchange.answers[Symbol.asyncIterator]().next();
        const { value } = await withDeadline(clock, askDeadlineMs, `node ${nodeId}`, first);
        if (value?.kind !== 'foundBlobs') return;
        for (const digest of value.foundBlobs.digests)
          nodes.set(digest, [...(nodes.get(digest) ?? []), nodeId]);
      } finally {
        exchange.cancel();
      }
    };
    await Promise.allSettled(asked.map(ask));
    signal.throwIfAborted();
    const found = digests.filter((digest) => nodes.has(digest));
    for (const digest of found) this.#sources.note(digest, nodes.get(digest) ?? []);
    return found;
  }

  /** Prefers a manager on either node as the relay, so that the data crosses the network once; avoids the leader. */
  #relay(from: string, to: string): string {
    const { store, clock, nodeId: leader, address: own } = this.#options;
    const nowMs = clock.monotonic();
    if (nowMs - this.#managersAtMs >= managersPeriodMs) {
      this.#managersAtMs = nowMs;
      const all = store.view((tx) => [...tx.list('node')]);
      const managers = all.filter(({ status }) => status?.state === NodeState.READY);
      this.#managers = new Map(
        managers.flatMap(({ id, managerStatus }) =>
          managerStatus === undefined ? [] : [[id, managerStatus.address]],
        ),
      );
    }
    const others = [...this.#managers].filter(([id]) => id !== leader);
    const [, near] = others.find(([id]) => id === to) ?? others.find(([id]) => id === from) ?? [];
    if (near !== undefined) return near;
    if (from === leader || to === leader || others.length === 0) return own;
    return others[this.#random.below(others.length)]?.[1] ?? own;
  }
}
