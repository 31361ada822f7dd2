/** Decides which names get their turn, and what follows from a failure. */
import { backoffMs, hash32, messageOf } from '#lib';
import type { Ms, Random } from '#lib';
import { AcmeAttempts } from '#proto';
import type { AcmeSpec, Certificate, IssuedCertificate, Issuer } from '#proto';
import { printable } from '../../../base/agent-requests/printable.ts';
import {
  backoffEndMs,
  budgetAtMs,
  dayMs,
  hourMs,
  isOrdered,
  lifeOf,
  renewalAtMs,
} from '../plan.ts';
import { AcmeError } from './client.ts';
import type { Answer } from './client.ts';

const runningMax = 8;
/** So that the slow names of one stack leave turns to the others. */
const runningPerStackMax = 4;
/** At most five in the first hour, which is what Let's Encrypt allows of failed validations. */
const afterRefusal = { baseMs: 180_000, maxMs: 6 * hourMs, jitter: 0.2 };
const afterTrouble = { baseMs: 5_000, maxMs: hourMs / 4, jitter: 0.2 };
/** Retry-After on an unfinished order is an estimate, not a limit: ZeroSSL may name a day for what takes minutes. */
const unfinishedWaitMaxMs: Ms = 120_000;
/** A check that has failed for this long may be wrong itself, so the authority gets to try. */
const checkTrustedMs: Ms = hourMs;

export interface Turn {
  readonly kind: 'order' | 'ask';
  readonly record: Certificate;
}

/** What to start now, and when to look again. `running`: the stack of each name that has a turn. */
export function planTurns(
  records: Iterable<Certificate>,
  { acme, account, nowMs }: { acme: AcmeSpec; account: Issuer | undefined; nowMs: Ms },
  running: ReadonlyMap<string, string>,
): { readonly turns: readonly Turn[]; readonly nextAtMs: Ms } {
  const pausedUntilMs = backoffEndMs(account?.attempts, acme);
  if (pausedUntilMs > nowMs) return { turns: [], nextAtMs: pausedUntilMs };
  const due: Turn[] = [];
  let nextAtMs = Infinity;
  const budgets = new Map<string, Ms>();
  const budgetOf = (record: Certificate): Ms => {
    const key = `${record.stack} ${record.fromAcme === undefined} ${record.order?.directoryUrl}`;
    const atMs = budgets.get(key) ?? budgetAtMs(record, acme, account);
    budgets.set(key, atMs);
    return atMs;
  };
  for (const record of records) {
    if (running.has(record.id) || !isOrdered(record, acme)) continue;
    const { fromAcme, attempts } = record;
    const orderAtMs = Math.max(
      renewalAtMs(record, acme),
      backoffEndMs(attempts, acme),
      budgetOf(record),
    );
    const isAsked = fromAcme?.origin === acme.directoryUrl && fromAcme.renewalId !== '';
    const atMs = Math.min(orderAtMs, isAsked ? fromAcme.askAtMs : Infinity);
    if (atMs > nowMs) nextAtMs = Math.min(nextAtMs, atMs);
    else due.push({ kind: orderAtMs <= nowMs ? 'order' : 'ask', record });
  }
  const stacks = [...running.values()];
  const turns: Turn[] = [];
  for (const turn of due.sort(byUrgency)) {
    if (stacks.length >= runningMax) break;
    if (stacks.filter((one) => one === turn.record.stack).length >= runningPerStackMax) continue;
    stacks.push(turn.record.stack);
    turns.push(turn);
  }
  return { turns, nextAtMs };
}

/** Orders before questions; names that have not failed, or failed longest ago; then those that expire first. */
function byUrgency(a: Turn, b: Turn): number {
  const endOf = ({ record }: Turn): Ms => record.fromAcme?.notAfterMs ?? Number.MAX_SAFE_INTEGER;
  return (
    Number(a.kind === 'ask') - Number(b.kind === 'ask') ||
    (a.record.attempts?.lastAtMs ?? 0) - (b.record.attempts?.lastAtMs ?? 0) ||
    endOf(a) - endOf(b)
  );
}

