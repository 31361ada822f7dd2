import { PlacementExplanation, TaskState } from '#proto';
import { clusterVolumesOf } from '#spec/template/task-templates';
import type { NodeVerdict, Task } from '#proto';
import { explainInSlices, hintsInSlices, pause, rank } from '#scheduler';
import type { Hint, Pause, RankedNode, RefusedNode } from '#scheduler';
import { bySuccession, slotKeyOf } from '../../../base/tasks/slot.ts';
import { isStopped, isWaitingForNode, stateOf } from '../../../base/tasks/task-state.ts';
import { isLeaving } from '../../../base/tasks/volume-location.ts';
import type { ClusterSnapshot } from '../../../base/objects/cluster-snapshot.ts';
import { describeState } from './describe-state.ts';
import { hintMessage, nodesMax, rankedVerdict, refusedVerdicts } from './node-verdicts.ts';

/** All tasks of the task's slot, itself included, oldest first. */
function slotOf(snapshot: ClusterSnapshot, task: Task): readonly Task[] {
  const key = slotKeyOf(task);
  const slot: Task[] = [];
  for (const one of snapshot.image.tasksOfService(task.serviceId))
    if (slotKeyOf(one) === key) slot.push(one);
  return slot.sort(bySuccession);
}

/** Explains one task, or several tasks of a service that have the same reason, `task` being the first. */
export async function explainTask(
  snapshot: ClusterSnapshot,
  task: Task,
  group?: { readonly alike: readonly [Task, ...Task[]]; readonly slot: readonly Task[] },
): Promise<PlacementExplanation> {
  const { alike, slot } = group ?? { alike: [task], slot: slotOf(snapshot, task) };
  const isAlone = group === undefined;
  const description = describeState(snapshot, { task, slot });
  const base = PlacementExplanation.create({
    taskId: task.id,
    taskName: snapshot.taskName(task),
    taskCount: alike.length,
    state: stateOf(task),
    sinceMs: task.status?.changedAtMs ?? 0,
    nodeId: task.nodeId,
    nodeHostname: task.nodeId === '' ? '' : snapshot.nodeName(task.nodeId),
    ...description,
  });
  if (isWaitingForNode(task))
    return { ...base, ...(await snapshot.inSlices(waiting(snapshot, alike, base))) };
  // Alternative nodes are only of interest for a single task that should run.
  const isAsked = isAlone && task.desiredState === TaskState.RUNNING;
  const isPlaced = task.nodeId !== '' && task.slot > 0 && !isStopped(task);
  if (!isAsked || !isPlaced) return base;
  return { ...base, ...(await snapshot.inSlices(alternatives(snapshot, task))) };
}

function* waiting(
  snapshot: ClusterSnapshot,
  alike: readonly [Task, ...Task[]],
  { details }: PlacementExplanation,
): Generator<Pause, Partial<PlacementExplanation>> {
  const { view, scoring, nowMs, meter } = snapshot;
  const [task] = alike;
  const { summary, refused, fitting, nodeCount } = yield* explainInSlices(view, task, { meter });
  if (fitting.length > 0) {
    yield pause;
    const ranked = rank(view, task, { nowMs, scoring });
    const reason = `about to be scheduled: ${fitting.length} of ${nodeCount} nodes are suitable`;
    return { reason, nodes: yield* verdicts(snapshot, ranked, refused), nodeCount };
  }
  const error = task.status?.error ?? '';
  const more = [...details];
  // The result of preemption follows the summary in the stored error.
  if (error.startsWith(summary) && error.length > summary.length)
    more.push(error.slice(summary.length).trim());
  if (task.nominatedNodeId !== '')
    more.push(
      `tasks are being preempted on node ${snapshot.nodeName(task.nominatedNodeId)} to make room for it`,
    );
  const nodes = yield* verdicts(snapshot, [], refused);
  const found = yield* hintsFor(snapshot, alike);
  return { reason: summary, details: more, nodes, nodeCount, hints: found.map(hintMessage) };
}

/** A volume that waits for a suitable node is no obstacle: it stays on, or moves to, any node that suits its task. */
function* hintsFor(
  { image, view, scoring, nowMs, meter }: ClusterSnapshot,
  alike: readonly [Task, ...Task[]],
): Generator<Pause, readonly Hint[]> {
  const following = clusterVolumesOf(alike[0]).filter((name) => {
    const volume = image.byName('volume', name);
    return volume !== undefined && isLeaving(volume) && volume.move?.nodeId === '';
  });
  const locations = following.map((name) => [name, view.volumes.get(name)] as const);
  for (const name of following) view.volumes.set(name, undefined);
  const found = yield* hintsInSlices(view, alike, { nowMs, scoring, meter });
  for (const [name, location] of locations) view.volumes.set(name, location);
  return found;
}

/** Ranks nodes for a placed task as if it were not running. Temporarily removes the task from the snapshot's view. */
function* alternatives(
  snapshot: ClusterSnapshot,
  task: Task,
): Generator<Pause, Partial<PlacementExplanation>> {
  const { view, scoring, nowMs, meter } = snapshot;
  view.removeTask(task.id);
  const free = { ...task, nodeId: '' };
  const ranked = rank(view, free, { nowMs, scoring });
  yield pause;
  const { refused, nodeCount } = yield* explainInSlices(view, free, { meter });
  view.setTask(task);
  return { nodes: yield* verdicts(snapshot, ranked, refused), nodeCount, isScored: true };
}

/** Suitable nodes, best first, then unsuitable ones; `nodesMax` at most. */
function* verdicts(
  snapshot: ClusterSnapshot,
  ranked: readonly RankedNode[],
  refused: readonly RefusedNode[],
): Generator<Pause, readonly NodeVerdict[]> {
  const able = ranked.slice(0, nodesMax).map((one) => rankedVerdict(snapshot, one));
  yield pause;
  const unable = yield* refusedVerdicts(snapshot, refused, snapshot.meter);
  return [...able, ...unable].slice(0, nodesMax);
}
