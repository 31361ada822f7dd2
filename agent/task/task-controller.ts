import type { Ms, Timer } from '#lib';
import { backoffMs, ClusterError, messageOf, withDeadline } from '#lib';
import type { Task, TaskStatus } from '#proto';
import { HealthState, TaskState } from '#proto';
import { HealthMonitor } from '../health/health-monitor.ts';
import { checkProblem } from '../health/health-text.ts';
import type { ContainerState } from '../runtime/port.ts';
import type { NetworkAttachment } from '../runtime/network-port.ts';
import { isRestarting, withRestartCounted } from './container-restart.ts';
import { executeStep, stepDeadlineMs } from './execute-step.ts';
import { actionOnError, nextStep } from './next-step.ts';
import { withState } from './status.ts';
import type { HostStep, Step } from './steps.ts';
import type { TaskHost } from './task-host.ts';
import { TaskRecord } from './task-record.ts';
import type { TaskView } from './task-record.ts';
import { goalOf, isFinal } from './task-spec.ts';

/** Back-off between attempts of a failed step. */
const retry = { baseMs: 200, maxMs: 10_000, jitter: 0.3 } as const;

const interruptible: ReadonlySet<HostStep['kind']> = new Set(['image', 'volumes', 'post-start']);

interface Failures {
  readonly kind: HostStep['kind'];
  readonly count: number;
  /** No retry before this monotonic time. */
  readonly retryAtMs: Ms;
}

/**
 * The control loop of one task: asks `nextStep`, executes the step, asks again. One step at a time; events that arrive
 * during a step are handled when it is done.
 */
export class TaskController {
  readonly #host: TaskHost;
  #record: TaskRecord;
  readonly #health: HealthMonitor;
  readonly #readiness: HealthMonitor;
  #running: { readonly step: HostStep; readonly controller: AbortController } | undefined;
  #failures: Failures | undefined;
  #timer: Timer | undefined;
  #isClosed = false;
  #idle: PromiseWithResolvers<void> | undefined;
  /** Counts step starts and completions: a container list requested before the last change is stale. */
  #changes = 0;
  /** When the task last became RUNNING, or this agent found it so; monotonic. */
  #runningAtMs: Ms | undefined;

