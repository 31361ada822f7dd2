/** A real OpenID Connect provider on loopback, and a person who uses its pages. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ExecutionContext } from 'ava';
import { SignJWT, exportJWK, generateKeyPair } from 'jose';
import type { JWK, JWTPayload } from 'jose';
import Provider from 'oidc-provider';

export const clientId = 'tessera';
export const clientSecret = 'the secret: of+the/client';

export class TestProvider {
  readonly issuer: string;
  /** Account -> groups. */
  readonly accounts = new Map<string, readonly string[]>();
  isDown = false;
  requests = 0;
  #key: JWK = {};
  #listener: RequestListener | undefined;

  readonly #redirectUri: string;

  private constructor(issuer: string, redirectUri: string) {
    this.#redirectUri = redirectUri;
    this.issuer = issuer;
  }

  /** With `redirectUri`, browsers can log in too. */
  static async start(t: ExecutionContext, redirectUri = ''): Promise<TestProvider> {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    t.teardown(() => server.close().closeAllConnections());
    const provider = new TestProvider(
      `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      redirectUri,
    );
    await provider.rotateKey();
    server.on('request', (request, response) => {
      provider.requests++;
      if (provider.isDown) response.writeHead(503).end();
      else provider.#listener?.(request, response);
    });
    return provider;
  }

  /** Signs with a new key from now on, and withdraws the old one. */
  async rotateKey(): Promise<void> {
    const { privateKey } = await generateKeyPair('ES256', { extractable: true });
    this.#key = { ...(await exportJWK(privateKey)), kid: randomUUID(), alg: 'ES256' };
    const models = [
      'AccessToken',
      'AuthorizationCode',
      'DeviceCode',
      'Grant',
      'IdToken',
      'Interaction',
      'RefreshToken',
      'Session',
    ];
    const hasBrowser = this.#redirectUri !== '';
    const provider = new Provider(this.issuer, {
      jwks: { keys: [this.#key] },
      clients: [
        {
          client_id: clientId,
          client_secret: clientSecret,
          grant_types: [
            'urn:ietf:params:oauth:grant-type:device_code',
            'refresh_token',
            ...(hasBrowser ? ['authorization_code'] : []),
          ],
          response_types: hasBrowser ? ['code'] : [],
          redirect_uris: hasBrowser ? [this.#redirectUri] : [],
          id_token_signed_response_alg: 'ES256',
        },
      ],
      features: { deviceFlow: { enabled: true } },
      claims: {
        email: ['email', 'email_verified'],
        profile: ['preferred_username'],
        groups: ['groups'],
      },
      ttl: Object.fromEntries(models.map((model) => [model, 24 * 3600])),
      // A refresh token that is used twice then ends the login.
      rotateRefreshToken: true,
      pkce: { required: () => true },
      findAccount: (_context, sub) => {
        const groups = this.accounts.get(sub);
        const claims = { sub, groups, email: `${sub}@example.com`, email_verified: true };
        return groups && { accountId: sub, claims: () => claims };
      },
    }).callback();
    this.#listener = (request, response) => void provider(request, response);
  }

  /** An ID token such as a CI job gets. */
  sign(claims: JWTPayload): Promise<string> {
    const iat = Math.floor(Date.now() / 1000);
    return new SignJWT({ iss: this.issuer, sub: 'job', iat, exp: iat + 3600, ...claims })
      .setProtectedHeader({ alg: 'ES256', kid: this.#key.kid ?? '' })
      .sign(this.#key);
  }

  /** Opens the page, and submits each form as `account` until none is left. */
  async confirm(verificationUrl: string, account: string): Promise<void> {
    const cookies = new Map<string, string>();
    let [url, form] = [verificationUrl, undefined as URLSearchParams | undefined];
    for (let step = 0; step < 20; step++) {
      const answer = await fetch(url, {
        redirect: 'manual',
        headers: { cookie: [...cookies.values()].join('; ') },
        ...(form && { method: 'POST', body: form }),
      });
      for (const line of answer.headers.getSetCookie())
        cookies.set(line.replace(/=.*/, ''), line.replace(/;.*/, ''));
      const page = await answer.text();
      if (page.includes('Sign-in Success')) return;
      const location = answer.headers.get('location');
      const next = location ?? /<form[^>]* action="([^"]+)"/.exec(page)?.[1];
      if (next === undefined) throw new Error(`${url}: ${page}`);
      const hidden = [...page.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g)];
      const fields = Object.fromEntries(hidden.map(([, name = '', value = '']) => [name, value]));
      form =
        location === null
          ? new URLSearchParams({ ...fields, login: account, password: 'any' })
          : undefined;
      url = new URL(next, url).href;
    }
    throw new Error('the pages of the provider do not end');
  }
}
