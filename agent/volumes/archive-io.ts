/** Point-in-time tar archives of volumes. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { needsAnotherPass } from '#proto';
import { missingTool } from '../host/problems/tools.ts';
import { archiveScript } from './copy-scripts.ts';
import { writingTo } from './disk-space-io.ts';
import { whilePaused } from './pause-io.ts';
import { outputOf } from './pipe-io.ts';
import { RsyncSender, receivePass, rsyncVersion } from './rsync-io.ts';

/** Maximum time that tasks stay paused; after that the backup fails. */
const pauseMsMax: Ms = 30_000;
/** A pause that is not worth another pass. */
const shortPauseMs: Ms = 500;

/**
 * `path`: the volume's folder. Files in use are copied first, and the copy is completed while the containers are paused:
 * the archive is crash-consistent, like after a power cut, which databases recover from.
 */
export async function* archive(
  path: string,
  pids: readonly number[],
  settleMs: Ms,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const what = 'archiving the volume';
  const data = join(path, '_data');
  if (pids.length === 0) {
    yield* outputOf(what, archiveScript, [data], signal);
    return;
  }
  if ((await rsyncVersion()) === undefined) throw missingTool('rsync');
  const stage = join(path, 'archive');
  const sender = new RsyncSender(data, settleMs);
  try {
    await rm(stage, { recursive: true, force: true });
    await writingTo(path, () => mkdir(stage));
    const tookMs: Ms[] = [];
    while (needsAnotherPass(tookMs, shortPauseMs)) {
      const startedAtMs = performance.now();
      await copyLocally(sender, stage, false, signal);
      tookMs.push(performance.now() - startedAtMs);
    }
    await whilePaused(pids, async () => {
      const limit = AbortSignal.timeout(pauseMsMax);
      try {
        await copyLocally(sender, stage, true, AbortSignal.any([signal, limit]));
      } catch (error) {
        if (!limit.aborted) throw error;
        const text = `${what} failed: its last changes were not copied within a pause of ${pauseMsMax / 1_000} s; back it up when it is less busy, or stop its tasks`;
        throw new ClusterError('DEADLINE_EXCEEDED', text, { cause: error });
      }
    });
    yield* outputOf(what, archiveScript, [stage], signal);
  } finally {
    await rm(stage, { recursive: true, force: true });
  }
}

async function copyLocally(
  sender: RsyncSender,
  folder: string,
  isFinal: boolean,
  signal: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const replies = new PassThrough({ objectMode: true });
  const messages = sender.pass(isFinal, replies, AbortSignal.any([signal, over.signal]));
  const reply = (message: Uint8Array): Promise<void> =>
    new Promise((resolve) => replies.write(message, () => resolve()));
  try {
    await receivePass(folder, isFinal, { messages, reply }, signal);
  } finally {
    over.abort();
    replies.end();
    await messages.return(undefined);
  }
}
