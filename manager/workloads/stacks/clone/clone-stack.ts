/**
 * Creates the clone of a stack in one transaction. It begins as a stack that is being restarted: its services are stopped,
 * and the leader starts them once all volumes have their data. So no deadline runs while the data is copied.
 */
import { ClusterError, newId } from '#lib';
import { JobRunState, StackChangeKind, StackRunState, StackState, hasSnapshots } from '#proto';
import type { CloneStackRequest, Service, StackChange, StackSpec, Volume } from '#proto';
import { checkedStack, validateName } from '#spec/validation';
import { servicesAt } from '../../../ingress/routes.ts';
import { findStack } from '../../../base/objects/refs.ts';
import { withoutRun } from '../../../leader/orchestrator/job-runs.ts';
import { hasFinished } from '../../../leader/orchestrator/run-once.ts';
import { wildcardOver } from '../../../store/route-keys.ts';
import type { ReadTransaction, WriteTransaction } from '../../../store/types.ts';
import { isUnscheduledJob } from '../../../base/tasks/job-config.ts';
import { isMountedAnywhere } from '../../../base/tasks/volume-location.ts';
import { slotMounting } from '../../../volumes/claims.ts';
import { nameOf, refused } from '../../../volumes/data-requests.ts';
import { nodeForClones } from '../../../volumes/place-clones.ts';
import { beginClone } from '../../../volumes/snapshot-requests.ts';
import { servicesOfStack } from '../apply-stack.ts';
import type { Surroundings } from '../apply-stack.ts';
import { deployStack } from '../deploy-stack.ts';
import { isInProgress } from '../deployment-outcome.ts';
import { hiddenValuesOf } from '../stack-revisions.ts';
import { volumesOfStack } from '../stack-snapshots.ts';
import { runStateOf, stopServices, withRunState } from '../stop-stack.ts';
import { createNamespace } from './clone-namespace.ts';
import { groupCopies } from './group-copies.ts';
import { planClone } from './plan-clone.ts';
import type { ClonePlan } from './plan-clone.ts';
import { rewriteForClone, withHosts } from './rewrite-spec.ts';
import { unscoped } from '../../../store/unscoped.ts';

export interface CloneSurroundings extends Surroundings {
  /** Throws unless the caller may read the volume's data. */
  readonly requireData: (volume: Volume) => void;
}

export interface Cloned {
  readonly stackId: string;
  /** Of the volumes that get data. */
  readonly volumeIds: readonly string[];
  readonly changes: readonly StackChange[];
  readonly warnings: readonly string[];
}

const taken = (text: string): ClusterError => new ClusterError('ALREADY_EXISTS', text);

function requireFreeName(tx: ReadTransaction, name: string): void {
  validateName('name', 'stack name', name);
  const remedy = `choose another name, or run 'tsctl stack rm --volumes ${name}'`;
  if (tx.byName('stack', name) !== undefined)
    throw taken(`stack ${name} already exists: ${remedy}`);
  const [volume] = volumesOfStack(tx, name);
  if (volume !== undefined)
    throw taken(`an earlier stack ${name} has left volume ${nameOf(volume)}: ${remedy}`);
  const [service] = servicesOfStack(tx, name);
  if (service !== undefined)
    throw taken(
      `service ${service.spec?.name} has the label of a stack ${name}: choose another name`,
    );
}

/** Stacks may share a host, and a slot takes over the volume that has its name; a clone does neither. */
function requireNothingTaken(tx: ReadTransaction, plan: ClonePlan, spec: StackSpec): void {
  const all = unscoped(tx);
  const before = plan.spec.services.flatMap(({ routes }) => routes);
  spec.services
    .flatMap(({ routes }) => routes)
    .forEach(({ host }, at) => {
      if ([host, wildcardOver(host)].some((one) => [...servicesAt(all, one)].length > 0))
        throw taken(
          `a route already serves ${host}: choose another name with --route '${before[at]?.host}=HOST'`,
        );
    });
  // A local mount would become a mount of the cluster volume with its name.
  for (const [key, name] of Object.entries(plan.origin.names))
    if (key.startsWith('volume ') && all.byName('volume', name) !== undefined)
      throw taken(`volume ${name} already exists: remove it, or choose another name`);
  for (const volume of all.list('volume')) {
    const name = nameOf(volume);
    const user = spec.services.find(
      (one, at) =>
        slotMounting({ id: '' }, one, name) !== undefined &&
        slotMounting({ id: '' }, plan.spec.services[at], name) === undefined,
    );
    if (user !== undefined && !volume.isRemoving)
      throw taken(`${user.name} would mount a volume that already exists: choose another name`);
  }
}

const hasData = (volume: Volume): boolean =>
  !isMountedAnywhere(volume) &&
  (volume.search !== undefined || (volume.nodeId !== '' && !volume.isFresh));

/** Creates the volumes that get data, and returns their ids. */
function beginCopies(
  tx: WriteTransaction,
  plan: ClonePlan,
  { name: stack, volumes, services }: StackSpec,
  { random, nowMs, requireData }: CloneSurroundings,
): readonly string[] {
  const copies = volumes.flatMap((spec, at) => {
    const source = plan.volumes[at];
    if (source === undefined || !hasData(source)) return [];
    requireData(source);
    return { id: newId(random), name: spec.name, spec, source };
  });
  const request = { id: newId(random), startedAtMs: nowMs, stack };
  for (const group of groupCopies(copies, services)) {
    const sources = group.copies.map(({ source }) => source);
    const node = nodeForClones(tx, sources, group.tasks);
    for (const copy of group.copies) beginClone(tx, { ...copy, snapshot: '', node }, request);
  }
  return copies.map(({ id }) => id);
}

