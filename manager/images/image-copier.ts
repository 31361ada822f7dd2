/** Keeps several copies of images that services need and that come from archives. */
import { messageOf, withDeadline } from '#lib';
import type { Clock, Logger, Ms, Timer } from '#lib';
import { NodeState, WorkPullImage } from '#proto';
import type { AgentRequestRouter } from '../base/agent-requests/index.ts';
import type { Store } from '../store/types.ts';
import type { ReportedImages } from './reported-images.ts';

const periodMs: Ms = 60_000;
const pullDeadlineMs: Ms = 1_800_000;
/** A node that failed to pull an image is not asked again for this long. */
const failedMs: Ms = 600_000;

export interface ImageCopierOptions {
  readonly store: Store;
  readonly work: AgentRequestRouter;
  readonly reportedImages: ReportedImages;
  readonly clock: Clock;
  readonly log: Logger;
}

export class ImageCopier {
  readonly #options: ImageCopierOptions;
  /** When a pull last failed, by node and digest. */
  readonly #failed = new Map<string, Ms>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: ImageCopierOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer = this.#options.clock.after(periodMs, () => {
      void this.check().finally(() => {
        if (!this.#isStopped) this.start();
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Checks all images once, and copies them one at a time. */
  async check(): Promise<void> {
    const { store, log } = this.#options;
    const images = store.view((tx) =>
      [...tx.list('service')].flatMap(({ imageDigests }) =>
        imageDigests.filter(({ isLoaded }) => isLoaded),
      ),
    );
    for (const [digest, image] of new Map(images.map((one) => [one.digest, one.image])))
      for (const nodeId of copyTargets(this.#options, digest, new Set())) {
        const key = `${nodeId} ${digest}`;
        const nowMs = this.#options.clock.monotonic();
        if (this.#isStopped) return;
        if (nowMs - (this.#failed.get(key) ?? Number.NEGATIVE_INFINITY) < failedMs) continue;
        this.#failed.delete(key);
        try {
          await this.#copy(nodeId, `${image}@${digest}`);
          log.info('image copied to another node', { nodeId, image });
        } catch (error) {
          this.#failed.set(key, nowMs);
          log.warn('copying an image failed', { nodeId, image, err: messageOf(error) });
        }
      }
  }

  async #copy(nodeId: string, image: string): Promise<void> {
    const { work, clock } = this.#options;
    const pullImage = WorkPullImage.create({ image });
    const exchange = work.request(nodeId, { kind: 'pullImage', pullImage });
    const done = (async () => {
      for await (const _ of exchange.answers);
    })();
    await withDeadline(clock, pullDeadlineMs, 'copying the image', done).finally(() =>
      exchange.cancel(),
    );
  }
}

/** Minimum copies, if the cluster has that many nodes, so that a service survives the loss of hosts. */
const copiesMin = 3;
/** Nodes with fuller disks get a copy only if they run the image. */
const diskPercentMax = 80;

export interface CopyNode {
  readonly id: string;
  readonly diskPercent: number;
  readonly hasImage: boolean;
  /** The node runs tasks with this image. */
  readonly isUser: boolean;
}

/** The nodes that should get the image. */
export function nodesForCopies(nodes: readonly CopyNode[]): readonly string[] {
  const lacking = nodes.filter(({ hasImage }) => !hasImage);
  const users = lacking.filter(({ isUser }) => isUser);
  const missing = copiesMin - (nodes.length - lacking.length) - users.length;
  const others = lacking
    .filter(({ isUser, diskPercent }) => !isUser && diskPercent <= diskPercentMax)
    .toSorted((a, b) => a.diskPercent - b.diskPercent || (a.id < b.id ? -1 : 1));
  return [...users, ...others.slice(0, Math.max(0, missing))].map(({ id }) => id);
}

/** Nodes that should get this image, which is from an archive. `users`: nodes that run it. */
export function copyTargets(
  { store, work, reportedImages }: Pick<ImageCopierOptions, 'store' | 'work' | 'reportedImages'>,
  digest: string,
  users: ReadonlySet<string>,
): readonly string[] {
  const ready = store.view((tx) =>
    [...tx.list('node')].filter(({ status }) => status?.state === NodeState.READY),
  );
  const nodes = ready
    .filter(({ id }) => work.servesStreams(id, 'image-blob'))
    .map(({ id }) => ({
      id,
      diskPercent: reportedImages.diskPercent(id),
      hasImage: reportedImages.holders.has(digest, id),
      isUser: users.has(id),
    }));
  // No node has the image to send.
  if (!nodes.some(({ hasImage }) => hasImage)) return [];
  return nodesForCopies(nodes);
}
