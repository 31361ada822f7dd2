/** Stand-ins that differ from the standards as the sources and manuals of these providers say. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { loginHandlers, providerAccess } from '#manager/access/auth/oidc/login-handlers';
import { loginRefresher } from '#manager/access/auth/oidc/login-refresher';
import { ProviderClient } from '#manager/access/auth/oidc/provider-client-io';
import { groupsOf, whyNoRole } from '#manager/access/auth/provider-rules';
import { Credential, CredentialHashes, DeviceCredential, Provider, ProviderSpec } from '#proto';
import { SessionState, User } from '#proto';
import { poll } from '#test/_support/poll';
import { makeTestStore } from '#test/_support/test-store';

type Form = Readonly<Record<string, string | undefined>>;
type Answer = { readonly status?: number } & Readonly<Record<string, unknown>>;

const code = { device_code: 'code' };
const tokens = { access_token: 'token' };
const pending = { error: 'authorization_pending' };
const save = (): Promise<void> => Promise.resolve();

/** `answer` gets the credentials of a Basic header as the field `basic`. */
async function aProvider(t: ExecutionContext, answer: (form: Form, isDevice: boolean) => Answer) {
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const basic = request.headers.authorization?.replace(/^Basic (.*)/, (_, one) => atob(one));
      const form = { ...Object.fromEntries(new URLSearchParams(body)), basic };
      const json = request.method === 'GET' ? metadata : answer(form, request.url === '/device');
      response.writeHead(json.status ?? ('error' in json ? 400 : 200)).end(JSON.stringify(json));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const metadata: Answer = {
    issuer,
    authorization_endpoint: `${issuer}/authorize`,
    device_authorization_endpoint: `${issuer}/device`,
    token_endpoint: `${issuer}/token`,
    token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post'],
  };
  const spec = ProviderSpec.create({
    ...{ name: 'sso', issuer, clientId: 'tv', clientSecret: 's1' },
    ...{ dashboardClientId: 'web', dashboardClientSecret: 's2' },
  });
  return { spec, client: new ProviderClient(spec, systemClock()) };
}

test('Dex gets the secret in the form of the device request, and can end a login', async (t) => {
  const secrets: unknown[] = [];
  let description = '';
  const { client } = await aProvider(t, (form, isDevice) => {
    if (!isDevice) return { error: 'invalid_request', error_description: description };
    secrets.push(form['client_secret']);
    return code;
  });
  await client.startLogin('verifier');
  t.deepEqual(secrets, ['s1']);
  for (description of [
    'Refresh token expired.',
    'Refresh token is invalid or has already been claimed by another client.',
  ])
    await t.throwsAsync(client.refresh('r', 'ann', save), { code: 'UNAUTHENTICATED' });
  description = 'Unsupported scope.';
  await t.throwsAsync(client.refresh('r', 'ann', save), { code: 'FAILED_PRECONDITION' });
});

for (const [name, accepts] of Object.entries<(form: Form) => boolean>({
  'only in the header, as Okta': (form) => form['basic'] === 'tv:s1' && !form['client_id'],
  'in the header with its ID in the form': (form) => !!form['basic'] && form['client_id'] === 'tv',
  'only in the form': (form) => !form['basic'] && form['client_secret'] === 's1',
}))
  test(`a provider may want a client's credentials ${name}`, async (t) => {
    const { client } = await aProvider(t, (form, isDevice) => {
      if (!accepts(form)) return { error: form['basic'] ? 'invalid_request' : 'invalid_client' };
      return isDevice ? code : form['device_code'] ? pending : tokens;
    });
    t.is(await client.pollLogin((await client.startLogin('verifier')).deviceCode), 'pending');
    t.deepEqual(await client.refresh('r', 'ann', save), { sub: 'ann' });
  });

test('Entra ID refreshes a device login without the secret, and has its own name for a denial', async (t) => {
  const { client } = await aProvider(t, (form) => {
    if (form['device_code']) return { error: 'authorization_declined' };
    const hasSecret = form['basic'] ?? form['client_secret'];
    return hasSecret ? { error: 'invalid_client', error_codes: [700025] } : tokens;
  });
  t.deepEqual(await client.refresh('r', 'ann', save), { sub: 'ann' });
  await t.throwsAsync(client.pollLogin('code'), { code: 'UNAUTHENTICATED', message: /was denied/ });
});

