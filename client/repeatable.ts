/** Which calls may be made again although an earlier attempt may have had its effect, and what the outcome then is. */
import { hasCode } from '#lib';
import { ControlService, UpdateState } from '#proto';
import type { DeployStackRequest, ServiceSpec } from '#proto';
import type { UpdateNodeRequest, UpdateServiceRequest } from '#proto';
import type { Connection } from './connection.ts';
import { isRead } from './failover.ts';

const pathsOf = (...names: readonly (keyof typeof ControlService)[]): ReadonlySet<string> =>
  new Set(names.map((name) => ControlService[name].path));

/** Volumes are missing: the data of a later one with the same name must never be at stake. */
const removals = pathsOf(
  ...(['removeService', 'removeStack', 'removeNetwork', 'removeSecret', 'removeConfig'] as const),
  ...(['removeNode', 'removeUser', 'removeDevice', 'removeToken', 'removeLogDrain'] as const),
  ...(['removeAlertSilence', 'removeAlertChannel', 'logoutRegistry', 'removeAddress'] as const),
  'removeDnsZone',
);

/** A second call sets the same state, or is refused because its name is taken or its version is stale. */
const writes = pathsOf(
  ...(['stopStack', 'startStack', 'pauseUpdate', 'resumeUpdate', 'loginRegistry'] as const),
  ...(['pullImage', 'pruneImages', 'removeImage', 'retryCertificate', 'updateAlertRule'] as const),
  ...(['updateCluster', 'updateNode', 'updateVolume', 'updateUser'] as const),
  ...(['updateSecretLabels', 'updateConfigLabels', 'createNetwork', 'createVolume'] as const),
  ...(['createSecret', 'createConfig', 'createLogDrain', 'createAlertChannel'] as const),
  ...(['createDnsZone', 'updateDnsZone'] as const),
);

const isJob = ({ mode }: ServiceSpec): boolean =>
  mode?.kind === 'replicatedJob' || mode?.kind === 'globalJob';

export function isRepeatable(path: string, request: unknown): boolean {
  switch (path) {
    case ControlService.createService.path:
      // Without a name, each call makes one up.
      return Boolean((request as { readonly spec?: ServiceSpec }).spec?.name);
    case ControlService.updateService.path:
      // Without a version, a second rollback would undo the first.
      return Boolean((request as Partial<UpdateServiceRequest>).version);
    case ControlService.deployStack.path: {
      // Each deployment runs the jobs that have no schedule.
      const { spec, revision } = request as Partial<DeployStackRequest>;
      const runsJob = spec?.services.some((one) => isJob(one) && one.job?.schedule === undefined);
      return revision !== undefined || runsJob !== true;
    }
    default:
      return isRead(path) || removals.has(path) || writes.has(path);
  }
}

/** Reads return no registry credentials. */
const textOf = (spec: object | undefined): string =>
  JSON.stringify(spec, (key, value: unknown) => {
    if (key === 'registryAuth') return undefined;
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    return isObject
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value;
  });

async function updatedService(connection: Connection, request: Partial<UpdateServiceRequest>) {
  const { ref = '', version = 0, spec, isImageUpdated } = request;
  const { service } = await connection.call(ControlService.getService, { ref });
  const hasNewTasks = (service?.specVersion ?? 0) > version;
  const state = service?.updateStatus?.state ?? UpdateState.NONE;
  const isMade =
    spec === undefined
      ? hasNewTasks && state >= UpdateState.ROLLBACK_STARTED
      : textOf(spec) === textOf(service?.spec) && (hasNewTasks || isImageUpdated !== true);
  return isMade ? { service } : undefined;
}

async function updatedNode(connection: Connection, { ref = '', spec }: Partial<UpdateNodeRequest>) {
  const { node } = await connection.call(ControlService.getNode, { ref });
  return textOf(spec) === textOf(node?.spec) ? { node } : undefined;
}

export interface EarlierCall {
  readonly path: string;
  readonly request: unknown;
  /** The error that left its outcome unknown. */
  readonly doubt: unknown;
}

/**
 * The response of an earlier attempt, if the cluster shows that it has succeeded. `error`: of the last attempt. It is
 * thrown only if the earlier one cannot be its cause; a stale version, in particular, would make the caller apply its
 * change a second time.
 */
export async function resultOfEarlier(
  connection: Connection,
  { path, request, doubt }: EarlierCall,
  error: unknown,
): Promise<object> {
  if (isRead(path) || hasCode(error, 'INVALID_SPEC')) throw error;
  if (removals.has(path) && hasCode(error, 'NOT_FOUND'))
    return { id: (request as { readonly ref?: string }).ref };
  if (!hasCode(error, 'STALE_VERSION')) throw doubt;
  const check =
    path === ControlService.updateService.path
      ? updatedService
      : path === ControlService.updateNode.path
        ? updatedNode
        : undefined;
  const response = await check?.(connection, request as object).catch(() => undefined);
  if (response === undefined) throw doubt;
  return response;
}
