import { ClusterError } from '#lib';
import { ControlService } from '#proto';
import type { ServiceSpec } from '#proto';
import type { Connection } from './connection.ts';

/** The first cluster version with routes. */
export const routesVersion = 4;

/** Settings that older managers would store and ignore, newest first. */
const features: readonly (readonly [string, number, (spec: ServiceSpec) => boolean])[] = [
  ['autoscaling needs', 5, ({ autoscale }) => autoscale !== undefined],
  ['routes need', routesVersion, ({ routes }) => routes.length > 0],
];

/** FAILED_PRECONDITION if managers would accept the services, but ignore their routes or their autoscaling. */
export async function requireRouteSupport(
  connection: Connection,
  services: readonly ServiceSpec[],
): Promise<void> {
  const feature = features.find(([, , isUsed]) => services.some(isUsed));
  if (feature === undefined) return;
  const [needs, needed, isUsed] = feature;
  const { cluster } = await connection.call(ControlService.getCluster, {});
  const version = cluster?.storeVersion ?? 0;
  if (version < needed)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `service ${services.find(isUsed)?.name ?? ''}: ${needs} cluster version ${needed}, and the cluster has version ${version}: update tesserad on the managers`,
    );
}
