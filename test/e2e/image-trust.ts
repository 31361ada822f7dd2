/** Untrusted, incomplete and repeated image archives and pulls, also with a full disk. */
import test from 'ava';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { ClusterError } from '#lib';
import { archiveAs, archiveStyles } from '#test/_support/archive-styles';
import { runsInOwnNamespaces } from '#test/_support/own-namespaces';
import { commonAgent, noAbort, OwnRuntime, runToEnd, shellPlan } from '#test/_support/own-runtime';
import { poll } from '#test/_support/poll';
import { startContainerd, whyNoContainerd } from '#test/_support/private-containerd';
import { SmallDisk } from '#test/_support/small-disk';
import { TinyRegistry } from '#test/_support/tiny-registry';
import { blobOf, buildImage, descriptorOf, ociArchive } from '../../scripts/image-archive.ts';
import type { BuiltImage } from '../../scripts/image-archive.ts';
import { busyboxImage } from '../../scripts/busybox-image.ts';

const missing = whyNoContainerd();

/** busybox with a file `mark` in a separate layer. */
const marked = (content: string, name: string): Promise<BuiltImage> => {
  const base = busyboxImage([name]);
  const mark = { kind: 'file', path: 'mark', content } as const;
  return buildImage({ ...base, compression: 'gzip', layers: [...base.layers, [mark]] });
};

/** An image of `bytes` random bytes. */
const bulky = (name: string, content: Uint8Array): Promise<BuiltImage> =>
  buildImage({ names: [name], config: {}, layers: [[{ kind: 'file', path: 'a', content }]] });

async function* pieces(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 1 << 19) yield bytes.subarray(at, at + (1 << 19));
}

if (missing !== undefined)
  test('this machine can run containers', (t) => {
    t.fail(`images cannot be tested: this ${missing}`);
  });
