import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { ClusterError } from '#lib';
import { systemClock } from '#lib/clock-io';
import { ControlService, FindImageLayersResponse, ImageProgress } from '#proto';
import type { LoadImageRequest } from '#proto';
import { buildCommand } from '#client/checkout/build-arguments';
import type { BuildRequest } from '#client/checkout/build-arguments';
import { buildImages } from '#client/checkout/build-images-io';
import type { Cli } from '#cli/cli';
import type { ComposeBuild, ComposeProject, ComposeService } from '#spec/compose/model';
import { archiveAs } from '#test/_support/archive-styles';
import { FakeDaemon } from '#test/_support/fake-cli';
import { frontEnd } from '#cli/front-end';
import { busyboxImage } from '../../scripts/busybox-image.ts';
import { buildImage, ociArchive } from '../../scripts/image-archive.ts';

function folderOf(t: ExecutionContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-build-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

const request = (build: ComposeBuild, more: Partial<BuildRequest> = {}): BuildRequest => ({
  builder: 'docker buildx',
  build,
  image: 'shop-web',
  project: {},
  inlineFile: undefined,
  imageOf: (service) => `shop-${service}`,
  ...more,
});

test('every field of build is passed to the builder', (t) => {
  const build: ComposeBuild = {
    context: '/src/web',
    dockerfile: 'docker/Dockerfile',
    args: { VERSION: '2', TOKEN: null },
    labels: { team: 'a b' },
    target: 'prod',
    tags: ['web:2'],
    platforms: ['linux/amd64', 'linux/arm64'],
    network: 'host',
    extra_hosts: ['db=10.0.0.1'],
    cache_from: ['web:1'],
    no_cache: true,
    pull: true,
    shm_size: '1048576',
    ulimits: { nofile: { soft: 1, hard: 2 }, nproc: 3 },
    ssh: ['default'],
    secrets: [{ source: 'key', target: '/run/secrets/key' }, { source: 'token' }],
    additional_contexts: { base: 'service:base', lib: '/src/lib' },
    sbom: 'true',
  };
  const project = {
    secrets: {
      key: { name: 'shop_key', file: '/src/key' },
      token: { name: 'shop_token', environment: 'TOKEN' },
    },
  };
  const { argv, unsupported } = buildCommand(request(build, { project }));
  t.deepEqual(unsupported, []);
  t.deepEqual(argv.slice(0, 4), ['docker', 'buildx', 'build', '--load']);
  const flags = argv
    .slice(4, -1)
    .join(' ')
    .split(/ (?=--)/);
  t.is(argv.at(-1), '/src/web');
  t.deepEqual(flags, [
    '--file /src/web/docker/Dockerfile',
    '--tag shop-web',
    '--tag web:2',
    '--build-arg VERSION=2',
    '--build-arg TOKEN',
    '--label team=a b',
    '--target prod',
    '--platform linux/amd64,linux/arm64',
    '--network host',
    '--shm-size 1048576',
    '--add-host db=10.0.0.1',
    '--cache-from web:1',
    '--ssh default',
    '--secret id=key,src=/src/key',
    '--secret id=token,env=TOKEN',
    '--ulimit nofile=1:2',
    '--ulimit nproc=3',
    '--build-context base=docker-image://shop-base',
    '--build-context lib=/src/lib',
    '--no-cache',
    '--pull',
    '--sbom true',
  ]);
  const podman = buildCommand(request(build, { project, builder: 'podman' }));
  t.deepEqual(podman.unsupported, ['build.sbom']);
  t.true(podman.argv.includes('base=container-image://shop-base'));
});

test('the Dockerfile path of a remote context is relative to the repository', (t) => {
  const context = 'https://example.com/web.git#main';
  const { argv } = buildCommand(request({ context, dockerfile: 'prod/Dockerfile' }));
  t.true(argv.includes('prod/Dockerfile'));
  t.is(argv.at(-1), context);
});

/** A machine with these programs, and a cluster without layers. */
async function machine(t: ExecutionContext, programs: Readonly<Record<string, string>>, env = {}) {
  const folder = folderOf(t);
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(folder, name), `#!/bin/sh\nlog=${folder}/log\n${script}\n`);
    chmodSync(join(folder, name), 0o755);
  }
  const daemon = new FakeDaemon()
    .on(ControlService.findImageLayers, () => FindImageLayersResponse.create())
    .on(ControlService.loadImage, () => [
      ImageProgress.create({ image: 'shop-web', isDone: true, digest: 'sha256:1' }),
    ]);
  let err = '';
  const cli = {
    terminal: { out: () => undefined, err: (text: string) => void (err += text), isTty: false },
    clock: systemClock(),
    signal: new AbortController().signal,
    env: { PATH: `${folder}:/usr/bin:/bin`, TMPDIR: folder, ...env },
    connect: () => Promise.resolve(daemon.connection()),
  } as unknown as Cli;
  return { cli: frontEnd(cli), daemon, folder, err: () => err };
}

const service = (build: ComposeBuild, image?: string): ComposeService => ({
  build,
  command: null,
  entrypoint: null,
  ...(image === undefined ? {} : { image }),
});

