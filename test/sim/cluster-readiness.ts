/** Decides which tasks are ready, so that every route to a task can be checked against its readiness. */
import type { Ms, Random } from '#lib';
import { Availability, HealthCheck, TaskState } from '#proto';
import type { Node, Task } from '#proto';
import type { VirtualClock } from '#test/_support/virtual-clock';
import type { SimHost } from './cluster-host.ts';
import { check } from './sim-failure.ts';

const command = 'sim-ready';
const settleMs: Ms = 20_000;

/** The readiness check of half of the services. */
export const someReadiness = (random: Random): HealthCheck | undefined =>
  random.below(2) === 0
    ? undefined
    : HealthCheck.create({
        test: { kind: 'command', command: { args: [command], isShell: false } },
        intervalMs: 500,
        retries: 2,
      });

interface ClusterState {
  readonly tasks: ReadonlyMap<string, Task>;
  readonly nodes: ReadonlyMap<string, Node>;
}

export class ReadinessTruth {
  readonly #random: Random;
  /** Tasks with a readiness check that has passed at least once, and those without success so far. */
  readonly #ready = new Set<string>();
  readonly #unready = new Set<string>();
  /** All checks of this task fail. */
  #failing: string | undefined;
  /** How many of ten checks fail. */
  failuresInTen = 4;

  constructor(random: Random) {
    this.#random = random;
  }

  observe({ runtime }: SimHost): void {
    const { behaviourOf } = runtime;
    runtime.behaviourOf = (plan) => {
      if ('tessera.readiness.0' in plan.labels && !this.#ready.has(plan.taskId))
        this.#unready.add(plan.taskId);
      return behaviourOf(plan);
    };
    runtime.execOf = (id, args) => {
      const [taskId = ''] = id.split('.');
      if (args.at(-1) !== command) return {};
      const fails = this.#failing === taskId || this.#random.below(10) < this.failuresInTen;
      if (fails) return { exitCode: 1, output: 'not yet' };
      this.#unready.delete(taskId);
      this.#ready.add(taskId);
      return {};
    };
  }

  /** No host has routes, or open ports, to a task that has not been ready yet. */
  checkRoutes(hosts: readonly SimHost[]): void {
    for (const host of hosts)
      for (const taskId of routedBy(host))
        check(
          !this.#unready.has(taskId),
          () => `${host.id} routes to task ${taskId}, which has not been ready yet`,
        );
  }

  /** Without other faults, a task that is no longer ready loses its routes on all hosts, keeps running, and gets them back. */
  async withdrawOne(
    clock: VirtualClock,
    hosts: readonly SimHost[],
    { tasks, nodes }: ClusterState,
  ): Promise<void> {
    // A drained node may keep tasks because of their disruption budget. Unready tasks use no budget and are evicted.
    const isStaying = (id: string): boolean =>
      nodes.get(tasks.get(id)?.nodeId ?? '')?.spec?.availability !== Availability.DRAIN;
    const isRouted = (id: string): boolean => hosts.some((host) => routedBy(host).has(id));
    const taskId = [...this.#ready].find((id) => isRouted(id) && isStaying(id));
    if (taskId === undefined) return;
    this.#failing = taskId;
    await clock.until(() => !isRouted(taskId), settleMs, `no routes to task ${taskId}`);
    const state = tasks.get(taskId)?.status?.state;
    check(state === TaskState.RUNNING, () => `task ${taskId} was stopped when it was not ready`);
    this.#failing = undefined;
    await clock.until(() => isRouted(taskId), settleMs, `routes to task ${taskId}`);
  }
}

/** Tasks that get connections through this host. */
function routedBy({ consumer, networks }: SimHost): ReadonlySet<string> {
  const endpoints = [...(consumer?.view?.endpoints.values() ?? [])];
  return new Set([
    ...endpoints.filter(({ isServing }) => isServing).map(({ taskId }) => taskId),
    ...networks.peek().flatMap(({ taskId, arePortsOpen }) => (arePortsOpen ? [taskId] : [])),
  ]);
}
