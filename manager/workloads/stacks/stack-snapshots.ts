/** The snapshots that a stack's volumes get before each revision, and the rollback that returns to them. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { NodeState, StackRunState, StackState, VolumeOperationKind, hasSnapshots } from '#proto';
import type { Stack, Volume } from '#proto';
import { isInStack } from '#spec/stack-label';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { nameOf } from '../../volumes/data-requests.ts';
import { servicesMounting } from '../../volumes/service-volumes.ts';
import { replacedSnapshotOf } from '../../volumes/run-operation.ts';
import { beginRestore } from '../../volumes/snapshot-requests.ts';
import { canTakeSnapshot } from '../../volumes/volume-groups.ts';
import { findStackRevision, stackRevisions } from './stack-revisions.ts';
import { isStackStopped, stopServices, withRunState } from './stop-stack.ts';

export const volumesOfStack = (tx: ReadTransaction, stack: string): readonly Volume[] =>
  [...tx.list('volume')].filter(({ isRemoving, spec }) => !isRemoving && isInStack(spec, stack));

export interface SnapshotTargets {
  readonly volumes: readonly Volume[];
  readonly warnings: readonly string[];
}

/** A volume that cannot be reached does not hold up the deployment, which may be what brings its service back. */
export function snapshotTargets(tx: ReadTransaction, stack: string): SnapshotTargets {
  const wanted = volumesOfStack(tx, stack).filter(
    (one) =>
      hasSnapshots(one) && !one.isFresh && one.spec?.storage?.skipsDeploymentSnapshots !== true,
  );
  const whyNot = ({ nodeId }: Volume): string =>
    tx.get('node', nodeId)?.status?.state === NodeState.READY
      ? 'its data is missing or is being replaced'
      : 'its node is not ready';
  return {
    volumes: wanted.filter((one) => canTakeSnapshot(tx, one)),
    warnings: wanted
      .filter((one) => !canTakeSnapshot(tx, one) && one.nodeId !== '')
      .map(
        (one) => `volume ${nameOf(one)} gets no snapshot to roll back to, because ${whyNot(one)}`,
      ),
  };
}

export interface TakenSnapshot {
  readonly snapshot: string;
  readonly volumes: readonly Volume[];
}

/** In the transaction that has written the stack's next revision. `earlier`: the revision that it had before. */
export function recordSnapshot(
  tx: WriteTransaction,
  name: string,
  earlier: number,
  taken: TakenSnapshot | undefined,
): void {
  const stack = tx.byName('stack', name);
  if (stack === undefined || stack.revision === earlier || taken === undefined) return;
  const snapshotVolumeIds = taken.volumes.map(({ id }) => id);
  const revision = findStackRevision(tx, stack, stack.revision);
  tx.update('stackRevision', { ...revision, snapshot: taken.snapshot, snapshotVolumeIds });
}

/** After a failed deployment the code is back already, and "undo" means the data too, not the deployment before. */
export function revisionForData(tx: ReadTransaction, stack: Stack, toRevision: number): number {
  const { state, failedRevision = 0 } = stack.status ?? {};
  const isUndone = state === StackState.ROLLED_BACK || state === StackState.ROLLING_BACK;
  if (toRevision !== 0 || !isUndone || failedRevision === 0) return toRevision;
  return findStackRevision(tx, stack, stack.revision).restoredRevision;
}

/** The snapshot from the end of a revision, and what it leaves out. FAILED_PRECONDITION if there is none. */
export function snapshotAfter(
  tx: ReadTransaction,
  { id, name }: Stack,
  number: number,
): TakenSnapshot & { readonly warnings: readonly string[] } {
  const next = stackRevisions(tx, id).find((one) => one.number === number + 1);
  const own = volumesOfStack(tx, name);
  const volumes = own.filter((one) => next?.snapshotVolumeIds.includes(one.id));
  if (next === undefined || volumes.length === 0)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `no volume of stack ${name} has a snapshot from the end of revision ${number}: only volumes with a size and btrfs get one; roll back without --with-data, or restore a backup`,
    );
  const isMounted = (volume: Volume): boolean =>
    servicesMounting(tx, volume).some((service) =>
      isInStack(tx.serviceByName(service)?.spec, name),
    );
  const why = (one: Volume): string =>
    own.includes(one) ? 'it has no snapshot from that time' : 'it does not belong to the stack';
  const warnings = [...tx.list('volume')]
    .filter((one) => !one.isRemoving && !volumes.includes(one) && isMounted(one))
    .map((one) => `volume ${nameOf(one)} keeps its present data, because ${why(one)}`);
  return { snapshot: next.snapshot, volumes, warnings };
}

/**
 * In the transaction of the rollback. All services stop at once, so that no task of the newer code sees the older data; it
 * might migrate it again. They start when the volumes are restored.
 */
export function restoreStackData(
  tx: WriteTransaction,
  { name, revision }: Stack,
  { snapshot, volumes }: TakenSnapshot,
  restore: { readonly id: string; readonly startedAtMs: Ms },
): void {
  beginRestore(tx, volumes, { ...restore, snapshot, stack: name });
  recordSnapshot(tx, name, revision, { snapshot: replacedSnapshotOf(restore), volumes });
  stopServices(tx, name);
  const stack = tx.byName('stack', name);
  if (stack !== undefined && !isStackStopped(stack))
    tx.update('stack', withRunState(stack, StackRunState.RESTARTING, restore.startedAtMs));
}

/** FAILED_PRECONDITION while a rollback restores the stack's data. */
export function requireNoRestore(tx: ReadTransaction, stack: string): void {
  const copy = volumesOfStack(tx, stack).find(
    ({ operation }) =>
      operation?.stack === stack && operation.kind !== VolumeOperationKind.RESTORE_SNAPSHOT,
  );
  if (copy !== undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `volume ${nameOf(copy)} is still being cloned: try again when that is done, or give up with 'tsctl stack rm --volumes ${stack}'`,
    );
  const volume = volumesOfStack(tx, stack).find(
    ({ operation }) =>
      operation?.kind === VolumeOperationKind.RESTORE_SNAPSHOT &&
      operation.stack === stack &&
      operation.error === '',
  );
  const node = tx.get('node', volume?.nodeId ?? '');
  if (volume !== undefined && node?.status?.state === NodeState.READY)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `volume ${nameOf(volume)} is being restored by a rollback: try again when that is done`,
    );
}
