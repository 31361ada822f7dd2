/** Concurrent pulls on several nodes, with a real registry client and in-memory streams. */
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { ClusterError, silentLogger, silentMetrics, noProxy } from '#lib';
import { systemClock } from '#lib/clock-io';
import { systemRandom } from '#lib/random-io';
import { FindBlobResponse, Platform, StreamHello } from '#proto';
import type { FindBlobRequest, NodeStream } from '#proto';
import { parseReference } from '#archive/images-io';
import { RegistryAccess } from '#agent/images/registry-access-io';
import { RegistryFetcher } from '#agent/images/registry-fetcher-io';
import { BlobPeers, Downloads } from '#agent/images/sharing/index';
import { TrustStore } from '#lib/trust-io';
import { BlobSources } from '#manager/images/blob-sources';
import { MemoryBlobs, TinyRegistry } from '#test/_support/tiny-registry';
import type { TinyRegistryOptions } from '#test/_support/tiny-registry';
import { buildImage } from '../../../scripts/image-archive.ts';

type Behaviour = 'good' | 'silent' | 'wrong' | 'lost' | 'slow';
const parts = { clock: systemClock(), random: systemRandom(), log: silentLogger };
const platform = Platform.create({ os: 'linux', architecture: 'amd64' });

const built = await buildImage({
  names: ['web:1'],
  architecture: 'amd64',
  compression: 'none',
  config: { Cmd: ['sh'] },
  layers: [1, 2].map((n) => [{ kind: 'file', path: `f${n}`, content: `${n}`.repeat(400_000) }]),
});

/** What the node sends; `blob` resolves when it has the blob. */
async function* sent(
  behaviour: Behaviour,
  blob: () => Promise<Uint8Array>,
  offset: number,
): AsyncGenerator<Uint8Array> {
  if (behaviour === 'silent') await new Promise(() => undefined);
  if (behaviour === 'lost') throw new ClusterError('UNAVAILABLE', 'the connection was lost');
  const bytes = (await blob()).subarray(offset);
  yield behaviour === 'wrong' ? Buffer.from(bytes).fill(9, 0, 4) : bytes.subarray(0, 200_000);
  for (let at = 200_000; behaviour === 'slow'; at++) {
    await new Promise((resolve) => setTimeout(resolve, 20));
    yield bytes.subarray(at, at + 1);
  }
  if (behaviour === 'good') yield bytes.subarray(200_000);
}

async function open(t: ExecutionContext, options: TinyRegistryOptions = {}) {
  const registry = new TinyRegistry(options);
  const name = `${await registry.start()}/team/web:1`;
  t.teardown(() => registry.stop());
  registry.put('team/web', '1', built);
  const sources = new BlobSources();
  const nodes = new Map<string, { blobs: MemoryBlobs; downloads: Downloads }>();
  const behaviours = new Map<string, Behaviour>();
  /** Plays the leader's role. Images from archives are the ones in `loadedOn`. */
  const loadedOn = new Set<string>();
  const find = (nodeId: string) => async (request: FindBlobRequest) => {
    const { digest, failedNodeIds, isManifest } = request;
    const found = sources.choose({
      digest,
      nodeId,
      failed: new Set(failedNodeIds),
      holders: [...loadedOn],
      isUsable: (id) => nodes.has(id),
      isManifest,
    });
    if (found === undefined) return FindBlobResponse.create();
    const streamId = JSON.stringify([digest, request.offset]);
    const hello = StreamHello.create({ streamId, peerNodeId: found.nodeId });
    const loadedAtMs = loadedOn.size > 0 ? 7 : 0;
    // A good node must not be given up, however busy the machine is.
    const patienceMs = behaviours.get(found.nodeId) === 'good' ? 30_000 : 300;
    return FindBlobResponse.create({ hello, patienceMs, loadedAtMs });
  };
  const connect = async (_address: string, hello: StreamHello): Promise<NodeStream> => {
    const node = nodes.get(hello.peerNodeId);
    const [digest, offset] = JSON.parse(hello.streamId) as [string, number];
    const blob = async (): Promise<Uint8Array> => {
      await node?.downloads.of(digest)?.done;
      return node?.blobs.blobs.get(digest) ?? new Uint8Array();
    };
    const incoming = sent(behaviours.get(hello.peerNodeId) ?? 'good', blob, offset);
    return { incoming, send: async () => undefined, end: () => undefined, fail: () => undefined };
  };
  const node = (id: string, behaviour: Behaviour = 'good') => {
    const blobs = new MemoryBlobs();
    const downloads = new Downloads();
    const peers = new BlobPeers({ ...parts, metrics: silentMetrics });
    peers.useLink({ find: find(id), connect });
    const access = new RegistryAccess({
      ...parts,
      config: { folders: [], trust: new TrustStore() },
      proxy: noProxy,
    });
    access.setLogins([]);
    const fetcher = new RegistryFetcher({
      ...parts,
      access,
      blobs,
      readBlob: () => Promise.reject(new Error('not part of this test')),
      platform,
      peers,
      downloads,
    });
    nodes.set(id, { blobs, downloads });
    behaviours.set(id, behaviour);
    const pull = (image = name) =>
      fetcher.fetch(parseReference(image), undefined, () => undefined, {
        signal: AbortSignal.timeout(30_000),
        lease: 'x',
      });
    return { blobs, pull };
  };
  const asked = (part: string): number =>
    registry.seen.filter(({ path }) => path.includes(part)).length;
  return { node, asked, registry, loadedOn, name };
}

