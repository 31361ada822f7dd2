/**
 * The small files next to the logs: `kept/<container id>` names the task of a log that has outlived it, and
 * `kept/state` has the agent's `LogState`. They are in a subfolder, which older agents leave alone.
 */
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KeptLog, LogState } from '#proto';

/** No container has these names: an id contains a dot. */
const stateName = 'state';
const temporaryName = 'new';

export class LogRecords {
  readonly kept = new Map<string, KeptLog>();
  readonly #folder: string;

  constructor(logFolder: string) {
    this.#folder = join(logFolder, 'kept');
  }

  /** A record that a power cut has damaged has no origin, and its log expires like any other. */
  load(nowMs: number): void {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    for (const id of readdirSync(this.#folder).filter((name) => name.includes('.')))
      this.kept.set(id, this.#read(id, KeptLog) ?? KeptLog.create({ endedAtMs: nowMs }));
  }

  add(id: string, kept: KeptLog): void {
    this.#write(id, KeptLog.encode(kept));
    this.kept.set(id, kept);
  }

  remove(id: string): void {
    if (this.kept.delete(id)) rmSync(join(this.#folder, id), { force: true });
  }

  loadState(): LogState | undefined {
    return this.#read(stateName, LogState);
  }

  saveState(state: LogState): void {
    this.#write(stateName, LogState.encode(state));
  }

  #read<T>(name: string, codec: { decode(bytes: Uint8Array): T }): T | undefined {
    try {
      const bytes = readFileSync(join(this.#folder, name));
      return bytes.length === 0 ? undefined : codec.decode(bytes);
    } catch {
      return undefined;
    }
  }

  #write(name: string, bytes: Uint8Array): void {
    const temporary = join(this.#folder, temporaryName);
    writeFileSync(temporary, bytes, { mode: 0o600 });
    renameSync(temporary, join(this.#folder, name));
  }
}
