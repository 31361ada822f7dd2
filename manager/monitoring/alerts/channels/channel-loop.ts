/**
 * The leader's loop that sends alerts and heartbeats. Each channel has a worker of its own with one message in flight, so
 * messages arrive in order, and a dead channel delays no other.
 */
import { Wakeup, backoffMs, hasCode, messageOf, sleep } from '#lib';
import type { Counter, Ms } from '#lib';
import type { AlertChannel, AlertDelivery } from '#proto';
import type { LeaderLoop, LoopDependencies } from '../../../base/loops/leader-loops.ts';
import type { Subscription } from '../../../store/types.ts';
import { hourMs, minuteMs } from '../kinds.ts';
import { claimMessage, createMessage, deliveryOf, getsAlerts, waitingFor } from './outbox.ts';
import type { Message } from './outbox.ts';
import type { AlertSender, SendFailure } from './sender.ts';

/** Alerts that follow the first one within this time are in its message. */
const gatherMs: Ms = 1_500;
/** Between two messages to a channel; within the rate limits of chat services. */
const pauseMs: Ms = 5_000;
const retry = { baseMs: 5_000, maxMs: 5 * minuteMs, jitter: 0.2 };
const retryAfterMaxMs: Ms = hourMs;

export interface ChannelLoopOptions extends LoopDependencies {
  readonly sender: AlertSender;
  readonly sent: Counter;
}

interface Worker {
  readonly wakeup: Wakeup;
  readonly abort: AbortController;
}

export class ChannelLoop implements LeaderLoop {
  readonly #options: ChannelLoopOptions;
  /** By channel id. */
  readonly #workers = new Map<string, Worker>();
  readonly #running = new Set<Promise<void>>();
  #watches: readonly Subscription[] = [];

  constructor(options: ChannelLoopOptions) {
    this.#options = options;
  }

  start(): void {
    const { store } = this.#options;
    this.#watches = (['alert', 'alertChannel'] as const).map((table) =>
      store.watch(() => this.#follow(), { only: { kind: 'table', table }, name: 'alert channels' }),
    );
    this.#follow();
  }

  async stop(): Promise<void> {
    for (const watch of this.#watches) watch.cancel();
    for (const { abort } of this.#workers.values()) abort.abort();
    await Promise.all(this.#running);
  }

  /** Starts, stops and wakes workers. */
  #follow(): void {
    const channels = this.#options.store.view((tx) => [...tx.list('alertChannel')]);
    for (const [id, { wakeup, abort }] of this.#workers) {
      wakeup.trigger();
      if (channels.some((channel) => channel.id === id)) continue;
      abort.abort();
      this.#workers.delete(id);
    }
    for (const channel of channels) {
      if (this.#workers.has(channel.id)) continue;
      const worker = { wakeup: new Wakeup(), abort: new AbortController() };
      this.#workers.set(channel.id, worker);
      const running = this.#run(channel, worker).finally(() => this.#running.delete(running));
      this.#running.add(running);
    }
  }

  async #run(channel: AlertChannel, worker: Worker): Promise<void> {
    const { clock, log } = this.#options;
    const { signal } = worker.abort;
    // Also leaves the watcher that has started the worker.
    for (let delayMs = 0; ; ) {
      try {
        await sleep(clock, delayMs, signal);
        delayMs = await (getsAlerts(channel)
          ? this.#deliver(channel.id, worker)
          : this.#beat(channel, signal));
      } catch (error) {
        if (signal.aborted) return;
        const level = hasCode(error, 'NOT_LEADER') ? 'debug' : 'warn';
        const fields = { channel: channel.spec?.name, reason: messageOf(error) };
        log[level]('recording a delivery failed, retrying', fields);
        delayMs = pauseMs;
      }
    }
  }

  /** Sends one message, or waits for a change. Returns the pause that follows. */
  async #deliver(id: string, { wakeup, abort: { signal } }: Worker): Promise<Ms> {
    const { clock, store, random } = this.#options;
    const before = store.readSnapshot();
    const channel = before.get('alertChannel', id);
    if (channel === undefined || waitingFor(before, channel).length === 0) {
      await wakeup.wait(signal);
      return 0;
    }
    const { retryAtMs, failureCount } = deliveryOf(channel);
    const leftMs = Math.min(retryAtMs - clock.now(), retryAfterMaxMs);
    await sleep(clock, failureCount > 0 ? Math.max(0, leftMs) : gatherMs, signal);
    const { value: message } = await store.update((tx) => {
      const present = tx.get('alertChannel', id);
      return present && claimMessage(tx, present, clock.now());
    });
    if (message === undefined) return 0;
    const failure = await this.#send(channel, message, signal);
    const askedMs = Math.min(failure?.retryAfterMs ?? 0, retryAfterMaxMs);
    const waitMs = Math.round(Math.max(askedMs, backoffMs(retry, failureCount, random)));
    const isSent = failure === undefined || failure.isPartial === true;
    await this.#record(id, failure, ({ sendingSequence }) =>
      isSent
        ? { sentSequence: sendingSequence, sentAtMs: clock.now(), failureCount: 0, retryAtMs: 0 }
        : { retryAtMs: clock.now() + waitMs },
    );
    return isSent ? pauseMs - gatherMs : 0;
  }

  /** Sends one heartbeat. Returns the time until the next. */
  async #beat(channel: AlertChannel, signal: AbortSignal): Promise<Ms> {
    const { clock, store } = this.#options;
    const startedMs = clock.monotonic();
    // Only a leader that a majority still follows passes it.
    await store.readBarrier(signal);
    const tx = store.readSnapshot();
    const failure = await this.#send(channel, createMessage(tx, '', [], clock.now()), signal);
    const { error, sentAtMs } = deliveryOf(tx.get('alertChannel', channel.id) ?? channel);
    if ((failure?.error ?? '') !== error || (failure === undefined && sentAtMs === 0))
      await this.#record(channel.id, failure, () => ({}));
    const periodMs = channel.spec?.periodMs || minuteMs;
    return Math.max(0, periodMs - (clock.monotonic() - startedMs));
  }

  async #send(
    channel: AlertChannel,
    message: Message,
    signal: AbortSignal,
  ): Promise<SendFailure | undefined> {
    const { sender, sent } = this.#options;
    const failure = await sender(channel, message, signal);
    signal.throwIfAborted();
    sent.inc({
      channel: channel.spec?.name ?? '',
      outcome: failure === undefined ? 'ok' : 'failed',
    });
    return failure;
  }

  async #record(
    id: string,
    failure: SendFailure | undefined,
    more: (before: AlertDelivery) => Partial<AlertDelivery>,
  ): Promise<void> {
    const { clock, store, log } = this.#options;
    const { value: name } = await store.update((tx) => {
      const channel = tx.get('alertChannel', id);
      if (channel === undefined) return '';
      const before = deliveryOf(channel);
      const outcome =
        failure === undefined
          ? { sentAtMs: clock.now(), failureCount: 0, failingSinceMs: 0, error: '', retryAtMs: 0 }
          : {
              failureCount: before.failureCount + 1,
              failingSinceMs: before.failingSinceMs || clock.now(),
              error: failure.error,
            };
      const delivery = { ...before, ...outcome, ...more(before) };
      tx.update('alertChannel', { ...channel, delivery });
      return channel.spec?.name;
    });
    if (failure !== undefined)
      log.warn('sending to an alert channel failed, retrying', {
        channel: name,
        reason: failure.error,
      });
  }
}
