/** Updates a service, or rolls it back to an earlier revision. */
import { ClusterError, withRemedy } from '#lib';
import type { ContainerSpec, FileReference, ServiceSpec, UpdateServiceRequest } from '#proto';
import { ImageDigest, Service, UpdateState, UpdateStatus, mainContainer } from '#proto';
import { checkedServiceSpec, invalid, validateAutoscale } from '#spec/validation';
import { digestsAfter, imagesToResolve } from '../../images/index.ts';
import type { ImageToResolve } from '../../images/index.ts';
import { redactServiceSpec } from '../../base/objects/redact.ts';
import { findService } from '../../base/objects/refs.ts';
import { reviseService, revisedOf, revisionOf, revisionsOf } from '../../base/objects/revisions.ts';
import { withoutSecondRun } from '../../leader/orchestrator/run-once.ts';
import { requireOwnCertificates } from '../../ingress/certificates/own-certificates-io.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isTaskChanged, keepCredentials } from './normalise-spec.ts';
import { requireDependencies } from './service-dependencies.ts';
import { requireNoServiceConflict } from './service-networks.ts';
import { resolveReferences, restartDependents, serviceAfter, specAfter } from './write-service.ts';
import { attachAuthServers } from './service-routes.ts';
import { requireNoFixedCount } from './service-autoscale.ts';
import { withAutoscaleOf } from '../../base/objects/live-count.ts';

export interface Restored {
  readonly spec: ServiceSpec;
  readonly imageDigests: readonly ImageDigest[];
}

/** Refers to secrets and configs by name, so that their current content is used. */
function withCurrentFiles(spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  const named = (files: readonly FileReference[]): readonly FileReference[] =>
    files.map((one) => ({ ...one, source: one.name || one.source }));
  const next = (container: ContainerSpec): ContainerSpec => ({
    ...container,
    secrets: named(container.secrets),
    configs: named(container.configs),
  });
  return {
    ...spec,
    task: task && {
      ...task,
      containers: task.containers.map(next),
      initContainers: task.initContainers.map(next),
    },
  };
}

/**
 * What a rollback to this revision restores: everything but the number of replicas and autoscaling. Current registry credentials
 * take precedence, since earlier ones may have been revoked.
 */
function restoredOf(tx: ReadTransaction, current: Service, number: number): Restored {
  const name = current.spec?.name ?? '';
  if (number === revisionOf(current).number)
    throw new ClusterError('FAILED_PRECONDITION', `service ${name} already has revision ${number}`);
  const found = revisionsOf(tx, current.id).find(({ info }) => info?.number === number);
  const revised = found && revisedOf(found);
  if (revised?.spec === undefined)
    throw new ClusterError(
      'NOT_FOUND',
      `service ${name} has no revision ${number}: see 'tsctl service history ${name}'`,
    );
  const { spec, imageDigests } = revised;
  const bare = redactServiceSpec(spec) ?? spec;
  const known = keepCredentials(keepCredentials(bare, current.spec ?? spec), spec);
  const mode = current.spec?.mode ?? spec.mode;
  return {
    spec: { ...withAutoscaleOf(withCurrentFiles(known), current.spec), mode },
    imageDigests,
  };
}

/** Runs `resolve` and prefixes its errors, which name objects removed since, with the revision and service. */
function explained<T>(name: string, what: string, resolve: () => T): T {
  try {
    return resolve();
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    throw new ClusterError(
      error.code,
      `${what} of service ${name} cannot be restored: ${error.message}`,
      { details: error.details, cause: error },
    );
  }
}

export function requireSpec(spec: ServiceSpec | undefined): ServiceSpec {
  if (spec === undefined) throw invalid('spec', 'the request has no service spec');
  return spec;
}

export const isRollback = ({ rollback, toRevision = 0 }: UpdateServiceRequest): boolean =>
  rollback || toRevision > 0;

