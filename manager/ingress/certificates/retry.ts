/** Brings the next order for a name forward. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { AcmeAttempts } from '#proto';
import { quoted } from '#spec/validation';
import type { WriteTransaction } from '../../store/types.ts';
import { acmeOf, whyNotAcme } from './names.ts';
import { renewalAtMs } from './plan.ts';
import { dateOf } from './status.ts';
import { isScoped, unscoped } from '../../store/unscoped.ts';

/** Between attempts that were asked for, so that a script cannot use up a name's failed validations at once. */
const pauseMinMs: Ms = 60_000;

/** `isForced`: also if the certificate is not due. Retry-After and the order limit still apply. */
export function retryCertificate(
  tx: WriteTransaction,
  host: string,
  isForced: boolean,
  nowMs: Ms,
): void {
  const record = tx.get('certificate', host);
  if (record === undefined || record.unusedSinceMs > 0)
    throw new ClusterError(
      'NOT_FOUND',
      `no HTTPS route has the name ${quoted(host)}: see 'tsctl certificate ls'`,
    );
  const refusal = (why: string): ClusterError =>
    new ClusterError('FAILED_PRECONDITION', `cannot order a certificate for ${host}: ${why}`);
  if (record.secret !== '')
    throw refusal(`it comes from a secret: run 'tsctl secret rotate ${record.secret} FILE'`);
  const all = unscoped(tx);
  const acme = acmeOf(all);
  const reason = whyNotAcme(host, acme);
  if (reason !== undefined || acme === undefined) throw refusal(reason ?? '');
  if (!isForced && renewalAtMs(record, acme) > nowMs)
    throw refusal(`its certificate is not due: an admin can run 'tsctl certificate renew ${host}'`);
  const { generation, directoryUrl } = acme;
  const account = all.get('issuer', directoryUrl);
  const old = record.attempts?.directoryUrl === directoryUrl ? record.attempts : undefined;
  const retryAfterMs = Math.max(old?.retryAfterMs ?? 0, account?.attempts?.retryAfterMs ?? 0);
  if (retryAfterMs > nowMs)
    throw refusal(`the authority has asked to wait until ${dateOf(retryAfterMs)}`);
  const hasFailed = old !== undefined && old.checkFailingSinceMs === 0 && !isForced;
  const attempts = AcmeAttempts.create({
    ...old,
    generation,
    directoryUrl,
    nextAtMs: hasFailed ? Math.min(old.nextAtMs, old.lastAtMs + pauseMinMs) : 0,
    skipsCheck: true,
  });
  tx.update('certificate', {
    ...record,
    attempts,
    isRenewalForced: record.isRenewalForced || isForced,
  });
  // Only admins may write the account.
  if (!isScoped(tx) && account?.attempts !== undefined)
    tx.update('issuer', { ...account, attempts: { ...account.attempts, nextAtMs: 0 } });
}
