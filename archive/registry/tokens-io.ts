/** Builds the `Authorization` header for a registry from credentials and its challenge. */
import { ClusterError } from '#lib';
import * as v from 'valibot';
import { tokenUrl } from './auth-challenge.ts';
import type { Challenge } from './auth-challenge.ts';
import type { HttpResponse } from '#lib/http-client-io';

export type RegistryLogin = Readonly<Record<'username' | 'password' | 'identityToken', string>>;

/** Requests to a registry's token server. They throw unless the status is 200. */
export interface TokenCall {
  /** HOST[:PORT] of the registry, for errors. */
  readonly registry: string;
  readonly isSecure: boolean;
  get(url: URL, authorization: string): Promise<HttpResponse>;
  post(url: URL, form: URLSearchParams): Promise<HttpResponse>;
}

const tokenSchema = v.object({
  token: v.optional(v.string()),
  access_token: v.optional(v.string()),
});
const tokenBytesMax = 1 << 20;
/** OAuth2 client id. */
const clientId = 'tessera';

/** Empty without a user name. */
export function basicOf(auth: RegistryLogin | undefined): string {
  if (auth === undefined || auth.username === '' || auth.identityToken !== '') return '';
  return `Basic ${Buffer.from(`${auth.username}:${auth.password}`).toString('base64')}`;
}

/**
 * `scope`: e.g. `repository:team/web:pull`; empty = only authenticate. Undefined if a password is needed and there is none.
 * REGISTRY_UNAVAILABLE if the token server is invalid.
 */
export async function authorizationFor(
  challenge: Challenge,
  scope: string,
  auth: RegistryLogin | undefined,
  call: TokenCall,
): Promise<string | undefined> {
  const basic = basicOf(auth);
  if (challenge.kind === 'basic') return basic === '' ? undefined : basic;
  // Some registries send a placeholder scope, on which no user has rights.
  const url = tokenUrl(scope === '' ? { ...challenge, scope: '' } : challenge, scope);
  if (url === undefined || (url.protocol === 'http:' && call.isSecure))
    throw new ClusterError(
      'REGISTRY_UNAVAILABLE',
      `registry ${call.registry} has an invalid token server '${challenge.realm}': not an https address`,
    );
  const response =
    auth === undefined || auth.identityToken === ''
      ? await call.get(url, basic)
      : await call.post(new URL(url.pathname, url), refreshForm(url, auth.identityToken));
  const parsed = v.safeParse(tokenSchema, parseJson(await response.bytes(tokenBytesMax)));
  const token = parsed.success ? parsed.output.token || parsed.output.access_token : undefined;
  if (token === undefined || !/^[\x21-\x7e]+$/.test(token))
    throw new ClusterError(
      'REGISTRY_UNAVAILABLE',
      `the token server of registry ${call.registry} returned no token`,
    );
  return `Bearer ${token}`;
}

/** An identity token is an OAuth2 refresh token (RFC 6749, section 6). */
function refreshForm({ searchParams }: URL, identityToken: string): URLSearchParams {
  const form = new URLSearchParams(searchParams);
  form.set('grant_type', 'refresh_token');
  form.set('client_id', clientId);
  form.set('refresh_token', identityToken);
  return form;
}

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return undefined;
  }
}