const hasAll = (blobs: MemoryBlobs): boolean =>
  [...built.layers, built.config, built.manifest].every(({ digest }) => blobs.blobs.has(digest));

test('however many nodes pull an image, the registry sends each blob once', async (t) => {
  const { node, asked } = await open(t);
  const all = ['a', 'b', 'c', 'd', 'e'].map((id) => node(id));
  await Promise.all(all.map(({ pull }) => pull()));
  t.true(all.every(({ blobs }) => hasAll(blobs)));
  for (const { digest } of [...built.layers, built.config]) t.is(asked(digest), 1);
  // Each node reads the manifest itself: the registry decides who may have the image.
  t.is(asked('/manifests/'), all.length);
});

for (const behaviour of ['silent', 'lost', 'wrong', 'slow'] as const)
  test(`a node that is ${behaviour} does not keep others from getting an image`, async (t) => {
    const { node, asked } = await open(t);
    await node('a', behaviour).pull();
    const b = node('b');
    await b.pull();
    t.true(hasAll(b.blobs));
    const [layer] = built.layers;
    t.is(asked(layer?.digest ?? ''), 2);
  });

test('a node without access to the image gets nothing from others', async (t) => {
  const login = { kind: 'basic', username: 'ann', password: 'secret' } as const;
  const { node, name } = await open(t, { login });
  const b = node('b');
  await t.throwsAsync(b.pull(), { message: /denied access/ });
  await t.throwsAsync(b.pull(`${name}@${built.manifest.digest}`), { message: /denied access/ });
  t.is(b.blobs.blobs.size, 0);
});

test('an image from an archive needs no registry', async (t) => {
  const { node, registry, loadedOn, name } = await open(t);
  const a = node('a');
  await a.pull();
  await registry.stop();
  loadedOn.add('a');
  const b = node('b');
  const { target, loadedAtMs } = await b.pull(`${name}@${built.manifest.digest}`);
  t.is(target.digest, built.manifest.digest);
  t.is(loadedAtMs, 7);
  t.true(hasAll(b.blobs));
});

test('an image from an archive comes from the nodes whose copy is intact', async (t) => {
  const { node, registry, loadedOn, name } = await open(t);
  await node('a').pull();
  // It is asked first, since it has served nobody yet.
  await node('b', 'wrong').pull();
  await registry.stop();
  for (const id of ['a', 'b']) loadedOn.add(id);
  const c = node('c');
  await c.pull(`${name}@${built.manifest.digest}`);
  t.true(hasAll(c.blobs));
});

test('a download restarts if a power cut damaged its partial data', async (t) => {
  const { node } = await open(t);
  const { blobs, pull } = node('a');
  for (const { digest } of built.layers)
    blobs.unfinished.set(`tessera-blob-${digest}`, new Uint8Array(1_000));
  await pull();
  t.true(hasAll(blobs));
});
