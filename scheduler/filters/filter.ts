/**
 * Filters: whether a node can run a task, judged by the node alone. Each rule has two forms: a fast
 * predicate for placement, and the message for a node that fails it.
 */
import { allocatableOf } from '#proto';
import { Availability, NodeState, TaintEffect, forbiddenOn } from '#proto';
import type { Node, Placement, Task } from '#proto';
import { nodeSatisfies, satisfiesConstraints } from './constraint.ts';
import { architectureName } from '#spec/placement/constraint';
import type { Constraint } from '#spec/placement/constraint';
import { matchesNodeAffinity, compileNodeAffinity } from './node-affinity.ts';
import { newNodeRecord } from '../view/node-record.ts';
import type { NodeRecord } from '../view/node-record.ts';
import { refusal } from './refusal.ts';
import type { Refusal } from './refusal.ts';
import { requirementsOf } from './requirements.ts';
import type { Requirements } from './requirements.ts';
import { noDemand } from '../view/resources.ts';
import type { ServiceRecord } from '../view/service-record.ts';
import { taintText, untolerated } from './toleration.ts';

function isTolerated({ hardTaints }: NodeRecord, { tolerations }: Requirements): boolean {
  return hardTaints.length === 0 || untolerated(hardTaints, tolerations) === undefined;
}

/** Whether the task returns to the node after its volume could not be moved away. */
function isFallback(record: NodeRecord, { clusterVolumes, tolerations }: Requirements): boolean {
  if (clusterVolumes.length === 0 || record.node.status?.state !== NodeState.READY) return false;
  const isHere = clusterVolumes.some((name) => {
    const location = record.volumes.get(name);
    return location?.isFallback === true && location.nodeId === record.id;
  });
  if (!isHere) return false;
  const evicting = record.hardTaints.filter(({ effect }) => effect === TaintEffect.NO_EXECUTE);
  return untolerated(evicting, tolerations) === undefined;
}

function supportsPlatform(record: NodeRecord, { platforms }: Requirements): boolean {
  if (platforms.length === 0) return true;
  const has = record.node.description?.platform;
  // A node without a description passes: its agent rejects what it cannot run.
  if (has === undefined) return true;
  const architecture = architectureName(has.architecture);
  return platforms.some(
    (platform) =>
      (platform.os === '' || platform.os === has.os.toLowerCase()) &&
      (platform.architecture === '' || platform.architecture === architecture),
  );
}

function meetsConstraints(record: NodeRecord, { constraints }: Requirements): boolean {
  return constraints !== undefined && satisfiesConstraints(record.node, constraints);
}

function hasVolumes(record: NodeRecord, needed: Requirements): boolean {
  const { volumes, clusterVolumes, volumeDisks } = needed;
  if (clusterVolumes.length > 0) {
    if (record.volumes.missing(record.id, clusterVolumes) !== undefined) return false;
    if (record.volumes.lackOfSpace(record.node, clusterVolumes, volumeDisks) !== undefined)
      return false;
  }
  if (volumes.length === 0) return true;
  const has = record.node.description?.volumes ?? [];
  return volumes.every((name) => has.includes(name));
}

function canRunTasks({ problemImpact }: NodeRecord, { stoppedBy }: Requirements): boolean {
  return problemImpact < stoppedBy;
}

/** E.g. "node(s) had a problem: nft". */
function hostProblem({ node }: NodeRecord, { stoppedBy }: Requirements): string {
  const problems = node.description?.problems ?? [];
  const codes = problems.filter(({ impact }) => impact >= stoppedBy).map(({ code }) => code);
  return `node(s) had a problem: ${[...new Set(codes)].join(', ')}`;
}

function allowsPrivileges(record: NodeRecord, { hostAccessContainers }: Requirements): boolean {
  return (
    hostAccessContainers.length === 0 ||
    forbiddenOn(record.node.description, hostAccessContainers) === undefined
  );
}

function isNewEnough({ node }: NodeRecord, { agentVersion }: Requirements): boolean {
  return agentVersion === 0 || (node.description?.storeVersion ?? 0) >= agentVersion;
}

/** Static filters: what does not change while tasks are placed. */
export function isEligible(record: NodeRecord, requirements: Requirements): boolean {
  return (
    ((record.isAvailable && isTolerated(record, requirements)) ||
      isFallback(record, requirements)) &&
    matchesNodeAffinity(record.node, requirements.nodeAffinity) &&
    meetsConstraints(record, requirements) &&
    supportsPlatform(record, requirements) &&
    canRunTasks(record, requirements) &&
    allowsPrivileges(record, requirements) &&
    isNewEnough(record, requirements) &&
    hasVolumes(record, requirements)
  );
}

/** Whether the node has capacity for one more task: what changes with every placement. */
export function hasCapacity(
  record: NodeRecord,
  requirements: Requirements,
  service: ServiceRecord | undefined,
): boolean {
  const { demand, ports, perNodeMax } = requirements;
  return (
    record.reserved.hasCapacityFor(demand, allocatableOf(record.node)) &&
    (ports.length === 0 || record.ports.areFree(ports)) &&
    (perNodeMax === 0 || (service?.taskCounts.get(record.id) ?? 0) < perNodeMax)
  );
}

