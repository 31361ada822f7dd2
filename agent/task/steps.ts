/** What can happen next to a task. */
import type { TaskStatus } from '#proto';
import type { PortCheck } from './task-record.ts';
import type { TaskContainer } from './task-spec.ts';

/** Steps that `execute-step.ts` executes on the host. Their kinds are metric label values. */
export type HostStep =
  /** Find or pull the image. */
  | { readonly kind: 'image'; readonly container: TaskContainer }
  | { readonly kind: 'volumes' }
  | { readonly kind: 'attach' }
  /** /etc/hosts, /etc/hostname and /etc/resolv.conf. */
  | { readonly kind: 'files' }
  | { readonly kind: 'create'; readonly container: TaskContainer }
  | { readonly kind: 'start'; readonly container: TaskContainer }
  /** Run the container's `post_start` commands. */
  | { readonly kind: 'post-start'; readonly container: TaskContainer }
  /** Run the containers' `pre_stop` commands, before the stop signal. `isSingle`: the task itself does not stop. */
  | {
      readonly kind: 'pre-stop';
      readonly containers: readonly TaskContainer[];
      readonly isSingle?: true;
    }
  /**
   * Open or close the ports that the task publishes on this host (mode=host). `isStopping`: it stops even if that fails.
   */
  | { readonly kind: 'ports'; readonly areOpen: boolean; readonly isStopping: boolean }
  /** Check the sockets behind the published ports. */
  | { readonly kind: 'look'; readonly reason: PortCheck['reason'] }
  | {
      readonly kind: 'signal';
      readonly signals: readonly ContainerSignal[];
      readonly isSingle?: true;
    }
  | { readonly kind: 'remove'; readonly containerName: string }
  | { readonly kind: 'detach' }
  /** Wait until the status is on disk. */
  | { readonly kind: 'save' }
  /** Release logs, and remove files and anonymous volumes. */
  | { readonly kind: 'clean' };

export type Step =
  | HostStep
  /** Nothing to do until something changes. */
  | { readonly kind: 'idle' }
  /** Nothing to do before `untilMs`, monotonic. */
  | { readonly kind: 'wait'; readonly untilMs: number }
  /** The task has a new status. Its state is never lower than the current one. */
  | { readonly kind: 'status'; readonly status: TaskStatus }
  /** A container has ended, for the `streak`th time in a row, and is replaced after the delay. */
  | {
      readonly kind: 'restart-container';
      readonly containerName: string;
      readonly status: TaskStatus;
      readonly streak: number;
      readonly delayMs: number;
    }
  /** The task has ended and the node has no managers: it begins again, with this status. */
  | { readonly kind: 'restart'; readonly status: TaskStatus }
  /** The same, but only the managers may restart it. `message`: why. */
  | { readonly kind: 'leave'; readonly message: string }
  /** Nothing of the task is left on this host. */
  | { readonly kind: 'forget' };

export interface ContainerSignal {
  readonly containerName: string;
  /** E.g. SIGTERM. */
  readonly signal: string;
}
