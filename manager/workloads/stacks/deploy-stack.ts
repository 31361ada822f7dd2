/** Deploys a stack in one transaction. The leader tracks its progress. */
import { ClusterError, newId, withRemedy } from '#lib';
import type { Ms } from '#lib';
import {
  Stack,
  StackChange,
  StackChangeKind,
  StackDeployment,
  StackRunState,
  StackState,
  StackStatus,
  StackSpec,
} from '#proto';
import type {
  ImageDigest,
  PortConfig,
  Service,
  ServiceSpec,
  StackRevision,
  StackSecret,
} from '#proto';
import type { FileKind } from '../../base/objects/refs.ts';
import { portKey, publishedPortsOf } from '../../store/network-keys.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isJobSpec } from '../../base/tasks/job-config.ts';
import { replicasMaxOf } from '#proto';
import { sharedVolumesIn, unsharedMountsOf } from '../../volumes/sole-writer.ts';
import { applyStack, servicesOfStack } from './apply-stack.ts';
import type { Surroundings } from './apply-stack.ts';
import { hiddenValuesMax, valuesIn } from '#spec/plan/private-values';
import { isInStack } from '#spec/stack-label';
import { recordBaseline } from './baseline.ts';
import { leftByRollback, prunedFiles } from './clean-stack.ts';
import { prunableIn, requireSameClaims } from './namespaces.ts';
import { baseRevision, mergedRevision, mergedSpec } from './partial-deployment.ts';
import { retryCopies, startDiskChanges } from './stack-disks.ts';
import { serviceDigests } from './stack-images.ts';
import {
  addRevision,
  findStackRevision,
  hiddenValuesOf,
  isSameContent,
} from './stack-revisions.ts';
import { runStateOf, startService, stoppedOf } from './stop-stack.ts';
import { isProxyPort } from '../../ingress/proxy-ports.ts';
import { isKnownToAll } from '../../store/version-gate.ts';
import { routeKey, routesOf } from '../../store/route-keys.ts';

export interface Deployment {
  /** As returned by `checkedStack`. */
  readonly spec: StackSpec;
  /** Digests that were resolved for it. */
  readonly found: readonly ImageDigest[];
  /** Digests for single services, by their names, in place of `found`. */
  readonly pinned?: ReadonlyMap<string, readonly ImageDigest[]>;
  /** The revision that it is based on. */
  readonly revision?: number | undefined;
  readonly isPruning: boolean;
  readonly keepsFailed: boolean;
  /** `spec` has only some of the stack's objects. */
  readonly isPartial?: boolean | undefined;
  /** 0 = none. */
  readonly timeoutMs: Ms;
  /** As in `DeployStackRequest`. */
  readonly hiddenValues?: readonly string[];
  /** False for a deployment that is too large to record what it replaces. */
  readonly hasBaseline: boolean;
}

export interface Deployed {
  readonly stackId: string;
  readonly changes: readonly StackChange[];
  /** Services that are no longer in the spec, but are kept. */
  readonly left: readonly string[];
  /** Whether it has started services that were stopped. */
  readonly hasStarted: boolean;
}

/** STALE_VERSION unless the stack still has the revision that a change is based on; undefined = any. */
export function requireRevision({ name, revision }: Stack, basedOn: number | undefined): void {
  if (basedOn !== undefined && basedOn !== revision)
    throw withRemedy(
      'STALE_VERSION',
      `stack ${name} has changed since revision ${basedOn} (now ${revision})`,
      'read it again and retry',
      { revision: String(revision) },
    );
}

function requireDeployable(stack: Stack, basedOn: number | undefined): void {
  if (stack.status?.state === StackState.REMOVING)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `stack ${stack.name} is being removed: try again when it is gone`,
    );
  requireRevision(stack, basedOn);
}

/** Services that are no longer in the spec are removed at the end; these must go first, as others take their ports or routes. */
export function withPortConflicts(
  left: readonly Service[],
  specs: readonly ServiceSpec[],
): readonly string[] {
  const keyOf = ({ protocol, publishedPort }: PortConfig): string =>
    portKey(protocol, publishedPort);
  const wanted = new Set(specs.flatMap(({ endpoint }) => (endpoint?.ports ?? []).map(keyOf)));
  const routes = new Set(specs.flatMap((spec) => spec.routes.map(routeKey)));
  const takesProxyPorts = specs.some(({ endpoint }) => endpoint?.ports.some(isProxyPort));
  const isPortTaken = (port: PortConfig): boolean =>
    wanted.has(keyOf(port)) || (routes.size > 0 && isProxyPort(port));
  const isInTheWay = (service: Service): boolean =>
    publishedPortsOf(service).some(isPortTaken) ||
    routesOf(service).some((route) => takesProxyPorts || routes.has(routeKey(route)));
  return left.filter(isInTheWay).map(({ spec }) => spec?.name ?? '');
}

