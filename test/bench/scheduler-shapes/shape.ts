/** Shapes: a cluster and the tasks to place on it; and helpers to define them. */
import { TaskState } from '#proto';
import type { Node, Task } from '#proto';
import { nodeOf, taskOf } from '#test/_support/placement';
import type { TaskShape } from '#test/_support/placement';

export interface Shape {
  readonly name: string;
  readonly nodes: () => readonly Node[];
  /** Tasks placed before the measurement. */
  readonly before?: () => readonly Task[];
  readonly measured: () => readonly Task[];
  /** Changes between two measured tasks that are placed one by one. */
  readonly hasChurn?: boolean;
  /** Required placements per second and their source. */
  readonly floor?: number | undefined;
  readonly floorOf?: string;
  /** The same for placements committed by Raft. */
  readonly committedFloor?: number | undefined;
}

export interface ClusterShape {
  readonly cpus: number;
  /** Nodes get the labels zone=z0, z1, ... round-robin; default one zone. */
  readonly zones?: number;
}

const gib = 2 ** 30;

export function nodesOf(count: number, { cpus, zones = 1 }: ClusterShape): readonly Node[] {
  return Array.from({ length: count }, (_, at) =>
    nodeOf(`node-${String(at).padStart(5, '0')}`, {
      cpus,
      memoryBytes: 8 * cpus * gib,
      labels: { zone: `z${at % zones}`, host: String(at) },
    }),
  );
}

let made = 0;

/** Identical tasks of one service, or of several with `serviceOf`; labels contain the kind. */
export function tasksOf(
  count: number,
  shape: TaskShape,
  serviceOf: (at: number) => string = () => `${shape.service ?? 'service'}`,
): readonly Task[] {
  const batch = made++;
  return Array.from({ length: count }, (_, at) =>
    taskOf(`${batch}/${at}`, { ...shape, service: serviceOf(at), slot: at + 1 }),
  );
}

/** The task as RUNNING on its node. */
export function runningOn(task: Task, nodeId: string): Task {
  return {
    ...task,
    nodeId,
    status: { ...task.status, state: TaskState.RUNNING } as Task['status'],
  };
}
