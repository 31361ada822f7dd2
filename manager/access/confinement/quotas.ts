/** How much of the cluster one stack may take without the host permission. Pure. */
import { ContainerSpec, TaskSpec, clusterMountsOf, replicasMaxOf, reservationsOf } from '#proto';
import type { Mount, Node, Resources, Service, Volume, VolumeStorage } from '#proto';
import { limits } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import type { AnyObject, ReadTransaction, TableName, TableTypes } from '../../store/types.ts';
import { isGlobal } from '../../base/tasks/service-config.ts';
import { slotMounting } from '../../volumes/claims.ts';
import { onStacks } from '#spec/catalogue/table';
import type { FieldNeed } from './rights.ts';

/** By what is counted, in the words of the refusal. */
type Amounts = ReadonlyMap<string, number>;

const fixedQuotas: Amounts = new Map([
  ['services', limits.stackServicesMax],
  ['tasks', 500],
  ['published ports', 200],
  ['networks', 50],
  ['volumes', 1_000],
  ['secrets', 500],
  ['configs', 500],
  ['bytes of secrets', 4 << 20],
  ['bytes of configs', 4 << 20],
]);

const fieldsOf: Readonly<Record<string, string>> = {
  tasks: 'spec.mode',
  'published ports': 'spec.endpoint.ports',
};
const reservationsField = 'spec.task.resources.reservations';

function resourceAmounts(resources: Resources | undefined, count: number): [string, number][] {
  const { cpuNano = 0, memoryBytes = 0, generic = {} } = resources ?? {};
  const all = { ...generic, millicores: cpuNano / 1e6, 'bytes of memory': memoryBytes };
  return Object.entries(all).map(([what, amount]) => [`reserved ${what}`, amount * count]);
}

function tasksOf(tx: ReadTransaction, service: Service): number {
  if (isGlobal(service)) return tx.count('node');
  const mode = service.spec?.mode;
  const concurrent = mode?.kind === 'replicatedJob' ? mode.replicatedJob.maxConcurrent : 0;
  return Math.min(replicasMaxOf(service.spec), concurrent || Infinity);
}

const diskBytes = 'reserved bytes of disk';

/** A second copy and a standby copy each take as much again. */
const bytesOf = (storage: VolumeStorage | undefined, sizeBytesMin = 0): number =>
  Math.max(storage?.sizeBytes ?? 0, sizeBytesMin) *
  ((storage?.copies || 1) + (storage?.standbyPeriodMs ? 1 : 0));

const volumeBytes = ({ spec, disk }: Volume): number => bytesOf(spec?.storage, disk?.sizeBytes);

/** What the volumes take that the mounts ask for, beyond what those among `existing` have. */
function mountBytes(service: Service, existing: readonly Volume[]): number {
  const { spec } = service;
  const sized = clusterMountsOf(spec?.task).filter(({ storage }) => storage !== undefined);
  const bytesFor = (mount: Mount): number => {
    const count = mount.source.includes('{{') ? replicasMaxOf(spec) : 1;
    const containers = [ContainerSpec.create({ mounts: [mount] })];
    const alone = spec && { ...spec, task: TaskSpec.create({ containers }) };
    const [prefix = ''] = mount.source.toLowerCase().split('{{');
    return existing
      .filter((one) => one.spec?.name.toLowerCase().startsWith(prefix))
      .filter((one) => (slotMounting(service, alone, one.spec?.name ?? '') ?? Infinity) <= count)
      .reduce(
        (left, one) => left - Math.min(volumeBytes(one), bytesOf(mount.storage)),
        count * bytesOf(mount.storage),
      );
  };
  const distinct = new Map(sized.map((mount) => [mount.source, mount]));
  return distinct.values().reduce((total, mount) => total + bytesFor(mount), 0);
}

