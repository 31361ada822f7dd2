import { ClusterError, hasCode, messageOf, sleep } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import { HealthFailure, HealthState, writtenMountsOf } from '#proto';
import type { HealthStatus, Task } from '#proto';
import type { ConcurrencyLimiter } from '../concurrency-limiter.ts';
import type { ContainerState, Runtime } from '../runtime/port.ts';
import type { NetworkAttachment } from '../runtime/network-port.ts';
import { hasHealthCheck, healthPlanOf } from './health-plan.ts';
import type { CheckKind, HealthPlan } from './health-plan.ts';
import { afterCheck, pauseMs, startingHealth } from './health-state.ts';
import type { NetworkProbe, OpenNetworkProbe } from './probes.ts';

/** Maximum concurrent checks on a host; the rest wait. */
export const healthChecksMax = 16;
/** A check that takes longer is blocked on something, so it releases its slot to other checks. */
const slotMs: Ms = 2_000;
/** Maximum characters of a check's output to keep. */
const outputMax = 1_000;
/** Changes within the same state are reported at most this often. */
const reportPauseMs: Ms = 1_000;
/** The same while a container is not ready, which may last long: each report is a write to the store. */
const notReadyReportPauseMs: Ms = 60_000;

/** For HTTP checks of services without published ports. */
const portDefault = 80;

/** What the monitor needs to know about a task. */
export interface CheckedTask {
  readonly task: Pick<Task, 'spec'>;
  readonly network: NetworkAttachment | undefined;
  /** By container name; containers that have just started have no entry. */
  readonly health: ReadonlyMap<string, HealthStatus>;
  readonly readiness: ReadonlyMap<string, HealthStatus>;
  /** Published target ports, e.g. `80/tcp`. */
  readonly targets: readonly string[];
}

export interface HealthHost {
  readonly runtime: Pick<Runtime, 'exec'>;
  /** Undefined on a host without networks of its own. */
  readonly openNetworkProbe: OpenNetworkProbe | undefined;
  readonly healthChecks: ConcurrencyLimiter;
  /** Whether a backup has paused this process's container, which delays its responses. */
  isPaused(pid: number): boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

interface Check {
  readonly container: ContainerState;
  readonly plan: HealthPlan;
  readonly network: NetworkAttachment | undefined;
  /** For checks that specify no port. */
  readonly port: number;
  /** The container may be recovering its data, which a stop would only start over: it is not unhealthy before a check has passed. */
  readonly mayRecover: boolean;
  /** It ends when it has passed. */
  readonly isStartup: boolean;
  /** An unhealthy container keeps running, and may become healthy again. */
  readonly isEndless: boolean;
  /** When the container was first seen running, by the host's clock. */
  readonly startedAtMs: number;
}

/** A check's result; `unknown` if the host could not run it. */
type Outcome = 'passed' | 'unknown' | HealthFailure;

/** Runs one kind of check periodically on a task's containers, from their start until they exit. */
export class HealthMonitor {
  readonly #host: HealthHost;
  readonly #kind: CheckKind;
  readonly #onChange: (containerName: string, status: HealthStatus) => void;
  readonly #watched = new Map<string, AbortController>();

  /** `onChange`: called on every state change, and for further failures. */
  constructor(
    host: HealthHost,
    kind: CheckKind,
    onChange: (containerName: string, status: HealthStatus) => void,
  ) {
    this.#host = host;
    this.#kind = kind;
    this.#onChange = onChange;
  }

  /** `running`: the containers of the task to check. */
  watch(running: readonly ContainerState[], task: CheckedTask): void {
    const names = new Set(running.map(({ containerName }) => containerName));
    for (const [name, controller] of this.#watched) {
      if (names.has(name)) continue;
      this.#watched.delete(name);
      controller.abort(new ClusterError('CANCELLED', 'the container is no longer checked'));
    }
    for (const container of running) {
      const { containerName: name, labels } = container;
      if (this.#watched.has(name)) continue;
      const plan = healthPlanOf(labels, this.#kind);
      const health = task.health.get(name);
      const isStarting =
        hasHealthCheck(labels, 'startup') &&
        (health?.state ?? HealthState.STARTING) === HealthState.STARTING;
      if (isStarting ? this.#kind === 'readiness' : plan === undefined) continue;
      const startup = isStarting ? healthPlanOf(labels, 'startup') : undefined;
      const controller = new AbortController();
      this.#watched.set(name, controller);
      const status = task[this.#kind].get(name) ?? startingHealth(this.#host.clock.now());
      const port = Number.parseInt(task.targets[0] ?? '') || portDefault;
      const { spec } = task.task;
      const isEndless = spec?.standalone !== undefined;
      // A pod has its startup check for that.
      const mayRecover =
        this.#kind === 'health' &&
        !isEndless &&
        spec?.containerRestart === undefined &&
        writtenMountsOf(spec).length > 0;
      const { startedAtMs } = health ?? status;
      const common = { container, network: task.network, port, startedAtMs, isEndless };
      const checks = [
        startup && { ...common, plan: startup, mayRecover: false, isStartup: true },
        plan && { ...common, plan, mayRecover, isStartup: false },
      ].filter((check) => check !== undefined);
      this.#run(checks, status, controller.signal).catch((error: unknown) => {
        if (!controller.signal.aborted)
          this.#host.log.error('health checks stopped unexpectedly', {
            container: container.id,
            err: error,
          });
      });
    }
  }

