import type { Clock, Counter, Deferred, Histogram, Logger, Metrics, Ms, Random, Timer } from '#lib';
import { backoffMs, ClusterError, deferred, durationBuckets, messageOf, withDeadline } from '#lib';
import type { NetworkAddress, PortConfig } from '#proto';
import type { OnTableWritten } from '../../host/problems/rejected-tables.ts';
import type { NetworkConsumer, ViewSource } from '../view/consumer.ts';
import { serviceKey } from '../view/view.ts';
import type { NetworkView, ViewChanges } from '../view/view.ts';
import type { ReleasedBatch } from './released-addresses.ts';
import { bareAddresses } from './addresses.ts';
import { elementDifferences } from './differences.ts';
import { isIntact } from './intact.ts';
import type { FlowKind, LoadBalancerHost, TableListing } from './load-balancer-host.ts';
import { LoadBalancerRules } from './load-balancer-rules.ts';
import { PortConflicts } from './port-conflicts.ts';
import { portName } from './published-port.ts';
import { loadBalancerTable } from './structure.ts';
import type { TableChange } from './table-contents.ts';

export interface LoadBalancerOptions {
  readonly nodeId: string;
  readonly host: LoadBalancerHost;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
  readonly onTableWritten?: OnTableWritten;
}

/** Minimum time between the start of two batches; the first change after an idle period is written immediately. */
const batchPauseMs: Ms = 50;
/** How long the table of a previous run is left unchanged while waiting for the managers. */
const adoptWaitMs: Ms = 10_000;
/**
 * How long the old routing stays in place while links to new tasks are being set up; shorter than the managers' delay
 * before stopping old tasks. A client whose link is late retransmits after a second; one routed to a stopped task is
 * refused.
 */
const pathsWaitMs: Ms = 1_000;
/**
 * How long TCP connections to a removed task are kept. If its node was merely declared down, the task may still be
 * running and finish its response; clients of a dead task get a reset on their first retransmission after this time.
 * TCP retransmits about 3, 6.5 and 14 s after the last reply, and a lost node is DOWN after 3 s, so this value catches
 * the retransmission at 6.5 s.
 */
const drainMs: Ms = 2_500;
/** How long a task waits for its rules before it reports why and retries. */
const rulesWaitMs: Ms = 10_000;
const verifyEveryMs: Ms = 5 * 60_000;
const checkPortsEveryMs: Ms = 30_000;
const retry = { baseMs: 200, maxMs: 10_000, jitter: 0.3 } as const;

/**
 * Keeps the load balancer's table in the kernel in sync with the network state: batches changes, repairs the table when
 * others have modified it, and adopts the table of a previous run. Connections survive a restart of this process.
 */
export class LoadBalancer implements NetworkConsumer {
  readonly name = 'load balancer';
  readonly #options: LoadBalancerOptions;
  readonly #rules: LoadBalancerRules;
  readonly #ports: PortConflicts;
  readonly #batches: Counter;
  readonly #elements: Counter;
  readonly #repairs: Counter;
  readonly #seconds: Histogram;
  /** State in the kernel: not read yet, no table, or as last written. */
  #table: 'unknown' | 'absent' | 'current' = 'unknown';
  /** Chains as listed by nft, once they were read back. */
  #chains: ReadonlyMap<string, string> = new Map();
  #waiting: Deferred<void>[] = [];
  /** Whether the managers have sent the network state; until then it comes from the previous run. */
  #hasManagerState = false;
  /** When the state saved by a previous run was applied. */
  #restoredAtMs: Ms | undefined;
  /** Settles once the links to the tasks in the managers' first message are set up. */
  #pathsReady: Promise<unknown> = Promise.resolve();
  #isHolding = false;
  #isBusy = false;
  #isClosed = false;
  #timer: Timer | undefined;
  readonly #checks = new Map<Ms, Timer>();
  readonly #drainTimers = new Set<Timer>();
  /** Addresses whose connections are deleted next. Happens between two writes, so that none of them gets new traffic. */
  readonly #drainedBatches: ReleasedBatch[] = [];
  #lastStartMs = Number.NEGATIVE_INFINITY;
  #failures = 0;
  #writes = 0;
  /** Of the last write; empty = it succeeded. */
  #lastError = '';
  /** Resolves once all changes so far are in the kernel. */
  #written: Promise<void> = Promise.resolve();
  #view: NetworkView | undefined;

