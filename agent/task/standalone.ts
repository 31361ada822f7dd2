/** What the tasks of a standalone container leave to each other: its files, and its anonymous volumes. */
import { anonymousVolumesOf, isStandalone } from '#proto';
import type { Task } from '#proto';
import type { TaskHost } from './task-host.ts';
import type { TaskView } from './task-record.ts';

/** As `ContainerPlan.filesKey`. */
export const filesKeyOf = ({ spec, serviceId }: Task): string | undefined =>
  isStandalone(spec) ? `files-${serviceId}` : undefined;

/** For a task that the managers have removed. They remove the last one only with the container. Idempotent. */
export async function removeStandaloneFiles(
  host: TaskHost,
  { task, status }: TaskView,
  signal: AbortSignal,
): Promise<void> {
  const key = filesKeyOf(task);
  if (key === undefined) return;
  const others = host.views().filter((other) => other.task.id !== task.id);
  const isKept = others.some(
    (other) =>
      other.task.serviceId === task.serviceId && (!other.isDropped || other.containers.size > 0),
  );
  if (isKept) return;
  await host.runtime.removeFiles(key, signal);
  if (task.spec?.standalone?.removesVolumes !== true) return;
  const mounts = others
    .flatMap((other) => other.task.spec?.containers ?? [])
    .flatMap((one) => one.mounts);
  for (const name of anonymousVolumesOf({ ...task, status }).values())
    if (!mounts.some(({ source }) => source === name)) await host.files.removeVolume(name);
  host.volumesChanged();
}
