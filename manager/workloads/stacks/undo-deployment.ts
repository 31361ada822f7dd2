/** Returns the objects that the current deployment changed to their baseline. */
import { ServiceSpec, StackAdditions, StackChange, StackChangeKind, StackSpec } from '#proto';
import type {
  ContainerSpec,
  FileReference,
  ImageDigest,
  ObjectBaseline,
  ServiceBaseline,
  StackBaseline,
  StackRevision,
} from '#proto';
import { stackOf } from '#spec/stack-label';
import type { FileKind } from '../../base/objects/refs.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isJobSpec } from '../../base/tasks/job-config.ts';
import { isRunning, isWanted } from '../../base/tasks/task-state.ts';
import { withPresentDisk } from '../../volumes/volume-changes.ts';
import { codecOf, isObjectAsDeployed, isServiceAsDeployed, withLaterSettings } from './baseline.ts';
import type { ObjectType } from './baseline.ts';
import { deployedService } from './deployment-outcome.ts';

export interface RestoredService {
  readonly spec: ServiceSpec;
  readonly imageDigests: readonly ImageDigest[];
  /** It runs once, and has already done so with this spec. */
  readonly isFinished?: boolean;
}

export interface Undone {
  /** What was written already: everything but services. */
  readonly changes: readonly StackChange[];
  /** The services to write. */
  readonly services: readonly RestoredService[];
  /** The objects to remove. */
  readonly added: StackAdditions;
}

/** False if the earlier version no longer exists. */
function restoreObject(tx: WriteTransaction, entry: ObjectBaseline): boolean {
  const type = entry.type as ObjectType;
  const [earlier, present] = [tx.get(type, entry.id), tx.get(type, entry.deployedId)];
  if (earlier === undefined || present === undefined) return false;
  const spec = codecOf(type).decode(entry.spec);
  if ('epoch' in earlier) tx.update('volume', { ...earlier, spec: withPresentDisk(earlier, spec) });
  else if (earlier.id === present.id) tx.update(type, { ...earlier, spec });
  else if ('isReplaced' in earlier && 'isReplaced' in present) {
    tx.update(type, { ...present, isReplaced: true });
    tx.update(type, { ...earlier, spec, isReplaced: false });
  }
  return true;
}

/** Without references to services that were removed by hand, or removed themselves. */
function withoutDangling(
  tx: ReadTransaction,
  spec: ServiceSpec,
  restored: ReadonlySet<string>,
): ServiceSpec {
  const exists = (name: string): boolean =>
    restored.has(name) || tx.serviceByName(name) !== undefined;
  const known = new Set(tx.serviceByName(spec.name)?.spec?.dependsOn.map(({ service }) => service));
  return {
    ...spec,
    allowFrom: spec.allowFrom.filter(exists),
    dependsOn: spec.dependsOn.filter(
      ({ service, isOptional }) => isOptional || exists(service) || known.has(service),
    ),
  };
}

/**
 * The stack does not own the secrets and configs of others, so a rollback uses their present data. After a failure,
 * tasks that still run with the earlier data stay, since the new data may be what has failed.
 */
function withOthersFiles(tx: ReadTransaction, spec: ServiceSpec, isForced: boolean): ServiceSpec {
  const tasks = isForced ? [] : [...tx.tasksOfService(tx.serviceByName(spec.name)?.id ?? '')];
  const inUse = tasks
    .filter((task) => isWanted(task) && isRunning(task))
    .flatMap((task) => [...(task.spec?.containers ?? []), ...(task.spec?.initContainers ?? [])])
    .flatMap(({ secrets, configs }) => [...secrets, ...configs]);
  const files = (kind: FileKind, list: readonly FileReference[]): readonly FileReference[] =>
    list.map((one) => {
      const present = tx.byName(kind, one.name)?.spec;
      const isOthers = present !== undefined && stackOf(present) !== stackOf(spec);
      const isRunningWith = inUse.some(({ source }) => source === one.source);
      return isOthers && !isRunningWith ? { ...one, source: one.name } : one;
    });
  const container = (one: ContainerSpec): ContainerSpec => ({
    ...one,
    secrets: files('secret', one.secrets),
    configs: files('config', one.configs),
  });
  const { task } = spec;
  return {
    ...spec,
    task: task && {
      ...task,
      containers: task.containers.map(container),
      initContainers: task.initContainers.map(container),
    },
  };
}

/** The deployment's unchanged services. Writing them again retries those that have failed because of its changes. */
function untouchedOf(
  tx: ReadTransaction,
  revision: StackRevision,
  { services: changed }: StackBaseline,
): readonly RestoredService[] {
  const names = new Set(changed.map(({ name }) => name));
  return revision.services.flatMap((state) => {
    const { spec, imageDigests = [] } = deployedService(tx, state) ?? {};
    return spec === undefined || names.has(spec.name) || isJobSpec(spec)
      ? []
      : { spec, imageDigests };
  });
}

/**
 * Changes made by hand since the deployment stay. `isForced`: except to the tasks of services that it changed. Volumes
 * are never removed.
 */
export function undoDeployment(
  tx: WriteTransaction,
  revision: StackRevision,
  baseline: StackBaseline,
  isForced: boolean,
): Undone {
  const objects = baseline.objects.filter((one) => isObjectAsDeployed(tx, one));
  const changes: StackChange[] = [];
  for (const entry of objects)
    if (restoreObject(tx, entry))
      changes.push(
        StackChange.create({ kind: StackChangeKind.UPDATED, type: entry.type, name: entry.name }),
      );
  const entries = baseline.services.filter((one) => isForced || isServiceAsDeployed(tx, one));
  const earlier = entries.filter(({ spec }) => spec.length > 0);
  const names = new Set(earlier.map(({ name }) => name));
  const deployed = new Map(StackSpec.decode(revision.spec).services.map((one) => [one.name, one]));
  const restoredOf = ({
    name,
    spec,
    imageDigests,
    wasFinished,
  }: ServiceBaseline): RestoredService => {
    const present = tx.serviceByName(name)?.spec;
    const merged = withLaterSettings(ServiceSpec.decode(spec), deployed.get(name), present);
    const restored = withOthersFiles(tx, withoutDangling(tx, merged, names), isForced);
    return { spec: restored, imageDigests, isFinished: wasFinished };
  };
  const addedOf = (type: ObjectType): readonly string[] =>
    objects.flatMap((one) => (one.type === type && one.id === '' ? one.name : []));
  return {
    changes,
    services: [...earlier.map(restoredOf), ...untouchedOf(tx, revision, baseline)],
    added: StackAdditions.create({
      services: entries.flatMap(({ name }) => (names.has(name) ? [] : name)),
      networks: addedOf('network'),
      secrets: addedOf('secret'),
      configs: addedOf('config'),
    }),
  };
}
