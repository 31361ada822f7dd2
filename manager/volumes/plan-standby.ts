/**
 * Decides where standby copies are, when they are updated, and what is left over. Pure.
 *
 * An update takes a snapshot of all volumes of a group, sends it to the target, and only then records it. Both nodes keep
 * the recorded snapshot until the next one is recorded, so the group always has one common moment to return to.
 */
import type { Ms } from '#lib';
import { Availability, NodeState, VolumeStandby, heldCopy, isPresent, standbyCopy } from '#proto';
import type { Node, Task, Volume } from '#proto';
import { acceptsTask } from '#scheduler';
import { idleRecordMs } from '#spec/volume-text';
import { isLeaving } from '../base/tasks/volume-location.ts';
import { diskObstacle } from './plan-operation.ts';

/** A standby copy is made elsewhere when its node has been down for this long. */
const absenceMaxMs: Ms = 300_000;

export const standbyPeriodOf = ({ spec }: Volume): Ms => spec?.storage?.standbyPeriodMs ?? 0;

export interface StandbyFacts {
  readonly nowMs: Ms;
  readonly nodes: readonly Node[];
  /** Tasks that mount the group's volumes, or would. */
  readonly tasks: readonly Task[];
  /** What the node has promised to other volumes, and does not report yet. */
  pendingBytes(node: Node): number;
}

const isReady = (node: Node): boolean => node.status?.state === NodeState.READY;

export const zoneOf = (node: Node | undefined): string | undefined =>
  node?.spec?.labels['zone'] ?? node?.spec?.labels['topology.kubernetes.io/zone'];

/** Why the node cannot have the group's standby copies; undefined if it can. */
function obstacleOn(node: Node, group: readonly Volume[], facts: StandbyFacts): string | undefined {
  const name = node.description?.hostname ?? node.id;
  if (node.spec?.availability === Availability.DRAIN) return `node ${name} is drained`;
  const unfit = facts.tasks.find((task) => !acceptsTask(asActive(node), { ...task, nodeId: '' }));
  if (unfit !== undefined) return `service ${unfit.serviceName} cannot run on node ${name}`;
  const neededBytes = group
    .map((one) => (one.disk?.sizeBytes ?? 0) - (standbyCopy(one, node)?.disk?.sizeBytes ?? 0))
    .reduce((sum, bytes) => sum + Math.max(0, bytes), 0);
  const isTarget = group.every(({ standby }) => standby?.targetId === node.id);
  // A target's pending space includes these copies.
  const othersBytes = isTarget || neededBytes === 0 ? 0 : facts.pendingBytes(node);
  // What a move has left there is deleted if the space is needed.
  const leftBytes = group
    .filter(({ oldCopies }) =>
      oldCopies.some(({ nodeId, isKept }) => nodeId === node.id && !isKept),
    )
    .reduce((sum, one) => sum + (heldCopy(one, node)?.disk?.sizeBytes ?? 0), 0);
  const disk = { filesystem: 'btrfs' };
  if (diskObstacle(node, disk, neededBytes + othersBytes - leftBytes) === undefined)
    return undefined;
  // Without figures, which would make the record change all the time.
  return diskObstacle(node, disk, 0) ?? `node ${name} has too little free space`;
}

/** A node that is paused, short of something or away for a moment keeps its standby copies. */
export const asActive = (node: Node): Node => ({
  ...node,
  spec: node.spec && { ...node.spec, availability: Availability.ACTIVE },
  status: node.status && { ...node.status, state: NodeState.READY },
  description: node.description && { ...node.description, pressures: [] },
});

export interface Target {
  /** Empty = none is suitable. */
  readonly nodeId: string;
  /** Why not. */
  readonly error: string;
  /** When the choice may change without an event. */
  readonly recheckAtMs: Ms;
}

/** The present target while it is suitable; otherwise the node with the most room, in another zone if there is one. */
export function chooseTarget(group: readonly Volume[], facts: StandbyFacts): Target {
  const [first] = group;
  const home = facts.nodes.find(({ id }) => id === first?.nodeId);
  const others = facts.nodes.filter((node) => node !== home);
  const isNamed = ({ id }: Node): boolean =>
    group.some(({ standby }) => standby?.targetId === id || standby?.nodeId === id);
  const leavesAtMs = (node: Node): Ms =>
    isReady(node) ? Infinity : (node.status?.changedAtMs ?? 0) + absenceMaxMs;
  const isOpen = (node: Node): boolean =>
    isNamed(node)
      ? facts.nowMs < leavesAtMs(node)
      : isReady(node) && node.spec?.availability === Availability.ACTIVE;
  const rank = (node: Node): readonly number[] => [
    Number(group.some(({ standby }) => standby?.targetId === node.id)),
    Number(group.some((volume) => standbyCopy(volume, node) !== undefined)),
    Number(group.every(({ mirror }) => mirror?.secondaryId !== node.id)),
    Number(zoneOf(node) !== zoneOf(home)),
    (node.description?.volumeReport?.freeBytes ?? 0) - facts.pendingBytes(node),
  ];
  const present = others.find(({ id }) => id === first?.standby?.targetId);
  const isKept = present !== undefined && isOpen(present) && !obstacleOn(present, group, facts);
  const ranked = (isKept ? [present] : others.filter(isOpen))
    .map((node) => ({ node, rank: isKept ? [] : rank(node) }))
    .toSorted((a, b) => b.rank.map((part, at) => part - (a.rank[at] ?? 0)).find(Boolean) ?? 0);
  const best = ranked.find(({ node }) => obstacleOn(node, group, facts) === undefined)?.node;
  if (best !== undefined) return { nodeId: best.id, error: '', recheckAtMs: leavesAtMs(best) };
  const why = ranked[0] && obstacleOn(ranked[0].node, group, facts);
  const error = `no node can take it: ${why ?? 'no other node is ready and active'}`;
  return { nodeId: '', error, recheckAtMs: Infinity };
}

