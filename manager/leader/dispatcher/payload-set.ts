import { Payload } from '#proto';
import type { Task } from '#proto';
import { filesOfTask } from '../../store/file-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';

/** Maximum size of the payloads in one message, bytes; a single one may exceed it. */
const partBytesMax = 1 << 20;

const none: readonly string[] = [];

/** The secrets and configs that one agent has: those of its unfinished tasks. */
export class PayloadSet {
  /** By task id. */
  readonly #used = new Map<string, readonly string[]>();
  /** Number of tasks, by secret or config id. */
  readonly #users = new Map<string, number>();
  readonly #sent = new Set<string>();
  /** Ids whose number of users has changed. */
  readonly #changed = new Set<string>();

  /** For a new full set. */
  clear(): void {
    for (const all of [this.#used, this.#users, this.#sent, this.#changed]) all.clear();
  }

  /** Records a task's current state; undefined if the agent does not have it. */
  note(taskId: string, task: Task | undefined): void {
    const before = this.#used.get(taskId) ?? none;
    const now = task === undefined ? none : filesOfTask(task);
    if (before.length + now.length === 0) return;
    for (const id of now) this.#count(id, 1);
    for (const id of before) this.#count(id, -1);
    if (now.length > 0) this.#used.set(taskId, now);
    else this.#used.delete(taskId);
  }

  /** What to send and to withdraw because of the changes since the last call. */
  take(tx: ReadTransaction): {
    readonly added: readonly (readonly Payload[])[];
    readonly removedIds: readonly string[];
  } {
    const added: Payload[] = [];
    const removedIds: string[] = [];
    for (const id of this.#changed) {
      if (!this.#users.has(id)) {
        if (this.#sent.delete(id)) removedIds.push(id);
      } else if (!this.#sent.has(id)) {
        const file = tx.get('secret', id) ?? tx.get('config', id);
        if (file === undefined) continue;
        this.#sent.add(id);
        const isTemplate = (file.spec?.templateDriver ?? '') !== '';
        added.push(Payload.create({ id, data: file.data, isTemplate }));
      }
    }
    this.#changed.clear();
    return { added: inParts(added), removedIds };
  }

  #count(id: string, by: number): void {
    const users = (this.#users.get(id) ?? 0) + by;
    if (users > 0) this.#users.set(id, users);
    else this.#users.delete(id);
    this.#changed.add(id);
  }
}

function inParts(payloads: readonly Payload[]): readonly (readonly Payload[])[] {
  const parts: Payload[][] = [];
  let bytes = Infinity;
  for (const payload of payloads) {
    bytes += payload.data.length;
    if (bytes > partBytesMax) {
      parts.push([]);
      bytes = payload.data.length;
    }
    parts.at(-1)?.push(payload);
  }
  return parts;
}
