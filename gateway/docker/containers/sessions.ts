/**
 * What Docker's clients expect a daemon to remember between two requests: execs, and attached terminals. It is kept in
 * memory, for the caller that made it. It grants nothing: every call is made with the connection of its own request.
 */
import type { ExecIo } from '#client/exec/exec-session';
import { ClusterError, deferred } from '#lib';
import type { Ms } from '#lib';
import type { ExecProcess, TerminalSize } from '#proto';
import { badRequest, conflict, notFound } from '../http/errors.ts';
import type { Query } from '../http/query.ts';
import type { DockerRequest } from '../http/route.ts';

/** How long an exec is known before its start, and after its end. */
const keptMs: Ms = 300_000;
const entryBytes = 1 << 10;
const bytesPerCallerMax = 8 << 20;
const bytesMax = 64 << 20;

export function sizeOf(query: Query): TerminalSize {
  const [rows = -1, columns = -1] = [query.integer('h'), query.integer('w')];
  if (Math.min(rows, columns) >= 0 && Math.max(rows, columns) <= 0xffff) return { rows, columns };
  throw badRequest('invalid terminal size: give h and w, from 0 to 65535');
}

/** Clients may set the size before the program has started. */
export class Terminal {
  size: TerminalSize | undefined;
  #send: Parameters<NonNullable<ExecIo['started']>>[0] | undefined;

  readonly started: NonNullable<ExecIo['started']> = (send) => {
    this.#send = send;
    if (this.size !== undefined) this.resize(this.size);
  };

  resize(size: TerminalSize): void {
    this.size = size;
    this.#send?.({ kind: 'resize', resize: size });
  }
}

export interface Exec {
  readonly containerId: string;
  readonly taskId: string;
  readonly containerName: string;
  readonly process: ExecProcess;
  readonly wanted: { readonly stdout: boolean; readonly stderr: boolean };
  readonly terminal: Terminal;
  state: 'created' | 'running' | 'exited';
  exitCode: number | null;
  changedAtMs: Ms;
}

export class Execs {
  /** Oldest first. */
  readonly #entries = new Map<string, { exec: Exec; callerKey: string; bytes: number }>();

  /** Returns its id. Without room, the caller's ended execs are forgotten first. */
  add({ callerKey, share, clock, random }: DockerRequest, exec: Exec): string {
    const bytes = entryBytes + JSON.stringify(exec.process).length;
    let [own, all] = [bytes, bytes];
    for (const [id, entry] of [...this.#entries].toReversed()) {
      const { state, changedAtMs } = entry.exec;
      const isOwn = entry.callerKey === callerKey;
      const isOld = state !== 'running' && clock.monotonic() - changedAtMs > keptMs;
      if (isOld || (isOwn && state === 'exited' && own > bytesPerCallerMax / 8))
        this.#entries.delete(id);
      else [own, all] = [own + (isOwn ? entry.bytes : 0), all + entry.bytes];
    }
    if (own > bytesPerCallerMax || all > bytesMax * share)
      throw new ClusterError('LIMIT_EXCEEDED', 'too many execs are open: try again later');
    const id = random.bytes(32).toHex();
    this.#entries.set(id, { exec, callerKey, bytes });
    return id;
  }

  find({ ref, callerKey }: DockerRequest): Exec {
    const entry = this.#entries.get(ref);
    if (entry?.callerKey !== callerKey) throw notFound(`No such exec instance: ${ref}`);
    return entry.exec;
  }
}

export interface Attachment {
  readonly terminal: Terminal;
  /** Resolves when the client has got all output, or has left. */
  readonly ended: Promise<void>;
}

/** Clients that have attached before the start. Each lasts as long as its request. */
export class Attachments {
  readonly #entries = new Map<string, Attachment>();
  /** The end of the latest request that follows a log, by the same keys. */
  readonly #followed = new Map<string, Promise<void>>();

  addFollower({ callerKey, signal }: DockerRequest, containerId: string): void {
    signal.throwIfAborted();
    const [key, end] = [`${containerId} ${callerKey}`, deferred<void>()];
    this.#followed.set(key, end.promise);
    signal.addEventListener('abort', () => {
      if (this.#followed.get(key) === end.promise) this.#followed.delete(key);
      end.resolve();
    });
  }

  /** Resolves when the caller has all output of the container that it is reading. */
  async outputEnded({ callerKey }: DockerRequest, containerId: string): Promise<void> {
    const key = `${containerId} ${callerKey}`;
    await this.#entries.get(key)?.ended;
    await this.#followed.get(key);
  }

  add({ callerKey, signal }: DockerRequest, containerId: string): Attachment {
    signal.throwIfAborted();
    const key = `${containerId} ${callerKey}`;
    if (this.#entries.has(key))
      throw conflict("another client is attached to the container: use 'docker logs -f'");
    const end = deferred<void>();
    const attachment = { terminal: new Terminal(), ended: end.promise };
    this.#entries.set(key, attachment);
    signal.addEventListener('abort', () => {
      this.#entries.delete(key);
      end.resolve();
    });
    return attachment;
  }

  find({ callerKey }: DockerRequest, containerId: string): Attachment | undefined {
    return this.#entries.get(`${containerId} ${callerKey}`);
  }
}
