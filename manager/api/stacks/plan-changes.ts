/**
 * Plans changes and applies plans. A plan is a dry run of the real handler on a fork of the store, so planning and
 * applying validate, resolve and write in the same way.
 */
import {
  ClusterError,
  assert,
  hasCode,
  silentLogger,
  silentMetrics,
  withRemedy,
  withoutRemedy,
} from '#lib';
import {
  ApplyPlanResponse,
  ChangePlan,
  KeptPlan,
  PlanChangesResponse,
  parseSnapshotId,
} from '#proto';
import type { CallContext, PlannedChange, RemoveStackRequest, RollbackStackRequest } from '#proto';
import { stackOf } from '#spec/stack-label';
import { planChanges, planDifferences } from '../../monitoring/insight/plan/index.ts';
import type { PlannedEffects } from '../../monitoring/insight/plan/index.ts';
import { removeListed } from '../../workloads/stacks/index.ts';
import type { ReadTransaction, StoreEvent } from '../../store/types.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { clusterOf, findService, findStack } from '../../base/objects/refs.ts';
import type { ResolveImages } from '../images/resolve-images.ts';
import { seal, unseal } from './seal-io.ts';
import { serviceHandlers } from '../services/services.ts';
import { stackHandlers } from './stacks.ts';
import { hiddenValuesOf } from '../../workloads/stacks/stack-revisions.ts';
import { unscoped } from '../../store/unscoped.ts';

type Answer = NonNullable<ApplyPlanResponse['answer']>;

/** Maximum differences listed in an error. */
const listedMax = 5;

const refused = (message: string): ClusterError => new ClusterError('INVALID_ARGUMENT', message);

async function make(
  options: ControlOptions,
  resolve: ResolveImages,
  { request }: PlannedChange,
  context: CallContext,
): Promise<Answer> {
  switch (request?.kind) {
    case 'updateService': {
      const { updateService } = serviceHandlers(options, resolve);
      return {
        kind: 'updateService',
        updateService: await updateService(request.updateService, context),
      };
    }
    case 'deployStack': {
      const { deployStack } = stackHandlers(options, resolve);
      return { kind: 'deployStack', deployStack: await deployStack(request.deployStack, context) };
    }
    case 'rollbackStack': {
      const { rollbackStack } = stackHandlers(options, resolve);
      return {
        kind: 'rollbackStack',
        rollbackStack: await rollbackStack(request.rollbackStack, context),
      };
    }
    case 'removeStack': {
      const { removeStack } = stackHandlers(options, resolve);
      return { kind: 'removeStack', removeStack: await removeStack(request.removeStack, context) };
    }
    case undefined:
      throw refused('the request has no change to plan');
  }
}

function warningsOf(answer: Answer): readonly string[] {
  if (answer.kind === 'updateService') return answer.updateService.warnings;
  if (answer.kind === 'rollbackStack') return answer.rollbackStack.warnings;
  if (answer.kind === 'removeStack') return answer.removeStack.warnings;
  return answer.kind === 'deployStack' ? answer.deployStack.warnings : [];
}

/** A rollback with data changes no field of its volumes. */
function dataNotes(answer: Answer): readonly string[] {
  const volumes = answer.kind === 'rollbackStack' ? answer.rollbackStack.volumes : [];
  if (volumes.length === 0) return [];
  return [
    ...volumes.map(({ spec, operation }) => {
      const { name } = parseSnapshotId(operation?.snapshot ?? '') ?? {};
      return `the data of volume ${spec?.name} is replaced by its snapshot ${name}: what was written since then is kept only in a new snapshot`;
    }),
    'all services of the stack stop for that, and those that were running start again',
  ];
}

const rollbackNote = 'the deployment would fail, and the current version would be restored';

/** Whether the deployment would be rolled back: by default, stack deployments are all-or-nothing. */
function isFailing({ request }: PlannedChange, { plan, hasRollback }: PlannedEffects): boolean {
  const isWhole = request?.kind === 'deployStack' && !request.deployStack.keepsFailed;
  return isWhole && (plan.waits.length > 0 || hasRollback);
}

/** Whether it is a rollback that names no revision. */
const isUndo = ({ request }: PlannedChange): boolean =>
  (request?.kind === 'rollbackStack' && request.rollbackStack.toRevision === 0) ||
  (request?.kind === 'updateService' && request.updateService.rollback);

