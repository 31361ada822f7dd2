/** The leader's loop that keeps the records of routes. Owns the status of zones. Each zone has its own pace. */
import { AssertionError, backoffMs, messageOf } from '#lib';
import type { Counter, Ms } from '#lib';
import { DnsEntry, DnsEntryState, DnsZoneStatus } from '#proto';
import type { DnsZone } from '#proto';
import { printable } from '../../base/agent-requests/printable.ts';
import { ProviderError } from '../../base/hooks/hook.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import type { StoreEvent, Subscription } from '../../store/types.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { claimedNames, intentOf, routedNames } from './intent.ts';
import type { Intent } from './intent.ts';
import type { OpenZone } from './provider.ts';
import { listedNames, readPlans, refusedName, writePlans } from './sync.ts';
import { isPaused, nameOf } from './zones.ts';

/** Changes at the provider are noticed this late at most. */
const periodMs: Ms = 300_000;
/** Between two attempts, which keeps a busy cluster below the rate limits of providers. */
const restMs: Ms = 2_000;
const retry = { baseMs: 5_000, maxMs: 120_000, jitter: 0.2 };

export interface DnsLoopOptions extends LoopDependencies {
  readonly open: OpenZone;
}

/** What this leader knows about a zone. The times are monotonic. */
interface Pace {
  running?: Promise<void> | undefined;
  /** What the last attempt was based on. */
  settings?: string;
  intent?: Intent;
  failureCount: number;
  notBeforeMs: Ms;
  /** A new intent does not wait for it, unless the whole attempt has failed. */
  retryAtMs: Ms;
  isBroken?: boolean;
  readAllAtMs: Ms;
}

function isRelevant(event: StoreEvent): boolean {
  if (event.table !== 'service')
    return ['cluster', 'node', 'secret', 'floatingAddress'].includes(event.table);
  return [event.object, event.old].some((one) => (one?.spec?.routes.length ?? 0) > 0);
}

export class DnsLoop implements LeaderLoop {
  readonly #options: DnsLoopOptions;
  readonly #loop: ReconcileLoop;
  readonly #abort = new AbortController();
  readonly #paces = new Map<string, Pace>();
  readonly #attempts: Counter;
  readonly #changes: Counter;
  #watch: Subscription | undefined;

