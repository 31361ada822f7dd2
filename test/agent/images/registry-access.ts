import test from 'ava';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { silentLogger, noProxy } from '#lib';
import { systemClock } from '#lib/clock-io';
import { RegistryAuth, RegistryLogin } from '#proto';
import type { ProxySettings } from '#lib';
import { parseReference } from '#archive/images-io';
import { RegistryAccess } from '#agent/images/registry-access-io';
import { TrustStore } from '#lib/trust-io';
import { makeCertificate } from '#test/_support/certificates';
import { refusal } from '#test/_support/control';
import { poll } from '#test/_support/poll';
import { TinyProxy } from '#test/_support/tiny-proxy';
import { TinyRegistry } from '#test/_support/tiny-registry';
import type { TinyRegistryOptions } from '#test/_support/tiny-registry';
import { blobOf } from '../../../scripts/image-archive.ts';

const signal = AbortSignal.timeout(120_000);
const manifest = blobOf('application/vnd.oci.image.manifest.v1+json', '{"schemaVersion":2}');
const named = makeCertificate('DNS:registry.example');

async function serve(t: ExecutionContext, options: TinyRegistryOptions = {}) {
  const registry = new TinyRegistry(options);
  const host = await registry.start();
  t.teardown(() => registry.stop());
  registry.putManifest('team/web', '1', manifest);
  return { registry, host, port: Number(host.split(':')[1]) };
}