/** Pins the change to the current version of the service or stack, so that it is rejected if that version changes. */
function pinnedToCurrentVersion(
  { store }: ControlOptions,
  { request }: PlannedChange,
): PlannedChange {
  const pinStack = <T extends RollbackStackRequest | RemoveStackRequest>(given: T): T => {
    const { id, revision } = store.view((tx) => findStack(tx, given.ref));
    return { ...given, ref: id, revision: given.revision ?? revision };
  };
  switch (request?.kind) {
    case 'deployStack': {
      const name = request.deployStack.spec?.name ?? '';
      const current = store.view((tx) => tx.byName('stack', name)?.revision ?? 0);
      const { revision = current } = request.deployStack;
      return { request: { ...request, deployStack: { ...request.deployStack, revision } } };
    }
    case 'rollbackStack':
      return { request: { ...request, rollbackStack: pinStack(request.rollbackStack) } };
    case 'removeStack':
      return { request: { ...request, removeStack: pinStack(request.removeStack) } };
    case 'updateService': {
      const { ref } = request.updateService;
      const version = store.view((tx) => findService(tx, ref).meta?.version ?? 0);
      return { request: { ...request, updateService: { ...request.updateService, version } } };
    }
    case undefined:
      return {};
  }
}

/** Those of the stacks whose objects the plan changes. */
function hiddenValuesIn(tx: ReadTransaction, { objects }: ChangePlan): readonly string[] {
  const stacks = objects.map(({ type, name }) => {
    const isLabelled = type === 'service' || type === 'volume' || type === 'network';
    return isLabelled ? stackOf(tx.byName(type, name)?.spec) : '';
  });
  return [...new Set(stacks)].flatMap((name) => hiddenValuesOf(tx, name));
}

export function planHandlers(
  options: ControlOptions,
  resolve: ResolveImages,
): Pick<ControlHandlers, 'planChanges' | 'applyPlan'> {
  const { store, clock, images } = options;
  const secret = (): Uint8Array => {
    const { keyPem = new Uint8Array(0) } = store.view((tx) => clusterOf(unscoped(tx))).rootCa ?? {};
    assert(keyPem.length > 0, 'the cluster has a root key');
    return keyPem;
  };

  const plan = async (change: PlannedChange, context: CallContext): Promise<ChangePlan> => {
    const { signal } = context;
    const random = options.random.fork('plan');
    const fork = store.fork();
    const before = fork.readSnapshot();
    const events: StoreEvent[] = [];
    fork.watch((commit) => events.push(...commit.events));
    const silent = { log: silentLogger, metrics: silentMetrics };
    const answer = await make(
      { ...options, ...silent, random, store: fork, isDryRun: true },
      resolve,
      change,
      context,
    );
    if (answer.kind === 'deployStack') {
      const { changes } = answer.deployStack;
      await fork.update((tx) => removeListed(tx, changes));
    }
    const states = { before, after: fork.readSnapshot() };
    const effects = await planChanges(states, events, { clock, images, random, signal });
    const notes = [
      ...effects.plan.notes,
      ...dataNotes(answer),
      ...(isFailing(change, effects) ? [rollbackNote] : []),
    ];
    return { ...effects.plan, notes, warnings: warningsOf(answer) };
  };

  return {
    async planChanges({ change, isKept }, context) {
      if (change === undefined) throw refused('the request has no change to plan');
      await store.readBarrier(context.signal);
      const made = await plan(change, context);
      const hiddenValues = store.view((tx) => hiddenValuesIn(tx, made));
      if (!isKept) return PlanChangesResponse.create({ plan: made, hiddenValues });
      const sealed = seal(secret(), KeptPlan.encode({ change, plan: made }));
      return PlanChangesResponse.create({ plan: made, sealed, hiddenValues });
    },

    async applyPlan({ sealed }, context) {
      await store.readBarrier(context.signal);
      const content = unseal(secret(), sealed);
      if (content === undefined)
        throw refused(
          'the plan is damaged, or was not created by this cluster with its current root certificate: make a new plan',
        );
      const { change: kept, plan: old } = KeptPlan.decode(content);
      // Differences between the two plans show what others have changed in the meantime.
      const change = pinnedToCurrentVersion(options, kept ?? {});
      const made = await plan(change, context).catch((error: unknown) => {
        // The change is based on an earlier revision.
        throw hasCode(error, 'STALE_VERSION') ? outdated([withoutRemedy(error)]) : error;
      });
      const differences = planDifferences(old ?? ChangePlan.create(), made, isUndo(change));
      if (differences.length > 0) throw outdated(differences);
      const answer = await make(options, resolve, change, context);
      return ApplyPlanResponse.create({ plan: made, answer });
    },
  };
}

function outdated(differences: readonly string[]): ClusterError {
  const more = differences.length - listedMax;
  const listed = [...differences.slice(0, listedMax), ...(more > 0 ? [`and ${more} more`] : [])];
  return withRemedy(
    'STALE_VERSION',
    `nothing was changed, because the cluster has changed since the plan was made: ${listed.join('; ')}`,
    'make a new plan',
  );
}
