/** Keeps this host's copy of one volume as the leader's last order wants it. */
import { Wakeup, messageOf } from '#lib';
import type { Basics, Ms } from '#lib';
import { CopyLink, CopyState, MirrorReport } from '#proto';
import type { MirrorOrder } from '#proto';
import { nextStep, optionalSteps } from './next-step.ts';
import type { LocalCopy, Step } from './next-step.ts';
import type { MirrorHost } from './ports.ts';
import { runStep } from './run-step.ts';

/** The kernel changes DRBD's state by itself. */
const pollMs: Ms = 500;
const retryMs = { first: 100, max: 5_000 } as const;
/** A frozen primary without managers kills its tasks after this, since they would answer with old data. */
export const cutOffMs: Ms = 10_000;
const restMs: Partial<Record<Step['kind'], Ms>> = {
  connect: 2_000,
  reserve: 5_000,
  up: 30_000,
  compare: 60_000,
};

export interface FollowerOptions extends Basics, Omit<MirrorHost, 'tunnel'> {
  readonly nodeId: string;
  readonly isUsed: (volumeId: string) => boolean;
  readonly hasSession: () => boolean;
  readonly onReport: () => void;
}

export class CopyFollower {
  readonly #options: FollowerOptions;
  readonly #wakeup = new Wakeup();
  readonly #abort = new AbortController();
  /** When each step was last begun for this epoch, monotonic. */
  readonly #begunAtMs = new Map<Step['kind'], Ms>();
  readonly #ended: Promise<void>;
  #order: MirrorOrder;
  #report: MirrorReport | undefined;
  #sealed: MirrorOrder | undefined;
  #cutOffSinceMs: Ms = Infinity;
  #comparison = { id: 0, isOver: false, differentBytes: 0 };
  #failure: { readonly kind: Step['kind']; readonly error: string } | undefined;

  /** `earlier`: the end of the volume's previous follower. */
  constructor(options: FollowerOptions, order: MirrorOrder, earlier?: Promise<void>) {
    this.#options = options;
    this.#order = order;
    this.#ended = Promise.resolve(earlier).then(() => this.#run());
  }

  /** Undefined until the copy has been read. It names the order that it answers. */
  get report(): MirrorReport | undefined {
    return this.#report;
  }

