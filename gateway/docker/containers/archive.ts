/** `docker cp`. */
import tar from 'tar-stream';
import { ClusterError } from '#lib';
import { ReadFiles, WriteFiles } from '#proto';
import { badRequest, notFound, replacing } from '../http/errors.ts';
import { empty, stream } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { timeText } from '../http/times.ts';
import { openFiles } from './open-files.ts';
import { programOutput, startIn } from './programs.ts';

const archiveBytesMax = 2 ** 40;
/** Of what comes before the first file of an archive. */
const headBytesMax = 1 << 20;
/** The bits of Go's FileMode. */
const typeBits: Readonly<Record<string, number>> = { directory: 2 ** 31, symlink: 2 ** 27 };

function pathOf({ query }: DockerRequest): string {
  const path = query.text('path');
  if (path === '') throw badRequest('bad parameter: path cannot be empty');
  return path.startsWith('/') ? path : `/${path}`;
}

const missing = ({ query, ref }: DockerRequest): Error =>
  notFound(`Could not find the file ${query.text('path')} in container ${ref}`);

async function* filesOf(request: DockerRequest): AsyncGenerator<Uint8Array, undefined> {
  const [path, files] = [pathOf(request), await openFiles(request)];
  const start = startIn(files.container, {
    kind: 'readFiles',
    readFiles: ReadFiles.create({ path }),
  });
  const output = programOutput(request.connection, start, { input: undefined });
  try {
    for (;;) {
      const { value } = await replacing(output.next(), 'NOT_FOUND', () => missing(request));
      if (value === undefined) return undefined;
      if (value.name === 'stdout') yield value.bytes;
    }
  } finally {
    await Promise.all([output.return(undefined), files.close()]);
  }
}

/** Undefined if these bytes do not have the whole header yet. */
function firstHeader(bytes: Uint8Array): Promise<tar.Header | undefined> {
  const extract = tar.extract();
  return new Promise<tar.Header | undefined>((resolve) => {
    extract.on('entry', (header, content) => {
      content.on('error', () => undefined);
      resolve(header);
    });
    for (const event of ['error', 'close']) extract.on(event, () => resolve(undefined));
    extract.end(bytes);
  }).finally(() => extract.destroy());
}

/** Reads the archive as far as its first header, which describes the path. */
async function openArchive(request: DockerRequest) {
  const rest = filesOf(request);
  let head: Uint8Array = new Uint8Array();
  while (head.length < headBytesMax) {
    const { value } = await rest.next();
    if (value === undefined) break;
    head = Buffer.concat([head, value]);
    const header = await firstHeader(head);
    if (header === undefined) continue;
    const stat = {
      name: header.name.replace(/\/$/, ''),
      size: header.size,
      mode: (typeBits[header.type] ?? 0) + (header.mode & 0o777),
      mtime: timeText(header.mtime.getTime()),
      linkTarget: header.linkname || '',
    };
    const text = Buffer.from(JSON.stringify(stat)).toString('base64');
    return { head, rest, headers: { 'x-docker-container-path-stat': text } };
  }
  await rest.return(undefined);
  throw badRequest(`${request.query.text('path')} is not a file, a directory or a symbolic link`);
}

export const archiveRoutes: Routes = {
  async 'HEAD /containers/{ref}/archive'(request) {
    const { rest, headers } = await openArchive(request);
    await rest.return(undefined);
    return empty(200, headers);
  },

  async 'GET /containers/{ref}/archive'(request) {
    const { head, rest, headers } = await openArchive(request);
    async function* whole(): AsyncGenerator<Uint8Array> {
      try {
        yield head;
        yield* rest;
      } finally {
        await rest.return(undefined);
      }
    }
    return stream('application/x-tar', whole(), { headers });
  },

  async 'PUT /containers/{ref}/archive'(request) {
    const [path, files] = [pathOf(request), await openFiles(request)];
    const keepsOwner = request.query.flag('copyUIDGID');
    const writeFiles = WriteFiles.create({ path, keepsOwner, isStream: true });
    const start = startIn(files.container, { kind: 'writeFiles', writeFiles });
    let skipped = '';
    const write = async (): Promise<void> => {
      const input = request.body(archiveBytesMax);
      for await (const { bytes } of programOutput(request.connection, start, { input }))
        skipped ||= Buffer.from(bytes).toString().split('\n')[0] ?? '';
    };
    try {
      await replacing(write(), 'NOT_FOUND', () => missing(request));
    } finally {
      await files.close();
    }
    if (skipped === '') return empty();
    throw new ClusterError('INVALID_ARGUMENT', `not all files were copied: ${skipped}`);
  },
};
