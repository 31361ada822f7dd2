/** Reads a device's lines in /proc/drbd of DRBD 8.4. Pure. */
import { CopyLink, CopyState } from '#proto';
import type { DrbdStatus } from './ports.ts';

const states: Readonly<Record<string, CopyState>> = {
  Diskless: CopyState.FAILED,
  Failed: CopyState.FAILED,
  Inconsistent: CopyState.INCONSISTENT,
  Outdated: CopyState.OUTDATED,
  Consistent: CopyState.CONSISTENT,
  UpToDate: CopyState.UP_TO_DATE,
};

function linkOf(connection: string): CopyLink {
  if (connection === 'StandAlone') return CopyLink.STANDALONE;
  if (/^(?:Connected|Verify[ST])$/.test(connection)) return CopyLink.CONNECTED;
  return /Sync|BitMap/.test(connection) ? CopyLink.SYNCING : CopyLink.CONNECTING;
}

export type KernelStatus = Omit<DrbdStatus, 'isFencing' | 'peerId' | 'attachment'>;

/** Undefined if the kernel has no such device. One without a disk or a connection counts as failed. */
export function parseStatus(text: string, minor: number): KernelStatus | undefined {
  const [, line, counters = ''] = new RegExp(`^ *${minor}: cs:(.*)\\n?(.*)`, 'm').exec(text) ?? [];
  if (line === undefined) return undefined;
  const [, connection = 'StandAlone', role, disk = 'Diskless', peerDisk = '', flag] =
    /^(\w+) ro:(\w+)\/\w+ ds:(\w+)\/(\w+) [ABC ] ([rs])/.exec(line) ?? [];
  return {
    isPrimary: role === 'Primary',
    state: states[disk] ?? CopyState.UNKNOWN,
    peerState: states[peerDisk] ?? CopyState.UNKNOWN,
    link: linkOf(connection),
    isFrozen: flag === 's',
    isComparing: connection.startsWith('Verify'),
    differentBytes: flag === undefined ? 0 : Number(/ oos:(\d+)/.exec(counters)?.[1] ?? 0) * 1_024,
  };
}
