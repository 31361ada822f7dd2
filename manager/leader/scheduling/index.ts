/**
 * Runs the scheduler on the store. Owns a task's node and its transition from PENDING to ASSIGNED.
 */
export { SchedulingLoop } from './scheduling-loop.ts';
