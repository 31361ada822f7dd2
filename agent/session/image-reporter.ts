import type { Clock, Logger, Ms, Timer } from '#lib';
import { messageOf } from '#lib';
import { AgentMessage, HeldImage, HeldImages } from '#proto';
import type { ImageInfo } from '#proto';
import type { Images } from '../runtime/port.ts';
import { imagesInUse } from '../task/task-record.ts';
import type { TaskView } from '../task/task-record.ts';

/** Maximum images per report. Images loaded from archives come first, then the largest ones. */
const imagesMax = 200;
const namesMax = 8;
const reportPeriodMs: Ms = 60_000;
/** Delay after a session opens, so that assignments and statuses go first. */
const firstReportMs: Ms = 300;
const listDeadlineMs: Ms = 30_000;

export interface ImageReporterOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly images: Pick<Images, 'list' | 'markUsed' | 'diskPercent'>;
  readonly tasks: () => readonly TaskView[];
  /** False if no session is open. */
  readonly send: (message: AgentMessage) => boolean;
}

export function heldImagesOf(images: readonly ImageInfo[], diskUsedPercent = 0): HeldImages {
  const first = images
    .toSorted((a, b) => b.loadedAtMs - a.loadedAtMs || b.sizeBytes - a.sizeBytes)
    .slice(0, imagesMax);
  return HeldImages.create({
    canResolve: true,
    diskUsedPercent,
    images: first.map(({ names, sizeBytes, digest, loadedAtMs }) =>
      HeldImage.create({ names: names.slice(0, namesMax), sizeBytes, digest, loadedAtMs }),
    ),
  });
}

/** Reports the host's images to the managers: once per session, and again when they have changed. */
export class ImageReporter {
  readonly #options: ImageReporterOptions;
  #timer: Timer | undefined;
  #abort: AbortController | undefined;
  /** What was reported in this session; undefined = nothing yet. */
  #reported: Uint8Array | undefined;

  constructor(options: ImageReporterOptions) {
    this.#options = options;
  }

  /** A new session: its manager has no list yet. */
  sessionOpened(): void {
    this.#reported = undefined;
    this.#reportIn(firstReportMs);
  }

  /** The images may have changed: reports them immediately if a session is open. */
  reportSoon(): void {
    if (this.#abort?.signal.aborted === false) this.#reportIn(0);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#abort?.abort(new Error('the agent is stopping'));
  }

  #reportIn(delayMs: Ms): void {
    this.stop();
    const abort = new AbortController();
    this.#abort = abort;
    this.#timer = this.#options.clock.after(delayMs, () => void this.#report(abort));
  }

  async #read(signal: AbortSignal): Promise<HeldImages> {
    const { images, tasks } = this.#options;
    await images.markUsed(imagesInUse(tasks()), signal);
    return heldImagesOf(await images.list(signal), await images.diskPercent(signal));
  }

  async #report(abort: AbortController): Promise<void> {
    const { clock, send, log } = this.#options;
    const deadline = clock.after(listDeadlineMs, () =>
      abort.abort(new Error(`listing images took longer than ${listDeadlineMs} ms`)),
    );
    try {
      const images = await this.#read(abort.signal);
      if (this.#abort !== abort) return;
      const bytes = HeldImages.encode(images);
      const isChanged = this.#reported === undefined || Buffer.compare(this.#reported, bytes) !== 0;
      if (isChanged && send(AgentMessage.create({ body: { kind: 'images', images } })))
        this.#reported = bytes;
    } catch (error) {
      if (this.#abort === abort) log.warn('reporting images failed', { reason: messageOf(error) });
    } finally {
      deadline.cancel();
    }
    if (this.#abort === abort) this.#reportIn(reportPeriodMs);
  }
}
