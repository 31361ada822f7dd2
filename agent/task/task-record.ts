/** What the agent knows about one task: `TaskView` to read, `TaskRecord` for its controller to write. */
import type { HealthStatus, Task, TaskSpec, TaskStatus } from '#proto';
import { isStandalone } from '#proto';
import { MountKind, TaskState, TaskStatus as TaskStatusMessage } from '#proto';
import type { HostFiles, TaskFiles } from '../host/host-files.ts';
import type { NetworkAttachment } from '../runtime/network-port.ts';
import type { ContainerState, ImageConfig } from '../runtime/port.ts';
import { startAttemptOf } from './container-labels.ts';
import { heldBy } from './generic-resources.ts';
import type { HeldResources } from './generic-resources.ts';
import type { ClosedRoute } from './route-ports.ts';
import type { TaskHost } from './task-host.ts';
import { containersOf, isFinal } from './task-spec.ts';

/** The state of the task's published and routed ports inside its network namespace. Times are monotonic. */
export interface PortCheck {
  readonly reason: 'start' | 'stop';
  readonly firstAtMs: number;
  readonly atMs: number;
  /** Ports on which nothing listens, e.g. `80/tcp`. */
  readonly closed: readonly string[];
  /** Connections that are established but not accepted yet. */
  readonly waiting: number;
  readonly closedRoute?: ClosedRoute | undefined;
}

/** How far the stop of containers has come, by container name. Times are monotonic. */
export interface StopProgress {
  /** When each container got its stop signal. */
  readonly signalledAtMs: ReadonlyMap<string, number>;
  /** When each container last got SIGKILL. */
  readonly killedAtMs: ReadonlyMap<string, number>;
  /** How long the `pre_stop` commands of each container took; undefined if none were run. */
  readonly preStopMs: ReadonlyMap<string, number> | undefined;
}

/** Everything that `nextStep` bases its decision on. Its `StopProgress` is that of the whole task. */
export interface TaskView extends StopProgress {
  readonly task: Task;
  /** With the spec as it applies on this node: templates are expanded before its images are looked up. */
  readonly resolvedTask: Task;
  /** The managers removed the task: it is cleaned up, then the view itself is removed. */
  readonly isDropped: boolean;
  /** The latest status; its state only goes up, unless the node restarts the task. */
  readonly status: TaskStatus;
  /** `status` is on this host's disk. */
  readonly isStatusSaved: boolean;
  /** By image reference as in the spec. */
  readonly images: ReadonlyMap<string, ImageConfig>;
  /** Named resources allocated to the task; undefined before its first container. */
  readonly held: HeldResources | undefined;
  readonly files: TaskFiles | undefined;
  /** Host paths of the volumes by `container/target`. */
  readonly volumes: ReadonlyMap<string, string>;
  /** The host may have mounted storage or subpaths for the task, maybe before the agent was restarted. */
  readonly mayHaveMounts: boolean;
  /** The host may have scratch volumes of the task, and will not start it again. */
  readonly hasUnneededScratch: boolean;
  readonly network: NetworkAttachment | undefined;
  /** What the runtime has, by container name. */
  readonly containers: ReadonlyMap<string, ContainerState>;
  /** For running containers with a health check, by name. */
  readonly health: ReadonlyMap<string, HealthStatus>;
  /** For running containers with a readiness check, by name. */
  readonly readiness: ReadonlyMap<string, HealthStatus>;
  /** When one of them became unhealthy, monotonic; 0 = before the agent started, or never. */
  readonly unhealthyAtMs: number;
  /** Of containers that are stopped while the task runs on. */
  readonly singleStops: StopProgress;
  /** When this agent first saw each container run; monotonic. */
  readonly startedAtMs: ReadonlyMap<string, number>;
  /** When the back-off of each ended container is over; monotonic. */
  readonly restartAtMs: ReadonlyMap<string, number>;
  /** Containers whose `post_start` commands were run, by name. */
  readonly postStarted: ReadonlySet<string>;
  /** Why one of these commands failed; empty if none has. */
  readonly hookError: string;
  /** Instead, if containers are restarted one by one: the errors of `post_start` commands, by container name. */
  readonly failedHooks: ReadonlyMap<string, string>;
  /** The task's ports that traffic is routed to, e.g. `80/tcp`; none in the host's own namespace. */
  readonly targets: readonly string[];
  /** The TCP ports that proxies connect to. */
  readonly routedPorts: readonly number[];
  /** This host's network rules may still route traffic to the task: they are older than its assignment. */
  readonly mayReceiveTraffic: boolean;
  /** The cluster's hosts route new connections to the task. */
  readonly isRouted: boolean;
  /** Why this host cannot enforce the isolation of one of the task's networks; empty if it can. */
  readonly isolationError: string;
  /** The task may run until this monotonic time; Infinity unless it is an at-most-one task. */
  readonly leasedUntilMs: number;
  /** False for an at-most-one task until a manager has confirmed it. */
  readonly mayStart: boolean;
  /** From this monotonic time on the node acts without managers; Infinity while it has a session. */
  readonly aloneAtMs: number;
  /** When the task finished, monotonic; if that was before the agent started, when the agent did. */
  readonly endedAtMs: number;
  /** How long it had been RUNNING by then, since its latest start. */
  readonly ranMs: number;
  /** Another task of its service still runs here, although the managers consider it finished. */
  readonly hasOverduePeer: boolean;
  /** This node is to run a newer task of the same slot. */
  readonly isSuperseded: boolean;
  /** See `TaskHost.busyMountOf`. */
  readonly busyMount: string;
  /** The latest port check. */
  readonly portCheck: PortCheck | undefined;
  /** The task's logs have been released, and its files removed. */
  readonly isCleaned: boolean;
  /** What the container has written to its `terminationMessagePath`. */
  terminationMessage(containerName: string): string;
}

