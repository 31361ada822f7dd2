/** Mutants of preemption, disruption budgets, the queue and the slices of a pass. */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

const preemption = ava('test/manager/leader/scheduling/preemption.ts');

export const schedulingMutants: readonly Mutant[] = [
  {
    name: 'equal-priority-preempted',
    breaks: 'a task of equal priority is never preempted',
    edits: [
      {
        file: 'scheduler/preemption/victims.ts',
        find: 'priorityOf(task) < priority)',
        replace: 'priorityOf(task) <= priority)',
      },
    ],
    suite: preemption,
  },
  {
    name: 'budgets-not-rechecked',
    breaks: 'disruption budgets are rechecked in the transaction',
    edits: [
      {
        file: 'manager/leader/scheduling/scheduling-writes.ts',
        find: 'if (violations > violationCount) return;',
        replace: 'if (violations < 0) return;',
      },
    ],
    suite: preemption,
  },
  {
    name: 'nominations-block-higher-priorities',
    breaks: 'resources freed by preemption are available to more important tasks',
    edits: [
      {
        file: 'manager/leader/scheduling/nominations.ts',
        find: 'if (priorityOf(nomination.task) >= priority) this.#hold(nomination);',
        replace: 'if (priorityOf(nomination.task) > -Infinity) this.#hold(nomination);',
      },
    ],
    suite: preemption,
  },
  {
    name: 'preempts-before-all-nodes-reported',
    breaks: 'a new leader preempts no tasks before all nodes have reported',
    edits: [
      {
        file: 'manager/leader/scheduling/scheduling-loop.ts',
        find: 'mayPreempt: this.#state.areAllNodesKnown,',
        replace: 'mayPreempt: true,',
      },
    ],
    suite: preemption,
  },
  {
    name: 'woken-groups-wait-for-the-flush',
    breaks: 'a group woken during its back-off is retried when the back-off ends',
    edits: [
      {
        file: 'manager/leader/scheduling/task-queue.ts',
        find: "this.#backoffs.set(group.key, state === 'backoff' ? atMs : Infinity);",
        replace: "this.#backoffs.set(group.key, state === 'trying' ? atMs : Infinity);",
      },
    ],
    suite: ava('test/manager/leader/scheduling/task-queue.ts'),
  },
  {
    name: 'bound-tasks-limited-to-one-attempt',
    breaks: 'all tasks bound to nodes are tried, however many there are',
    edits: [
      {
        file: 'manager/leader/scheduling/scheduling-loop.ts',
        find: 'while (isBound && refusedBy !== undefined && triedCount < all.length);',
        replace: 'while (isBound && refusedBy === undefined && triedCount < all.length);',
      },
    ],
    suite: ava('test/manager/leader/scheduling/large-groups.ts'),
  },
  {
    name: 'unneeded-victims-not-restored',
    breaks: 'no more tasks are preempted than necessary',
    edits: [
      {
        file: 'scheduler/preemption/victims.ts',
        find: 'restore: ({ id }) => add(id, 1),',
        replace: 'restore: ({ id }) => add(id, -1),',
      },
    ],
    suite: ava('test/scheduler/preemption.ts'),
  },
  {
    name: 'every-event-extends-the-delay',
    breaks: 'a single task is placed quickly despite other events',
    edits: [
      {
        file: 'manager/leader/scheduling/scheduling-loop.ts',
        find: 'else if (this.#state.isDue) this.#debounce.nudge();',
        replace: 'else if (this.#state.isDue) this.#debounce.touch();',
      },
    ],
    suite: ava('test/manager/leader/scheduling/latency.ts'),
  },
  {
    name: 'simulation-without-preemption',
    breaks: 'a simulation preempts tasks as the leader would',
    edits: [
      {
        file: 'manager/monitoring/insight/simulate/simulated-scheduler.ts',
        find: 'mayPreempt: true,',
        replace: 'mayPreempt: false,',
      },
    ],
    suite: ava('test/manager/api/simulate.ts'),
  },
  {
    name: 'why-ignores-images',
    breaks: 'the scores shown by why are those of the scheduler',
    edits: [
      {
        file: 'manager/base/objects/cluster-snapshot.ts',
        find: 'this.view = new ClusterView(state.images);',
        replace: 'this.view = new ClusterView();',
      },
    ],
    suite: ava('test/manager/api/why.ts'),
  },
  {
    name: 'large-group-placed-in-one-turn',
    breaks: 'no decision blocks the event loop for longer than a slice',
    edits: [
      {
        file: 'scheduler/scoring/scored-order.ts',
        find: 'if (meter.isDue(1 + buckets.length)) yield pause;',
        replace: 'if (buckets.length < 0) yield pause;',
      },
    ],
    suite: ava('test/scheduler/slices.ts'),
  },
  {
    name: 'time-limit-of-a-pass-ignored',
    breaks:
      'no decision blocks the event loop for longer than a slice, even during garbage collection',
    edits: [
      {
        file: 'manager/leader/scheduling/scheduling-loop.ts',
        find: 'meter: new Meter(unitsPerSlice, () => this.#pacer.isLate()),',
        replace: 'meter: new Meter(unitsPerSlice),',
      },
    ],
    suite: ava('test/manager/leader/scheduling/slices.ts'),
  },
];
