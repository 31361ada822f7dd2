/** Stand-ins that differ from the standards as the sources and manuals of these providers say. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { systemClock } from '#lib/clock-io';
import { providerClients } from '#manager/auth/oidc/provider-client-io';
import { groupsOf, whyNoRole } from '#manager/auth/provider-rules';
import { Provider, ProviderSpec } from '#proto';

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
  const clientOf = providerClients(systemClock());
  return { client: clientOf(spec), dashboard: clientOf(spec, 'dashboard') };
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

test('Google gives device codes to one client, and redirects for another', async (t) => {
  const { client, dashboard } = await aProvider(t, (form, isDevice) => {
    if (isDevice) return form['client_id'] === 'tv' ? code : { error: 'invalid_client' };
    return form['basic'] === 'web:s2' ? tokens : { error: 'invalid_grant' };
  });
  t.like(await client.startLogin('verifier'), { deviceCode: 'code' });
  t.regex(await dashboard.loginPage('https://a.example/', 'verifier'), /client_id=web&/);
  t.deepEqual(await dashboard.refresh('r', 'ann', save), { sub: 'ann' });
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
