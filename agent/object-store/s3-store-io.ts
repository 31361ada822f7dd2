import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import type { Transform } from 'node:stream';
import { ClusterError, hasCode, messageOf } from '#lib';
import type { Logger, Ms } from '#lib';
import type { ObjectStore } from '#proto';
import { fileBytesMax, listingOf, noBytes, pathOf } from '../restic/repository.ts';
import type { Repository, RepositoryCall } from '../restic/repository.ts';
import type { ListedFile, OpenObject, StoredObject } from './object-store.ts';
import { outdated, partSizeOf, prefixOf } from './object-store.ts';
import { S3Client, S3Error, elementsOf } from './s3-client-io.ts';
import type { S3Options } from './s3-client-io.ts';

/** An unfinished upload older than this was interrupted by a crash. */
const unfinishedMs: Ms = 7 * 86_400_000;
/** Deadline for removing unfinished uploads, whose own signal may be aborted. */
const abortDeadlineMs = 10_000;
/** Maximum attempts to resume a download that yield no new bytes. */
const idleReadsMax = 5;
/** Maximum pages in a backup listing, with up to 1,000 keys each. */
const pagesMax = 1_000;

export const openS3Object =
  (options: S3Options): OpenObject =>
  (store) =>
    new S3Object(store, options);

/** Compressed if the key ends in .gz. */
class S3Object implements StoredObject {
  readonly #store: ObjectStore;
  readonly #options: S3Options;

  constructor(store: ObjectStore, options: S3Options) {
    this.#store = store;
    this.#options = options;
  }

