/**
 * Control loops that create tasks for services and clean up after them. All are level-triggered: on
 * start they scan the store, afterwards they follow its events. They own the creation of tasks,
 * their desired state and restart delay, the update status of services, and the deletion of tasks,
 * services and replaced revisions of secrets and configs.
 */
export { ConstraintEnforcer } from './constraint-enforcer.ts';
export { Dependencies } from './dependencies.ts';
export { ReplacedFiles } from './replaced-files.ts';
export { ServiceOrchestrator } from './service-orchestrator.ts';
export { TaskReaper } from './task-reaper.ts';
export { assertTransition } from '../../base/tasks/task-transitions.ts';
export { CanaryWatcher } from './canary-watcher.ts';
