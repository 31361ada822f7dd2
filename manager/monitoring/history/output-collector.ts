/** On the leader: fetches the last output of each failed task from its node, while the node is still there. */
import { Pacer, Wakeup, mapBounded, messageOf, sleep, withDeadline } from '#lib';
import type { Counter, Ms } from '#lib';
import {
  LogChunk,
  LogOptions,
  TaskOutput,
  TaskState,
  WorkLogs,
  containerRestartCount,
} from '#proto';
import type { Task } from '#proto';
import { stackOf } from '#spec/stack-label';
import { printable } from '../../base/agent-requests/index.ts';
import type { AgentExchange, AgentRequestRouter } from '../../base/agent-requests/index.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import type { Subscription } from '../../store/types.ts';
import type { History } from './history.ts';
import { outputBytesMax, outputLinesMax, outputsMax, outputsPerServiceMax } from './limits.ts';

const concurrency = 8;
const deadlineMs: Ms = 10_000;
const retryMs: Ms = 1_000;
const attemptsMax = 3;
/** How long a node may be disconnected, as after an election. */
const connectWaitMs: Ms = 60_000;
/** A new leader looks this far back for failures that the previous one may have missed. */
const lookBackMs: Ms = 3_600_000;

export interface OutputCollectorOptions extends LoopDependencies {
  readonly work: AgentRequestRouter;
  readonly history: History;
}

interface Wanted {
  readonly output: TaskOutput;
  readonly giveUpAtMs: Ms;
  attempts: number;
}

const hasFailed = (task: Task | undefined): boolean => task?.status?.state === TaskState.FAILED;

/** The first restart of a container counts too, since its task may never fail. */
const hasNewFailure = (task: Task, old: Task): boolean =>
  (hasFailed(task) && !hasFailed(old)) ||
  (containerRestartCount(task.status) > 0 && containerRestartCount(old.status) === 0);

/** Appends a chunk, and drops the start of the output to stay within the limits. */
function keepEnd(chunks: LogChunk[], chunk: LogChunk): void {
  chunks.push({ ...chunk, line: chunk.line.slice(-outputBytesMax) });
  let bytes = chunks.reduce((sum, { line }) => sum + line.length, 0);
  while (bytes > outputBytesMax || chunks.length > outputLinesMax)
    bytes -= chunks.shift()?.line.length ?? 0;
}

async function readEnd(exchange: AgentExchange, taskId: string): Promise<readonly LogChunk[]> {
  const chunks: LogChunk[] = [];
  for await (const answer of exchange.answers) {
    if (answer.kind !== 'log' || answer.log.taskId !== taskId || answer.log.error !== '') continue;
    const { stream, atMs, line, isContinued, hasNoNewline } = answer.log;
    const containerName = printable(answer.log.containerName).slice(0, 64);
    const fields = { containerName, stream, atMs, line, isContinued, hasNoNewline };
    keepEnd(chunks, LogChunk.create(fields));
  }
  return chunks;
}