function folderOf(t: ExecutionContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-access-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

interface Place {
  readonly folder?: string;
  readonly proxy?: Partial<ProxySettings>;
  readonly logins?: readonly RegistryLogin[];
  readonly hostFile?: string;
}

/** Requests the manifest of `image` as a pull does; returns the start of its digest, or the error. */
function open(t: ExecutionContext, place: Place = {}) {
  const access = new RegistryAccess({
    config: {
      folders: [place.folder ?? folderOf(t)],
      trust: new TrustStore({ files: [place.hostFile ?? '/nowhere'], folders: [] }),
    },
    proxy: { ...noProxy, ...place.proxy },
    clock: systemClock(),
    log: silentLogger,
  });
  if (place.logins !== undefined) access.setLogins(place.logins);
  const ask = async (image: string, auth?: RegistryAuth, until = signal): Promise<string> => {
    const reference = parseReference(image);
    return await access.first(reference, auth, until, async ({ client }) => {
      const found = await client.manifest(reference.tag, image, until);
      return Buffer.from(found.bytes).toString();
    });
  };
  return { access, ask };
}

const loginOf = (registry: string, auth: Partial<RegistryAuth>): RegistryLogin =>
  RegistryLogin.create({ registry, auth: RegistryAuth.create(auth) });
const ann = { username: 'ann', password: 'secret' };
const content = '{"schemaVersion":2}';

test('through a proxy the TLS connection ends at the registry', async (t) => {
  const { port } = await serve(t, { tls: named });
  const proxy = new TinyProxy({ portOf: () => port });
  const address = await proxy.start();
  t.teardown(() => proxy.stop());
  const folder = folderOf(t);
  mkdirSync(join(folder, 'registry.example'));
  writeFileSync(join(folder, 'registry.example/ca.crt'), named.ca);
  const { ask } = open(t, { folder, logins: [], proxy: { https: `http://joe:p%40ss@${address}` } });
  t.is(await ask('registry.example/team/web:1'), content);
  t.deepEqual(proxy.seen, ['CONNECT registry.example:443']);
  t.deepEqual(proxy.authorizations, [`Basic ${btoa('joe:p@ss')}`]);
  await poll('no connection is left', () => Promise.resolve(proxy.connectionCount === 0));
});

test('errors name a proxy that refuses or does not respond, and the request can be aborted', async (t) => {
  const proxy = new TinyProxy({ portOf: () => undefined });
  const address = await proxy.start();
  t.teardown(() => proxy.stop());
  const through = (https: string) => open(t, { logins: [], proxy: { https } }).ask;
  const image = 'registry.example/team/web:1';
  const refused = await refusal(through(`http://joe:hunter2@${address}`)(image));
  t.regex(refused, new RegExp(`^REGISTRY_UNAVAILABLE: .* via http://${address}/: .*403 Forbidden`));
  t.notRegex(refused, /hunter2/);
  await proxy.stop();
  t.regex(await refusal(through(address)(image)), /proxy .* does not answer: .*ECONNREFUSED/);
  t.regex(await refusal(through('socks5://x')(image)), /is not http:\/\/HOST:PORT.*HTTPS_PROXY/);

  const silent = new TinyProxy({ portOf: () => undefined, isSilent: true });
  const ask = through(await silent.start());
  t.teardown(() => silent.stop());
  const giveUp = new AbortController();
  const asked = ask(image, undefined, giveUp.signal);
  await poll('the proxy is asked', () => Promise.resolve(silent.seen.length === 1));
  giveUp.abort(new Error('no longer wanted'));
  await t.throwsAsync(asked, { message: 'no longer wanted' });
});

test('credentials are sent to the registry only, not to a mirror, a storage host or the proxy', async (t) => {
  const storage = await serve(t);
  const { registry, port } = await serve(t, {
    login: { kind: 'basic', ...ann },
    fault: (path, count) =>
      path.includes('/manifests/') && count > 0
        ? { kind: 'redirect', to: `http://storage.example${path}` }
        : undefined,
  });
  const proxy = new TinyProxy({
    portOf: (authority) => (authority.startsWith('storage') ? storage.port : port),
  });
  const address = await proxy.start();
  t.teardown(() => proxy.stop());
  const folder = folderOf(t);
  mkdirSync(join(folder, 'registry.example'));
  writeFileSync(join(folder, 'registry.example/registry.yaml'), 'insecure: true');
  const { ask } = open(t, {
    folder,
    logins: [loginOf('registry.example', ann)],
    proxy: { http: `http://joe:other@${address}` },
  });
  t.is(await ask('registry.example/team/web:1'), content);
  t.is(proxy.seen.at(-1), 'GET http://storage.example/v2/team/web/manifests/1');
  t.true(proxy.authorizations.every((one) => one === `Basic ${btoa('joe:other')}`));
  t.deepEqual(
    [...new Set(registry.seen.map(({ authorization }) => authorization))],
    ['', `Basic ${btoa('ann:secret')}`],
  );
  t.deepEqual([...new Set(storage.registry.seen.map(({ authorization }) => authorization))], ['']);
});

for (const kind of ['basic', 'token'] as const)
  test(`the cluster's credentials are used if a service has none or invalid ones (${kind})`, async (t) => {
    const { host, registry } = await serve(t, { login: { kind, ...ann } });
    const image = `${host}/team/web:1`;
    const stale = RegistryAuth.create({ username: 'ann', password: 'of last year' });
    const { ask, access } = open(t, { logins: [loginOf(host, ann)] });
    t.is(await ask(image), content);
    t.is(await ask(image, stale), content);
    access.setLogins([loginOf(host, stale)]);
    t.is(await ask(image, RegistryAuth.create(ann)), content, "the service's own come first");
    t.regex(await refusal(ask(image)), /^REGISTRY_UNAUTHORIZED: .*password of user ann/);
    access.setLogins([]);
    t.regex(await refusal(ask(image)), /^REGISTRY_UNAUTHORIZED: .*tsctl login/);
    t.true(registry.seen.length > 0);
  });

test('public images can be pulled with expired credentials', async (t) => {
  const { host } = await serve(t);
  const { ask } = open(t, { logins: [loginOf(host, ann)] });
  t.is(await ask(`${host}/team/web:1`), content);
});

test("after an agent start, a denied pull waits for the cluster's credentials", async (t) => {
  const { host, registry } = await serve(t, { login: { kind: 'basic', ...ann } });
  const { ask, access } = open(t);
  const asked = ask(`${host}/team/web:1`);
  await poll('the registry has refused', () => Promise.resolve(registry.seen.length > 0));
  access.setLogins([loginOf(host, ann)]);
  t.is(await asked, content);
});

test('an identity token is accepted by a registry with a token server', async (t) => {
  const identityToken = 'refresh me';
  const { host } = await serve(t, { login: { kind: 'token', ...ann, identityToken } });
  const image = `${host}/team/web:1`;
  const { ask, access } = open(t, { logins: [loginOf(host, { identityToken })] });
  t.is(await ask(image), content);
  await t.notThrowsAsync(access.checkLogin(loginOf(host, { identityToken }), signal));
  const stale = loginOf(host, { identityToken: 'old' });
  t.regex(await refusal(access.checkLogin(stale, signal)), /denied the login: check the identity/);
});

test('credentials are checked without an image', async (t) => {
  for (const kind of ['basic', 'token'] as const) {
    const { host, registry } = await serve(t, { login: { kind, ...ann } });
    const { access } = open(t, { logins: [] });
    await access.checkLogin(loginOf(host, ann), signal);
    t.true(registry.seen.every(({ path }) => path === '/v2/' || path === '/token'));
    t.false(
      registry.seen.some(({ query }) => query.includes('scope')),
      'of no image',
    );
    const wrong = loginOf(host, { username: 'ann', password: 'guess' });
    const text = await refusal(access.checkLogin(wrong, signal));
    t.regex(
      text,
      /^REGISTRY_UNAUTHORIZED: registry .* denied the login: check the password of user ann/,
    );
    t.notRegex(text, /guess/);
  }
  const { access } = open(t, { logins: [] });
  t.regex(
    await refusal(access.checkLogin(loginOf('127.0.0.1:1', ann), signal)),
    /^REGISTRY_UNAVAILABLE: registry 127.0.0.1:1 does not answer for a login/,
  );
});

test("the host's certificate authorities are trusted, new ones without a restart", async (t) => {
  const { port } = await serve(t, { tls: named });
  const proxy = new TinyProxy({ portOf: () => port });
  const https = await proxy.start();
  t.teardown(() => proxy.stop());
  const hostFile = join(folderOf(t), 'ca-certificates.crt');
  writeFileSync(hostFile, makeCertificate('DNS:other').ca);
  const { ask } = open(t, { hostFile, logins: [], proxy: { https } });
  const image = 'registry.example/team/web:1';
  t.regex(
    await refusal(ask(image)),
    /^REGISTRY_UNAVAILABLE: registry registry.example has a certificate from an unknown authority.*put its CA into .*\/registry.example\/ca.crt on every node, or add it to the trust store of the hosts/,
  );
  writeFileSync(hostFile, `${makeCertificate('DNS:other').ca}${named.ca}`);
  t.is(await ask(image), content);
  t.regex(
    await refusal(ask('elsewhere.example/team/web:1')),
    /certificate for another name \(DNS:registry.example\): use a name that it covers/,
  );
});

test('errors name an expired certificate and an invalid certificate file', async (t) => {
  const expired = makeCertificate('DNS:registry.example', -1);
  const { port } = await serve(t, { tls: expired });
  const proxy = new TinyProxy({ portOf: () => port });
  const https = await proxy.start();
  t.teardown(() => proxy.stop());
  const folder = folderOf(t);
  const file = join(folder, 'registry.example/ca.crt');
  mkdirSync(join(folder, 'registry.example'));
  writeFileSync(file, expired.ca);
  const { ask } = open(t, { folder, logins: [], proxy: { https } });
  const image = 'registry.example/team/web:1';
  t.regex(await refusal(ask(image)), /has an expired certificate: renew it at the registry/);
  writeFileSync(file, 'not a certificate');
  t.regex(await refusal(ask(image)), new RegExp(`^INVALID_ARGUMENT: ${file} is not a certificate`));
});

test('a mirror gets its own credentials, never the credentials of the registry it mirrors', async (t) => {
  const mirror = await serve(t, { login: { kind: 'basic', username: 'mia', password: 'mirror' } });
  const { host, registry } = await serve(t, { login: { kind: 'basic', ...ann } });
  const folder = folderOf(t);
  mkdirSync(join(folder, host));
  writeFileSync(join(folder, host, 'registry.yaml'), `mirrors: ['${mirror.host}']`);
  const { ask, access } = open(t, { folder, logins: [loginOf(host, ann)] });
  t.is(await ask(`${host}/team/web:1`), content);
  t.true(mirror.registry.seen.every(({ authorization }) => authorization === ''));
  const before = registry.seen.length;
  access.setLogins([
    loginOf(host, ann),
    loginOf(mirror.host, { username: 'mia', password: 'mirror' }),
  ]);
  t.is(await ask(`${host}/team/web:1`, RegistryAuth.create(ann)), content);
  t.is(registry.seen.length, before, 'the mirror has served it');
  t.false(
    mirror.registry.seen.some(
      ({ authorization }) => authorization === `Basic ${btoa('ann:secret')}`,
    ),
  );
});

test('a proxy may use TLS with a certificate that the host trusts', async (t) => {
  const { port } = await serve(t, { tls: named });
  const own = makeCertificate('IP:127.0.0.1');
  const proxy = new TinyProxy({ portOf: () => port, tls: own });
  const https = `https://${await proxy.start()}`;
  t.teardown(() => proxy.stop());
  const hostFile = join(folderOf(t), 'ca-certificates.crt');
  writeFileSync(hostFile, `${own.ca}${named.ca}`);
  const { ask } = open(t, { hostFile, logins: [], proxy: { https } });
  t.is(await ask('registry.example/team/web:1'), content);
  t.deepEqual(proxy.seen, ['CONNECT registry.example:443']);
});