  constructor(task: Task, host: TaskHost) {
    this.#host = host;
    this.#record = new TaskRecord(task, host);
    this.#health = new HealthMonitor(host, 'health', (name, health) => {
      this.#record.health.set(name, health);
      if (health.state === HealthState.UNHEALTHY)
        this.#record.unhealthyAtMs = host.clock.monotonic();
      this.#checked();
    });
    this.#readiness = new HealthMonitor(host, 'readiness', (name, readiness) => {
      this.#record.readiness.set(name, readiness);
      this.#checked();
    });
  }

  get view(): TaskView {
    return this.#record;
  }

  get changes(): number {
    return this.#changes;
  }

  get isBusy(): boolean {
    return this.#running !== undefined;
  }

  /** The task was loaded from disk, with its status. */
  restored(): void {
    const record = this.#record;
    record.savedStatus = record.status;
    record.endedAtMs = this.#host.clock.monotonic();
    if (record.status.state === TaskState.RUNNING) this.#runningAtMs = record.endedAtMs;
  }

  saved(status: TaskStatus): void {
    if (this.#record.status === status) this.#record.savedStatus = status;
  }

  /** A newer assignment of the same task. The desired state never goes down. */
  assign(task: Task): void {
    const desiredState = Math.max(task.desiredState, this.#record.task.desiredState) as TaskState;
    this.#record.task = { ...task, desiredState };
    this.#record.isDropped = false;
    const known = task.status;
    const own = this.#record.status.state;
    // The managers keep the first final state, which this agent may have forgotten in a crash.
    if (known !== undefined && (known.state > own || (isFinal(known.state) && known.state !== own)))
      this.#adoptStatus(known);
    this.#interrupt();
    this.drive();
  }

  /** The managers removed the task: stop it if it is running, and clean up after it. */
  drop(): void {
    this.#record.isDropped = true;
    this.#interrupt();
    this.drive();
  }

  /** The runtime reported a container of this task, usually its exit. */
  observe(state: ContainerState): void {
    if (this.#record.observed(state)) this.drive();
  }

  /** All containers of the task as listed. Only if no step began or ended since the list was requested. */
  relisted(states: readonly ContainerState[]): void {
    this.#record.replaceContainers(states);
    this.drive();
  }

  adopt(states: readonly ContainerState[], network: NetworkAttachment | undefined): void {
    this.#record.replaceContainers(states);
    this.#record.network = network;
  }

  drive(): void {
    if (this.#isClosed) return;
    this.#watchHealth();
    if (this.#running !== undefined) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    for (;;) {
      const nowMs = this.#host.clock.monotonic();
      const step = nextStep(this.#record, nowMs);
      switch (step.kind) {
        case 'idle':
          return;
        case 'wait':
          this.#wake(step.untilMs - nowMs);
          return;
        case 'status':
          this.#setStatus(step.status);
          continue;
        case 'restart':
          this.#restart(step.status);
          continue;
        case 'restart-container':
          this.#restartContainer(step);
          continue;
        case 'leave':
          this.#host.log.warn('task stays down', {
            taskId: this.#record.task.id,
            reason: step.message,
          });
          this.#record.status = { ...this.#record.status, message: step.message };
          this.#host.statusChanged(this.#record.task.id, this.#record.status);
          continue;
        case 'forget':
          this.#isClosed = true;
          this.#stopChecks();
          this.#host.forget(this.#record.task.id);
          return;
        default:
          if (this.#failures?.kind === step.kind && this.#failures.retryAtMs > nowMs) {
            this.#wake(this.#failures.retryAtMs - nowMs);
            return;
          }
          void this.#perform(step);
          return;
      }
    }
  }

  /** Starts no further steps; resolves when the current one is done. Containers keep running. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopChecks();
    this.#timer?.cancel();
    if (this.#running === undefined) return;
    this.#idle = Promise.withResolvers<void>();
    this.#running.controller.abort(new ClusterError('CANCELLED', 'the agent is stopping'));
    await this.#idle.promise;
  }

  /** Nothing of the earlier run is left on the host, so nothing of its record applies. */
  #restart(status: TaskStatus): void {
    const { task } = this.#record;
    const { count, lastReason: reason } = status.localRestarts ?? {};
    this.#host.log.warn('restarting a task without managers', { taskId: task.id, count, reason });
    this.#record = new TaskRecord({ ...task, status }, this.#host);
    this.#failures = undefined;
    this.#runningAtMs = undefined;
    this.#host.restarted();
    this.#setStatus(status);
  }

  #restartContainer(step: Extract<Step, { readonly kind: 'restart-container' }>): void {
    const { containerName: container, status, streak, delayMs } = step;
    const { clock, log } = this.#host;
    const record = this.#record;
    log.info('restarting a container', { taskId: record.task.id, container, delayMs });
    record.health.delete(container);
    record.readiness.delete(container);
    record.restartAtMs.set(container, clock.monotonic() + delayMs);
    this.#host.restarted();
    this.#setStatus(withRestartCounted(status, streak, clock.now()));
  }

  #watchHealth(): void {
    const { task, status, isDropped, containers, startedAtMs } = this.#record;
    const isOver = isDropped || isFinal(status.state) || goalOf(task) === 'stop';
    const running = isOver
      ? []
      : [...containers.values()].filter(({ phase }) => phase === 'running');
    for (const { containerName } of running)
      if (!startedAtMs.has(containerName))
        startedAtMs.set(containerName, this.#host.clock.monotonic());
    this.#health.watch(running, this.#record);
    this.#readiness.watch(running, this.#record);
  }

  #stopChecks(): void {
    this.#health.stop();
    this.#readiness.stop();
  }

  /** A container's check has a new result. */
  #checked(): void {
    const record = this.#record;
    const { state, message, localRestarts } = record.status;
    if (isFinal(state)) return;
    const earlier = isRestarting(record.status) ? localRestarts?.lastReason : '';
    this.#setStatus(withState(record, state, message, checkProblem(record) || earlier));
    this.drive();
  }

  #wake(delayMs: Ms): void {
    this.#timer = this.#host.clock.after(Math.max(0, delayMs), () => this.drive());
  }

  async #perform(step: HostStep): Promise<void> {
    const { clock } = this.#host;
    const controller = new AbortController();
    this.#running = { step, controller };
    this.#changes++;
    const beganMs = clock.monotonic();
    let failure: { readonly error: unknown } | undefined;
    try {
      const work = executeStep(this.#host, this.#record, step, controller.signal);
      await withDeadline(clock, stepDeadlineMs[step.kind], `step ${step.kind}`, work);
    } catch (error) {
      failure = { error };
      controller.abort(error);
    }
    this.#running = undefined;
    this.#changes++;
    const outcome = failure === undefined ? 'ok' : 'failed';
    this.#host.stepDone(step.kind, outcome, clock.monotonic() - beganMs);
    this.#idle?.resolve();
    if (this.#isClosed) return;
    if (failure === undefined) this.#failures = undefined;
    else this.#failed(step, failure.error);
    this.drive();
  }

  #failed(step: HostStep, error: unknown): void {
    const host = this.#host;
    const record = this.#record;
    const isWanted = goalOf(record.task) !== 'stop' && !record.isDropped;
    const count = this.#failures?.kind === step.kind ? this.#failures.count + 1 : 1;
    const pauseMs = backoffMs(retry, count - 1, host.random);
    this.#failures = { kind: step.kind, count, retryAtMs: host.clock.monotonic() + pauseMs };
    const verdict = actionOnError(step, error, count, host.isPortBeingFreed(record.task.id));
    const fields = { taskId: record.task.id, step: step.kind, tries: count, err: error };
    if (verdict.kind === 'retry' && verdict.waitingFor !== undefined) {
      // Usually resolved by the next attempt.
      if (isWanted && count > 1) this.#reportError(`waiting for ${verdict.waitingFor}`);
      return;
    }
    if (isFinal(record.status.state) || verdict.kind === 'retry') {
      if (isWanted || count > 1) host.log.warn('step failed, retrying', fields);
      if (isWanted) this.#reportError(messageOf(error));
      return;
    }
    if (verdict.kind === 'relist') {
      host.log.warn('step failed, listing containers', fields);
      if (step.kind === 'create' || step.kind === 'volumes') record.images.clear();
      host.relistSoon(0);
      return;
    }
    const isExpected = error instanceof ClusterError;
    if (isExpected) host.log.info('task failed', { ...fields, err: messageOf(error) });
    else host.log.error('task failed with an unexpected error', fields);
    const state = verdict.kind === 'reject' && !this.#hasStarted() ? 'REJECTED' : 'FAILED';
    const message = state === 'REJECTED' ? 'preparing failed' : 'starting failed';
    this.#setStatus(withState(record, TaskState[state], message, verdict.error));
  }

  /** Shown to users as the reason why the task does not progress; the next state clears it. */
  #reportError(text: string): void {
    const record = this.#record;
    const status = withState(record, record.status.state, record.status.message, text);
    if (!isFinal(record.status.state) && status.error !== record.status.error)
      this.#setStatus(status);
  }

  #hasStarted(): boolean {
    return this.#record.status.state >= TaskState.STARTING;
  }

  /** Aborts a long-running step that is no longer needed, such as a pull. */
  #interrupt(): void {
    const running = this.#running;
    if (running === undefined || !interruptible.has(running.step.kind)) return;
    if (this.#record.isDropped || goalOf(this.#record.task) === 'stop')
      running.controller.abort(new ClusterError('CANCELLED', 'the task is no longer needed'));
  }

  /** The managers know a later state than this agent: its disk was lost, or they gave up on the task. */
  #adoptStatus(known: TaskStatus): void {
    const record = this.#record;
    const { localRestarts } = record.status;
    if (isFinal(known.state)) this.#setStatus(localRestarts ? { ...known, localRestarts } : known);
    // After a restart by this node, what they know is about an earlier run.
    else if (localRestarts === undefined) record.adoptStatus(known);
  }

  #setStatus(status: TaskStatus): void {
    const changedAtMs = this.#host.clock.now();
    const isNewlyRunning = status.state === TaskState.RUNNING && status.runningAtMs === 0;
    const runningAtMs = isNewlyRunning ? changedAtMs : status.runningAtMs;
    const nowMs = this.#host.clock.monotonic();
    if (status.state === TaskState.RUNNING) this.#runningAtMs ??= nowMs;
    if (isFinal(status.state)) {
      this.#record.endedAtMs = nowMs;
      this.#record.ranMs = nowMs - (this.#runningAtMs ?? nowMs);
    }
    this.#record.status = { ...status, changedAtMs, runningAtMs };
    this.#host.statusChanged(this.#record.task.id, this.#record.status);
  }
}
