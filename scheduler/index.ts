/**
 * The scheduler: decides which node runs each task. A pure, synchronous library without I/O, timers or randomness:
 * a view of the cluster and pending tasks in, decisions with reasons out. manager/leader/scheduling connects it to the store.
 *
 *   const view = new ClusterView();             // fed with the store's events
 *   const { placed, unplaced } = place(view, pendingTasks, { nowMs });
 *
 * Tasks of one service version are identical and are placed as a group, highest priority first:
 *
 *   filter    which nodes can run the task: availability, taints, constraints, ports, resources     filter.ts
 *   topology  rules about other tasks: topology spread, affinity and anti-affinity                  topology-rules.ts
 *   score     which of these nodes is best; formulas and weights as in Kubernetes                   scores.ts
 *   spread    without topology rules or scores, task counts decide, as in Swarm                     node-order.ts
 *   preempt   if no node is left: where would the task fit if tasks of lower priority were stopped  preempt.ts
 *
 * The rest of the interface answers questions about the same rules:
 *
 *   explain    why a task cannot be placed, per node and in one line ("0/3 nodes are available: ...")
 *   hints      the smallest change that would place it, tried on the view
 *   rank       the nodes that could run a task, with their scores
 *   rebalance  which running tasks would be placed better elsewhere
 *
 * Cost: an update of the view and a placement take O(log nodes); with topology rules or scores a placement takes
 * O(locations + log nodes), where a location is a combination of topology domains. A group adds one O(nodes) pass.
 * Explanations, preemption and hints check every node. Long decisions also come as generators (`placeInSlices`, ...)
 * that pause after a fixed amount of work (`Meter`), so that the event loop stays responsive.
 */
export { taintsOf } from './filters/pressure-taint.ts';
export { ClusterView } from './view/cluster-view.ts';
export { nodeSatisfies } from './filters/constraint.ts';
export { parseConstraint } from '#spec/placement/constraint';
export {
  ImageIndex,
  imageName,
  imageNameLengthMax,
  imagesPerNodeMax,
  namesPerImageMax,
} from './view/image-index.ts';
export { explain, explainInSlices } from './explanation/explain.ts';
export type { RefusedNode } from './explanation/explain.ts';
export { satisfiesPlacement, acceptsTask } from './filters/filter.ts';
export { hintsInSlices, hints } from './explanation/hint.ts';
export type { Hint } from './explanation/hint.ts';
export { labelValue } from './filters/node-affinity.ts';
export { isNodeKey } from '#spec/placement/constraint';
export { Meter, finish, pause, placementUnits } from './meter.ts';
export type { Pause } from './meter.ts';
export { place, placeInSlices } from './place.ts';
export type { PlaceOptions, Placement, Unplaced } from './place.ts';
export { parsePreference } from '#spec/placement/constraint';
export { preempt, preemptInSlices } from './preemption/preempt.ts';
export type { PreemptOptions, Preemption } from './preemption/preempt.ts';
export { priorityOf } from './preemption/priority.ts';
export { requeueHint } from './requeue-hint.ts';
export type { RequeueHint } from './requeue-hint.ts';
export type { FilterName } from './filters/refusal.ts';
export { rebalance } from './rebalancing/rebalance.ts';
export type { Move, RebalanceOptions, RebalancePlan } from './rebalancing/rebalance.ts';
export { shellQuote } from './explanation/remedy.ts';
export { kindIdOf } from './view/task-kind.ts';
export { rank } from './scoring/rank.ts';
export type { RankedNode } from './scoring/rank.ts';
export { defaultScoring, strategies } from './scoring/scores.ts';
export type { ScoringConfig } from './scoring/scores.ts';
export { scoringOf, weightNames } from './scoring/scoring.ts';
export { failuresMax, failureWindowMs } from './view/service-record.ts';
export {
  evictionDeadline,
  taskEvictionDeadline,
  taintId,
  taintText,
  untolerated,
} from './filters/toleration.ts';
export type { EvictionDeadline } from './filters/toleration.ts';
export {
  reservedTaintPrefix,
  unreachableDeadlineMs,
  unreachableTaintKey,
} from './filters/unreachable-taint.ts';
export { fitBeside } from './view/resources.ts';
export { VolumeIndex } from './view/volume-index.ts';
export type { SpaceClaim, VolumeLocation } from './view/volume-index.ts';
export type { DisruptionBudget, PreemptionCandidate } from './preemption/victims.ts';
