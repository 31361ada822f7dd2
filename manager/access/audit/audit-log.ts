/** Records calls. A record is committed with the call's change if it has one, and otherwise before it takes effect. */
import { ClusterError, hasCode } from '#lib';
import type { Clock, Logger, Metrics } from '#lib';
import { AuditRecord } from '#proto';
import type { AppendAuditRecordsRequest, Caller, Service, Stack } from '#proto';
import type { RefusedAttempt } from '../auth/authenticator.ts';
import { subjectOf } from '../auth/subject.ts';
import type { Store, UpdateResult, WriteTransaction } from '../../store/types.ts';
import { authoredWrites } from './authored-writes.ts';
import {
  describeCall,
  describeCaller,
  describeRefusedLogin,
  updateDetail,
} from './describe-call.ts';
import type { AuditedCall, Description } from './describe-call.ts';
import { Outbox } from './outbox.ts';
import { appendRecord, idPrefixAt, isAuditOn, started } from './records.ts';

export interface AuditLogOptions {
  readonly nodeId: string;
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

type Send = (request: AppendAuditRecordsRequest) => Promise<unknown>;

/** What a transaction has written, as far as its record needs it. */
interface Written {
  stack?: string;
  service?: string;
  credential?: string;
  /** The first service that it has changed. */
  update?: { readonly before: Service; readonly after: Service };
}

const outcomeOf = (error: unknown): string =>
  error instanceof ClusterError ? error.code : 'INTERNAL';

export class AuditLog {
  readonly #options: AuditLogOptions;
  readonly #outbox: Outbox;
  #send: Send = (request) => this.append(request);
  #sequence = 0;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.#outbox = new Outbox({
      ...options,
      send: (request) => this.#send(request),
      summary: (dropped) => {
        const detail = `${dropped} more refused or failed calls`;
        return this.#record({ user: `node:${options.nodeId}`, detail, dropped }, 'DROPPED');
      },
    });
  }

  /** `send` calls `append` on the leader. Without it, records wait until this manager leads. */
  sendWith(send: Send): void {
    this.#send = send;
  }

  /** On the leader: commits the records of any manager. */
  async append({ records, refusals }: AppendAuditRecordsRequest): Promise<void> {
    const { store, clock } = this.#options;
    await store.update((tx) => {
      for (const one of records) appendRecord(tx, 'auditRecord', one, clock.now());
      for (const one of refusals) appendRecord(tx, 'auditRefusal', one, clock.now());
    });
  }

  /** Tries to commit the records that are waiting on this manager. */
  flush(): Promise<void> {
    return this.#outbox.flush();
  }

  /** Tries for a moment to commit what is waiting. */
  stop(): Promise<void> {
    return this.#outbox.stop();
  }

  /** Records a call that was refused, or failed before it changed anything. Rate-limited. */
  refuse(call: AuditedCall, request: unknown, error: unknown): void {
    const { store } = this.#options;
    // The call is repeated on the leader.
    if (hasCode(error, 'NOT_LEADER') || !store.view(isAuditOn)) return;
    const { subject, context } = call;
    const source = subject?.name ?? `@${context.address.replace(/:\d+$/, '')}`;
    this.#outbox.addRefusal(source, () =>
      this.#record(
        { ...this.#describe(call, request), ...(subject ? {} : describeRefusedLogin(error)) },
        outcomeOf(error),
      ),
    );
  }

  /** Records a caller without a valid credential. The one that it claims is named if it exists. */
  refuseStranger({ method, address, credentialId = '' }: RefusedAttempt, error: unknown): void {
    const isKnown = this.#options.store.view(
      (tx) => tx.get('credential', credentialId) !== undefined,
    );
    const caller: Caller = isKnown ? { kind: 'credential', credentialId } : { kind: 'anonymous' };
    const call = { method, resource: isKnown ? 'credential' : '', context: { caller, address } };
    this.refuse(call, isKnown ? { ref: credentialId } : undefined, error);
  }

  /**
   * For a call whose changes are transactions of the store that `work` gets: the first one includes the record. If there is
   * none, as for a read, the record is committed before the result is returned.
   */
  async transaction<R>(
    call: AuditedCall,
    request: unknown,
    work: (store: Store) => Promise<R>,
  ): Promise<R> {
    const { store } = this.#options;
    const state = { isRecorded: false };
    let result: R;
    try {
      result = await work(this.#recordingStore(call, request, state));
    } catch (error) {
      if (state.isRecorded)
        this.#outbox.add(this.#record(this.#describe(call, request), outcomeOf(error)));
      // A failed login is recorded by the manager that the client has called.
      else if (call.subject !== undefined) this.refuse(call, request, error);
      throw error;
    }
    // A stranger gets a record only for a change: a login.
    if (!state.isRecorded && call.subject !== undefined && store.view(isAuditOn))
      await this.#commit(call, this.#record(this.#describe(call, request), 'OK'));
    return result;
  }

  /**
   * For a call that acts outside the store: resolves when a record with the outcome STARTED is committed. Call the result
   * at the end, with the error if there is one.
   */
  async start(call: AuditedCall, request: unknown): Promise<(error?: unknown) => void> {
    const { store } = this.#options;
    if (!store.view(isAuditOn)) return () => undefined;
    const record = this.#record(this.#describe(call, request), started);
    await this.#commit(call, record);
    return (error) => {
      const outcome = error === undefined ? 'OK' : outcomeOf(error);
      const finish = (): void => this.#outbox.add({ ...record, outcome });
      if (outcome !== 'PERMISSION_DENIED' && outcome !== 'NOT_FOUND') return finish();
      // Refused after all, so it must not push other records out.
      this.refuse(call, request, error);
      store.update((tx) => tx.remove('auditRecord', record.id)).catch(finish);
    };
  }

  /** Root goes on if the store takes no writes: with a full disk, it must still be able to make a backup. */
  async #commit({ context }: AuditedCall, record: AuditRecord): Promise<void> {
    try {
      await this.append({ records: [record], refusals: [] });
    } catch (error) {
      if (context.caller.kind !== 'local') throw error;
      this.#outbox.add(record);
    }
  }

  #describe(call: AuditedCall, request: unknown): Description {
    return this.#options.store.view((tx) => describeCall(tx, call, request));
  }

  #record(fields: Partial<AuditRecord>, outcome: string): AuditRecord {
    const atMs = Math.floor(this.#options.clock.now());
    const sequence = (this.#sequence++ % 36 ** 6).toString(36).padStart(6, '0');
    const id = `${idPrefixAt(atMs)}${sequence}${this.#options.nodeId.slice(0, 8)}`;
    return AuditRecord.create({ ...fields, id, atMs, outcome });
  }

  #recordingStore(call: AuditedCall, request: unknown, state: { isRecorded: boolean }): Store {
    const { store, clock } = this.#options;
    const update = async <R>(write: (tx: WriteTransaction) => R): Promise<UpdateResult<R>> => {
      let hasRecord = false;
      const result = await store.update((tx) => {
        hasRecord = false;
        if (!isAuditOn(tx)) return write(tx);
        const nowMs = clock.now();
        // Before the change, which may remove the object.
        const described = describeCall(tx, call, request);
        const written: Written = {};
        const value = write(
          authoredWrites(tx, { author: described.user, nowMs }, (table, object, before) => {
            if (table === 'service' && before !== undefined)
              written.update ??= { before: before as Service, after: object as Service };
            if (table === 'stack') written.stack ??= (object as Stack).name;
            else if (table === 'service') written.service ??= (object as Service).spec?.name ?? '';
            else if (table === 'credential') written.credential = object.id;
          }),
        );
        const fields = state.isRecorded
          ? undefined
          : completed(tx, call, described, written, nowMs);
        if (fields !== undefined)
          appendRecord(tx, 'auditRecord', this.#record(fields, 'OK'), nowMs);
        hasRecord = fields !== undefined;
        return value;
      });
      state.isRecorded ||= hasRecord;
      return result;
    };
    return {
      update,
      view: (read) => store.view(read),
      readBarrier: (signal) => store.readBarrier(signal),
      readSnapshot: () => store.readSnapshot(),
      watch: (onCommit, options) => store.watch(onCommit, options),
      fork: () => store.fork(),
      batch: (items, write) => store.batch(items, write),
    };
  }
}

/** Adds what only the change shows: who has logged in, the kind of an update, and the object of a plan. Undefined if there is nothing to record. */
function completed(
  tx: WriteTransaction,
  call: AuditedCall,
  described: Description,
  { stack, service, credential, update }: Written,
  nowMs: number,
): Description | undefined {
  if (call.subject === undefined) {
    if (credential === undefined) return undefined;
    const caller = { kind: 'credential', credentialId: credential } as const;
    const context = { ...call.context, caller };
    return {
      ...described,
      ...describeCaller(tx, { context, subject: subjectOf(tx, caller, nowMs) }),
    };
  }
  if (call.method === 'updateService' && update !== undefined)
    return { ...described, detail: updateDetail(update.before, update.after, described.detail) };
  if (call.resource !== 'plan' || (stack ?? service) === undefined) return described;
  return { ...described, object: stack === undefined ? `service ${service}` : `stack ${stack}` };
}