/** Rejects an update if the service is being removed or the request's version is stale. */
function requireUpdatable(current: Service, request: UpdateServiceRequest): void {
  const name = current.spec?.name ?? '';
  if (current.isRemoving)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `service ${name} is being removed: create it again once removal has finished`,
    );
  const version = current.meta?.version ?? 0;
  if (request.version === 0 && !isRollback(request))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `the update of service ${name} has no version: send the version that was read`,
    );
  if (request.version !== 0 && request.version !== version)
    throw withRemedy(
      'STALE_VERSION',
      `service ${name} has changed since version ${request.version} (now ${version})`,
      'read it again and retry the change',
      { version: String(version) },
    );
}

/** Spec and digests that a rollback restores. */
function rolledBack(
  tx: ReadTransaction,
  current: Service,
  { rollback, toRevision = 0 }: UpdateServiceRequest,
): Restored {
  const name = current.spec?.name ?? '';
  if (toRevision > 0) {
    if (rollback)
      throw new ClusterError('INVALID_ARGUMENT', 'to_revision and rollback are mutually exclusive');
    const restored = restoredOf(tx, current, toRevision);
    const resolve = (): ServiceSpec => {
      validateAutoscale(restored.spec);
      return resolveReferences(tx, restored.spec, restored.spec);
    };
    return { ...restored, spec: explained(name, `revision ${toRevision}`, resolve) };
  }
  if (current.previousSpec === undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `service ${name} has no previous spec to roll back to: it was never updated`,
    );
  const { previousSpec } = current;
  // Its autoscaling may be newer than its reservations and routes.
  explained(name, 'the previous spec', () => validateAutoscale(previousSpec));
  const spec = resolveReferences(tx, previousSpec, previousSpec);
  return { spec, imageDigests: current.previousImageDigests };
}

function nextSpec(
  tx: ReadTransaction,
  current: Service,
  request: UpdateServiceRequest,
): ServiceSpec {
  const spec = specAfter(tx, current, checkedServiceSpec(requireSpec(request.spec)));
  requireOwnCertificates(tx, spec, current.spec);
  requireNoFixedCount(current.spec, spec);
  return spec;
}

/** The images to resolve for an update: new ones, and the main image if its tag should be resolved again. */
export function toResolve(
  tx: ReadTransaction,
  request: UpdateServiceRequest,
): readonly ImageToResolve[] {
  if (isRollback(request)) return [];
  const current = findService(tx, request.ref);
  requireUpdatable(current, request);
  const spec = nextSpec(tx, current, request);
  return imagesToResolve({
    spec: spec.task,
    present: current.imageDigests,
    isReplacing: isTaskChanged(current.spec ?? spec, spec),
    updatedImage:
      request.isImageUpdated === true ? mainContainer(spec.name, spec.task)?.image : undefined,
  });
}

/**
 * The service after `request`. `found`: digests that were resolved for this update.
 */
function updated(
  tx: ReadTransaction,
  current: Service,
  request: UpdateServiceRequest,
  found: readonly ImageDigest[],
  nowMs: number,
): Service {
  requireUpdatable(current, request);
  const restored = isRollback(request) ? rolledBack(tx, current, request) : undefined;
  const spec = restored?.spec ?? nextSpec(tx, current, request);
  requireNoServiceConflict(tx, current.id, spec);
  requireDependencies(tx, spec);
  const imageDigests =
    restored?.imageDigests ?? digestsAfter(spec.task, current.imageDigests, found);
  const rollbackStatus = UpdateStatus.create({
    state: UpdateState.ROLLBACK_STARTED,
    startedAtMs: nowMs,
    message: 'rollback requested by the user',
  });
  const rollback = restored && rollbackStatus;
  const next = serviceAfter(current, { spec, imageDigests, nowMs, rollback });
  if (restored === undefined) return next;
  // A rollback does not wait for dependencies: they may be the reason for it.
  return { ...withoutSecondRun(tx, next), dependencyStatus: undefined };
}

export function updateService(
  tx: WriteTransaction,
  request: UpdateServiceRequest,
  digests: readonly ImageDigest[],
  nowMs: number,
): string {
  const current = findService(tx, request.ref);
  const next = updated(tx, current, request, digests, nowMs);
  reviseService(tx, current, next, nowMs);
  attachAuthServers(tx, next.spec?.name ?? '', nowMs);
  if (next.specVersion !== current.specVersion)
    restartDependents(tx, [next.spec?.name ?? ''], nowMs, isRollback(request));
  return current.id;
}