else if (runsInOwnNamespaces(test, import.meta.url)) {
  const { opened, agentOpened } = commonAgent(test);

  test('an image that claims the layers of another one is rejected, and the other one stays intact', async (t) => {
    const running = await agentOpened;
    const honest = await marked('honest', 'honest:1');
    const evil = await marked('evil', 'evil:1');
    const config = honest.config;
    const manifest = blobOf(
      evil.manifest.mediaType,
      JSON.stringify({
        schemaVersion: 2,
        config: descriptorOf(config),
        layers: evil.layers.map(descriptorOf),
      }),
    );
    const load = async (image: typeof evil) =>
      running.runtime.images.load(Readable.from([await ociArchive([image])]), '', noAbort);
    const error = await t.throwsAsync(load({ ...evil, config, manifest }), {
      instanceOf: ClusterError,
    });
    t.is(error?.code, 'IMAGE_INVALID', error?.message);
    await load(honest);
    const plan = shellPlan('cat /mark', { image: 'honest:1' });
    t.deepEqual((await runToEnd(running, plan)).lines, ['honest']);
  });

  test('archives of all tools can be loaded, also twice and with shared layers, and run', async (t) => {
    const running = await agentOpened;
    for (const [i, style] of archiveStyles.entries())
      for (const version of ['1', '2']) {
        const name = `shop${i}:${version}`;
        const archive = await archiveAs(style, await marked(`${style} ${version}`, name));
        for (const time of ['once', 'twice']) {
          const names = await running.runtime.images.load(pieces(archive), '', noAbort);
          t.deepEqual(names, [name], `${style}, ${time}`);
        }
        const { lines } = await runToEnd(running, shellPlan('cat /mark', { image: name }));
        t.deepEqual(lines, [`${style} ${version}`]);
      }
  });

  test.serial(
    'images that a service or container needs are kept without a tag, others are pruned',
    async (t) => {
      const running = await agentOpened;
      const { images } = running.runtime;
      const load = async (content: string): Promise<string> => {
        const image = await marked(content, 'moving:latest');
        await images.load(pieces(await ociArchive([image])), '', noAbort);
        return image.manifest.digest;
      };
      const [first, second, third] = [await load('1'), await load('2'), await load('3')];
      const byDigest = (digest: string): string => `moving:latest@${digest}`;
      const plan = shellPlan('cat /mark; sleep 1000', { image: byDigest(first) });
      await running.runtime.create(plan, noAbort);
      const order = {
        needed: [second],
        inUse: [],
        isAll: false,
        untilMs: Date.now() + 1,
        diskPercent: 0,
        cause: 'request',
      } as const;
      const ours = async (isDryRun: boolean): Promise<readonly string[]> => {
        const { images: gone, freedBytes } = await images.prune({ ...order, isDryRun }, noAbort);
        t.is(freedBytes > 0, gone.length > 0);
        return gone
          .map(({ digest }) => digest)
          .filter((one) => [first, second, third].includes(one));
      };
      t.deepEqual(
        await ours(true),
        [],
        'one is running, one belongs to a service, one has the tag',
      );
      await running.runtime.remove(plan.id, noAbort);
      t.deepEqual(await ours(true), [first]);
      t.deepEqual(await ours(false), [first]);
      t.is(await images.find(byDigest(first), noAbort), undefined);
      const { lines } = await runToEnd(
        running,
        shellPlan('cat /mark', { image: byDigest(second) }),
      );
      t.deepEqual(lines, ['2']);
      t.is((await images.find('moving:latest', noAbort))?.digest, third);
      t.true((await images.diskPercent(noAbort)) > 0);
    },
  );

  test.serial('a load or pull that the client aborts leaves nothing behind', async (t) => {
    const { containerd } = await opened;
    const { images } = (await agentOpened).runtime;
    const image = await bulky('bulky:1', randomBytes(12 << 20));
    const left = (): readonly string[] => [
      ...readdirSync(join(containerd.folder, 'root/io.containerd.content.v1.content/ingest')),
      ...containerd.ctr('leases', 'ls', '-q').trim().split('\n'),
    ];
    const none = [''];
    const archive = await ociArchive([image]);
    const loading = new AbortController();
    const cut = async function* (): AsyncGenerator<Uint8Array> {
      yield archive.subarray(0, 8 << 20);
      await poll('the load has begun', () => left().length > 1);
      loading.abort(new Error('the client disconnected'));
      throw new Error('aborted');
    };
    await t.throwsAsync(images.load(cut(), '', loading.signal), {
      message: 'the client disconnected',
    });
    t.deepEqual(left(), none);

    const pulling = new AbortController();
    const layer = image.layers[0]?.digest ?? '';
    const registry = new TinyRegistry({
      fault: (path) => (path.endsWith(layer) ? { kind: 'stall', afterBytes: 4 << 20 } : undefined),
    });
    const host = await registry.start();
    t.teardown(() => registry.stop());
    registry.put('bulky', '1', image);
    const ignore = (): void => undefined;
    const pulled = images.pull(`${host}/bulky:1`, undefined, ignore, pulling.signal, false);
    await poll('the pull has begun', () => left().length > 1);
    pulling.abort(new Error('the client disconnected'));
    await t.throwsAsync(pulled, { message: 'the client disconnected' });
    await poll('the partial pull is removed', () => left().join() === none.join());
  });

  test.serial(
    'with a full disk the error names the cause, and incomplete images are removed',
    async (t) => {
      const disk = await SmallDisk.make(40);
      const before = process.env['TMPDIR'];
      process.env['TMPDIR'] = disk.directory;
      const own = new OwnRuntime(await startContainerd());
      if (before === undefined) delete process.env['TMPDIR'];
      else process.env['TMPDIR'] = before;
      t.teardown(async () => {
        await own.close();
        await poll('the disk is free', () =>
          disk.remove().then(
            () => true,
            () => false,
          ),
        );
      });
      const { images } = (await own.agent()).runtime;
      const load = async (image: Promise<BuiltImage>) =>
        images.load(pieces(await ociArchive([await image])), '', noAbort);
      const full = { code: 'RUNTIME_ERROR', message: /no space left on device/ };
      await t.throwsAsync(load(bulky('large:1', randomBytes(50 << 20))), full, 'storing');
      await t.throwsAsync(load(bulky('unpacked:1', Buffer.alloc(60 << 20))), full, 'unpacking');
      // containerd needs a moment to remove the files of the failed load.
      const small = bulky('small:1', randomBytes(5 << 20));
      t.deepEqual(await poll('the space is free again', () => load(small)), ['small:1']);
    },
  );
}
