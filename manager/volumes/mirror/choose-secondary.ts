/** Decides which node has the second copy of volumes that tasks use together. Pure. */
import type { Ms } from '#lib';
import { Availability, NodeState, mirrorCopy, wantsTwoCopies } from '#proto';
import type { Node, Volume } from '#proto';
import { acceptsTask } from '#scheduler';
import { mirrorObstacle } from '#spec/mirror-text';
import { diskObstacle } from '../plan-operation.ts';
import { asActive, zoneOf } from '../plan-standby.ts';
import type { StandbyFacts } from '../plan-standby.ts';
import { servingObstacle } from '../served-volumes.ts';

/** A secondary is replaced when it has been down, drained or failing for this long, since a new copy takes all blocks. */
export const unfitMaxMs: Ms = 300_000;

export interface SecondaryChoice {
  /** The node that should have it; empty = none. */
  readonly nodeId: string;
  /** Nothing speaks against the node that has it now, if there is one. */
  readonly isPresentFit: boolean;
  /** Why no node, or no other, can have it. */
  readonly error: string;
}

export interface SecondaryFacts extends StandbyFacts {
  /** Whether the reservations of the tasks fit on the node now. Default: yes. */
  hasRoom?(node: Node): boolean;
}

/** Why the tasks would not start on the node after a failover. It still gets the copy if no other can: that saves the data. */
function startObstacle(node: Node, facts: SecondaryFacts): string {
  const name = node.description?.hostname ?? node.id;
  if (node.spec?.availability === Availability.PAUSE) return `node ${name} is paused`;
  return facts.hasRoom?.(node) === false
    ? `node ${name} has no room for the reservations of the volume's tasks`
    : '';
}

function obstacleOn(node: Node, group: readonly Volume[], facts: StandbyFacts): string | undefined {
  const name = node.description?.hostname ?? node.id;
  if (node.status?.state === NodeState.DOWN) return `node ${name} is down`;
  if (node.spec?.availability === Availability.DRAIN) return `node ${name} is drained`;
  const unfit = facts.tasks.find((task) => !acceptsTask(asActive(node), { ...task, nodeId: '' }));
  if (unfit !== undefined) return `service ${unfit.serviceName} cannot run on node ${name}`;
  const lacking = group.filter(({ mirror }) => mirror?.secondaryId !== node.id);
  if (lacking.length === 0) return undefined;
  const neededBytes = lacking
    .map((one) => (one.mirror?.sizeBytes ?? 0) - (mirrorCopy(one, node)?.disk?.sizeBytes ?? 0))
    .reduce((sum, bytes) => sum + Math.max(0, bytes), facts.pendingBytes(node));
  const lacks = lacking
    .map((one) => servingObstacle(one, node) ?? (one.disk && diskObstacle(node, one.disk, 0)))
    .find(Boolean);
  // Without figures, which would make the record change all the time.
  const isFull = neededBytes > (node.description?.volumeReport?.freeBytes ?? 0);
  return (
    mirrorObstacle(node) ?? lacks ?? (isFull ? `node ${name} has too little free space` : undefined)
  );
}

/**
 * The target of a move; else the present secondary while it is fit; else a node where the tasks fit, in another zone if
 * there is one, with the most free space. `group`: the volume, and the others with a mirror that its tasks use.
 */
export function chooseSecondary(
  volume: Volume,
  group: readonly Volume[],
  facts: SecondaryFacts,
): SecondaryChoice {
  const fit = { isPresentFit: true, error: '' };
  if (!wantsTwoCopies(volume)) return { nodeId: '', ...fit };
  if (volume.move?.nodeId) return { nodeId: volume.move.nodeId, ...fit };
  // The first one decides for all, so that they fail over to one node.
  const { mirror } = group.find((one) => one.mirror?.secondaryId && wantsTwoCopies(one)) ?? volume;
  const present = facts.nodes.find(({ id }) => id === mirror?.secondaryId);
  const problem = present && obstacleOn(present, group, facts);
  const isPresentFit = problem === undefined;
  const isOverdue =
    Boolean(mirror?.unfitSinceMs) && facts.nowMs >= (mirror?.unfitSinceMs ?? 0) + unfitMaxMs;
  if (present !== undefined && !isOverdue)
    return { nodeId: present.id, isPresentFit, error: problem ?? startObstacle(present, facts) };
  const home = facts.nodes.find(({ id }) => id === volume.nodeId);
  const rank = (node: Node): readonly number[] => [
    Number(startObstacle(node, facts) === ''),
    Number(zoneOf(node) !== zoneOf(home)),
    Number(group.every(({ standby }) => standby?.targetId !== node.id)),
    (node.description?.volumeReport?.freeBytes ?? 0) - facts.pendingBytes(node),
  ];
  const ranked = facts.nodes
    .filter((node) => node !== home && node !== present)
    .filter(
      ({ status, spec }) =>
        status?.state === NodeState.READY && spec?.availability === Availability.ACTIVE,
    )
    .map((node) => ({ node, rank: rank(node), obstacle: obstacleOn(node, group, facts) }))
    .toSorted((a, b) => b.rank.map((part, at) => part - (a.rank[at] ?? 0)).find(Boolean) ?? 0);
  const best = ranked.find(({ obstacle }) => obstacle === undefined)?.node;
  if (best !== undefined) return { nodeId: best.id, isPresentFit, error: '' };
  const why = ranked[0]?.obstacle ?? 'no other node is ready and active';
  const error = `${problem === undefined ? '' : `${problem}, and `}no node can take the copy: ${why}`;
  return { nodeId: present?.id ?? '', isPresentFit, error };
}
