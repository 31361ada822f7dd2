import test from 'ava';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { ClusterError, silentLogger, silentMetrics, noProxy } from '#lib';
import type { ErrorCode } from '#lib';
import type { BlobDescriptor } from '#archive/images-io';
import { systemClock } from '#lib/clock-io';
import { systemRandom } from '#lib/random-io';
import { Platform, RegistryAuth } from '#proto';
import { parseReference } from '#archive/images-io';
import { RegistryAccess } from '#agent/images/registry-access-io';
import { RegistryFetcher } from '#agent/images/registry-fetcher-io';
import { BlobPeers, Downloads } from '#agent/images/sharing/index';
import { TrustStore } from '#lib/trust-io';
import { MemoryBlobs, TinyRegistry } from '#test/_support/tiny-registry';
import type { TinyRegistryOptions } from '#test/_support/tiny-registry';
import { blobOf, buildImage, descriptorOf } from '../../../scripts/image-archive.ts';
import type { BuiltImage } from '../../../scripts/image-archive.ts';

const platform = Platform.create({ os: 'linux', architecture: 'amd64' });

function image(seed: string, layers = 2): Promise<BuiltImage> {
  return buildImage({
    names: [],
    architecture: 'amd64',
    compression: 'none',
    config: { Cmd: ['sh'] },
    layers: Array.from({ length: layers }, (_, i) => [
      { kind: 'file', path: `file${i}`, content: `${seed}${i}`.repeat(40_000) },
    ]),
  });
}

