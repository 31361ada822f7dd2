import { ClusterError } from '#lib';
import type { WorkReadRecentUsage, WorkReadUsage } from '#proto';
import type { UsageSampler } from '../usage/sampler.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

function samplerOf({ usage }: RequestContext): UsageSampler {
  if (usage !== undefined) return usage;
  throw new ClusterError('UNIMPLEMENTED', 'this node does not sample its usage');
}

export function readUsage(request: WorkReadUsage, context: RequestContext): Promise<void> {
  return sendUp(context, { kind: 'nodeUsage', nodeUsage: samplerOf(context).read(request) });
}

export function readRecentUsage(
  { taskIds }: WorkReadRecentUsage,
  context: RequestContext,
): Promise<void> {
  return sendUp(context, { kind: 'recentUsage', recentUsage: samplerOf(context).recent(taskIds) });
}
