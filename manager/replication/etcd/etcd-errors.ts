import { EtcdError } from './etcd-port.ts';
import type { Refusal } from './etcd-port.ts';

/**
 * Classifies etcd errors by message (etcd 3.4 and later, `api/v3rpc/rpctypes`): the client hides
 * the status code of some errors.
 */
const refusals: readonly (readonly [string, Refusal])[] = [
  ['request is too large', 'too-large'],
  ['trying to send message larger than max', 'too-large'],
  ['database space exceeded', 'no-space'],
  ['too many requests', 'too-many-requests'],
  ['permission denied', 'denied'],
  ['authentication failed', 'denied'],
  ['invalid auth token', 'denied'],
  ['user name is empty', 'denied'],
  ['authentication is not enabled', 'denied'],
  ['required revision has been compacted', 'compacted'],
];

const staleTokens = ['invalid auth token', 'revision of auth store is old'];

/** Advice for the user. */
const advice: Readonly<Record<Refusal, string>> = {
  'too-large': "etcd refuses entries of this size: start it with '--max-request-bytes 2097152'",
  'no-space':
    "etcd is full: compact and defragment it, then run 'etcdctl alarm disarm' (docs/guides/etcd.md)",
  'too-many-requests': 'etcd is overloaded: try again in a moment',
  denied: "etcd denies access: check --store-auth, --store-cert and the user's role",
  compacted: 'the requested etcd revision has been compacted',
};

/** gRPC errors have the plain text in `details`, next to a message that includes the status. */
function textOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return 'details' in error && typeof error.details === 'string' && error.details !== ''
    ? error.details
    : error.message;
}

/**
 * Whether the auth token has expired: etcd was restarted, or users or roles have changed since it
 * was issued (with `--auth-token jwt`, tokens contain a revision). etcd has not executed the
 * request.
 */
export function isStaleToken(error: unknown): boolean {
  const text = textOf(error);
  return staleTokens.some((part) => text.includes(part));
}

/** Converts any etcd client error to a one-line message. */
export function toEtcdError(error: unknown): EtcdError {
  const text = textOf(error);
  const [line = ''] = text.split('\n');
  const refusal = refusals.find(([part]) => text.includes(part))?.[1];
  const message = refusal === undefined ? `etcd does not answer (${line})` : advice[refusal];
  return new EtcdError(message, refusal, error);
}