async function open(t: ExecutionContext, options: TinyRegistryOptions = {}) {
  const registry = new TinyRegistry(options);
  const host = await registry.start();
  t.teardown(() => registry.stop());
  const built = await image('web');
  registry.put('team/web', '1', built);
  const blobs = new MemoryBlobs();
  const folder = mkdtempSync(join(tmpdir(), 'tessera-registries-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  /** Undefined: there is a directory of this name. */
  const configure = (content: string | Buffer | undefined): void => {
    const path = join(folder, host, 'registry.yaml');
    rmSync(path, { force: true });
    mkdirSync(content === undefined ? path : join(folder, host), { recursive: true });
    if (content !== undefined) writeFileSync(path, content);
  };
  const access = new RegistryAccess({
    config: { folders: ['/nowhere', folder], trust: new TrustStore() },
    proxy: noProxy,
    clock: systemClock(),
    log: silentLogger,
  });
  access.setLogins([]);
  const fetcher = () =>
    new RegistryFetcher({
      access,
      blobs,
      readBlob: async (digest) => blobs.blobs.get(digest) ?? Promise.reject(new Error('no blob')),
      peers: new BlobPeers({ clock: systemClock(), log: silentLogger, metrics: silentMetrics }),
      downloads: new Downloads(),
      platform,
      clock: systemClock(),
      random: systemRandom(),
      log: silentLogger,
    });
  const progress: { status: string; bytesDone: number; bytesTotal: number }[] = [];
  const pull = async (
    name: string,
    auth?: RegistryAuth,
    from = fetcher(),
    present?: BlobDescriptor,
  ) => {
    const call = { signal: AbortSignal.timeout(60_000), lease: 'x' };
    const report = (event: (typeof progress)[number]): number => progress.push(event);
    return (await from.fetch(parseReference(name), auth, report, call, present)).target;
  };
  const counted = (part: string) => registry.seen.filter(({ path }) => path.includes(part)).length;
  const resolve = (tag: string, auth?: RegistryAuth): Promise<string> =>
    fetcher().resolve(parseReference(`${host}/team/web:${tag}`), auth, AbortSignal.timeout(60_000));
  /** The methods of the requests for manifests since the last call. */
  const methods = (): readonly string[] =>
    registry.seen
      .splice(0)
      .filter(({ path }) => path.includes('/manifests/'))
      .map(({ method }) => method);
  return {
    registry,
    host,
    built,
    blobs,
    resolve,
    methods,
    pull,
    progress,
    counted,
    fetcher,
    configure,
  };
}

async function refused(
  t: ExecutionContext,
  code: ErrorCode,
  pattern: RegExp,
  work: Promise<unknown>,
): Promise<void> {
  const error = await t.throwsAsync(work, { instanceOf: ClusterError });
  t.is(error?.code, code, error?.message);
  t.regex(error?.message ?? '', pattern);
}

test('an image is fetched with all blobs and its manifest', async (t) => {
  const { host, built, blobs, pull, progress } = await open(t);
  const target = await pull(`${host}/team/web:1`);
  t.is(target.digest, built.manifest.digest);
  for (const blob of [...built.layers, built.config, built.manifest])
    t.deepEqual(Buffer.from(blobs.blobs.get(blob.digest) ?? []), Buffer.from(blob.bytes));
  const last = progress.at(-1);
  t.is(last?.status, 'downloaded');
  t.is(last?.bytesDone, last?.bytesTotal);
});

test("for an index, only this platform's manifest is fetched, and the index is kept", async (t) => {
  const { host, registry, built, blobs, pull } = await open(t);
  const other = await image('other');
  registry.put('team/web', 'other', other);
  const index = blobOf(
    'application/vnd.oci.image.index.v1+json',
    JSON.stringify({
      schemaVersion: 2,
      manifests: [
        { ...descriptorOf(other.manifest), platform: { os: 'linux', architecture: 'arm64' } },
        { ...descriptorOf(built.manifest), platform: { os: 'linux', architecture: 'amd64' } },
      ],
    }),
  );
  registry.putManifest('team/web', 'multi', index);
  const target = await pull(`${host}/team/web:multi`);
  t.is(target.digest, index.digest);
  t.true(blobs.blobs.has(index.digest));
  t.true(blobs.blobs.has(built.manifest.digest));
  t.false(blobs.blobs.has(other.manifest.digest));
});

test('the error for a missing platform lists the available ones', async (t) => {
  const { host, registry, built, pull } = await open(t);
  const manifests = [
    { ...descriptorOf(built.manifest), platform: { os: 'linux', architecture: 's390x' } },
  ];
  const index = blobOf('application/vnd.oci.image.index.v1+json', JSON.stringify({ manifests }));
  registry.putManifest('team/web', 'multi', index);
  await refused(t, 'IMAGE_NOT_FOUND', /linux\/amd64.*linux\/s390x/, pull(`${host}/team/web:multi`));
});

test('a missing image is IMAGE_NOT_FOUND with its name and registry', async (t) => {
  const { host, pull } = await open(t);
  await refused(
    t,
    'IMAGE_NOT_FOUND',
    new RegExp(`image ${host}/team/web:9 not found in registry ${host}: check the name and tag`),
    pull(`${host}/team/web:9`),
  );
});

for (const kind of ['basic', 'token'] as const) {
  const login = { kind, username: 'ann', password: 'secret' };

  test(`a registry with authentication (${kind}) accepts the right password`, async (t) => {
    const { host, built, pull } = await open(t, { login });
    const auth = RegistryAuth.create({ username: 'ann', password: 'secret' });
    t.is((await pull(`${host}/team/web:1`, auth)).digest, built.manifest.digest);
  });

  test(`a registry with authentication (${kind}) rejects a wrong password and anonymous access`, async (t) => {
    const { host, pull } = await open(t, { login });
    const wrong = RegistryAuth.create({ username: 'ann', password: 'guess' });
    const name = `${host}/team/web:1`;
    await refused(
      t,
      'REGISTRY_UNAUTHORIZED',
      /denied access to team\/web.*user ann/,
      pull(name, wrong),
    );
    const error = await t.throwsAsync(pull(name));
    t.regex(error?.message ?? '', /log in/);
    t.notRegex(error?.message ?? '', /guess|secret/);
  });
}

test('an interrupted download is resumed', async (t) => {
  const { host, registry, built, pull } = await open(t, {
    fault: (path, count) =>
      path.includes('/blobs/') && count < 2 ? { kind: 'cut', afterBytes: 50_000 } : undefined,
  });
  await pull(`${host}/team/web:1`);
  const [layer] = built.layers;
  const ranges = registry.seen
    .filter(({ path }) => path.endsWith(layer?.digest ?? 'none'))
    .map(({ range }) => range);
  t.is(ranges[0], '');
  t.true(ranges.length >= 2);
  t.true(
    ranges.slice(1).every((range) => /^bytes=[1-9]\d*-$/.test(range)),
    ranges.join(),
  );
});

test('a request is retried while the registry is busy', async (t) => {
  const { host, built, pull, counted } = await open(t, {
    fault: (path, count) =>
      path.includes('/manifests/') && count === 0 ? { kind: 'status', status: 503 } : undefined,
  });
  t.is((await pull(`${host}/team/web:1`)).digest, built.manifest.digest);
  t.is(counted('/manifests/'), 2);
});

test('a registry that stays busy is REGISTRY_UNAVAILABLE', async (t) => {
  const { host, pull } = await open(t, { fault: () => ({ kind: 'status', status: 500 }) });
  await refused(t, 'REGISTRY_UNAVAILABLE', /responded with status 500/, pull(`${host}/team/web:1`));
});

test('a registry that cannot be reached is REGISTRY_UNAVAILABLE, with its name', async (t) => {
  const { host, registry, pull } = await open(t);
  await registry.stop();
  await refused(
    t,
    'REGISTRY_UNAVAILABLE',
    new RegExp(`registry ${host} does not answer.*ECONNREFUSED`),
    pull(`${host}/team/web:1`),
  );
});

test('a manifest that does not match its digest is rejected', async (t) => {
  const { host, built, pull } = await open(t, {
    fault: (path) => (path.includes('/manifests/') ? { kind: 'other-bytes' } : undefined),
  });
  const name = `${host}/team/web@${built.manifest.digest}`;
  await refused(t, 'IMAGE_INVALID', /returned sha256:\S+ instead of/, pull(name));
});

test('a blob that the registry does not have is IMAGE_INVALID', async (t) => {
  const { host, registry, built, pull } = await open(t);
  registry.dropBlob(built.layers[0]?.digest ?? '');
  await refused(t, 'IMAGE_INVALID', /not its blob sha256:/, pull(`${host}/team/web:1`));
});

test('the download of a blob that is larger than in its manifest is aborted', async (t) => {
  const { host, registry, built, blobs, pull } = await open(t);
  const [first, second] = built.layers.map(descriptorOf);
  const manifest = blobOf(
    built.manifest.mediaType,
    JSON.stringify({
      schemaVersion: 2,
      config: descriptorOf(built.config),
      layers: [{ ...first, size: 1_000 }, second],
    }),
  );
  registry.putManifest('team/web', 'lies', manifest);
  await refused(t, 'IMAGE_INVALID', /larger than the 1000 bytes/, pull(`${host}/team/web:lies`));
  t.false(blobs.blobs.has(first?.digest ?? ''));
});

test('credentials are not sent after a redirect to another host', async (t) => {
  const store = new TinyRegistry();
  const storeHost = await store.start();
  t.teardown(() => store.stop());
  const built = await image('web');
  store.put('team/web', '1', built);
  const { host, pull } = await open(t, {
    login: { kind: 'basic', username: 'ann', password: 'secret' },
    fault: (path) =>
      path.includes('/blobs/') ? { kind: 'redirect', to: `http://${storeHost}${path}` } : undefined,
  });
  const auth = RegistryAuth.create({ username: 'ann', password: 'secret' });
  t.is((await pull(`${host}/team/web:1`, auth)).digest, built.manifest.digest);
  t.true(store.seen.length >= 3);
  t.true(store.seen.every(({ authorization }) => authorization === ''));
});

test('a mirror is tried first and without the credentials, then the registry itself', async (t) => {
  const mirror = await open(t);
  const origin = await open(t);
  const auth = RegistryAuth.create({ username: 'ann', password: 'secret' });
  origin.configure(`mirrors: ['${mirror.host}']`);
  await origin.pull(`${origin.host}/team/web:1`, auth);
  t.is(origin.registry.seen.length, 0);
  t.true(mirror.registry.seen.every(({ authorization }) => authorization === ''));
  const other = await image('only here');
  origin.registry.put('team/web', '2', other);
  const target = await origin.pull(`${origin.host}/team/web:2`, auth);
  t.is(target.digest, other.manifest.digest);
});

test('two pulls of one image at the same time fetch each blob once', async (t) => {
  const { host, built, pull, counted, fetcher } = await open(t);
  const one = fetcher();
  const name = `${host}/team/web:1`;
  await Promise.all([pull(name, undefined, one), pull(name, undefined, one)]);
  for (const layer of built.layers) t.is(counted(layer.digest), 1);
});

test('an aborted pull stops', async (t) => {
  const { host, fetcher } = await open(t);
  const signal = AbortSignal.abort(new ClusterError('CANCELLED', 'no longer wanted'));
  const reference = parseReference(`${host}/team/web:1`);
  await t.throwsAsync(
    fetcher().fetch(reference, undefined, () => undefined, { signal, lease: 'x' }),
  );
});

for (const [text, pattern] of [
  ['mirrors: [', /registry.yaml is not YAML: .* at line 1, column 11$/],
  ['mirrors: ["http://x"]', /malformed at mirrors.0: is not HOST or HOST:PORT/],
  ['insecure: maybe', /malformed at insecure/],
  ['insecurely: true', /malformed at insecurely/],
] as const)
  test(`the error for a registry.yaml with '${text}' names the file and the path`, async (t) => {
    const { host, pull, configure } = await open(t);
    configure(text);
    await refused(t, 'INVALID_ARGUMENT', pattern, pull(`${host}/team/web:1`));
  });

test('a registry.yaml in UTF-16 is read, one in Latin-1 or a directory is rejected', async (t) => {
  const { host, pull, configure } = await open(t);
  const image = `${host}/team/web:1`;
  const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');
  configure(utf16('insecurely: true'));
  await refused(t, 'INVALID_ARGUMENT', /malformed at insecurely/, pull(image));
  configure(Buffer.from('# gr\xfcn\ninsecure: true\n', 'latin1'));
  await refused(t, 'INVALID_ARGUMENT', /registry.yaml:1: invalid UTF-8/, pull(image));
  configure(undefined);
  await refused(t, 'INVALID_ARGUMENT', /registry.yaml: is a directory/, pull(image));
});

test('a tag is resolved with HEAD alone, also after a login', async (t) => {
  const login = { kind: 'token', username: 'ann', password: 'secret' } as const;
  const { built, resolve, methods } = await open(t, { login });
  t.is(await resolve('1', RegistryAuth.create(login)), built.manifest.digest);
  t.deepEqual(methods(), ['HEAD', 'HEAD']);
  await refused(t, 'IMAGE_NOT_FOUND', /web:9 not found/, resolve('9', RegistryAuth.create(login)));
});

test('a tag is resolved with GET where HEAD gives no usable digest', async (t) => {
  const onHead = (status: number, digest: string): TinyRegistryOptions => ({
    fault: (_, count) =>
      count === 0
        ? { kind: 'status', status, headers: { 'docker-content-digest': digest } }
        : undefined,
  });
  for (const options of [
    { omitsDigest: true },
    onHead(405, `sha256:${'0'.repeat(64)}`),
    onHead(404, ''),
    onHead(200, `sha512:${'0'.repeat(128)}`),
  ]) {
    const { built, resolve, methods } = await open(t, options);
    t.is(await resolve('1'), built.manifest.digest);
    t.deepEqual(methods(), ['HEAD', 'GET']);
  }
});

test('the manifest of an image that the node has is fetched again only if it changed or is lost', async (t) => {
  const { host, registry, built, blobs, pull, fetcher, methods } = await open(t);
  const name = `${host}/team/web:1`;
  const target = await pull(name);
  const again = () => pull(name, undefined, fetcher(), target);
  t.deepEqual(methods(), ['GET']);
  t.deepEqual(await again(), target);
  t.deepEqual(methods(), ['HEAD']);
  blobs.blobs.delete(built.manifest.digest);
  t.deepEqual(await again(), target);
  t.deepEqual(methods(), ['HEAD', 'GET']);
  const next = await image('next');
  registry.put('team/web', '1', next);
  t.is((await again()).digest, next.manifest.digest);
  t.deepEqual(methods(), ['HEAD', 'GET']);
});

test("a registry's own explanation is part of the error", async (t) => {
  const body = JSON.stringify({ errors: [{ code: 'X', message: 'see\u001b the\nplan' }] });
  const headers = { 'www-authenticate': 'Basic realm="x"' };
  const auth = RegistryAuth.create({ username: 'ann', password: 'secret' });
  for (const [status, code] of [
    [429, 'REGISTRY_UNAVAILABLE'],
    [412, 'REGISTRY_UNAVAILABLE'],
    [401, 'REGISTRY_UNAUTHORIZED'],
    [403, 'REGISTRY_UNAUTHORIZED'],
    [404, 'IMAGE_NOT_FOUND'],
  ] as const) {
    const fault = () => ({ kind: 'status', status, headers, body }) as const;
    const { host, pull, resolve } = await open(t, { fault });
    await refused(t, code, /\(see the plan\)/, pull(`${host}/team/web:1`, auth));
    await refused(t, code, /\(see the plan\)/, resolve('1', auth));
  }
});

test("a token server's explanation is part of the error, unless it repeats the credentials", async (t) => {
  const login = { kind: 'token', username: 'ann', password: 'secret' } as const;
  for (const [body, pattern] of [
    ['{"details":"account locked"}', /user ann \(account locked\)$/],
    ['wrong password secret', /user ann$/],
    [`bad header ${btoa('ann:secret')}`, /user ann$/],
    ['x'.repeat(1 << 20), /user ann \(x{300}\.\.\.\)$/],
  ] as const) {
    const tokens = await open(t, { fault: () => ({ kind: 'status', status: 401, body }) });
    const { resolve } = await open(t, { login: { ...login, realm: `http://${tokens.host}/auth` } });
    await refused(t, 'REGISTRY_UNAUTHORIZED', pattern, resolve('1', RegistryAuth.create(login)));
  }
});
