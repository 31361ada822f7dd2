/** The rules for nodes. Pure. */
import { Availability, HostProblemImpact, NodeState, PressureKind, onlyCopiesText } from '#proto';
import type { HostProblem, Node } from '#proto';
import type { ReadTransaction } from '../../../store/types.ts';
import { isStopped, isWanted } from '../../../base/tasks/task-state.ts';
import { adoptionAdvice, nodeDataOf } from '../../../volumes/node-data.ts';
import { hostOf, namesText, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

export const isDown = (node: Node | undefined): boolean => node?.status?.state === NodeState.DOWN;

function diskTroubleOf({ description }: Node): Pick<HostProblem, 'what' | 'remedy'> | undefined {
  const pressure = description?.pressures.find(({ kind }) => kind === PressureKind.DISK);
  const remedy = "free disk space; 'tsctl image prune' removes unused images";
  const problem = description?.problems.find(({ code }) => code === 'disk');
  return problem ?? (pressure && { what: pressure.what, remedy });
}

/** For the cause of another alert, since a full disk can stop tesserad; empty if the disk was well. */
export function diskNote(node: Node): string {
  const trouble = diskTroubleOf(node);
  return trouble === undefined ? '' : `; ${hostOf(node)} last reported that ${trouble.what}`;
}

/** `node rm` refuses a manager, and a node with the only copy of a volume. */
function removalText(tx: ReadTransaction, node: Node): string {
  const host = hostOf(node);
  const demote = node.managerStatus === undefined ? '' : `'tsctl node demote ${host}', then `;
  const data = onlyCopiesText(nodeDataOf(tx, node.id));
  return data === ''
    ? `run ${demote}'tsctl node rm ${host}'`
    : `run ${demote}'tsctl node rm --force ${host}', which gives up ${data}`;
}

function nodeDown(tx: ReadTransaction, node: Node): Verdict {
  if (!isDown(node)) return { isUndecided: node.status?.state !== NodeState.READY };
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
  const adoption = adoptionAdvice(tx, node.id);
  return {
    condition: {
      isCritical: node.spec?.availability !== Availability.DRAIN || waiting.length > 0,
      summary: `node ${host} is down`,
      cause: cause + diskNote(node),
      remedy: `check the host, its network and its tesserad; ${adoption && `${adoption}; `}if it is gone for good, ${removalText(tx, node)}`,
      sinceMs: node.status?.changedAtMs,
    },
  };
}

function diskFilling(node: Node): Verdict {
  const trouble = diskTroubleOf(node);
  if (trouble === undefined) return well;
  return {
    condition: {
      isCritical: true,
      summary: `node ${hostOf(node)} is running out of disk space`,
      cause: trouble.what,
      remedy: trouble.remedy,
      isInhibited: isDown(node),
    },
  };
}

/** Warnings that stop requests, or soon let certificates be rejected. */
const urgentWarnings: ReadonlySet<string> = new Set(['proxy', 'clock']);

function nodeProblem(node: Node): Verdict {
  const problems = (node.description?.problems ?? []).filter(
    ({ code, impact }) =>
      code !== 'disk' && (impact > HostProblemImpact.WARNING || urgentWarnings.has(code)),
  );
  const [worst] = problems;
  if (worst === undefined) return well;
  const host = hostOf(node);
  return {
    condition: {
      isCritical: problems.some(({ code }) => code !== 'clock'),
      summary: `node ${host} has a problem`,
      cause: problems.map(({ what }) => what).join('; '),
      remedy: `on ${host}, ${worst.remedy}`,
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
  'node-problem': nodeProblem(node),
});
