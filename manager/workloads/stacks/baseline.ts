/**
 * Records what a deployment replaces. Services, secrets and volumes are also changed by hand between deployments, so the
 * previous revision does not tell what was running.
 */
import { NetworkSpec, ObjectBaseline, SecretSpec, ServiceBaseline } from '#proto';
import { ServiceSpec, StackBaseline, StackSpec, UpdateState, VolumeSpec } from '#proto';
import type { ContainerSpec, FileReference, MessageCodec, Service, Stack } from '#proto';
import type { FileKind } from '../../base/objects/refs.ts';
import { hasFinished } from '../../leader/orchestrator/run-once.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isKnownToAll } from '../../store/version-gate.ts';
import { areSameDigests, isSame } from '../../base/tasks/task-comparer.ts';
import { updateStateOf } from '../../base/tasks/update-state.ts';
import { servicesOfStack } from './apply-stack.ts';
import { leftForRemoval } from './clean-stack.ts';
import { deployedService, isInProgress } from './deployment-outcome.ts';
import { findStackRevision, serviceStateOf } from './stack-revisions.ts';
import { isStackStopped } from './stop-stack.ts';

const codecs = { network: NetworkSpec, volume: VolumeSpec, secret: SecretSpec, config: SecretSpec };
export type ObjectType = keyof typeof codecs;
export const codecOf = (type: ObjectType): MessageCodec<never> =>
  codecs[type] as unknown as MessageCodec<never>;

/** Whether nobody has changed the object since the deployment. */
export function isObjectAsDeployed(tx: ReadTransaction, entry: ObjectBaseline): boolean {
  const type = entry.type as ObjectType;
  const present = tx.byName(type, entry.name);
  const codec = codecOf(type);
  return (
    present?.id === entry.deployedId &&
    isSame(codec.decode(codec.encode(present.spec as never)), codec.decode(entry.deployedSpec))
  );
}

/** Whether nobody has given the service other tasks, removed it or created it since the deployment. */
export function isServiceAsDeployed(
  tx: ReadTransaction,
  { name, deployed }: ServiceBaseline,
): boolean {
  if (deployed !== undefined) return deployedService(tx, deployed) !== undefined;
  return tx.serviceByName(name)?.isRemoving !== false;
}

/** The parts of a spec that can change without new tasks. */
const settings = [
  'mode',
  'autoscale',
  'labels',
  'update',
  'rollback',
  'automaticUpdate',
  'disruption',
  'job',
  'volumeLoss',
] as const;

/** `spec` with the settings that were changed by hand after `deployed`, such as the number of replicas. */
export function withLaterSettings(
  spec: ServiceSpec,
  deployed: ServiceSpec | undefined,
  present: ServiceSpec | undefined,
): ServiceSpec {
  const kind = spec.mode?.kind;
  if (present === undefined || deployed === undefined) return spec;
  if (present.mode?.kind !== kind || deployed.mode?.kind !== kind) return spec;
  const changed = settings.filter((key) => !isSame(present[key], deployed[key]));
  return { ...spec, ...Object.fromEntries(changed.map((key) => [key, present[key]])) };
}

/**
 * The spec with names in place of ids, which change when an object is rotated or created again. A secret or config that
 * has been replaced keeps its id.
 */
export function withNames(tx: ReadTransaction, spec: ServiceSpec): ServiceSpec {
  const files = (kind: FileKind, list: readonly FileReference[]): readonly FileReference[] =>
    list.map((one) =>
      tx.byName(kind, one.name)?.id === one.source ? { ...one, source: one.name } : one,
    );
  const container = (one: ContainerSpec): ContainerSpec => ({
    ...one,
    secrets: files('secret', one.secrets),
    configs: files('config', one.configs),
  });
  const { task } = spec;
  return {
    ...spec,
    allowFrom: spec.allowFrom.map((id) => tx.get('service', id)?.spec?.name ?? id),
    task: task && {
      ...task,
      containers: task.containers.map(container),
      initContainers: task.initContainers.map(container),
      networks: task.networks.map((one) => ({
        ...one,
        network: tx.get('network', one.network)?.spec?.name ?? one.network,
      })),
    },
  };
}

/** A service before the deployment. */
interface Found {
  readonly service: Service;
  /** Its specs, as from `withNames`. */
  readonly spec: ServiceSpec;
  readonly previousSpec: ServiceSpec | undefined;
}

const isPaused = (service: Service): boolean => updateStateOf(service) === UpdateState.PAUSED;

function entryOf(tx: ReadTransaction, found: Found, after: Service | undefined): ServiceBaseline {
  const { service, previousSpec } = found;
  const { name, mode } = found.spec;
  // The spec of an update that had failed or was never promoted must not reach all tasks.
  const isUnproven =
    isPaused(service) && previousSpec !== undefined && (after === undefined || !isPaused(after));
  return ServiceBaseline.create({
    name,
    spec: ServiceSpec.encode(isUnproven ? { ...previousSpec, mode } : found.spec),
    imageDigests: isUnproven ? service.previousImageDigests : service.imageDigests,
    wasFinished: !isUnproven && hasFinished(service, tx.tasksOfService(service.id)),
  });
}

function isUntouched(before: Service, after: Service | undefined): boolean {
  return (
    before.id === after?.id &&
    before.jobStatus?.lastRun === after.jobStatus?.lastRun &&
    isPaused(before) === isPaused(after) &&
    areSameDigests(before.imageDigests, after.imageDigests) &&
    isSame(before.spec, after.spec)
  );
}

