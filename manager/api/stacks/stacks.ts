/** Stacks: deploy, roll back, stop, start, read, remove. */
import { ClusterError, newId } from '#lib';
import {
  CloneStackResponse,
  DeployStackResponse,
  GetStackResponse,
  ListStackRevisionsResponse,
  ListStacksResponse,
  ReadStackSecretsResponse,
  RemoveStackResponse,
  RollbackStackResponse,
  Stack,
  StackRevisionInfo,
  StackRunState,
  StackRunStateNames,
  StackSpec,
  StartStackResponse,
  StopStackResponse,
} from '#proto';
import type { Service, StackRevision } from '#proto';
import { checkedStack } from '#spec/validation';
import { unresolvedWarning } from '../../images/index.ts';
import {
  cloneStack,
  contentOf,
  deployStack,
  findStackRevision,
  hiddenValuesOf,
  manifestSecrets,
  emptyVolumeWarnings,
  keptApart,
  keptSizeWarnings,
  movedPortWarnings,
  renamedWarnings,
  requestRunState,
  servicesOfStack,
  stackImagesToResolve,
  stackRevisions,
  staleFileWarnings,
  withKeptFiles,
} from '../../workloads/stacks/index.ts';
import { isOversize } from '../../store/write-queue.ts';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { pageOf } from '../pages.ts';
import { redactStack } from '../../base/objects/redact.ts';
import { findStack } from '../../base/objects/refs.ts';
import type { ResolveImages } from '../images/resolve-images.ts';
import { lostGuardWarnings } from '../../workloads/services/lost-guards.ts';
import { serviceWarnings } from '../../workloads/services/service-warnings.ts';
import { previousGood } from '../../workloads/stacks/restore-stack.ts';
import { diskChangeWarnings } from '../../workloads/stacks/stack-disks.ts';
import { requestRemoval, rollBackStack } from '../../workloads/stacks/stack-requests.ts';
import {
  recordSnapshot,
  requireNoRestore,
  restoreStackData,
  revisionForData,
  snapshotAfter,
} from '../../workloads/stacks/stack-snapshots.ts';
import type { WriteTransaction } from '../../store/types.ts';
import { requireKept, snapshotBefore } from './deployment-snapshots.ts';

type StackHandlers = Pick<
  ControlHandlers,
  | 'deployStack'
  | 'rollbackStack'
  | 'cloneStack'
  | 'stopStack'
  | 'startStack'
  | 'listStacks'
  | 'getStack'
  | 'listStackRevisions'
  | 'readStackSecrets'
  | 'removeStack'
>;

/** Turns the error for a transaction that does not fit in one log entry into a user-facing message. */
async function explained<T>(name: string, write: Promise<T>): Promise<T> {
  try {
    return await write;
  } catch (error) {
    if (!isOversize(error)) throw error;
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `stack ${name} is too large to deploy in one transaction: split it, or create its largest configs with` +
        ` 'tsctl config create' and declare them as external (${String((error as Error).message)})`,
      { cause: error },
    );
  }
}

/** The latest revision has no status until its deployment finishes, so the stack's status is used instead. */
function infoOf(revision: StackRevision, stack: Stack): StackRevisionInfo {
  const { number, meta, restoredRevision, chart, author } = revision;
  return StackRevisionInfo.create({
    number,
    createdAtMs: meta?.createdAtMs ?? 0,
    status: revision.status ?? (number === stack.revision ? stack.status : undefined),
    restoredRevision,
    chart,
    author,
  });
}

const noBaselineWarning =
  'the deployment is too large to record what it replaces: a rollback restores the previous revision, without the' +
  ' changes that were made by hand since then';