export class OutputCollector implements LeaderLoop {
  readonly #options: OutputCollectorOptions;
  readonly #results: Counter;
  /** By service id. Further failures of a service are skipped while it has as many as can be kept. */
  readonly #wanted = new Map<string, Set<Wanted>>();
  readonly #exchanges = new Set<AgentExchange>();
  readonly #wakeup = new Wakeup();
  readonly #stopping = new AbortController();
  #watch: Subscription | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(options: OutputCollectorOptions) {
    this.#options = options;
    this.#results = options.metrics.counter(
      'tessera_history_outputs_collected_total',
      'Failed tasks whose last output the leader asked for, by result.',
      ['result'],
    );
  }

  start(): void {
    const { store, log } = this.#options;
    this.#watch = store.watch(
      ({ events }) => {
        for (const { table, kind, object, old } of events)
          if (table === 'task' && kind === 'update' && hasNewFailure(object, old))
            this.#want(object);
      },
      { name: 'outputs', only: { kind: 'table', table: 'task' } },
    );
    this.#running = this.#run().catch((error: unknown) => {
      if (!this.#stopping.signal.aborted) log.error('collecting outputs failed', { err: error });
    });
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#watch?.cancel();
    for (const exchange of this.#exchanges) exchange.cancel();
    await this.#running;
  }

  #want({ id: taskId, serviceId, nodeId, slot, meta, labels }: Task): void {
    const own = this.#wanted.get(serviceId) ?? new Set();
    if (own.size >= outputsPerServiceMax || this.#wanted.size >= outputsMax) return;
    const atMs = meta?.updatedAtMs ?? 0;
    const stack = stackOf({ labels });
    const output = TaskOutput.create({ taskId, serviceId, nodeId, slot, atMs, stack });
    const giveUpAtMs = this.#options.clock.monotonic() + connectWaitMs;
    this.#wanted.set(serviceId, own.add({ output, giveUpAtMs, attempts: 0 }));
    this.#wakeup.trigger();
  }

  async #run(): Promise<void> {
    const { store, clock, history } = this.#options;
    const { signal } = this.#stopping;
    const pacer = new Pacer(clock, { itemsMax: 5_000, bytesMax: Infinity });
    const sinceMs = clock.now() - lookBackMs;
    const saved = new Set(history.outputs.all().map(({ taskId }) => taskId));
    for (const task of store.readSnapshot().list('task')) {
      const isRecent = hasFailed(task) && (task.meta?.updatedAtMs ?? 0) >= sinceMs;
      if (isRecent && !saved.has(task.id)) this.#want(task);
      if (pacer.shouldYield()) await pacer.yield(signal);
    }
    for (;;) {
      await this.#wakeup.wait(signal);
      const all = [...this.#wanted.values()].flatMap((own) => [...own]);
      const ended = await mapBounded(all, concurrency, (wanted) => this.#attempt(wanted));
      if (ended.every(Boolean)) continue;
      await sleep(clock, retryMs, signal);
      this.#wakeup.trigger();
    }
  }

  /** False if it is to be tried again. */
  async #attempt(wanted: Wanted): Promise<boolean> {
    const { work, clock, log } = this.#options;
    const { serviceId, nodeId, taskId } = wanted.output;
    if (this.#stopping.signal.aborted) return false;
    if (!work.isConnected(nodeId) && clock.monotonic() < wanted.giveUpAtMs) return false;
    try {
      this.#results.inc({ result: await this.#collect(wanted.output) });
    } catch (error) {
      if (++wanted.attempts < attemptsMax) return false;
      this.#results.inc({ result: 'failed' });
      log.debug('last output not saved', { taskId, nodeId, reason: messageOf(error) });
    }
    const own = this.#wanted.get(serviceId);
    own?.delete(wanted);
    if (own?.size === 0) this.#wanted.delete(serviceId);
    return true;
  }

  async #collect(output: TaskOutput): Promise<'saved' | 'empty'> {
    const { work, clock, history } = this.#options;
    const { taskId, nodeId } = output;
    const options = LogOptions.create({ tail: outputLinesMax });
    const logs = WorkLogs.create({ taskIds: [taskId], options });
    const exchange = work.request(nodeId, { kind: 'logs', logs });
    this.#exchanges.add(exchange);
    try {
      const reading = readEnd(exchange, taskId);
      const chunks = await withDeadline(clock, deadlineMs, 'reading the output', reading);
      // A cancelled exchange ends early, without an error.
      this.#stopping.signal.throwIfAborted();
      if (chunks.length === 0) return 'empty';
      await history.share({ ...output, chunks: chunks.map((chunk) => LogChunk.encode(chunk)) });
      return 'saved';
    } finally {
      this.#exchanges.delete(exchange);
      exchange.cancel();
    }
  }
}