/**
 * What a deployment takes over from the current one, if that has not succeeded: a rollback undoes both. Undefined if
 * that one has no baseline.
 */
function inheritedOf(tx: ReadTransaction, stack: Stack | undefined): StackBaseline | undefined {
  const revision = stack?.lastGoodRevision ?? 0;
  if (stack === undefined || stack.revision === revision) return StackBaseline.create({ revision });
  const { baseline, undone, spec } = findStackRevision(tx, stack, stack.revision);
  if (baseline === undefined) return undone && StackBaseline.create({ revision });
  const deployed = new Map(StackSpec.decode(spec).services.map((one) => [one.name, one]));
  const merged = (entry: ServiceBaseline): ServiceBaseline => {
    if (entry.spec.length === 0) return entry;
    const present = tx.serviceByName(entry.name)?.spec;
    const next = withLaterSettings(
      ServiceSpec.decode(entry.spec),
      deployed.get(entry.name),
      present,
    );
    return { ...entry, spec: ServiceSpec.encode(next) };
  };
  return {
    ...baseline,
    services: baseline.services.filter((one) => isServiceAsDeployed(tx, one)).map(merged),
    objects: baseline.objects.filter((one) => isObjectAsDeployed(tx, one)),
  };
}

function recordServices(
  tx: ReadTransaction,
  stack: string,
  inherited: readonly ServiceBaseline[],
): () => readonly ServiceBaseline[] {
  const known = tx.byName('stack', stack);
  const isLeaving = known === undefined ? (): boolean => false : leftForRemoval(tx, known);
  const living = (): ReadonlyMap<string, Service> =>
    new Map(
      servicesOfStack(tx, stack).flatMap((one) =>
        one.isRemoving ? [] : [[one.spec?.name ?? '', one]],
      ),
    );
  const before = new Map<string, Found>();
  for (const [name, service] of living()) {
    const { spec = ServiceSpec.create(), previousSpec } = service;
    if (isLeaving(name)) continue;
    const previous = previousSpec && withNames(tx, previousSpec);
    before.set(name, { service, spec: withNames(tx, spec), previousSpec: previous });
  }
  return () => {
    const after = living();
    const entries = new Map(inherited.map((one) => [one.name, one]));
    for (const name of new Set([...before.keys(), ...after.keys()])) {
      const [old, next] = [before.get(name), after.get(name)];
      if (entries.has(name) || (old !== undefined && isUntouched(old.service, next))) continue;
      entries.set(
        name,
        old === undefined ? ServiceBaseline.create({ name }) : entryOf(tx, old, next),
      );
    }
    return [...entries.values()].map((entry) => {
      const next = after.get(entry.name);
      return { ...entry, deployed: next && { ...serviceStateOf(next), imageDigests: [] } };
    });
  };
}

function recordObjects(
  tx: ReadTransaction,
  specs: readonly StackSpec[],
  inherited: readonly ObjectBaseline[],
): () => readonly ObjectBaseline[] {
  const stateOf = (type: string, name: string): Pick<ObjectBaseline, 'id' | 'spec'> => {
    const found = tx.byName(type as ObjectType, name);
    if (found === undefined) return { id: '', spec: new Uint8Array(0) };
    return { id: found.id, spec: codecOf(type as ObjectType).encode(found.spec as never) };
  };
  const entries = new Map(inherited.map((one) => [`${one.type}/${one.name}`, one]));
  const parts = {
    network: specs.flatMap(({ networks }) => networks),
    volume: specs.flatMap(({ volumes }) => volumes),
    secret: specs.flatMap(({ secrets }) => secrets.map(({ spec }) => spec)),
    config: specs.flatMap(({ configs }) => configs.map(({ spec }) => spec)),
  };
  for (const [type, list] of Object.entries(parts))
    for (const name of list.map((one) => one?.name ?? ''))
      if (!entries.has(`${type}/${name}`))
        entries.set(
          `${type}/${name}`,
          ObjectBaseline.create({ type, name, ...stateOf(type, name) }),
        );
  return () =>
    [...entries.values()].flatMap((entry) => {
      const { id, spec: bytes } = stateOf(entry.type, entry.name);
      const isKept = id === entry.id && Buffer.compare(bytes, entry.spec) === 0;
      return isKept ? [] : { ...entry, deployedId: id, deployedSpec: bytes };
    });
}

/**
 * Call it before the stack is changed, and the returned function afterwards, in the same transaction. `parts`: have all
 * networks, volumes, secrets and configs that may change. Without a baseline, a rollback restores the last good revision.
 */
export function recordBaseline(
  tx: ReadTransaction,
  name: string,
  parts: readonly StackSpec[],
): () => StackBaseline | undefined {
  const stack = tx.byName('stack', name);
  const inherited = inheritedOf(tx, stack);
  if (inherited === undefined || !isKnownToAll(tx, 'StackRevision.baseline'))
    return () => undefined;
  const services = recordServices(tx, name, inherited.services);
  const objects = recordObjects(tx, parts, inherited.objects);
  const wasStopped =
    isStackStopped(stack) || (stack !== undefined && isInProgress(stack) && inherited.wasStopped);
  return () => ({ ...inherited, wasStopped, services: services(), objects: objects() });
}
