/** How the containers of a pod are restarted inside its task. */
import { RestartCondition, RestartPolicy } from '#proto';
import { hookLabel } from '../../namespace.ts';
import type { PodScope } from './scope.ts';

/** Kubernetes' back-off. With a shorter one, a job that waits for its database would use up its attempts too soon. */
const jobDelays = { delayMs: 10_000, delayMaxMs: 300_000 };

export function containerRestartOf({ pod, object }: PodScope): RestartPolicy {
  const isJob = object.kind === 'Job' || object.kind === 'CronJob';
  const mustEnd = isJob || (object.kind === 'Pod' && hookLabel in object.annotations);
  const policy = pod.get('restartPolicy').text() ?? (isJob ? 'Never' : 'Always');
  const { NONE, ON_FAILURE, ANY } = RestartCondition;
  const restarted = policy === 'Always' && !mustEnd ? ANY : ON_FAILURE;
  const condition = policy === 'Never' ? NONE : restarted;
  return RestartPolicy.create({ condition, ...(mustEnd ? jobDelays : {}) });
}
