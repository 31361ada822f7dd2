/** The steps of a scenario on a lab, through tsctl. */
import { succeeded } from '../command.ts';
import type { Lab } from '../lab.ts';
import { patience } from './run.ts';
import type { Platform, Target } from './run.ts';
import type { PodCounts } from './scenario.ts';

interface TaskView {
  readonly slot?: number;
  readonly desiredState: string;
  readonly status: {
    readonly state: string;
    readonly localRestarts?: { readonly isStarting?: boolean };
    readonly containers?: readonly {
      readonly exitCode?: number;
      readonly readiness?: { readonly state?: string };
    }[];
  };
}

const serviceOf = ({ namespace, name }: Target): string => `${namespace}_${name}`;

const refOf = (target: Target): string =>
  target.index === undefined ? serviceOf(target) : `${serviceOf(target)}.${target.index + 1}`;

/** Kubernetes keeps the ended pods of jobs and single Pods only. */
function stateOf({ kind }: Target, { status, desiredState }: TaskView): (keyof PodCounts)[] {
  const keepsEnded = ['job', 'cronjob', 'pod'].includes(kind);
  if (status.state === 'COMPLETE') return keepsEnded ? ['succeeded'] : [];
  if (['FAILED', 'REJECTED'].includes(status.state)) return keepsEnded ? ['failed'] : [];
  if (['SHUTDOWN', 'ORPHANED', 'REMOVE'].includes(status.state)) return [];
  const isReady =
    status.state === 'RUNNING' &&
    ['RUNNING', 'COMPLETE'].includes(desiredState) &&
    status.localRestarts?.isStarting !== true &&
    (status.containers ?? []).every((one) => one.readiness?.state !== 'UNHEALTHY' && !one.exitCode);
  return [isReady ? 'ready' : 'unready'];
}

/** `messages` gets the warnings and errors of each `apply`. */
export function tesseraPlatform(lab: Lab, messages: string[]): Platform {
  const { deadlineMs } = patience;
  return {
    async apply(namespace, input, waits) {
      // Kubernetes does not roll back either.
      const args = ['apply', '-q', '--keep-failed', '-n', namespace, '-f', '-'];
      const result = await lab.tryTsctl(waits ? args : [...args, '-d'], { input, deadlineMs });
      messages.push(result.stderr);
      if (result.code === -1) succeeded(args, result);
      return result.code === 0 || result.stderr.includes(`stack ${namespace} not deployed`);
    },
    async delete(namespace, input) {
      await lab.tsctl(['delete', '-q', '-n', namespace, '-f', '-'], { input, deadlineMs });
    },
    async scale(target, replicas, waits) {
      const args = ['service', 'scale', `${serviceOf(target)}=${replicas}`];
      await lab.tsctl(waits ? args : [...args, '-d'], { deadlineMs });
    },
    exec: (target, flags, argv) => lab.tryTsctl(['exec', ...flags, refOf(target), '--', ...argv]),
    logs: (target) => lab.tsctl(['service', 'logs', '--raw', '--timestamps', refOf(target)]),
    async pods(target) {
      const args = ['service', 'ps', '--format', 'json', serviceOf(target)];
      const result = await lab.tryTsctl(args);
      if (result.stderr.includes('not found')) return [];
      return (JSON.parse(succeeded(args, result)) as TaskView[])
        .filter(({ slot }) => target.index === undefined || slot === target.index + 1)
        .flatMap((task) => stateOf(target, task));
    },
  };
}
