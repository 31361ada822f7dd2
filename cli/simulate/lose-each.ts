/** `simulate --lose-each`: what the loss of each node alone would stop. */
import { UsageError } from '#lib';
import { ControlService, NodeState } from '#proto';
import type { Node, SimulateResponse, SimulationStep } from '#proto';
import type { Connection } from '#client/connection';
import { listNodes } from '#client/lists';
import { renderTable } from '../output/table.ts';

/** Each takes a simulation of its own. */
const nodesMax = 50;

const nameOf = ({ id, description }: Node): string => description?.hostname || id;

interface NodeLoss {
  readonly node: string;
  /** Tasks that would run on another node. */
  readonly moveCount: number;
  /** The services with tasks that would wait, and do not now. */
  readonly stops: readonly { readonly service: string; readonly count: number }[];
}

export async function loseEach(connection: Connection, deadlineMs: number): Promise<NodeLoss[]> {
  const nodes = (await listNodes(connection))
    .filter(({ status }) => status?.state !== NodeState.DOWN)
    .toSorted((a, b) => nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true }));
  if (nodes.length > nodesMax)
    throw new UsageError(
      `--lose-each takes at most ${nodesMax} nodes: use --lose node.hostname=NODE`,
    );
  const simulate = (steps: SimulationStep[]): Promise<SimulateResponse> =>
    connection.call(ControlService.simulate, { steps }, { deadlineMs });
  const waiting = ({ waits }: SimulateResponse): ReadonlyMap<string, number> => {
    const counts = new Map<string, number>();
    for (const { serviceName, count } of waits)
      counts.set(serviceName, count + (counts.get(serviceName) ?? 0));
    return counts;
  };
  const before = waiting(await simulate([]));
  const losses: NodeLoss[] = [];
  for (const node of nodes) {
    const answer = await simulate([{ step: { kind: 'lose', lose: `node.id=${node.id}` } }]);
    const stops = [...waiting(answer)]
      .map(([service, count]) => ({ service, count: count - (before.get(service) ?? 0) }))
      .filter(({ count }) => count > 0);
    losses.push({ node: nameOf(node), moveCount: answer.moveCount, stops });
  }
  return losses;
}

export const lossesText = (losses: readonly NodeLoss[]): string =>
  renderTable(
    ['LOST NODE', 'TASKS THAT MOVE', 'TASKS THAT STOP'],
    losses.map(({ node, moveCount, stops }) => [
      node,
      String(moveCount),
      stops.map(({ service, count }) => `${service} (${count})`).join(', ') || 'none',
    ]),
  );
