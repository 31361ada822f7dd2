import { open, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from '#lib';
import { ClusterError, messageOf } from '#lib';
import { makeFolders } from '#lib/folders-io';
import { AgentState, NetworkState, PayloadState, UsageState } from '#proto';
import type { MessageCodec } from '#proto';
import { headerBytes, decryptFile, requireKnownFormat, encryptFile } from './encrypted-file.ts';
import type { FileCipher } from './encrypted-file.ts';
import { agentStateBytesMax } from './storage-port.ts';
import type { AgentStorage } from './storage-port.ts';

/**
 * Files are encrypted, since they contain secrets, registry passwords and task environments. The exception is the usage
 * history: it has only ids and numbers, and encrypting it would take several times its size in memory. Each file is
 * replaced atomically.
 */
export function fileStorage(directory: string, cipher: FileCipher, log: Logger): AgentStorage {
  const assignments = new StateFile(directory, 'assignments', AgentState, cipher, log);
  const networks = new StateFile(directory, 'networks', NetworkState, cipher, log);
  const payloads = new StateFile(directory, 'secrets', PayloadState, cipher, log);
  const usage = new StateFile(directory, 'usage', UsageState, undefined, log);
  return {
    load: () => assignments.load(),
    save: (state) => assignments.save(state),
    loadNetworks: () => networks.load(),
    saveNetworks: (state) => networks.save(state),
    loadPayloads: () => payloads.load(),
    savePayloads: (state) => payloads.save(state),
    loadUsage: () => usage.load(),
    saveUsage: (state) => usage.save(state),
    async clear() {
      await assignments.clear();
      await networks.clear();
      await payloads.clear();
      await usage.clear();
    },
  };
}

/** NEWER_FORMAT if a newer version has written state here, which the agent must not ignore. */
export async function requireKnownFormats(directory: string): Promise<void> {
  for (const what of ['assignments', 'networks', 'secrets']) {
    const path = join(directory, `${what}.pb`);
    const file = await open(path, 'r').catch(() => undefined);
    if (file === undefined) continue;
    const head = new Uint8Array(headerBytes);
    try {
      await file.read(head, 0, headerBytes, 0);
    } finally {
      await file.close();
    }
    requireKnownFormat(path, head);
  }
}

class StateFile<S> {
  readonly #directory: string;
  readonly #what: string;
  readonly #codec: MessageCodec<S>;
  readonly #cipher: FileCipher | undefined;
  readonly #log: Logger;
  readonly #path: string;

  constructor(
    directory: string,
    what: string,
    codec: MessageCodec<S>,
    cipher: FileCipher | undefined,
    log: Logger,
  ) {
    this.#directory = directory;
    this.#what = what;
    this.#codec = codec;
    this.#cipher = cipher;
    this.#log = log;
    this.#path = join(directory, `${what}.pb`);
  }

  async load(): Promise<S | undefined> {
    const path = this.#path;
    let bytes: Uint8Array;
    try {
      bytes = await readFile(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      this.#log.error(`reading saved ${this.#what} failed, continuing without`, {
        path,
        err: error,
      });
      return undefined;
    }
    const cipher = this.#cipher;
    const { plain, wasEncrypted } =
      cipher === undefined
        ? { plain: bytes, wasEncrypted: false }
        : decryptFile(cipher, this.#what, path, bytes);
    let state: S;
    try {
      if (plain === undefined) throw new Error('it was encrypted with another key, or is damaged');
      state = this.#codec.decode(plain);
    } catch (error) {
      this.#log.error(`saved ${this.#what} are damaged, continuing without`, { path, err: error });
      return undefined;
    }
    if (cipher !== undefined && !wasEncrypted)
      await this.save(state).catch((error: unknown) =>
        this.#log.warn(`encrypting saved ${this.#what} failed`, { path, err: error }),
      );
    return state;
  }

  async save(state: S): Promise<void> {
    const bytes = this.#codec.encode(state);
    if (bytes.length > agentStateBytesMax)
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        `the ${this.#what} need ${bytes.length} bytes, more than ${agentStateBytesMax}`,
      );
    const temporary = `${this.#path}.new`;
    try {
      await makeFolders(this.#directory, 0o700);
      const file = await open(temporary, 'w', 0o600);
      try {
        const cipher = this.#cipher;
        await file.writeFile(cipher === undefined ? bytes : encryptFile(cipher, this.#what, bytes));
        await file.datasync();
      } finally {
        await file.close();
      }
      // The rename is not synced: after a power cut the previous file may still be there, intact.
      await rename(temporary, this.#path);
    } catch (error) {
      throw new ClusterError('RUNTIME_ERROR', `${this.#path}: ${messageOf(error)}`, {
        cause: error,
      });
    }
  }

  async clear(): Promise<void> {
    await rm(this.#path, { force: true });
    await rm(`${this.#path}.new`, { force: true });
  }
}
