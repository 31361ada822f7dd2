/** The actions of volume-files.sh, which describes them, as scripts for pipe-io.ts. */
import { scriptFile } from '#lib/script-file-io';

const file = scriptFile(import.meta.url, 'volume-files.sh');
const action = (name: string): string => `set -- ${name} "$@"\n${file}`;

export const confinedScript = (access: 'ro' | 'rw'): string => action(`confined-${access}`);
export const listScript = action('list');
export const unlinkScript = action('unlink');
export const groupScript = action('group');
export const archiveScript = action('archive');
export const sendTarScript = action('send-tar');
export const receiveTarScript = action('receive-tar');
export const extractScript = action('extract');
export const resticScript = action('restic');
export const backupScript = action('backup');

/** Writes everything on the folder's file system to its disk. */
export const flushScript = 'sync -f "$1"';

/**
 * A whole copy for agents without rsync: a name of 36 characters, two lists that each follow their length, and a tar
 * archive. The first list has the paths that the receiver keeps, here only the root; the second has the sockets, which
 * tar skips.
 */
export const tarCopyStart = `${'0'.repeat(36)}3\n\td\0`;
