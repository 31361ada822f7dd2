/** The update strategies of Deployments, StatefulSets and DaemonSets. */
import { UpdateConfig, UpdateOrder, writtenMountsOf } from '#proto';
import { limits } from '../../limits.ts';
import { millisecondsOf } from '../pod/scope.ts';
import type { ConvertedPod } from '../pod/task.ts';
import type { Field } from '../read/field.ts';

export type Share = { readonly count: number } | { readonly percent: number };

/** A number of pods, or a percentage of them. */
export function shareOf(field: Field): Share | undefined {
  const value = field.integerOrText();
  if (value === undefined || value === '') return undefined;
  if (typeof value === 'number') return { count: field.integer() ?? 0 };
  if (/^\d{1,4}%$/.test(value)) return { percent: Number.parseInt(value) };
  throw field.problem('expected a number, or a percentage such as 25%');
}

export const countOf = (share: Share, replicas: number, round = Math.ceil): number =>
  'count' in share ? share.count : round((share.percent * replicas) / 100);

type Pace = Pick<UpdateConfig, 'order' | 'parallelism' | 'partition'>;

/** `surge` and `unavailable`: how many pods more and fewer than wanted there may be. */
function paceOf({ task, hostPorts }: ConvertedPod, surge: number, unavailable: number): Pace {
  // A new task could not start beside the old one, or would write to the same data.
  const isExclusive =
    hostPorts.length + task.networks.length > 0 ||
    writtenMountsOf(task).some(({ isShared }) => !isShared) ||
    (unavailable > 0 && (task.placement?.antiAffinity?.required.length ?? 0) > 0);
  return surge > 0 && !isExclusive
    ? { order: UpdateOrder.START_FIRST, parallelism: surge }
    : { order: UpdateOrder.STOP_FIRST, parallelism: Math.max(1, unavailable) };
}

function deploymentPace(strategy: Field, pod: ConvertedPod, replicas: number): Pace {
  const rolling = strategy.get('rollingUpdate');
  if (strategy.get('type').choice(['RollingUpdate', 'Recreate']) === 'Recreate') {
    rolling.ignore();
    return { order: UpdateOrder.STOP_FIRST, parallelism: 0 };
  }
  const quarter = { percent: 25 };
  const surge = countOf(shareOf(rolling.get('maxSurge')) ?? quarter, replicas);
  const unavailable = shareOf(rolling.get('maxUnavailable')) ?? quarter;
  return paceOf(pod, surge, countOf(unavailable, replicas, Math.floor));
}

function setPace(kind: string, strategy: Field, pod: ConvertedPod, replicas: number): Pace {
  const [type, rolling] = [strategy.get('type'), strategy.get('rollingUpdate')];
  if (type.choice(['RollingUpdate', 'OnDelete']) === 'OnDelete')
    type.note(
      'OnDelete is not supported: a deployment that changes the pods replaces them one at a time',
    );
  const unavailable = countOf(shareOf(rolling.get('maxUnavailable')) ?? { count: 1 }, replicas);
  const surge = kind === 'DaemonSet' ? shareOf(rolling.get('maxSurge')) : undefined;
  const held = kind === 'StatefulSet' ? rolling.get('partition').integer() : undefined;
  return {
    ...paceOf(pod, countOf(surge ?? { count: 0 }, replicas), unavailable),
    partition: held ? Math.min(held, limits.replicasMax) : undefined,
  };
}

/** `replicas`: what percentages refer to. */
export function updateOf(
  kind: string,
  spec: Field,
  pod: ConvertedPod,
  replicas: number,
): UpdateConfig {
  const count = Math.max(1, replicas);
  const readyMs = millisecondsOf(spec.get('minReadySeconds')) ?? 0;
  const deadlineMs = millisecondsOf(spec.get('progressDeadlineSeconds'));
  return UpdateConfig.create({
    ...(kind === 'StatefulSet' || kind === 'DaemonSet'
      ? setPace(kind, spec.get('updateStrategy'), pod, count)
      : deploymentPace(spec.get('strategy'), pod, count)),
    delayMs: readyMs,
    monitorMs: Math.max(5_000, readyMs),
    // The highest number stands for no limit.
    startTimeoutMs: deadlineMs !== undefined && deadlineMs <= 86_400_000 ? deadlineMs : undefined,
  });
}
