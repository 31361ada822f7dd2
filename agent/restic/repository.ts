/**
 * The files of a restic repository, wherever they are: in a folder (`folder-repository-io.ts`), in an object store, or on
 * another node (`remote-repository.ts`). They have restic's own layout, so that restic can read them without Tessera.
 */
import { ClusterError, hasCode } from '#lib';

/** `name`: `config` or KIND/ID as in restic's REST protocol; for `list` a KIND. */
export interface RepositoryCall {
  readonly verb: 'list' | 'size' | 'read' | 'write' | 'remove';
  readonly name: string;
  /** The part to read; omitted = the whole file. */
  readonly range?: { readonly offset: number; readonly length: number };
}

/**
 * Answers `list` with the JSON of `listingOf`, `size` with a decimal number, and `read` with the bytes. A written file is
 * durable and complete, or absent. NOT_FOUND for a missing file, except that removing one succeeds.
 */
export type Repository = (call: RepositoryCall, body?: Uint8Array) => Promise<Uint8Array>;

/** restic's files have at most about 128 MiB. */
export const fileBytesMax = 256 << 20;

export const noBytes: Uint8Array = new Uint8Array(0);

const kindPattern = /^(?:data|index|keys|locks|snapshots)$/;
const idPattern = /^[\da-f]{64}$/;

/** The path in the repository. INVALID_ARGUMENT for anything but restic's own names, which may come from another node. */
export function pathOf({ verb, name }: RepositoryCall): string {
  if (verb === 'list' ? kindPattern.test(name) : name === 'config' && verb !== 'remove')
    return name;
  const [kind = '', id = '', ...rest] = name.split('/');
  if (verb === 'list' || !kindPattern.test(kind) || !idPattern.test(id) || rest.length > 0)
    throw new ClusterError('INVALID_ARGUMENT', 'not a file of a restic repository');
  return kind === 'data' ? `data/${id.slice(0, 2)}/${id}` : name;
}

/** As in version 2 of the REST protocol. The names may have folders; files that are not restic's are left out. */
export function listingOf(
  files: readonly { readonly name: string; readonly sizeBytes: number }[],
): Uint8Array {
  const all = files.map(({ name, sizeBytes: size }) => ({ name: name.split('/').at(-1), size }));
  return Buffer.from(JSON.stringify(all.filter(({ name = '' }) => idPattern.test(name))));
}

export async function listIds(repository: Repository, kind: string): Promise<readonly string[]> {
  const text = Buffer.from(await repository({ verb: 'list', name: kind })).toString();
  return (JSON.parse(text) as readonly { readonly name: string }[]).map(({ name }) => name);
}

export function unlessMissing(error: unknown): undefined {
  if (hasCode(error, 'NOT_FOUND')) return undefined;
  throw error;
}
