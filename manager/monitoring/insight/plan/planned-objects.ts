/** The objects that a change creates, changes or removes, with the fields that differ. */
import {
  ConfigSpec,
  ContainerSpec,
  NetworkSpec,
  PlannedField,
  PlannedObject,
  SecretSpec,
  ServiceSpec,
  StackChangeKind,
  TaskSpec,
  VolumeSpec,
  toJson,
} from '#proto';
import type { Config, FileReference, ImageDigest, Network, Secret, Service, Volume } from '#proto';
import type { ReadTransaction, StoreEvent } from '../../../store/types.ts';
import { changedFields } from '#spec/plan/field-changes';
import type { Json } from '#spec/plan/field-changes';

/** In the order in which the response lists them. */
const types = ['network', 'volume', 'secret', 'config', 'service'] as const;
type PlannedType = (typeof types)[number];
type Planned = Service | Network | Volume | Secret | Config;

/** The object with a given name, before and after all changes; undefined = none. */
interface Change {
  readonly type: PlannedType;
  readonly name: string;
  readonly before: Planned | undefined;
  readonly after: Planned | undefined;
}

/** The store's state before and after a change. */
export interface States {
  readonly before: ReadTransaction;
  readonly after: ReadTransaction;
}

const isPlanned = (table: string): table is PlannedType => types.some((type) => type === table);

/** An object that is being removed, or a secret that a newer one has replaced, counts as removed. */
function present(state: ReadTransaction, type: PlannedType, name: string): Planned | undefined {
  const found: Planned | undefined = state.byName(type, name);
  return found !== undefined && 'isRemoving' in found && found.isRemoving ? undefined : found;
}

/** `events`: all changes between the two states. */
export function plannedObjects(
  states: States,
  events: readonly StoreEvent[],
): readonly PlannedObject[] {
  const changes = new Map<string, Change>();
  for (const { table: type, object } of events) {
    if (!isPlanned(type)) continue;
    const name = (object as Planned).spec?.name ?? '';
    const [before, after] = [states.before, states.after].map((one) => present(one, type, name));
    changes.set(`${type}/${name}`, { type, name, before, after });
  }
  return [...changes.values()]
    .map((change) => describe(states, change))
    .filter(({ kind }) => kind !== StackChangeKind.UNCHANGED)
    .sort((a, b) => orderOf(a) - orderOf(b) || (a.name < b.name ? -1 : 1));
}

const orderOf = ({ type }: PlannedObject): number => types.findIndex((one) => one === type);

function describe(states: States, { type, name, before, after }: Change): PlannedObject {
  const { CREATED, UPDATED, REMOVED, UNCHANGED } = StackChangeKind;
  if (after === undefined) {
    const kind = before === undefined ? UNCHANGED : REMOVED;
    return PlannedObject.create({ kind, type, name });
  }
  const fields = [
    ...changedFields(
      before && fieldsOf(states.before, type, before),
      fieldsOf(states.after, type, after),
    ),
    ...hiddenChanges(type, before, after),
  ];
  const kind = before === undefined ? CREATED : fields.length > 0 ? UPDATED : UNCHANGED;
  return PlannedObject.create({ kind, type, name, fields });
}

function fieldsOf(state: ReadTransaction, type: PlannedType, object: Planned): Json {
  switch (type) {
    case 'service':
      return readableService(state, object as Service);
    case 'network':
      return withoutName(toJson(NetworkSpec, (object as Network).spec ?? NetworkSpec.create()));
    case 'volume':
      return withoutName(toJson(VolumeSpec, (object as Volume).spec ?? VolumeSpec.create()));
    case 'secret':
      return withoutName(toJson(SecretSpec, (object as Secret).spec ?? SecretSpec.create()));
    case 'config':
      return withoutName(toJson(ConfigSpec, (object as Config).spec ?? ConfigSpec.create()));
  }
}

function withoutName(fields: Json): Json {
  const { name: _, ...others } = fields as Readonly<Record<string, Json>>;
  return others;
}

const hidden = '"(hidden)"';

/** Reports that data or credentials change, without showing their values. */
function hiddenChanges(
  type: PlannedType,
  before: Planned | undefined,
  after: Planned,
): readonly PlannedField[] {
  if (type === 'service')
    return areSameCredentials(before as Service | undefined, after as Service)
      ? []
      : [PlannedField.create({ path: 'registryAuth', before: hidden, after: hidden })];
  if (type !== 'secret' && type !== 'config') return [];
  const [old, next] = [before as Secret | undefined, after as Secret];
  if (old === undefined || Buffer.compare(old.data, next.data) === 0) return [];
  return [PlannedField.create({ path: 'data', before: hidden, after: hidden })];
}

type Fields = Readonly<Record<string, Json>>;

function withDigest(image: string, digests: readonly ImageDigest[]): string {
  const digest = digests.find((known) => known.image === image)?.digest ?? '';
  return digest === '' ? image : `${image}@${digest}`;
}

const byName = (files: readonly FileReference[]): readonly FileReference[] =>
  files.map((one) => (one.name === '' ? one : { ...one, source: one.name, name: '' }));

/** Without registry credentials. */
function containerFields(container: ContainerSpec, { imageDigests }: Service): Fields {
  return toJson(ContainerSpec, {
    ...container,
    name: '',
    image: withDigest(container.image, imageDigests),
    secrets: byName(container.secrets),
    configs: byName(container.configs),
    registryAuth: undefined,
  }) as Fields;
}

function named(containers: readonly ContainerSpec[], service: Service): Fields | undefined {
  if (containers.length === 0) return undefined;
  return Object.fromEntries(containers.map((one) => [one.name, containerFields(one, service)]));
}

/**
 * A service in readable form: names instead of ids, and its first container's fields next to the service's own.
 * The fields of its spec by name; `tx` resolves the objects that it refers to.
 */
function readableService(tx: ReadTransaction, service: Service): Fields {
  const spec = service.spec ?? ServiceSpec.create();
  const task = spec.task ?? TaskSpec.create();
  const [first = ContainerSpec.create(), ...others] = task.containers;
  const serviceName = (id: string): string => tx.get('service', id)?.spec?.name ?? id;
  const networkName = (id: string): string => tx.get('network', id)?.spec?.name ?? id;
  const ofService = toJson(ServiceSpec, {
    ...spec,
    name: '',
    task: undefined,
    allowFrom: spec.allowFrom.map(serviceName),
    dependsOn: spec.dependsOn.map((one) => ({ ...one, service: serviceName(one.service) })),
  }) as Fields;
  const ofTask = toJson(TaskSpec, {
    ...task,
    containers: [],
    initContainers: [],
    networks: task.networks.map((one) => ({ ...one, network: networkName(one.network) })),
  }) as Fields;
  const containers = named(others, service);
  const initContainers = named(task.initContainers, service);
  return {
    ...containerFields(first, service),
    ...ofTask,
    ...ofService,
    ...(containers && { containers }),
    ...(initContainers && { initContainers }),
  };
}

/** Whether both have the same registry credentials. */
function areSameCredentials(a: Service | undefined, b: Service | undefined): boolean {
  const credentials = (service: Service | undefined): string => {
    const { containers = [], initContainers = [] } = service?.spec?.task ?? {};
    return JSON.stringify([...initContainers, ...containers].map((one) => one.registryAuth ?? ''));
  };
  return credentials(a) === credentials(b);
}
