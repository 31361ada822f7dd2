import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { pullChart, pushChart } from '#cli/chart/chart-registry-io';
import { RegistryConnection } from '#cli/chart/registry-request-io';
import type { RegistryAccess } from '#cli/chart/registry-request-io';
import type { ChartMetadata } from '#spec/chart/chart';
import { makeCertificate } from '#test/_support/certificates';
import { refusal } from '#test/_support/control';
import * as real from '#test/_support/real-registry';
import { TinyProxy } from '#test/_support/tiny-proxy';
import { redirectTo, startRegistry } from '#test/_support/tiny-registry';
import type { TinyRegistry } from '#test/_support/tiny-registry';
import { blobOf, descriptorOf } from '../../scripts/image-archive.ts';

const { signal } = new AbortController();
const login = { kind: 'token', username: 'ann', password: 'secret' } as const;

/** With docker's login for `host`. */
function accessTo(
  t: ExecutionContext,
  host: string,
  password: string = login.password,
): RegistryAccess {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-docker-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const auths = { [host]: { auth: btoa(`${login.username}:${password}`) } };
  writeFileSync(join(folder, 'config.json'), JSON.stringify({ auths }));
  return { env: { DOCKER_CONFIG: folder }, signal };
}

test("the password goes to the registry's own token server", async (t) => {
  const { host } = await startRegistry(t, { login });
  t.is(
    (await new RegistryConnection({ host, path: 'charts/web' }, accessTo(t, host)).send('/v2/'))
      .status,
    200,
  );
});

test('the password does not go to a token server that the target of a redirect or upload names', async (t) => {
  const other = await startRegistry(t, { login });
  const { host } = await startRegistry(t, redirectTo(`http://${other.host}`));
  const registry = new RegistryConnection({ host, path: 'charts/web' }, accessTo(t, host));
  const errors = [
    await refusal(registry.send('manifests/1')),
    await refusal(registry.send(new URL(`http://${other.host}/upload`), { method: 'PUT' })),
  ];
  const leaks = other.seen.filter((one) => one.path === '/token' || one.authorization !== '');
  t.deepEqual(leaks, []);
  for (const error of errors)
    t.regex(error, new RegExp(`^REGISTRY_UNAUTHORIZED: .* redirects to http://${other.host},`));
});

test('a registry with TLS cannot send the client to plain HTTP', async (t) => {
  const plain = await startRegistry(t, { login });
  const tls = makeCertificate('IP:127.0.0.1');
  for (const options of [
    redirectTo(`http://${plain.host}`),
    { login: { ...login, realm: `http://${plain.host}/token` } },
  ]) {
    const { host } = await startRegistry(t, { ...options, tls });
    const registry = new RegistryConnection(
      { host, path: 'charts/web' },
      { ...accessTo(t, host), ca: tls.ca },
    );
    t.regex(
      await refusal(registry.send('/v2/')),
      /^REGISTRY_UNAVAILABLE: .*(?:not use TLS|not an https address)/,
    );
  }
  t.deepEqual(plain.seen, []);
});

test('the explanation of a registry or its token server is part of the error', async (t) => {
  const body = JSON.stringify({ errors: [{ message: 'see\u001b "the" plan' }] });
  const headers = { 'www-authenticate': 'Basic realm="x"' };
  const failing = (status: number) =>
    startRegistry(t, { fault: () => ({ kind: 'status', status, headers, body }) });
  const realm = `http://${(await failing(429)).host}/auth`;
  for (const { host } of [
    await failing(429),
    await failing(401),
    await failing(404),
    await startRegistry(t, { login: { ...login, realm } }),
  ])
    t.regex(
      await refusal(pullChart(`oci://${host}/web`, '1.0.0', accessTo(t, host))),
      /\(see "the" plan\)/,
    );
});

/** Returns the digest of the manifest. The archive is the version's text. */
function putChart(registry: TinyRegistry, version: string): string {
  const layer = blobOf('application/vnd.cncf.helm.chart.content.v1.tar+gzip', version);
  const text = JSON.stringify({ layers: [descriptorOf(layer)] });
  const manifest = blobOf('application/vnd.oci.image.manifest.v1+json', text);
  registry.put('web', version, { names: [], layers: [], config: layer, manifest });
  return manifest.digest;
}

