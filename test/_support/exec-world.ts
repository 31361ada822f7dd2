/** Exec from the client to a program in a task, over real connections, without a cluster. */
import type { Socket } from 'node:net';
import type { ExecutionContext } from 'ava';
import { ClusterError, deferred, silentLogger, silentMetrics } from '#lib';
import type { Deferred } from '#lib';
import { systemClock } from '#lib/clock-io';
import { ExecProcess, ExecStart, OpenExecResponse, StreamHello } from '#proto';
import type { TerminalSize } from '#proto';
import { streamOn } from '#proto/node-stream-io';
import type { Connection } from '#client/connection';
import { execHandler } from '#agent/streams/exec';
import type { Programs, RunningProgram } from '#agent/runtime/program-port';
import { execRelay } from '#manager/api/index';
import { makeTestStore } from './test-store.ts';
import { socketPair } from './socket-pair.ts';
import { container, viewOf } from './task-views.ts';

const clock = systemClock();

/** A program scripted by a test. */
export class FakeProgram implements RunningProgram {
  output: AsyncIterable<Uint8Array> = nothing();
  errors: AsyncIterable<Uint8Array> = nothing();
  readonly exit: Deferred<number> = deferred();
  readonly exitCode = this.exit.promise;
  /** The calls it received. */
  readonly calls: string[] = [];
  onWrite: (bytes: Uint8Array) => Promise<void> = () => Promise.resolve();

  write(bytes: Uint8Array): Promise<void> {
    return this.onWrite(bytes);
  }
  endInput(): Promise<void> {
    return this.#called('end');
  }
  resize({ columns, rows }: TerminalSize): Promise<void> {
    return this.#called(`${columns}x${rows}`);
  }
  signal(name: string): Promise<void> {
    return this.#called(name);
  }
  close(): Promise<void> {
    return this.#called('close');
  }
  #called(what: string): Promise<void> {
    this.calls.push(what);
    return Promise.resolve();
  }
}

export async function* nothing(): AsyncGenerator<Uint8Array> {}

export interface ExecWorld {
  readonly connection: Connection;
  readonly start: ExecStart;
  /** The connection between manager and node, once it is open. */
  readonly sockets: Socket[];
}

function startOf(): ExecStart {
  const process = ExecProcess.create({ args: ['cat'], hasInput: true });
  return ExecStart.create({ ref: 't', action: { kind: 'process', process } });
}

/** A node that runs task t, and a client connection to a manager. */
export function execWorld(
  t: ExecutionContext,
  program: RunningProgram,
  start: ExecStart = startOf(),
): ExecWorld {
  const sockets: Socket[] = [];
  const run = (): Promise<RunningProgram> => Promise.resolve(program);
  const programs: Programs = { run, attach: run, readFiles: run, writeFiles: run };
  const view = viewOf({ containers: [container('running')] });
  const runtime = { kill: () => Promise.resolve() };
  const serve = execHandler({ nodeId: 'n1', programs, runtime, tasks: () => [view], clock });
  const hub = {
    expect: () => {
      const opened = (async () => {
        const [node, manager] = await socketPair();
        sockets.push(node, manager);
        t.teardown(() => sockets.forEach((socket) => socket.destroy()));
        const stream = streamOn(node, clock);
        const request = ExecStart.encode(start);
        serve(stream, request, new AbortController().signal).then(
          () => stream.end(),
          (error: unknown) => stream.fail(error as ClusterError),
        );
        return { nodeId: 'n1', stream: streamOn(manager, clock) };
      })();
      return { hello: StreamHello.create(), opened, cancel: () => undefined };
    },
  };
  const openExec = () => Promise.resolve(OpenExecResponse.create({ taskId: 't', nodeId: 'n1' }));
  const exec = execRelay({
    hub,
    nodeId: 'm1',
    openExec,
    store: makeTestStore().store,
    clock,
    log: silentLogger,
    metrics: silentMetrics,
  });
  const connection = {
    exchange: (_method: unknown, requests: never, signal: AbortSignal) =>
      exec(requests, { caller: { kind: 'local' }, address: '', signal }),
  } as unknown as Connection;
  return { connection, start, sockets };
}
