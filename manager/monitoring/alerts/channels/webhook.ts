/** A message as JSON, signed as in the Standard Webhooks specification. The fields are stable API. Pure. */
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import type { Ms } from '#lib';
import { AlertSeverity, AlertState } from '#proto';
import type { Alert } from '#proto';
import type { Message } from './outbox.ts';

export const secretPrefix = 'whsec_';

// oxlint-disable-next-line no-restricted-globals -- It converts a time, and reads no clock.
const timeOf = (atMs: Ms): string => new Date(atMs).toISOString();

const alertJson = (alert: Alert): object => ({
  id: alert.id,
  state: alert.state === AlertState.RESOLVED ? 'resolved' : 'firing',
  kind: alert.kind,
  severity: alert.severity === AlertSeverity.CRITICAL ? 'critical' : 'warning',
  object: { type: alert.object?.type, id: alert.object?.id, name: alert.object?.name },
  stack: alert.stack,
  summary: alert.summary,
  cause: alert.cause,
  remedy: alert.remedy,
  since: timeOf(alert.sinceMs),
  firedAt: timeOf(alert.firedAtMs),
  ...(alert.state === AlertState.RESOLVED && {
    resolvedAt: timeOf(alert.resolvedAtMs),
    resolution: alert.resolution,
  }),
});

export const webhookBody = ({ id, cluster, alerts }: Message): string =>
  JSON.stringify({ type: 'alerts', id, cluster, alerts: alerts.map(alertJson) });

export function signatureHeaders(
  secret: string,
  { id, atMs }: Pick<Message, 'id' | 'atMs'>,
  body: string,
): Readonly<Record<string, string>> {
  const timestamp = String(Math.floor(atMs / 1000));
  const key = Uint8Array.fromBase64(secret.slice(secretPrefix.length));
  const signed = new TextEncoder().encode(`${id}.${timestamp}.${body}`);
  return {
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': `v1,${hmac(sha256, key, signed).toBase64()}`,
  };
}
