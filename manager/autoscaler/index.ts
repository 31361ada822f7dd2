/**
 * Chooses the number of replicas of autoscaled services, from the use of their tasks, the requests to their routes, and
 * schedules. Owns `service.autoscale_status`, apart from what a change of the spec does to it (objects/live-count.ts).
 * Samples and proposals stay in the leader's memory.
 */
export { Autoscaler } from './autoscaler.ts';
export { explainAutoscaling } from './calculations.ts';
export type { Calculations } from './calculations.ts';
