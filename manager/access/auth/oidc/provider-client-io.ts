/** OpenID Connect as a client speaks it: discovery, keys, the device code (RFC 8628), the authorization code and refresh tokens. */
import { createLocalJWKSet, errors, jwtVerify } from 'jose';
import type { JSONWebKeySet, JWTPayload } from 'jose';
import { ClusterError, messageOf } from '#lib';
import type { Clock, Ms } from '#lib';
import { ProviderType, StartLoginResponse } from '#proto';
import type { FinishBrowserLoginRequest, ProviderSpec } from '#proto';
import { quoted } from '#spec/validation';
import { groupsClaimOf } from '../provider-rules.ts';
import { hashOf } from '../secrets-io.ts';
import { askAsClient } from './client-request-io.ts';
import { askProvider } from './provider-http-io.ts';
import type { Json } from './provider-http-io.ts';

/** A key that the provider has withdrawn is accepted for at most this long. */
const cacheMs: Ms = 10 * 60_000;
/** An unknown key, or a failure, causes another request after this long at the earliest. */
const retryMs: Ms = 5_000;
const clockToleranceSeconds = 60;
const algorithms = ['RS', 'PS', 'ES'].flatMap((family) =>
  [256, 384, 512].map((bits) => family + bits),
);

/** Clients return a device code as they got it, so it carries the verifier of PKCE. */
const withVerifier = /^pkce:([\w-]+):(.*)$/s;

/** What the provider says about a person. */
export interface Confirmation {
  readonly claims: Json;
  /** Empty if it has given none. */
  readonly refreshToken: string;
}

const text = (value: unknown): string => (typeof value === 'string' ? value : '');
const texts = (value: unknown): readonly string[] => (Array.isArray(value) ? value.map(text) : []);
const secondsOr = (value: unknown, standard: number): Ms =>
  1000 * (typeof value === 'number' && value >= 1 ? Math.ceil(Math.min(value, 3600)) : standard);

const digestOf = (value: string): string =>
  hashOf(value).toBase64({ alphabet: 'base64url', omitPadding: true });

/** A document of the provider. Calls at the same time share one request. */
class Cached {
  readonly #clock: Clock;
  readonly #load: () => Promise<Json>;
  #entry: { readonly atMs: Ms; readonly value: Promise<Json>; hasFailed: boolean } | undefined;

  constructor(clock: Clock, load: () => Promise<Json>) {
    this.#clock = clock;
    this.#load = load;
  }

  get(ageMaxMs: Ms = cacheMs): Promise<Json> {
    const atMs = this.#clock.monotonic();
    const old = this.#entry;
    if (old !== undefined && atMs - old.atMs < (old.hasFailed ? retryMs : ageMaxMs))
      return old.value;
    const entry = { atMs, value: this.#load(), hasFailed: false };
    entry.value.catch(() => (entry.hasFailed = true));
    this.#entry = entry;
    return entry.value;
  }
}

/** UNAVAILABLE if the provider does not answer, UNAUTHENTICATED if it or its token says no. */
export class ProviderClient {
  readonly #spec: ProviderSpec;
  readonly #clock: Clock;
  readonly #metadata: Cached;
  readonly #keys: Cached;

  constructor(spec: ProviderSpec, clock: Clock) {
    this.#spec = spec;
    this.#clock = clock;
    this.#metadata = new Cached(clock, () => this.#discover());
    this.#keys = new Cached(clock, async () => this.#get(await this.#endpoint('jwks_uri')));
  }

