/** Chooses the task in which a volume's backup command runs. Pure. */
import { ClusterError } from '#lib';
import { Grant, Role, TaskState } from '#proto';
import type { Task, Volume } from '#proto';
import { stackLabel } from '#spec/stack-label';
import { clusterVolumesOf } from '#spec/template/task-templates';
import { findNode } from '../base/objects/refs.ts';
import type { ReadTransaction } from '../store/types.ts';
import { stateOf } from '../base/tasks/task-state.ts';
import { nameOf, refused } from './data-requests.ts';
import { requireKnowsRestic } from './restic-repositories.ts';
import { isSameName } from './service-volumes.ts';
import { usersOf } from './volume-users.ts';

/** Init containers do not count: they have ended. */
function hasMount(task: Task, name: string, mustWrite: boolean): boolean {
  const containers = (task.spec?.containers ?? []).map((one) => ({
    ...one,
    mounts: one.mounts.filter(({ isReadOnly }) => !mustWrite || !isReadOnly),
  }));
  const spec = task.spec && { ...task.spec, containers, initContainers: [] };
  return clusterVolumesOf({ ...task, spec }).some((one) => isSameName(one, name));
}

/** Undefined if there is no command. UNAVAILABLE while the task starts, FAILED_PRECONDITION if there is none. */
export function commandTask(tx: ReadTransaction, volume: Volume): Task | undefined {
  if (!volume.spec?.backup?.command) return undefined;
  requireKnowsRestic(findNode(tx, volume.nodeId), 'backup commands');
  const name = nameOf(volume);
  // Whoever may set the command of a stack's volume may not enter the tasks of other stacks.
  const stack = volume.spec.labels[stackLabel];
  const rank = (task: Task): string => `${hasMount(task, name, true) ? 0 : 1}${task.serviceName}`;
  const tasks = usersOf(tx, volume)
    .filter((task) => stack === undefined || task.labels[stackLabel] === stack)
    .filter((task) => hasMount(task, name, false))
    .toSorted((a, b) => rank(a).localeCompare(rank(b), 'en') || a.slot - b.slot);
  const [first] = tasks;
  if (first === undefined)
    throw refused(
      `no running task mounts volume ${name}, so its backup command cannot run: start one, or run 'tsctl volume backup --no-command ${name}'`,
    );
  const running = tasks.find(
    (task) => task.serviceId === first.serviceId && stateOf(task) === TaskState.RUNNING,
  );
  if (running !== undefined) return running;
  const text = `the task of service ${first.serviceName} is not running yet, so the backup command cannot run`;
  throw new ClusterError('UNAVAILABLE', text);
}

/** The author of a command that a rollback brings back is not known, so it gets the least that an author can have. */
export function withRestoredCommand(before: Volume, after: Volume): Volume {
  const { command = '' } = after.spec?.backup ?? {};
  if (command === '' || command === before.spec?.backup?.command) return after;
  const stackPattern = after.spec?.labels[stackLabel] ?? '';
  return { ...after, commandGrants: [Grant.create({ role: Role.DEPLOYER, stackPattern })] };
}
