/** Runs the ACME work of one term of leadership beside the certificate loop, a few names at a time. */
import { AssertionError, assert, messageOf, sleep } from '#lib';
import type { Counter, Ms } from '#lib';
import { Issuer } from '#proto';
import type { AcmeSpec, Certificate } from '#proto';
import { awaitsRecords, challengeProblem } from './zone-challenges.ts';
import { acmeOf, hasOwnDns, usesDns } from '../names.ts';
import { backoffEndMs, hourMs } from '../plan.ts';
import type { CertificateOptions } from '../port.ts';
import { afterFailedCheck, afterFailure, concernsAccount } from './attempts.ts';
import { needsCheck, planTurns, withWindow } from './attempts.ts';
import type { Turn } from './attempts.ts';
import { AcmeClient, AcmeError } from './client.ts';
import { changeRecord, completeOrder, credentialsOf } from './order.ts';
import { Precheck } from './precheck.ts';

/** After a result that could not be stored, which would otherwise be repeated at once. */
const pauseMs: Ms = 5_000;

export class Orders {
  readonly #options: CertificateOptions;
  readonly #onIdle: () => void;
  readonly #abort = new AbortController();
  readonly #precheck: Precheck;
  readonly #results: Counter;
  /** Host -> stack. */
  readonly #running = new Map<string, string>();
  readonly #turns = new Set<Promise<void>>();
  /** The last opening of the account: one runs at a time. */
  #opening: Promise<unknown> = Promise.resolve();