export function stackHandlers(options: ControlOptions, resolve: ResolveImages): StackHandlers {
  const { store, clock, random, log } = options;
  const requestState = async (ref: string, state: StackRunState): Promise<Stack> => {
    const result = await store.update((tx) => {
      const stack = findStack(tx, ref);
      requireNoRestore(tx, stack.name);
      requestRunState(tx, stack, state, clock.now());
      return stack.id;
    });
    const stack = committed(result, 'stack', result.value);
    log.info('stack run state requested', { stack: stack.name, state: StackRunStateNames[state] });
    return stack;
  };
  return {
    async deployStack(request, { signal }) {
      if (request.isPartial === true && request.isPruning)
        throw new ClusterError(
          'INVALID_ARGUMENT',
          'is_partial and is_pruning are mutually exclusive',
        );
      await store.readBarrier(signal);
      const given = StackSpec.create(request.spec);
      const { spec, hiddenValues, ...apart } = store.view((tx) =>
        keptApart(tx, checkedStack(withKeptFiles(tx, given)), request.hiddenValues),
      );
      const { name } = spec;
      const images = store.view((tx) =>
        stackImagesToResolve(spec.services, servicesOfStack(tx, name), request.isImageUpdated),
      );
      const { digests, unknown } = await resolve(images, request.isImageUnresolved);
      // Write nothing if the client has cancelled the call in the meantime.
      signal.throwIfAborted();
      const deployment = { ...request, spec, hiddenValues, found: digests, hasBaseline: true };
      let before: readonly Service[] = [];
      const deploy = (tx: WriteTransaction, hasBaseline = deployment.hasBaseline) => {
        requireNoRestore(tx, name);
        return deployStack(tx, { ...deployment, hasBaseline }, { random, nowMs: clock.now() });
      };
      const snapshot = await snapshotBefore(options, name, (tx) => deploy(tx, false), signal);
      const write = () =>
        store.update((tx) => {
          before = servicesOfStack(tx, name);
          const earlier = tx.byName('stack', name)?.revision ?? 0;
          const deployed = deploy(tx);
          recordSnapshot(tx, name, earlier, snapshot.taken);
          return deployed;
        });
      const result = await write().catch((error: unknown) => {
        if (!isOversize(error)) throw error;
        deployment.hasBaseline = false;
        return explained(name, write());
      });
      const { stackId, changes, left, hasStarted } = result.value;
      const stack = committed(result, 'stack', stackId);
      log.info('stack deployed', { stack: name, revision: stack.revision });
      const warnings = store.view((tx) => {
        const isDeployed = (one: Service): boolean =>
          !one.isStopped &&
          (request.isPartial !== true ||
            spec.services.some((given) => given.name === one.spec?.name));
        const services = servicesOfStack(tx, name).filter(isDeployed);
        const known = services.flatMap(({ imageDigests }) => imageDigests);
        return [
          ...apart.warnings,
          ...snapshot.warnings,
          ...keptSizeWarnings(tx, spec),
          ...diskChangeWarnings(tx, spec),
          ...lostGuardWarnings(before, servicesOfStack(tx, name)),
          ...movedPortWarnings(before, spec),
          ...renamedWarnings(before, spec),
          ...emptyVolumeWarnings(before, spec, changes),
          ...staleFileWarnings(tx, name, changes),
          ...services.flatMap((service) =>
            serviceWarnings(tx, service).map((text) => `${service.spec?.name ?? ''}: ${text}`),
          ),
          ...unknown.map((one) => unresolvedWarning(one, known)),
          ...(hasStarted ? [`stack ${name} was stopped: the deployment starts it`] : []),
          ...(deployment.hasBaseline ? [] : [noBaselineWarning]),
          ...(request.isPruning ? [] : left).map(
            (one) =>
              `service ${one} is no longer in the stack, and keeps running: --prune removes it`,
          ),
        ];
      });
      return DeployStackResponse.create({ stack, changes, warnings });
    },

    async rollbackStack(given, { signal }) {
      await store.readBarrier(signal);
      const seen = store.view((tx) => findStack(tx, given.ref));
      const { name } = seen;
      const toRevision = store.view((tx) =>
        given.restoresData ? revisionForData(tx, seen, given.toRevision) : given.toRevision,
      );
      // The snapshots are chosen for the revision that it has now.
      const pinned = given.restoresData ? { revision: given.revision ?? seen.revision } : {};
      const rollBack = (tx: WriteTransaction) => {
        requireNoRestore(tx, name);
        const request = { ...given, ref: seen.id, toRevision, ...pinned };
        return rollBackStack(tx, request, { random, nowMs: clock.now() });
      };
      const restored = given.restoresData
        ? (await store.fork().update(rollBack)).value.number
        : undefined;
      const data =
        restored === undefined ? undefined : store.view((tx) => snapshotAfter(tx, seen, restored));
      if (data !== undefined) await requireKept(options, data, signal);
      const snapshot = data ? undefined : await snapshotBefore(options, name, rollBack, signal);
      const result = await store.update((tx) => {
        const before = servicesOfStack(tx, name);
        const done = rollBack(tx);
        recordSnapshot(tx, name, done.stack.revision, snapshot?.taken);
        if (data !== undefined)
          restoreStackData(tx, done.stack, data, { id: newId(random), startedAtMs: clock.now() });
        return { ...done, warnings: lostGuardWarnings(before, servicesOfStack(tx, name)) };
      });
      const { stack, number, changes, warnings } = result.value;
      log.info('stack rolled back by the user', { stack: stack.name, revision: number });
      return RollbackStackResponse.create({
        stack: committed(result, 'stack', stack.id),
        changes,
        warnings: [...warnings, ...((data ?? snapshot)?.warnings ?? [])],
        volumes: (data?.volumes ?? []).map(({ id }) => committed(result, 'volume', id)),
      });
    },

    async cloneStack(request) {
      const { confinement } = options;
      const write = store.update((tx) =>
        cloneStack(tx, request, {
          random,
          nowMs: clock.now(),
          requireData: (volume) => confinement?.requireBackup(volume, undefined),
        }),
      );
      const result = await explained(request.name, write);
      const { stackId, volumeIds, changes, warnings } = result.value;
      const stack = committed(result, 'stack', stackId);
      log.info('stack cloned', { stack: stack.name, original: stack.origin?.stack });
      const volumes = volumeIds.map((id) => committed(result, 'volume', id));
      return CloneStackResponse.create({ stack, changes, warnings, volumes });
    },

    async stopStack({ ref, isRestart }) {
      const state = isRestart ? StackRunState.RESTARTING : StackRunState.STOPPING;
      return StopStackResponse.create({ stack: await requestState(ref, state) });
    },

    async startStack({ ref }) {
      return StartStackResponse.create({ stack: await requestState(ref, StackRunState.STARTING) });
    },

    async listStacks({ afterId }, { signal }) {
      await store.readBarrier(signal);
      const image = store.readSnapshot();
      const { items: stacks, nextAfterId } = pageOf(
        image.list('stack', afterId),
        (stack) => stack,
        (stack) => Stack.encode(stack),
      );
      const services = stacks.map(({ name }) => servicesOfStack(image, name).length);
      return ListStacksResponse.create({ stacks, services, nextAfterId });
    },

    async getStack({ ref, revision: number, isPrevious }, { signal }) {
      await store.readBarrier(signal);
      return store.view((tx) => {
        const stack = findStack(tx, ref);
        const given = findStackRevision(tx, stack, number || stack.revision);
        const revision = isPrevious ? previousGood(tx, stack, given) : given;
        const spec = redactStack(contentOf(tx, revision));
        const hiddenValues = hiddenValuesOf(tx, stack.name);
        return GetStackResponse.create({
          stack,
          spec,
          revision: infoOf(revision, stack),
          hiddenValues,
        });
      });
    },

    async listStackRevisions({ ref }, { signal }) {
      await store.readBarrier(signal);
      return store.view((tx) => {
        const stack = findStack(tx, ref);
        const revisions = stackRevisions(tx, stack.id).toReversed();
        return ListStackRevisionsResponse.create({
          revisions: revisions.map((one) => infoOf(one, stack)),
        });
      });
    },

    async readStackSecrets({ name }, { signal }) {
      await store.readBarrier(signal);
      const secrets = store.view((tx) => manifestSecrets(tx, name));
      return ReadStackSecretsResponse.create({ secrets });
    },

    async removeStack(request) {
      const result = await store.update((tx) => requestRemoval(tx, request, clock.now()));
      const { id, name, warnings } = result.value;
      log.info('stack removal started', { stack: name });
      return RemoveStackResponse.create({ id, warnings });
    },
  };
}
