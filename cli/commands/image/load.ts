import { createReadStream, fstatSync, readSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { ClusterError } from '#lib';
import { ControlService, LoadImageHeader, LoadImageRequest } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { showImageProgress } from '../../image/image-progress.ts';
import { retryTransfer } from '#client/images/retry-transfer';
import { frontEnd } from '../../front-end.ts';

interface Options {
  readonly node?: readonly string[];
  readonly input?: string;
  readonly quiet?: boolean;
  readonly name?: string;
}

/** Below the API limit of 1 MiB per chunk. */
const chunkBytes = 512 << 10;

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Accepts OCI and docker archives. No registry is needed.')
      .argument('[FILE]', "archive (.tar or .tar.gz), or '-' for standard input (default -)")
      .option('-i, --input <file>', 'same as FILE')
      .option('--name <image>', 'name to give the image (single-image archives only)')
      .option(
        '--node <node>',
        'load onto this node (repeatable; default: all ready nodes)',
        collect,
      )
      .option('-q, --quiet', 'suppress progress output');
    addExamples(command, [
      'tsctl image load web.tar',
      'docker save web:1 | tsctl image load -',
      'tsctl image load --node host2 web.tar',
      'tsctl image load --name web:1 web.tar',
    ]);
    command.action(async (file: string | undefined, options: Options) => {
      const archive = await findArchive(file ?? options.input ?? '-');
      const connection = await cli.connect();
      const answers = retryTransfer(frontEnd(cli), connection, {
        what: `sending ${archive.name}`,
        onlyOnce: archive.isFile ? undefined : `${archive.name} cannot be read twice`,
        run: () =>
          connection.exchange(
            ControlService.loadImage,
            requests(archive, options.node ?? [], options.name ?? ''),
            cli.signal,
          ),
      });
      await showImageProgress(cli, answers, options.quiet === true);
    });
  },
};

interface Archive {
  readonly name: string;
  /** Whether it can be read again. */
  readonly isFile: boolean;
  open(): AsyncIterable<Buffer>;
}

async function* requests(
  archive: Archive,
  nodeRefs: readonly string[],
  name: string,
): AsyncGenerator<LoadImageRequest> {
  const header = LoadImageHeader.create({ nodeRefs, name });
  yield LoadImageRequest.create({ part: { kind: 'header', header } });
  for await (const bytes of archive.open())
    for (let at = 0; at < bytes.length; at += chunkBytes)
      yield LoadImageRequest.create({
        part: { kind: 'chunk', chunk: bytes.subarray(at, at + chunkBytes) },
      });
}

/** Leaves standard input open, also if the reader stops early. */
async function* readAgain(): AsyncGenerator<Buffer> {
  for (let at = 0; ; ) {
    const buffer = Buffer.allocUnsafe(chunkBytes);
    const count = readSync(0, buffer, 0, chunkBytes, at);
    if (count === 0) return;
    at += count;
    yield buffer.subarray(0, count);
  }
}

async function findArchive(path: string): Promise<Archive> {
  if (path === '-') {
    if (process.stdin.isTTY)
      throw new ClusterError('INVALID_ARGUMENT', 'archive missing: specify a FILE, or use a pipe');
    let isRead = false;
    const open = (): AsyncIterable<Buffer> => {
      // A redirected file can be read again, unlike a pipe.
      if (isRead) return readAgain();
      isRead = true;
      return process.stdin;
    };
    return { name: 'standard input', isFile: fstatSync(0).isFile(), open };
  }
  const found = await stat(path).catch((error: unknown) => error as NodeJS.ErrnoException);
  if (found instanceof Error || !found.isFile()) {
    const why = found instanceof Error ? (found.code ?? found.message) : 'not a regular file';
    const words = why === 'ENOENT' ? 'no such file' : why;
    throw new ClusterError('INVALID_ARGUMENT', `cannot read archive ${path}: ${words}`);
  }
  const open = (): AsyncIterable<Buffer> => createReadStream(path, { highWaterMark: chunkBytes });
  return { name: path, isFile: true, open };
}
