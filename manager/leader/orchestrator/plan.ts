/** Input and output of the planners. */
import type { Ms, Random } from '#lib';
import type { JobStatus, Node, Service, Task, TaskState } from '#proto';
import type { DisruptionBudgets } from '../../base/tasks/disruption-budgets.ts';
import type { IsSharedVolume } from '../../volumes/sole-writer.ts';
import type { VolumeVerdict } from '../../volumes/task-verdict.ts';

/** Everything a decision may depend on, apart from the service and its tasks. */
export interface PlanContext {
  readonly nowMs: Ms;
  readonly random: Random;
  node(id: string): Node | undefined;
  nodes(): Iterable<Node>;
  /** Omitted: an update never makes room for a new task. */
  tasksOfNode?(id: string): Iterable<Task>;
  /** Whether its stack decides what follows a failed update; omitted: no. */
  isInDeployment?(service: Service): boolean;
  /** When tasks of a DOWN node are replaced; Infinity while too many nodes are DOWN. */
  replaceAtMs(node: Node): Ms;
  /** Whether the task's volumes make it leave its node or hold it there; omitted: no task has volumes. */
  readonly volumeVerdict?: (task: Task) => VolumeVerdict;
  /** Omitted: no volume is shared. */
  readonly isSharedVolume?: IsSharedVolume;
  /** Whether all managers understand `Task.isLost`; otherwise a task on a DOWN node is stopped when it is replaced. */
  readonly keepsLostTasks?: boolean;
  /** How long this leader has seen the node as DOWN; default: long enough. */
  downForMs?(node: Node): Ms;
  /** Limits how many tasks leave drained nodes; planned stops are deducted. */
  readonly budgets: Pick<DisruptionBudgets, 'allows' | 'take'>;
}

export type Change =
  | {
      readonly kind: 'create';
      readonly task: Task;
      /** Only for jobs: the earlier tasks of the slot. The step has no effect if one has completed by then. */
      readonly earlier?: readonly Task[];
    }
  /** Raises the desired state; no effect if it is already reached. */
  | {
      readonly kind: 'desire';
      readonly taskId: string;
      readonly state: TaskState;
      /** Reason, written to the task status and as its stop reason if not empty. */
      readonly message: string;
      /** Sets `Task.isStoppedForVolume` with the reason. */
      readonly isForVolume?: true;
    }
  /** Sets `Task.isLost`. */
  | { readonly kind: 'lost'; readonly taskId: string; readonly isLost: boolean }
  /** Changes service fields owned by the orchestrator, or all of them for a rollback. */
  | {
      readonly kind: 'service';
      readonly set: Partial<Service>;
      /** The step has no effect if the job's runs have changed by then. */
      readonly jobBefore?: JobStatus;
    };

/** Changes that are written atomically. */
export interface Step {
  readonly serviceId: string;
  /** Skipped if the service has another spec version by then; undefined = always written. */
  readonly specVersion: number | undefined;
  readonly changes: readonly Change[];
}

export interface Plan {
  readonly steps: readonly Step[];
  /** When to plan the service again without an event; Infinity = never. */
  readonly recheckAtMs: Ms;
  /** When to plan single slots again. */
  readonly slotRechecks: readonly SlotRecheck[];
}

/** The plan for a service. */
export interface ServicePlan extends Plan {
  /** Some slots were left for the next plan. */
  readonly isUnfinished: boolean;
}

/** Limits the new slots of a plan; the rest comes with the next plan. */
export interface SlotQuota {
  readonly slotsMax: number;
  /**
   * Whether the time is up. Some slots are created even then, so that every plan makes progress.
   */
  readonly isLate: () => boolean;
}

export interface SlotRecheck {
  readonly key: string;
  readonly atMs: Ms;
  /**
   * Waits for the disruption budget: any task of the service that becomes available may unblock it.
   */
  readonly isForBudget: boolean;
}

export const never = Infinity;
export const emptyPlan: Plan = { steps: [], recheckAtMs: never, slotRechecks: [] };

export function stepOf(service: Service, changes: readonly Change[]): Step {
  return { serviceId: service.id, specVersion: service.specVersion, changes };
}
