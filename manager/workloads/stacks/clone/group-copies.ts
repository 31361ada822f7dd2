/** Finds the volumes of a stack's clone that must be on one node. Pure. */
import { Task } from '#proto';
import type { ServiceSpec, Volume } from '#proto';
import { clusterVolumesOf } from '#spec/template/task-templates';
import { slotMounting } from '../../../volumes/claims.ts';

export interface VolumeCopy {
  readonly source: Volume;
  /** Of the clone. */
  readonly name: string;
}

/** Volumes that must be on one node, and the tasks that mount them. */
export interface CopyGroup<T extends VolumeCopy> {
  readonly copies: readonly T[];
  readonly tasks: readonly Task[];
}

/** `services`: the clone's. Two volumes are in one group if a task mounts both, also through others. */
export function groupCopies<T extends VolumeCopy>(
  copies: readonly T[],
  services: readonly ServiceSpec[],
): readonly CopyGroup<T>[] {
  let groups: readonly CopyGroup<T>[] = copies.map((one) => ({ copies: [one], tasks: [] }));
  for (const spec of services) {
    const slots = copies.flatMap(({ name }) => slotMounting({ id: '' }, spec, name) ?? []);
    for (const slot of new Set(slots)) {
      const task = Task.create({
        serviceName: spec.name,
        labels: spec.labels,
        slot,
        spec: spec.task,
      });
      const names = new Set(clusterVolumesOf(task).map((name) => name.toLowerCase()));
      const joined = groups.filter((group) =>
        group.copies.some(({ name }) => names.has(name.toLowerCase())),
      );
      const merged = {
        copies: joined.flatMap((group) => group.copies),
        tasks: [task, ...joined.flatMap((group) => group.tasks)],
      };
      groups = [...groups.filter((group) => !joined.includes(group)), merged];
    }
  }
  return groups;
}
