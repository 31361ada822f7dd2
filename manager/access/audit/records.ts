/** The two tables of the audit log, and their limits. Pure. */
import type { Ms } from '#lib';
import type { AuditRecord } from '#proto';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isKnownToAll } from '../../store/version-gate.ts';

/** Refusals have a table of their own, so that a stranger cannot push the other records out. */
export const recordCountMax = { auditRecord: 20_000, auditRefusal: 2_000 } as const;
export const recordAgeMaxMs: Ms = 90 * 24 * 3_600_000;
/** Old records removed for each new one: few enough to fit into any transaction. */
const removedMax = 4;

export type AuditTable = keyof typeof recordCountMax;

/** The outcome of a call whose end is not known. */
export const started = 'STARTED';

export const isAuditOn = (tx: ReadTransaction): boolean =>
  isKnownToAll(tx, 'StoreAction.auditRecord');

/** Sorts before the ids of this time and later, and after all earlier ones. */
export const idPrefixAt = (atMs: Ms): string =>
  Math.max(0, Math.floor(atMs)).toString(36).padStart(11, '0');

/** Idempotent. Of a record that is stored already, only the outcome STARTED can change. */
export function appendRecord(
  tx: WriteTransaction,
  table: AuditTable,
  record: AuditRecord,
  nowMs: Ms,
): void {
  const known = tx.get(table, record.id);
  if (known !== undefined) {
    if (known.outcome === started) tx.update(table, { ...known, outcome: record.outcome });
    return;
  }
  const expired = idPrefixAt(nowMs - recordAgeMaxMs);
  for (const id of tx.idsWithPrefix(table, '', removedMax))
    if (tx.count(table) >= recordCountMax[table] || id < expired) tx.remove(table, id);
  tx.create(table, record);
}

/** The records of both tables, oldest first. Expired ones are left out, although they may still be stored. */
export function* recordsSince(
  tx: ReadTransaction,
  { afterId, sinceMs }: { readonly afterId: string; readonly sinceMs: Ms },
  nowMs: Ms,
): Generator<AuditRecord> {
  const first = idPrefixAt(Math.max(sinceMs, nowMs - recordAgeMaxMs));
  const from = afterId > first ? afterId : first;
  const refusals = tx.list('auditRefusal', from)[Symbol.iterator]();
  let refusal = refusals.next();
  for (const record of tx.list('auditRecord', from)) {
    for (; refusal.done !== true && refusal.value.id <= record.id; refusal = refusals.next())
      yield refusal.value;
    yield record;
  }
  for (; refusal.done !== true; refusal = refusals.next()) yield refusal.value;
}

/** `name` is a user, who also stands for the tokens they own, or a token. */
export function isOfUser({ user, owner }: AuditRecord, name: string): boolean {
  const wanted = name.toLowerCase();
  return [user, owner, user.replace(/^token:/, '')].some((one) => one.toLowerCase() === wanted);
}
