/** Reads what decides whether a stack's Traefik labels become routes. */
import { ControlService } from '#proto';
import type { ServiceSpec } from '#proto';
import type { DeployedProxies } from '#spec/compose/convert/context';
import { convertedLabel, isOwnProxy } from '#spec/compose/traefik/convert';
import { hasRouter } from '#spec/compose/traefik/labels';
import { isInStack } from '#spec/stack-label';
import type { Connection } from '../connection.ts';
import { listServices } from '../lists.ts';
import { routesVersion } from '../route-support.ts';
import { unlessMissing } from './deployed-stack.ts';

const hasLabels = ({ labels, task }: ServiceSpec): boolean =>
  [{ labels }, ...(task?.containers ?? []), ...(task?.initContainers ?? [])].some((one) =>
    hasRouter(one.labels),
  );

export async function readDeployedProxies(
  connection: Connection,
  ref: string,
): Promise<DeployedProxies> {
  const [{ cluster }, stack, { services }] = await Promise.all([
    connection.call(ControlService.getCluster, {}),
    unlessMissing(connection.call(ControlService.getStack, { ref })),
    listServices(connection),
  ]);
  const specs = services.flatMap(({ spec, isRemoving }) => (isRemoving ? [] : (spec ?? [])));
  const isOwn = ({ labels }: ServiceSpec): boolean => isInStack({ labels }, ref);
  const unmarked = specs.filter(isOwn).some(hasLabels) ? 'left' : undefined;
  return {
    supportsRoutes: (cluster?.storeVersion ?? 0) >= routesVersion,
    ownProxy: specs.find((spec) => !isOwn(spec) && isOwnProxy(spec))?.name,
    earlierLabels: stack?.spec?.labels[convertedLabel] === undefined ? unmarked : 'converted',
  };
}
