/**
 * The leader's view of resource usage. Nodes keep their own samples (`agent/usage`); the leader asks them when a client or
 * the autoscaler needs some, and keeps nothing.
 */
export { usageHistory } from './history.ts';
export { recentUsage } from './recent-usage.ts';
export type { TaskUsage } from './recent-usage.ts';
