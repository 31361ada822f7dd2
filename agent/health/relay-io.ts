/**
 * TCP connections from a task's network namespace. Node.js cannot enter one, so relay.sh stays inside between checks, and
 * a connection costs at most one small process.
 */
import { spawn } from 'node:child_process';
import type { ChildProcessByStdio } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { ClusterError } from '#lib';
import { scriptFile } from '#lib/script-file-io';
import { toolEnvironment } from '../host/command-io.ts';
import { missingTool } from '../host/problems/tools.ts';

const script = scriptFile(import.meta.url, 'relay.sh');

export class Relay {
  readonly #child: ChildProcessByStdio<Socket, Socket, null>;
  #onBytes: ((bytes: Buffer) => void) | undefined;

  /** `onEnd`: called if the process cannot start, and when it has exited. */
  constructor(namespacePath: string, address: string, onEnd: (error: ClusterError) => void) {
    const enter = namespacePath === '' ? [] : ['nsenter', `--net=${namespacePath}`];
    // Its standard input is a socket, with which bash would read root's .bashrc.
    const [file, ...args] = [...enter, 'bash', '--norc', '-c', script, 'relay', address];
    // In its own process group, so that a kill also reaches `cat`.
    const child = spawn(file, args, {
      detached: true,
      env: toolEnvironment,
      stdio: ['pipe', 'pipe', 'ignore'],
    }) as ChildProcessByStdio<Socket, Socket, null>;
    this.#child = child;
    const ended = (how: unknown): ClusterError =>
      new ClusterError('RUNTIME_ERROR', `the relay for checks ended: ${String(how)}`);
    child.on('error', (error) => onEnd(ended(error.message)));
    child.on('exit', (code, signal) =>
      onEnd(code === 127 ? missingTool('bash') : ended(signal ?? code)),
    );
    child.stdin.on('error', () => undefined);
    child.stdout.on('data', (bytes: Buffer) => this.#onBytes?.(bytes));
    // An idle relay must not keep the daemon's event loop alive.
    for (const one of [child, child.stdin, child.stdout]) one.unref();
  }

  /**
   * Undefined if nothing accepts the connection. Destroy it before the next call. Stays pending if the relay ends.
   * `peekLength`: the answer starts with this much text. A reader that needs no more costs no process.
   * `isOwnOnly`: the loopback addresses are not tried.
   */
  connect(port: number, peekLength = 0, isOwnOnly = false): Promise<Duplex | undefined> {
    // Random, so that the server cannot send it. What precedes it is left from the last connection.
    const mark = randomUUID();
    this.#child.stdin.write(`${isOwnOnly ? 'own' : 'open'} ${port} ${mark}\n`);
    let tail = '';
    return new Promise((resolve) => {
      this.#onBytes = (bytes) => {
        tail = (tail + bytes.toString('latin1')).slice(-mark.length - 1);
        if (tail.startsWith(mark))
          resolve(tail.endsWith('+') ? this.#stream(mark, peekLength) : undefined);
      };
    });
  }

  #stream(mark: string, peekLength: number): Duplex {
    const { stdin } = this.#child;
    let isPeeking = peekLength > 0;
    let receive = isPeeking ? `peek ${peekLength}\n` : 'receive\n';
    const stream = new Duplex({
      // Readers stop after a few bytes, so there is no need to slow the server down.
      read: () => undefined,
      write: (bytes: Buffer, _encoding, done) => {
        const text = bytes
          .toString('latin1')
          .replaceAll(
            /[^\n\r -[\]-~]/g,
            (one) => `\\0${one.charCodeAt(0).toString(8).padStart(3, '0')}`,
          );
        stdin.write(`send ${text.length}\n${text}${receive}`);
        receive = '';
        done();
      },
      destroy: (error, done) => {
        this.#onBytes = undefined;
        stdin.write('close\n');
        done(error);
      },
    });
    this.#onBytes = (bytes) => {
      // `cat` writes the mark at once: only behind more than 64 KiB can it be split, and readers have stopped by then.
      const end = bytes.indexOf(mark);
      stream.push(end < 0 ? bytes : bytes.subarray(0, end));
      if (end >= 0) stream.push(null);
      else if (isPeeking) setImmediate(() => stream.destroyed || stdin.write('receive\n'));
      isPeeking = false;
    };
    return stream;
  }

  kill(): void {
    try {
      if (this.#child.pid !== undefined) process.kill(-this.#child.pid, 'SIGKILL');
    } catch {
      // It has already exited.
    }
  }
}
