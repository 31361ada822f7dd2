/** Reads what decides which socket a stack's mounts of /var/run/docker.sock become. */
import { ControlService, Role } from '#proto';
import type { DeployedSockets } from '#spec/compose/convert/context';
import { isInStack } from '#spec/stack-label';
import type { Connection } from '../connection.ts';
import { listServices } from '../lists.ts';

const socketsVersion = 5;

export async function readDeployedSockets(
  connection: Connection,
  stack: string,
): Promise<DeployedSockets> {
  const { cluster } = await connection.call(ControlService.getCluster, {});
  if ((cluster?.storeVersion ?? 0) < socketsVersion)
    return { isSupported: false, isAdmin: false, services: [] };
  const [{ grants }, { services }] = await Promise.all([
    connection.call(ControlService.whoAmI, {}),
    listServices(connection),
  ]);
  return {
    isSupported: true,
    isAdmin: grants.some(({ role }) => role === Role.ADMIN),
    services: services.flatMap(({ spec, isRemoving }) =>
      !isRemoving && isInStack(spec, stack) ? spec : [],
    ),
  };
}
