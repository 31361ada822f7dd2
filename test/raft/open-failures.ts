/**
 * A member that cannot be opened leaves no open files: Node terminates the process when it finds one during garbage
 * collection.
 */
import type { Disk, MemoryDisk } from 'raft-ts';
import test from 'ava';
import { bytesOf, Cluster } from '#test/_support/raft-cluster';
import { DurableLog, memoryDisk, RaftNode } from 'raft-ts';
import { copyOf } from '#test/_support/log-script';
import { seededRandom } from '#lib';

/** Counts the files that are open. */
function counted(disk: MemoryDisk): { readonly disk: Disk; readonly open: Set<string> } {
  const open = new Set<string>();
  const counting: Disk = {
    list: (path) => disk.list(path),
    read: (path) => disk.read(path),
    readChunks: (path, bytes) => disk.readChunks(path, bytes),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncDirectory: (path) => disk.syncDirectory(path),
    open: async (path, options) => {
      const file = await disk.open(path, options);
      open.add(path);
      return {
        write: (bytes, offset) => file.write(bytes, offset),
        truncate: (bytes) => file.truncate(bytes),
        sync: () => file.sync(),
        size: () => file.size(),
        close: async () => {
          open.delete(path);
          await file.close();
        },
      };
    },
  };
  return { disk: counting, open };
}

/** The files of a member with a snapshot. */
async function files(): Promise<ReadonlyMap<string, Uint8Array>> {
  const cluster = await Cluster.of(1, { snapshotEntries: 5, keepEntries: 1 });
  await cluster.clock.advance(5);
  const { node } = cluster.get(1);
  for (let i = 0; i < 20; i++) await cluster.clock.resolve(node.propose(bytesOf(`${i}`)), 100);
  await cluster.clock.until(() => node.inspection.log.snapshot.index > 10, 1_000);
  await node.stop();
  return cluster.disks.get(1)?.files() ?? new Map();
}

function open(disk: Disk, restore: () => Promise<void>): Promise<RaftNode> {
  return RaftNode.open({
    id: 1,
    clock: new Cluster().clock,
    random: seededRandom(1),
    transport: { send: () => {}, sendSnapshot: () => Promise.resolve() },
    disk,
    stateMachine: { apply() {}, async *snapshot() {}, restore },
  });
}

test('no file stays open after a snapshot was rejected by the state machine', async (t) => {
  const { disk, open: opened } = counted(copyOf(await files()));
  const restore = (): Promise<void> => Promise.reject(new Error('newer format'));
  await t.throwsAsync(open(disk, restore), { message: 'newer format' });
  t.deepEqual([...opened], []);
});

test('no file stays open after a missing snapshot was found', async (t) => {
  const { disk, open: opened } = counted(memoryDisk());
  const { log } = await DurableLog.open(disk, { segmentBytesMax: 1 << 20 });
  const snapshot = { index: 40, term: 1, membership: { members: [] } };
  const hardState = { term: 1, vote: 0, commit: 40 };
  await log.append({ hardState, snapshot, entries: [], messages: [] });
  await log.close();
  const error = await t.throwsAsync(open(disk, () => Promise.resolve()));
  t.regex(error.message, /snapshot 40 is missing/);
  t.deepEqual([...opened], []);
});

test('no file stays open after any disk call has failed', async (t) => {
  const whole = await files();
  const bootstrap = { members: [{ id: 1, role: 'voter' as const, context: '' }] };
  for (const content of [whole, new Map<string, Uint8Array>()]) {
    for (let at = 0, isWhole = false; !isWhole; at++) {
      let calls = 0;
      const before = (): Promise<void> =>
        calls++ === at ? Promise.reject(new Error('EIO')) : Promise.resolve();
      const memory = memoryDisk({ before });
      for (const [path, bytes] of content) memory.overwrite(path, bytes);
      const { disk, open: opened } = counted(memory);
      const options = { segmentBytesMax: 1 << 20, bootstrap };
      const result = await DurableLog.open(disk, options).catch(String);
      isWhole = typeof result !== 'string';
      if (typeof result !== 'string') await result.log.close();
      t.deepEqual([...opened], [], `call ${at}`);
    }
  }
});
