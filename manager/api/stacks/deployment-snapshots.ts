/** Has the nodes take and check the snapshots of a stack's volumes, before a deployment or a rollback changes anything. */
import { ClusterError, messageOf } from '#lib';
import { deploymentSnapshotsKept, parseSnapshotId, timedSnapshotId } from '#proto';
import type { Volume } from '#proto';
import { untilConnected } from '../../base/agent-requests/index.ts';
import { snapshotTargets } from '../../workloads/stacks/stack-snapshots.ts';
import type { TakenSnapshot } from '../../workloads/stacks/stack-snapshots.ts';
import type { WriteTransaction } from '../../store/types.ts';
import { nameOf, refused } from '../../volumes/data-requests.ts';
import { NodeTransfers } from '../../volumes/index.ts';
import { listSnapshots, takeSnapshots } from '../../volumes/node-requests.ts';
import { requireSnapshots } from '../../volumes/snapshot-requests.ts';
import type { ControlOptions } from '../options.ts';

async function reach(options: ControlOptions, volume: Volume): Promise<NodeTransfers> {
  const { store, work, clock } = options;
  await untilConnected(work, clock, [store.view((tx) => requireSnapshots(tx, volume))]);
  return new NodeTransfers(work, clock);
}

/** Takes none unless `write` would succeed and create a revision. The volumes of one node are taken at one moment. */
export async function snapshotBefore(
  options: ControlOptions,
  stack: string,
  write: (tx: WriteTransaction) => unknown,
  signal: AbortSignal,
): Promise<{ readonly taken?: TakenSnapshot; readonly warnings: readonly string[] }> {
  const { store, clock } = options;
  const { volumes, warnings } = store.view((tx) => snapshotTargets(tx, stack));
  if (volumes.length + warnings.length === 0) return { warnings };
  const earlier = store.view((tx) => tx.byName('stack', stack)?.revision ?? 0);
  const { value: revision } = await store.fork().update((tx) => {
    write(tx);
    return tx.byName('stack', stack)?.revision ?? 0;
  });
  if (revision === earlier) return { warnings: [] };
  if (options.isDryRun === true || volumes.length === 0) return { warnings };
  const snapshot = timedSnapshotId(clock.now(), 'deployment', `before-revision-${revision}`);
  const take = async (here: readonly Volume[]): Promise<void> => {
    const names = here.map(nameOf);
    try {
      for (const volume of here.slice(0, 1)) {
        const request = { snapshot, keep: deploymentSnapshotsKept };
        await takeSnapshots(await reach(options, volume), here, request, signal);
      }
    } catch (cause) {
      const isPassing =
        cause instanceof ClusterError && ['UNAVAILABLE', 'NOT_LEADER'].includes(cause.code);
      if (isPassing) throw cause;
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `nothing was changed, because no snapshot of volume ${names.join(', ')} could be taken: ${messageOf(cause)}; to go on without, run 'tsctl volume update --no-deployment-snapshots ${names[0]}'`,
        { cause },
      );
    }
  };
  await Promise.all([...Map.groupBy(volumes, ({ nodeId }) => nodeId).values()].map(take));
  return { taken: { snapshot, volumes }, warnings };
}

/** FAILED_PRECONDITION unless all volumes still have the snapshot. */
export async function requireKept(
  options: ControlOptions,
  { snapshot, volumes }: TakenSnapshot,
  signal: AbortSignal,
): Promise<void> {
  for (const volume of volumes) {
    options.confinement?.requireRestore(volume, undefined, volume.nodeId);
    const kept = await listSnapshots(await reach(options, volume), volume, signal);
    if (!kept.some(({ id }) => id === snapshot))
      throw refused(
        `nothing was changed, because volume ${nameOf(volume)} no longer has snapshot ${parseSnapshotId(snapshot)?.name}: see 'tsctl volume snapshot ls ${nameOf(volume)}'`,
      );
  }
}