  /** Fails unless the provider offers what its type needs. */
  async check(): Promise<void> {
    await this.#keys.get();
    if (this.#spec.type === ProviderType.OIDC)
      await this.#endpoint('device_authorization_endpoint');
  }

  /** The claims of an ID token that this provider has issued for `audience`. */
  async verify(idToken: string, audience: string): Promise<JWTPayload> {
    const options = {
      audience,
      issuer: this.#spec.issuer,
      algorithms: [...algorithms, 'EdDSA', 'Ed25519'],
      requiredClaims: ['sub', 'exp', 'iat'],
      clockTolerance: clockToleranceSeconds,
      currentDate: new Date(this.#clock.now()),
    };
    for (let ageMaxMs = cacheMs; ; ageMaxMs = retryMs) {
      const keys = (await this.#keys.get(ageMaxMs)) as unknown as JSONWebKeySet;
      try {
        return (await jwtVerify(idToken, createLocalJWKSet(keys), options)).payload;
      } catch (error) {
        if (error instanceof errors.JWKSNoMatchingKey && ageMaxMs !== retryMs) continue;
        const isAudience =
          error instanceof errors.JWTClaimValidationFailed && error.claim === 'aud';
        const reason = isAudience ? `its audience must be ${audience}` : messageOf(error);
        throw new ClusterError('UNAUTHENTICATED', `the ID token is not valid: ${reason}`);
      }
    }
  }

  /** `verifier` is used only if the provider demands PKCE, as Keycloak can: it is no part of RFC 8628. */
  async startLogin(verifier: string): Promise<StartLoginResponse> {
    const scope = await this.#scope();
    const plain = await this.#post('device_authorization_endpoint', { scope });
    const needsPkce = plain['error'] === 'invalid_request';
    const pkce = { code_challenge: digestOf(verifier), code_challenge_method: 'S256' };
    const answer = needsPkce
      ? await this.#post('device_authorization_endpoint', { scope, ...pkce })
      : plain;
    if (text(answer['device_code']) === '') throw this.#refusal(answer);
    const urls = ['verification_uri_complete', 'verification_uri', 'verification_url'];
    return StartLoginResponse.create({
      provider: this.#spec.name,
      deviceCode: (needsPkce ? `pkce:${verifier}:` : '') + text(answer['device_code']),
      userCode: text(answer['user_code']),
      verificationUrl: urls.map((name) => text(answer[name])).find(Boolean) ?? '',
      intervalMs: secondsOr(answer['interval'], 5),
      lifeMs: secondsOr(answer['expires_in'], 600),
    });
  }

  async pollLogin(deviceCode: string): Promise<Confirmation | 'pending' | 'slow-down'> {
    const [, verifier, code = deviceCode] = withVerifier.exec(deviceCode) ?? [];
    const answer = await this.#post('token_endpoint', {
      grant_type: 'urn:ietf:params:oauth:grant-type:device_code',
      device_code: code,
      ...(verifier !== undefined && { code_verifier: verifier }),
    });
    if (answer['error'] === 'authorization_pending') return 'pending';
    if (answer['error'] === 'slow_down') return 'slow-down';
    this.#requireTokens(answer);
    const claims = await this.verify(text(answer['id_token']), this.#spec.clientId);
    const refreshToken = text(answer['refresh_token']);
    return { refreshToken, claims: await this.#withUserInfo(claims, answer) };
  }

  /** Where a browser logs in. State and nonce follow from `verifier`, which only that browser has. */
  async loginPage(redirectUri: string, verifier: string): Promise<string> {
    const url = new URL(await this.#endpoint('authorization_endpoint'));
    const fields = {
      response_type: 'code',
      client_id: this.#spec.clientId,
      redirect_uri: redirectUri,
      scope: await this.#scope(),
      state: this.#bound('state', verifier),
      nonce: this.#bound('nonce', verifier),
      code_challenge: digestOf(verifier),
      code_challenge_method: 'S256',
    };
    for (const [name, value] of Object.entries(fields)) url.searchParams.set(name, value);
    return url.href;
  }

  /** Completes the login that `loginPage` has started. */
  async redeemCode(request: FinishBrowserLoginRequest): Promise<Confirmation> {
    const { redirectUri, verifier } = request;
    const query = Object.fromEntries(new URLSearchParams(request.query));
    // RFC 9207: the code of one provider must not be sent to another.
    const { state, code, iss = this.#spec.issuer } = query;
    if (verifier === '' || state !== this.#bound('state', verifier) || iss !== this.#spec.issuer)
      throw notStartedHere();
    if (code === undefined) this.#requireTokens({ ...query, access_token: '' });
    const answer = await this.#post('token_endpoint', {
      grant_type: 'authorization_code',
      code: code ?? '',
      redirect_uri: redirectUri,
      code_verifier: verifier,
    });
    this.#requireTokens(answer);
    const claims = await this.verify(text(answer['id_token']), this.#spec.clientId);
    if (claims['nonce'] !== this.#bound('nonce', verifier)) throw notStartedHere();
    const refreshToken = text(answer['refresh_token']);
    return { refreshToken, claims: await this.#withUserInfo(claims, answer) };
  }

  /** Asks again about `subject`. `save` gets a new refresh token at once, since the old one is used up whatever follows. */
  async refresh(
    refreshToken: string,
    subject: string,
    save: (refreshToken: string) => Promise<void>,
  ): Promise<Json> {
    const form = { grant_type: 'refresh_token', refresh_token: refreshToken };
    const answer = await this.#post('token_endpoint', form);
    // Dex calls it an invalid request.
    const hasEnded = /^refresh token (?:expired|is invalid)/i.test(
      text(answer['error_description']),
    );
    this.#requireTokens(hasEnded ? { error: 'invalid_grant' } : answer);
    const next = text(answer['refresh_token']);
    if (next !== '' && next !== refreshToken) await save(next);
    const idToken = text(answer['id_token']);
    const claims =
      idToken === '' ? { sub: subject } : await this.verify(idToken, this.#spec.clientId);
    if (claims.sub !== subject) throw anotherPerson();
    return this.#withUserInfo(claims, answer);
  }

  #bound(purpose: string, verifier: string): string {
    return digestOf(`${purpose} ${this.#spec.issuer} ${verifier}`);
  }

  async #scope(): Promise<string> {
    const supported = texts((await this.#metadata.get())['scopes_supported']);
    const optional = ['groups', 'offline_access'].filter((scope) => supported.includes(scope));
    const { scopes } = this.#spec;
    const asked = ['openid', ...(scopes.length > 0 ? scopes : ['profile', 'email', ...optional])];
    return [...new Set(asked)].join(' ');
  }

  /** Many providers tell groups and names only at the UserInfo endpoint. */
  async #withUserInfo(claims: JWTPayload, tokens: Json): Promise<Json> {
    const url = text((await this.#metadata.get())['userinfo_endpoint']);
    if (url === '' || groupsClaimOf(this.#spec, claims) !== undefined) return claims;
    const info = await this.#get(url, `Bearer ${text(tokens['access_token'])}`);
    if (info['sub'] !== claims.sub) throw anotherPerson();
    return { ...info, ...claims };
  }

  #requireTokens(answer: Json): void {
    if (text(answer['access_token']) !== '') return;
    const error = text(answer['error']);
    // The second is Entra ID's name.
    const isDenied = ['access_denied', 'authorization_declined'].includes(error);
    if (!isDenied && !['expired_token', 'invalid_grant'].includes(error))
      throw this.#refusal(answer);
    const what = isDenied ? 'was denied' : 'has expired or was revoked';
    throw new ClusterError(
      'UNAUTHENTICATED',
      `the login ${what} at ${this.#spec.issuer}: log in again`,
    );
  }

  #refusal(answer: Json): ClusterError {
    if (answer['error'] === 'slow_down')
      return new ClusterError(
        'LIMIT_EXCEEDED',
        `provider ${this.#spec.name} has had too many requests from this cluster: try again later, or ask its admin to raise the rate limit`,
      );
    const reason = [answer['error'], answer['error_description']].map(text).filter(Boolean);
    return new ClusterError(
      'FAILED_PRECONDITION',
      `provider ${this.#spec.name} refuses this cluster with ${quoted(reason.join(': '))}: an admin should check the client's ID, secret and scopes, and that it may use the device code, or for the dashboard the authorization code`,
    );
  }

  async #discover(): Promise<Json> {
    const { issuer } = this.#spec;
    const metadata = await this.#get(
      `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`,
    );
    if (metadata['issuer'] === issuer) return metadata;
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the provider at ${issuer} calls itself ${quoted(text(metadata['issuer']))}: use exactly that as the issuer`,
    );
  }

  async #endpoint(name: string): Promise<string> {
    const url = text((await this.#metadata.get())[name]);
    if (url !== '') return url;
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the provider at ${this.#spec.issuer} has no ${name}: turn that feature on there`,
    );
  }

  async #get(url: string, authorization?: string): Promise<Json> {
    const { status, body } = await askProvider({ url, caPem: this.#spec.caPem, authorization });
    if (status === 200) return body;
    throw new ClusterError('UNAVAILABLE', `cannot ask the provider at ${url}: status ${status}`);
  }

  async #post(endpoint: string, fields: Readonly<Record<string, string>>): Promise<Json> {
    return askAsClient(this.#spec, {
      url: await this.#endpoint(endpoint),
      fields,
      methods: texts((await this.#metadata.get())['token_endpoint_auth_methods_supported']),
      isDeviceEndpoint: endpoint === 'device_authorization_endpoint',
    });
  }
}

function notStartedHere(): ClusterError {
  return new ClusterError(
    'UNAUTHENTICATED',
    'this login was not started in this tab: log in again',
  );
}

function anotherPerson(): ClusterError {
  return new ClusterError(
    'UNAUTHENTICATED',
    'the provider has answered about another person: log in again',
  );
}

export type ClientOf = (spec: ProviderSpec, use?: 'dashboard') => ProviderClient;

/** The clients of each stored spec are kept, so that their documents are fetched once. */
export function providerClients(clock: Clock): ClientOf {
  const clients = new WeakMap<ProviderSpec, ProviderClient>();
  const dashboards = new WeakMap<ProviderSpec, ProviderClient>();
  return (spec, use) => {
    const { dashboardClientId: clientId, dashboardClientSecret: clientSecret } = spec;
    return use === 'dashboard' && clientId
      ? dashboards.getOrInsertComputed(
          spec,
          () => new ProviderClient({ ...spec, clientId, clientSecret }, clock),
        )
      : clients.getOrInsertComputed(spec, () => new ProviderClient(spec, clock));
  };
}
