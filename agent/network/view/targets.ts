import { Protocol } from '#proto';
import type { NetworkService, PortConfig, Task } from '#proto';
import { endpointKey, serviceKey } from './view.ts';
import type { NetworkView } from './view.ts';

const protocolNames: Readonly<Record<number, string>> = {
  [Protocol.TCP]: 'tcp',
  [Protocol.UDP]: 'udp',
};

/**
 * Target ports of the task that are published, as `80/tcp`, without duplicates: those with mode=host, and those that its
 * service publishes on every node, if the view has them.
 */
export function targetsOfTask(view: NetworkView, task: Task): readonly string[] {
  const ports: PortConfig[] = [...task.ports];
  for (const { networkId } of task.networks)
    ports.push(...(view.services.get(serviceKey(networkId, task.serviceId))?.ports ?? []));
  const names = ports.flatMap(({ protocol, targetPort }) => {
    const name = protocolNames[protocol];
    return name === undefined || targetPort === 0 ? [] : [`${targetPort}/${name}`];
  });
  return [...new Set(names)];
}

/** The ports that proxies connect to, for routes and forward auth. */
export const routedPortsOfTask = (view: NetworkView, task: Task): readonly number[] =>
  task.networks.flatMap(
    ({ networkId }) => view.services.get(serviceKey(networkId, task.serviceId))?.routedPorts ?? [],
  );

/** Whether the managers have told all hosts to route new connections to the task. */
export function isRouted(view: NetworkView, task: Task): boolean {
  return task.networks.some(
    ({ networkId }) => view.endpoints.get(endpointKey(networkId, task.id))?.isServing === true,
  );
}

/** Whether the service limits its connections, whatever its network does. */
export const isRestricted = (service: NetworkService | undefined): boolean =>
  service !== undefined && (service.isIsolated || service.networkPolicies.length > 0);

/** Why the task must not run on a host that cannot enforce isolation because of `problem`; empty = it may. */
export function isolationError(view: NetworkView, task: Task, problem: string): string {
  if (problem === '') return '';
  const [isolated] = task.networks.flatMap(({ networkId }) => {
    const spec = view.networks.get(networkId)?.spec;
    const own = view.services.get(serviceKey(networkId, task.serviceId));
    return spec !== undefined && (spec.isIsolated || isRestricted(own)) ? [spec] : [];
  });
  return isolated === undefined
    ? ''
    : `this node cannot isolate network ${isolated.name}: ${problem}`;
}
