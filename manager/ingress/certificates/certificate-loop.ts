/** The leader's loop that gives every HTTPS route a certificate. Owns the tables `certificate` and `issuer`. */
import { assert } from '#lib';
import type { Ms } from '#lib';
import type { Certificate, IssuedCertificate } from '#proto';
import type { LeaderLoop } from '../../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import { clusterOf } from '../../base/objects/refs.ts';
import type { ReadTransaction, StoreEvent, Subscription } from '../../store/types.ts';
import { Orders } from './acme/orders.ts';
import { isInPrivateDomain } from '#spec/service/private-domains';
import { acmeOf, rootIds, wantedNames } from './names.ts';
import type { WantedName } from './names.ts';
import { clusterIssueAtMs, planRecord, surplusOf } from './plan.ts';
import type { CertificateOptions, CertificatePort } from './port.ts';
import { CertificateReport } from './report.ts';

/** A change may take a few milliseconds for keys and signatures. */
const changesPerPass = 25;
/** Expiry and renewal are noticed this late at most. */
const periodMs: Ms = 60_000;

interface Change {
  readonly host: string;
  readonly current: Certificate | undefined;
  readonly next: Certificate | undefined;
}

function ownCertificate(
  port: CertificatePort,
  tx: ReadTransaction,
  host: string,
  { secret: name }: WantedName,
  nowMs: Ms,
): IssuedCertificate | string | undefined {
  if (name === '') return undefined;
  const secret = tx.byName('secret', name);
  if (secret === undefined) return `secret ${name} does not exist`;
  const known = tx.get('certificate', host)?.fromSecret;
  if (known?.origin === secret.id) return known;
  const read = port.readCertificate(secret.data, host, nowMs);
  return typeof read === 'string' ? `secret ${name}: ${read}` : { ...read, origin: secret.id };
}

function changesOf(port: CertificatePort, tx: ReadTransaction, nowMs: Ms): readonly Change[] {
  const names = wantedNames(tx);
  const acme = acmeOf(tx);
  const changes: Change[] = [];
  const records = [...tx.list('certificate')];
  const surplus = surplusOf(records);
  for (const host of new Set([...names.keys(), ...records.map(({ id }) => id)])) {
    const current = tx.get('certificate', host);
    const wanted = names.get(host);
    const own = wanted && ownCertificate(port, tx, host, wanted, nowMs);
    const isDropped = wanted === undefined && surplus.has(host);
    const next = isDropped ? undefined : planRecord({ host, current, wanted, own, acme, nowMs });
    if (next !== current || (next !== undefined && clusterIssueAtMs(next) <= nowMs))
      changes.push({ host, current, next });
    if (changes.length === changesPerPass) break;
  }
  return changes;
}

function isRelevant(event: StoreEvent): boolean {
  if (event.table !== 'service')
    return ['certificate', 'issuer', 'cluster', 'secret', 'dnsZone'].includes(event.table);
  return [event.object, event.old].some((one) => (one?.spec?.routes.length ?? 0) > 0);
}

export class CertificateLoop implements LeaderLoop {
  readonly #options: CertificateOptions;
  readonly #loop: ReconcileLoop;
  readonly #orders: Orders;
  readonly #report: CertificateReport;
  #watch: Subscription | undefined;

  constructor(options: CertificateOptions) {
    this.#options = { ...options, log: options.log.child({ loop: 'certificates' }) };
    this.#orders = new Orders(this.#options, () => this.#loop.trigger());
    this.#report = new CertificateReport(this.#options);
    this.#loop = new ReconcileLoop({
      ...this.#options,
      name: 'certificates',
      pass: () => this.#pass(),
      onFailure: () => undefined,
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    this.#watch = this.#options.store.watch(({ events }) => {
      if (events.some(isRelevant)) this.#loop.trigger();
    });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    this.#report.stop();
    await Promise.all([this.#loop.stop(), this.#orders.stop()]);
  }

  async #pass(): Promise<Ms> {
    const { store, clock } = this.#options;
    const startedMs = clock.monotonic();
    const changes = store.view((tx) => changesOf(this.#options.port, tx, clock.now()));
    const costMs = clock.monotonic() - startedMs;
    const complete: Change[] = [];
    for (const change of changes)
      complete.push({ ...change, next: change.next && (await this.#withFallback(change.next)) });
    await store.batch(complete, (tx, { host, current, next }) => {
      // Another write has come first, and has triggered the next pass.
      if (tx.get('certificate', host)?.meta?.version !== current?.meta?.version) return;
      if (next === undefined) tx.remove('certificate', host);
      else if (current === undefined) tx.create('certificate', next);
      else tx.update('certificate', next);
    });
    if (store.view((tx) => tx.count('certificate')) === 0) return costMs;
    this.#report.logWarnings();
    this.#loop.triggerAt(Math.min(this.#orders.startDue(), clock.now() + periodMs));
    return costMs;
  }

  /** In the same write as the loss of another certificate, so that a name always has one. */
  async #withFallback(record: Certificate): Promise<Certificate> {
    const { store, clock } = this.#options;
    if (clusterIssueAtMs(record) > clock.now()) return record;
    await this.#makeRoots();
    const id = isInPrivateDomain(record.id) ? rootIds.privateNames : rootIds.otherNames;
    const root = store.view((tx) => tx.get('issuer', id));
    assert(root !== undefined, 'the roots are stored');
    return {
      ...record,
      fromCluster: await this.#options.port.issueFromRoot(root, record.id, clock.now()),
    };
  }

  async #makeRoots(): Promise<void> {
    const { store, clock } = this.#options;
    if (store.view((tx) => tx.get('issuer', rootIds.privateNames)) !== undefined) return;
    const clusterId = store.view((tx) => clusterOf(tx).id);
    const ids = Object.values(rootIds);
    const roots = await Promise.all(
      ids.map((id) => this.#options.port.makeRoot(id, clusterId, clock.now())),
    );
    await store.update((tx) => {
      for (const root of roots) tx.create('issuer', root);
    });
  }
}
