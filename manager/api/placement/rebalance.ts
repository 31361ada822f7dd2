import { PlannedMove, RebalanceResponse, RebalanceStatus } from '#proto';
import type { RebalanceRequest } from '#proto';
import { ClusterSnapshot } from '../../base/objects/cluster-snapshot.ts';
import { clusterOf } from '../../base/objects/refs.ts';
import { gainDescriptions, planMoves } from '../../leader/rebalancing/index.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

/** Plans task moves, and requests them from the leader's rebalancer. */
export function rebalanceHandlers({
  store,
  clock,
  log,
  images,
}: ControlOptions): Pick<ControlHandlers, 'rebalance'> {
  return {
    async rebalance({ isPlanOnly }: RebalanceRequest, { signal }) {
      await store.readBarrier(signal);
      const snapshot = await ClusterSnapshot.of(
        { image: store.readSnapshot(), images },
        clock,
        signal,
      );
      const { moves, isWhole } = planMoves(snapshot);
      const planned = moves.map(({ task, toNodeId, gain }) =>
        PlannedMove.create({
          taskId: task.id,
          taskName: snapshot.taskName(task),
          fromNodeId: task.nodeId,
          fromHostname: snapshot.nodeName(task.nodeId),
          toNodeId,
          toHostname: snapshot.nodeName(toNodeId),
          gain,
          reason: gainDescriptions[gain],
        }),
      );
      if (isPlanOnly) {
        const status = clusterOf(snapshot.image).rebalance;
        return RebalanceResponse.create({ moves: planned, isWhole, status });
      }
      const { value: status } = await store.update((tx) => {
        const cluster = clusterOf(tx);
        const current = cluster.rebalance;
        // A running rebalance is not restarted.
        if (current !== undefined && current.requestedAtMs > 0 && current.finishedAtMs === 0)
          return current;
        const rebalance = RebalanceStatus.create({ requestedAtMs: clock.now() });
        tx.update('cluster', { ...cluster, rebalance });
        return rebalance;
      });
      log.info('rebalance requested', { moves: moves.length });
      return RebalanceResponse.create({ moves: planned, isWhole, status });
    },
  };
}
