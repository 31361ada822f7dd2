/** Scratch volumes, subpaths and the group of volumes in Compose files. */
import test from 'ava';
import { MountKind } from '#proto';
import type { TaskSpec } from '#proto';
import { stackSpecOf } from '#spec/compose/convert/stack-spec';
import type { ComposeMount } from '#spec/compose/model';

function taskOf(volumes: readonly ComposeMount[], extension: unknown = {}): TaskSpec | undefined {
  const base = { image: 'web:1', command: null, entrypoint: null, networks: {} };
  const project = {
    name: 'shop',
    services: { web: { ...base, volumes, 'x-tessera': extension } },
    volumes: { db: { name: 'shop_db' } },
  };
  const options = { files: new Map(), env: new Map(), isLocal: () => false };
  return stackSpecOf(project, options).spec.services[0]?.task;
}

test('x-tessera makes a volume or tmpfs a scratch volume, and volumes take a subpath', (t) => {
  const task = taskOf(
    [
      { type: 'volume', target: '/a', volume: { subpath: './x/' }, 'x-tessera': { scratch: 'a' } },
      { type: 'tmpfs', target: '/b', tmpfs: { size: '4096' }, 'x-tessera': { scratch: 'b' } },
      { type: 'volume', source: 'db', target: '/c', volume: { subpath: 'y' } },
    ],
    { 'fs-group': 0, 'share-process-namespace': true },
  );
  t.like(task, { fsGroup: 0, isPidShared: true });
  t.like(task?.containers[0]?.mounts, [
    { kind: MountKind.SCRATCH, source: 'a', subpath: 'x', isInMemory: false },
    { kind: MountKind.SCRATCH, source: 'b', tmpfsSizeBytes: 4096, isInMemory: true },
    { kind: MountKind.CLUSTER, source: 'shop_db', subpath: 'y' },
  ]);
});

test('a named volume never becomes a scratch volume', (t) => {
  const mount = {
    type: 'volume',
    source: 'db',
    target: '/c',
    'x-tessera': { scratch: 'a' },
  } as const;
  t.throws(() => taskOf([mount]), {
    message: /volumes\[0\]: scratch requires .* without a source/,
  });
});
