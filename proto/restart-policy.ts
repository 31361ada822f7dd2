/** The rules of a restart policy that the managers and a node without managers have in common. */
import { RestartCondition } from './gen/tessera.ts';
import type { TaskSpec, TaskStatus } from './gen/tessera.ts';

export interface RestartConfig {
  readonly condition: RestartCondition;
  readonly delayMs: number;
  readonly delayMaxMs: number;
  /** 0 = unlimited. */
  readonly attemptsMax: number;
  /** 0 = since the service's last update. */
  readonly windowMs: number;
}

/** Defaults of the first and the longest restart delay. */
const restartDelayMs = 1_000;
const restartDelayMaxMs = 60_000;
/** A task that ran this long counts as stable, whatever its delay was. */
const stableAlwaysMs = 10 * 60_000;
/** Minimum run time that can count as stable. */
export const stableAtLeastMs = 60_000;

export function restartConfigOf(spec: Pick<TaskSpec, 'restart'> | undefined): RestartConfig {
  const policy = spec?.restart;
  const delayMs = policy?.delayMs ?? restartDelayMs;
  return {
    condition: policy?.condition ?? RestartCondition.ANY,
    delayMs,
    delayMaxMs: Math.max(delayMs, policy?.delayMaxMs ?? restartDelayMaxMs),
    attemptsMax: policy?.attemptsMax ?? 0,
    windowMs: policy?.windowMs ?? 0,
  };
}

/** The delay after this many failures in a row, without jitter. */
export function fullDelayMs(config: RestartConfig, restartCount: number): number {
  if (restartCount === 0) return 0;
  return Math.min(config.delayMaxMs, config.delayMs * 2 ** Math.min(restartCount - 1, 30));
}

/** How long a task has to run after this many failures in a row for the count to start again. */
export function stableAfterMs(config: RestartConfig, restartCount: number): number {
  const enoughMs = Math.max(stableAtLeastMs, 2 * fullDelayMs(config, restartCount));
  return Math.min(stableAlwaysMs, enoughMs);
}

/** How often containers were restarted inside the task. */
export const containerRestartCount = (status: TaskStatus | undefined): number =>
  (status?.containers ?? []).reduce((sum, { restarts }) => sum + (restarts?.count ?? 0), 0);

/** Whether a main container has failed and stays ended, while the task's other containers run on. */
export const hasFailedContainer = (
  spec: TaskSpec | undefined,
  status: TaskStatus | undefined,
): boolean =>
  spec?.containerRestart?.condition === RestartCondition.NONE &&
  status?.containers.some(
    ({ name, exitCode }) => exitCode && spec.containers.some((one) => one.name === name),
  ) === true;

/** For users, e.g. `restarted 3 times without managers: non-zero exit (1)`; empty if its node has restarted nothing. */
export function localRestartsText(status: TaskStatus | undefined): string {
  if (status?.localRestarts === undefined) return '';
  const { count, firstReason, lastReason } = status.localRestarts;
  const first = firstReason === lastReason ? '' : `; at first: ${firstReason}`;
  const how = containerRestartCount(status) > 0 ? '' : ' without managers';
  return `restarted ${count === 1 ? 'once' : `${count} times`}${how}: ${lastReason}${first}`;
}
