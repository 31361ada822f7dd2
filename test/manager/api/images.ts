import test from 'ava';
import { ImageInfo, ImageProgress, LoadImageHeader, LoadImageRequest, NodeImages } from '#proto';
import {
  ListImagesRequest,
  NodeState,
  NodeStatus,
  PullImageRequest,
  RemoveImageRequest,
} from '#proto';
import type { Node } from '#proto';
import { aCall, aReadyNode, makeTestControl, refusal } from '../../_support/control.ts';
import type { TestControl } from '../../_support/control.ts';
import { FakeWorker } from '../../_support/fake-worker.ts';
import type { FakeWorkStream } from '../../_support/fake-worker.ts';
import { VirtualClock } from '../../_support/virtual-clock.ts';

interface Own extends TestControl {
  readonly clock: VirtualClock;
}

async function make(): Promise<Own> {
  const clock = new VirtualClock();
  const own = await makeTestControl({ clock });
  await own.store.update((tx) => {
    for (const n of [1, 2, 3]) tx.create('node', aReadyNode(`n${n}`, `host${n}`));
    const status = NodeStatus.create({ state: NodeState.DOWN });
    tx.update('node', { ...(tx.get('node', 'n3') as Node), status });
  });
  return { ...own, clock };
}

const progress = (stream: FakeWorkStream, init: Partial<ImageProgress>): FakeWorkStream =>
  stream.say({ kind: 'imageProgress', imageProgress: ImageProgress.create(init) });

async function all(answers: AsyncIterable<ImageProgress>): Promise<readonly string[]> {
  const seen: string[] = [];
  for await (const each of answers)
    if (each.isDone) seen.push(`${each.nodeHostname} ${each.image} ${each.error || 'ok'}`);
  return seen.toSorted();
}

async function* upload(sizes: readonly number[], header: Partial<LoadImageHeader> = {}) {
  yield LoadImageRequest.create({
    part: { kind: 'header', header: LoadImageHeader.create(header) },
  });
  for (const size of sizes)
    yield LoadImageRequest.create({ part: { kind: 'chunk', chunk: new Uint8Array(size) } });
}

/** Receives all chunks and reports their total size. */
async function take(stream: FakeWorkStream): Promise<void> {
  let bytes = 0;
  for await (const { body } of stream.incoming) {
    if (body?.kind === 'chunk') bytes += body.chunk.length;
    else break;
  }
  progress(stream, { image: `web:${bytes}`, isDone: true }).done();
}

test('an archive is sent completely to every ready node', async (t) => {
  const own = await make();
  for (const id of ['n1', 'n2']) new FakeWorker(own.work, id, (stream) => void take(stream));
  const sizes = Array.from({ length: 20 }, () => 100_000);
  const loaded = all(own.control.loadImage(upload(sizes), aCall()));
  t.deepEqual(await own.clock.resolve(loaded, 1000), [
    'host1 web:2000000 ok',
    'host2 web:2000000 ok',
  ]);
});

test('an archive with several images reports each image on every node', async (t) => {
  const own = await make();
  for (const id of ['n1', 'n2'])
    new FakeWorker(own.work, id, (stream) => {
      progress(stream, { image: 'a:1', isDone: true });
      progress(stream, { image: 'b:1', isDone: true }).done();
    });
  const loaded = all(own.control.loadImage(upload([1]), aCall()));
  t.deepEqual(await own.clock.resolve(loaded, 1000), [
    'host1 a:1 ok',
    'host1 b:1 ok',
    'host2 a:1 ok',
    'host2 b:1 ok',
  ]);
});

test('a stalled node is dropped from a load, and the others finish', async (t) => {
  const own = await make();
  new FakeWorker(own.work, 'n1', (stream) => void take(stream));
  new FakeWorker(own.work, 'n2', (stream) => progress(stream, { status: 'busy' }));
  const sizes = Array.from({ length: 40 }, () => 1000);
  const loaded = all(own.control.loadImage(upload(sizes, { name: 'web' }), aCall()));
  t.deepEqual(await own.clock.resolve(loaded, 40_000), [
    'host1 web:40000 ok',
    'host2 web the node stopped receiving the image: try again',
  ]);
});

test('a load or pull whose leader is replaced fails as a whole, not on each node', async (t) => {
  const request = PullImageRequest.create({ image: 'web' });
  const calls: readonly ((own: Own) => AsyncIterable<ImageProgress>)[] = [
    ({ control }) => control.loadImage(upload([1]), aCall()),
    ({ control }) => control.pullImage(request, aCall()),
  ];
  for (const call of calls) {
    const own = await make();
    for (const id of ['n1', 'n2'])
      new FakeWorker(own.work, id, (stream) => progress(stream, { status: 'busy' }));
    const refused = refusal(all(call(own)));
    await own.clock.advance(100);
    own.work.stop();
    t.regex(await own.clock.resolve(refused, 1000), /^NOT_LEADER: /);
  }
});

