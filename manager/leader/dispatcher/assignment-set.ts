import { Assignments, Task, TaskState } from '#proto';
import type { PortConfig } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { PayloadSet } from './payload-set.ts';

/** Maximum tasks in one message. */
const assignmentTasksMax = 1000;
/** Maximum size of one message, bytes; a single task may exceed it. */
const assignmentBytesMax = 1 << 20;

/** Whether the task is sent to the agent of this node. */
export function isAssigned(task: Task | undefined, nodeId: string): task is Task {
  if (task === undefined || task.nodeId !== nodeId) return false;
  const state = task.status?.state ?? TaskState.NEW;
  return state >= TaskState.ASSIGNED && state !== TaskState.ORPHANED;
}

function isSamePorts(a: readonly PortConfig[], b: readonly PortConfig[]): boolean {
  return a === b || (a.length === b.length && JSON.stringify(a) === JSON.stringify(b));
}

/** The relevant fields of a task that was sent; keeping the whole task would retain outdated versions in memory. */
type SentTask = Pick<Task, 'desiredState' | 'specVersion' | 'ports'>;

const noPorts: readonly PortConfig[] = [];

const sentFields = ({ desiredState, specVersion, ports }: Task): SentTask => ({
  desiredState,
  specVersion,
  ports: ports.length === 0 ? noPorts : ports,
});

/**
 * Whether nothing changed that an agent acts on. Statuses come from the agent itself, and a task's
 * spec never changes without its spec_version.
 */
function isSameForAgent(a: SentTask, b: SentTask): boolean {
  return (
    a.desiredState === b.desiredState &&
    a.specVersion === b.specVersion &&
    isSamePorts(a.ports, b.ports)
  );
}

/**
 * The tasks sent to one agent. Applying all messages in order yields the tasks assigned to the node
 * at the version of the last message.
 */
export class AssignmentSet {
  readonly #nodeId: string;
  readonly #known = new Map<string, SentTask>();
  readonly #asPublished: (task: Task) => Task;
  readonly #payloads = new PayloadSet();
  #sequence = 0;

  /** `asPublished`: the task as it should be sent to the agent at this moment. */
  constructor(nodeId: string, asPublished: (task: Task) => Task) {
    this.#nodeId = nodeId;
    this.#asPublished = asPublished;
  }

  get size(): number {
    return this.#known.size;
  }

  /** The full set, in one or more messages. */
  full(tx: ReadTransaction): readonly Assignments[] {
    this.#known.clear();
    this.#payloads.clear();
    const wanted: Task[] = [];
    for (const task of tx.tasksOfNode(this.#nodeId))
      if (isAssigned(task, this.#nodeId)) wanted.push(this.#asPublished(task));
    for (const task of wanted) {
      this.#known.set(task.id, sentFields(task));
      this.#payloads.note(task.id, task);
    }
    const { added } = this.#payloads.take(tx);
    const contents = [
      ...added.map((payloads) => ({ payloads })),
      ...inParts(wanted).map((tasks) => ({ tasks })),
    ];
    return contents.map((content, index) =>
      Assignments.create({
        sequence: ++this.#sequence,
        isFull: true,
        isContinued: index < contents.length - 1,
        ...content,
      }),
    );
  }

  /** The changes among the tasks `ids`; no message when nothing changed for the agent. */
  increments(ids: Iterable<string>, tx: ReadTransaction): readonly Assignments[] {
    const changed: Task[] = [];
    const removedTaskIds: string[] = [];
    for (const id of ids) {
      const present = tx.get('task', id);
      const task = present && this.#asPublished(present);
      const known = this.#known.get(id);
      const isOurs = isAssigned(task, this.#nodeId);
      this.#payloads.note(id, isOurs ? task : undefined);
      if (!isOurs) {
        if (this.#known.delete(id)) removedTaskIds.push(id);
      } else if (known === undefined || !isSameForAgent(known, task)) {
        this.#known.set(id, sentFields(task));
        changed.push(task);
      }
    }
    const { added, removedIds: removedPayloadIds } = this.#payloads.take(tx);
    const isSame = changed.length + removedTaskIds.length + removedPayloadIds.length === 0;
    const contents = [
      ...added.map((payloads) => ({ payloads })),
      ...(isSame ? [] : inParts(changed)).map((tasks, index) =>
        index === 0 ? { tasks, removedTaskIds, removedPayloadIds } : { tasks },
      ),
    ];
    return contents.map((content) =>
      Assignments.create({ sequence: ++this.#sequence, ...content }),
    );
  }
}

/** At least one part, which may be empty. */
function inParts(tasks: readonly Task[]): readonly (readonly Task[])[] {
  const parts: Task[][] = [];
  let part: Task[] = [];
  let bytes = 0;
  for (const task of tasks) {
    const size = Task.encode(task).length;
    const isFull = part.length >= assignmentTasksMax || bytes + size > assignmentBytesMax;
    if (isFull && part.length > 0) {
      parts.push(part);
      part = [];
      bytes = 0;
    }
    part.push(task);
    bytes += size;
  }
  parts.push(part);
  return parts;
}