/** The record with this target. It forgets a copy whose node is no longer in the cluster. */
export function withTarget(volume: Volume, target: Target, facts: StandbyFacts): Volume {
  const before = volume.standby;
  const isGone = !facts.nodes.some(({ id }) => id === before?.nodeId) && Boolean(before?.nodeId);
  const isSame =
    before?.targetId === target.nodeId && (target.nodeId !== '' || before.error === target.error);
  if (isSame && !isGone) return volume;
  const kept = before === undefined || isGone ? { sinceMs: facts.nowMs } : before;
  const standby = VolumeStandby.create({ ...kept, targetId: target.nodeId, error: target.error });
  return { ...volume, standby };
}

/** The name of a move's snapshots. It is not that of the node's standby copy, whose recorded snapshot they would replace. */
export const moveHolderOf = (nodeId: string): string => `move-${nodeId}`;

/** While a volume moves to its standby's node, the passes of the move update the copy. */
export const isUpdatable = (volume: Volume): boolean =>
  !isLeaving(volume) && volume.move?.nodeId !== volume.standby?.targetId;

/** The snapshot that the target is known to have of all volumes, at their present size; empty = none. */
export function commonBase(group: readonly Volume[], target: Node): string {
  const base = group[0]?.standby?.snapshot ?? '';
  const hasIt = (volume: Volume): boolean => {
    const { standby, disk } = volume;
    const copy = standbyCopy(volume, target);
    const isWhole =
      copy?.epoch === volume.epoch && (copy.disk?.sizeBytes ?? 0) >= (disk?.sizeBytes ?? 0);
    return standby?.nodeId === target.id && standby.snapshot === base && isWhole;
  };
  return group.every(hasIt) ? base : '';
}

export type Update =
  | { readonly kind: 'copied'; readonly snapshot: string }
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'failed'; readonly error: string };

/** The record after an update that began at `atMs`; the same object if it need not be written. */
export function afterUpdate(standby: VolumeStandby, update: Update, atMs: Ms): VolumeStandby {
  if (update.kind === 'failed')
    return update.error === standby.error ? standby : { ...standby, error: update.error };
  const done = { ...standby, nodeId: standby.targetId, atMs, error: '' };
  if (update.kind === 'copied') return { ...done, snapshot: update.snapshot, isIdle: false };
  const ageMs = atMs - standby.atMs;
  const isRecent = standby.isIdle && standby.error === '' && ageMs >= 0 && ageMs < idleRecordMs;
  return isRecent ? standby : { ...done, isIdle: true };
}

/** The nodes whose received snapshots are in use. */
function receiversOf(volume: Volume): readonly string[] {
  const { standby, move } = volume;
  return [standby?.nodeId ?? '', standby?.targetId ?? '', move?.nodeId ?? ''];
}

/**
 * What the volume no longer needs. Nothing is deleted unless its node has the data, and a former standby copy stays until
 * the new one is complete. `cloneIds`: the ids of all operations that clone.
 */
export function leftoversOf(
  volume: Volume,
  home: Node,
  holding: readonly Node[],
  cloneIds: ReadonlySet<string>,
): { readonly nodeIds: readonly string[]; readonly holders: readonly string[] } {
  const isSettled = volume.operation === undefined && volume.search === undefined;
  if (!isSettled || volume.isRemoving || !isReady(home) || !isPresent(volume, home))
    return { nodeIds: [], holders: [] };
  const used = receiversOf(volume);
  const isCovered = standbyPeriodOf(volume) === 0 || Boolean(volume.standby?.nodeId);
  const isLeft = (node: Node): boolean =>
    isReady(node) && !used.includes(node.id) && (isCovered || node === home);
  const holders = heldCopy(volume, home)?.holders ?? [];
  const needed = [...used, moveHolderOf(volume.move?.nodeId ?? '')];
  return {
    nodeIds: holding.filter(isLeft).map(({ id }) => id),
    holders: holders.filter((name) => !needed.includes(name) && !cloneIds.has(name)),
  };
}
