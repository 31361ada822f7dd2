/** The ports of a real host. */
import { readText } from '../../host/optional-files-io.ts';
import { runTool } from '../sized/disk-io.ts';
import { copyFiles } from './copy-files-io.ts';
import type { CopyFilesOptions } from './copy-files-io.ts';
import { kernelDrbd } from './drbd-io.ts';
import type { RunProgram } from './drbd-io.ts';
import type { MirrorHost } from './ports.ts';
import { kernelTunnel } from './tunnel-io.ts';

export interface MirrorHostOptions extends Omit<CopyFilesOptions, 'run'> {
  readonly nodeId: string;
  /** As in `kernelTunnel`. */
  readonly onAddress: (address: string) => void;
}

/** Not in the queue of the tools that wait for volumes: a frozen one may have filled that, and these end the freeze. */
const run: RunProgram = (what, argv) => runTool(what, argv, { deadlineMs: 120_000 });

export function mirrorHost(options: MirrorHostOptions): MirrorHost {
  // Synchronous: these files are in memory, and the thread pool may be waiting for a frozen volume.
  const read = (paths: readonly string[]): Promise<readonly string[]> =>
    Promise.resolve(paths.map(readText));
  return {
    drbd: kernelDrbd({ ...options, run, read }),
    files: copyFiles({ ...options, run }),
    tunnel: kernelTunnel(options.nodeId, run, options.onAddress),
  };
}