test('images are built in dependency order, and only once if services share an image', async (t) => {
  const built = await buildImage({ ...busyboxImage(['shop-web:latest']), compression: 'gzip' });
  const { cli, folder, err } = await machine(t, {
    docker: `case "$1 $2" in
      "buildx build") echo "$*" >> $log; echo step 1 >&2;;
      "image save") cp ${'$'}{log%log}web.tar "$4";;
    esac`,
  });
  writeFileSync(join(folder, 'web.tar'), await archiveAs('docker save', built));
  const base = { context: '/base' };
  const web = { context: '/web', additional_contexts: { base: 'service:base' } };
  const project: ComposeProject = {
    name: 'shop',
    services: { web: service(web, 'w'), worker: service(web, 'w'), base: service(base) },
  };
  const images = await buildImages(cli, project, ['web', 'worker']);
  t.deepEqual(
    [...images.keys()].toSorted((a, b) => a.localeCompare(b)),
    ['base', 'web', 'worker'],
  );
  t.is(images.get('web')?.digest, 'sha256:1');
  const log = readFileSync(join(folder, 'log'), 'utf8').trim().split('\n');
  t.is(log.length, 2);
  t.regex(log[0] ?? '', /--tag shop-base \/base$/);
  t.regex(log[1] ?? '', /--tag w --build-context base=docker-image:\/\/shop-base \/web$/);
  t.regex(err(), /Building shop-base with docker buildx\nstep 1\n/);
});

test('a deployer who may not use the name of an image pushes it under the name of the stack', async (t) => {
  const built = await buildImage({ ...busyboxImage(['shop-web:latest']), compression: 'gzip' });
  const { cli, daemon, folder } = await machine(t, {
    docker: `[ "$1 $2" != "image save" ] || cp ${'$'}{log%log}web.tar "$4"`,
  });
  writeFileSync(join(folder, 'web.tar'), await archiveAs('docker save', built));
  daemon.on(ControlService.loadImage, (requests) => {
    const [{ part } = {}] = requests as unknown as LoadImageRequest[];
    const image = part?.kind === 'header' ? part.header.name : '';
    if (!image.startsWith('tessera.internal/'))
      throw new ClusterError('PERMISSION_DENIED', 'refused', { details: { field: 'name' } });
    return [ImageProgress.create({ image, isDone: true, digest: 'sha256:1' })];
  });
  const project = { name: 'shop', services: { web: service({ context: '/web' }) } };
  t.deepEqual((await buildImages(cli, project, ['web'])).get('web'), {
    name: 'tessera.internal/shop/web',
    digest: 'sha256:1',
  });
});

test('errors name the cause and the service', async (t) => {
  const of = (build: ComposeBuild): ComposeProject => ({
    name: 'shop',
    services: { web: service(build) },
  });
  const simple = of({ context: '/web' });
  const none = await machine(t, {}, { PATH: '/nowhere' });
  await t.throwsAsync(buildImages(none.cli, simple, ['web']), {
    instanceOf: ClusterError,
    message: /no builder for images: install docker, podman or buildah/,
  });
  const broken = await machine(t, {
    docker: '[ "$2" != build ] || { echo "no such file"; exit 1; }',
  });
  await t.throwsAsync(buildImages(broken.cli, simple, ['web']), {
    message: 'failed to build the image for service web: no such file',
  });
  const privileged = of({ context: '/web', privileged: true });
  await t.throwsAsync(buildImages(broken.cli, privileged, ['web']), {
    message: /service web: docker buildx does not support build.privileged: remove it/,
  });
  const cycle = of({ context: '/web', additional_contexts: { a: 'service:web' } });
  await t.throwsAsync(buildImages(broken.cli, cycle, ['web']), { message: /web -> web/ });
});

test('buildah builds and pushes an image, and the same one again from unchanged files', async (t) => {
  const folder = folderOf(t);
  const storage = `[storage]\ndriver = "vfs"\ngraphroot = "${folder}/graph"\nrunroot = "${folder}/run"\n`;
  writeFileSync(join(folder, 'storage.conf'), storage);
  const base = await buildImage({ ...busyboxImage(['localhost/base:1']), compression: 'none' });
  writeFileSync(join(folder, 'base.tar'), await ociArchive([base]));
  mkdirSync(join(folder, 'web'));
  writeFileSync(join(folder, 'web/page'), 'hello');
  const env = {
    CONTAINERS_STORAGE_CONF: join(folder, 'storage.conf'),
    BUILDAH_ISOLATION: 'chroot',
  };
  const programs = { docker: 'exit 1', podman: 'exit 1' };
  const { cli, daemon, err } = await machine(t, programs, env);
  const pulled = spawnSync('buildah', ['pull', `oci-archive:${folder}/base.tar`], {
    env: { ...process.env, ...env },
    encoding: 'utf8',
  });
  t.is(pulled.status, 0, pulled.stderr);
  const build = {
    context: join(folder, 'web'),
    dockerfile_inline: 'FROM localhost/base:1\nCOPY page /page\nRUN cat /page > /copy\n',
  };
  const project = { name: 'shop', services: { web: service(build) } };
  const images = await buildImages(cli, project, ['web']).catch((error: unknown) => {
    t.log(err());
    throw error;
  });
  t.is(images.get('web')?.digest, 'sha256:1');
  const asked = daemon.requests.filter(({ path }) => path.endsWith('FindImageLayers'));
  const layers = asked.flatMap(({ request: one }) => (one as { digests: string[] }).digests);
  t.is(layers.length, 3);
  const imageId = (): string =>
    spawnSync('buildah', ['images', '--quiet', 'shop-web'], {
      env: { ...process.env, ...env },
      encoding: 'utf8',
    }).stdout;
  const first = imageId();
  await buildImages(cli, project, ['web']);
  t.regex(first, /^[0-9a-f]{12}$/m);
  t.is(imageId(), first);
});
