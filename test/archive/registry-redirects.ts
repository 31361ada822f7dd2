import test from 'ava';
import type { ExecutionContext } from 'ava';
import { RegistryAuth } from '#proto';
import { HttpClient } from '#lib/http-client-io';
import { RegistryClient } from '#archive/registry-io';
import { makeCertificate } from '../_support/certificates.ts';
import { refusal } from '../_support/control.ts';
import { redirectTo, startRegistry } from '../_support/tiny-registry.ts';

const { signal } = new AbortController();
const login = { kind: 'token', username: 'ann', password: 'secret' } as const;
const advice = { addAuthority: '', login: 'tsctl login' };

function clientOf(t: ExecutionContext, address: string, auth: RegistryAuth): RegistryClient {
  const http = new HttpClient();
  t.teardown(() => http.close());
  const url = new URL(address);
  const endpoint = { host: url.host, url, trust: undefined, isVerified: false };
  return new RegistryClient({ endpoint, path: 'team/web', auth, http, advice });
}

for (const [what, auth] of [
  ['password', RegistryAuth.create(login)],
  ['identity token', RegistryAuth.create({ identityToken: 'refresh' })],
] as const)
  test(`the ${what} does not go to a token server that the target of a redirect names`, async (t) => {
    const other = await startRegistry(t, { login });
    const { host } = await startRegistry(t, redirectTo(`http://${other.host}`));
    const client = clientOf(t, `http://${host}`, auth);
    const errors = [
      await refusal(client.check(signal)),
      await refusal(client.manifest('1', 'web', signal)),
      await refusal(client.digest('1', signal)),
      await refusal(Array.fromAsync(client.blob('sha256:0', 0, signal))),
    ];
    const leaks = other.seen.filter((one) => one.path === '/token' || one.authorization !== '');
    t.deepEqual(leaks, []);
    for (const error of errors)
      t.regex(error, new RegExp(`^REGISTRY_UNAUTHORIZED: .* redirects to http://${other.host},`));
  });

test('the password does not follow a redirect of the token server to another origin', async (t) => {
  const other = await startRegistry(t, { login });
  const tokens = await startRegistry(t, {
    fault: () => ({ kind: 'redirect', to: `http://${other.host}/token` }),
  });
  const { host } = await startRegistry(t, {
    login: { ...login, realm: `http://${tokens.host}/auth` },
  });
  await t.throwsAsync(clientOf(t, `http://${host}`, RegistryAuth.create(login)).check(signal));
  t.deepEqual(
    other.seen.map(({ authorization }) => authorization),
    [''],
  );
});

test('a registry with TLS cannot name a token server without it', async (t) => {
  const tokens = await startRegistry(t, { login });
  const { host } = await startRegistry(t, {
    tls: makeCertificate('IP:127.0.0.1'),
    login: { ...login, realm: `http://${tokens.host}/token` },
  });
  const client = clientOf(t, `https://${host}`, RegistryAuth.create(login));
  t.regex(await refusal(client.check(signal)), /not an https address/);
  t.deepEqual(tokens.seen, []);
});
