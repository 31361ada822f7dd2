/** Read-modify-write updates, retried if the object was changed in the meantime. */
import { ClusterError, hasCode } from '#lib';
import { ControlService, Service, ServiceSpec, UpdateServiceRequest, replicasOf } from '#proto';
import type { NodeSpec } from '#proto';
import type { Connection } from './connection.ts';
import { requireRouteSupport } from './route-support.ts';

/** More conflicts in a row are not expected. */
const triesMax = 5;

/** Retries `attempt` after STALE_VERSION. */
export async function untilFresh<T>(attempt: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await attempt();
    } catch (error) {
      if (!hasCode(error, 'STALE_VERSION') || tries === triesMax) throw error;
    }
  }
}

/** How an update resolves images; see UpdateServiceRequest. */
export type ImageWish = Pick<UpdateServiceRequest, 'isImageUnresolved' | 'isImageUpdated'>;

export type ServiceChange = (
  spec: ServiceSpec,
  service: Service,
) => ServiceSpec | 'rollback' | { readonly toRevision: number };

/** The ID, unless `ref` is its beginning: the managers refuse a change by a prefix that is short enough to be a name. */
const pinned = (ref: string, id: string): string => (id.startsWith(ref) ? ref : id);

/** Builds the update request from the service's current version. */
export async function updateRequest(
  connection: Connection,
  ref: string,
  change: ServiceChange,
  images: ImageWish = {},
): Promise<UpdateServiceRequest> {
  const { service } = await connection.call(ControlService.getService, { ref });
  if (service?.spec === undefined)
    throw new ClusterError('NOT_FOUND', `service ${ref} not found: see 'tsctl service ls'`);
  const next = change(service.spec, service);
  const fields =
    next === 'rollback'
      ? { rollback: true }
      : 'toRevision' in next
        ? next
        : { spec: next, ...images };
  const version = service.meta?.version ?? 0;
  return UpdateServiceRequest.create({ ref: pinned(ref, service.id), version, ...fields });
}

/** The service's spec without autoscaling, and with the number of replicas that it has now, but at least 1. */
export function withoutAutoscale(service: Service): ServiceSpec {
  const { spec = ServiceSpec.create() } = service;
  if (spec.autoscale === undefined) return spec;
  const replicated = { replicas: Math.max(1, replicasOf(service)) };
  return { ...spec, autoscale: undefined, mode: { kind: 'replicated', replicated } };
}

/** Returns the updated service. */
export function changeService(
  warn: (text: string) => void,
  connection: Connection,
  ref: string,
  change: ServiceChange,
  images: ImageWish = {},
): Promise<Service> {
  return untilFresh(async () => {
    const request = await updateRequest(connection, ref, change, images);
    if (request.spec !== undefined) await requireRouteSupport(connection, [request.spec]);
    const answer = await connection.call(ControlService.updateService, request);
    for (const warning of answer.warnings) warn(warning);
    return answer.service ?? Service.create({ id: request.ref });
  });
}

/** Updates the spec of a node, unless `change` returns undefined. Returns whether it was updated. */
export async function changeNode(
  connection: Connection,
  ref: string,
  change: (spec: NodeSpec) => NodeSpec | undefined,
): Promise<boolean> {
  return await untilFresh(async () => {
    const { node } = await connection.call(ControlService.getNode, { ref });
    if (node?.spec === undefined)
      throw new ClusterError('NOT_FOUND', `node ${ref} not found: see 'tsctl node ls'`);
    const spec = change(node.spec);
    if (spec === undefined) return false;
    await connection.call(ControlService.updateNode, {
      ref: pinned(ref, node.id),
      version: node.meta?.version ?? 0,
      spec,
    });
    return true;
  });
}

/** The warnings that are known only once tasks run. The command has succeeded by then, so a failure yields none. */
export async function lateWarnings(
  connection: Connection,
  ref: string,
): Promise<readonly string[]> {
  const answer = await connection.call(ControlService.getService, { ref }).catch(() => undefined);
  return answer?.warnings ?? [];
}