type NetworkFacts = Pick<
  TaskHost,
  | 'targetsOf'
  | 'routedPortsOf'
  | 'areNetworksSettled'
  | 'isRouted'
  | 'isolationErrorOf'
  | 'lease'
  | 'aloneAtMs'
  | 'hasOverdueTask'
  | 'isSuperseded'
  | 'busyMountOf'
> & { readonly files?: Pick<HostFiles, 'readMessage'> };

export class TaskRecord implements TaskView {
  task: Task;
  /** The spec as it applies on this node, if that differs. */
  resolvedSpec: TaskSpec | undefined;
  isDropped = false;
  status: TaskStatus;
  /** The status object that is on disk. */
  savedStatus: TaskStatus | undefined;
  readonly images = new Map<string, ImageConfig>();
  held: HeldResources | undefined;
  files: TaskFiles | undefined;
  readonly volumes = new Map<string, string>();
  /** For mounts with a subpath: the directory of the whole volume, by the same keys. */
  readonly subpathRoots = new Map<string, string>();
  mayHaveMounts: boolean;
  mayHaveScratch: boolean;
  network: NetworkAttachment | undefined;
  readonly containers = new Map<string, ContainerState>();
  readonly health = new Map<string, HealthStatus>();
  readonly readiness = new Map<string, HealthStatus>();
  unhealthyAtMs = 0;
  readonly signalledAtMs = new Map<string, number>();
  readonly killedAtMs = new Map<string, number>();
  readonly postStarted = new Set<string>();
  preStopMs: Map<string, number> | undefined;
  hookError = '';
  readonly failedHooks = new Map<string, string>();
  readonly singleStops = {
    signalledAtMs: new Map<string, number>(),
    killedAtMs: new Map<string, number>(),
    preStopMs: new Map<string, number>(),
  };
  readonly startedAtMs = new Map<string, number>();
  readonly restartAtMs = new Map<string, number>();
  /** For containers whose start was interrupted: the number of the next attempt. */
  readonly attempts = new Map<string, number>();
  portCheck: PortCheck | undefined;
  isCleaned = false;
  endedAtMs = 0;
  ranMs = 0;
  readonly #host: NetworkFacts;

  constructor(task: Task, host: NetworkFacts) {
    this.task = task;
    this.#host = host;
    const mounts = containersOf(task).flatMap(({ spec }) => spec.mounts);
    this.mayHaveMounts =
      task.volumes.some(({ options }) => Object.keys(options).length > 0) ||
      mounts.some(({ subpath }) => subpath !== '');
    this.mayHaveScratch = mounts.some(({ kind }) => kind === MountKind.SCRATCH);
    this.status = TaskStatusMessage.create({ state: TaskState.ASSIGNED });
    if (task.status !== undefined) this.adoptStatus(task.status);
  }

