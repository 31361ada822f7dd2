/** Chooses the queries to test the node's name server with, and the expected answers. Pure. */
import { EndpointMode } from '#proto';
import type { NetworkService } from '#proto';
import { gatewaysOf } from '../dns/name-table.ts';
import { serviceKey } from '../view/view.ts';
import type { NetworkView } from '../view/view.ts';

export interface NameQuestion {
  readonly networkId: string;
  readonly server: string;
  readonly name: string;
  readonly serviceId: string;
}

/** One service per network, queried at each of its gateways; at most `questionsMax`. */
export function nameQuestions(
  view: NetworkView,
  networkIds: ReadonlySet<string>,
  questionsMax: number,
): readonly NameQuestion[] {
  const services = Map.groupBy(view.services.values(), ({ networkId }) => networkId);
  const questions: NameQuestion[] = [];
  for (const network of view.networks.values()) {
    if (network.isIngress || (networkIds.size > 0 && !networkIds.has(network.id))) continue;
    const named = (services.get(network.id) ?? []).filter((one) => hasUniqueName(one, services));
    const service = named.find((one) => expectedOf(view, one).length > 0) ?? named[0];
    if (service === undefined) continue;
    const { networkId, serviceId, name } = service;
    for (const server of gatewaysOf(network))
      questions.push({ networkId, server, name, serviceId });
  }
  return questions.slice(0, questionsMax);
}

/** Expected IPv4 addresses; undefined when the service no longer exists. */
export function expectedAnswer(
  view: NetworkView,
  { networkId, serviceId }: NameQuestion,
): readonly string[] | undefined {
  const service = view.services.get(serviceKey(networkId, serviceId));
  return service === undefined ? undefined : expectedOf(view, service);
}

function expectedOf(view: NetworkView, service: NetworkService): readonly string[] {
  if (service.mode === EndpointMode.VIP && service.address !== '') return [service.address];
  const tasks = [...view.endpoints.values()].filter(
    ({ networkId, serviceId, isStarted, isServing }) =>
      (isServing || isStarted) &&
      networkId === service.networkId &&
      serviceId === service.serviceId,
  );
  const serving = tasks.filter(({ isServing }) => isServing);
  return (serving.length > 0 ? serving : tasks).map(({ address }) => address);
}

/** No other service on the network has the same name or alias. */
function hasUniqueName(
  { networkId, serviceId, name }: NetworkService,
  services: ReadonlyMap<string, readonly NetworkService[]>,
): boolean {
  return !(services.get(networkId) ?? []).some(
    (other) =>
      other.serviceId !== serviceId && (other.name === name || other.aliases.includes(name)),
  );
}
