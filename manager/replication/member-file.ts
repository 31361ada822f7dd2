import { ClusterError, hasCode, requireKnownFormat } from '#lib';
import type { Random } from '#lib';
import type { Disk, MemberId } from 'raft-ts';
import type { MemberAddress } from './raft-wire.ts';

/** What a manager needs to know about itself and the others before it can read its log. */
export interface MemberRecord {
  readonly raftId: MemberId;
  /** The members at the time of joining. */
  readonly contacts: ReadonlyMap<MemberId, MemberAddress>;
  /**
   * The pending step of forcing a new cluster (docs/internals/decisions/0006-sole-survivor.md): `log` until this manager is the
   * log's only voter, then `nodes` until the other managers are demoted in the store. Resumed after a crash.
   */
  readonly forced?: 'log' | 'nodes' | undefined;
}

const fileName = 'member.json';
const temporaryName = 'member.json.new';

/**
 * A new id, 48 random bits, never 0. It is stored before the manager asks to join, and lost with its log: repeated
 * joins with the same id are the same member, and a different id from the same node means that the old log is lost.
 */
export function newRaftId(random: Random): MemberId {
  let id = 0;
  for (const byte of random.bytes(6)) id = id * 256 + byte;
  return id === 0 ? newRaftId(random) : id;
}

/**
 * undefined if there is no file yet; DATA_LOSS if it is damaged, NEWER_FORMAT if a newer version
 * wrote it.
 */
export async function loadMember(disk: Disk): Promise<MemberRecord | undefined> {
  if (!(await disk.list('')).includes(fileName)) return undefined;
  // If the process was killed while saving, the rename may not be durable yet. Errors are ignored: the log is opened
  // next, and on a failing disk its error says what to do.
  await disk.syncDirectory('').catch(() => undefined);
  const text = new TextDecoder().decode(await disk.read(fileName));
  try {
    const record = JSON.parse(text) as {
      readonly raftId: unknown;
      readonly forced?: unknown;
      readonly contacts: readonly [MemberId, MemberAddress][];
    };
    requireKnownFormat(`${fileName} of this manager`, record);
    const { raftId, contacts, forced } = record;
    if (!Number.isSafeInteger(raftId)) throw new Error('no raft id');
    const isForced = forced === 'log' || forced === 'nodes';
    return {
      raftId: raftId as number,
      contacts: new Map(contacts),
      forced: isForced ? forced : undefined,
    };
  } catch (error) {
    if (hasCode(error, 'NEWER_FORMAT')) throw error;
    throw new ClusterError(
      'DATA_LOSS',
      `${fileName} of this manager is damaged: run 'tsctl cluster rejoin' on this host, to join the other managers again`,
      { cause: error },
    );
  }
}

/** Replaces the file atomically; durable once it resolves. */
export async function saveMember(disk: Disk, record: MemberRecord): Promise<void> {
  const { raftId, contacts, forced } = record;
  const text = JSON.stringify({ raftId, contacts: [...contacts], forced });
  const file = await disk.open(temporaryName);
  try {
    const bytes = new TextEncoder().encode(text);
    await file.truncate(0);
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(temporaryName, fileName);
  await disk.syncDirectory('');
}
