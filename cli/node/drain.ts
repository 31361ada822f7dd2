/** Waits until nodes have no tasks and volumes left, shows progress, and explains what could not be moved. */
import { ClusterError, sleep } from '#lib';
import { ControlService, NodeState, TaskState, mayHaveData } from '#proto';
import type { Node, Service, Task, Volume } from '#proto';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import { shortDuration } from '#spec/units';
import { budgetText, hasZeroBudget, isLeft } from './drain-budgets.ts';
import { isWanted, serviceOf, budgetAdvice, stateOf } from './drain-budgets.ts';
import { clusterVolumes, isStandbyLeaving, keptCopyLines } from './drain-volumes.ts';
import {
  isSecondCopyNeeded,
  secondCopyLines,
  standbyLines,
  whyVolumeLeft,
} from './drain-volumes.ts';
import { listNodes, listTasks, taskName, nameOf as volumeName } from '#client/lists';
import { sortTasks } from '../service/task-list.ts';

const pollMs = 500;
/** Maximum number of tasks to list by name; the others are only counted. */
const namedMax = 20;
/** The same limit for a progress line. */
const namedInLineMax = 5;

const nameOf = (node: Node): string => node.description?.hostname || node.id;

/** What is still on a node. */
interface Left {
  readonly node: Node;
  readonly tasks: readonly Task[];
  readonly volumes: readonly Volume[];
  /** Those whose standby copy is on its way to another node. */
  readonly standbys: readonly Volume[];
}

/** The service of a remaining task, and the nodes that are down. */
export interface ServiceContext {
  readonly service: Service | undefined;
  /** All tasks of its service. */
  readonly siblings: readonly Task[];
  /** Host names of the nodes that are down, by ID. */
  readonly lost: ReadonlyMap<string, string>;
}

/** Why a task is not available; undefined if it is running. */
function whyUnavailable(task: Task, { lost }: ServiceContext): string | undefined {
  const host = lost.get(task.nodeId);
  if (host !== undefined) return `its node ${host} is down`;
  if (stateOf(task) === TaskState.RUNNING) return undefined;
  const { error = '', message = '' } = task.status ?? {};
  return error || message || 'it is not running';
}

/** Why the task is still on the node that is being drained. */
export function whyLeft(task: Task, node: Node, context: ServiceContext): string {
  if (node.status?.state === NodeState.DOWN)
    return 'the node is down and will stop its tasks when it reconnects';
  if (!isWanted(task)) return 'it is stopping';
  const { service, siblings } = context;
  if (service !== undefined && hasZeroBudget(service))
    return (
      `its service has a disruption budget of 0 (${budgetText(service)}): ` +
      budgetAdvice(service, nameOf(node))
    );
  const budget = budgetText(service);
  const blocked = `blocked by the disruption budget of its service${budget === '' ? '' : ` (${budget})`}`;
  for (const one of siblings) {
    if (one.id === task.id || !isWanted(one)) continue;
    const why = whyUnavailable(one, context);
    if (why !== undefined) return `${blocked} while ${taskName(one)} is not running: ${why}`;
  }
  return blocked;
}

async function nodesOf(connection: Connection, refs: readonly string[]): Promise<readonly Node[]> {
  const nodes = await Promise.all(
    refs.map((ref) => connection.call(ControlService.getNode, { ref })),
  );
  return nodes.flatMap(({ node }) => node ?? []);
}

async function tasksLeft(connection: Connection, node: Node): Promise<readonly Task[]> {
  return (await listTasks(connection, { nodeRef: node.id })).filter(isLeft);
}

/** A line for each pending task that could not be placed. */
async function waiting(connection: Connection, serviceIds: Iterable<string>): Promise<string[]> {
  const lines: string[] = [];
  for (const serviceRef of serviceIds) {
    const tasks = await listTasks(connection, { serviceRef }).catch(() => []);
    for (const task of sortTasks(tasks)) {
      const { error = '' } = task.status ?? {};
      if (isWanted(task) && stateOf(task) < TaskState.ASSIGNED && error !== '')
        lines.push(`${taskName(task)} is pending: ${error}`);
    }
  }
  return lines;
}

export function warn(cli: Cli, lines: readonly string[]): void {
  for (const line of lines.slice(0, namedMax)) cli.terminal.err(`tsctl: warning: ${line}\n`);
  if (lines.length > namedMax)
    cli.terminal.err(`tsctl: warning: and ${lines.length - namedMax} more\n`);
}

/**
 * Returns when the nodes have no tasks, volumes and movable standby copies left. After `timeoutMs` it prints a warning for each that remains and rejects
 * with DEADLINE_EXCEEDED. The drain itself continues in any case.
 */