/** The stack's next state. */
export interface Next {
  readonly status: StackStatus;
  readonly deployment: StackDeployment;
  /** How the current deployment ended, if it was in progress. */
  readonly ended?: StackStatus;
}

const united = (a: readonly string[], b: readonly string[]): readonly string[] =>
  [...new Set([...a, ...b])].slice(0, hiddenValuesMax);

/** Writes the stack with its next revision. */
export function writeStack(
  tx: WriteTransaction,
  present: Stack,
  revision: StackRevision,
  { status, deployment, ended }: Next,
): void {
  const before =
    present.revision === 0 ? undefined : findStackRevision(tx, present, present.revision);
  // The history records how each deployment ended.
  if (before !== undefined && (before.status === undefined || before.baseline !== undefined))
    tx.update('stackRevision', {
      ...before,
      baseline: undefined,
      status:
        before.status ??
        ended ??
        StackStatus.create({
          ...present.status,
          state: StackState.FAILED,
          finishedAtMs: status.startedAtMs,
          message: `revision ${revision.number} was deployed before this one was ready`,
        }),
    });
  const earlier = valuesIn(StackSpec.decode(revision.spec), hiddenValuesOf(tx, present.name));
  const hiddenValues = united(revision.hiddenValues, earlier);
  addRevision(tx, { ...revision, hiddenValues }, present.lastGoodRevision);
  tx.update('stack', { ...present, revision: revision.number, status, deployment });
}

/**
 * FAILED_PRECONDITION if a service that writes to a volume seems to have been renamed: the old one runs until the
 * deployment is done, or longer, so both would write to the same files. `left`: services that `specs` no longer has.
 */
function requireNoRenamedWriter(
  tx: ReadTransaction,
  specs: readonly ServiceSpec[],
  left: readonly Service[],
  isPartial: boolean,
): void {
  /** Values are sources. Services that share a volume on purpose seldom have the same image and target. */
  const writesOf = (spec: ServiceSpec | undefined): ReadonlyMap<string, string> => {
    if (spec === undefined || isJobSpec(spec)) return new Map();
    const repository = spec.task?.containers[0]?.image.replace(/(?::[^:/@]*)?(?:@.*)?$/, '');
    const mounts = unsharedMountsOf(spec.task, sharedVolumesIn(tx));
    return new Map(
      mounts.map(({ source, target }) => [`${repository} ${source} ${target}`, source]),
    );
  };
  const added = specs.filter(({ name }) => tx.serviceByName(name) === undefined);
  for (const old of left.filter(({ spec }) => replicasMaxOf(spec) > 0))
    for (const [key, source] of writesOf(old.spec)) {
      const next = added.find((spec) => writesOf(spec).has(key));
      if (next === undefined) continue;
      const name = old.spec?.name ?? old.id;
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `service ${next.name} would write to ${source} while ${name}, which is ${isPartial ? 'not being deployed' : 'no longer in the stack'}, still does:` +
          ` run 'tsctl service rm ${name}' first, ${isPartial ? 'deploy all services, ' : ''}or declare the volume shared`,
      );
    }
}

