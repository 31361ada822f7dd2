/** A mount of /var/run/docker.sock becomes the task's own socket, unless the file or the deployed service says otherwise. */
import { Role, isDockerSocketPath, isHostSocket } from '#proto';
import type { ContainerSpec } from '#proto';
import { parseSocketChoice, withSocket } from '../../service/settings/docker-socket.ts';
import type { SocketChoice } from '../../service/settings/docker-socket.ts';
import type { ComposeProject } from '../model.ts';
import { serviceName } from './context.ts';
import type { ServiceContext } from './context.ts';
import { attribute } from './extension.ts';
import { runningKey } from './guests.ts';

const field = 'docker-socket';

export const mountsDockerSocket = ({ services }: ComposeProject): boolean =>
  Object.values(services).some(({ volumes = [] }) =>
    volumes.some(({ type, source = '' }) => type === 'bind' && isDockerSocketPath(source)),
  );

/** The containers that earlier deployments have made of this service of the file. */
function deployedContainers(context: ServiceContext): readonly ContainerSpec[] {
  const { project, key, sockets } = context;
  const name = serviceName(context, runningKey(project, key));
  const { task } = sockets?.services.find((one) => one.name === name) ?? {};
  return [...(task?.containers ?? []), ...(task?.initContainers ?? [])].filter(
    ({ labels }) => (labels['com.docker.compose.service'] ?? key) === key,
  );
}

/** A deployed service keeps its reach, so that the same file gives the same spec whoever deploys it. */
function usualChoice(context: ServiceContext): readonly [SocketChoice, string] {
  const { isSupported = true, isAdmin = false } = context.sockets ?? {};
  const real = "is the node's own socket, which exists only where Docker runs";
  if (!isSupported)
    return ['host', `${real}: a socket for tasks needs a newer tesserad on all managers`];
  const deployed = deployedContainers(context);
  if (deployed.some(({ mounts }) => mounts.some(isHostSocket)))
    return [
      'host',
      `${real}, as deployed before: set ${attribute}.${field} to viewer for Tessera's read-only socket, or to host`,
    ];
  const before = deployed.find(({ dockerSocket }) => dockerSocket !== undefined)?.dockerSocket;
  const isClusterWide = before?.isClusterWide ?? isAdmin;
  const reach = isClusterWide ? 'the whole cluster' : 'this stack';
  return [
    { role: Role.VIEWER, isClusterWide },
    `is a read-only socket that shows ${reach}, without logs and the values of variables: set ${attribute}.${field} for another role, or to host for the node's own socket`,
  ];
}

export function withDockerSocket(context: ServiceContext, container: ContainerSpec): ContainerSpec {
  const { key, service, warnings } = context;
  const given = (service[attribute] as Readonly<Record<string, unknown>> | undefined)?.[field];
  if (typeof given === 'string')
    return withSocket(container, parseSocketChoice(`services.${key}.${attribute}.${field}`, given));
  const mount = container.mounts.find(isHostSocket);
  if (mount === undefined) return container;
  const [choice, note] = usualChoice(context);
  const at = service.volumes?.findIndex(({ target }) => target === mount.target) ?? -1;
  warnings.add(
    `services.${key}.${at < 0 ? 'volumes_from' : `volumes[${at}]`}: ${mount.source} ${note}`,
  );
  return withSocket(container, choice);
}
