import type { Clock, Histogram, Metrics, Ms, Timer } from '#lib';
import { durationBuckets } from '#lib';

/** Unapplied messages kept per agent before those that no stop waits for are dropped. */
const messagesMax = 100;
/** Maximum delay of a stop. */
export const stopDelayMaxMs: Ms = 2_000;

/** The published changes of one network, which several agents have to apply. */
interface Publication {
  readonly stops: readonly DeferredStop[];
  /** Agents that have not applied it yet. */
  readonly waitingFor: Set<string>;
}

interface Message {
  readonly sequence: number;
  readonly publication: Publication;
}

interface DeferredStop {
  readonly taskId: string;
  readonly beganAtMs: Ms;
  readonly timer: Timer;
  /** Networks on which the change has not been published yet. */
  readonly unpublished: Set<string>;
  /** Publications that some agents have not applied yet. */
  pending: number;
}

export interface DeferredStopsOptions {
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** The stop may now be sent to the task's agent. */
  readonly release: (taskId: string) => void;
}

/**
 * Defers the stop of a task until no host routes traffic to it: until every agent of its networks has
 * applied the change or is considered lost, but for at most `stopDelayMaxMs`. Disconnected agents count too,
 * because their hosts keep routing as before.
 */
export class DeferredStops {
  readonly #options: DeferredStopsOptions;
  readonly #delays: Histogram;
  readonly #stops = new Map<string, DeferredStop>();
  /** By network: the stops whose change has not been published there. */
  readonly #unpublished = new Map<string, Set<DeferredStop>>();
  /** By agent: the messages it has not applied, in ascending order. */
  readonly #sent = new Map<string, Message[]>();
  /** By disconnected agent: the messages it has to apply when it reconnects. */
  readonly #missed = new Map<string, Message[]>();

  constructor(options: DeferredStopsOptions) {
    this.#options = options;
    this.#delays = options.metrics.histogram(
      'tessera_dispatcher_stop_hold_seconds',
      'Time for which task stops were deferred until no host routed traffic to the task.',
      durationBuckets,
      ['outcome'],
    );
    options.metrics.observedGauge(
      'tessera_dispatcher_stops_held',
      'Tasks whose stop is deferred until no host routes traffic to them.',
      () => this.#stops.size,
    );
  }

  has(taskId: string): boolean {
    return this.#stops.has(taskId);
  }

  /** Defers the stop of a task on these networks; the change will be published on all of them. */
  defer(taskId: string, networkIds: readonly string[]): void {
    if (this.#stops.has(taskId)) return;
    const { clock } = this.#options;
    const timer = clock.after(stopDelayMaxMs, () => {
      this.#end(stop, 'late');
      this.#options.release(taskId);
    });
    const stop: DeferredStop = {
      taskId,
      beganAtMs: clock.monotonic(),
      timer,
      unpublished: new Set(networkIds),
      pending: 0,
    };
    this.#stops.set(taskId, stop);
    for (const id of networkIds) {
      const stops = this.#unpublished.get(id);
      if (stops === undefined) this.#unpublished.set(id, new Set([stop]));
      else stops.add(stop);
    }
  }

  /** Whether a stop waits for the changes of the network to be published. */
  isUnpublished(networkId: string): boolean {
    return this.#unpublished.has(networkId);
  }

  /**
   * The changes of a network were published. `sequences`: the message's sequence number, by agent. `away`:
   * disconnected agents of the network, which get the changes when they reconnect.
   */
  published(
    networkId: string,
    sequences: ReadonlyMap<string, number>,
    away: readonly string[],
  ): void {
    const stops = [...(this.#unpublished.get(networkId) ?? [])];
    this.#unpublished.delete(networkId);
    if (stops.length === 0) return;
    const waitingFor = new Set([...sequences.keys(), ...away]);
    const publication: Publication = { stops, waitingFor };
    for (const stop of stops) {
      stop.unpublished.delete(networkId);
      stop.pending++;
    }
    for (const [agent, sequence] of sequences)
      this.#add(this.#sent, agent, { sequence, publication });
    for (const agent of away) this.#add(this.#missed, agent, { sequence: 0, publication });
    if (waitingFor.size === 0) this.#complete(publication);
  }

  /** The agent has applied all messages up to this sequence. */
  applied(agent: string, sequence: number): void {
    const sent = this.#sent.get(agent);
    while (sent?.[0] !== undefined && sent[0].sequence <= sequence)
      this.#appliedBy(agent, sent.shift()?.publication);
    if (sent?.length === 0) this.#sent.delete(agent);
  }

  /** The agent has disconnected, and may reconnect. */
  disconnected(agent: string): void {
    const sent = this.#sent.get(agent) ?? [];
    this.#sent.delete(agent);
    for (const message of sent) this.#add(this.#missed, agent, message);
  }

  /** The agent has reconnected: the message with this sequence covers everything it has missed. */
  reconnected(agent: string, sequence: number): void {
    const missed = this.#missed.get(agent) ?? [];
    this.#missed.delete(agent);
    for (const { publication } of missed) this.#add(this.#sent, agent, { sequence, publication });
  }

  /** The agent is lost: no stop waits for it any longer. */
  giveUp(agent: string): void {
    const all = [...(this.#sent.get(agent) ?? []), ...(this.#missed.get(agent) ?? [])];
    this.#sent.delete(agent);
    this.#missed.delete(agent);
    for (const { publication } of all) this.#appliedBy(agent, publication);
  }

  /** The task has exited, or should keep running. Returns whether its stop was deferred. */
  cancel(taskId: string): boolean {
    const stop = this.#stops.get(taskId);
    if (stop !== undefined) this.#end(stop, 'gone');
    return stop !== undefined;
  }

  clear(): void {
    for (const { timer } of this.#stops.values()) timer.cancel();
    this.#stops.clear();
    this.#unpublished.clear();
    this.#sent.clear();
    this.#missed.clear();
  }

  #appliedBy(agent: string, publication: Publication | undefined): void {
    if (publication?.waitingFor.delete(agent) === true && publication.waitingFor.size === 0)
      this.#complete(publication);
  }

  #add(lists: Map<string, Message[]>, agent: string, message: Message): void {
    const list = lists.get(agent) ?? [];
    const isLong = list.length >= messagesMax;
    const kept = isLong ? list.filter(({ publication }) => this.#isAwaited(publication)) : list;
    kept.push(message);
    lists.set(agent, kept);
  }

  #isAwaited({ stops }: Publication): boolean {
    return stops.some((stop) => this.#stops.get(stop.taskId) === stop);
  }

  #complete(publication: Publication): void {
    for (const stop of publication.stops) {
      stop.pending--;
      const isWaiting = stop.pending > 0 || stop.unpublished.size > 0;
      if (isWaiting || this.#stops.get(stop.taskId) !== stop) continue;
      this.#end(stop, 'applied');
      this.#options.release(stop.taskId);
    }
  }

  #end(stop: DeferredStop, outcome: 'applied' | 'late' | 'gone'): void {
    stop.timer.cancel();
    this.#stops.delete(stop.taskId);
    for (const id of stop.unpublished) {
      const stops = this.#unpublished.get(id);
      stops?.delete(stop);
      if (stops?.size === 0) this.#unpublished.delete(id);
    }
    this.#delays.observe((this.#options.clock.monotonic() - stop.beganAtMs) / 1000, { outcome });
  }
}