export function deployStack(
  tx: WriteTransaction,
  deployment: Deployment,
  surroundings: Surroundings,
): Deployed {
  const { spec, found, isPruning, keepsFailed, timeoutMs } = deployment;
  const { nowMs, random } = surroundings;
  // An older manager would return them to viewers.
  const mayRecord = isKnownToAll(tx, 'StackRevision.hiddenValues');
  const given = mayRecord ? (deployment.hiddenValues ?? []) : [];
  const known = tx.byName('stack', spec.name);
  if (known !== undefined) requireDeployable(known, deployment.revision);
  const services = servicesOfStack(tx, spec.name);
  const base = deployment.isPartial === true ? baseRevision(tx, known) : undefined;
  const names = new Set(mergedSpec(base, spec).services.map(({ name }) => name.toLowerCase()));
  const isPrunable = prunableIn(tx, spec);
  const left = services.filter(
    (one) => !one.isRemoving && isPrunable(one) && !names.has((one.spec?.name ?? '').toLowerCase()),
  );
  const isLeft = known === undefined ? (): boolean => false : leftByRollback(tx, known);
  const removed = new Set([
    ...left.map((one) => one.spec?.name ?? '').filter(isLeft),
    ...(isPruning ? withPortConflicts(left, spec.services) : []),
  ]);
  // A partial deployment does not tell which services are still in the files.
  const staying = (base === undefined ? left : services).filter(
    ({ spec: { name = '' } = {}, isRemoving }) =>
      !isRemoving && !removed.has(name) && !spec.services.some((one) => one.name === name),
  );
  requireNoRenamedWriter(tx, spec.services, staying, base !== undefined);
  requireSameClaims(tx, spec);
  const baselineNow = recordBaseline(tx, spec.name, [spec]);
  const applied = applyStack(
    tx,
    {
      spec,
      digestsOf: (one, present) =>
        deployment.pinned?.get(one.name) ??
        serviceDigests(one, present?.imageDigests ?? [], services, found),
      removed,
    },
    surroundings,
  );
  const retried = [...startDiskChanges(tx, spec), ...retryCopies(tx, spec)];
  const started = stoppedOf(tx, spec.name).filter(
    ({ id }) => !isPruning || !left.some((one) => one.id === id),
  );
  for (const service of started) startService(tx, service, nowMs);
  const hasStarted = started.length > 0;
  const changes = applied.map((change) => {
    const isStarted =
      change.type === 'service' && started.some((one) => one.spec?.name === change.name);
    const isRetried = change.type === 'volume' && retried.includes(change.name);
    return isStarted || isRetried ? { ...change, kind: StackChangeKind.UPDATED } : change;
  });
  const leftNames = left.map((one) => one.spec?.name ?? '').filter((name) => !removed.has(name));
  const options = StackDeployment.create({
    isPruning,
    keepsFailed,
    deadlineAtMs: timeoutMs === 0 ? 0 : nowMs + timeoutMs,
  });
  const isUnchanged =
    retried.length === 0 && changes.every(({ kind }) => kind === StackChangeKind.UNCHANGED);
  const reported = [
    ...changes,
    ...(isPruning ? leftNames : []).map((name) =>
      StackChange.create({ kind: StackChangeKind.REMOVED, type: 'service', name }),
    ),
    ...(isPruning ? prunedFiles(tx, spec, leftNames) : []),
  ];
  if (known !== undefined && isUnchanged && runStateOf(known) === StackRunState.STARTED) {
    const isDone = known.status?.state === StackState.DEPLOYED;
    const isGoing = isDone || known.status?.state === StackState.DEPLOYING;
    const present = findStackRevision(tx, known, known.revision);
    if (isGoing && isSameContent(present, mergedRevision(tx, known, base, spec))) {
      const { deployment: before } = known;
      const isCleaning = isDone && (isPruning || before?.isCleaning === true);
      const next = isPruning || before === undefined || !isDone ? options : before;
      tx.update('stack', { ...known, deployment: { ...next, isCleaning } });
      const keepsLeft = present.keepsLeft && !isPruning;
      const hiddenValues = united(present.hiddenValues, given);
      if (keepsLeft !== present.keepsLeft || hiddenValues.length > present.hiddenValues.length)
        tx.update('stackRevision', { ...present, keepsLeft, hiddenValues });
      return { stackId: known.id, changes: reported, left: leftNames, hasStarted };
    }
  }
  const stackId = known?.id ?? newId(random);
  if (known === undefined) tx.create('stack', Stack.create({ id: stackId, name: spec.name }));
  const present = tx.get('stack', stackId) ?? Stack.create();
  const revision = mergedRevision(tx, { id: stackId, revision: present.revision + 1 }, base, spec);
  writeStack(
    tx,
    { ...present, runStatus: undefined },
    {
      ...revision,
      keepsLeft: !isPruning,
      hiddenValues: given,
      baseline: deployment.hasBaseline ? baselineNow() : undefined,
    },
    {
      status: StackStatus.create({ state: StackState.DEPLOYING, startedAtMs: nowMs }),
      deployment: options,
    },
  );
  return { stackId, changes: reported, left: leftNames, hasStarted };
}

/** Fills in the current data of secrets and configs marked `isKept`. NOT_FOUND if the stack has no such object. */
export function withKeptFiles(tx: ReadTransaction, given: StackSpec): StackSpec {
  const filled = (kind: FileKind, files: readonly StackSecret[]): readonly StackSecret[] =>
    files.map((one) => {
      if (!one.isKept) return one;
      const name = one.spec?.name ?? '';
      const present = tx.byName(kind, name);
      if (present === undefined || !isInStack(present.spec, given.name))
        throw new ClusterError(
          'NOT_FOUND',
          `stack ${given.name} has no ${kind} ${name} whose content could be kept: provide it again`,
        );
      return { ...one, data: present.data, isKept: false };
    });
  return {
    ...given,
    secrets: filled('secret', given.secrets),
    configs: filled('config', given.configs),
  };
}