  /** `onIdle`: a turn has ended. */
  constructor(options: CertificateOptions, onIdle: () => void) {
    this.#options = options;
    this.#onIdle = onIdle;
    this.#precheck = new Precheck(options, this.#abort.signal);
    this.#results = options.metrics.counter(
      'tessera_acme_attempts_total',
      'Attempts to get a certificate by ACME, by result: issued, failed, or postponed by the check of the name.',
      ['result'],
    );
  }

  /** Starts what is due, and returns when to call it again. */
  startDue(): Ms {
    const { store, clock } = this.#options;
    const acme = store.view(acmeOf);
    if (acme === undefined || this.#abort.signal.aborted) return Infinity;
    const { turns, nextAtMs } = store.view((tx) => {
      const facts = { acme, account: tx.get('issuer', acme.directoryUrl), nowMs: clock.now() };
      return planTurns(tx.list('certificate'), facts, this.#running);
    });
    for (const turn of turns) {
      this.#running.set(turn.record.id, turn.record.stack);
      const done: Promise<void> = this.#run(turn, acme).finally(() => {
        this.#turns.delete(done);
        this.#running.delete(turn.record.id);
        this.#onIdle();
      });
      this.#turns.add(done);
    }
    return nextAtMs;
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await Promise.all(this.#turns);
  }

  async #run({ kind, record }: Turn, acme: AcmeSpec): Promise<void> {
    const { clock, log } = this.#options;
    const { signal } = this.#abort;
    const client = new AcmeClient({ ...this.#options, acme, signal });
    try {
      await (kind === 'ask' ? this.#ask(client, record) : this.#order(client, record, acme));
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      log.debug('attempt discarded', { host: record.id, reason: messageOf(error) });
      await sleep(clock, pauseMs, signal).catch(() => undefined);
    }
  }

  async #order(client: AcmeClient, record: Certificate, acme: AcmeSpec): Promise<void> {
    const { store, clock, log } = this.#options;
    const { signal } = this.#abort;
    const host = record.id;
    const opening = this.#opening.then(() => this.#openAccount(client, acme));
    this.#opening = opening.catch(() => undefined);
    const account = await opening;
    if (account === undefined) return;
    const problem = await this.#check(record, acme, account.thumbprint);
    if (problem !== undefined) {
      this.#results.inc({ result: 'postponed' });
      return changeRecord(store, host, ({ attempts }) => ({
        attempts: afterFailedCheck(attempts, problem, { acme, nowMs: clock.now() }),
      }));
    }
    try {
      const context = { ...this.#options, host, acme, account, client, signal };
      if (!(await completeOrder(context, record))) return;
      this.#results.inc({ result: 'issued' });
      log.info('certificate issued', { host });
    } catch (error) {
      await this.#fail(error, acme, host);
    }
  }

  async #check(
    record: Certificate,
    acme: AcmeSpec,
    thumbprint: string,
  ): Promise<string | undefined> {
    const { store } = this.#options;
    if (usesDns(record.id, acme))
      return hasOwnDns(acme) ? undefined : store.view((tx) => challengeProblem(tx, record));
    const problem = await this.#precheck.proxyProblem(record.id, thumbprint);
    if (!needsCheck(record, acme, this.#options.clock.now())) return undefined;
    if (store.view((tx) => awaitsRecords(tx, record)))
      return `${record.id} waits for its DNS records`;
    if (problem !== undefined || acme.skipsNameCheck) return problem;
    return this.#precheck.nameProblem(record.id, thumbprint);
  }

  /** Undefined while the account has to wait. */
  async #openAccount(client: AcmeClient, acme: AcmeSpec): Promise<Issuer | undefined> {
    const { store, port, clock } = this.#options;
    const id = acme.directoryUrl;
    const read = (): Issuer | undefined => store.view((tx) => tx.get('issuer', id));
    if (read() === undefined) {
      const created = Issuer.create({ id, ...(await port.makeAccountKey()) });
      await store.update((tx) => tx.create('issuer', created));
    }
    const account = read();
    assert(account !== undefined, 'accounts are never removed');
    if (backoffEndMs(account.attempts, acme) > clock.now()) return undefined;
    let { accountUrl } = account;
    try {
      await client.directory();
      if (accountUrl === '')
        accountUrl = await client.register(account.keyPem, credentialsOf(store).eabKey);
      else if (account.email !== acme.email)
        await client
          .post(account, accountUrl, { contact: [`mailto:${acme.email}`] })
          .catch((error: unknown) => {
            // A refused address must not stop renewals.
            if (!(error instanceof AcmeError && error.isFinal)) throw error;
            this.#options.log.warn('cannot change the ACME address', { reason: error.message });
          });
    } catch (error) {
      await this.#fail(error, acme);
      return undefined;
    }
    if (accountUrl !== account.accountUrl || account.email !== acme.email || account.attempts)
      await store.update((tx) => {
        const now = tx.get('issuer', id) ?? account;
        // Another name may have got a Retry-After meanwhile.
        const attempts = now.attempts === account.attempts ? undefined : now.attempts;
        tx.update('issuer', { ...now, accountUrl, email: acme.email, attempts });
      });
    return read();
  }

  /** Stores the back-off of the name, and of the account if that is concerned. */
  async #fail(error: unknown, acme: AcmeSpec, host?: string): Promise<void> {
    const { store, clock, random, log } = this.#options;
    if (this.#abort.signal.aborted || error instanceof AssertionError) throw error;
    const known = error instanceof AcmeError ? error : undefined;
    await store.update((tx) => {
      const facts = { acme, nowMs: clock.now(), random };
      const account = tx.get('issuer', acme.directoryUrl);
      const record = tx.get('certificate', host ?? '');
      const isForgotten = known?.type === 'accountDoesNotExist';
      if (account !== undefined && isForgotten) tx.update('issuer', { ...account, accountUrl: '' });
      else if (account !== undefined && (host === undefined || concernsAccount(error, host)))
        tx.update('issuer', { ...account, attempts: afterFailure(account.attempts, error, facts) });
      if (record === undefined) return;
      const isRefused = known?.isFinal || (known?.status === 429 && record.order?.url === '');
      const attempts = afterFailure(record.attempts, error, facts);
      tx.update('certificate', {
        ...record,
        attempts,
        order: isRefused ? undefined : record.order,
      });
    });
    this.#results.inc({ result: 'failed' });
    log.warn('cannot get a certificate, retrying', {
      host,
      reason: messageOf(error).slice(0, 500),
    });
  }

  async #ask(client: AcmeClient, { id, fromAcme: asked }: Certificate): Promise<void> {
    const { store, clock } = this.#options;
    if (asked === undefined) return;
    const next = await client.renewalWindow(asked.renewalId).then(
      (window) => withWindow(asked, window, clock.now()),
      (error: unknown) => {
        this.#abort.signal.throwIfAborted();
        const retryAtMs = error instanceof AcmeError ? error.retryAtMs : 0;
        return { ...asked, askAtMs: Math.max(retryAtMs, clock.now() + hourMs) };
      },
    );
    await changeRecord(store, id, ({ fromAcme }) =>
      fromAcme?.renewalId === asked.renewalId ? { fromAcme: next } : {},
    );
  }
}
