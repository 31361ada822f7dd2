/** `--max-concurrent` as users see it: tasks that have not stopped yet count too, unless their node was lost. */
import { assert } from '#lib';
import type { StoreEvent } from '#manager';
import { JobRunState, NodeState, TaskState } from '#proto';
import type { Service, Task } from '#proto';
import { limitOf, serviceAt } from '#test/sim/cluster-jobs';

interface State {
  readonly services: ReadonlyMap<string, Service>;
  readonly tasks: ReadonlyMap<string, Task>;
}

export class JobConcurrencyChecker {
  /** Tasks whose node has been DOWN at some point. */
  readonly #lost = new Set<string>();

  /** Call after each commit, with the resulting state. */
  check(state: State, events: readonly StoreEvent[]): void {
    for (const { table, object } of events)
      if (table === 'node' && object.status?.state === NodeState.DOWN)
        for (const task of state.tasks.values())
          if (task.nodeId === object.id) this.#lost.add(task.id);
    for (const [at, { table, kind, object }] of events.entries())
      if (table === 'task' && kind === 'create' && object.jobRun > 0)
        this.#checkNew(state, object, serviceAt(state, events.slice(at), object.serviceId));
  }

  #checkNew({ tasks }: State, task: Task, service: Service | undefined): void {
    const runs = service?.jobStatus?.runs ?? [];
    // Each run in progress has its own limit; tasks of finished runs count until they have stopped.
    const others = new Set(
      runs
        .filter(({ number, state }) => state === JobRunState.RUNNING && number !== task.jobRun)
        .map(({ number }) => number),
    );
    const running = [...tasks.values()].filter(
      (one) =>
        one.serviceId === task.serviceId && !others.has(one.jobRun) && this.#mayRun(one, task),
    ).length;
    const atOnce = limitOf(service);
    assert(
      running <= atOnce,
      `${task.serviceName}: ${running} of at most ${atOnce} tasks have not stopped`,
    );
  }

  #mayRun(one: Task, made: Task): boolean {
    const state = one.status?.state ?? TaskState.NEW;
    const isWanted = one.desiredState <= TaskState.COMPLETE;
    if (one.id === made.id || (isWanted && one.jobRun === made.jobRun))
      return state < TaskState.COMPLETE;
    return state >= TaskState.ASSIGNED && state < TaskState.COMPLETE && !this.#lost.has(one.id);
  }
}
