/** The mounts in which a task keeps data. */
import { MountKind } from './gen/tessera.ts';
import type { Mount, TaskSpec } from './gen/tessera.ts';

/** Host paths that are bound for devices, sockets and settings, not for data. */
const systemPaths =
  /^\/(?:(?:dev|proc|sys|run|var\/run|lib\/modules)(?:\/|$)|etc\/(?:localtime|timezone)$)|\.sock(?:et)?$/;

/** With these fields in its name, no other task ever mounts it. */
const taskFields = /\.Task\.(?:ID|Name)\b/;

function isWritten({ kind, source, isReadOnly }: Mount): boolean {
  if (isReadOnly || kind === MountKind.SCRATCH || source === '' || taskFields.test(source))
    return false;
  return kind !== MountKind.BIND || !systemPaths.test(source);
}

/** The writable named volumes and host paths of all containers, which outlive the task. */
export function writtenMountsOf(spec: TaskSpec | undefined): readonly Mount[] {
  const found: Mount[] = [];
  for (const containers of [spec?.containers ?? [], spec?.initContainers ?? []])
    for (const { mounts } of containers) found.push(...mounts.filter(isWritten));
  return found;
}

/** "volume db", or the path of a bind mount. */
export const mountText = ({ kind, source }: Mount): string =>
  kind === MountKind.BIND ? source : `volume ${source}`;

/** Whether any container mounts the local volume, for reading or writing. */
export function mountsLocalVolume(spec: TaskSpec | undefined, name: string): boolean {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(({ mounts }) =>
    mounts.some(({ kind, source }) => kind === MountKind.VOLUME && source === name),
  );
}
