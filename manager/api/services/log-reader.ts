/**
 * The log lines of one ServiceLogs call: opens one stream per node and merges them. While following, a
 * broken stream is reopened at the position it had reached.
 */
import { ClusterError, hasCode, messageOf, withDeadline } from '#lib';
import type { Timer } from '#lib';
import { LogChunk, LogOrigin, LogPositions, TaskState, WorkLogs, hasLogFilter } from '#proto';
import type { LogOptions, Task } from '#proto';
import { Channel, printable, untilConnected } from '../../base/agent-requests/index.ts';
import type { AgentAnswer, AgentExchange } from '../../base/agent-requests/index.ts';
import type { ControlOptions } from '../options.ts';
import type { LogScope } from './log-scope.ts';

/** Lines buffered for the reader before backpressure applies to the nodes. */
const logQueueMax = 256;
/** Without follow: how long to wait for a node's next line, ms. */
const logStallDeadlineMs = 30_000;
/** With follow: delay before a stream that ended is reopened, ms. */
const followRetryMs = 1000;
/** Positions in the logs of earlier tasks that a node receives: they must fit into one message. */
const earlierPositionsMax = 20_000;

/** What is read from one node. */
interface Source {
  readonly nodeId: string;
  readonly taskIds: ReadonlySet<string>;
  readonly positions: LogPositions;
  /** Also the service's tasks that are no longer in the history, until they were read to their end. */
  hasEarlier: boolean;
}

export class LogReader {
  readonly out = new Channel<LogChunk>(logQueueMax);
  readonly #options: ControlOptions;
  readonly #scope: LogScope;
  readonly #log: LogOptions;
  readonly #client: string;
  readonly #leadership: AbortSignal;
  readonly #asked = new Set<string>();
  readonly #open = new Set<AgentExchange>();
  readonly #retries = new Set<Timer>();
  #running = 0;
  #isComplete = false;

