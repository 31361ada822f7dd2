/**
 * Keeps connections away from dead tasks while the node has no managers: it then asks every node with tasks on its networks
 * which of them are alive, itself included. While it has managers it only answers such questions.
 */
import { CoalescingTimer } from '#lib';
import type { Clock, Logger, Metrics, Ms, Timer } from '#lib';
import type { Endpoint, LiveTasks, NetworkHost } from '#proto';
import { bareAddress } from '../load-balancer/addresses.ts';
import { isOverlay } from '../overlay/network-plan.ts';
import { hostKey } from '../view/view.ts';
import type { Change, NetworkView, ViewChanges } from '../view/view.ts';
import { correctedChanges, correctionsOf } from './corrections.ts';
import type { Finding } from './corrections.ts';
import type { PeerLink } from './peer-link.ts';

/** Between two questions to a node; longer in large clusters, for at most 100 questions a second. */
const pauseMinMs: Ms = 1_000;
const pausePerPeerMs: Ms = 10;
/** Unanswered questions in a row after which a node counts as dead. */
const silencesMax = 2;
/** Findings within this time are applied together. */
const correctSoonMs: Ms = 20;
/** Managers that have just returned do not know of dead tasks and nodes yet: corrections last until they do, or this long. */
const handOverMs: Ms = 60_000;

export interface TaskChecksOptions {
  readonly nodeId: string;
  /** Undefined on a simulated host. */
  readonly peerLink?: PeerLink | undefined;
  readonly ownTasks: () => LiveTasks;
  /** See `Session.aloneAtMs`. */
  readonly aloneAtMs: () => Ms;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

interface Peer {
  /** The networks on which it has tasks. After a silence the next one is tried. */
  readonly networkIds: readonly string[];
  turn: number;
  silences: number;
  /** Its latest answer. */
  live?: LiveTasks;
  timer?: Timer;
}

const addressOf = (host: NetworkHost | undefined): string | undefined =>
  bareAddress(host?.addresses?.address ?? '')?.address;

export class TaskChecks {
  readonly #options: TaskChecksOptions;
  readonly #view: NetworkView;
  readonly #peers = new Map<string, Peer>();
  readonly #soon: CoalescingTimer;
  /** By `endpointKey`: what the consumers have instead of the managers' endpoints. */
  #corrections: ReadonlyMap<string, Endpoint> = new Map();
  #phase: 'idle' | 'alone' | 'handing over' = 'idle';
  #beginTimer: Timer | undefined;
  #handOverTimer: Timer | undefined;
  /** False until the agent knows the state of its containers. */
  #isAnswering = false;

  /** `onChanges`: for changes that no message of the managers has caused. */
  constructor(
    options: TaskChecksOptions,
    view: NetworkView,
    onChanges: (changes: readonly Change<Endpoint>[]) => void,
  ) {
    this.#options = options;
    this.#view = view;
    this.#soon = new CoalescingTimer(options.clock, () => {
      const changes = this.#correct([]);
      if (changes.length > 0) onChanges(changes);
    });
    options.metrics.observedGauge(
      'tessera_agent_network_endpoints_avoided',
      'Tasks on the networks of this node that it avoids by its own checks, for lack of managers.',
      () => [...this.#corrections.values()].filter(({ isServing }) => !isServing).length,
    );
  }

