import { ExplainPlacementResponse } from '#proto';
import type { ExplainPlacementRequest } from '#proto';
import { explainService, explainTask } from '../../monitoring/insight/explain/index.ts';
import { ClusterSnapshot } from '../../base/objects/cluster-snapshot.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { findScope } from '../../base/objects/refs.ts';
import { explainAutoscaling } from '../../autoscaler/index.ts';

/** Explains why tasks are pending, or why they run where they do. Read-only. */
export function explainHandlers({
  store,
  clock,
  images,
  calculations,
}: ControlOptions): Pick<ControlHandlers, 'explainPlacement'> {
  return {
    async explainPlacement({ ref }: ExplainPlacementRequest, { signal }) {
      await store.readBarrier(signal);
      const image = store.readSnapshot();
      // Fail on an unknown name before reading the whole cluster.
      const { service, task } = findScope(image, ref);
      const snapshot = await ClusterSnapshot.of({ image, images }, clock, signal);
      if (task === undefined && service !== undefined) {
        const autoscaling = explainAutoscaling(service, calculations, clock.now());
        return { ...(await explainService(snapshot, service)), autoscaling };
      }
      if (task === undefined) return ExplainPlacementResponse.create();
      return ExplainPlacementResponse.create({
        serviceId: task.serviceId,
        serviceName: task.serviceName,
        explanations: [await explainTask(snapshot, task)],
      });
    },
  };
}
