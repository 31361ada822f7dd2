/** Runs restic commands on one repository, and removes the locks that killed ones have left there. */
import { createHash } from 'node:crypto';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import type { ResticRepository } from '#proto';
import { resticScript } from '../volumes/copy-scripts.ts';
import { ignoreMissing } from '../volumes/leftovers-io.ts';
import { outputOf } from '../volumes/pipe-io.ts';
import { listIds, noBytes, unlessMissing } from './repository.ts';
import type { Repository } from './repository.ts';

/** The list of 10,000 snapshots has about 7 MiB. */
const outputBytesMax = 64 << 20;

interface RunOptions {
  /** The folder that restic sees as /data. */
  readonly data?: { readonly folder: string; readonly access: 'ro' | 'rw' };
  readonly repository?: Repository;
}

export class ResticSession {
  readonly #place: ResticRepository;
  readonly #files: Repository;
  readonly #cache: string;
  /** This repository's temporary files, and in `locks` an empty file for each lock that this node may hold. */
  readonly #own: string;
  readonly #signal: AbortSignal;

  constructor(place: ResticRepository, files: Repository, directory: string, signal: AbortSignal) {
    this.#place = place;
    this.#files = files;
    this.#cache = join(directory, 'cache');
    this.#own = join(directory, createHash('sha256').update(place.name).digest('hex').slice(0, 32));
    this.#signal = signal;
  }

  async exists(): Promise<boolean> {
    const size = await this.#files({ verb: 'size', name: 'config' }).catch(unlessMissing);
    if (size !== undefined) return true;
    for (const kind of ['snapshots', 'index', 'data'])
      if ((await listIds(this.#files, kind)).length > 0)
        throw new ClusterError(
          'FAILED_PRECONDITION',
          `the repository ${this.#place.name} has lost its file config: put it back, or move the repository away to start a new one`,
        );
    return false;
  }

  /** Creates the repository if there is none, and removes what dead processes have left. Not while another call writes. */
  async prepare(): Promise<void> {
    await this.clean();
    if (!(await this.exists())) {
      // Those of an attempt that was interrupted. They protect nothing, and restic would refuse to go on.
      for (const id of await listIds(this.#files, 'keys'))
        await this.#files({ verb: 'remove', name: `keys/${id}` });
      await this.run('creating the repository', ['init']);
    }
    if ((await listIds(this.#files, 'locks')).length > 0)
      await this.run('removing stale locks', ['unlock']);
  }

  /** Removes this node's locks and temporary files. Not while another call writes. */
  async clean(): Promise<void> {
    for (const id of (await readdir(join(this.#own, 'locks')).catch(ignoreMissing)) ?? [])
      await this.#recording({ verb: 'remove', name: `locks/${id}` });
    // The folder stays: a listing may be about to mount it.
    for (const name of (await readdir(join(this.#own, 'tmp')).catch(ignoreMissing)) ?? [])
      await rm(join(this.#own, 'tmp', name), { recursive: true, force: true });
  }

  /**
   * Writes a snapshot, and returns its id. restic also saves one that lacks unreadable files, so the snapshot reaches the
   * repository only after restic and `confirm` have succeeded. Until then restic's lock stays, and protects the data.
   */
  async backUp(folder: string, flags: readonly string[], confirm: () => void): Promise<string> {
    let held: Parameters<Repository> | undefined;
    const repository: Repository = (call, body) => {
      if (call.verb === 'write' && call.name.startsWith('snapshots/')) held = [call, body];
      else if (held === undefined || call.verb !== 'remove') return this.#recording(call, body);
      return Promise.resolve(noBytes);
    };
    const data = { folder, access: 'ro' } as const;
    await this.run('the backup', ['backup', ...flags, '/data'], { data, repository });
    confirm();
    if (held === undefined) throw new ClusterError('RUNTIME_ERROR', 'restic wrote no snapshot');
    await this.#files(...held);
    await this.clean();
    return held[0].name.slice('snapshots/'.length);
  }

  /** Returns what restic has printed. */
  async run(what: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
    const { name, password } = this.#place;
    const [temporary, empty] = [join(this.#own, 'tmp'), join(this.#own, 'empty')];
    for (const folder of [this.#cache, temporary, empty, join(this.#own, 'locks')])
      await mkdir(folder, { recursive: true, mode: 0o700 });
    const { data: { folder = empty, access = 'ro' } = {}, repository = this.#recording } = options;
    // Nodes that never run restic do not pay the memory for an HTTP server.
    const { serveRest } = await import('./rest-server-io.ts');
    await using server = await serveRest(repository);
    const signal = AbortSignal.any([this.#signal, server.failure]);
    const input = ReadableStream.from([Buffer.from(`${server.url}\0${password}\0`)]);
    const all = [access, folder, this.#cache, temporary, ...args];
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    try {
      for await (const chunk of outputOf(what, resticScript, all, signal, { input }))
        if ((bytes += chunk.length) <= outputBytesMax) chunks.push(chunk);
    } catch (error) {
      signal.throwIfAborted();
      throw explained(error, name);
    }
    return Buffer.concat(chunks).toString();
  }

  /** Notes the locks on this node's disk: restic cannot tell for half an hour that the owner of one is dead. */
  readonly #recording: Repository = async (call, body) => {
    const note = /^locks\/[\da-f]+$/.test(call.name) ? join(this.#own, call.name) : undefined;
    if (note !== undefined && call.verb === 'write') await writeFile(note, '');
    const answer = await this.#files(call, body);
    if (note !== undefined && call.verb === 'remove') await rm(note, { force: true });
    return answer;
  };
}

export const isLocked = (error: unknown): boolean =>
  error instanceof ClusterError && error.details['isLocked'] !== undefined;

/** restic 0.14 has one exit code for all of these. */
function explained(error: unknown, name: string): ClusterError {
  const text = messageOf(error).replaceAll(/(?:rest:)?http:\/\/\S*127\.0\.0\.1:\d+/g, name);
  if (text.includes('wrong password or no key found'))
    return new ClusterError(
      'FAILED_PRECONDITION',
      `the password does not open the repository ${name}: use a secret with the password that it was created with, or another place for a new repository`,
    );
  if (text.includes('repository is already locked'))
    return new ClusterError(
      'FAILED_PRECONDITION',
      `the repository ${name} is locked by another restic: try again when that is done, or 30 minutes after it has died`,
      { details: { isLocked: 'true' } },
    );
  return new ClusterError(error instanceof ClusterError ? error.code : 'RUNTIME_ERROR', text);
}