/** Has 100 tags a page like Quay, and refuses a page size above 1,000 like Amazon ECR. */
async function pagingRegistry(t: ExecutionContext, tags: readonly string[], isEndless = false) {
  const registry: TinyRegistry = await startRegistry(t, {
    fault(path) {
      if (!path.endsWith('/tags/list')) return undefined;
      const query = new URLSearchParams(registry.seen.at(-1)?.query);
      if (Number(query.get('n')) > 1_000) return { kind: 'status', status: 400 };
      const from = isEndless ? 0 : tags.indexOf(query.get('last') ?? '') + 1;
      const page = tags.slice(from, isEndless ? undefined : from + 100);
      const link = `<${path}?n=100>; rel="first", <${path}?n=100&last=${page.at(-1)}>; rel="next"`;
      const headers = isEndless || from + 100 < tags.length ? { link } : {};
      return { kind: 'status', status: 200, headers, body: JSON.stringify({ tags: page }) };
    },
  });
  return registry;
}

test('the newest version is chosen from all pages of tags', async (t) => {
  const tags = Array.from({ length: 250 }, (_, at) => `${1 + Math.floor(at / 50)}.${at % 50}.0`);
  const registry = await pagingRegistry(t, tags);
  for (const tag of tags) putChart(registry, tag);
  const pull = async (constraint: string, { host } = registry): Promise<string> =>
    String((await pullChart(`oci://${host}/web`, constraint, accessTo(t, host))).archive);
  t.deepEqual([await pull(''), await pull('^3')], ['5.49.0', '3.49.0']);
  const endless = await pagingRegistry(t, Array(50_000).fill('1.0.0'), true);
  t.regex(await refusal(pull('', endless)), /^LIMIT_EXCEEDED: .*--version/);
});

test("Docker Hub is asked at its API's host, with the login of a plain docker login", async (t) => {
  const tls = makeCertificate('DNS:registry-1.docker.io');
  const registry = await startRegistry(t, { tls, login: { ...login, kind: 'basic' } });
  putChart(registry, '1.0.0');
  const proxy = new TinyProxy({ portOf: () => Number(registry.host.split(':')[1]) });
  const HTTPS_PROXY = `http://${await proxy.start()}`;
  t.teardown(() => proxy.stop());
  for (const key of ['https://index.docker.io/v1/', 'registry-1.docker.io']) {
    const access = { signal, ca: tls.ca, env: { ...accessTo(t, key).env, HTTPS_PROXY } };
    for (const host of ['docker.io', 'registry-1.docker.io'])
      t.is((await pullChart(`oci://${host}/web`, '1.0.0', access)).name, `${host}/web:1.0.0`);
  }
  t.deepEqual([...new Set(proxy.seen)], ['CONNECT registry-1.docker.io:443']);
});

test('a reference with a digest gets that content or nothing', async (t) => {
  const registry = await startRegistry(t);
  const [first] = [putChart(registry, '1.0.0'), putChart(registry, '2.0.0')];
  const pull = (rest: string, version = '') =>
    pullChart(`oci://${registry.host}/web${rest}`, version, accessTo(t, registry.host));
  for (const rest of [`@${first}`, `:1.0.0@${first}`])
    t.is(String((await pull(rest)).archive), '1.0.0');
  for (const other of [() => pull(`:2.0.0@${first}`), () => pull(`@${first}`, '2.0.0')])
    t.regex(await refusal(other()), /^IMAGE_INVALID: .*not the one in the reference/);
});

(real.whyNoRegistry() === undefined ? test : test.skip)(
  "long: Docker's registry takes a chart and gives it back, with a login and its own CA",
  async (t) => {
    const registry = await real.startRegistry();
    t.teardown(() => registry.stop());
    const { host, password, caPem: ca } = registry;
    const metadata = { name: 'web', version: '1.2.0', description: '' } as ChartMetadata;
    const push = (access: RegistryAccess) =>
      pushChart(Buffer.from('archive'), metadata, `oci://${host}/charts`, access);
    t.regex(
      await refusal(push({ ...accessTo(t, 'other.invalid'), ca })),
      /^REGISTRY_UNAUTHORIZED: .*docker login/,
    );
    t.regex(await refusal(push({ ...accessTo(t, host), ca })), /^REGISTRY_UNAUTHORIZED: /);
    const access = { ...accessTo(t, host, password), ca };
    const other = { ...access, ca: makeCertificate('IP:127.0.0.1').ca };
    t.regex(await refusal(push(other)), /unknown authority.*--ca-file/);
    const { digest } = await push(access);
    const pulled = await pullChart(`oci://${host}/charts/web`, '^1', access);
    t.deepEqual([String(pulled.archive), pulled.digest], ['archive', digest]);
  },
);
