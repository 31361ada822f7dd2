/** What a rule says about one object. */
import { shortId } from '#lib';
import type { Ms } from '#lib';
import { TaskStateNames } from '#proto';
import type { Alert, Node, Task } from '#proto';
import type { ReadTransaction } from '../../../store/types.ts';
import { isUnready, stateOf } from '../../../base/tasks/task-state.ts';
import type { Kind } from '../kinds.ts';

export interface Condition {
  readonly isCritical?: boolean;
  readonly summary: string;
  /** What a node or a task has reported comes after the first colon: viewers do not see it. */
  readonly cause: string;
  readonly remedy: string;
  /** Default: when this leader first saw the condition. */
  readonly sinceMs?: Ms | undefined;
  /** As in `Alert`. */
  readonly occurrence?: string;
  /** It follows from another condition, so no alert fires. One that has fired is not resolved by this. */
  readonly isInhibited?: boolean;
}

export interface Verdict {
  /** Unset = all is well. */
  readonly condition?: Condition;
  /** Without a condition: an alert that has fired is not resolved yet. */
  readonly isUndecided?: boolean;
  /** Without a condition: why it has ended, if that is not because things work again. It ends an alert at once. */
  readonly resolution?: string;
  /** When the verdict may change although the state does not. */
  readonly recheckAtMs?: Ms;
}

/** A kind that is missing is well. */
export type Verdicts = Readonly<Partial<Record<Kind, Verdict>>>;

export const well: Verdict = {};

export const endedBy = (kinds: readonly Kind[], resolution: string): Verdicts =>
  Object.fromEntries(kinds.map((kind) => [kind, { resolution }]));

export const firingAlert = (tx: ReadTransaction, subject: string, kind: Kind): Alert | undefined =>
  [...tx.byIndex('alert', 'subject', subject)].find((alert) => alert.kind === kind);

export const taskName = ({ serviceName, slot, nodeId }: Task): string =>
  `${serviceName}.${slot || shortId(nodeId)}`;

export function taskText(task: Task): string {
  if (isUnready(task)) return `task ${taskName(task)} fails its readiness check`;
  const state = TaskStateNames[stateOf(task)]?.toLowerCase();
  const detail = task.status?.error || task.status?.message;
  return `task ${taskName(task)} is in the state ${state}${detail ? `: ${detail}` : ''}`;
}

export const hostOf = ({ id, description }: Node): string => description?.hostname || id;

const namesMax = 5;

/** "a, b and c", or "a, b, c, d, e and 7 more". */
export function namesText(given: Iterable<string>): string {
  const names = [...new Set(given)].toSorted();
  const last = names.length > namesMax ? `${names.splice(namesMax).length} more` : names.pop();
  return names.length === 0 ? (last ?? '') : `${names.join(', ')} and ${last}`;
}
