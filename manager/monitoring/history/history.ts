/** The history of one manager: when it is recorded, saved, and completed from the other managers. */
import { Wakeup, messageOf, rateLimitedLogger, sleep } from '#lib';
import type { Basics, Counter, Logger, Ms, Timer } from '#lib';
import type { Handlers, HistoryService, TaskOutput } from '#proto';
import type { Commit, Store, Subscription } from '../../store/types.ts';
import { EventJournal } from './event-journal.ts';
import { EventRecorder } from './event-recorder.ts';
import { HistoryFiles } from './history-files.ts';
import type { HistoryFilesOptions } from './history-files.ts';
import { historyAgeMaxMs } from './limits.ts';
import { copyEvents, copyOutputs, peerHandlers } from './peers.ts';
import type { HistoryPeer } from './peers.ts';
import { TaskOutputs } from './task-outputs.ts';

/** What a crash loses of the journal is recorded again when the log is replayed. */
const saveDelayMs: Ms = 5_000;
const catchUpPeriodMs: Ms = 300_000;
/** Doubles while a manager does not answer, up to the period. */
const catchUpRetryMs: Ms = 2_000;
/** Between two rounds, however often one is asked for. */
const catchUpPauseMs: Ms = 500;

export interface HistoryOptions extends Basics, HistoryFilesOptions {
  readonly store: Store;
  /** The other managers; `signal` cancels their calls. */
  readonly peers: (signal: AbortSignal) => readonly HistoryPeer[];
}

export class History {
  readonly outputs: TaskOutputs;
  readonly handlers: Handlers<typeof HistoryService>;
  readonly #options: HistoryOptions;
  readonly #files: HistoryFiles;
  readonly #journal: EventJournal;
  readonly #recorder: EventRecorder;
  readonly #log: Logger;
  readonly #failures: Counter;
  readonly #wakeup = new Wakeup();
  readonly #stopping = new AbortController();
  #watch: Subscription | undefined;
  #saveTimer: Timer | undefined;
  #saving: Promise<unknown> = Promise.resolve();
  #catchingUp: Promise<void> = Promise.resolve();

  constructor(options: HistoryOptions) {
    const { clock, metrics } = options;
    this.#options = options;
    this.#log = rateLimitedLogger(options.log.child({ module: 'history' }), clock);
    this.#files = new HistoryFiles(options);
    this.#journal = new EventJournal(this.#files, clock);
    this.#recorder = new EventRecorder(options, this.#journal);
    this.outputs = new TaskOutputs(this.#files, clock);
    this.handlers = peerHandlers(() => this.journal(), this.outputs);
    this.#failures = metrics.counter(
      'tessera_history_write_failures_total',
      'Failed attempts to write events or outputs to the disk of this manager.',
    );
    metrics.observedGauge(
      'tessera_history_event_bytes',
      'Size of the events that this manager keeps.',
      () => this.#journal.bytes,
    );
    metrics.observedGauge(
      'tessera_history_event_gaps',
      'Periods whose events this manager has missed, and not got from another one.',
      () => this.#journal.holes.filter(({ afterVersion }) => afterVersion > 0).length,
    );
    metrics.observedGauge(
      'tessera_history_outputs',
      'Failed tasks whose last output this manager keeps.',
      () => this.outputs.all().length,
    );
  }

  /** Before the store applies its first entry. Never rejects: a manager works without its history. */
  async start(): Promise<void> {
    const names = await this.#files.list().catch((error: unknown) => {
      this.#log.warn('the history cannot be read', { reason: messageOf(error) });
      return [];
    });
    if (this.#stopping.signal.aborted) return;
    this.#journal.load(names);
    this.outputs.load(names);
    this.#watch = this.#options.store.watch((commit) => this.#add(commit), { name: 'history' });
    this.#catchingUp = this.#keepCatchingUp().catch(() => undefined);
  }

  /** After the store has applied its last entry. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#watch?.cancel();
    this.#saveTimer?.cancel();
    await this.#catchingUp;
    if (this.#watch !== undefined) await this.#save().catch(() => undefined);
    await this.#files.close();
  }

  /** The journal, with all commits that the store has applied. */
  async journal(): Promise<EventJournal> {
    await this.#recorder.record();
    return this.#journal;
  }

  /** Saves an output on all managers that answer; the others fetch it later. Rejects if none has saved it. */
  async share(output: TaskOutput): Promise<void> {
    const own = this.outputs.put(output);
    own.catch((error: unknown) => this.#writeFailed(error));
    const peers = this.#options.peers(this.#stopping.signal);
    await Promise.any([own, ...peers.map(async (peer) => peer.putTaskOutput(output))]);
  }

  /** Fetches what is missing here from the other managers, in the background. */
  catchUpSoon(): void {
    this.#wakeup.trigger();
  }

  /** Re-encrypts all files with the cipher's current key. */
  rekey(): Promise<void> {
    return this.#files.rekey();
  }

  #add(commit: Commit): void {
    this.#recorder.add(commit);
    if (commit.atMs === undefined) this.catchUpSoon();
    this.#saveTimer ??= this.#options.clock.after(saveDelayMs, () => {
      this.#saveTimer = undefined;
      this.#save().catch(() => undefined);
    });
  }

  async #save(): Promise<void> {
    await this.#recorder.record();
    const saved = this.#saving.then(() => this.#journal.save());
    this.#saving = saved.catch((error: unknown) => this.#writeFailed(error));
    await saved;
  }

  #writeFailed(error: unknown): void {
    this.#failures.inc();
    this.#log.warn('the history cannot be written', { reason: messageOf(error) });
  }

  /** Rejects when stopped. */
  async #keepCatchingUp(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#stopping;
    for (let failures = 0; ; ) {
      await sleep(clock, catchUpPauseMs, signal);
      const delayMs = failures === 0 ? catchUpPeriodMs : catchUpRetryMs * 2 ** (failures - 1);
      const timer = clock.after(Math.min(delayMs, catchUpPeriodMs), () => this.catchUpSoon());
      try {
        await this.#wakeup.wait(signal);
      } finally {
        timer.cancel();
      }
      failures = (await this.#catchUp()) ? 0 : failures + 1;
    }
  }

  /** Also applies the limits, which an idle cluster would otherwise never do. False if a step has failed. */
  async #catchUp(): Promise<boolean> {
    const { clock, peers, log } = this.#options;
    const save = (): Promise<void> => this.#save();
    const steps = [
      save,
      () => this.outputs.prune(),
      ...peers(this.#stopping.signal).map((peer) => async () => {
        await copyEvents(peer, this.#journal, clock.now() - historyAgeMaxMs, save);
        await copyOutputs(peer, this.outputs);
      }),
    ];
    let isComplete = true;
    for (const step of steps)
      await step().catch((error: unknown) => {
        isComplete = false;
        log.debug('history not completed', { reason: messageOf(error) });
      });
    return isComplete;
  }
}
