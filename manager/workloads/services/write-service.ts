/** Writes a created or updated service, on its own or as part of a stack. */
import { ClusterError, assert } from '#lib';
import type { Ms } from '#lib';
import { DependencyStatus, Service, ServiceSpec, isStandalone, isUnstartedContainer } from '#proto';
import type { ContainerSpec, FileReference, ImageDigest, TaskSpec, UpdateStatus } from '#proto';
import { requireDistinctTargets } from '#spec/validation';
import { stackLabel, stackOf } from '#spec/stack-label';
import { findFile } from '../../base/objects/refs.ts';
import type { FileKind } from '../../base/objects/refs.ts';
import { reviseService } from '../../base/objects/revisions.ts';
import { withJobStatus, withoutRun } from '../../leader/orchestrator/job-runs.ts';
import { hasFinished } from '../../leader/orchestrator/run-once.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { stoppedNote } from '../../base/tasks/halted.ts';
import { isJobSpec, isUnscheduledJob } from '../../base/tasks/job-config.ts';
import { withSpec } from './next-service.ts';
import { keepCredentials } from './normalise-spec.ts';
import { resolveDependencies, waitingForAll } from './service-dependencies.ts';
import { resolveNetworks } from './service-networks.ts';
import { requireMountCopies } from '../../volumes/require-copies.ts';
import { resolveVolumes } from '../../volumes/service-volumes.ts';
import { resolveRoutes } from './service-routes.ts';
import { withLiveCount } from '../../base/objects/live-count.ts';
import { requireOwnData } from './service-autoscale.ts';

export function requireNameFree(tx: ReadTransaction, name: string): void {
  const taken = tx.serviceByName(name);
  if (taken === undefined) return;
  throw new ClusterError(
    'ALREADY_EXISTS',
    taken.isRemoving
      ? `service ${name} is still being removed: try again once removal has finished, or choose another --name`
      : `service ${name} already exists: choose another --name or remove it with` +
          ` 'tsctl service rm ${name}'`,
    { details: { service: taken.id } },
  );
}

/**
 * The spec with secrets and configs resolved to ids. An id that a rotation removed is replaced by the current
 * revision's id. NOT_FOUND, AMBIGUOUS_NAME; INVALID_SPEC for two files or mounts with the same target.
 */
function resolveFiles(tx: ReadTransaction, spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  return task === undefined ? spec : { ...spec, task: withFiles(tx, task) };
}

function withFiles(tx: ReadTransaction, task: TaskSpec): TaskSpec {
  const hasFiles = ({ secrets, configs }: ContainerSpec): boolean =>
    secrets.length + configs.length > 0;
  if (![...task.containers, ...task.initContainers].some(hasFiles)) return task;
  const resolve = (container: ContainerSpec): ContainerSpec => {
    if (!hasFiles(container)) return container;
    const resolved = {
      ...container,
      secrets: container.secrets.map((one) => resolveOne(tx, 'secret', one)),
      configs: container.configs.map((one) => resolveOne(tx, 'config', one)),
    };
    requireDistinctTargets(resolved);
    return resolved;
  };
  return {
    ...task,
    containers: task.containers.map(resolve),
    initContainers: task.initContainers.map(resolve),
  };
}

function resolveOne(tx: ReadTransaction, kind: FileKind, reference: FileReference): FileReference {
  const { source, name } = reference;
  const isGone = name !== '' && tx.get(kind, source) === undefined;
  const found = findFile(tx, kind, isGone ? name : source);
  return { ...reference, source: found.id, name: found.spec?.name ?? '' };
}

/**
 * Resolves a spec's references: networks, allowed services, secrets and configs to ids, mounts to cluster volumes,
 * and dependencies to names. `before`: the service's current spec.
 */
export function resolveReferences(
  tx: ReadTransaction,
  spec: ServiceSpec,
  before?: ServiceSpec,
): ServiceSpec {
  const resolved = resolveVolumes(
    tx,
    resolveFiles(
      tx,
      resolveNetworks(tx, resolveDependencies(tx, resolveRoutes(tx, spec, before), before)),
    ),
  );
  requireOwnData(tx, resolved);
  requireMountCopies(tx, resolved, before);
  return resolved;
}

function modeOf(spec: ServiceSpec): string {
  return spec.mode?.kind ?? 'replicated';
}

export const isSameMode = (a: ServiceSpec, b: ServiceSpec): boolean => modeOf(a) === modeOf(b);

/** The files of a standalone container are changes to its image. */
function requireSameFiles({ name, task: before }: ServiceSpec, { task }: ServiceSpec): void {
  const isSameImage = before?.containers[0]?.image === task?.containers[0]?.image;
  if (isSameImage && isStandalone(before) === isStandalone(task)) return;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `the update would replace the files of container ${name}: use 'docker rm' and 'docker run'`,
  );
}

