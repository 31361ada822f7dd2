/** Which service a volume belongs to, whether or not the service has a task for it now. */
import { Task, isServed } from '#proto';
import { clusterVolumesOf } from '#spec/template/task-templates';
import type { Service, ServiceSpec, Volume } from '#proto';
import type { ReadTransaction } from '../store/types.ts';

/** A slot that no service has: it marks where the number stands in a name. */
const markSlot = 918_273_645;
/** As `.Task.Slot` and as `.Task.Index`. */
const marks = new RegExp(`${markSlot}|${markSlot - 1}`, 'g');

/** The slot whose task mounts the cluster volume under `spec`, even beyond the replica count; undefined = none. */
export function slotMounting(
  { id: serviceId }: Pick<Service, 'id'>,
  spec: ServiceSpec | undefined,
  name: string,
): number | undefined {
  if (spec === undefined) return undefined;
  const wanted = name.toLowerCase();
  const task = { serviceId, serviceName: spec.name, labels: spec.labels, spec: spec.task };
  for (const marked of clusterVolumesOf({ ...task, slot: markSlot })) {
    const pattern = marked.toLowerCase();
    if (pattern === wanted) return 1;
    const first = pattern.match(marks);
    const digits = /^\d{1,9}/.exec(wanted.slice(pattern.search(marks)))?.[0];
    if (first === null || digits === undefined) continue;
    // The name may go on with digits of its own.
    for (let length = 1; length <= digits.length; length++) {
      const slot = Number(digits.slice(0, length)) + markSlot - Number(first[0]);
      const own = pattern.replace(marks, (mark) => String(slot + Number(mark) - markSlot));
      if (slot > 0 && own === wanted) return slot;
    }
  }
  return undefined;
}

/** For a volume without tasks: the task that would mount it next, or one that fits on any node. */
export function nextUserOf(tx: ReadTransaction, stored: Volume): Task {
  if (isServed(stored)) return Task.create();
  const { spec: volume } = stored;
  for (const service of tx.list('service')) {
    const { id: serviceId, spec, isRemoving } = service;
    const slot = isRemoving ? undefined : slotMounting(service, spec, volume?.name ?? '');
    if (spec === undefined || slot === undefined) continue;
    const { name: serviceName, labels, task } = spec;
    return Task.create({ serviceId, serviceName, labels, slot, spec: task });
  }
  return Task.create();
}
