/** Adds a context to the configuration of the docker CLI. */
import { createHash } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { ClusterError, messageOf, UsageError } from '#lib';
import { makeFoldersSync } from '#lib/folders-io';
import { writeOutputFile } from '#lib/output-file-io';
import type { Cli } from '../cli.ts';

export type TlsPems = Readonly<Record<'ca' | 'cert' | 'key', string>>;

export class NewDockerContext {
  readonly name: string;
  /** Has the files that DOCKER_CERT_PATH needs. */
  readonly tlsFolder: string;
  readonly #config: string;
  readonly #metaFolder: string;

  /** ALREADY_EXISTS if docker has a context of this name. */
  constructor(env: Cli['env'], name: string) {
    if (!/^[a-zA-Z0-9][\w.+-]+$/.test(name) || name === 'default')
      throw new UsageError(
        `'${name}' is not a valid name of a docker context: give --name two or more of a-z, A-Z, 0-9, '_.+-', and not 'default'`,
      );
    const id = createHash('sha256').update(name).digest('hex');
    this.name = name;
    this.#config = resolve(env['DOCKER_CONFIG'] || join(env['HOME'] || homedir(), '.docker'));
    this.#metaFolder = join(this.#config, 'contexts', 'meta', id);
    this.tlsFolder = join(this.#config, 'contexts', 'tls', id, 'docker');
    if (existsSync(join(this.#metaFolder, 'meta.json')))
      throw new ClusterError(
        'ALREADY_EXISTS',
        `docker context ${name} already exists: remove it with 'docker context rm ${name}', or choose another --name`,
      );
  }

  save(host: string, description: string, tls?: TlsPems): void {
    const meta = {
      Name: this.name,
      Metadata: { Description: description },
      Endpoints: { docker: { Host: host, SkipTLSVerify: false } },
    };
    try {
      // An interrupted export may have left files.
      rmSync(this.tlsFolder, { recursive: true, force: true });
      for (const [name, text] of Object.entries(tls ?? {})) {
        makeFoldersSync(this.tlsFolder, 0o700);
        writeOutputFile(join(this.tlsFolder, `${name}.pem`), text, { isSecret: true });
      }
      // Last: with this file, the context exists.
      makeFoldersSync(this.#metaFolder, 0o700);
      const path = join(this.#metaFolder, 'meta.json');
      writeOutputFile(path, JSON.stringify(meta), { isSecret: false });
    } catch (error) {
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `cannot write to ${this.#config}: make it writable, or set DOCKER_CONFIG (${messageOf(error)})`,
        { cause: error },
      );
    }
  }
}
