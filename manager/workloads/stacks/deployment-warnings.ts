/** Effects of a deployment that its list of changes does not show. */
import { humanMemory } from '#lib';
import { MountKind, StackChangeKind, writtenMountsOf } from '#proto';
import type { PortConfig, Service, ServiceSpec, StackChange, StackSpec } from '#proto';
import { kindLabel, nameLabel } from '#spec/namespace';
import { stackOf } from '#spec/stack-label';
import { servicesWith, userOf } from '../secrets/file-users.ts';
import type { ReadTransaction } from '../../store/types.ts';

const warningsMax = 10;

/** A deployment changes only its own services. */
export function staleFileWarnings(
  tx: ReadTransaction,
  stack: string,
  changes: readonly StackChange[],
): readonly string[] {
  const lines = changes.flatMap(({ kind, type, name }) => {
    if (kind !== StackChangeKind.UPDATED || (type !== 'secret' && type !== 'config')) return [];
    const current = tx.byName(type, name)?.revision;
    return servicesWith(tx, type, name).flatMap((service) => {
      const owner = stackOf(service.spec);
      const { serviceName, revision } = userOf(tx, type, name, service);
      if (owner === stack || service.isRemoving || revision === current) return [];
      const remedy =
        owner === ''
          ? `remove and add the ${type} with 'tsctl service update'`
          : `deploy stack ${owner} again`;
      return `service ${serviceName} keeps the earlier data of ${type} ${name}: ${remedy}`;
    });
  });
  return lines.length > warningsMax
    ? [...lines.slice(0, warningsMax), `and ${lines.length - warningsMax} more like these`]
    : lines;
}

const chosenPortsOf = ({ spec }: Pick<Service, 'spec'>): readonly PortConfig[] =>
  spec?.endpoint?.ports.filter(({ publishedPort }) => publishedPort === 0) ?? [];

const hasChosen = (service: Pick<Service, 'spec'>, port: PortConfig): boolean =>
  chosenPortsOf(service).some(
    ({ targetPort, protocol }) => targetPort === port.targetPort && protocol === port.protocol,
  );

/** In Kubernetes a node port stays with its Service, and here with a port of the workload. `before`: the stack's services. */
export function movedPortWarnings(
  before: readonly Service[],
  { namespace, services }: StackSpec,
): readonly string[] {
  if (namespace === '') return [];
  const added = services.flatMap((spec) => {
    const old = before.find((one) => one.spec?.name === spec.name);
    const ports = chosenPortsOf({ spec }).filter((port) => !(old && hasChosen(old, port)));
    return ports.map((port) => ({ service: spec.name, port }));
  });
  return before.flatMap((old) => {
    const spec = services.find(({ name }) => name === old.spec?.name);
    return (old.endpoint?.ports ?? []).flatMap((port) => {
      const heir = added.find((one) => one.port.name === port.name)?.service;
      if (heir === undefined || !hasChosen(old, port) || hasChosen({ spec }, port)) return [];
      return `port ${port.publishedPort} of ${old.spec?.name} is closed, and ${heir} gets another: to keep it, set nodePort: ${port.publishedPort} in the Service`;
    });
  });
}

const titleOf = (spec: ServiceSpec | undefined): string =>
  `${spec?.labels[kindLabel]}/${spec?.labels[nameLabel]}`;

/** Of two workloads with one name, the kind decides which has the plain name of the service. */
export function renamedWarnings(
  before: readonly Service[],
  { namespace, services }: StackSpec,
): readonly string[] {
  return (namespace === '' ? [] : before).flatMap(({ spec: old, isRemoving }) => {
    const heir = services.find(({ name }) => name === old?.name);
    if (isRemoving || heir === undefined || titleOf(heir) === titleOf(old)) return [];
    const moved = services.find((one) => titleOf(one) === titleOf(old));
    if (moved === undefined) return [];
    return `service ${heir.name} now runs ${titleOf(heir)}, and ${titleOf(old)} starts again as ${moved.name}`;
  });
}

/** A volume that was renamed in the file is a new one. */
export function emptyVolumeWarnings(
  before: readonly Service[],
  { services }: StackSpec,
  changes: readonly StackChange[],
): readonly string[] {
  const isNew = (volume: string): boolean =>
    changes.some(
      ({ kind, type, name }) =>
        kind === StackChangeKind.CREATED && type === 'volume' && name === volume,
    );
  return services.flatMap(({ name, task }) => {
    const earlier = writtenMountsOf(before.find(({ spec }) => spec?.name === name)?.spec?.task);
    return writtenMountsOf(task).flatMap(({ kind, source, target }) => {
      const old = earlier.find((one) => one.target === target && one.source !== source);
      return old !== undefined && kind === MountKind.CLUSTER && isNew(source)
        ? `${name}: ${target} is now the new, empty volume ${source}, and its data stays in ${old.source}: to use that data, restore the earlier mount`
        : [];
    });
  });
}

/** After the deployment: volumes that are larger than the files say. */
export function keptSizeWarnings(tx: ReadTransaction, { volumes }: StackSpec): readonly string[] {
  return volumes.flatMap(({ name, storage }) => {
    const sizeBytes = tx.byName('volume', name)?.disk?.sizeBytes ?? 0;
    if (storage === undefined || storage.sizeBytes >= sizeBytes) return [];
    return `volume ${name} keeps its size of ${humanMemory(sizeBytes)}, because volumes cannot shrink`;
  });
}
