/** What a front end other than tsctl does, against a daemon in this process. test/tidy.ts checks that cli/ is not loaded. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { readStack } from '#client/checkout/read-stack-io';
import { connectTo } from '#client/client-io';
import type { Connection } from '#client/connection';
import type { FrontEnd } from '#client/front-end';
import { listTasks } from '#client/lists';
import { deploymentFailure, startDeployment } from '#client/stack/deploy-stack';
import { followStack } from '#client/stack/follow-stack';
import { systemClock } from '#lib/clock-io';
import { ControlService, ImageProgress, TaskState } from '#proto';
import type { StackSpec } from '#proto';
import { readChart } from '#spec/chart/chart';
import { prepareRelease } from '#spec/chart/release-spec';
import { convertProject } from '#spec/compose/convert/stack-spec';
import { readFiles } from '../_support/compose.ts';
import { cluster } from '../_support/daemon-cluster.ts';
import { busyboxImage } from '../../scripts/busybox-image.ts';
import { buildImage, ociArchive } from '../../scripts/image-archive.ts';

const context = { clock: systemClock(), signal: new AbortController().signal };

async function convert(text: string): Promise<StackSpec> {
  const readFile = (): Promise<never> => Promise.reject(new Error('no file is needed'));
  const read = await readFiles(text, { name: 'shop' });
  return (await convertProject(read, { readFile, warn: () => undefined })).spec;
}

/** Returns the services whose progress was reported. */
async function deploy(
  t: ExecutionContext,
  connection: Connection,
  spec: StackSpec,
): Promise<string[]> {
  const started = await startDeployment(context, connection, spec, { isImageUnresolved: true });
  const reported = new Set<string>();
  const { status } = await followStack(context, connection, started, (services) => {
    for (const { name } of services) reported.add(name);
  });
  t.is(deploymentFailure(started, status), undefined);
  return [...reported];
}

test('a Compose file and a chart are converted, deployed and followed until their tasks run', async (t) => {
  const [daemon] = await cluster(t, []);
  const connection = connectTo({ host: `unix://${daemon.socket}` });
  t.teardown(() => connection.close());
  const service = (image: string, replicas: string): string =>
    `services:\n  web:\n    image: ${image}\n    deploy:\n      replicas: ${replicas}\n      update_config: { monitor: 1ms }\n`;
  const files = Object.entries({
    'Chart.yaml': 'apiVersion: v2\nname: blog\nversion: 1.0.0\n',
    'values.yaml': 'replicas: 1\n',
    'templates/web.yaml': service('ghost', '{{ .Values.replicas }}'),
  }).map(([path, text]) => [path, new TextEncoder().encode(text)] as const);
  const chart = await readChart('blog', new Map(files), () => Promise.resolve(new Map()));
  const release = { name: 'blog', revision: 1, isUpgrade: false };
  const prepared = await prepareRelease(chart, { replicas: 3 }, release, { warn: t.log });
  const specs = [await convert(service('nginx', '2')), prepared.spec];

  const reported = await Promise.all(specs.map((spec) => deploy(t, connection, spec)));

  t.deepEqual(reported, [['shop_web'], ['blog_web']]);
  const tasks = await listTasks(connection, {});
  const running = tasks.filter(({ status }) => status?.state === TaskState.RUNNING);
  t.deepEqual(running.map(({ serviceName, slot }) => `${serviceName}.${slot}`).toSorted(), [
    'blog_web.1',
    'blog_web.2',
    'blog_web.3',
    'shop_web.1',
    'shop_web.2',
  ]);
});

test('a checkout is converted with its local files, and its image is built and sent', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-checkout-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const files = {
    'compose.yaml': `services:
  web: { build: ., volumes: ['./site.conf:/etc/site.conf:ro'], environment: [ZONE] }
  db: { build: ., image: db }`,
    '.env': 'ZONE=a',
    'site.conf': 'root /srv;',
    'web.tar': await ociArchive([await buildImage(busyboxImage(['shop-web:latest']))]),
    docker: `#!/bin/sh\n[ "$1 $2" != "image save" ] || /bin/cp ${folder}/web.tar "$4"`,
  };
  for (const [name, data] of Object.entries(files))
    writeFileSync(join(folder, name), data, { mode: 0o755 });
  const [daemon] = await cluster(t, []);
  const real = connectTo({ host: `unix://${daemon.socket}` });
  t.teardown(() => real.close());
  const digest = `sha256:${'1'.repeat(64)}`;
  // The daemon's runtime is simulated, and stores no images.
  const connection: Connection = Object.assign(Object.create(null) as Connection, {
    call: real.call.bind(real),
    async *exchange(method: unknown) {
      t.is(method, ControlService.loadImage);
      yield ImageProgress.create({ image: 'shop-web', digest, isDone: true });
    },
  });
  const seen: string[] = [];
  const front: FrontEnd = {
    ...context,
    env: { PATH: folder },
    nameOf: (setting) => `<${setting}>`,
    connect: () => Promise.resolve(connection),
    warn: (text) => void seen.push(text),
    report: ({ kind }) => void seen.push(kind),
  };
  const request = { name: 'shop', folder, files: [], env: {}, envFiles: [], profiles: [] };

  const { spec } = await readStack(front, request, { isAll: false });

  t.like(spec.services.find(({ name }) => name === 'shop_web')?.task?.containers, [
    { image: `shop-web@${digest}`, env: ['ZONE=a'], configs: [{ target: '/etc/site.conf' }] },
  ]);
  t.is(new TextDecoder().decode(spec.configs[0]?.data), 'root /srv;');
  t.deepEqual(seen.slice(-4), [
    'service db: using image db from the registry; use <build> to build it locally',
    ...['build', 'send', 'progress'],
  ]);
});

test('errors name no flags unless the front end does', async (t) => {
  await t.throwsAsync(
    convert('services: { web: { image: a, x-tessera: { max-concurrent: 2 } } }'),
    {
      message: /x-tessera: max-concurrent requires deploy.mode replicated-job$/,
    },
  );
});
