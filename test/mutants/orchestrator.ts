/** Mutants of the orchestrator. */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

export const orchestratorMutants: readonly Mutant[] = [
  {
    name: 'no-back-off-for-rejected-tasks',
    breaks: 'rejected tasks are replaced with increasing delays',
    edits: [
      {
        file: 'manager/leader/orchestrator/plan-slot.ts',
        find: 'return last.specVersion === service.specVersion ? delayedUntilMs(last, nowMs) : 0;',
        replace: 'return last.specVersion < 0 ? service.specVersion : 0;',
      },
    ],
    suite: ava('test/bugs/rejected-tasks-back-off.ts'),
  },
  {
    name: 'lost-task-replaced-too-early',
    breaks: 'a slot with --at-most-one gets its next task when the lease of the last one has ended',
    edits: [
      {
        file: 'manager/leader/orchestrator/plan-slot.ts',
        find: 'if (spec?.isAtMostOne !== true) return 0;',
        replace: 'if (spec?.isAtMostOne !== true || context.nowMs > 0) return 0;',
      },
    ],
    suite: ava('test/manager/leader/orchestrator/slots.ts'),
  },
  {
    name: 'drain-ignores-budgets',
    breaks: 'a drain respects the disruption budget of a service',
    edits: [
      {
        file: 'manager/leader/orchestrator/plan-slot.ts',
        find: 'if (context.budgets.allows(task))',
        replace: 'if (context.nowMs > 0)',
      },
    ],
    suite: ava('test/manager/leader/orchestrator/drain.ts'),
  },
  {
    name: 'stopping-global-task-not-counted',
    breaks:
      'a global service leaves nodes that are drained together only within its disruption budget',
    edits: [
      {
        file: 'manager/base/tasks/disruption-budgets.ts',
        find: 'if (isOnNode(task) && !isLost(nodeOf(task.nodeId))) wanted.add(key);',
        replace: 'if (isOnNode(task) && isWanted(task)) wanted.add(key);',
      },
    ],
    suite: ava('test/manager/leader/orchestrator/drain.ts'),
  },
  {
    name: 'toleration-of-lost-nodes-ignored',
    breaks: 'a task stays on a lost node as long as it tolerates the taint',
    edits: [
      {
        file: 'manager/leader/orchestrator/plan-slot.ts',
        find: 'const atMs = Math.max(context.replaceAtMs(node), staysUntilMs, isOverAtMs);',
        replace: 'const atMs = Math.min(context.replaceAtMs(node), staysUntilMs);',
      },
    ],
    suite: ava('test/manager/leader/orchestrator/lost-nodes.ts'),
  },
  {
    name: 'time-limit-of-a-plan-ignored',
    breaks: 'no plan blocks the event loop for longer than a slice, even during garbage collection',
    edits: [
      {
        file: 'manager/leader/orchestrator/open-slots.ts',
        find: 'if (steps.length > 0 && steps.length % openedPerCheck === 0 && isLate()) break;',
        replace: 'if (steps.length > slotsMax && isLate()) break;',
      },
    ],
    suite: ava('test/manager/leader/orchestrator/room.ts'),
  },
];
