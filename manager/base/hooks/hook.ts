/**
 * Calls a hook: a small web service of the user's that does for the cluster what no built-in provider can
 * (docs/guides/addresses.md#hooks).
 *
 * A hook is a URL and never a program, so that no call of the API can run anything on a manager. The URL belongs to an
 * object that only admins write. The secret holds only the token, so whoever may replace the secret cannot send the
 * managers elsewhere. Errors quote no part of an answer except its field `error`.
 */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import type { HttpAnswer, HttpRequest } from '#lib/http-request-io';
import type { ReadTransaction } from '../../store/types.ts';

/** `sendHttp`, or a stand-in. */
export type SendHttp = (request: HttpRequest) => Promise<HttpAnswer>;

export interface Hook {
  readonly url: string;
  readonly token: string;
}

const urlLengthMax = 2_048;
const errorLengthMax = 200;
const hookDeadlineMs: Ms = 60_000;
const retryAfterMaxMs: Ms = 3_600_000;

/** A failed call of a provider or hook. */
export class ProviderError extends ClusterError {
  /** How long the other side has asked us to wait; 0 = it has not. */
  readonly retryAfterMs: Ms;

  constructor(message: string, retryAfterMs: Ms = 0) {
    super('FAILED_PRECONDITION', message);
    this.retryAfterMs = retryAfterMs > 0 ? Math.min(retryAfterMs, retryAfterMaxMs) : 0;
  }
}

/** INVALID_ARGUMENT unless a token may be sent to the URL, and everybody may read the URL. */
export function requireProviderUrl(text: string): void {
  const url = text.length > urlLengthMax || /[\s\p{C}]/u.test(text) ? null : URL.parse(text);
  const isLoopback = /^(?:127(?:\.\d+){3}|\[::1\]|localhost)$/.test(url?.hostname ?? '');
  if (url === null || !(url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback)))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      '--url: use https://, or http:// for a service on the loopback address of every manager',
    );
  if (url.username + url.password + url.search + url.hash !== '')
    throw new ClusterError(
      'INVALID_ARGUMENT',
      '--url has a user, password or query, which viewers could read: put the token into the secret',
    );
}

/** The token in the current revision of a secret. */
export function tokenIn(tx: ReadTransaction, secretName: string): string {
  const secret = tx.byName('secret', secretName);
  if (secret === undefined)
    throw new ProviderError(`secret ${secretName} does not exist: create it with the token`);
  const token = new TextDecoder().decode(secret.data).trim();
  if (!/^[!-~]{1,4096}$/.test(token))
    throw new ProviderError(`secret ${secretName} is not a token: store one line without spaces`);
  return token;
}

/** The JSON object in an answer; empty if there is none. */
export function objectIn({ text }: HttpAnswer): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? { ...value } : {};
  } catch {
    return {};
  }
}

/** Text from the other side, fit for a message. */
export const reasonText = (text: unknown, token: string): string =>
  typeof text === 'string'
    ? text.replaceAll(token, '***').replaceAll(/\p{C}/gu, ' ').slice(0, errorLengthMax)
    : '';

/** Rejects with ProviderError if there is no answer. */
export async function sendToProvider(
  send: SendHttp,
  who: string,
  request: HttpRequest,
): Promise<HttpAnswer> {
  try {
    return await send(request);
  } catch (error) {
    request.signal?.throwIfAborted();
    const { code } = error as { code?: unknown };
    const reason = typeof code === 'string' ? ` (${code.slice(0, 60)})` : '';
    throw new ProviderError(`${who} does not answer${reason}`);
  }
}

/**
 * Posts the message as JSON with the token as a bearer token, and returns the JSON object of the answer. `type` is
 * `NOUN.VERB`. Any status but 2xx rejects with ProviderError. A message may arrive twice.
 */
export async function callHook(
  send: SendHttp,
  { url, token }: Hook,
  message: { readonly type: string } & Readonly<Record<string, unknown>>,
  signal: AbortSignal,
): Promise<Readonly<Record<string, unknown>>> {
  const answer = await sendToProvider(send, 'the hook', {
    url,
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: JSON.stringify(message),
    deadlineMs: hookDeadlineMs,
    signal,
  });
  const result = objectIn(answer);
  if (answer.status >= 200 && answer.status < 300) return result;
  const reason = reasonText(result['error'], token);
  throw new ProviderError(
    `the hook answered ${message.type} with status ${answer.status}${reason && `: ${reason}`}`,
    Number(answer.headers['retry-after']) * 1000,
  );
}
