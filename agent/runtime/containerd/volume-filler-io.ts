/**
 * Copies the image's content at the mount target into an empty volume, as Docker does. The host's `cp` preserves
 * owners, modes, extended attributes, devices and hard links; it reads from a private read-only mount.
 */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { ClusterError } from '#lib';
import { scriptFile } from '#lib/script-file-io';
import type { Mount } from '#proto/containerd';
import { ConcurrencyLimiter } from '../../concurrency-limiter.ts';
import type { VolumeContent } from '../port.ts';
import { runCommand } from '../../host/command-io.ts';
import { askFileSystem } from '../../host/mounts-io.ts';
import { isInShare } from '../../volumes/share/share-folder.ts';
import { layersOf, locateInImage } from './image-files-io.ts';

/** Concurrent copies: more only slow down the disk. */
const copiesMax = 4;
/** Longer than the caller's own deadline. */
const copyDeadlineMs = 3_600_000;
/** The directories in fill-volume.sh: of an incomplete copy, and of a complete one that is not moved into place yet. */
const partName = '.tessera-part';
const wholeName = '.tessera-whole';

const script = scriptFile(import.meta.url, 'fill-volume.sh');

export class VolumeFiller {
  readonly #mountPoint: string;
  readonly #copies = new ConcurrencyLimiter(copiesMax);

  /** `mountPoint`: an agent directory; only the copying process sees the mounts on it. */
  constructor(mountPoint: string) {
    this.#mountPoint = mountPoint;
  }

  /** Whether the volume is empty or holds an unfinished copy. */
  async isNeeded(path: string): Promise<boolean> {
    const isBegun = `[ -e "$1/${wholeName}" ] || [ -e "$1/${partName}" ]`;
    const isDue = `${isBegun} || [ -z "$(ls -A -- "$1" | head -n 1)" ]`;
    return (await askFileSystem([path], ['sh', '-c', isDue, 'sh', path])).exitCode === 0;
  }

  /** `mounts`: a snapshot on top of the image. RUNTIME_ERROR with the error from `cp`. */
  async fill(
    { image, target, path }: VolumeContent,
    mounts: readonly Mount[],
    signal: AbortSignal,
  ): Promise<void> {
    const layers = layersOf(mounts);
    const found = await locateInImage(layers, target);
    if (found === undefined || !found.stat.isDirectory() || layers.length < 2) return;
    const folder = commonFolder(layers);
    const names = layers.map((layer) => layer.slice(folder.length + 1)).join(':');
    mkdirSync(this.#mountPoint, { recursive: true, mode: 0o700 });
    const inImage = `/${found.parts.join('/')}`;
    // If the agent dies the command is killed too, which releases the lock.
    const argv = [
      ...[
        'setpriv',
        '--pdeathsig',
        'KILL',
        'unshare',
        '--mount',
        '--pid',
        '--fork',
        '--kill-child',
        'flock',
        // Only the lock of a file counts on other nodes too.
        isInShare(path) ? `${dirname(path)}/fill.lock` : dirname(path),
      ],
      ...['sh', '-c', script, 'fill', path, folder, names, this.#mountPoint, inImage],
    ];
    await this.#copies.run('normal', signal, async () => {
      const { exitCode, stderr } = await runCommand(argv, { signal, deadlineMs: copyDeadlineMs });
      if (exitCode === 0) return;
      const [reason = `exit ${exitCode}`] = stderr.split('\n').filter((line) => line !== '');
      throw new ClusterError(
        'RUNTIME_ERROR',
        `copying ${target} from image ${image} into the volume failed: ${reason}`,
      );
    });
  }
}

/** The common parent folder. Relative names keep the mount options within one page, the kernel's limit. */
function commonFolder(paths: readonly string[]): string {
  let folder = dirname(paths[0] ?? '/');
  while (folder !== '/' && !paths.every((path) => path.startsWith(`${folder}/`)))
    folder = dirname(folder);
  return folder === '/' ? '' : folder;
}
