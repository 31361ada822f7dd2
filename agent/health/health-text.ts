/** User-facing messages about failed checks. Pure. */
import type { HealthStatus } from '#proto';
import { HealthState } from '#proto';
import type { CheckKind } from './health-plan.ts';

const words: Readonly<Record<CheckKind, { readonly failed: string; readonly over: string }>> = {
  health: { failed: 'health check failed', over: 'unhealthy' },
  readiness: { failed: 'readiness check failed', over: 'not ready' },
};

/** Why a container is unhealthy or not ready, or its last failure; empty if the last check has passed. */
export function healthProblem(
  { state, failingStreak, failures }: HealthStatus,
  kind: CheckKind = 'health',
): string {
  const last = failures.at(-1);
  if (last === undefined) return '';
  const code = last.exitCode === undefined ? '' : `exit code ${last.exitCode}`;
  const why = [code, last.output].filter((part) => part !== '').join(': ');
  if (state !== HealthState.UNHEALTHY) return `${words[kind].failed}: ${why}`;
  return `${words[kind].over}: ${why} (failed checks in a row: ${failingStreak})`;
}

type Checked = Readonly<Record<CheckKind, ReadonlyMap<string, HealthStatus>>>;

/** The first problem of a task's containers; empty if their last checks have passed. */
export function checkProblem(task: Checked): string {
  for (const kind of ['health', 'readiness'] as const)
    for (const status of task[kind].values()) {
      const problem = healthProblem(status, kind);
      if (problem !== '') return problem;
    }
  return '';
}
