import { Allocator } from './leader/allocator/index.ts';
import type { LeaderLoop, LoopDependencies } from './base/loops/leader-loops.ts';
import {
  ConstraintEnforcer,
  Dependencies,
  ReplacedFiles,
  ServiceOrchestrator,
  TaskReaper,
} from './leader/orchestrator/index.ts';
import { Rebalancer } from './leader/rebalancing/index.ts';
import { SchedulingLoop } from './leader/scheduling/index.ts';
import { StackLoop } from './workloads/stacks/index.ts';

/**
 * Factories of the loops that create tasks for services, allocate addresses, schedule and clean up, in
 * starting order.
 */
export function orchestrationLoops(
  dependencies: LoopDependencies,
): Readonly<Record<string, () => LeaderLoop>> {
  let createdCount = 0;
  const make = (name: string): LoopDependencies => ({
    ...dependencies,
    // A different sequence in every term, so that ids are not repeated.
    random: dependencies.random.fork(`${name} ${++createdCount}`),
    log: dependencies.log.child({ loop: name }),
  });
  return {
    orchestrator: () => new ServiceOrchestrator(make('orchestrator')),
    allocator: () => new Allocator(make('allocator')),
    scheduler: () => new SchedulingLoop(make('scheduler')),
    enforcer: () => new ConstraintEnforcer(make('enforcer')),
    rebalancer: () => new Rebalancer(make('rebalancer')),
    reaper: () => new TaskReaper(make('reaper')),
    replacedFiles: () => new ReplacedFiles(make('replaced files')),
    dependencies: () => new Dependencies(make('dependencies')),
    stacks: () => new StackLoop(make('stacks')),
  };
}