test("as Google needs, the dashboard's logins start, finish and are refreshed with its own client", async (t) => {
  const seen: string[] = [];
  const { spec } = await aProvider(t, (form, isDevice) => {
    if (isDevice) return form['client_id'] === 'tv' ? code : { error: 'invalid_client' };
    seen.push(`${form['refresh_token'] ?? form['code']} ${form['basic']}`);
    return { error: 'access_denied' };
  });
  const { store } = makeTestStore();
  const clock = systemClock();
  const basics = {
    store,
    clock,
    random: seededRandom(1),
    log: silentLogger,
    metrics: silentMetrics,
  };
  await store.update((tx) => {
    tx.create('provider', Provider.create({ id: 'p', spec }));
    tx.create('user', User.create({ id: 'u', name: 'ann' }));
    for (const [id, session] of [['device'], ['browser', SessionState.create()]] as const) {
      const hashes = CredentialHashes.create({ refreshToken: id });
      const owner = { userId: 'u', providerId: 'p', issuedAtMs: clock.now() };
      tx.create('credential', Credential.create({ id, hashes, session, ...owner }));
    }
  });
  const providers = providerAccess(clock);
  const logins = loginHandlers({ ...basics, providers, answer: () => DeviceCredential.create() });
  const call = { address: '127.0.0.1:1', signal: new AbortController().signal } as never;
  const request = { provider: '', redirectUri: 'https://a.example/' };
  t.like(await logins.startLogin(request, call), { deviceCode: 'code' });
  const { url, verifier } = await logins.startBrowserLogin(request, call);
  t.is(new URL(url).searchParams.get('client_id'), 'web');
  const query = `code=c&state=${new URL(url).searchParams.get('state')}`;
  await t.throwsAsync(async () => logins.finishBrowserLogin({ ...request, verifier, query }, call));
  const refresher = loginRefresher(basics);
  await refresher.start();
  t.teardown(() => refresher.stop());
  await poll('both refreshes', () => seen.length === 3);
  t.deepEqual(seen.toSorted(), ['browser web:s2', 'c web:s2', 'device tv:s1']);
});

test('Keycloak may demand PKCE for a device code', async (t) => {
  let challenge: string | undefined;
  const { client } = await aProvider(t, (form, isDevice) => {
    if (isDevice) {
      challenge = form['code_challenge'];
      return form['code_challenge_method'] === 'S256' ? code : { error: 'invalid_request' };
    }
    const digest = createHash('sha256').update(form['code_verifier'] ?? '');
    const isRight = digest.digest('base64url') === challenge && form['device_code'] === 'code';
    return isRight ? pending : { error: 'invalid_grant' };
  });
  t.is(await client.pollLogin((await client.startLogin('a-verifier_1')).deviceCode), 'pending');
});

test("Authentik's rate limit is not taken for a wrong setting, and ends no login", async (t) => {
  const { client } = await aProvider(t, () => ({ status: 429, error: 'slow_down' }));
  const limit = { code: 'LIMIT_EXCEEDED', message: /too many requests/ };
  await t.throwsAsync(client.startLogin('verifier'), limit);
  await t.throwsAsync(client.refresh('r', 'ann', save), limit);
});

test('groups can be in a nested claim, and their absence is explained', (t) => {
  const withClaim = (groupsClaim: string): Provider =>
    Provider.create({ spec: ProviderSpec.create({ groupsClaim }) });
  const claims = { 'https://a.example/g': ['a'], resource_access: { 'my.app': { roles: ['b'] } } };
  t.deepEqual(groupsOf(withClaim('https://a.example/g'), claims), ['a']);
  t.deepEqual(groupsOf(withClaim('resource_access.my.app.roles'), claims), ['b']);
  t.deepEqual(groupsOf(withClaim('constructor.name'), claims), []);
  t.regex(whyNoRole(withClaim(''), claims), /no claim .groups./);
  t.regex(whyNoRole(withClaim(''), { _claim_names: { groups: 'src1' } }), /too many/);
});
