/**
 * Logging in and out. A session has two secrets: a cookie, and a proof in the origin's storage. Browsers send cookies to
 * every port of a host, where a task may listen, so the gateway accepts neither without the other.
 */
import { signal } from '@preact/signals';
import { ClusterError, messageOf } from '#lib';
import type { SocketError, WhoAmIResponse } from '#proto';
import { connectionLost, errorOf } from './channel.ts';

export type Session =
  | { readonly kind: 'unknown' }
  /** `reason` is empty if nobody was logged in. `providers`: the names for `logInWith`. */
  | { readonly kind: 'out'; readonly reason: string; readonly providers: readonly string[] }
  | { readonly kind: 'in'; readonly me: WhoAmIResponse };

export const session = signal<Session>({ kind: 'unknown' });

const proofKey = 'tessera-proof';
/** A login at a provider that this tab has started. */
const startedKey = 'tessera-login';
interface Started {
  readonly provider: string;
  readonly verifier: string;
  /** The view to come back to. */
  readonly path: string;
}

const deadlineMs = 30_000;

export const storedProof = (): string => localStorage.getItem(proofKey) ?? '';

/** Refusals come with status 200, since browsers print other statuses as errors of the page. */
async function post<T>(action: string, body: object = {}): Promise<T> {
  const answer = await fetch(`/session/${action}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'tessera-proof': storedProof() },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(deadlineMs),
  })
    .then((response) => response.json() as Promise<T & { readonly error?: SocketError }>)
    .catch(() => Promise.reject(connectionLost()));
  if (answer.error !== undefined) throw errorOf(answer.error);
  return answer;
}

function showLogin(reason: string): void {
  session.value = { kind: 'out', reason, providers: [] };
  post<{ readonly providers: readonly string[] }>('providers').then(
    ({ providers }) => {
      const shown = session.peek();
      if (shown.kind === 'out') session.value = { ...shown, providers };
    },
    () => undefined,
  );
}

/** Shows the login page. The first reason stays. */
export function endSession(reason: string): void {
  localStorage.removeItem(proofKey);
  if (session.peek().kind !== 'out') showLogin(reason);
}

/** Uses the one-time code of a link, or the answer of a provider, if the address has one. False if that has failed. */
export async function finishLogin(): Promise<boolean> {
  const code = /^#login=(.+)$/.exec(location.hash)?.[1];
  const isCallback = location.pathname === '/session/callback';
  if (code === undefined && !isCallback) return true;
  const query = location.search.slice(1);
  const started = JSON.parse(sessionStorage.getItem(startedKey) ?? '{}') as Partial<Started>;
  sessionStorage.removeItem(startedKey);
  const path = isCallback ? started.path : location.pathname + location.search;
  history.replaceState(null, '', `${location.origin}${path ?? '/'}`);
  dispatchEvent(new PopStateEvent('popstate'));
  try {
    const login = isCallback ? post('finish', { ...started, query }) : post('link', { code });
    localStorage.setItem(proofKey, ((await login) as { readonly proof: string }).proof);
    return true;
  } catch (error) {
    // A link that is opened twice does not end the session that it has started.
    if (!isCallback && storedProof() !== '') return true;
    showLogin(messageOf(error));
    return false;
  }
}

/** Leaves the page for the provider's, which comes back to the current view. */
export async function logInWith(provider: string): Promise<void> {
  const { url, verifier } = await post<{ readonly url: string; readonly verifier: string }>(
    'start',
    { provider },
  );
  if (!/^https?:/.test(url)) throw new ClusterError('INTERNAL', 'the provider has no login page');
  const started: Started = { provider, verifier, path: location.pathname + location.search };
  sessionStorage.setItem(startedKey, JSON.stringify(started));
  location.assign(url);
}

/** Ends the session on the managers. If this rejects, the session goes on. */
export async function logOut(): Promise<void> {
  await post('logout');
  localStorage.removeItem(proofKey);
  showLogin('');
}

/** Postpones the end of an idle session. */
export const renewSession = (): Promise<unknown> => post('renew');
