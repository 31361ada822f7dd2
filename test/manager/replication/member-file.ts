import test from 'ava';
import { memoryDisk } from 'raft-ts';
import { setImmediate as untilSettled } from 'node:timers/promises';
import { loadMember, saveMember } from '#manager/replication/member-file';

test('a member file written by a newer version is not reported as damaged', async (t) => {
  const disk = memoryDisk();
  await saveMember(disk, { raftId: 5, contacts: new Map() });
  t.is((await loadMember(disk))?.raftId, 5);
  disk.overwrite('member.json', new TextEncoder().encode('{"format":2,"id":"a"}'));
  await t.throwsAsync(loadMember(disk), { code: 'NEWER_FORMAT' });
  disk.overwrite('member.json', new TextEncoder().encode('{"raftId":'));
  await t.throwsAsync(loadMember(disk), { code: 'DATA_LOSS' });
});

test('an id that was read after a restart is not lost in a power cut', async (t) => {
  let isKilled = false;
  const disk = memoryDisk({
    // The process is killed between the rename and the sync of the directory.
    before: (operation, path) =>
      isKilled && operation === 'sync' && path === '' ? new Promise(() => {}) : Promise.resolve(),
  });
  await saveMember(disk, { raftId: 1, contacts: new Map() });
  isKilled = true;
  void saveMember(disk, { raftId: 2, contacts: new Map() });
  await untilSettled();
  isKilled = false;
  t.is((await loadMember(disk))?.raftId, 2);
  disk.crash({ below: () => 0 });
  t.is((await loadMember(disk))?.raftId, 2);
});

test('the id can be read from a read-only disk, leaving the log to report the disk error', async (t) => {
  let isReadOnly = false;
  const disk = memoryDisk({
    before: (operation) =>
      isReadOnly && operation === 'sync' ? Promise.reject(new Error('EROFS')) : Promise.resolve(),
  });
  await saveMember(disk, { raftId: 1, contacts: new Map() });
  isReadOnly = true;
  t.is((await loadMember(disk))?.raftId, 1);
});
