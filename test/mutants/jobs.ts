/** Mutants of jobs. */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

export const jobMutants: readonly Mutant[] = [
  {
    name: 'first-missed-start-made-up',
    breaks: 'of the starts missed without a leader the last one is made up for',
    edits: [
      {
        file: 'manager/leader/orchestrator/job-runs.ts',
        find: 'const dueMs = lastDueMs(schedule, nextStartAtMs, nowMs);',
        replace:
          'const dueMs = Math.min(nextStartAtMs, lastDueMs(schedule, nextStartAtMs, nowMs));',
      },
    ],
    suite: ava('test/manager/leader/orchestrator/cron.ts'),
  },
  {
    name: 'completion-forgotten',
    breaks: 'a completed slot of a job stays complete',
    edits: [
      {
        file: 'manager/leader/orchestrator/plan-reaping.ts',
        find: 'isStopped(task) && !isWanted(task) && !isCompletion(task)',
        replace: 'isStopped(task) && !isWanted(task) && (isCompletion(task) || true)',
      },
    ],
    suite: ava('test/manager/leader/orchestrator/jobs.ts'),
  },
  {
    name: 'stopping-tasks-take-no-room',
    breaks: 'no more tasks of a job run at once than --max-concurrent',
    edits: [
      {
        file: 'manager/leader/orchestrator/job-concurrency.ts',
        find: '(isWanted(task) && !isStopped(task)) || mayStillRun(context, task)',
        replace: 'isWanted(task) && !isStopped(task) && mayStillRun(context, task)',
      },
    ],
    suite: ava('test/manager/leader/orchestrator/job-concurrency.ts'),
  },
];