  stop(): void {
    for (const controller of this.#watched.values())
      controller.abort(new ClusterError('CANCELLED', 'the container is no longer checked'));
    this.#watched.clear();
  }

  async #run(checks: readonly Check[], first: HealthStatus, signal: AbortSignal): Promise<void> {
    const { clock } = this.#host;
    let status = first;
    for (const check of checks) {
      const { plan, container, isStartup, startedAtMs } = check;
      const { initialDelayMs = 0 } = plan;
      if (initialDelayMs > 0) {
        if (this.#kind === 'health' && !isStartup && status.state === HealthState.STARTING) {
          // The task's controller is still in its call of `watch`.
          await sleep(clock, 0, signal);
          status = afterCheck(plan, status, 0, undefined);
          this.#onChange(container.containerName, status);
        }
        const ageMs = Math.max(0, clock.now() - startedAtMs);
        await sleep(clock, Math.max(0, initialDelayMs - ageMs), signal);
      }
      const sinceMs = Math.max(status.startedAtMs, initialDelayMs && startedAtMs + initialDelayMs);
      status = await this.#repeat(check, status, sinceMs, signal);
    }
  }

  /** `sinceMs`: when the first check could run. Resolves to the last status. */
  async #repeat(
    check: Check,
    first: HealthStatus,
    sinceMs: number,
    signal: AbortSignal,
  ): Promise<HealthStatus> {
    const { clock } = this.#host;
    const { plan, container, isStartup } = check;
    // Monotonic, so that setting the host's clock does not change the container's age.
    const startedMs = clock.monotonic() - Math.max(0, clock.now() - sinceMs);
    const probe = this.#openProbe(check);
    // Closes it even during a check: its network namespace is about to be removed.
    signal.addEventListener('abort', () => probe?.close(), { once: true });
    let status = first;
    let reported = first;
    let reportedMs = Number.NEGATIVE_INFINITY;
    let successes = 0;
    const isOver = ({ state }: HealthStatus): boolean =>
      isStartup ? state !== HealthState.STARTING : state === HealthState.UNHEALTHY;
    try {
      while (this.#kind === 'readiness' || check.isEndless || !isOver(status)) {
        const ageMs = successes > 0 ? Infinity : clock.monotonic() - startedMs;
        await sleep(clock, pauseMs(plan, status, ageMs), signal);
        const isPaused = (): boolean => this.#host.isPaused(container.pid);
        const wasPaused = isPaused();
        const { beganMs, outcome } = await this.#inSlot(signal, () =>
          this.#check(check, probe, signal),
        );
        signal.throwIfAborted();
        if (outcome === 'unknown' || (outcome !== 'passed' && (wasPaused || isPaused()))) continue;
        const failure = outcome === 'passed' ? undefined : outcome;
        successes = failure === undefined ? successes + 1 : 0;
        const isTooFew = successes > 0 && successes < (plan.successes ?? 1);
        if (isTooFew && status.state !== HealthState.HEALTHY) continue;
        const isSpared = check.mayRecover && status.state === HealthState.STARTING;
        const times = isSpared ? { ...plan, retries: Infinity } : plan;
        status = afterCheck(times, status, beganMs - startedMs, failure);
        const isQuiet = status.failures.length + reported.failures.length === 0;
        const isLasting =
          status.state === HealthState.UNHEALTHY || reported.failingStreak >= plan.retries;
        const reportAgainMs = reportedMs + (isLasting ? notReadyReportPauseMs : reportPauseMs);
        const isSoon = clock.monotonic() < reportAgainMs;
        if (status.state === reported.state && (isQuiet || isSoon)) continue;
        reported = status;
        reportedMs = clock.monotonic();
        this.#onChange(container.containerName, status);
      }
      return status;
    } finally {
      probe?.close();
    }
  }

  async #inSlot(
    signal: AbortSignal,
    work: () => Promise<Outcome>,
  ): Promise<{ readonly beganMs: Ms; readonly outcome: Outcome }> {
    const { clock, healthChecks } = this.#host;
    const { beganMs, result } = await healthChecks.run('normal', signal, async () => {
      const begun = { beganMs: clock.monotonic(), result: work() };
      const over = new AbortController();
      const end = (): void => over.abort();
      begun.result.then(end, end);
      await sleep(clock, slotMs, over.signal).catch(() => undefined);
      return begun;
    });
    return { beganMs, outcome: await result };
  }

  #openProbe({ plan, network }: Check): NetworkProbe | undefined {
    if (plan.test.kind === 'command' || network === undefined) return undefined;
    return this.#host.openNetworkProbe?.(network.namespacePath, network.address);
  }

  async #check(
    { container, plan, port, isStartup }: Check,
    probe: NetworkProbe | undefined,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { test, timeoutMs } = plan;
    const failed = (output: string, exitCode?: number): HealthFailure =>
      HealthFailure.create({
        atMs: this.#host.clock.now(),
        output: `${isStartup ? '(startup check) ' : ''}${output}`.trim().slice(0, outputMax),
        ...(exitCode === undefined ? {} : { exitCode }),
      });
    const late = `no result after ${timeoutMs / 1_000} s`;
    try {
      if (test.kind !== 'command') {
        const reason = await probe?.check(
          { ...test, port: test.port || port },
          timeoutMs,
          plan.usesTaskAddress,
        );
        return reason === undefined ? 'passed' : failed(reason);
      }
      const request = { args: test.args, timeoutMs, outputBytesMax: outputMax };
      const { exitCode, output } = await this.#host.runtime.exec(container.id, request, signal);
      if (exitCode === 0) return 'passed';
      return exitCode === undefined ? failed(`${late} ${output}`) : failed(output, exitCode);
    } catch (error) {
      // For example, the program does not exist.
      if (test.kind === 'command' && hasCode(error, 'RUNTIME_ERROR'))
        return failed(messageOf(error));
      const fields = { container: container.id, err: messageOf(error) };
      if (!signal.aborted) this.#host.log.warn('health check could not be run', fields);
      return 'unknown';
    }
  }
}