  constructor(options: DnsLoopOptions) {
    const { store, metrics } = options;
    this.#options = { ...options, log: options.log.child({ loop: 'dns' }) };
    this.#loop = new ReconcileLoop({
      ...this.#options,
      name: 'dns',
      pass: () => Promise.resolve(this.#pass()),
      onFailure: () => undefined,
      catchUp: (signal) => store.readBarrier(signal),
    });
    this.#attempts = metrics.counter(
      'tessera_dns_syncs_total',
      'Attempts to bring a DNS zone up to date, by result: ok or failed.',
      ['zone', 'result'],
    );
    this.#changes = metrics.counter(
      'tessera_dns_record_changes_total',
      'Records that were added to a DNS zone or removed from it.',
      ['zone'],
    );
    metrics.observedGauges(
      'tessera_dns_names',
      'Names of routes in a DNS zone, by state. On the leader.',
      ['zone', 'state'],
      () =>
        (this.#abort.signal.aborted ? [] : this.#zones()).flatMap((zone) =>
          Object.entries(DnsEntryState).map(([label, state]) => [
            { zone: nameOf(zone), state: label.toLowerCase() },
            zone.status?.names.filter((one) => one.state === state).length ?? 0,
          ]),
        ),
    );
  }

  start(): void {
    this.#watch = this.#options.store.watch(({ events }) => {
      const isUsed = this.#paces.size > 0;
      if (events.some((one) => one.table === 'dnsZone' || (isUsed && isRelevant(one))))
        this.#loop.trigger();
    });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    this.#abort.abort();
    await this.#loop.stop();
    for (const { running } of this.#paces.values()) await running;
  }

  #zones(): readonly DnsZone[] {
    return this.#options.store.view((tx) => [...tx.list('dnsZone')]);
  }

  #pass(): Ms {
    const { store, clock } = this.#options;
    const startedMs = clock.monotonic();
    const tx = store.readSnapshot();
    for (const [id, { running }] of this.#paces)
      if (running === undefined && tx.get('dnsZone', id) === undefined) this.#paces.delete(id);
    if (tx.count('dnsZone') === 0) return 0;
    const routed = routedNames(tx);
    for (const zone of tx.list('dnsZone')) {
      const fresh = { failureCount: 0, notBeforeMs: 0, retryAtMs: Infinity, readAllAtMs: 0 };
      const pace = this.#paces.getOrInsert(zone.id, fresh);
      if (pace.running !== undefined || isPaused(tx, zone)) continue;
      const { intent, recheckAtMs } = intentOf(tx, zone, clock.now(), routed);
      const settings = `${zone.generation} ${tx.byName('secret', intent.spec.secret)?.id}`;
      if (settings !== pace.settings) Object.assign(pace, { failureCount: 0, readAllAtMs: 0 });
      const isNew =
        pace.isBroken !== true && JSON.stringify(intent) !== JSON.stringify(pace.intent);
      const dueMs = isNew ? 0 : Math.min(pace.retryAtMs, pace.readAllAtMs);
      const waitMs = Math.ceil(Math.max(dueMs, pace.notBeforeMs) - startedMs);
      this.#loop.triggerAt(Math.min(recheckAtMs, waitMs > 0 ? clock.now() + waitMs : Infinity));
      if (waitMs > 0) continue;
      Object.assign(pace, { settings, intent });
      pace.running = this.#attempt(zone, intent, pace).finally(() => {
        pace.running = undefined;
        this.#loop.trigger();
      });
    }
    return clock.monotonic() - startedMs;
  }

  async #attempt(zone: DnsZone, intent: Intent, pace: Pace): Promise<void> {
    const { clock, log, random } = this.#options;
    const names = new Map(claimedNames(zone).map((one) => [one.name, one]));
    const readsAll = pace.isBroken === true || pace.readAllAtMs <= clock.monotonic();
    let [error, waitMs] = ['', restMs];
    try {
      await this.#sync({ zone, intent, names, readsAll });
    } catch (cause) {
      if (cause instanceof AssertionError) throw cause;
      if (this.#abort.signal.aborted) return;
      error = printable(messageOf(cause));
      if (cause instanceof ProviderError) waitMs = Math.max(waitMs, cause.retryAfterMs);
      if (error !== zone.status?.error)
        log.warn('cannot update a DNS zone, retrying', { zone: nameOf(zone), reason: error });
    }
    const status = { generation: zone.generation, error };
    const isStored = await this.#store(zone, intent, names, status).then(
      () => true,
      () => false,
    );
    pace.isBroken = error !== '' || !isStored;
    const hasFailed =
      pace.isBroken || [...names.values()].some(({ state }) => state === DnsEntryState.FAILING);
    this.#attempts.inc({ zone: nameOf(zone), result: hasFailed ? 'failed' : 'ok' });
    const nowMs = clock.monotonic();
    pace.notBeforeMs = nowMs + waitMs;
    pace.retryAtMs = hasFailed ? nowMs + backoffMs(retry, pace.failureCount, random) : Infinity;
    pace.failureCount = hasFailed ? pace.failureCount + 1 : 0;
    if (readsAll) pace.readAllAtMs = nowMs + periodMs;
  }

  /** Keeps `names` up to date as it goes. */
  async #sync(work: {
    readonly zone: DnsZone;
    readonly intent: Intent;
    readonly names: Map<string, DnsEntry>;
    readonly readsAll: boolean;
  }): Promise<void> {
    const { zone, intent, names, readsAll } = work;
    const { store, log, open } = this.#options;
    const { signal } = this.#abort;
    const wanted = new Set(intent.wanted);
    for (const name of wanted) names.getOrInsert(name, DnsEntry.create({ name }));
    await this.#store(zone, intent, names);
    const isSettled = ({ name, state, addresses }: DnsEntry): boolean =>
      wanted.has(name) && state === DnsEntryState.PUBLISHED && isSame(addresses, intent.targets);
    const due = [...names.values()].filter((one) => readsAll || !isSettled(one));
    if (due.length === 0 && !readsAll) return;
    const client = await open(store.readSnapshot(), intent.spec, signal);
    const plans = await readPlans(
      client,
      intent,
      due.map(({ name }) => name),
    );
    // Reading may have taken long: a deposed leader writes nothing, and nobody writes for a zone that has changed.
    await store.readBarrier(signal);
    if (store.view((tx) => tx.get('dnsZone', zone.id))?.generation !== zone.generation) return;
    await writePlans(client, plans, ({ name, status, add, remove }, refusal) => {
      const next =
        refusal === undefined ? status : refusedName(name, printable(refusal), names.get(name));
      if (next === undefined) names.delete(name);
      else names.set(name, next);
      if (refusal !== undefined || add.length + remove.length === 0) return;
      this.#changes.inc({ zone: nameOf(zone) }, add.length + remove.length);
      log.info('DNS records changed', { name, addresses: next?.addresses.join(' ') ?? '' });
    });
  }

  /** `outcome`: the attempt has ended. */
  async #store(
    { id }: DnsZone,
    intent: Intent,
    claimed: ReadonlyMap<string, DnsEntry>,
    outcome?: Pick<DnsZoneStatus, 'generation' | 'error'>,
  ): Promise<void> {
    const names = listedNames([...claimed.values()], intent);
    await this.#options.store.update((tx) => {
      const zone = tx.get('dnsZone', id);
      if (zone === undefined) return;
      const { targets } = intent;
      const status = DnsZoneStatus.create({ ...zone.status, ...outcome, targets, names });
      const isEmptied = claimed.size === 0 && outcome?.generation === zone.generation;
      if (zone.isRemoving && isEmptied) tx.remove('dnsZone', id);
      else if (!isSame(status, zone.status)) tx.update('dnsZone', { ...zone, status });
    });
  }
}
