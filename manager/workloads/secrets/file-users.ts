/** The users of secrets and configs: shown by inspect, updated by a rotation, and checked before a removal. */
import { ClusterError } from '#lib';
import type { Config, FileReference, Secret, Service, ServiceSpec } from '#proto';
import { FileUser, backupSecrets, hiddenName } from '#proto';
import { filesOfSpec } from '../../store/file-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';
import type { FileKind } from '../../base/objects/refs.ts';
import { servicesWithRouteSecret } from '../../ingress/routes.ts';
import { unscoped } from '../../store/unscoped.ts';

const namedMax = 5;

/** Ids of all revisions with this name, including the current one. */
function revisionsOf(tx: ReadTransaction, kind: FileKind, name: string): readonly string[] {
  const ids: string[] = [];
  for (const { id, spec } of tx.list(kind)) if (spec?.name === name) ids.push(id);
  return ids;
}

/** The services whose current spec uses any revision. */
export function servicesWith(
  tx: ReadTransaction,
  kind: FileKind,
  name: string,
): readonly Service[] {
  const found = new Map<string, Service>();
  for (const fileId of revisionsOf(tx, kind, name))
    for (const service of tx.byIndex('service', 'file', fileId))
      if (filesOfSpec(service.spec?.task).includes(fileId)) found.set(service.id, service);
  for (const service of kind === 'secret' ? servicesWithRouteSecret(tx, name) : [])
    found.set(service.id, service);
  return [...found.values()];
}

/** FAILED_PRECONDITION naming the services that use any revision, or whose tasks still do. */
export function requireUnusedFile(
  tx: ReadTransaction,
  kind: FileKind,
  { id, spec }: Secret | Config,
): void {
  const name = spec?.name ?? id;
  const users = new Set<string>();
  for (const fileId of revisionsOf(tx, kind, name)) {
    for (const service of tx.byIndex('service', 'file', fileId))
      users.add(service.spec?.name ?? service.id);
    for (const task of tx.byIndex('task', 'file', fileId)) {
      users.add(task.serviceName);
      if (users.size > namedMax) break;
    }
  }
  for (const { spec: volume } of kind === 'secret' ? tx.list('volume') : [])
    if (volume !== undefined && backupSecrets(volume.backup).includes(name.toLowerCase()))
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `secret ${name} is in use by the backups of volume ${volume.name}: disable them with` +
          ` 'tsctl volume update --backup-every none ${volume.name}'`,
      );
  for (const { spec: address } of kind === 'secret' ? unscoped(tx).list('floatingAddress') : [])
    if (address?.secret.toLowerCase() === name.toLowerCase())
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `secret ${name} is in use by the floating address ${address.address}: remove that first`,
      );
  for (const { spec: zone } of kind === 'secret' ? unscoped(tx).list('dnsZone') : [])
    if (zone?.secret.toLowerCase() === name.toLowerCase())
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `secret ${name} is in use by DNS zone ${zone.name}: give the zone another secret, or remove it first`,
      );
  for (const routed of kind === 'secret' ? servicesWithRouteSecret(unscoped(tx), name) : [])
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `secret ${name} is in use by a route of service ${tx.get('service', routed.id)?.spec?.name ?? hiddenName}:` +
        ' change or remove that route first',
      { details: { secret: id } },
    );
  if (users.size === 0) return;
  const shown = [...users].slice(0, namedMax).join(', ');
  const more = users.size > namedMax ? ' and others' : '';
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `${kind} ${name} is in use by ${users.size === 1 ? 'service' : 'services'} ${shown}${more}:` +
      ` remove it with 'tsctl service update --${kind}-rm ${name} ${users.size === 1 ? shown : 'SERVICE'}',` +
      ` or remove the ${users.size === 1 ? 'service' : 'services'} first`,
    { details: { [kind]: id } },
  );
}

export function userOf(
  tx: ReadTransaction,
  kind: FileKind,
  name: string,
  service: Service,
): FileUser {
  const revisions = referencesOf(kind, service.spec)
    .filter((one) => one.name === name)
    .map(({ source }) => tx.get(kind, source)?.revision ?? 0);
  return FileUser.create({
    serviceId: service.id,
    serviceName: service.spec?.name ?? '',
    // Routes always use the current revision.
    revision:
      revisions.length > 0 ? Math.min(...revisions) : (tx.byName(kind, name)?.revision ?? 0),
  });
}

function referencesOf(kind: FileKind, spec: ServiceSpec | undefined): readonly FileReference[] {
  const { containers = [], initContainers = [] } = spec?.task ?? {};
  return [...containers, ...initContainers].flatMap((container) => container[`${kind}s`]);
}