test('only the given nodes are used, each once, and a node that is down is reported as an error', async (t) => {
  const own = await make();
  const worker = new FakeWorker(own.work, 'n1', (stream) =>
    progress(stream, { image: 'web', isDone: true }).done(),
  );
  const request = PullImageRequest.create({ image: 'web', nodeRefs: ['host1', 'n1', 'host3'] });
  t.deepEqual(await all(own.control.pullImage(request, aCall())), [
    'host1 web ok',
    'host3 web node host3 is not connected',
  ]);
  t.is(worker.requests.length, 1);
});

test('progress carries the id of the reporting node, and an error is its last message', async (t) => {
  const own = await make();
  new FakeWorker(own.work, 'n1', (stream) => {
    progress(stream, { nodeId: 'n2', nodeHostname: 'host2', image: 'web', status: 'pulling' });
    stream.done('web is not in the registry', 'IMAGE_NOT_FOUND');
  });
  const request = PullImageRequest.create({ image: 'web', nodeRefs: ['n1'] });
  t.deepEqual(await all(own.control.pullImage(request, aCall())), [
    'host1 web web is not in the registry',
  ]);
});

test('a load without a header, with an oversized chunk, or interrupted is refused', async (t) => {
  const own = await make();
  for (const id of ['n1', 'n2']) new FakeWorker(own.work, id, (stream) => void take(stream));
  const load = (request: AsyncIterable<LoadImageRequest>): Promise<string> =>
    own.clock.resolve(refusal(all(own.control.loadImage(request, aCall()))), 1000);
  async function* headless(): AsyncGenerator<LoadImageRequest> {
    yield LoadImageRequest.create({ part: { kind: 'chunk', chunk: new Uint8Array(1) } });
  }
  async function* cutOff(): AsyncGenerator<LoadImageRequest> {
    yield* upload([1]);
    throw new Error('the line is cut');
  }
  t.is(await load(headless()), 'INVALID_ARGUMENT: the first message must be the image header');
  t.is(
    await load(upload([(1 << 20) + 1])),
    'INVALID_ARGUMENT: a chunk of 1048577 bytes is too large: send at most 1048576',
  );
  await t.throwsAsync(load(cutOff()), { message: 'the line is cut' });
});

test('images are listed by node, with an error for nodes that cannot be queried', async (t) => {
  const own = await make();
  new FakeWorker(own.work, 'n1', (stream) => {
    const images = [ImageInfo.create({ names: ['web'] })];
    stream.say({ kind: 'images', images: NodeImages.create({ images }) }).done();
  });
  const listed = own.control.listImages(ListImagesRequest.create(), aCall());
  const { nodes } = await own.clock.resolve(listed, 5000);
  t.deepEqual(
    nodes.map((node) => [node.nodeHostname, node.images.length, node.error]),
    [
      ['host1', 1, ''],
      ['host2', 0, 'node host2 is not connected'],
    ],
  );
});

test('after an election, nodes get time to connect', async (t) => {
  const own = await make();
  const pulled = all(own.control.pullImage(PullImageRequest.create({ image: 'web' }), aCall()));
  await own.clock.advance(1000);
  for (const id of ['n1', 'n2'])
    new FakeWorker(own.work, id, (stream) =>
      progress(stream, { image: 'web', isDone: true }).done(),
    );
  t.deepEqual(await own.clock.resolve(pulled, 1000), ['host1 web ok', 'host2 web ok']);
});

test('removing an image reports the result of each node', async (t) => {
  const own = await make();
  new FakeWorker(own.work, 'n1', (stream) => progress(stream, { isDone: true }).done());
  new FakeWorker(own.work, 'n2', (stream) => stream.done('web is in use', 'IN_USE'));
  const request = RemoveImageRequest.create({ image: 'web', force: true });
  const { results } = await own.control.removeImage(request, aCall());
  t.deepEqual(results.map((result) => `${result.nodeHostname} ${result.error}`).toSorted(), [
    'host1 ',
    'host2 web is in use',
  ]);
  t.is(results.find(({ error }) => error !== '')?.errorCode, 'IN_USE');
});

test('invalid image names are refused before any node is contacted', async (t) => {
  const own = await make();
  const pull = (image: string, nodeRefs: string[] = []): Promise<string> =>
    refusal(all(own.control.pullImage(PullImageRequest.create({ image, nodeRefs }), aCall())));
  t.is(
    await pull('Web'),
    'INVALID_SPEC: invalid image reference "Web": the name must be lowercase',
  );
  t.is(await pull('web', ['host9']), "NOT_FOUND: node host9 not found: see 'tsctl node ls'");
  const idle = await makeTestControl();
  const request = PullImageRequest.create({ image: 'web' });
  t.is(
    await refusal(all(idle.control.pullImage(request, aCall()))),
    "UNAVAILABLE: no node is ready: see 'tsctl node ls'",
  );
});
