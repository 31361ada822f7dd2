/** The fields of updates and rollbacks. */
import { FailureAction, FailureActionNames, UpdateConfig, UpdateOrderNames } from '#proto';
import type { UpdateOrder } from '#proto';
import { open, setting, table } from './table.ts';
import type { Names, Table } from './table.ts';
import { choice, duration, integer, orDefault, ratio, taskCount } from './values.ts';

const { [FailureAction.ROLLBACK]: _, ...rollbackActions } = FailureActionNames;

function config(which: 'update' | 'rollback'): Table<UpdateConfig> {
  const isUpdate = which === 'update';
  const action = choice<FailureAction>('action', isUpdate ? FailureActionNames : rollbackActions);
  const named = (compose: string, docker: string): Names => ({
    compose: `deploy.${which}_config.${compose}`,
    docker: `${isUpdate ? 'Update' : 'Rollback'}Config.${docker}`,
  });
  // A manifest has no settings for rollbacks.
  const inSpec = (...names: string[]): Names =>
    isUpdate ? { kubernetes: names.map((name) => `spec.${name}`) } : {};
  const [rolling, ofSets] = ['strategy.rollingUpdate', 'updateStrategy.rollingUpdate'];
  return table(UpdateConfig, {
    canary: setting(`${which}-canary`, taskCount, open, {
      ...(isUpdate && {
        help: "number of tasks to replace before waiting for 'service promote' (default 0: do not wait)",
      }),
    }),
    canaryPercent: setting(`${which}-canary-percent`, orDefault(integer(0, 99)), open, {
      ...(isUpdate && {
        help: 'percentage of the requests to routes for the canary tasks; rolls back if they fail more often than the others (default 0: off)',
      }),
    }),
    parallelism: setting(`${which}-parallelism`, taskCount, open, {
      help: 'maximum number of tasks replaced simultaneously; 0 = all at once (default 1)',
      ...named('parallelism', 'Parallelism'),
      ...inSpec(`${rolling}.maxSurge`, `${rolling}.maxUnavailable`, `${ofSets}.maxUnavailable`),
    }),
    delayMs: setting(`${which}-delay`, duration(), open, {
      help: `delay between ${which}s (default 0s)`,
      ...named('delay', 'Delay'),
      ...inSpec('minReadySeconds'),
    }),
    monitorMs: setting(`${which}-monitor`, duration(), open, {
      help: 'time to monitor each new task for failure (default 5s)',
      ...named('monitor', 'Monitor'),
    }),
    startTimeoutMs: setting(`${which}-start-timeout`, duration(), open, {
      help: 'maximum time for a started task to reach RUNNING, in addition to --health-start-period (default 10m)',
      ...inSpec('progressDeadlineSeconds'),
    }),
    maxFailureRatio: setting(`${which}-max-failure-ratio`, ratio, open, {
      help: 'failure rate to tolerate, 0 to 1 (default 0)',
      ...named('max_failure_ratio', 'MaxFailureRatio'),
    }),
    order: setting(`${which}-order`, choice<UpdateOrder>('order', UpdateOrderNames), open, {
      help: `${which} order: stop-first or start-first (default stop-first; with a route start-first where possible)`,
      ...named('order', 'Order'),
    }),
    failureAction: setting(`${which}-failure-action`, action, open, {
      help: isUpdate
        ? 'action on update failure: pause, continue or rollback (default pause; with a route rollback)'
        : 'action on rollback failure: pause or continue (default pause)',
      ...named('failure_action', 'FailureAction'),
    }),
    partition: { ...open, value: taskCount, ...inSpec(`${ofSets}.partition`) },
  });
}

export const updates = { update: config('update'), rollback: config('rollback') };
