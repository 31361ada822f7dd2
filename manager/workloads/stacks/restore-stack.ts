/** Rollbacks of stacks, each in one transaction: undoes the current deployment, or restores an earlier revision. */
import { ClusterError } from '#lib';
import { StackRunState, StackServiceState, StackSpec, StackState } from '#proto';
import { UpdateState, UpdateStatus } from '#proto';
import type { ServiceSpec, Stack, StackChange, StackRevision, StackSecret } from '#proto';
import type { FileKind } from '../../base/objects/refs.ts';
import { resolveReferences } from '../services/write-service.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isUnscheduledJob } from '../../base/tasks/job-config.ts';
import { areSameDigests, isSame } from '../../base/tasks/task-comparer.ts';
import { applyStack, servicesOfStack } from './apply-stack.ts';
import type { Surroundings } from './apply-stack.ts';
import { recordBaseline, withLaterSettings, withNames } from './baseline.ts';
import { withPortConflicts, writeStack } from './deploy-stack.ts';
import type { Next } from './deploy-stack.ts';
import { deployedService } from './deployment-outcome.ts';
import {
  contentOf,
  findStackRevision,
  isSameContent,
  leftServices,
  revisionNow,
  specsSince,
  stackRevisions,
} from './stack-revisions.ts';
import { isStackStopped, stopServices, withRunState } from './stop-stack.ts';
import { undoDeployment } from './undo-deployment.ts';
import type { RestoredService } from './undo-deployment.ts';

/** What a rollback writes. */
interface Restoration {
  /** Networks, volumes, secrets and configs; its services are ignored. */
  readonly parts: StackSpec;
  readonly services: readonly RestoredService[];
  /** Services to remove, by name. */
  readonly removed: readonly string[];
}

/** Whether the networks, secrets and configs of the service exist. */
function isResolvable(tx: ReadTransaction, spec: ServiceSpec): boolean {
  try {
    resolveReferences(tx, spec);
    return true;
  } catch (error) {
    if (error instanceof ClusterError) return false;
    throw error;
  }
}

/** The objects of `earlier` that are missing, and those that `present` defines differently, if it is given. */
function partsOf(
  tx: ReadTransaction,
  stack: Stack,
  earlier: StackRevision,
  present?: StackRevision,
): StackSpec {
  const spec = contentOf(tx, earlier);
  const current = present === undefined ? spec : contentOf(tx, present);
  const isWhole = earlier.number === present?.number;
  const objects = <T extends { readonly name: string }>(
    type: 'network' | 'volume',
    list: readonly T[],
    others: readonly T[],
  ): readonly T[] =>
    list.filter(
      (one) => isWhole || !tx.byName(type, one.name) || !others.some((other) => isSame(one, other)),
    );
  const isSameFile = (a: StackSecret, b: StackSecret): boolean =>
    isSame(a.spec, b.spec) && Buffer.compare(a.data, b.data) === 0;
  const files = (kind: FileKind): readonly StackSecret[] =>
    spec[`${kind}s`].filter(
      (one) =>
        isWhole ||
        !tx.byName(kind, one.spec?.name ?? '') ||
        !current[`${kind}s`].some((other) => isSameFile(one, other)),
    );
  const [secrets, configs] = [files('secret'), files('config')];
  const lost = [...secrets, ...configs].find(({ data }) => data.length === 0);
  if (lost !== undefined)
    throw new ClusterError(
      'NOT_FOUND',
      `revision ${earlier.number} of stack ${stack.name} cannot be restored: ${lost.spec?.name ?? ''} has since been removed`,
    );
  return {
    ...spec,
    networks: objects('network', spec.networks, current.networks),
    volumes: objects('volume', spec.volumes, current.volumes),
    secrets,
    configs,
  };
}

function servicesIn({ spec, services }: StackRevision): ReadonlyMap<string, RestoredService> {
  return new Map(
    StackSpec.decode(spec).services.map((one, at) => [
      one.name,
      { spec: one, imageDigests: services[at]?.imageDigests ?? [] },
    ]),
  );
}

/**
 * A revision as it was deployed. Objects that the current revision defines in the same way keep the changes that were
 * made by hand. `spared`: services that are not touched, by name.
 */
