/**
 * Explains scheduling: why tasks are pending, or run where they do. Runs the scheduler's own code on a snapshot of
 * the store and writes nothing. Owns no field of any object.
 */
export { explainService } from './explain-service.ts';
export { explainTask } from './explain-task.ts';
export { hintMessage } from './node-verdicts.ts';