/** What has run once in the original is in its data, and does not run again. Returns warnings. */
function skipRuns(tx: WriteTransaction, original: Service, name: string, nowMs: number): string[] {
  const service = tx.serviceByName(name);
  if (service?.spec === undefined) return [];
  if (hasFinished(original, tx.tasksOfService(original.id)))
    tx.update('service', { ...service, skippedVersion: service.specVersion });
  if (!isUnscheduledJob(service.spec)) return [];
  tx.update('service', withoutRun(service, undefined, nowMs));
  return original.jobStatus?.runs.at(-1)?.state === JobRunState.COMPLETE
    ? []
    : [
        `${name}: the original has not completed; to run the job, use 'tsctl service trigger ${name}'`,
      ];
}

function momentWarnings(volumes: readonly Volume[]): readonly string[] {
  const [first, ...others] = volumes.filter(hasData);
  const isWithFirst = (one: Volume): boolean =>
    first !== undefined && hasSnapshots(first) && hasSnapshots(one) && one.nodeId === first.nodeId;
  return others.every(isWithFirst)
    ? []
    : [
        'the volumes are copied from different moments, because they are not all btrfs on one node: stop the original first if they must agree',
      ];
}

/** NOT_FOUND, ALREADY_EXISTS, FAILED_PRECONDITION, INVALID_ARGUMENT, and the errors of a deployment. */
export function cloneStack(
  tx: WriteTransaction,
  request: CloneStackRequest,
  surroundings: CloneSurroundings,
): Cloned {
  const { name } = request;
  const { nowMs } = surroundings;
  const original = findStack(tx, request.ref);
  requireFreeName(tx, name);
  if (original.status?.state === StackState.REMOVING)
    throw refused(`stack ${original.name} is being removed`);
  if (isInProgress(original))
    throw refused(
      `a deployment of stack ${original.name} is in progress: try again when it has ended`,
    );
  const plan = planClone(tx, original, request);
  const { origin } = plan;
  const rewritten = rewriteForClone(plan.spec, name, origin);
  const spec = checkedStack(rewritten.spec);
  requireNothingTaken(tx, plan, spec);
  const namespaces = createNamespace(tx, name, origin, newId(surroundings.random));
  const volumeIds = beginCopies(tx, plan, spec, surroundings);
  const services = plan.services.map((one, at) => [spec.services[at]?.name ?? '', one] as const);
  const deployment = {
    spec,
    found: [],
    pinned: new Map(services.map(([own, { imageDigests }]) => [own, imageDigests])),
    hiddenValues: hiddenValuesOf(tx, original.name).map((one) => withHosts(one, origin.hosts)),
    isPruning: false,
    keepsFailed: true,
    timeoutMs: 0,
    hasBaseline: false,
  };
  const { stackId, changes } = deployStack(tx, deployment, surroundings);
  const { CREATED } = StackChangeKind;
  const earlier = changes.find(({ type, kind }) => type !== 'volume' && kind !== CREATED);
  if (earlier !== undefined)
    throw taken(
      `${earlier.type} ${earlier.name} already exists: remove it, or choose another name`,
    );
  spec.volumes.forEach((one, at) => {
    const volume = tx.byName('volume', one.name);
    if (volume !== undefined && plan.volumes[at]?.isAutomatic === true)
      tx.update('volume', { ...volume, isAutomatic: true });
  });
  const jobWarnings = services.flatMap(([own, one]) => skipRuns(tx, one, own, nowMs));
  stopServices(tx, name);
  const state = request.isStopped ? StackRunState.STOPPING : StackRunState.RESTARTING;
  tx.update('stack', withRunState({ ...findStack(tx, stackId), origin }, state, nowMs));
  const isAtRest = runStateOf(original) === StackRunState.STOPPED;
  return {
    stackId,
    volumeIds,
    changes: [...namespaces, ...changes].map((one) => ({ ...one, kind: CREATED })),
    warnings: [
      ...plan.warnings,
      ...rewritten.warnings,
      ...jobWarnings,
      ...(isAtRest ? [] : momentWarnings(plan.volumes)),
    ],
  };
}

/** A checked spec as it may be deployed: a clone gets the original's files without its names, ports and schedules. */
export function keptApart(
  tx: ReadTransaction,
  spec: StackSpec,
  hiddenValues: readonly string[],
): Pick<Cloned, 'warnings'> & {
  readonly spec: StackSpec;
  readonly hiddenValues: readonly string[];
} {
  const origin = tx.byName('stack', spec.name)?.origin;
  if (origin === undefined) return { spec, hiddenValues, warnings: [] };
  const resumed = servicesOfStack(tx, spec.name).flatMap(({ spec: present }) =>
    present?.job?.schedule?.isSuspended === false ? present.name : [],
  );
  const rewritten = rewriteForClone(spec, spec.name, origin, new Set(resumed));
  return {
    spec: checkedStack(rewritten.spec),
    hiddenValues: hiddenValues.map((one) => withHosts(one, origin.hosts)),
    warnings: rewritten.warnings.map((text) => `in this clone of ${origin.stack}, ${text}`),
  };
}