  /** The agent has started, or has lost its session. */
  withoutSession(): void {
    const { clock, aloneAtMs } = this.#options;
    if (!this.#isAnswering) {
      this.#isAnswering = true;
      this.#listen();
    }
    this.#beginTimer?.cancel();
    if (aloneAtMs() === Infinity) return;
    this.#beginTimer = clock.after(Math.max(0, aloneAtMs() - clock.monotonic()), () => {
      if (aloneAtMs() < Infinity) this.#begin();
    });
  }

  /** The status of one of this node's tasks has changed. */
  ownTaskChanged(): void {
    if (this.#phase !== 'idle') this.#soon.fireWithin(correctSoonMs);
  }

  /** Call this for every change of the view; returns it with the corrections. */
  take(changes: ViewChanges): ViewChanges {
    const { nodeId, clock } = this.#options;
    if (changes.hosts.some(({ old, now }) => (now ?? old)?.nodeId === nodeId)) this.#listen();
    if (this.#phase === 'idle' && this.#corrections.size === 0) return changes;
    if (this.#phase === 'alone') {
      this.#phase = 'handing over';
      this.#handOverTimer = clock.after(handOverMs, () => {
        this.#endChecks();
        this.#soon.fireWithin(0);
      });
    }
    return { ...changes, endpoints: this.#correct(changes.endpoints) };
  }

  stop(): void {
    this.#isAnswering = false;
    this.#listen();
    this.#beginTimer?.cancel();
    this.#soon.cancel();
    this.#endChecks();
  }

  #listen(): void {
    const { nodeId, peerLink, ownTasks } = this.#options;
    const { networks, hosts } = this.#view;
    const joined = this.#isAnswering ? [...networks.values()].filter(isOverlay) : [];
    const own = joined.flatMap(({ id }) => addressOf(hosts.get(hostKey(id, nodeId))) ?? []);
    peerLink?.listen(new Set(own), (source) =>
      hosts.values().some((host) => addressOf(host) === source) ? ownTasks() : undefined,
    );
  }

  #begin(): void {
    const { nodeId, log } = this.#options;
    if (this.#phase !== 'alone') log.info('no managers: checking tasks directly');
    this.#phase = 'alone';
    this.#handOverTimer?.cancel();
    const started = this.#view.endpoints.values().filter((one) => one.isStarted || one.isServing);
    for (const [id, endpoints] of Map.groupBy(started, (one) => one.nodeId)) {
      if (id === nodeId || this.#peers.has(id)) continue;
      const networkIds = [...new Set(endpoints.map(({ networkId }) => networkId))];
      this.#peers.set(id, { networkIds, turn: 0, silences: 0 });
    }
    for (const [id, peer] of this.#peers) if (peer.timer === undefined) this.#askIn(0, id, peer);
    this.#soon.fireWithin(0);
  }

  #askIn(delayMs: Ms, id: string, peer: Peer): void {
    peer.timer = this.#options.clock.after(delayMs, () => void this.#ask(id, peer));
  }

  async #ask(id: string, peer: Peer): Promise<void> {
    const { nodeId, peerLink } = this.#options;
    if (peerLink === undefined) return;
    const networkId = peer.networkIds[peer.turn % peer.networkIds.length] ?? '';
    const [from, to] = [nodeId, id].map((one) =>
      addressOf(this.#view.hosts.get(hostKey(networkId, one))),
    );
    const answer = from && to ? await peerLink.ask(from, to) : 'unknown';
    if (this.#peers.get(id) !== peer) return;
    const before = JSON.stringify(findingOf(peer));
    peer.silences = answer === 'silent' ? peer.silences + 1 : 0;
    if (typeof answer === 'string') peer.turn++;
    else if (answer.nodeId === id) peer.live = answer;
    if (JSON.stringify(findingOf(peer)) !== before) this.#soon.fireWithin(correctSoonMs);
    const pauseMs = Math.max(pauseMinMs, this.#peers.size * pausePerPeerMs);
    this.#askIn(peer.silences === 1 ? 0 : pauseMs, id, peer);
  }

  #correct(changes: readonly Change<Endpoint>[]): readonly Change<Endpoint>[] {
    const before = this.#corrections;
    const { endpoints } = this.#view;
    const found = [...correctionsOf(endpoints, this.#findings())];
    // The managers decide which tasks get connections, and a finding may be older than their message.
    const isKept = ([key, { isServing }]: readonly [string, Endpoint]): boolean =>
      before.has(key) && !isServing && endpoints.get(key)?.isServing === true;
    this.#corrections = new Map(this.#phase === 'alone' ? found : found.filter(isKept));
    if (this.#phase === 'handing over') {
      const needed = new Set(this.#corrections.values().map(({ nodeId }) => nodeId));
      for (const id of this.#peers.keys()) if (!needed.has(id)) this.#dropPeer(id);
      if (needed.size === 0) this.#endChecks();
    }
    return correctedChanges(endpoints, changes, before, this.#corrections);
  }

  #findings(): ReadonlyMap<string, Finding> {
    const findings = new Map<string, Finding>();
    if (this.#phase !== 'idle') findings.set(this.#options.nodeId, this.#options.ownTasks());
    for (const [id, peer] of this.#peers) {
      const finding = findingOf(peer);
      if (finding !== undefined) findings.set(id, finding);
    }
    return findings;
  }

  #endChecks(): void {
    this.#phase = 'idle';
    this.#handOverTimer?.cancel();
    for (const id of this.#peers.keys()) this.#dropPeer(id);
  }

  #dropPeer(id: string): void {
    this.#peers.get(id)?.timer?.cancel();
    this.#peers.delete(id);
  }
}

const findingOf = ({ silences, live }: Peer): Finding | undefined =>
  silences >= silencesMax ? 'silent' : live;
