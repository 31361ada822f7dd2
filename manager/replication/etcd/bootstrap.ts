import { ClusterError } from '#lib';
import type { Random } from '#lib';
import type { SeedState } from '../../cluster/restore/index.ts';
import type { Etcd, Operation } from './etcd-port.ts';
import type { Keys } from './keys.ts';
import { encodeJson, SnapshotCheck, snapshotParts } from './values.ts';
import type { MemberRecord, SnapshotInfo } from './values.ts';

export interface BootstrapOptions {
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly random: Random;
  readonly self: MemberRecord;
  /** Retries an idempotent call until etcd answers or the time is up. */
  readonly retried: <T>(work: () => Promise<T>) => Promise<T>;
}

/** Creates an empty log with this manager as its only member; no effect if one exists. */
export async function bootstrapCluster(options: BootstrapOptions): Promise<void> {
  const head = encodeJson({ version: 0, proposal: '' });
  await createLog(options, [{ kind: 'put', key: options.keys.head, value: head }]);
}

/**
 * Creates the log from a backup: writes its snapshot, then makes it current together with the head.
 * ALREADY_EXISTS if etcd already has state for this cluster.
 */
export async function restoreCluster(options: BootstrapOptions, seed: SeedState): Promise<void> {
  const { keys, random } = options;
  const name = `${seed.index}-${random.bytes(6).toHex()}`;
  const check = new SnapshotCheck();
  for await (const value of snapshotParts(seed.image())) {
    const key = keys.snapshotPart(name, check.totals.parts);
    if (!(await ifNew(options, [{ kind: 'put', key, value }]))) throw alreadyExists(keys);
    check.add(value);
  }
  const version = seed.index;
  const info: SnapshotInfo = { version, name, ...check.totals, logFrom: version + 1 };
  const isNew = await createLog(options, [
    { kind: 'put', key: keys.head, value: encodeJson({ version, proposal: name }) },
    { kind: 'put', key: keys.snapshot, value: encodeJson(info) },
  ]);
  if (!isNew) await requireOwn(options, name);
}

function createLog(options: BootstrapOptions, changes: readonly Operation[]): Promise<boolean> {
  const { keys, self } = options;
  const member: Operation = { kind: 'put', key: keys.member(self.raftId), value: encodeJson(self) };
  return ifNew(options, [...changes, member]);
}

async function ifNew(
  { etcd, keys, retried }: BootstrapOptions,
  changes: readonly Operation[],
): Promise<boolean> {
  const when = [{ key: keys.head, target: 'created', revision: 0 }] as const;
  const { isDone } = await retried(() => etcd.transact({ when, changes, otherwise: [] }));
  return isDone;
}

/** The response to a successful attempt may have been lost. */
async function requireOwn({ etcd, keys, retried }: BootstrapOptions, name: string): Promise<void> {
  const { items } = await retried(() => etcd.range(keys.head));
  const text = new TextDecoder().decode(items[0]?.value);
  if (!text.includes(`"${name}"`)) throw alreadyExists(keys);
}

function alreadyExists(keys: Keys): ClusterError {
  const base = keys.live.start.slice(0, -'live/'.length);
  return new ClusterError(
    'ALREADY_EXISTS',
    `etcd already has state for this cluster under ${base}: delete it ` +
      `('etcdctl del --prefix ${base}'), or use another prefix`,
  );
}
