/** Plans a whole service: which slots it should have, and what each of them needs. */
import { TaskState, hasVolumePerSlot } from '#proto';
import type { Service } from '#proto';
import { divideGlobal, judgeGlobal } from './global.ts';
import { newTask, runNow } from './new-task.ts';
import { planJob } from './plan-job.ts';
import { openSlots } from './open-slots.ts';
import { isHeld, versionsOf } from './held-slots.ts';
import type { Versions } from './held-slots.ts';
import { emptyPlan, never, stepOf } from './plan.ts';
import type { Plan, PlanContext, ServicePlan, SlotQuota, SlotRecheck, Step } from './plan.ts';
import { desire, endsAtMs, isSettled, planSlot } from './plan-slot.ts';
import type { SlotPlan } from './plan-slot.ts';
import { planUpdate } from './plan-update.ts';
import { removalSteps } from './removal-steps.ts';
import { divideReplicated } from './replicated.ts';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { isHalted } from '../../base/tasks/halted.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { isPartitioned } from '../../base/tasks/partition.ts';
import { isGlobal, isOrdered, replicasOf } from '../../base/tasks/service-config.ts';
import { isFilled, membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { TaskComparer } from '../../base/tasks/task-comparer.ts';
import { isRunning, isWanted, stateOf } from '../../base/tasks/task-state.ts';
import type { ReplicatedSlots } from './replicated.ts';

const unlimited: SlotQuota = { slotsMax: Infinity, isLate: () => false };

type Slots = ReadonlyMap<string, Slot>;

/** Marks all tasks of a removed service for removal. */
export function planRemoval(serviceId: string, slots: Slots): ServicePlan {
  const steps = removalSteps(serviceId, slots.values());
  return { ...emptyPlan, steps, isUnfinished: false };
}

export function planService(
  context: PlanContext,
  service: Service,
  slots: Slots,
  quota: SlotQuota = unlimited,
): ServicePlan {
  if (service.isRemoving) return planRemoval(service.id, slots);
  if (isHalted(service)) return planHalt(service, slots);
  if (isJob(service)) return planJob(context, service, slots, quota);
  return isGlobal(service)
    ? planGlobal(context, service, slots, quota)
    : planReplicated(context, service, slots, quota);
}

/** Stops all tasks. They stay in their slots, so that logs, slot numbers and addresses are kept. */
function planHalt(service: Service, slots: Slots): ServicePlan {
  const message = service.isStopped ? 'its stack was stopped' : 'the service was rolled back';
  const steps = [...slots.values()].flatMap((slot) => {
    const changes = membersOf(slot)
      .filter((task) => isWanted(task) && stateOf(task) !== TaskState.COMPLETE)
      .map((task) => desire(task, TaskState.SHUTDOWN, message));
    return changes.length === 0 ? [] : [stepOf(service, changes)];
  });
  return { ...emptyPlan, steps, isUnfinished: false };
}

const isServing = (slot: Slot | undefined): boolean =>
  slot !== undefined && membersOf(slot).some((task) => isWanted(task) && isRunning(task));

/**
 * At most one slot to create, the lowest free one, once all slots below it are running and ready. At most one to remove, the
 * highest, once the one above has stopped. The rest wait for the next task change, or until a task on a lost node
 * has certainly stopped.
 */
function divideOrdered(
  context: PlanContext,
  slots: ReadonlyMap<string, Slot>,
  replicas: number,
): ReplicatedSlots {
  const sorted = [...slots.values()].toSorted((a, b) => a.number - b.number);
  const kept = sorted.filter((slot) => slot.number <= replicas && isFilled(slot));
  const above = sorted.filter(({ number }) => number > replicas);
  const highest = above.findLast(isFilled);
  let stoppedAtMs = 0;
  for (const slot of above)
    if (!isFilled(slot))
      for (const task of slot.tasks) stoppedAtMs = Math.max(stoppedAtMs, endsAtMs(context, task));
  const isStopping = stoppedAtMs > context.nowMs;
  const excess = highest === undefined || isStopping ? [] : [highest];
  let next = 1;
  while (next <= replicas && isServing(slots.get(`${next}`))) next++;
  const slot = slots.get(`${next}`);
  const isFree = next <= replicas && (slot === undefined || !isFilled(slot));
  const recheckAtMs = highest !== undefined && isStopping ? stoppedAtMs : never;
  return { kept, excess, missing: isFree ? [next] : [], recheckAtMs };
}

function planReplicated(
  context: PlanContext,
  service: Service,
  slots: Slots,
  quota: SlotQuota,
): ServicePlan {
  const { kept, excess, missing, recheckAtMs } = isOrdered(service)
    ? divideOrdered(context, slots, replicasOf(service))
    : divideReplicated(slots.values(), replicasOf(service), hasVolumePerSlot(service.spec?.task));
  const steps = excess.map((slot) =>
    stepOf(
      service,
      membersOf(slot).map((task) => desire(task, TaskState.REMOVE, 'service was scaled down')),
    ),
  );
  const comparer = new TaskComparer(service, (id) => context.node(id));
  const versions = versionsOf(service, kept, comparer);
  const rest = planLive(context, { service, slots: kept, comparer, versions }, () => true);
  const places = missing.map((number) => ({ number, nodeId: '' }));
  const opened = openMissingSlots(context, service, places, quota, versions);
  const isUnfinished = !isWaiting(service) && opened.length < missing.length;
  return {
    ...rest,
    steps: [...steps, ...opened, ...rest.steps],
    recheckAtMs: Math.min(rest.recheckAtMs, recheckAtMs),
    isUnfinished,
  };
}

function planGlobal(
  context: PlanContext,
  service: Service,
  slots: Slots,
  quota: SlotQuota,
): ServicePlan {
  const node = (id: string): ReturnType<PlanContext['node']> => context.node(id);
  const divided = divideGlobal(service, slots, node, context.nodes());
  const steps: Step[] = [];
  for (const slot of divided.forgotten) {
    const changes = membersOf(slot).map((task) => desire(task, TaskState.REMOVE));
    steps.push(stepOf(service, changes));
  }
  for (const slot of divided.stopped) {
    const step = stopSlot(service, slot);
    if (step !== undefined) steps.push(step);
  }
  const closed = new Set(divided.kept.flatMap((one) => (one.mayCreate ? [] : [one.slot])));
  const kept = divided.kept.map(({ slot }) => slot);
  const comparer = new TaskComparer(service, node);
  const versions = versionsOf(service, kept, comparer);
  const live = { service, slots: kept, comparer, versions };
  const rest = planLive(context, live, (slot) => !closed.has(slot));
  const places = divided.missing.map((nodeId) => ({ number: 0, nodeId }));
  const opened = openMissingSlots(context, service, places, quota, versions);
  const isUnfinished = !isWaiting(service) && opened.length < places.length;
  return { ...rest, steps: [...steps, ...opened, ...rest.steps], isUnfinished };
}

/** Creates a task for each missing slot. Tasks with the new spec wait for the service's dependencies. */
function openMissingSlots(
  context: PlanContext,
  service: Service,
  places: Parameters<typeof openSlots>[2],
  quota: SlotQuota,
  versions: Versions,
): readonly Step[] {
  const [first] = places;
  if (first === undefined) return [];
  const version = versions.forNew(first.number);
  if (isWaiting(service) && version === service) return [];
  // The slots beyond a partition follow in the next plan.
  const alike = isPartitioned(service, first.number)
    ? places.filter(({ number }) => isPartitioned(service, number))
    : places;
  return openSlots(context, service, alike, quota, version);
}

/** Stops the tasks of a slot that should be empty now. */
function stopSlot(service: Service, slot: Slot): Step | undefined {
  const message = 'node is no longer eligible for this service';
  const changes = membersOf(slot)
    .filter(isWanted)
    .map((task) => desire(task, TaskState.SHUTDOWN, message));
  return changes.length === 0 ? undefined : stepOf(service, changes);
}

interface Live {
  readonly service: Service;
  readonly slots: readonly Slot[];
  readonly comparer: TaskComparer;
  readonly versions: Versions;
}

/** Restarts come first; slots that need none can be updated. */
function planLive(
  context: PlanContext,
  { service, slots, comparer, versions }: Live,
  mayCreate: (slot: Slot) => boolean,
): Plan {
  const steps: Step[] = [];
  const busy = new Set<Slot>();
  const slotRechecks: SlotRecheck[] = [];
  for (const slot of slots) {
    if (isSettled(context, service, slot)) continue;
    const plan = planSlot(context, versions.of(slot), slot, mayCreate(slot));
    slotRechecks.push(...rechecksOf(slot, plan));
    if (plan.changes.length === 0) continue;
    steps.push(stepOf(service, plan.changes));
    busy.add(slot);
  }
  // An update does not wait for a node that has no task and cannot get one.
  const open = slots.filter((slot) => mayCreate(slot) || membersOf(slot).some(isWanted));
  const update = planUpdate(context, { service, slots: open, busy, comparer, mayCreate });
  return { steps: [...steps, ...update.steps], recheckAtMs: update.recheckAtMs, slotRechecks };
}

/**
 * Plans one slot of a service whose other slots are up to date; the cost is independent of the
 * service's size.
 */
export function planOneSlot(context: PlanContext, service: Service, slot: Slot): Plan {
  if (service.isRemoving || !isFilled(slot)) return emptyPlan;
  let mayCreate = true;
  if (isGlobal(service)) {
    const one = new Map([[slot.key, slot]]);
    const divided = divideGlobal(service, one, (id) => context.node(id), []);
    if (divided.kept.length === 0) return planGlobalRest(service, divided);
    mayCreate = divided.kept.every((kept) => kept.mayCreate);
  }
  const version = isHeld(service, slot)
    ? versionsOf(service, [slot], new TaskComparer(service, (id) => context.node(id))).of(slot)
    : service;
  const plan = planSlot(context, version, slot, mayCreate);
  const { changes } = plan;
  return {
    steps: changes.length === 0 ? [] : [stepOf(service, changes)],
    recheckAtMs: never,
    slotRechecks: rechecksOf(slot, plan),
  };
}

function rechecksOf({ key }: Slot, { recheckAtMs, isForBudget }: SlotPlan): readonly SlotRecheck[] {
  return recheckAtMs < never ? [{ key, atMs: recheckAtMs, isForBudget }] : [];
}

/** Plans a node without a task of a global service. */
export function planOneNode(context: PlanContext, service: Service, nodeId: string): Plan {
  if (service.isRemoving || judgeGlobal(service, context.node(nodeId)) !== 'run') return emptyPlan;
  const task = newTask(context, service, { number: 0, nodeId }, runNow);
  return { ...emptyPlan, steps: [stepOf(service, [{ kind: 'create', task }])] };
}

function planGlobalRest(
  service: Service,
  divided: { readonly stopped: readonly Slot[]; readonly forgotten: readonly Slot[] },
): Plan {
  const stops = divided.stopped.map((slot) => stopSlot(service, slot));
  const removals = divided.forgotten.map((slot) =>
    stepOf(
      service,
      membersOf(slot).map((task) => desire(task, TaskState.REMOVE)),
    ),
  );
  return { ...emptyPlan, steps: [...stops.filter((step) => step !== undefined), ...removals] };
}