function revisionAgain(
  tx: ReadTransaction,
  stack: Stack,
  earlier: StackRevision,
  spared: ReadonlySet<string> = new Set(),
): Restoration {
  const present = findStackRevision(tx, stack, stack.revision);
  const deployed = servicesIn(present);
  const added = new Set(
    specsSince(tx, stack, earlier.number).flatMap((one) => one.services.map(({ name }) => name)),
  );
  const left = [...leftServices(tx, stack, earlier.number)].filter(([name]) => added.has(name));
  const own = servicesIn(earlier);
  const restored = ({ spec, imageDigests }: RestoredService): RestoredService => {
    const last = deployed.get(spec.name);
    const service = tx.serviceByName(spec.name);
    if (service?.spec === undefined || service.isRemoving) return { spec, imageDigests };
    const isAlike =
      isSame(spec, last?.spec) && areSameDigests(imageDigests, last?.imageDigests ?? []);
    if (isAlike && earlier.number !== present.number)
      return { spec: withNames(tx, service.spec), imageDigests: service.imageDigests };
    const { mode } = withLaterSettings(spec, last?.spec, service.spec);
    return { spec: { ...spec, mode }, imageDigests };
  };
  const restorable = left.map(([, one]) => one).filter(({ spec }) => isResolvable(tx, spec));
  return {
    parts: partsOf(tx, stack, earlier, present),
    services: [...own.values(), ...restorable]
      .filter(({ spec }) => !spared.has(spec.name))
      .map(restored),
    removed: [...added].filter(
      (name) => !own.has(name) && !left.some(([one]) => one === name) && !spared.has(name),
    ),
  };
}

/** `failed`: the service that failed. If it is to be removed, it is kept for a while because of its logs. */
function write(
  tx: WriteTransaction,
  { name }: Stack,
  { parts, services, removed }: Restoration,
  { number, failed = '' }: { readonly number: number; readonly failed?: string },
  surroundings: Surroundings,
): readonly StackChange[] {
  const specs = services.map(({ spec }) => spec);
  const digests = new Map(services.map(({ spec, imageDigests }) => [spec.name, imageDigests]));
  const known = servicesOfStack(tx, name).filter(({ spec }) => spec?.name === failed);
  const isKept = withPortConflicts(known, specs).length === 0;
  const content = {
    spec: { ...parts, name, services: specs },
    digestsOf: (spec: ServiceSpec) => digests.get(spec.name) ?? [],
    removed: new Set(removed.filter((one) => one !== failed || !isKept)),
    finished: new Set(
      services.flatMap(({ spec, isFinished }) => (isFinished === true ? spec.name : [])),
    ),
    rollback: UpdateStatus.create({
      state: UpdateState.ROLLBACK_STARTED,
      startedAtMs: surroundings.nowMs,
      message: `rollback of stack ${name}${number === 0 ? '' : ` to revision ${number}`}`,
    }),
  };
  return applyStack(tx, content, surroundings);
}

/** The next revision, with the content of `earlier`. It waits for the services that were written, but not for jobs. */
function revisionAfter(
  tx: ReadTransaction,
  stack: Stack,
  earlier: StackRevision,
  written: readonly RestoredService[],
): StackRevision {
  const spec = StackSpec.decode(earlier.spec);
  const revision = revisionNow(tx, stack.id, stack.revision + 1, spec);
  const awaited = new Set(
    written.flatMap((one) => (isUnscheduledJob(one.spec) ? [] : one.spec.name)),
  );
  const idsOf = (kind: FileKind): readonly string[] =>
    earlier[`${kind}Ids`].map((id, at) => tx.get(kind, id)?.id ?? revision[`${kind}Ids`][at] ?? '');
  return {
    ...revision,
    restoredRevision: earlier.number,
    secretIds: idsOf('secret'),
    configIds: idsOf('config'),
    services: revision.services.map((state, at) => ({
      ...(awaited.has(spec.services[at]?.name ?? '')
        ? state
        : StackServiceState.create({ id: state.id })),
      imageDigests: earlier.services[at]?.imageDigests ?? [],
    })),
  };
}

/** The services that were changed or removed outside the stack since the current deployment, by name. */
function changedByOthers(tx: ReadTransaction, revision: StackRevision): ReadonlySet<string> {
  const isOurs = (at: number): boolean =>
    deployedService(tx, StackServiceState.create(revision.services[at])) !== undefined;
  const { services } = StackSpec.decode(revision.spec);
  return new Set(services.flatMap(({ name }, at) => (isOurs(at) ? [] : [name])));
}