/** Of the stack's volumes, and of those that its tasks have yet to create or grow. */
function diskBytesOf(tx: ReadTransaction, stack: string): number {
  const volumes = [...tx.list('volume')].filter(
    ({ spec, isRemoving }) => !isRemoving && stackOf(spec) === stack,
  );
  const services = [...tx.byIndex('service', 'stack', stack)].filter((one) => !one.isRemoving);
  return [...volumes.map(volumeBytes), ...services.map((one) => mountBytes(one, volumes))].reduce(
    (total, bytes) => total + bytes,
    0,
  );
}

/** What volumes with a size have of the node's disk, and may still take. */
function diskCapacity({ description }: Node): number {
  const { freeBytes = 0, copies = [] } = description?.volumeReport ?? {};
  return copies.reduce((total, { disk }) => total + (disk?.sizeBytes ?? 0), freeBytes);
}

export type Counted = Extract<TableName, 'service' | 'network' | 'volume' | 'secret' | 'config'>;

function amountsOf(tx: ReadTransaction, table: Counted, object: AnyObject | undefined): Amounts {
  const isGone =
    object === undefined ||
    ('isRemoving' in object && object.isRemoving) ||
    ('isReplaced' in object && object.isReplaced);
  if (isGone) return new Map();
  const amounts = new Map([[`${table}s`, 1]]);
  if ('data' in object) amounts.set(`bytes of ${table}s`, object.data.length);
  if (table === 'volume') amounts.set(diskBytes, volumeBytes(object as Volume));
  if (table !== 'service') return amounts;
  const service = object as Service;
  const tasks = tasksOf(tx, service);
  return new Map([
    ...amounts,
    // The number of nodes is not the deployer's choice.
    ['tasks', isGlobal(service) ? 1 : tasks],
    ['published ports', service.spec?.endpoint?.ports.length ?? 0],
    [diskBytes, mountBytes(service, [])],
    ...resourceAmounts(reservationsOf(service.spec?.task), tasks),
  ]);
}

function sum(all: Iterable<Iterable<readonly [string, number]>>): Amounts {
  const total = new Map<string, number>();
  for (const amounts of all)
    for (const [what, amount] of amounts) total.set(what, (total.get(what) ?? 0) + amount);
  return total;
}

/**
 * The quotas that the stack exceeds, among those of which these changes of one table take more. A stack may reserve half
 * of what the nodes have.
 */
export function* quotaNeeds(
  tx: ReadTransaction,
  stack: string,
  table: Counted,
  changes: readonly { readonly before?: AnyObject; readonly after?: AnyObject }[],
): Generator<FieldNeed> {
  const isOwn = (one: AnyObject | undefined): boolean =>
    stackOf((one as TableTypes[Counted] | undefined)?.spec) === stack;
  const total = (objects: readonly (AnyObject | undefined)[]): Amounts =>
    sum(objects.filter(isOwn).map((one) => amountsOf(tx, table, one)));
  const earlier = total(changes.map(({ before }) => before));
  const grown = [...total(changes.map(({ after }) => after))].filter(
    ([what, amount]) => amount > (earlier.get(what) ?? 0),
  );
  if (grown.length === 0) return;
  const used = total([
    ...(table === 'service' ? tx.byIndex(table, 'stack', stack) : tx.list(table)),
  ]);
  const capacity = sum(
    [...tx.list('node')].map((node) => [
      ...resourceAmounts(node.description?.resources, 1),
      [diskBytes, diskCapacity(node)] as const,
    ]),
  );
  for (const [what] of grown) {
    const fixed = fixedQuotas.get(what);
    const max = fixed ?? Math.ceil((capacity.get(what) || Infinity) / 2);
    const isDisk = what === diskBytes;
    const field = fixed === undefined && !isDisk ? reservationsField : (fieldsOf[what] ?? 'spec');
    if ((isDisk ? diskBytesOf(tx, stack) : (used.get(what) ?? 0)) > max)
      yield { ...onStacks(`having more than ${max} ${what}`, 'use less'), field };
  }
}