/** Resolves a validated spec as the new spec of an existing service. */
export function specAfter(tx: ReadTransaction, current: Service, given: ServiceSpec): ServiceSpec {
  const old = current.spec;
  assert(old !== undefined, 'a stored service has a spec');
  const spec = keepCredentials(resolveReferences(tx, given, old), old);
  if (isStandalone(old.task) || isStandalone(spec.task)) requireSameFiles(old, spec);
  if (spec.name !== old.name && isStandalone(old.task)) requireNameFree(tx, spec.name);
  else if (spec.name !== old.name)
    throw new ClusterError(
      'UNIMPLEMENTED',
      `renaming services is not supported: ${old.name} cannot become ${spec.name.slice(0, 63)};` +
        ' create a new service and remove the old one',
    );
  if (current.isStopped && stackOf(spec) !== stackOf(old))
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the label ${stackLabel} cannot be changed, because ${stoppedNote(current)}`,
    );
  if (!isSameMode(spec, old))
    throw new ClusterError(
      'UNIMPLEMENTED',
      `service mode change is not allowed: ${old.name} is ${modeOf(old)}; create a new service and` +
        ' remove the old one',
    );
  return spec;
}

export function newService(
  id: string,
  spec: ServiceSpec,
  imageDigests: readonly ImageDigest[],
  nowMs: Ms,
): Service {
  const dependencyStatus = waitingForAll(spec);
  const service = Service.create({ id, spec, imageDigests, specVersion: 1, dependencyStatus });
  return isJobSpec(spec)
    ? withJobStatus(service, undefined, nowMs)
    : withLiveCount(undefined, service, nowMs);
}

export interface ServiceChange {
  /** With references resolved to ids. */
  readonly spec: ServiceSpec;
  readonly imageDigests: readonly ImageDigest[];
  readonly nowMs: Ms;
  /** The status of an update that is a rollback. */
  readonly rollback?: UpdateStatus | undefined;
}

export function serviceAfter(current: Service, change: ServiceChange): Service {
  const { spec, imageDigests, nowMs, rollback } = change;
  const next = withSpec(current, spec, imageDigests, rollback);
  if (rollback !== undefined && isUnscheduledJob(spec)) return withoutRun(next, current, nowMs);
  // `docker rename` and `stop` do not start it.
  const isSameRun =
    isStandalone(spec.task) &&
    next.specVersion === current.specVersion &&
    isUnstartedContainer(spec) === isUnstartedContainer(current.spec);
  return isJobSpec(spec) && !isSameRun ? withJobStatus(next, current, nowMs) : next;
}

/** The spec with `forceUpdate` incremented, so that an update replaces all tasks. */
export const withNewTasks = (spec: ServiceSpec): ServiceSpec =>
  spec.task === undefined
    ? spec
    : { ...spec, task: { ...spec.task, forceUpdate: spec.task.forceUpdate + 1 } };

/**
 * Restarts the dependents that are set to restart with the services in `names`, whose tasks an update replaces. Each
 * waits for all of its dependencies that get new tasks. `replaced`: services whose tasks are replaced anyway. A
 * rollback does not restart jobs and services that have finished.
 */
export function restartDependents(
  tx: WriteTransaction,
  names: readonly string[],
  nowMs: Ms,
  isRollback: boolean,
  replaced: ReadonlySet<string> = new Set(),
): void {
  const changing = new Set(names.map((name) => name.toLowerCase()));
  const restarted: Service[] = [];
  // Also visits names that are added during the loop.
  for (const name of changing)
    for (const service of tx.byIndex('service', 'restartedWith', name)) {
      const { spec, isRemoving } = service;
      if (spec?.task === undefined || isRemoving || changing.has(spec.name.toLowerCase())) continue;
      if (
        isRollback &&
        (isUnscheduledJob(spec) || hasFinished(service, tx.tasksOfService(service.id)))
      )
        continue;
      changing.add(spec.name.toLowerCase());
      if (!replaced.has(spec.name)) restarted.push(service);
    }
  for (const service of restarted) {
    const { spec = ServiceSpec.create(), imageDigests, dependencyStatus } = service;
    const next = serviceAfter(service, { spec: withNewTasks(spec), imageDigests, nowMs });
    const awaited = spec.dependsOn
      .map((one) => one.service)
      .filter((name) => changing.has(name.toLowerCase()));
    const waitingFor = [...new Set([...(dependencyStatus?.waitingFor ?? []), ...awaited])];
    const status = DependencyStatus.create({
      waitingFor,
      wasStopped: dependencyStatus?.wasStopped === true,
    });
    reviseService(tx, service, { ...next, dependencyStatus: status }, nowMs);
  }
}
