/** The socket for Docker's API that a task can have instead of its host's. */
import { MountKind, RoleNames } from './gen/tessera.ts';
import type { DockerSocket, Mount, TaskSpec } from './gen/tessera.ts';

export const dockerSocketPath = '/var/run/docker.sock';

export const isDockerSocketPath = (path: string): boolean =>
  /^\/+(?:var\/+)?run\/+docker\.sock$/.test(path);

/** Whether it is the socket of a dockerd on the node. */
export const isHostSocket = ({ kind, source }: Mount): boolean =>
  kind === MountKind.BIND && isDockerSocketPath(source);

/** What the containers ask for. They share one socket, which has the rights of all. */
export const dockerSocketsOf = (spec: TaskSpec | undefined): readonly DockerSocket[] =>
  [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].flatMap(
    ({ dockerSocket }) => dockerSocket ?? [],
  );

/** As people write it: `viewer`, `operator:cluster`, `admin`. */
export function dockerSocketText({ role, isClusterWide }: DockerSocket): string {
  const name = (RoleNames[role] ?? 'unknown').toLowerCase();
  return isClusterWide && name !== 'admin' ? `${name}:cluster` : name;
}