  /** Adopts a status and its check results, unless newer results exist. */
  adoptStatus(status: TaskStatus): void {
    this.status = status;
    for (const { name, health, readiness } of status.containers) {
      if (health !== undefined && !this.health.has(name)) this.health.set(name, health);
      if (readiness !== undefined && !this.readiness.has(name)) this.readiness.set(name, readiness);
    }
  }

  get resolvedTask(): Task {
    return this.resolvedSpec === undefined ? this.task : { ...this.task, spec: this.resolvedSpec };
  }

  get hasUnneededScratch(): boolean {
    return this.mayHaveScratch && this.task.desiredState !== TaskState.RUNNING;
  }

  get targets(): readonly string[] {
    // As in Docker, nothing waits for a standalone container to listen.
    if (isStandalone(this.task.spec)) return [];
    return this.network?.namespacePath === '' ? [] : this.#host.targetsOf(this.task);
  }

  get routedPorts(): readonly number[] {
    return this.#host.routedPortsOf(this.task);
  }

  get mayReceiveTraffic(): boolean {
    const hasNetworks = this.task.networks.length > 0 || (this.network?.links.length ?? 0) > 0;
    return hasNetworks && !this.#host.areNetworksSettled();
  }

  get isRouted(): boolean {
    return this.#host.isRouted(this.task);
  }

  get isolationError(): string {
    return this.#host.isolationErrorOf(this.task);
  }

  get leasedUntilMs(): number {
    return this.task.spec?.isAtMostOne === true ? this.#host.lease.untilMs : Infinity;
  }

  get mayStart(): boolean {
    return this.task.spec?.isAtMostOne !== true || this.#host.lease.isConfirmed;
  }

  get aloneAtMs(): number {
    return this.#host.aloneAtMs();
  }

  get isSuperseded(): boolean {
    return this.#host.isSuperseded(this.task);
  }

  get hasOverduePeer(): boolean {
    return this.#host.hasOverdueTask(this.task.serviceId);
  }

  get busyMount(): string {
    return this.#host.busyMountOf(this.resolvedTask);
  }

  terminationMessage(containerName: string): string {
    return this.#host.files?.readMessage(this.task.id, containerName) ?? '';
  }

  get isStatusSaved(): boolean {
    return this.savedStatus === this.status;
  }

  /**
   * The runtime reported a container; true when that changed the record. A phase only goes up: late reports of an earlier
   * phase are ignored, and so are reports of removed containers.
   */
  observed(state: ContainerState): boolean {
    const known = this.containers.get(state.containerName);
    if (known === undefined || phaseOrder[state.phase] <= phaseOrder[known.phase]) return false;
    this.containers.set(state.containerName, state);
    return true;
  }

  /** `states`: all containers that the runtime has for this task. */
  replaceContainers(states: readonly ContainerState[]): void {
    this.containers.clear();
    for (const state of states) this.containers.set(state.containerName, state);
    this.held ??= heldBy(states);
  }

  removed(containerName: string): void {
    const state = this.containers.get(containerName);
    if (state?.phase === 'lost') this.attempts.set(containerName, startAttemptOf(state) + 1);
    this.containers.delete(containerName);
    this.health.delete(containerName);
    this.readiness.delete(containerName);
    this.signalledAtMs.delete(containerName);
    this.killedAtMs.delete(containerName);
    this.failedHooks.delete(containerName);
    for (const times of [this.startedAtMs, this.restartAtMs, ...Object.values(this.singleStops)])
      times.delete(containerName);
  }
}

const phaseOrder = { created: 0, running: 1, exited: 2, lost: 2 } as const;

/** Images of tasks that are running or about to; a finished task no longer needs its images, unless it can be started again. */
export function imagesInUse(tasks: readonly TaskView[]): readonly string[] {
  const unfinished = tasks.filter(
    ({ task, status }) => !isFinal(status.state) || isStandalone(task.spec),
  );
  return unfinished.flatMap(({ task }) => containersOf(task).map(({ spec }) => spec.image));
}
