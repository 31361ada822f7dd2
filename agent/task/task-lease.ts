/**
 * How long this host may run at-most-one tasks (`proto/task-lease.ts` has the reasoning): the managers
 * extend the lease with their responses to heartbeats.
 */
import type { Clock, Logger, Ms } from '#lib';
import { messageOf } from '#lib';
import { leaseEndMs, leaseMs } from '#proto';
import type { TaskGuard } from '../runtime/task-guard.ts';
import type { TaskView } from './task-record.ts';
import { containerId, containersOf, isFinal } from './task-spec.ts';

export interface TaskLeaseOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** Undefined on a simulated host. */
  readonly taskGuard?: TaskGuard | undefined;
  readonly views: () => readonly TaskView[];
  /** Tasks may start again. */
  readonly onRegained: () => void;
}

export class TaskLease {
  readonly #options: TaskLeaseOptions;
  /** When the last answered heartbeat was sent (monotonic clock). */
  #sentAtMs: Ms = Number.NEGATIVE_INFINITY;

  /**
   * A manager has sent all assignments to this agent. Saved assignments may be stale, for example after a full disk:
   * they are enough to keep tasks running, not to start them.
   */
  isConfirmed = false;

  constructor(options: TaskLeaseOptions) {
    this.#options = options;
  }

  /** Monotonic. */
  get untilMs(): Ms {
    return this.#sentAtMs + leaseMs;
  }

  get isNeeded(): boolean {
    return this.#tasks.length > 0;
  }

  /** Continues the lease of an earlier agent on this host. */
  async restore(): Promise<void> {
    const { clock, taskGuard } = this.#options;
    const agoMs = await taskGuard?.renewedAgoMs();
    if (agoMs !== undefined) this.#sentAtMs = clock.monotonic() - agoMs;
  }

  renew(sentAtMs: Ms): void {
    const { clock, log, onRegained } = this.#options;
    const hadLapsed = !this.isConfirmed || this.untilMs <= clock.monotonic();
    this.isConfirmed = true;
    this.#sentAtMs = Math.max(this.#sentAtMs, sentAtMs);
    this.protect().catch((error: unknown) =>
      log.warn('updating the guard for --at-most-one tasks failed', { err: messageOf(error) }),
    );
    if (hadLapsed) onRegained();
  }

  /** Resolves once all current at-most-one tasks will be killed when the lease expires, even if this process dies. */
  async protect(): Promise<void> {
    const { clock, taskGuard } = this.#options;
    const agoMs = clock.monotonic() - this.#sentAtMs;
    const containers = this.#tasks.flatMap(({ task }) =>
      containersOf(task).map(({ name }) => ({
        id: containerId(task.id, name),
        killAfterMs: leaseEndMs(task.spec) - agoMs,
      })),
    );
    await taskGuard?.set(agoMs, containers);
  }

  get #tasks(): readonly TaskView[] {
    return this.#options
      .views()
      .filter(({ task, status }) => task.spec?.isAtMostOne === true && !isFinal(status.state));
  }
}
