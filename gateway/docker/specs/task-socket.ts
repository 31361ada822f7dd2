/** For Docker's clients, the socket of a task is the bind mount that it stands for. Pure. */
import { Mount, MountKind, dockerSocketsOf, isDockerSocketPath } from '#proto';
import { isHostSocket, mainContainer } from '#proto';
import type { ContainerSpec, ServiceSpec } from '#proto';
import type { DockerMount, DockerSpec } from './schema.ts';

const source = '/var/run/docker.sock';

export const shownMounts = ({ mounts, dockerSocket }: ContainerSpec): readonly Mount[] => [
  ...mounts,
  ...(dockerSocket?.targets ?? []).map((target) =>
    Mount.create({ kind: MountKind.BIND, source, target }),
  ),
];

const bindsHostSocket = ({ mounts }: ContainerSpec, target: string | undefined): boolean =>
  mounts.some((one) => isHostSocket(one) && one.target === target);

/** The reverse of `shownMounts`. A container that has a task's socket never gets the node's instead. */
export function withTaskSocket(next: ContainerSpec, stored: ContainerSpec): ContainerSpec {
  if (stored.dockerSocket === undefined) return next;
  const sockets = next.mounts.filter(
    (one) => isHostSocket(one) && !bindsHostSocket(stored, one.target),
  );
  const targets = sockets.map(({ target }) => target);
  return {
    ...next,
    mounts: next.mounts.filter((one) => !sockets.includes(one)),
    dockerSocket: targets.length === 0 ? undefined : { ...stored.dockerSocket, targets },
  };
}

/** The options of such a mount, as in `:ro`, are not stored. */
export function withSocketsAsRead(stored: ServiceSpec, written: DockerSpec): DockerSpec {
  const main = stored.task && mainContainer(stored.name, stored.task);
  const { TaskTemplate: task } = written;
  if (main?.dockerSocket === undefined || task?.ContainerSpec?.Mounts === undefined) return written;
  const Mounts = task.ContainerSpec.Mounts.map((mount): DockerMount => {
    const { Type, Source = '', Target } = mount;
    const isSocket = (Type || 'bind').toLowerCase() === 'bind' && isDockerSocketPath(Source);
    return isSocket && !bindsHostSocket(main, Target)
      ? { Type: 'bind', Source: source, Target }
      : mount;
  });
  return {
    ...written,
    TaskTemplate: { ...task, ContainerSpec: { ...task.ContainerSpec, Mounts } },
  };
}

export const socketWarnings = (stored: ServiceSpec, next: ServiceSpec): readonly string[] =>
  dockerSocketsOf(next.task).length < dockerSocketsOf(stored.task).length
    ? [
        `service ${stored.name} no longer has its Docker socket: 'tsctl service update --docker-socket' gives it one`,
      ]
    : [];
