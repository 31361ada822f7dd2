/** Describes the certificate of a name, without its key. */
import type { Ms } from '#lib';
import { CertificateSource, CertificateState, CertificateStatus } from '#proto';
import type { AcmeSpec, Certificate, IssuedCertificate } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { acmeOf, whyNotAcme } from './names.ts';
import { attemptAtMs, budgetAtMs, dayMs, isOrdered, lifeOf, renewalAtMs } from './plan.ts';
import { servedOf } from './served.ts';
import { unscoped } from '../../store/unscoped.ts';

const { PENDING, VALID, RENEWING, FAILING, EXPIRED, UNUSED } = CertificateState;

export const dateOf = (atMs: Ms): string =>
  // oxlint-disable-next-line no-restricted-globals -- It converts a time, and reads no clock.
  `${new Date(atMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** Later than every regular renewal, which starts with a third of the lifetime left. */
export const expiryWarningAtMs = (issued: IssuedCertificate): Ms =>
  issued.notAfterMs - Math.min(21 * dayMs, lifeOf(issued) / 4);

function sourceOf({ fromSecret, fromAcme, fromCluster }: Certificate): CertificateSource {
  if (fromSecret !== undefined) return CertificateSource.SECRET;
  if (fromAcme !== undefined) return CertificateSource.ACME;
  return fromCluster === undefined ? CertificateSource.NONE : CertificateSource.CLUSTER;
}

function explain(record: Certificate, acme: AcmeSpec | undefined): string {
  const { id, secret, fromSecret, fromAcme } = record;
  if (record.unusedSinceMs > 0) return 'no route has this name';
  if (secret !== '') return fromSecret === undefined ? '' : `from secret ${secret}`;
  const reason = whyNotAcme(id, acme);
  if (fromAcme === undefined)
    return reason === undefined
      ? `${fromSecret ? 'the previous certificate' : "a certificate of the cluster's CA"} is served until the first order succeeds`
      : `from the cluster's CA, since ${reason}`;
  if (reason !== undefined) return `not renewed, since ${reason}`;
  if (fromAcme.origin === acme?.directoryUrl) return '';
  return `from another ACME directory, ${fromAcme.origin}: 'tsctl certificate renew ${id}' replaces it now`;
}

function warningOf(status: CertificateStatus, record: Certificate, nowMs: Ms): string {
  const { host, state, lastError, message, notAfterMs } = status;
  const served = servedOf(record);
  if (state === UNUSED) return '';
  if (served !== undefined && nowMs > expiryWarningAtMs(served)) {
    const remedy = record.secret === '' ? message : `rotate secret ${record.secret}`;
    const when = `${state === EXPIRED ? 'expired' : 'expires'} on ${dateOf(notAfterMs)}`;
    return `the certificate of ${host} ${when}: ${lastError || remedy || 'its renewal is late'}`;
  }
  return state === FAILING ? `cannot get a certificate for ${host}: ${lastError}` : '';
}

/** PENDING without a source if the name has no record, or the caller may not see it. */
export function certificateStatus(tx: ReadTransaction, host: string, nowMs: Ms): CertificateStatus {
  const record = tx.get('certificate', host);
  if (record === undefined)
    return CertificateStatus.create({ host, message: 'no certificate has been issued yet' });
  const all = unscoped(tx);
  const acme = acmeOf(all);
  const served = servedOf(record);
  let state: CertificateState = served === undefined ? PENDING : VALID;
  let lastError = record.secretError;
  let message = explain(record, acme);
  let nextAttemptAtMs = record.fromCluster?.renewAtMs ?? 0;
  if (isOrdered(record, acme)) {
    const account = all.get('issuer', acme.directoryUrl);
    nextAttemptAtMs = Math.max(nowMs, Math.round(attemptAtMs(record, acme, account)));
    if (renewalAtMs(record, acme) <= nowMs) {
      state = record.fromAcme === undefined ? PENDING : RENEWING;
      lastError = account?.attempts?.lastError || (record.attempts?.lastError ?? '');
      if (budgetAtMs(record, acme, account) > nowMs)
        message = `waiting for room within --acme-order-limit${message && `; ${message}`}`;
    }
  }
  if (lastError !== '') state = FAILING;
  if (served !== undefined && served.notAfterMs <= nowMs) state = EXPIRED;
  const status = CertificateStatus.create({
    host,
    stack: record.stack,
    state: record.unusedSinceMs > 0 ? UNUSED : state,
    source: sourceOf(record),
    issuer: served?.issuer ?? '',
    notAfterMs: served?.notAfterMs ?? 0,
    lastError,
    nextAttemptAtMs,
    message,
  });
  return { ...status, warning: warningOf(status, record, nowMs) };
}