  follow(order: MirrorOrder): void {
    if (JSON.stringify(order) === JSON.stringify(this.#order)) return;
    this.#order = order;
    this.#begunAtMs.delete('connect');
    this.#wakeup.trigger();
  }

  /** Resolves when no step is in progress. The copy stays as it is. */
  stop(): Promise<void> {
    this.#abort.abort();
    return this.#ended;
  }

  async #run(): Promise<void> {
    const { clock, log } = this.#options;
    const { signal } = this.#abort;
    let last = { kind: 'idle', count: 0 };
    while (!signal.aborted) {
      const kind = await this.#step(this.#order).catch((error: unknown) => {
        // Without a report: what cannot be read is not known to be lost.
        if (last.kind !== 'read')
          log.warn('reading a copy failed', { volumeId: this.#order.volumeId, err: error });
        return 'read';
      });
      last = { kind, count: kind === last.kind ? last.count + 1 : 0 };
      if (kind !== 'idle' && last.count === 0) continue;
      const backoffMs = Math.min(retryMs.first * 1.3 ** last.count, retryMs.max);
      const timer = clock.after(kind === 'idle' ? pollMs : backoffMs, () => this.#wakeup.trigger());
      // It only fails when it is aborted.
      await this.#wakeup.wait(signal).catch(() => undefined);
      timer.cancel();
    }
  }

  async #step(order: MirrorOrder): Promise<string> {
    const { clock, log } = this.#options;
    const { volumeId } = order;
    const copy = await this.#read(order);
    if (this.#abort.signal.aborted) return 'idle';
    const step = nextStep(order, copy);
    this.#publish(order, copy, step);
    if (step.kind === 'idle') return step.kind;
    this.#begunAtMs.set(step.kind, clock.monotonic());
    try {
      await runStep(step, order, copy, this.#options);
    } catch (error) {
      const failure = { kind: step.kind, error: messageOf(error) };
      if (failure.error !== this.#failure?.error)
        log.warn('a step for a copy failed', { volumeId, step: step.kind, err: failure.error });
      this.#failure = failure;
      return step.kind;
    }
    if (this.#failure?.kind === step.kind) this.#failure = undefined;
    if (step.kind === 'seal') this.#sealed = order;
    if (step.kind === 'compare')
      this.#comparison = { id: order.comparison, isOver: false, differentBytes: 0 };
    const level = step.kind === 'store' || optionalSteps.has(step.kind) ? 'debug' : 'info';
    log[level]('copy of a volume', { volumeId, step: step.kind, epoch: order.mirror?.epoch });
    return step.kind;
  }

  async #read(order: MirrorOrder): Promise<LocalCopy> {
    const { clock, drbd: kernel, files, nodeId, isUsed, hasSession } = this.#options;
    const facts = await files.read(order.volumeId);
    const drbd = await kernel.status(order.volumeId);
    const nowMs = clock.monotonic();
    const isAlone = drbd?.isFrozen === true && !hasSession();
    this.#cutOffSinceMs = isAlone ? Math.min(this.#cutOffSinceMs, nowMs) : Infinity;
    if (!this.#comparison.isOver && drbd?.isComparing !== true) {
      const { link, differentBytes = 0 } = drbd ?? {};
      // One that was interrupted begins again.
      const id = link === CopyLink.CONNECTED ? this.#comparison.id : 0;
      this.#comparison = { id, isOver: true, differentBytes };
    }
    const resting = [...this.#begunAtMs].filter(
      ([kind, atMs]) => nowMs < atMs + (restMs[kind] ?? 0),
    );
    return {
      ...facts,
      nodeId,
      drbd,
      isUsed: isUsed(order.volumeId),
      isCutOff: nowMs >= this.#cutOffSinceMs + cutOffMs,
      isSealed: this.#sealed === order,
      isCompared: this.#comparison.id === order.comparison,
      resting: new Set(resting.map(([kind]) => kind)),
    };
  }

  #publish(order: MirrorOrder, { drbd, held, reservedBytes }: LocalCopy, step: Step): void {
    const { sinceEpoch = 0, epoch = 0, sizeBytes = 0 } = order.mirror ?? {};
    const failure = this.#failure;
    const isFailing =
      failure?.kind === 'reserve' ? reservedBytes < sizeBytes : failure?.kind === step.kind;
    const { id, isOver, differentBytes } = this.#comparison;
    // DRBD's state says nothing about this mirror while the copy belongs to another.
    const status = held?.sinceEpoch === sinceEpoch ? drbd : undefined;
    const report = MirrorReport.create({
      volumeId: order.volumeId,
      sinceEpoch,
      epoch,
      isSettled: step.kind === 'idle' || optionalSteps.has(step.kind),
      attachment: status?.state === CopyState.UP_TO_DATE ? status.attachment : '',
      state: status?.state ?? CopyState.UNKNOWN,
      peerState: status?.peerState ?? CopyState.UNKNOWN,
      link: status?.link ?? CopyLink.STANDALONE,
      isPrimary: status?.isPrimary === true,
      needsRestart: step.kind === 'idle' && step.needsRestart === true,
      unsyncedBytes: status?.link === CopyLink.SYNCING ? status.differentBytes : 0,
      error: (step.kind === 'idle' && step.error) || (isFailing && failure?.error) || '',
      ...(isOver && { comparison: id, differentBytes }),
    });
    if (JSON.stringify(report) === JSON.stringify(this.#report)) return;
    this.#report = report;
    this.#options.onReport();
  }
}
