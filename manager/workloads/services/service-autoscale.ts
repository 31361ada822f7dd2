/** The checks of autoscaling that need the state of the cluster. */
import { ClusterError } from '#lib';
import { MountKind, mountText } from '#proto';
import type { Mount, ServiceSpec } from '#proto';
import { autoscaledNote } from '#spec/service/syntax/autoscale';
import { invalid } from '#spec/validation';
import type { ReadTransaction } from '../../store/types.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { sharedVolumesIn, unsharedMountsOf } from '../../volumes/sole-writer.ts';
import { sharingAdvice } from './data-warnings.ts';

/** A mount that several replicas would write to at once, although it is not declared shared. */
export function contestedMountOf(tx: ReadTransaction, { task }: ServiceSpec): Mount | undefined {
  const isOnePerNode = task?.placement?.replicasMaxPerNode === 1;
  return unsharedMountsOf(task, sharedVolumesIn(tx)).find(
    ({ kind, source }) =>
      !/\.Task\.(?:Slot|Index)\b/.test(source) && (kind === MountKind.CLUSTER || !isOnePerNode),
  );
}

/** INVALID_SPEC if the autoscaler could start a second writer of the same data. */
export function requireOwnData(tx: ReadTransaction, spec: ServiceSpec): void {
  const mount = (spec.autoscale?.max ?? 0) > 1 ? contestedMountOf(tx, spec) : undefined;
  if (mount === undefined) return;
  throw invalid(
    'spec.autoscale',
    `--autoscale would let several replicas write to ${mountText(mount)} at once, which destroys most databases:` +
      ` use max=1, give each its own (type=cluster,source=NAME-{{.Task.Slot}}), or, ${sharingAdvice(mount)}`,
  );
}

/** FAILED_PRECONDITION if an update sets the replicas of a service that stays autoscaled, which would have no effect. */
export function requireNoFixedCount(before: ServiceSpec | undefined, spec: ServiceSpec): void {
  if (before?.autoscale === undefined || spec.autoscale === undefined) return;
  if (isSame(before.mode, spec.mode)) return;
  throw new ClusterError('FAILED_PRECONDITION', autoscaledNote(spec.name, spec.autoscale));
}
