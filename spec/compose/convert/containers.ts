/** The containers of a service's tasks. */
import { ContainerSpec, ServiceSpec, TaskSpec } from '#proto';
import type { ComposeHook } from '../model.ts';
import { containerOf } from './container.ts';
import { variablesOf } from './container-env.ts';
import type { ServiceContext } from './context.ts';
import { withDockerSocket } from './docker-socket.ts';
import { withExtension } from './extension.ts';
import { guestsOf } from './guests.ts';
import { requirementsOf } from './resources.ts';

/** Container names allow fewer characters than service names. */
const containerName = (key: string): string => key.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-');

/** A `pre_start` container. Its command, user and working directory default to the image's. */
function initContainerOf(main: ContainerSpec, hook: ComposeHook, at: number): ContainerSpec {
  return ContainerSpec.create({
    name: `init-${at + 1}`,
    image: hook.image ?? main.image,
    args: hook.command ?? [],
    env: [...main.env, ...variablesOf(hook.environment)],
    labels: main.labels,
    mounts: main.mounts,
    dockerSocket: main.dockerSocket,
    secrets: main.secrets,
    configs: main.configs,
    user: hook.user ?? '',
    workingDirectory: hook.working_dir ?? '',
    isPrivileged: hook.privileged === true,
  });
}

/** With the checks and resources of its `x-tessera`. */
function guestContainerOf(context: ServiceContext): ContainerSpec {
  const own = {
    containers: [withDockerSocket(context, containerOf(context))],
    resources: requirementsOf(context),
  };
  const { task } = withExtension(context, ServiceSpec.create({ task: TaskSpec.create(own) }));
  return ContainerSpec.create({ ...task?.containers[0], resources: task?.resources });
}

export function containersOf(
  context: ServiceContext,
): Pick<TaskSpec, 'containers' | 'initContainers'> {
  const { project, key, service } = context;
  const main = withDockerSocket(context, containerOf(context));
  const hooks = (service.pre_start ?? []).map((hook, at) => initContainerOf(main, hook, at));
  const guests = guestsOf(project, key);
  const others = guests.map(([name, guest]) => ({
    ...guestContainerOf({ ...context, key: name, service: guest }),
    name: containerName(name),
  }));
  const isAwaited = guests.some(
    ([, { depends_on: needs = {} }]) => needs[key]?.condition === 'service_healthy',
  );
  // A sidecar is healthy before the others start.
  return isAwaited
    ? {
        containers: others,
        initContainers: [...hooks, { ...main, name: containerName(key), isSidecar: true }],
      }
    : { containers: [main, ...others], initContainers: hooks };
}
