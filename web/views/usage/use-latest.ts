import { ControlService } from '#proto';
import { call, live, useQuery } from '../../api/index.ts';
import { latestUse } from '../../model/usage.ts';
import type { Use } from '../../model/usage.ts';

/** The nodes take a sample this often. */
export const samplePeriodMs = 10_000;
/** The limit of GetUsageHistory. */
const nodesMax = 1000;

/** What every node uses now. Undefined until it is known, and in a cluster with too many nodes to ask. */
export function useLatest(): Use | undefined {
  const isPossible = live.nodes.value.size <= nodesMax;
  const read = async (signal: AbortSignal): Promise<Use | undefined> =>
    isPossible
      ? latestUse(await call(ControlService.getUsageHistory, { isAllNodes: true }, { signal }))
      : undefined;
  return useQuery(read, [isPossible], { everyMs: samplePeriodMs }).data;
}
