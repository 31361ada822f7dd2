/** Reads what earlier deployments of a stack have left in the cluster. */
import { ClusterError, hasCode } from '#lib';
import { ControlService, TaskState, hasContentMounts } from '#proto';
import type { ServiceSpec, StackSpec } from '#proto';
import type { Connection } from '../connection.ts';
import { listNodes, listServices, listTasks, listVolumes, nameOf } from '../lists.ts';
import { pathLabel, pathTypeLabel } from '#spec/compose/convert/bind-names';
import { isInStack } from '#spec/stack-label';
import type { DeployedStack, DeployedVolume } from '#spec/compose/convert/context';

/** `hasBinds`: whether it mounts paths of this machine; if not, volumes and mounts are not read. */
export async function readDeployedStack(
  connection: Connection,
  name: string,
  hasBinds: boolean,
): Promise<DeployedStack> {
  const [restarted, mounted] = await Promise.all([
    alwaysRestarted(connection, name),
    hasBinds ? mountedBy(connection, name) : { services: [], volumes: [] },
  ]);
  return { restarted, ...mounted };
}

export const unlessMissing = <T>(call: Promise<T>): Promise<T | undefined> =>
  call.catch((error: unknown) => {
    if (hasCode(error, 'NOT_FOUND')) return undefined;
    throw error;
  });

async function alwaysRestarted(connection: Connection, ref: string): Promise<ServiceSpec[]> {
  const current = await unlessMissing(connection.call(ControlService.getStack, { ref }));
  const found: ServiceSpec[] = [];
  for (const service of current?.spec?.services ?? []) {
    if (service.mode?.kind !== 'replicated' || service.task?.restart !== undefined) continue;
    const request = { serviceRef: service.name, includeHistory: true };
    const tasks = await unlessMissing(listTasks(connection, request));
    // One clean exit may have been the shutdown of a server.
    const completed = tasks?.filter(({ status }) => status?.state === TaskState.COMPLETE);
    if (completed !== undefined && completed.length < 2) found.push(service);
  }
  return found;
}

async function mountedBy(
  connection: Connection,
  stack: string,
): Promise<Pick<DeployedStack, 'services' | 'volumes'>> {
  const [{ services }, volumes, nodes] = await Promise.all([
    listServices(connection),
    listVolumes(connection),
    listNodes(connection),
  ]);
  const ofCluster = volumes
    .filter(({ spec, isRemoving }) => !isRemoving && isInStack(spec, stack))
    .map(
      (volume): DeployedVolume => ({
        name: nameOf(volume),
        path: volume.spec?.labels[pathLabel],
        isFile: volume.spec?.labels[pathTypeLabel] === 'file',
        isPerNode: false,
        isUsed: volume.nodeId !== '',
      }),
    );
  const ofNodes = [...new Set(nodes.flatMap(({ description }) => description?.volumes ?? []))]
    .filter((name) => name.startsWith(`${stack}_`))
    .map((name) => ({ name, path: undefined, isFile: false, isPerNode: true, isUsed: true }));
  return {
    services: services.flatMap(({ spec }) => (isInStack(spec, stack) ? [spec] : [])),
    volumes: [...ofCluster, ...ofNodes],
  };
}

/** FAILED_PRECONDITION if managers would accept the stack's mounts, but start its services without their files. */
export async function requireContentSupport(
  connection: Connection,
  spec: StackSpec | undefined,
): Promise<void> {
  const service = spec?.services.find(({ task }) => hasContentMounts(task));
  if (service === undefined) return;
  const { cluster } = await connection.call(ControlService.getCluster, {});
  const version = cluster?.storeVersion ?? 0;
  if (version < 3)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `service ${service.name}: copying files into a volume needs cluster version 3, and the cluster has version ${version}: update tesserad on the managers, or add ':ro' to the mounts of local paths`,
    );
}
