import type { Clock, Logger, Ms, Random } from '#lib';
import type { NodeDescription, Payload, Task, TaskStatus } from '#proto';
import type { HostFiles } from '../host/host-files.ts';
import type { ImageResolver } from '../images/image-resolver.ts';
import type { ConcurrencyLimiter } from '../concurrency-limiter.ts';
import type { HeldResources } from './generic-resources.ts';
import type { TaskNetworks } from '../runtime/network-port.ts';
import type { HealthHost } from '../health/health-monitor.ts';
import type { Runtime } from '../runtime/port.ts';

/** What the controllers of all tasks share: the host behind its ports, and the reconciler. */
export interface TaskHost extends HealthHost {
  readonly runtime: Runtime;
  readonly networks: TaskNetworks;
  readonly files: HostFiles;
  readonly images: ImageResolver;
  /** Limits calls to the runtime that create, start or remove containers. */
  readonly containerCalls: ConcurrencyLimiter;
  /** Limits signals, which must not wait behind creations. */
  readonly signalCalls: ConcurrencyLimiter;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** A secret or config; undefined if the managers have not sent it. */
  payload(id: string): Payload | undefined;
  /** The address that this node advertises. */
  readonly nodeAddress: string;
  /** This node, and what it allows tasks to do. */
  describe(): Promise<NodeDescription>;
  /** Resolves when the current statuses are on disk. */
  save(): Promise<void>;
  /** The managers have stored the task's latest status. */
  isReported(taskId: string): boolean;
  /** See `TaskView`. */
  aloneAtMs(): Ms;
  isSuperseded(task: Task): boolean;
  /** A task of this service still runs here, although the managers consider it finished. */
  hasOverdueTask(serviceId: string): boolean;
  /** The node has restarted a task or a container itself. */
  restarted(): void;
  /** `status.state` is lower than in the previous call only after a restart of the whole task. */
  statusChanged(taskId: string, status: TaskStatus): void;
  /** Allocates this host's named resources to the task. LIMIT_EXCEEDED when too few are free. */
  takeResources(task: Task): HeldResources;
  /** A task that is stopping still holds a port that `taskId` publishes. */
  isPortBeingFreed(taskId: string): boolean;
  /** A volume or host path that `task` writes to and that a stopping task has not left yet; empty = none. */
  busyMountOf(task: Task): string;
  /** Addresses of this host's DNS server for the task; empty for tasks on the node's own bridge. */
  gatewaysOf(task: Task): readonly string[];
  /** Variables such as NAME_SERVICE_HOST, if the task asks for them. */
  serviceLinksOf(task: Task): ReadonlyMap<string, string>;
  usesVolume(volumeId: string): boolean;
  /** All tasks of this node. */
  views(): readonly {
    readonly task: Task;
    readonly isDropped: boolean;
    readonly containers: ReadonlyMap<string, unknown>;
  }[];
  /** A local volume was removed. */
  volumesChanged(): void;
  /** The task's ports that traffic is routed to, e.g. `80/tcp`. */
  targetsOf(task: Task): readonly string[];
  routedPortsOf(task: Task): readonly number[];
  /** If false, this host may still route traffic to tasks that have stopped. */
  areNetworksSettled(): boolean;
  /** Set if the task is on an isolated network whose rules this host cannot enforce. */
  isolationErrorOf(task: Task): string;
  /** The lease for at-most-one tasks. */
  readonly lease: {
    readonly untilMs: Ms;
    readonly isConfirmed: boolean;
    protect(): Promise<void>;
  };
  /** The cluster's hosts route new connections to the task. */
  isRouted(task: Task): boolean;
  /** Nothing is left of the task on this host. */
  forget(taskId: string): void;
  /** List all containers in about `delayMs`: the outcome of a call is unknown. */
  relistSoon(delayMs: Ms): void;
  stepDone(kind: string, outcome: 'ok' | 'failed', tookMs: Ms): void;
}
