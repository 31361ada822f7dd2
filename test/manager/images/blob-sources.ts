import test from 'ava';
import { BlobSources } from '#manager/images/blob-sources';
import type { BlobSearch } from '#manager/images/blob-sources';

const wants = (nodeId: string, more: Partial<BlobSearch> = {}): BlobSearch => ({
  digest: 'd',
  nodeId,
  failed: new Set(),
  holders: [],
  isUsable: () => true,
  isManifest: false,
  ...more,
});

test('the first node downloads a blob, and the others fetch it from each other in a tree', (t) => {
  const sources = new BlobSources();
  t.is(sources.choose(wants('n0')), undefined);
  const parents = new Map<string, string>();
  for (let n = 1; n < 40; n++) {
    const found = sources.choose(wants(`n${n}`));
    parents.set(`n${n}`, found?.nodeId ?? 'none');
  }
  t.is(parents.get('n1'), 'n0');
  t.is(parents.get('n2'), 'n1');
  const counts = Map.groupBy(parents.values(), (parent) => parent);
  t.true(Math.max(...[...counts.values()].map((all) => all.length)) <= 4);
  const depthOf = (id: string): number => (id === 'n0' ? 0 : 1 + depthOf(parents.get(id) ?? 'n0'));
  t.true(Math.max(...[...parents.keys()].map(depthOf)) <= 8);
});

test('nodes with the image are preferred to the registry, and share the work', (t) => {
  const sources = new BlobSources();
  const holders = ['a', 'b'];
  const from = ['x', 'y'].map((id) => sources.choose(wants(id, { holders }))?.nodeId);
  t.deepEqual(new Set(from), new Set(holders));
  const other = sources.choose(wants('z', { digest: 'e', holders }));
  t.true(holders.includes(other?.nodeId ?? ''));
});

test('a node that failed is not chosen again, nor one that waits for the caller itself', (t) => {
  const sources = new BlobSources();
  sources.choose(wants('a'));
  t.is(sources.choose(wants('b'))?.nodeId, 'a');
  t.is(sources.choose(wants('c'))?.nodeId, 'b');
  // Node a's download failed: b and c wait for it.
  t.is(sources.choose(wants('a')), undefined);
  // a is dead: b downloads, and c stays with b.
  const failed = new Set(['a']);
  t.is(sources.choose(wants('b', { failed })), undefined);
  t.is(sources.choose(wants('c', { failed }))?.nodeId, 'b');
});

test('lost nodes are not chosen, and manifests only come from nodes with the image', (t) => {
  const sources = new BlobSources();
  sources.choose(wants('a'));
  t.is(sources.choose(wants('b', { isUsable: (id) => id !== 'a' })), undefined);
  t.is(sources.choose(wants('a', { digest: 'm', isManifest: true })), undefined);
  t.is(sources.choose(wants('b', { digest: 'm', isManifest: true })), undefined);
  const holders = ['h'];
  for (const id of ['a', 'b'])
    t.is(sources.choose(wants(id, { digest: 'm', isManifest: true, holders }))?.nodeId, 'h');
});

test('memory is bounded', (t) => {
  const sources = new BlobSources();
  for (let n = 0; n < 1_000; n++) sources.choose(wants(`n${n}`));
  for (let n = 0; n < 20_000; n++) sources.choose(wants('n', { digest: `d${n}` }));
  // The first blob was forgotten: a node has to download it again.
  t.is(sources.choose(wants('last')), undefined);
});
