import type { Ms, Pacer, Random } from '#lib';
import { Meter } from '#scheduler';
import type { ClusterView, ScoringConfig } from '#scheduler';
import type { Task } from '#proto';
import { attempt } from '../../../leader/scheduling/attempt.ts';
import type { Attempt, AttemptContext } from '../../../leader/scheduling/attempt.ts';
import { Nominations } from '../../../leader/scheduling/nominations.ts';
import { TaskQueue } from '../../../leader/scheduling/task-queue.ts';
import { DisruptionBudgets } from '../../../base/tasks/disruption-budgets.ts';
import type { BudgetState } from '../../../base/tasks/disruption-budgets.ts';

/** Scheduler work per turn of the event loop, in its own units. */
const sliceUnits = 20_000;
/** Maximum preemption attempts per pass, as in the real scheduler. */
const preemptionsPerPass = 100;

export interface SimulatedSchedulerOptions {
  readonly view: ClusterView;
  readonly scoring: ScoringConfig;
  readonly random: Random;
  readonly state: BudgetState & { tasksOfNode(nodeId: string): Iterable<Task> };
}

/** Decides as the leader's scheduler does, in passes over all pending tasks. */
export class SimulatedScheduler {
  readonly nominations: Nominations;
  /** Why tasks were unschedulable in the last pass, by id. */
  readonly reasons = new Map<string, string>();
  readonly #options: SimulatedSchedulerOptions;

  constructor(options: SimulatedSchedulerOptions) {
    this.#options = options;
    this.nominations = new Nominations(options.view);
  }

  /** Tries each group once, highest priority first. Updates the view; the caller applies the results elsewhere. */
  async pass(
    pending: readonly Task[],
    nowMs: Ms,
    pacer: Pacer,
    signal?: AbortSignal,
  ): Promise<readonly Attempt[]> {
    const queue = new TaskQueue();
    for (const task of pending) queue.put(task);
    const context = this.#context(nowMs);
    const results: Attempt[] = [];
    this.reasons.clear();
    for (let group = queue.next(); group !== undefined; group = queue.next()) {
      const steps = attempt(context, [...group.tasks.values()]);
      let step = steps.next();
      while (step.done !== true) {
        await pacer.yield(signal);
        step = steps.next();
      }
      const { placed, refused, filters } = step.value;
      for (const { task, explanation } of refused) this.reasons.set(task.id, explanation);
      results.push(step.value);
      const placedIds = placed.map(({ task }) => task.id);
      // Unfinished groups continue in the next pass.
      queue.endTry(
        group.key,
        { placed: placedIds, refusedBy: filters ?? new Set(), isUnfinished: false },
        nowMs,
      );
    }
    this.nominations.holdFrom(-Infinity);
    return results;
  }

  #context(nowMs: Ms): AttemptContext {
    const { view, scoring, random, state } = this.#options;
    const budgets = new DisruptionBudgets(state);
    return {
      view,
      nominations: this.nominations,
      scoring,
      nowMs,
      meter: new Meter(sliceUnits),
      tasksOfNode: (nodeId) => state.tasksOfNode(nodeId),
      budgets: () => budgets,
      mayPreempt: true,
      chosenVictims: new Set(),
      offset: (nodeCount) => random.below(Math.max(1, nodeCount)),
      preemptionsLeft: preemptionsPerPass,
    };
  }
}
