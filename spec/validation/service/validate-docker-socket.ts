import { Role, dockerSocketText } from '#proto';
import type { ContainerSpec, ServiceSpec } from '#proto';
import { stackLabel, stackOf } from '../../stack-label.ts';
import { invalid, quoted, requireRange } from '../invalid.ts';
import { requirePath } from './validate-process.ts';

const flag = '--docker-socket';

function validateSocket(at: string, { dockerSocket, mounts }: ContainerSpec, stack: string): void {
  if (dockerSocket === undefined) return;
  const { role, isClusterWide, targets } = dockerSocket;
  requireRange(`${at}.role`, `the role of ${flag}`, role, Role.VIEWER, Role.ADMIN);
  if (role === Role.ADMIN && !isClusterWide)
    throw invalid(at, `${flag} admin cannot be limited to a stack: use deployer`);
  if (!isClusterWide && !/^[^*]+$/.test(stack)) {
    const text = dockerSocketText(dockerSocket);
    throw invalid(
      at,
      `${flag} ${text} shows the service's stack, and it has none: use ${text}:cluster, or add --label ${stackLabel}=STACK`,
    );
  }
  requireRange(`${at}.targets`, `the number of paths of ${flag}`, targets.length, 1, 8);
  const taken = new Set(mounts.map(({ target }) => target));
  for (const target of targets) {
    requirePath(`${at}.targets`, `the path of ${flag}`, target);
    if (taken.has(target) || target.endsWith('/'))
      throw invalid(
        `${at}.targets`,
        `${flag} cannot be at ${quoted(target)}, which is a directory or has a mount: remove the mount, or use ${flag} host`,
      );
    taken.add(target);
  }
}

export function validateDockerSockets({ task, labels }: ServiceSpec): void {
  const lists = { containers: task?.containers, init_containers: task?.initContainers };
  for (const [name, containers = []] of Object.entries(lists))
    for (const [at, container] of containers.entries())
      validateSocket(`spec.task.${name}[${at}].docker_socket`, container, stackOf({ labels }));
}
