/** Serves Exec: connects a program in a container with the client, see `ExecInput`. */
import { ClusterError, withDeadline } from '#lib';
import type { Clock, Ms } from '#lib';
import { ExecExit, ExecInput, ExecOutput, ExecStart, ExecStarted } from '#proto';
import { ReceiveWindow, SendWindow, windowBytes } from '#proto';
import type { NodeStream } from '#proto';
import type { Runtime } from '../runtime/port.ts';
import type { Programs, RunningProgram } from '../runtime/program-port.ts';
import { stopPolicyOf } from '../task/container-labels.ts';
import { containerId, containersOf, isFinal } from '../task/task-spec.ts';
import type { TaskView } from '../task/task-record.ts';
import type { StreamHandler } from './stream-server.ts';

/** Deadline for the process to start, or the files to be found. */
const startDeadlineMs: Ms = 30_000;
const taskPollMs: Ms = 100;

export interface ExecOptions {
  readonly nodeId: string;
  readonly programs: Programs;
  readonly runtime: Pick<Runtime, 'kill'>;
  readonly tasks: () => readonly TaskView[];
  readonly clock: Clock;
}

export function execHandler(options: ExecOptions): StreamHandler {
  return async (stream, request, signal) => {
    const start = ExecStart.decode(request);
    const program = await startProgram(start, options, signal);
    const exchange = new Exchange(stream, program);
    const onAbort = (): void => exchange.fail(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      const { ref: taskId } = start;
      await exchange.run(ExecStarted.create({ taskId, nodeId: options.nodeId, windowBytes }));
    } finally {
      signal.removeEventListener('abort', onAbort);
      await program.close();
    }
  };
}

const done = (): Promise<void> => Promise.resolve();
const noOutput = { async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {} };
/** For an action that is complete when it has started. */
const doneProgram: RunningProgram = {
  ...{ output: noOutput, errors: noOutput, exitCode: Promise.resolve(0) },
  ...{ write: done, endInput: done, resize: done, signal: done, close: done },
};

async function startProgram(
  { ref, containerName, action }: ExecStart,
  options: ExecOptions,
  signal: AbortSignal,
): Promise<RunningProgram> {
  const { programs, tasks, clock } = options;
  const view = tasks().find(({ task }) => task.id === ref);
  const isAttach = action?.kind === 'attach';
  const id = isAttach ? firstContainer(view) : runningContainer(view, containerName);
  const abort = new AbortController();
  const until = AbortSignal.any([signal, abort.signal]);
  const start = (): Promise<RunningProgram> => {
    if (isAttach) return attach(id, ref, options, until);
    if (action?.kind === 'process') return programs.run(id, action.process, until);
    if (action?.kind === 'readFiles') return programs.readFiles(id, action.readFiles, until);
    if (action?.kind === 'writeFiles') return programs.writeFiles(id, action.writeFiles, until);
    if (action?.kind === 'signal') {
      const { labels = {} } =
        [...(view?.containers.values() ?? [])].find((one) => one.id === id) ?? {};
      const name = action.signal.name || (stopPolicyOf(labels)?.signal ?? 'SIGTERM');
      return options.runtime.kill(id, name, until).then(() => doneProgram);
    }
    throw new ClusterError('UNIMPLEMENTED', 'this node does not support this request: upgrade it');
  };
  const started = start();
  try {
    return await withDeadline(clock, startDeadlineMs, 'starting', started);
  } catch (error) {
    abort.abort(error);
    // It may have started at the last moment.
    started.then(
      (program) => program.close(),
      () => undefined,
    );
    throw error;
  }
}

/** Waits for the container to start, unless the task ends first. */
async function attach(
  id: string,
  taskId: string,
  { programs, tasks, clock }: ExecOptions,
  signal: AbortSignal,
): Promise<RunningProgram> {
  const over = new AbortController();
  let timer = clock.after(0, check);
  function check(): void {
    const status = tasks().find(({ task }) => task.id === taskId)?.status;
    if (status === undefined || isFinal(status.state))
      over.abort(new ClusterError('RUNTIME_ERROR', status?.error || 'the task has ended'));
    else timer = clock.after(taskPollMs, check);
  }
  try {
    return await programs.attach(id, AbortSignal.any([signal, over.signal]));
  } finally {
    timer.cancel();
  }
}

/** The container that a client attaches to, which may not have started yet. */
function firstContainer(view: TaskView | undefined): string {
  const found = view && containersOf(view.task).find((one) => one.spec.isAttached);
  if (view !== undefined && found !== undefined) return containerId(view.task.id, found.name);
  throw new ClusterError('FAILED_PRECONDITION', 'the task has no container to attach to');
}

