import { areSameDigests } from '#manager/base/tasks/task-comparer';
import { Availability, NodeState, TaskState, UpdateState } from '#proto';
import type { Service, Task, TaskSpec } from '#proto';
import { stateOf } from './cluster-checker.ts';
import type { ClusterChecker } from './cluster-checker.ts';
import { historyLimit } from './cluster-host.ts';
import type { SimHost } from './cluster-host.ts';
import { wrongJob } from './cluster-jobs.ts';
import { wrongView } from './cluster-networks.ts';

/** Whether all these hosts are ready according to the managers. */
export function areReady(checker: ClusterChecker, hosts: readonly SimHost[]): boolean {
  return hosts.every(({ id }) => checker.nodes.get(id)?.status?.state === NodeState.READY);
}

/** The expected state after all faults have ended: EventuallyAsDesired. */
export class ClusterGoal {
  readonly #checker: ClusterChecker;
  /** Hosts that are not permanently lost. */
  readonly #hosts: readonly SimHost[];

  constructor(checker: ClusterChecker, hosts: readonly SimHost[]) {
    this.#checker = checker;
    this.#hosts = hosts;
  }

  /** The first difference from the desired state; undefined if there is none. */
  missing(): string | undefined {
    const { services, tasks } = this.#checker;
    if (!areReady(this.#checker, this.#hosts)) return 'a node is not ready';
    for (const service of services.values()) {
      const wrong = this.#wrongService(service);
      if (wrong !== undefined) return `service ${service.spec?.name}: ${wrong}`;
    }
    for (const task of tasks.values())
      if (!services.has(task.serviceId)) return `task ${task.id} has no service`;
    const wrong = this.#hosts.map((host) => this.#wrongHost(host)).find(Boolean);
    return wrong ?? this.#wrongNetworks();
  }

  /** The networks of every host match the leader's store. */
  #wrongNetworks(): string | undefined {
    const store = this.#hosts.find(({ manager }) => manager?.isLeader())?.manager?.store;
    if (store === undefined) return 'no leader';
    return this.#hosts
      .map(({ id, consumer }) => wrongView(store, id, consumer?.view))
      .find(Boolean);
  }

  /** Hosts that accept tasks. */
  get #open(): readonly SimHost[] {
    return this.#hosts.filter(
      ({ id }) => this.#checker.nodes.get(id)?.spec?.availability === Availability.ACTIVE,
    );
  }

  #wrongService(service: Service): string | undefined {
    if (service.isRemoving) return 'not removed yet';
    const isReplicated = service.spec?.mode?.kind === 'replicated';
    // A global service's update may wait for a lost node.
    if (isReplicated && service.updateStatus?.state === UpdateState.UPDATING)
      return 'it is being updated';
    const tasks = [...this.#checker.tasks.values()].filter(
      ({ serviceId }) => serviceId === service.id,
    );
    if (service.jobStatus !== undefined)
      return wrongJob(service, tasks, new Set(this.#open.map(({ id }) => id)));
    // Tasks of global services on a lost node remain and are not counted.
    const isThere = (task: Task): boolean => isReplicated || !this.#isLost(task.nodeId);
    const wanted = tasks
      .filter(({ desiredState }) => desiredState <= TaskState.RUNNING)
      .filter(isThere);
    const running = wanted.filter((task) => stateOf(task) === TaskState.RUNNING);
    const expected = this.#expectedCount(service);
    const isBlockedByBudget = this.#isDrainBlocked(service, tasks);
    const isEnough = running.length === wanted.length && running.length >= expected;
    if (
      !(isBlockedByBudget && isEnough) &&
      (running.length !== expected || wanted.length !== expected)
    )
      return `${running.length} of ${wanted.length} tasks are running, expected ${expected}`;
    const open = new Set(this.#open.map(({ id }) => id));
    const misplaced = running.find(({ nodeId }) => !open.has(nodeId));
    if (misplaced !== undefined && !isBlockedByBudget)
      return `task ${misplaced.id} is running on ${misplaced.nodeId}, which is not active`;
    const isPaused = service.updateStatus?.state === UpdateState.PAUSED;
    // Tasks that still wait for the drain of their node are not updated.
    const staying = running.filter(({ nodeId }) => open.has(nodeId));
    const old = staying.find(({ spec }) => contentOf(spec) !== contentOf(service.spec?.task));
    if (old !== undefined && !isPaused) return `${old.id} @${old.nodeId} has an old version`;
    const other = staying.find((task) => !areSameDigests(task.imageDigests, service.imageDigests));
    if (other !== undefined && !isPaused) return `${other.id} @${other.nodeId} has another digest`;
    const places = new Set(running.map((task) => placeOf(task, isReplicated)));
    if (places.size !== running.length) return 'two tasks in one slot';
    const ended = tasks.filter((task) => stateOf(task) >= TaskState.COMPLETE);
    for (const [place, past] of Map.groupBy(ended, (task) => placeOf(task, isReplicated)))
      if (past.length > historyLimit) return `${past.length} finished tasks in ${place}`;
    return undefined;
  }

  /**
   * Whether a global service has used up its disruption budget with a task on a lost node. Its tasks on drained nodes
   * then remain.
   */
  #isDrainBlocked({ spec }: Service, tasks: readonly Task[]): boolean {
    return (
      spec?.mode?.kind === 'global' &&
      spec.disruption !== undefined &&
      tasks.some(
        ({ nodeId, desiredState }) => this.#isLost(nodeId) && desiredState <= TaskState.RUNNING,
      )
    );
  }

  #isLost(nodeId: string): boolean {
    return !this.#hosts.some(({ id }) => id === nodeId);
  }

  #expectedCount({ spec }: Service): number {
    return spec?.mode?.kind === 'replicated' ? spec.mode.replicated.replicas : this.#open.length;
  }

  /** The host runs exactly its assigned tasks. */
  #wrongHost(host: SimHost): string | undefined {
    const expected = [...this.#checker.tasks.values()]
      .filter(({ nodeId }) => nodeId === host.id)
      .filter((task) => stateOf(task) === TaskState.RUNNING)
      .map(({ id }) => `${id}.main`)
      .toSorted();
    const states = host.runtime.peek();
    const there = states.map(({ id }) => id);
    if (there.join() !== expected.join())
      return `${host.id} has ${there.length} containers for ${expected.length} tasks`;
    if (states.some(({ phase }) => phase !== 'running'))
      return `${host.id}: a container is not running`;
    const attached = host.networks.peek().length;
    return attached === expected.length ? undefined : `${host.id} has ${attached} networks`;
  }
}

/** The fields that updates change here. A task that matches is kept, regardless of its version. */
function contentOf(spec: TaskSpec | undefined): string {
  const { image = '', secrets = [] } = spec?.containers[0] ?? {};
  return [image, ...secrets.map(({ source }) => source)].join();
}

function placeOf(task: Task, isReplicated: boolean): string {
  return isReplicated ? `slot ${task.slot}` : task.nodeId;
}
