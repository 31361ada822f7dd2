/** The kernel's DRBD 8.4. It runs programs and reads files through `DrbdAccess`, so that tests can use another machine's. */
import { createHash, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { scriptFile } from '#lib/script-file-io';
import { addressOf } from './addresses.ts';
import { parseStatus } from './drbd-status.ts';
import type { CopyOrigin, Drbd } from './ports.ts';

const script = scriptFile(import.meta.url, 'drbd.sh');
const port = 7_789;

/** Returns its output. RUNTIME_ERROR or DISK_FULL, with `what` and its message. */
export type RunProgram = (what: string, argv: readonly string[]) => Promise<string>;

export interface DrbdAccess {
  readonly nodeId: string;
  /** Have a folder for each volume. The second one ends with the boot. */
  readonly directory: string;
  readonly runDirectory: string;
  readonly run: RunProgram;
  /** In this order; an empty text for a file that does not exist. */
  readonly read: (paths: readonly string[]) => Promise<readonly string[]>;
}

/** DRBD keeps the lowest bit for itself. */
function uuidOf(volumeId: string, origin: Exclude<CopyOrigin, 'empty'>): string {
  const bytes =
    origin === 'data'
      ? randomBytes(8)
      : createHash('sha256').update(`${volumeId}/${origin}`).digest();
  return `${bytes.toString('hex').slice(0, 15)}0`;
}

export function kernelDrbd({ nodeId, directory, runDirectory, run, read }: DrbdAccess): Drbd {
  const act = async (action: string, id: string, ...args: readonly string[]): Promise<void> => {
    const folders = [join(directory, id), join(runDirectory, id)];
    const argv = ['bash', '--norc', '-c', script, 'drbd', action, ...folders];
    await run(`DRBD's step '${action}'`, [...argv, ...args]);
  };
  const endpoint = (node: string, id: string): string => `ipv6:[${addressOf(node, id)}]:${port}`;
  return {
    async status(id) {
      const inRun = (name: string): string => join(runDirectory, id, name);
      // The attachment is read after the state: it is gone before a copy catches up.
      const paths = ['/proc/drbd', ...['minor', 'fencing', 'peer', 'attachment'].map(inRun)];
      const [text = '', ...lines] = await read(paths);
      const [minor = '', fencing = '', peer = '', attachment = ''] = lines.map((one) => one.trim());
      const status = minor === '' ? undefined : parseStatus(text, Number(minor));
      const isFencing = fencing === '' ? undefined : fencing === 'on';
      return status && { ...status, isFencing, peerId: peer.split(' ')[0] ?? '', attachment };
    },
    createMetadata: (id, origin) =>
      act('metadata', id, ...(origin === 'empty' ? [] : [uuidOf(id, origin)])),
    up: (id) => act('up', id),
    down: (id) => act('down', id),
    connect: (id, peerId, discards) =>
      act(
        'connect',
        id,
        peerId,
        endpoint(nodeId, id),
        endpoint(peerId, id),
        discards ? 'yes' : 'no',
      ),
    disconnect: (id) => act('disconnect', id),
    promote: (id) => act('promote', id),
    demote: (id) => act('demote', id),
    resume: (id) => act('resume', id),
    setFencing: (id, isOn) => act('fencing', id, isOn ? 'on' : 'off'),
    setAttachment: (id, attachment) => act('attachment', id, attachment),
    compare: (id) => act('compare', id),
  };
}
