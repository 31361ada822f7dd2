/** The setting `docker-socket`: what a container finds at /var/run/docker.sock. */
import { DockerSocket, Mount, MountKind, Role, dockerSocketPath, isHostSocket } from '#proto';
import type { ContainerSpec } from '#proto';
import { parseChoice } from '../../scalars/choice.ts';
import { editContainer } from '../edit.ts';
import type { Setting } from './setting.ts';

export type SocketChoice = Omit<DockerSocket, 'targets'> | 'host' | 'none';

const choices: Readonly<Record<string, SocketChoice>> = {
  viewer: { role: Role.VIEWER, isClusterWide: false },
  'viewer:cluster': { role: Role.VIEWER, isClusterWide: true },
  operator: { role: Role.OPERATOR, isClusterWide: false },
  'operator:cluster': { role: Role.OPERATOR, isClusterWide: true },
  deployer: { role: Role.DEPLOYER, isClusterWide: false },
  'deployer:cluster': { role: Role.DEPLOYER, isClusterWide: true },
  admin: { role: Role.ADMIN, isClusterWide: true },
  host: 'host',
  none: 'none',
};

export const parseSocketChoice = (flag: string, text: string): SocketChoice =>
  parseChoice(flag, text, choices);

/** The choice replaces the socket that the container has, of either kind, at the same paths. */
export function withSocket(container: ContainerSpec, choice: SocketChoice): ContainerSpec {
  const bound = container.mounts.filter(isHostSocket).map(({ target }) => target);
  const known = [...new Set([...(container.dockerSocket?.targets ?? []), ...bound])];
  const targets = known.length > 0 ? known : [dockerSocketPath];
  if (choice === 'host') {
    const added = targets
      .filter((target) => !bound.includes(target))
      .map((target) => Mount.create({ kind: MountKind.BIND, source: dockerSocketPath, target }));
    return { ...container, mounts: [...container.mounts, ...added], dockerSocket: undefined };
  }
  return {
    ...container,
    mounts: container.mounts.filter((mount) => !isHostSocket(mount)),
    dockerSocket: choice === 'none' ? undefined : DockerSocket.create({ ...choice, targets }),
  };
}

export const socketSetting: Setting = {
  name: 'docker-socket',
  set: (spec, value, flag) =>
    editContainer(spec, (container) => withSocket(container, parseSocketChoice(flag, value))),
};
