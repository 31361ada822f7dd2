/** The rules for nodes and for the group of managers. Pure. */
import type { Ms } from '#lib';
import { Availability, NodeState, PressureKind } from '#proto';
import type { Node } from '#proto';
import type { ReplicationStatus } from '../../replication/replication-status.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isStopped, isWanted } from '../../tasks/task-state.ts';
import { hostOf, namesText, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

/** Whether a manager answers is not in the store, so it is polled. */
const managersPollMs: Ms = 5_000;

export const isDown = (node: Node | undefined): boolean => node?.status?.state === NodeState.DOWN;

function nodeDown(tx: ReadTransaction, node: Node): Verdict {
  if (!isDown(node)) return well;
  const host = hostOf(node);
  const tasks = [...tx.tasksOfNode(node.id)].filter((task) => !isStopped(task));
  const waiting = tasks.filter((task) => isWanted(task) && task.slot > 0);
  const [ran, stuck] = [tasks, waiting].map((some) =>
    namesText(some.map((one) => one.serviceName)),
  );
  const cause = [
    `the managers get no heartbeats from it${node.managerStatus === undefined ? '' : ', and it is a manager'}`,
    ran ? `it ran tasks of ${ran}` : 'it ran no tasks',
    ...(stuck ? [`those of ${stuck} have not been replaced`] : []),
  ].join('; ');
  return {
    condition: {
      isCritical: node.spec?.availability !== Availability.DRAIN || waiting.length > 0,
      summary: `node ${host} is down`,
      cause,
      remedy: `check the host, its network and its tesserad; if it is gone for good, run 'tsctl node rm ${host}'`,
      sinceMs: node.status?.changedAtMs,
    },
  };
}

function diskFilling(node: Node): Verdict {
  const host = hostOf(node);
  const problem = node.description?.problems.find(({ code }) => code === 'disk');
  const pressure = node.description?.pressures.find(({ kind }) => kind === PressureKind.DISK);
  const cause = (problem ?? pressure)?.what;
  if (cause === undefined) return well;
  return {
    condition: {
      isCritical: true,
      summary: `node ${host} is running out of disk space`,
      cause,
      remedy: problem?.remedy ?? "free disk space; 'tsctl image prune' removes unused images",
      isInhibited: isDown(node),
    },
  };
}

function nodePressure(node: Node): Verdict {
  const host = hostOf(node);
  const short = node.description?.pressures.filter(({ kind }) => kind !== PressureKind.DISK) ?? [];
  if (short.length === 0) return well;
  const names = short.map(({ kind }) => (kind === PressureKind.MEMORY ? 'memory' : 'process IDs'));
  return {
    condition: {
      summary: `node ${host} is short of ${namesText(names)}`,
      cause: short.map(({ what }) => what).join('; '),
      remedy: "find the largest tasks with 'tsctl stats', and limit them or move them elsewhere",
      isInhibited: isDown(node),
    },
  };
}

export const judgeNode = (tx: ReadTransaction, node: Node): Verdicts => ({
  'node-down': nodeDown(tx, node),
  'disk-filling': diskFilling(node),
  'node-pressure': nodePressure(node),
});

export type Managers = Pick<ReplicationStatus, 'members' | 'needsQuorum'>;

export function judgeManagers(tx: ReadTransaction, managers: Managers, nowMs: Ms): Verdicts {
  if (managers.members.length < 2) return {};
  const recheckAtMs = nowMs + managersPollMs;
  const voters = managers.members.filter(({ isVoter }) => isVoter);
  const lost = voters.filter(({ isReachable, isSilent }) => !isReachable || isSilent);
  const reachable = voters.length - lost.length;
  const needed = managers.needsQuorum ? Math.floor(voters.length / 2) + 1 : 1;
  if (lost.length === 0 || reachable > needed) return { 'quorum-at-risk': { recheckAtMs } };
  const nodes = lost.flatMap(({ nodeId }) => tx.get('node', nodeId) ?? []);
  const downSince = nodes.filter(isDown).map(({ status }) => status?.changedAtMs ?? 0);
  const condition = {
    isCritical: true,
    summary: 'the cluster would stop if one more manager were lost',
    cause: `${reachable} of ${voters.length} managers can be reached, and ${namesText(nodes.map(hostOf)) || 'the others'} cannot`,
    remedy:
      "bring the managers back, or replace them with 'tsctl node demote' and 'tsctl node promote'; see 'tsctl cluster status'",
    // The time of node-down, so that a lost manager is one message.
    sinceMs: downSince.length === lost.length ? Math.max(...downSince) : undefined,
  };
  return { 'quorum-at-risk': { condition, recheckAtMs } };
}