  constructor(options: LoadBalancerOptions) {
    const { metrics, host, log } = options;
    this.#options = options;
    this.#rules = new LoadBalancerRules(options.nodeId);
    this.#ports = new PortConflicts(host, this.#rules, log);
    const counter = (name: string, help: string): Counter =>
      metrics.counter(`tessera_mesh_${name}`, help);
    this.#batches = counter('batches_total', 'Batches of changes to the load balancer rules.');
    this.#elements = counter(
      'element_changes_total',
      'Elements added to and deleted from the load balancer rules.',
    );
    this.#repairs = counter(
      'repairs_total',
      'Repairs of load balancer rules that had been modified.',
    );
    this.#seconds = metrics.histogram(
      'tessera_mesh_batch_seconds',
      'Duration of a batch of changes to the load balancer rules.',
      durationBuckets,
    );
    metrics.observedGauge(
      'tessera_mesh_elements',
      'Elements in the load balancer rules: virtual addresses, published ports and their tasks.',
      () => this.#rules.contents.elementCount,
    );
    metrics.observedGauge(
      'tessera_mesh_port_clashes',
      'Published ports that a process of this host also listens on.',
      () => this.conflicts.blocked.size + this.conflicts.shadowed.size,
    );
    this.#checkLater(verifyEveryMs, () => this.verify());
    this.#checkLater(checkPortsEveryMs, () => this.checkPorts());
  }

  /** Resolves once the change is in the kernel; failed writes are retried until they succeed. */
  async apply(
    view: NetworkView,
    changes: ViewChanges,
    source: ViewSource = 'managers',
    before?: Promise<unknown>,
  ): Promise<void> {
    this.#view = view;
    this.#rules.apply(changes);
    if (before !== undefined) {
      const { clock, log } = this.#options;
      this.#pathsReady = withDeadline(
        clock,
        pathsWaitMs,
        'setting up links to tasks',
        before,
      ).catch((error: unknown) => {
        const err = messageOf(error);
        log.warn('routing traffic to tasks whose links may not be ready', { err });
      });
    }
    if (source === 'managers') this.#hasManagerState = true;
    else this.#restoredAtMs = this.#options.clock.monotonic();
    await this.#flush();
  }

  reroute(changes: ViewChanges): void {
    this.#rules.apply(changes);
    void this.#flush();
  }

  /**
   * Publishes ports of a task on this node only (mode=host), replacing its previous ones; an empty list unpublishes them.
   * `addresses`: on the network that holds the task's default route.
   */
  async setHostPorts(
    taskId: string,
    addresses: readonly string[],
    ports: readonly PortConfig[],
  ): Promise<void> {
    this.#rules.setHostPorts(taskId, addresses, ports);
    await this.#flush();
  }

  /**
   * Resolves once the kernel has the rules for a task with these addresses: it must not start without them. After ten
   * seconds UNAVAILABLE, with the reason.
   */
  async waitForRules(addresses: readonly NetworkAddress[], signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const over = deferred<false>();
    const end = (): void => over.resolve(false);
    const timer = this.#options.clock.after(rulesWaitMs, end);
    signal.addEventListener('abort', end);
    const isInTime = (write: Promise<void>) => Promise.race([over.promise, write.then(() => true)]);
    let isWritten = true;
    // A task's assignment may arrive before its address does.
    while (
      isWritten &&
      !(addresses.every((one) => this.#isGuarded(one)) && this.#hasPolicies(addresses))
    )
      isWritten = await isInTime(this.#flush());
    isWritten &&= await isInTime(this.#written);
    timer.cancel();
    signal.removeEventListener('abort', end);
    signal.throwIfAborted();
    if (isWritten) return;
    const reason = this.#lastError === '' ? 'they are being written' : this.#lastError;
    throw new ClusterError(
      'UNAVAILABLE',
      `the network rules are not loaded on this node: ${reason}`,
    );
  }

  /** A task with a network policy needs rules for all of its addresses, also for that on the ingress network. */
  #hasPolicies(addresses: readonly NetworkAddress[]): boolean {
    const view = this.#view;
    const isInNamespace = addresses.some(
      (one) => view?.networks.get(one.networkId)?.spec?.namespace,
    );
    if (view === undefined || !isInNamespace) return true;
    const services = addresses.map(({ networkId, address }) => {
      const own = view.endpoints
        .values()
        .find((one) => one.networkId === networkId && one.address === address);
      return own && view.services.get(serviceKey(networkId, own.serviceId));
    });
    return !services.includes(undefined) || services.every((one) => !one?.networkPolicies.length);
  }

  /** False for an address that has no rules yet, if its network or its service is isolated, or may turn out to be. */
  #isGuarded({ networkId, address }: NetworkAddress): boolean {
    const view = this.#view;
    const spec = view?.networks.get(networkId)?.spec;
    if (view === undefined || spec === undefined) return true;
    if (!spec.isIsolated) {
      if (spec.namespace === '') return true;
      const own = view.endpoints
        .values()
        .find((one) => one.networkId === networkId && one.address === address);
      if (own === undefined) return false;
      if (view.services.get(serviceKey(networkId, own.serviceId))?.isIsolated !== true) return true;
    }
    const guarded = this.#rules.contents.elements.get('guarded4');
    return bareAddresses(address, '').every((one) => guarded?.has(one.address) === true);
  }

  isIngressPort(port: PortConfig): boolean {
    return this.#rules.publishedPorts().some((one) => portName(one) === portName(port));
  }

  /** See `PortConflicts.conflicts`. */
  get conflicts(): PortConflicts['conflicts'] {
    return this.#ports.conflicts;
  }

  /** Checks for port conflicts now; runs every 30 s anyway. */
  async checkPorts(): Promise<void> {
    if (await this.#ports.check()) await this.#flush();
  }

  get publishedCount(): number {
    return this.#rules.publishedPorts().length;
  }

  /** Virtual addresses, published ports and their tasks. */
  get elementCount(): number {
    return this.#rules.contents.elementCount;
  }

  /**
   * Differences between the desired table and the one in the kernel, which is read but not changed; empty while a write is
   * in progress. RUNTIME_ERROR when it cannot be read.
   */
  async differences(): Promise<readonly string[]> {
    const writes = this.#writes;
    if (this.#table !== 'current') return [];
    const listing = await this.#options.host.list();
    if (writes !== this.#writes || this.#isBusy || this.#waiting.length > 0) return [];
    if (listing === undefined) return [`table inet ${loadBalancerTable}: missing`];
    const elements = elementDifferences(this.#rules.contents.elements, listing.elements);
    return isIntact(listing, this.#chains) ? elements : ['chains: changed', ...elements];
  }

  /** The rules stay in the kernel. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const timer of [...this.#checks.values(), ...this.#drainTimers]) timer.cancel();
  }

  async #flush(): Promise<void> {
    const waiter = deferred<void>();
    this.#waiting.push(waiter);
    this.#written = waiter.promise;
    if (this.#isHolding) {
      // The managers' message that the held table was waiting for.
      this.#timer?.cancel();
      this.#timer = undefined;
    }
    this.#runSoon(0);
    await waiter.promise;
  }

  #runSoon(delayMs: Ms): void {
    if (this.#isBusy || this.#isClosed || this.#timer !== undefined) return;
    const { clock } = this.#options;
    const pauseMs = this.#lastStartMs + batchPauseMs - clock.monotonic();
    this.#timer = clock.after(Math.max(0, delayMs, pauseMs), () => {
      this.#timer = undefined;
      void this.#run();
    });
  }

  async #run(): Promise<void> {
    const { clock, random, log } = this.#options;
    this.#isBusy = true;
    this.#isHolding = false;
    this.#lastStartMs = clock.monotonic();
    const waiting = this.#waiting;
    this.#waiting = [];
    let retryMs: Ms | undefined;
    try {
      await this.#pathsReady;
      retryMs = await this.#write();
      this.#failures = 0;
      this.#lastError = '';
    } catch (error) {
      // The next attempt reads the table back and changes only what differs.
      this.#table = 'unknown';
      retryMs = this.#failures === 0 ? 0 : backoffMs(retry, this.#failures, random);
      this.#failures++;
      this.#lastError = messageOf(error);
      log.warn('writing load balancer rules failed, will retry', { err: this.#lastError });
    }
    this.#options.onTableWritten?.(this.#lastError);
    if (retryMs === undefined) for (const waiter of waiting) waiter.resolve();
    else this.#waiting.unshift(...waiting);
    this.#isBusy = false;
    if (this.#waiting.length > 0 || this.#drainedBatches.length > 0) this.#runSoon(retryMs ?? 0);
  }

  /** Writes one batch; resolves to a delay when it must not be written yet. */
  async #write(): Promise<Ms | undefined> {
    const { clock, host } = this.#options;
    const { contents } = this.#rules;
    const startedMs = clock.monotonic();
    const listing = this.#table === 'unknown' ? await host.list() : undefined;
    if (this.#table === 'unknown' && listing === undefined) this.#table = 'absent';
    const holdMs = listing === undefined ? 0 : this.#holdMs();
    if (holdMs > 0) {
      this.#isHolding = true;
      return holdMs;
    }
    await this.#ports.admit(listing?.elements);
    const { steps, elementCount } = this.#change(listing);
    for (const step of steps) await host.apply(step);
    if (contents.isEmpty && this.#table !== 'absent')
      await host.apply(`delete table inet ${loadBalancerTable}\n`);
    this.#table = contents.isEmpty ? 'absent' : 'current';
    this.#writes++;
    this.#batches.inc();
    this.#elements.inc(undefined, elementCount);
    this.#seconds.observe((clock.monotonic() - startedMs) / 1_000);
    await this.#deleteOldFlows();
    return undefined;
  }

  /** Deletes conntrack entries that this batch made stale. */
  async #deleteOldFlows(): Promise<void> {
    const { host, log } = this.#options;
    const { releasedAddresses } = this.#rules;
    const batch = releasedAddresses.take();
    if (batch.length > 0) {
      this.#startDrain(batch);
      await this.#deleteFlows(batch, 'datagrams');
    }
    for (const drainedBatch of this.#drainedBatches.splice(0)) {
      await this.#deleteFlows(drainedBatch, 'connections');
      releasedAddresses.end(drainedBatch);
    }
    const opened = this.#rules.takeNewUdpPorts();
    if (opened.length > 0)
      await host.deleteStaleUdpFlows(opened).catch((error: unknown) => {
        const err = messageOf(error);
        log.warn('deleting stale UDP flows failed', { err });
      });
  }

  #startDrain(batch: ReleasedBatch): void {
    if (this.#isClosed) return;
    const timer = this.#options.clock.after(drainMs, () => {
      this.#drainTimers.delete(timer);
      this.#drainedBatches.push(batch);
      this.#runSoon(0);
    });
    this.#drainTimers.add(timer);
  }

  async #deleteFlows(batch: ReleasedBatch, flows: FlowKind): Promise<void> {
    const { host, log } = this.#options;
    const isUnassigned = (address: string): boolean =>
      this.#rules.releasedAddresses.isUnassigned(batch, address);
    const left = batch.filter(isUnassigned);
    if (left.length === 0) return;
    await host.deleteFlows(left, flows, isUnassigned).catch((error: unknown) => {
      const err = messageOf(error);
      log.warn('deleting flows of removed tasks failed', { flows, err });
    });
  }

  /**
   * How long the table of a previous run stays unchanged: the state that run saved may be older than its table.
   */
  #holdMs(): Ms {
    if (this.#hasManagerState) return 0;
    if (this.#restoredAtMs === undefined) return adoptWaitMs;
    return Math.max(0, this.#restoredAtMs + adoptWaitMs - this.#options.clock.monotonic());
  }

  #change(listing: TableListing | undefined): TableChange {
    const { contents } = this.#rules;
    const { log } = this.#options;
    if (this.#table === 'current') return contents.take();
    if (listing === undefined) {
      this.#chains = new Map();
      return contents.isEmpty ? contents.take() : contents.takeAll();
    }
    if (!isIntact(listing, this.#chains)) {
      this.#repairs.inc();
      this.#chains = new Map();
      log.warn('load balancer rules were modified, recreating them', {
        table: loadBalancerTable,
      });
      return contents.takeAll();
    }
    const difference = contents.takeDifference(listing);
    const { elementCount } = difference;
    if (elementCount > 0) this.#repairs.inc();
    log.info('adopted existing load balancer rules', { table: loadBalancerTable, elementCount });
    return difference;
  }

  /** Reads the table back and repairs it if needed; runs every 5 min anyway. */
  async verify(): Promise<void> {
    const { host, log } = this.#options;
    const writes = this.#writes;
    if (this.#table !== 'current') return;
    const listing = await host.list();
    // Changes made in the meantime are checked next time.
    if (writes !== this.#writes || this.#isBusy || this.#waiting.length > 0) return;
    const isSame = listing !== undefined && isIntact(listing, this.#chains);
    if (isSame && this.#rules.contents.matches(listing)) {
      this.#chains = listing.chains;
      return;
    }
    log.warn('load balancer rules were modified by another program, repairing', {
      table: loadBalancerTable,
    });
    this.#table = 'unknown';
    await this.#flush();
  }

  #checkLater(everyMs: Ms, check: () => Promise<void>): void {
    const { clock, log } = this.#options;
    const again = (): void => {
      if (this.#isClosed) return;
      this.#checks.set(everyMs, clock.after(everyMs, run));
    };
    const run = (): void => {
      void check()
        .catch((error: unknown) =>
          log.warn('load balancer check failed', { err: messageOf(error) }),
        )
        .finally(again);
    };
    again();
  }
}