/** Whether other names would fail too. Only the text says which of its limits an authority means. */
export function concernsAccount(error: unknown, host: string): boolean {
  if (!(error instanceof AcmeError)) return false;
  if (error.status === 0 || error.status === 503) return true;
  const isOfName = /certificates|authoriz|identifier/i.test(
    error.message.replace(/https?:\S+/g, ''),
  );
  return error.status === 429 && !isOfName && !error.message.includes(host);
}

/** New settings start from nothing. */
function continued(old: AcmeAttempts | undefined, acme: AcmeSpec, nowMs: Ms): AcmeAttempts {
  const { generation, directoryUrl } = acme;
  const kept =
    old?.generation === generation ? old : AcmeAttempts.create({ generation, directoryUrl });
  return { ...kept, lastAtMs: nowMs, skipsCheck: false };
}

export function afterFailure(
  old: AcmeAttempts | undefined,
  error: unknown,
  { acme, nowMs, random }: { acme: AcmeSpec; nowMs: Ms; random: Random },
): AcmeAttempts {
  const attempts = continued(old, acme, nowMs);
  const known = error instanceof AcmeError ? error : undefined;
  const backoff = known?.isFinal || known?.status === 429 ? afterRefusal : afterTrouble;
  const askedMs = known?.retryAtMs ?? 0;
  const isUnfinished = known?.status === 202;
  const retryAfterMs = Math.max(isUnfinished ? 0 : askedMs, attempts.retryAfterMs);
  const estimateMs = Math.min(askedMs, nowMs + unfinishedWaitMaxMs);
  // Attempts that ran at the same time count once.
  const isRepeat = attempts.nextAtMs > nowMs;
  const ownMs = isRepeat
    ? attempts.nextAtMs
    : nowMs + backoffMs(backoff, attempts.failureCount, random);
  return {
    ...attempts,
    failureCount: attempts.failureCount + (isRepeat ? 0 : 1),
    lastError: printable(messageOf(error)),
    nextAtMs: Math.round(Math.max(ownMs, estimateMs, retryAfterMs)),
    retryAfterMs,
    checkFailingSinceMs: 0,
  };
}

export function needsCheck({ attempts, order }: Certificate, acme: AcmeSpec, nowMs: Ms): boolean {
  if (order?.directoryUrl === acme.directoryUrl || attempts?.skipsCheck === true) return false;
  return nowMs < (attempts?.checkFailingSinceMs || nowMs) + checkTrustedMs;
}

/** The check costs the authority nothing, so it is repeated soon. */
export function afterFailedCheck(
  old: AcmeAttempts | undefined,
  lastError: string,
  { acme, nowMs }: { acme: AcmeSpec; nowMs: Ms },
): AcmeAttempts {
  const attempts = continued(old, acme, nowMs);
  const checkFailingSinceMs = attempts.checkFailingSinceMs || nowMs;
  const pauseMs = Math.min(300_000, 10_000 + Math.round((nowMs - checkFailingSinceMs) / 4));
  return { ...attempts, lastError, checkFailingSinceMs, nextAtMs: nowMs + pauseMs };
}

/** The point in the window is fixed for a certificate, and differs between certificates. */
export function withWindow(
  issued: IssuedCertificate,
  window: Answer<{ startMs: Ms; endMs: Ms }> | undefined,
  nowMs: Ms,
): IssuedCertificate {
  if (window === undefined) return { ...issued, askAtMs: nowMs + dayMs };
  const { startMs, endMs } = window.body;
  const chosenMs = startMs + (hash32(issued.renewalId) / 2 ** 32) * (endMs - startMs);
  const latestMs = issued.notAfterMs - lifeOf(issued) / 10;
  const askAtMs = window.retryAtMs || nowMs + 6 * hourMs;
  return {
    ...issued,
    renewAtMs: Math.max(0, Math.round(Math.min(chosenMs, latestMs))),
    askAtMs: Math.min(Math.max(askAtMs, nowMs + 60_000), nowMs + dayMs),
  };
}
