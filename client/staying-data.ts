/** The data that does not follow a task to another node. */
import { MountKind, isStandalone, mountText, writtenMountsOf } from '#proto';
import type { Task } from '#proto';
import { taskName } from './lists.ts';

/** A line for each local volume, bind mount and VOLUME of its image, or one for a container of `docker run`. `host` is the name of its node. */
export function stayingLines(task: Task, host: string): readonly string[] {
  const name = taskName(task);
  if (isStandalone(task.spec))
    return [
      `container ${task.serviceName} is stopped, not moved: it keeps its files on ${host}, and can start only when that is active again`,
    ];
  const mounts = writtenMountsOf(task.spec).filter(
    ({ kind, isShared }) => kind === MountKind.VOLUME || (kind === MountKind.BIND && !isShared),
  );
  return [
    ...mounts.map((mount) => {
      const isVolume = mount.kind === MountKind.VOLUME;
      const advice =
        isVolume && !mount.source.includes('{{')
          ? `: 'tsctl volume convert --node ${host} ${mount.source}' makes it follow`
          : '';
      return `${name} leaves its data in ${isVolume ? 'local ' : ''}${mountText(mount)} behind on ${host}${advice}`;
    }),
    ...(task.status?.imageVolumes ?? []).map(
      (path) =>
        `${name} loses its data in ${path}, a VOLUME of its image with nothing mounted on it`,
    ),
  ];
}