/** After a failed deployment: returns to what was running before it. `failed` names the service that failed. */
export function undoFailure(
  tx: WriteTransaction,
  stack: Stack,
  failed: string,
  next: Next,
  surroundings: Surroundings,
): void {
  const present = findStackRevision(tx, stack, stack.revision);
  const earlier = findStackRevision(tx, stack, stack.lastGoodRevision);
  const undone = present.baseline && undoDeployment(tx, present, present.baseline, false);
  const restoration =
    undone === undefined
      ? revisionAgain(tx, stack, earlier, changedByOthers(tx, present))
      : { parts: StackSpec.create(), services: undone.services, removed: undone.added.services };
  write(tx, stack, restoration, { number: earlier.number, failed }, surroundings);
  const revision = revisionAfter(tx, stack, earlier, restoration.services);
  const wasStopped = present.baseline?.wasStopped === true;
  if (wasStopped) stopServices(tx, stack.name);
  const restored = wasStopped
    ? withRunState(stack, StackRunState.STOPPING, surroundings.nowMs)
    : stack;
  writeStack(tx, restored, { ...revision, undone: undone?.added }, next);
}

/** As `undoFailure`, for a stack that has no revision to return to. Its objects may be older than it. */
export function undoFirstFailure(
  tx: WriteTransaction,
  stack: Stack,
  failed: string,
  surroundings: Surroundings,
): void {
  const present = findStackRevision(tx, stack, stack.revision);
  if (present.baseline === undefined) return;
  const { services, added } = undoDeployment(tx, present, present.baseline, false);
  // The cleanup removes the services in steps.
  const restoration = {
    parts: StackSpec.create(),
    services,
    removed: services.length === 0 ? [] : added.services,
  };
  write(tx, stack, restoration, { number: 0, failed }, surroundings);
  tx.update('stackRevision', { ...present, baseline: undefined, undone: added });
}

/** The latest earlier revision that was deployed successfully and differs from the current one. */
export function previousGood(
  tx: ReadTransaction,
  stack: Stack,
  current: StackRevision,
): StackRevision {
  const { baseline } = current;
  const isUndoable = (baseline?.services.length ?? 0) + (baseline?.objects.length ?? 0) > 0;
  const found = stackRevisions(tx, stack.id).findLast(
    (one) =>
      one.number < stack.revision &&
      one.status?.state === StackState.DEPLOYED &&
      // A deployment of unchanged files has an effect too if it replaces changes that were made by hand.
      (!isSameContent(one, current) || (isUndoable && one.number === baseline?.revision)),
  );
  if (found !== undefined) return found;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `stack ${stack.name} has no earlier revision that was deployed successfully`,
  );
}

/** A rollback that a user asks for. `toRevision` 0 undoes the last deployment. Returns the restored revision's number. */
export function restoreRevision(
  tx: WriteTransaction,
  stack: Stack,
  toRevision: number,
  next: Next,
  surroundings: Surroundings,
): { readonly number: number; readonly changes: readonly StackChange[] } {
  const present = findStackRevision(tx, stack, stack.revision);
  const earlier =
    toRevision === 0 ? previousGood(tx, stack, present) : findStackRevision(tx, stack, toRevision);
  const { number } = earlier;
  const [old, current] = [StackSpec.decode(earlier.spec), StackSpec.decode(present.spec)];
  const baselineNow = recordBaseline(tx, stack.name, [old, current]);
  const baseline =
    toRevision === 0 && present.baseline?.revision === number ? present.baseline : undefined;
  const undone = baseline && undoDeployment(tx, present, baseline, true);
  const restoration =
    undone === undefined
      ? revisionAgain(tx, stack, earlier)
      : {
          parts: partsOf(tx, stack, earlier),
          services: [...undone.services, ...prunedOf(tx, earlier, present, undone.services)],
          removed: undone.added.services,
        };
  const changes = write(tx, stack, restoration, { number }, surroundings);
  if (isStackStopped(stack)) stopServices(tx, stack.name);
  const revision = revisionAfter(tx, stack, earlier, restoration.services);
  writeStack(tx, stack, { ...revision, baseline: baselineNow(), undone: undone?.added }, next);
  return { number, changes: [...(undone?.changes ?? []), ...changes] };
}

/** The services of `earlier` that the current deployment has pruned, other than those in `restored`. */
function prunedOf(
  tx: ReadTransaction,
  earlier: StackRevision,
  present: StackRevision,
  restored: readonly RestoredService[],
): readonly RestoredService[] {
  if (present.keepsLeft) return [];
  const known = new Set([...servicesIn(present).keys(), ...restored.map(({ spec }) => spec.name)]);
  return [...servicesIn(earlier).values()].filter(
    ({ spec: { name } }) => !known.has(name) && tx.serviceByName(name)?.isRemoving !== false,
  );
}
