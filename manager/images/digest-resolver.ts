/** Resolves image names to digests: from archives loaded on nodes, then the registry, then images pulled by nodes. */
import { ClusterError, hasCode, messageOf, sleep, withDeadline } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import { ImageDigest, WorkResolveImage } from '#proto';
import type { AgentRequestRouter } from '../base/agent-requests/index.ts';
import { isDigest } from './reported-images.ts';
import type { ReportedImages } from './reported-images.ts';
import type { ImageToResolve } from './service-digests.ts';

export interface DigestResolverOptions {
  readonly reportedImages: ReportedImages;
  readonly work: AgentRequestRouter;
  /** Whether the node was lost together with the previous leader, so that no report is expected. */
  readonly isLost: (nodeId: string) => boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

/** An image without a known digest, and why. */
export interface UnresolvedImage {
  readonly image: string;
  readonly why: string;
}

export interface ResolvedImages {
  readonly digests: readonly ImageDigest[];
  readonly unknown: readonly UnresolvedImage[];
}

/** How often to check whether all nodes have reported. */
const pollMs: Ms = 50;
/** Maximum wait for a registry. */
const registryDeadlineMs: Ms = 3_000;
/** Maximum total wait, except that a registry always gets at least a second. */
const deadlineMs: Ms = 3_500;
const registryMinMs: Ms = 1_000;
/** A registry that did not respond is not queried again for this long. */
const silentMs: Ms = 60_000;
/** Maximum registries remembered as unresponsive; the oldest is dropped. */
const silentMax = 100;
/** Nodes that query a registry in parallel, since one of them may not be able to reach it. */
const askersMax = 2;

export class DigestResolver {
  readonly #options: DigestResolverOptions;
  /** When registries last failed to respond, by host. */
  readonly #silent = new Map<string, Ms>();

  constructor(options: DigestResolverOptions) {
    this.#options = options;
  }

  /** Never rejects; needs no registry for images that nodes have loaded from archives. */
  async resolve(images: readonly ImageToResolve[]): Promise<ResolvedImages> {
    const { clock, reportedImages, isLost } = this.#options;
    const untilMs = clock.monotonic() + deadlineMs;
    // A registry may have a different image under the name of one that was loaded manually.
    while (reportedImages.isAwaiting(clock.monotonic(), isLost)) await sleep(clock, pollMs);
    await reportedImages.claims.untilPruned(clock);
    const found = await Promise.all(images.map((image) => this.#resolveOne(image, untilMs)));
    const digests = found.filter((one) => 'digest' in one);
    reportedImages.claims.claim(
      digests.map(({ digest }) => digest),
      clock.monotonic(),
    );
    return {
      digests,
      unknown: found.filter((one) => 'why' in one),
    };
  }

  async #resolveOne(
    { image, auth, isLoadedOnly }: ImageToResolve,
    untilMs: Ms,
  ): Promise<ImageDigest | UnresolvedImage> {
    const { reportedImages, log } = this.#options;
    const isConnected = (nodeId: string): boolean => this.#options.work.isConnected(nodeId);
    const local = reportedImages.find(image, isConnected);
    if (local !== undefined && local.loadedAtMs > 0)
      return ImageDigest.create({ image, digest: local.digest, isLoaded: true });
    if (isLoadedOnly === true) return { image, why: 'no node has loaded it' };
    try {
      const work = WorkResolveImage.create({ image, auth });
      const digest = await this.#askRegistry(image, work, untilMs);
      return ImageDigest.create({ image, digest });
    } catch (error) {
      log.info('resolving image at its registry failed', { image, err: messageOf(error) });
      if (local !== undefined) return ImageDigest.create({ image, digest: local.digest });
      return { image, why: messageOf(error) };
    }
  }

  async #askRegistry(image: string, resolveImage: WorkResolveImage, untilMs: Ms): Promise<string> {
    const { clock, reportedImages, work } = this.#options;
    const registry = registryOf(image);
    const silentAtMs = this.#silent.get(registry);
    if (silentAtMs !== undefined && clock.monotonic() - silentAtMs < silentMs)
      throw new ClusterError(
        'REGISTRY_UNAVAILABLE',
        `registry ${registry} did not respond recently`,
      );
    const askers = reportedImages.resolvers().filter((nodeId) => work.isConnected(nodeId));
    if (askers.length === 0)
      throw new ClusterError('UNAVAILABLE', 'no node is connected that can query the registry');
    const exchanges = askers
      .slice(0, askersMax)
      .map((nodeId) => work.request(nodeId, { kind: 'resolveImage', resolveImage }));
    const first = async ({ answers }: (typeof exchanges)[number]): Promise<string> => {
      for await (const answer of answers)
        if (answer.kind === 'resolvedImage' && isDigest(answer.resolvedImage.digest))
          return answer.resolvedImage.digest;
      throw new ClusterError('INTERNAL', 'the node returned no digest');
    };
    try {
      const answer = Promise.any(exchanges.map(first));
      const what = `registry ${registry}`;
      const leftMs = Math.max(registryMinMs, untilMs - clock.monotonic());
      const digest = await withDeadline(clock, Math.min(registryDeadlineMs, leftMs), what, answer);
      this.#silent.delete(registry);
      return digest;
    } catch (error) {
      const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
      if (hasCode(cause, 'REGISTRY_UNAVAILABLE') || hasCode(cause, 'DEADLINE_EXCEEDED'))
        this.#markSilent(registry);
      throw cause;
    } finally {
      for (const exchange of exchanges) exchange.cancel();
    }
  }

  #markSilent(registry: string): void {
    this.#silent.delete(registry);
    this.#silent.set(registry, this.#options.clock.monotonic());
    for (const oldest of this.#silent.keys()) {
      if (this.#silent.size <= silentMax) break;
      this.#silent.delete(oldest);
    }
  }
}

/** The part before the first slash if it is a host, as in docker's image names. */
function registryOf(image: string): string {
  const [first = ''] = image.split('/', 1);
  const isHost = first !== image && (first === 'localhost' || /[.:]/.test(first));
  return isHost ? first : 'docker.io';
}