  async *write(chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncGenerator<number> {
    const { key } = this.#store;
    const client = new S3Client(this.#store, this.#options);
    const data = key.endsWith('.gz') ? through(createGzip(), chunks) : chunks;
    const parts = partsOf(data, this.#options.unitBytes);
    try {
      const first = await parts.next();
      const body = first.done === true ? new Uint8Array(0) : first.value;
      const second = await parts.next();
      if (second.done === true) {
        const { headers } = await client.ask({ method: 'PUT', key, body }, signal);
        if (headers.etag === undefined) throw client.notStore();
        yield body.length;
        return;
      }
      async function* all(): AsyncGenerator<Uint8Array> {
        yield body;
        if (second.done !== true) yield second.value;
        yield* parts;
      }
      yield* upload(client, key, all(), signal, this.#options.log);
    } finally {
      // If the store failed early, the parts were not read to the end, and the volume would stay locked.
      await parts.return(undefined);
      client.close();
    }
  }

  async *read(signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const { key } = this.#store;
    const client = new S3Client(this.#store, this.#options);
    try {
      const chunks = download(client, key, signal);
      yield* key.endsWith('.gz') ? through(createGunzip(), chunks) : chunks;
    } finally {
      client.close();
    }
  }

  async list(prefix: string, signal: AbortSignal): Promise<readonly ListedFile[]> {
    const { key: folder } = this.#store;
    const client = new S3Client(this.#store, this.#options);
    try {
      const objects = await listed(client, `${folder}${prefix}`, signal);
      return objects.map((one) => ({ ...one, name: one.name.slice(folder.length) }));
    } finally {
      client.close();
    }
  }

  openRepository(signal: AbortSignal): Disposable & { readonly repository: Repository } {
    const client = new S3Client(this.#store, this.#options);
    const repository: Repository = async (call, body = noBytes) => {
      const key = `${this.#store.key}${pathOf(call)}`;
      if (call.verb === 'list') return listingOf(await listed(client, `${key}/`, signal));
      if (call.verb === 'read') return readPart(client, key, call.range, signal);
      const method = ({ size: 'HEAD', write: 'PUT', remove: 'DELETE' } as const)[call.verb];
      const { headers } = await client.ask({ method, key, body }, signal);
      if (method !== 'DELETE' && headers.etag === undefined) throw client.notStore();
      return method === 'HEAD' ? Buffer.from(headers['content-length'] ?? '0') : noBytes;
    };
    return { repository, [Symbol.dispose]: () => client.close() };
  }

  async prune(keep: number, signal: AbortSignal, replacedAtMs = 0): Promise<void> {
    const { key } = this.#store;
    const prefix = prefixOf(key);
    const client = new S3Client(this.#store, this.#options);
    try {
      await this.#removeUnfinished(client, signal);
      if (prefix === '' || keep === 0) return;
      const keys = (await listed(client, prefix, signal)).map(({ name }) => name);
      for (const old of outdated(keys, key, keep, replacedAtMs))
        await client.ask({ method: 'DELETE', key: old }, signal);
    } finally {
      client.close();
    }
  }

  /** Removes parts left by a node crash: the store charges for them, but does not list them as objects. */
  async #removeUnfinished(client: S3Client, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const { key } = this.#store;
    const nameOf = (one: string): string => prefixOf(one) || one;
    const until = AbortSignal.any([signal, AbortSignal.timeout(abortDeadlineMs)]);
    try {
      const query = { uploads: '', 'encoding-type': 'url', prefix: nameOf(key) };
      const { text } = await client.ask({ method: 'GET', key: '', query }, until);
      const [keys, times] = [keysOf(text), elementsOf(text, 'Initiated')];
      for (const [at, uploadId] of elementsOf(text, 'UploadId').entries()) {
        const [one = '', time = ''] = [keys[at], times[at]];
        if (nameOf(one) === nameOf(key) && Date.parse(time) < clock.now() - unfinishedMs)
          await client.ask({ method: 'DELETE', key: one, query: { uploadId } }, until);
      }
    } catch (error) {
      signal.throwIfAborted();
      // The backup is complete, and the access key may lack this permission.
      log.info('unfinished uploads cannot be removed', { key, reason: messageOf(error) });
    }
  }
}

/** All objects with this prefix, named by their keys. RUNTIME_ERROR if the list never ends. */
async function listed(
  client: S3Client,
  prefix: string,
  signal: AbortSignal,
): Promise<readonly ListedFile[]> {
  const objects: ListedFile[] = [];
  const tokens = new Set<string>();
  for (let next: string | undefined = ''; next !== undefined; ) {
    if (tokens.has(next) || tokens.size === pagesMax)
      throw new ClusterError(
        'RUNTIME_ERROR',
        `${client.describe(prefix)}: the store's list of backups never ends, so old backups were not deleted`,
      );
    tokens.add(next);
    const query = {
      ...{ 'list-type': '2', 'encoding-type': 'url', prefix },
      ...(next === '' ? {} : { 'continuation-token': next }),
    };
    const { text }: { text: string } = await client.ask({ method: 'GET', key: '', query }, signal);
    const sizes = elementsOf(text, 'Size');
    objects.push(...keysOf(text).map((name, at) => ({ name, sizeBytes: Number(sizes[at]) || 0 })));
    [next] = elementsOf(text, 'NextContinuationToken');
  }
  return objects;
}

async function readPart(
  client: S3Client,
  key: string,
  range: RepositoryCall['range'],
  outer: AbortSignal,
): Promise<Uint8Array> {
  const headers = range
    ? { range: `bytes=${range.offset}-${range.offset + range.length - 1}` }
    : {};
  const budget = client.waitBudget(outer, range?.length);
  budget.begin();
  try {
    return await client.retry(budget.signal, async () => {
      const response = await client.open({ method: 'GET', key, headers }, budget.signal);
      return response.bytes(fileBytesMax);
    });
  } finally {
    budget.end();
  }
}

/** The keys in a response with `encoding-type=url`. */
const keysOf = (xml: string): readonly string[] =>
  elementsOf(xml, 'Key').map((key) => decodeURIComponent(key.replaceAll('+', ' ')));

/** Parts of equal size, each in its own buffer. */
async function* partsOf(
  chunks: AsyncIterable<Uint8Array>,
  unitBytes = 1 << 20,
): AsyncGenerator<Uint8Array> {
  let number = 1;
  let part = Buffer.alloc(0);
  let filled = 0;
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length; ) {
      if (filled === part.length) {
        if (filled > 0) yield part;
        const size = partSizeOf(number++);
        if (size === undefined)
          throw new ClusterError('LIMIT_EXCEEDED', 'the volume is too large for one object');
        part = Buffer.allocUnsafe(size * unitBytes);
        filled = 0;
      }
      const taken = chunk.subarray(at, at + part.length - filled);
      part.set(taken, filled);
      filled += taken.length;
      at += taken.length;
    }
  if (filled > 0) yield part.subarray(0, filled);
}

async function* upload(
  client: S3Client,
  key: string,
  parts: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
  log: Logger,
): AsyncGenerator<number> {
  const begun = await client.ask({ method: 'POST', key, query: { uploads: '' } }, signal);
  const [uploadId] = elementsOf(begun.text, 'UploadId');
  if (uploadId === undefined) throw client.notStore();
  const list: string[] = [];
  let bytes = 0;
  let isDone = false;
  try {
    for await (const body of parts) {
      const partNumber = String(list.length + 1);
      const request = { method: 'PUT', key, query: { partNumber, uploadId }, body } as const;
      const { headers } = await client.ask(request, signal);
      const tag = `<ETag>${headers.etag ?? ''}</ETag>`;
      list.push(`<Part><PartNumber>${partNumber}</PartNumber>${tag}</Part>`);
      bytes += body.length;
      yield bytes;
    }
    await complete(client, { key, uploadId, list, bytes }, signal);
    isDone = true;
  } finally {
    // Otherwise the store keeps the parts, and charges for them.
    if (!isDone) {
      const until = AbortSignal.timeout(abortDeadlineMs);
      const removed = client.ask({ method: 'DELETE', key, query: { uploadId } }, until);
      await removed.catch((error: unknown) => {
        const reason = messageOf(error);
        log.warn('a failed upload was not removed from the store', { key, uploadId, reason });
      });
    }
  }
}

interface Upload {
  readonly key: string;
  readonly uploadId: string;
  readonly list: readonly string[];
  readonly bytes: number;
}

async function complete(
  client: S3Client,
  { key, uploadId, list, bytes }: Upload,
  signal: AbortSignal,
): Promise<void> {
  const xml = `<CompleteMultipartUpload>${list.join('')}</CompleteMultipartUpload>`;
  try {
    const body = Buffer.from(xml);
    await client.ask({ method: 'POST', key, query: { uploadId }, body }, signal);
  } catch (error) {
    // An earlier attempt may have succeeded, and only its response was lost.
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    const { headers } = await client.ask({ method: 'HEAD', key }, signal);
    if (Number(headers['content-length']) !== bytes) throw error;
  }
}

/** Resumes where it left off after a lost connection. */
async function* download(
  client: S3Client,
  key: string,
  outer: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const budget = client.waitBudget(outer);
  const { signal } = budget;
  let at = 0;
  let etag = '';
  let size = Infinity;
  for (let idle = 0; at < size; idle++) {
    const headers = at === 0 ? {} : { range: `bytes=${at}-`, 'if-match': etag };
    budget.begin();
    const response = await client
      .retry(signal, () => client.open({ method: 'GET', key, headers }, signal))
      .finally(() => budget.end());
    if (at === 0) {
      size = Number(response.headers['content-length'] ?? Infinity);
      etag = response.headers.etag ?? '';
    } else if (response.status !== 206 || idle > idleReadsMax)
      throw new ClusterError(
        'UNAVAILABLE',
        `${client.describe(key)}: the download was interrupted`,
      );
    try {
      budget.begin();
      for await (const chunk of response.body) {
        budget.end(chunk.length);
        at += chunk.length;
        idle = 0;
        yield chunk;
        budget.begin();
      }
      if (size === Infinity) return;
    } catch (error) {
      signal.throwIfAborted();
      if (idle === idleReadsMax || size === Infinity || error instanceof S3Error) throw error;
    } finally {
      budget.end();
    }
  }
}

async function* through(
  transform: Transform,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const fed = pipeline(Readable.from(chunks), transform);
  try {
    yield* transform as AsyncIterable<Uint8Array>;
  } finally {
    // If the rest is not needed, the source is closed when this settles.
    await fed.catch(() => undefined);
  }
  await fed;
}