export async function followDrain(
  cli: Cli,
  connection: Connection,
  refs: readonly string[],
  timeoutMs: number,
): Promise<void> {
  const endMs = cli.clock.monotonic() + timeoutMs;
  const reported = new Map<string, string>();
  const serviceIds = new Set<string>();
  let kept: readonly string[] = [];
  let hasData = false;
  try {
    for (;;) {
      const all: Left[] = [];
      for (const node of await nodesOf(connection, refs)) {
        const tasks = await tasksLeft(connection, node);
        for (const { serviceId } of tasks) serviceIds.add(serviceId);
        all.push({ node, tasks, volumes: [], standbys: [] });
      }
      const volumes = await clusterVolumes(connection);
      const found = all.map((one) => ({
        ...one,
        volumes: volumes.filter(
          (volume) => mayHaveData(volume, one.node) || isSecondCopyNeeded(volume, one.node),
        ),
        standbys: volumes.filter((volume) => isStandbyLeaving(volume, one.node)),
      }));
      for (const one of found) report(cli, reported, one);
      kept = all.flatMap(({ node }) => [
        ...keptCopyLines(volumes, node, nameOf(node)),
        ...standbyLines(volumes, node, nameOf(node)),
        ...secondCopyLines(volumes, node, nameOf(node)),
      ]);
      hasData = found.some((one) => one.volumes.length + one.standbys.length > 0);
      const left = found.filter(
        (one) => one.tasks.length + one.volumes.length + one.standbys.length > 0,
      );
      if (left.length === 0) break;
      if (cli.clock.monotonic() >= endMs) throw await timedOut(cli, connection, left, timeoutMs);
      await sleep(cli.clock, pollMs, cli.signal);
    }
  } catch (error) {
    if (!cli.signal.aborted) throw error;
    cli.terminal.out(
      '\nThe drain continues in the background.\n' +
        `Use 'tsctl node ps ${refs.join(' ')}' to check progress, or 'tsctl node uncordon' to stop it.\n`,
    );
    // A script must not go on to switch the node off.
    if (hasData) cli.setExitCode(1);
    return;
  }
  warn(cli, [...kept, ...(await waiting(connection, serviceIds))]);
}

/** E.g. "2 tasks left (web.1, web.2)"; nothing if there are none. */
function leftText(what: string, names: readonly string[], plural = `${what}s`): readonly string[] {
  const { length: count } = names;
  const shown = names.slice(0, namedInLineMax).join(', ') + (count > namedInLineMax ? ', ...' : '');
  return count === 0 ? [] : [`${count} ${count === 1 ? what : plural} left (${shown})`];
}

/** Prints the remaining tasks and volumes if their number has changed, and each new error of a move. */
function report(cli: Cli, reported: Map<string, string>, left: Left): void {
  const { node, tasks, volumes, standbys } = left;
  for (const volume of volumes) {
    const error = volume.move?.error || volume.failedMoves.at(-1)?.error;
    if (!error || reported.get(volume.id) === error) continue;
    reported.set(volume.id, error);
    warn(cli, [`volume ${volumeName(volume)} has not moved yet: ${error}`]);
  }
  const counts = `${tasks.length}/${volumes.length}/${standbys.length}`;
  if (reported.get(node.id) === counts) return;
  reported.set(node.id, counts);
  const parts = [
    ...leftText('task', sortTasks(tasks).map(taskName)),
    ...leftText('volume', volumes.map(volumeName)),
    ...leftText('standby copy', standbys.map(volumeName), 'standby copies'),
  ];
  cli.terminal.out(`${nameOf(node)}: ${parts.join(', ') || 'empty'}\n`);
}

async function timedOut(
  cli: Cli,
  connection: Connection,
  left: readonly Left[],
  timeoutMs: number,
): Promise<ClusterError> {
  const nodes = await listNodes(connection);
  const isDown = ({ status }: Node): boolean => status?.state === NodeState.DOWN;
  const lost = new Map(nodes.filter(isDown).map((node) => [node.id, nameOf(node)]));
  const known = new Map<string, ServiceContext>();
  const lines: string[] = [];
  for (const { node, tasks } of left)
    for (const task of sortTasks(tasks)) {
      const { serviceId } = task;
      let context = known.get(serviceId) ?? { service: undefined, siblings: [], lost };
      if (!known.has(serviceId) && lines.length < namedMax) {
        const service = await serviceOf(connection, serviceId);
        const exists = service !== undefined;
        const siblings = exists ? await listTasks(connection, { serviceRef: serviceId }) : [];
        context = { service, siblings, lost };
        known.set(serviceId, context);
      }
      lines.push(`${taskName(task)} is still on ${nameOf(node)}: ${whyLeft(task, node, context)}`);
    }
  const data = left.flatMap(({ node, volumes }) =>
    volumes.map(
      (one) => `volume ${volumeName(one)} is still on ${nameOf(node)}: ${whyVolumeLeft(one, node)}`,
    ),
  );
  const copies = left.flatMap(({ node, standbys }) => standbyLines(standbys, node, nameOf(node)));
  warn(cli, [...data, ...copies, ...lines]);
  const what = Object.entries({ tasks: lines, volumes: data, 'standby copies': copies })
    .flatMap(([kind, found]) => (found.length > 0 ? kind : []))
    .join(' and ');
  const names = left.map(({ node }) => nameOf(node)).join(', ');
  return new ClusterError(
    'DEADLINE_EXCEEDED',
    `timed out after ${shortDuration(timeoutMs)}: ${what} left on ${names}; the drain continues in the background`,
  );
}
