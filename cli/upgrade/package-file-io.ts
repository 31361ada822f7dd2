/** The Debian package that is installed on the nodes. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { ClusterError } from '#lib';

/** Below the API limit of 1 MiB per chunk. */
const chunkBytes = 512 << 10;

export interface PackageFile {
  readonly version: string;
  /** "amd64", "arm64". */
  readonly architecture: string;
  readonly sizeBytes: number;
  /** SHA-256. */
  readonly digest: Uint8Array;
  /** The highest cluster version that it supports; 0 = an older package. */
  readonly storeVersion: number;
  chunks(): AsyncIterable<Uint8Array>;
}

const invalid = (message: string): ClusterError => new ClusterError('INVALID_ARGUMENT', message);

export async function openPackage(path: string): Promise<PackageFile> {
  const found = await stat(path).catch((error: unknown) => error as NodeJS.ErrnoException);
  if (found instanceof Error || !found.isFile()) {
    const why = found instanceof Error ? (found.code ?? found.message) : 'not a regular file';
    throw invalid(`cannot read package ${path}: ${why === 'ENOENT' ? 'no such file' : why}`);
  }
  const fields = await fieldsOf(path);
  const [name, version = '', architecture = ''] = fields;
  if (name !== 'tessera') throw invalid(`${path} is not a Tessera package: its name is '${name}'`);
  const chunks = (): AsyncIterable<Uint8Array> =>
    createReadStream(path, { highWaterMark: chunkBytes });
  const hash = createHash('sha256');
  for await (const chunk of chunks()) hash.update(chunk);
  const storeVersion = Number(fields[3] ?? 0);
  const digest = hash.digest();
  return { version, architecture, sizeBytes: found.size, digest, storeVersion, chunks };
}

async function fieldsOf(path: string): Promise<readonly string[]> {
  const format = '--showformat=${Package} ${Version} ${Architecture} ${Tessera-Store-Version}';
  try {
    const { stdout } = await promisify(execFile)('dpkg-deb', ['--show', format, '--', path]);
    return stdout.trim().split(' ');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT')
      throw new ClusterError(
        'FAILED_PRECONDITION',
        "the program 'dpkg-deb' is not installed on this machine: run this command on a manager",
        { cause: error },
      );
    const { stderr } = error as { readonly stderr: string };
    throw invalid(`${path} is not a Debian package: ${stderr.trim().split('\n')[0] ?? ''}`);
  }
}