/** Static filters for a task, ignoring other tasks on the node. */
export function acceptsTask(node: Node, task: Task): boolean {
  // Whether its volumes exist already is not known here.
  return isEligible(newNodeRecord(node), { ...requirementsOf(task), volumeDisks: new Map() });
}

/**
 * Whether the node satisfies the constraints, node selector and required node affinity of a
 * service.
 */
export function satisfiesPlacement(node: Node, placement: Placement | undefined): boolean {
  return (
    nodeSatisfies(node, placement?.constraints ?? []) &&
    matchesNodeAffinity(node, compileNodeAffinity(placement))
  );
}

/** The first reason why `isEligible` fails. */
function eligibilityRefusal(record: NodeRecord, requirements: Requirements): Refusal | undefined {
  const isExempt = isFallback(record, requirements);
  if (!record.isAvailable && !isExempt) return refusal('availability', unavailable(record.node));
  const taint = isExempt ? undefined : untolerated(record.hardTaints, requirements.tolerations);
  if (taint !== undefined)
    return refusal('taints', `node(s) had untolerated taint ${taintText(taint)}`);
  if (!matchesNodeAffinity(record.node, requirements.nodeAffinity))
    return refusal('node-affinity', "node(s) didn't match Pod's node affinity/selector");
  if (!meetsConstraints(record, requirements))
    return refusal('constraints', unmetConstraint(record, requirements.constraints));
  if (!supportsPlatform(record, requirements))
    return refusal('platform', 'node(s) had an unsupported platform');
  if (!canRunTasks(record, requirements))
    return refusal('platform', hostProblem(record, requirements));
  if (!allowsPrivileges(record, requirements))
    return refusal(
      'privileges',
      `node(s) didn't allow ${forbiddenOn(record.node.description, requirements.hostAccessContainers)}`,
    );
  if (!isNewEnough(record, requirements))
    return refusal(
      'platform',
      'node(s) had a tesserad too old for the settings or the networks of the service',
    );
  return undefined;
}

function unavailable(node: Node): string {
  if (node.status?.state !== NodeState.READY) return 'node(s) were not ready';
  const isDrained = node.spec?.availability === Availability.DRAIN;
  return `node(s) were unschedulable (${isDrained ? 'drained' : 'paused'})`;
}

function unmetConstraint(
  record: NodeRecord,
  constraints: readonly Constraint[] | undefined,
): string {
  const failed = constraints?.find((one) => !satisfiesConstraints(record.node, [one]));
  return failed === undefined
    ? 'node(s) had an invalid constraint'
    : `node(s) didn't satisfy constraint ${failed.text}`;
}

function volumeConflict({ id, node, volumes }: NodeRecord, needed: Requirements): string {
  const name = volumes.missing(id, needed.clusterVolumes);
  if (name !== undefined)
    return `node(s) lacked volume ${name}, which ${volumes.get(name)?.state ?? 'is elsewhere'}`;
  const lack = volumes.lackOfSpace(node, needed.clusterVolumes, needed.volumeDisks);
  if (lack !== undefined) return lack;
  const has = node.description?.volumes ?? [];
  return `node(s) lacked volume ${needed.volumes.find((one) => !has.includes(one)) ?? ''}`;
}

/**
 * The first reason why `hasCapacity` fails, listing every insufficient resource; or a missing volume,
 * which Kubernetes checks at this point.
 */
function capacityRefusal(
  record: NodeRecord,
  requirements: Requirements,
  service: ServiceRecord | undefined,
): Refusal | undefined {
  const { demand, ports, perNodeMax } = requirements;
  if (ports.length > 0 && !record.ports.areFree(ports))
    return refusal('ports', "node(s) didn't have free ports for the requested pod ports", true);
  const shortages =
    demand === noDemand ? [] : record.reserved.shortages(demand, allocatableOf(record.node));
  if (shortages.length > 0)
    return {
      filter: 'resources',
      reasons: shortages.map(({ name }) => `Insufficient ${name}`),
      // Evictions cannot make a node larger than it is.
      isResolvable: shortages.every(({ need, capacity }) => need <= capacity),
      shortages,
    };
  if (!hasVolumes(record, requirements))
    return refusal('volumes', volumeConflict(record, requirements));
  const count = service?.taskCounts.get(record.id) ?? 0;
  if (perNodeMax === 0 || count < perNodeMax) return undefined;
  return {
    ...refusal('replicas-per-node', 'node(s) reached the max replicas per node limit'),
    shortages: [{ name: 'replicas', need: 1, have: perNodeMax - count, capacity: perNodeMax }],
  };
}

/** Why the node cannot run one more task; undefined if it can, as far as the node alone decides. */
export function refuse(
  record: NodeRecord,
  requirements: Requirements,
  service: ServiceRecord | undefined,
): Refusal | undefined {
  return eligibilityRefusal(record, requirements) ?? capacityRefusal(record, requirements, service);
}