  /** `client` identifies who reads the logs. */
  constructor(options: ControlOptions, scope: LogScope, log: LogOptions, client: string) {
    this.#options = options;
    this.#scope = scope;
    this.#log = log;
    this.#client = client;
    this.#leadership = options.work.leadership;
    this.out.onClose(() => {
      for (const exchange of this.#open) exchange.cancel();
      for (const timer of this.#retries) timer.cancel();
    });
  }

  /** Opens streams for tasks that have none yet; with `hasEarlier`, also to the nodes that have logs of earlier tasks. */
  ask(tasks: Iterable<Task>, hasEarlier = false): void {
    const { work, clock, store } = this.#options;
    const byNode = new Map<string, string[]>();
    for (const nodeId of hasEarlier ? work.logs.nodesWith(this.#scope.serviceId) : [])
      if (store.view((tx) => tx.get('node', nodeId)) !== undefined) byNode.set(nodeId, []);
    for (const task of tasks) {
      if (this.#asked.has(task.id) || !this.#isReadable(task)) continue;
      this.#asked.add(task.id);
      byNode.set(task.nodeId, [...(byNode.get(task.nodeId) ?? []), task.id]);
    }
    const given = this.#log.positions;
    const earlier = given.filter(({ taskId }) => hasEarlier && !this.#asked.has(taskId));
    for (const [nodeId, ids] of byNode) {
      const taskIds = new Set(ids);
      const own = given.filter(({ taskId }) => taskIds.has(taskId));
      const log = { ...this.#log, positions: [...own, ...earlier.slice(-earlierPositionsMax)] };
      const positions = new LogPositions(log, clock.now());
      this.#start({ nodeId, taskIds, positions, hasEarlier }, log);
    }
  }

  /** No more tasks will be added. */
  complete(): void {
    this.#isComplete = true;
    this.#endWhenIdle();
  }

  /** The logs of a removed node are lost. */
  #isReadable(task: Task): boolean {
    const state = task.status?.state ?? TaskState.NEW;
    // Before an agent has accepted a task it has no log to follow.
    const first = this.#log.follow ? TaskState.ACCEPTED : TaskState.ASSIGNED;
    return (
      task.serviceId === this.#scope.serviceId &&
      (this.#scope.taskId === '' || task.id === this.#scope.taskId) &&
      state >= first &&
      state !== TaskState.ORPHANED &&
      this.#options.store.view((tx) => tx.get('node', task.nodeId)) !== undefined
    );
  }

  #endWhenIdle(): void {
    if (this.#isComplete && this.#running === 0 && this.#retries.size === 0) this.out.end();
  }

  #start(source: Source, log: LogOptions): void {
    this.#running++;
    const stopped = (): void => {
      this.#running--;
      this.#endWhenIdle();
    };
    void this.#read(source, log).then(stopped, stopped);
  }

  async #read(source: Source, log: LogOptions): Promise<void> {
    const { nodeId, positions } = source;
    try {
      for await (const chunk of this.#lines(source, log))
        if (chunk.error !== '' || positions.accept(chunk)) await this.out.push(chunk);
      source.hasEarlier = false;
    } catch (error) {
      if (this.out.isClosed) return;
      if (hasCode(error, 'NOT_LEADER')) {
        // Agents connect to the leader only, so the client must retry there.
        this.out.end(error);
        return;
      }
      if (hasCode(error, 'UNIMPLEMENTED')) {
        await this.out.push(LogChunk.create({ nodeId, error: messageOf(error) }));
        return;
      }
      const node = this.#nodeName(nodeId);
      await this.out.push(
        LogChunk.create({
          nodeId,
          error: `log stream from ${node} was interrupted: ${messageOf(error)}`,
        }),
      );
    }
    // A task that has not started yet, or whose agent restarts, will have more lines.
    if (log.follow) this.#retry(source);
  }

  /** Retries only while one of the tasks should be running; waits until the node has reconnected. */
  #retry(source: Source): void {
    const { nodeId, taskIds, positions } = source;
    if (this.out.isClosed || !this.#shouldRun(taskIds)) return;
    const timer = this.#options.clock.after(followRetryMs, () => {
      this.#retries.delete(timer);
      // The node connects to the next leader, so the client must retry there.
      if (this.#leadership.aborted) this.out.end(this.#leadership.reason);
      else if (this.#shouldRun(taskIds)) {
        if (this.#options.work.isConnected(nodeId)) this.#start(source, positions.resume());
        else this.#retry(source);
      }
      this.#endWhenIdle();
    });
    this.#retries.add(timer);
  }

  #shouldRun(taskIds: ReadonlySet<string>): boolean {
    return this.#options.store.view((tx) =>
      [...taskIds].some((id) => {
        const task = tx.get('task', id);
        if (task === undefined || task.desiredState > TaskState.RUNNING) return false;
        return (task.status?.state ?? TaskState.NEW) <= TaskState.RUNNING;
      }),
    );
  }

  #nodeName(nodeId: string): string {
    const node = this.#options.store.view((tx) => tx.get('node', nodeId));
    return `node ${node?.description?.hostname || nodeId}`;
  }

  async *#lines(source: Source, log: LogOptions): AsyncGenerator<LogChunk> {
    const { nodeId, taskIds, hasEarlier } = source;
    const { work, clock, store } = this.#options;
    const node = store.view((tx) => tx.get('node', nodeId));
    if (node !== undefined) await untilConnected(work, clock, [node]);
    if (this.out.isClosed) return;
    if (hasLogFilter(log) && work.isConnected(nodeId) && !work.logs.has(nodeId))
      throw new ClusterError(
        'UNIMPLEMENTED',
        'this node cannot search its logs: update its tesserad, or omit --grep and --until',
      );
    const serviceId = hasEarlier ? this.#scope.serviceId : '';
    const exchange = work.request(
      nodeId,
      {
        kind: 'logs',
        logs: WorkLogs.create({ taskIds: [...taskIds], options: log, serviceId }),
      },
      log.follow ? this.#client : '',
    );
    this.#open.add(exchange);
    const answers = exchange.answers[Symbol.asyncIterator]();
    try {
      for (;;) {
        const { done, value } = await this.#next(answers);
        if (done === true) return;
        // Accept only lines of the requested tasks, under the node's own id.
        if (value.kind !== 'log') continue;
        const origin = hasEarlier ? this.#earlierOrigin(nodeId, value.log) : undefined;
        if (origin === undefined && !taskIds.has(value.log.taskId)) continue;
        const containerName = printable(value.log.containerName);
        yield { ...value.log, nodeId, containerName, origin, error: printable(value.log.error) };
      }
    } finally {
      this.#open.delete(exchange);
      exchange.cancel();
    }
  }

  /** Undefined unless the chunk is from an earlier task of the service that the caller may read. */
  #earlierOrigin(nodeId: string, { taskId, origin }: LogChunk): LogOrigin | undefined {
    const { serviceId, mayRead } = this.#scope;
    if (origin?.serviceId !== serviceId || !mayRead(origin.stack)) return undefined;
    if (this.#asked.has(taskId) || !/^[\w-]{1,64}$/.test(taskId)) return undefined;
    const known = this.#options.store.view((tx) => tx.get('task', taskId));
    if (known !== undefined && known.nodeId !== nodeId) return undefined;
    const texts = { serviceName: printable(origin.serviceName), stack: printable(origin.stack) };
    return LogOrigin.create({ ...origin, ...texts });
  }

  #next(answers: AsyncIterator<AgentAnswer>): Promise<IteratorResult<AgentAnswer>> {
    const next = answers.next();
    if (this.#log.follow) return next;
    return withDeadline(this.#options.clock, logStallDeadlineMs, 'waiting for the next line', next);
  }
}