/** `name` empty = the first running container, init containers last; of a pod, its first container. */
function runningContainer(view: TaskView | undefined, name: string): string {
  const all = view === undefined ? [] : containersOf(view.task);
  const ordered = [...all.filter((one) => !one.isInit), ...all.filter((one) => one.isInit)];
  const phase = view?.task.spec?.standalone?.isForCopying ? 'created' : 'running';
  const isRunning = (one: string): boolean => view?.containers.get(one)?.phase === phase;
  const wanted = name || (view?.task.spec?.containerRestart && ordered[0]?.name);
  const found = ordered.find((one) => (!wanted || one.name === wanted) && isRunning(one.name));
  if (view !== undefined && found !== undefined) return containerId(view.task.id, found.name);
  if (name !== '' && all.length > 0 && !all.some((one) => one.name === name))
    throw new ClusterError(
      'NOT_FOUND',
      `the task has no container ${name}: it has ${all.map((one) => one.name).join(', ')}`,
    );
  if (view === undefined || isFinal(view.status.state))
    throw new ClusterError('FAILED_PRECONDITION', 'the task is no longer running');
  const running = all.map((one) => one.name).filter(isRunning);
  throw new ClusterError(
    'FAILED_PRECONDITION',
    running.length === 0
      ? "no container of the task is running at the moment: see 'tsctl service ps SERVICE'"
      : `container ${wanted} is not running: try again, or choose ${running.join(' or ')} with --container`,
  );
}

/** One program and its client. Input, output and errors each have their own window, so that none delays the others. */
class Exchange {
  readonly #stream: NodeStream;
  readonly #program: RunningProgram;
  readonly #output = new SendWindow(windowBytes);
  readonly #errors = new SendWindow(windowBytes);
  readonly #input: ReceiveWindow;
  readonly #failed = Promise.withResolvers<never>();
  /** Input that is being written, in order. */
  #writing: Promise<void> = Promise.resolve();

  constructor(stream: NodeStream, program: RunningProgram) {
    this.#stream = stream;
    this.#program = program;
    this.#input = new ReceiveWindow(windowBytes, (bytes) =>
      this.#send({ kind: 'inputTaken', inputTaken: bytes }),
    );
    this.#failed.promise.catch(() => undefined);
  }

  async run(started: ExecStarted): Promise<void> {
    await this.#send({ kind: 'started', started });
    this.#receive().catch((error: unknown) => this.fail(error));
    const code = await Promise.race([this.#sendAll(), this.#failed.promise]);
    await this.#send({ kind: 'exit', exit: ExecExit.create({ code }) });
  }

  fail(error: unknown): void {
    this.#failed.reject(error);
    this.#output.close(error);
    this.#errors.close(error);
  }

  #send(body: ExecOutput['body']): Promise<void> {
    return this.#stream.send(ExecOutput.encode({ body }));
  }

  async #sendAll(): Promise<number> {
    const { output, errors, exitCode } = this.#program;
    const pump = async (
      source: AsyncIterable<Uint8Array>,
      window: SendWindow,
      send: (bytes: Uint8Array) => Promise<void>,
    ): Promise<void> => {
      for await (const bytes of source) await window.send(bytes, send);
    };
    await Promise.all([
      pump(output, this.#output, (bytes) => this.#send({ kind: 'output', output: bytes })),
      pump(errors, this.#errors, (bytes) => this.#send({ kind: 'errors', errors: bytes })),
    ]);
    return await exitCode;
  }

  async #receive(): Promise<void> {
    for await (const bytes of this.#stream.incoming) this.#take(ExecInput.decode(bytes));
    this.#write(() => this.#program.endInput());
  }

  #take({ body }: ExecInput): void {
    const ignored = (work: Promise<void>): void => void work.catch(() => undefined);
    switch (body?.kind) {
      case 'input': {
        const { input } = body;
        this.#input.received(input.length);
        this.#write(async () => {
          await this.#program.write(input);
          await this.#input.processed(input.length);
        });
        break;
      }
      case 'inputEnd':
        this.#write(() => this.#program.endInput());
        break;
      case 'resize':
        ignored(this.#program.resize(body.resize));
        break;
      case 'signal':
        ignored(this.#program.signal(body.signal));
        break;
      case 'outputTaken':
        this.#output.taken(body.outputTaken);
        break;
      case 'errorsTaken':
        this.#errors.taken(body.errorsTaken);
        break;
      default:
        break;
    }
  }

  #write(work: () => Promise<void>): void {
    this.#writing = this.#writing.then(work).catch((error: unknown) => this.fail(error));
  }
}
