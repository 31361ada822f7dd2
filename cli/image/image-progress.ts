/** Progress of loading, pulling and removing images: one line per node and image. */
import { humanBytes } from '#lib';
import type { ImageProgress } from '#proto';
import { followTransfer } from '#client/images/retry-transfer';
import type { Cli } from '../cli.ts';
import { redrawn } from '../output/safe-terminal.ts';
import { truncated } from '../output/table.ts';

export function imageLine(progress: ImageProgress): string {
  const where = `${progress.nodeHostname || progress.nodeId}:`.padEnd(10);
  const image = progress.image === '' ? '' : ` ${progress.image}:`;
  if (progress.error !== '') return `${where}${image} failed: ${progress.error}`;
  const size =
    progress.bytesTotal > 0 && !progress.isDone
      ? ` ${humanBytes(progress.bytesDone)} of ${humanBytes(progress.bytesTotal)}`
      : '';
  return `${where}${image} ${progress.status || (progress.isDone ? 'done' : 'working')}${size}`;
}

/** Shows progress on a terminal, and only final states on a pipe. */
export function imageDisplay(cli: Cli, isQuiet: boolean): (progress: ImageProgress) => void {
  const lines = new Map<string, string>();
  let drawn = 0;
  return (progress) => {
    if (isQuiet) return;
    if (!cli.terminal.isTty) {
      if (progress.isDone || progress.error !== '') cli.terminal.out(`${imageLine(progress)}\n`);
      return;
    }
    const line = truncated(imageLine(progress), cli.terminal.columns - 1);
    lines.set(`${progress.nodeId} ${progress.isDone ? progress.image : ''}`, line);
    if (progress.isDone) lines.delete(`${progress.nodeId} `);
    cli.terminal.out(redrawn(drawn, [...lines.values()]));
    drawn = lines.size;
  };
}

export const showImageProgress = (
  cli: Cli,
  answers: AsyncIterable<ImageProgress>,
  isQuiet: boolean,
): Promise<void> => followTransfer(answers, imageDisplay(cli, isQuiet));
