import { KeptLog } from '#proto';
import { originOf } from '../logs/origin.ts';
import type { TaskHost } from './task-host.ts';
import type { TaskView } from './task-record.ts';
import { containerId, containersOf, isFinal } from './task-spec.ts';

/** Leaves the logs of a task that the managers have removed to the node's retention. Idempotent. */
export async function releaseLogs(
  { runtime, clock }: Pick<TaskHost, 'runtime' | 'clock'>,
  { task, status }: Pick<TaskView, 'task' | 'status'>,
): Promise<void> {
  const endedAtMs = Math.round((isFinal(status.state) && status.changedAtMs) || clock.now());
  const kept = KeptLog.create({ origin: originOf(task), endedAtMs });
  for (const { name } of containersOf(task)) {
    const id = containerId(task.id, name);
    await (runtime.logStore?.keep(id, kept) ?? runtime.removeLogs(id));
  }
}
