/** What a rule says about one object. */
import type { Ms } from '#lib';
import type { Node } from '#proto';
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
  /** When the verdict may change although the state does not. */
  readonly recheckAtMs?: Ms;
}

/** A kind that is missing is well. */
export type Verdicts = Readonly<Partial<Record<Kind, Verdict>>>;

export const well: Verdict = {};

export const hostOf = ({ id, description }: Node): string => description?.hostname || id;

const namesMax = 5;

/** "a, b and c", or "a, b, c, d, e and 7 more". */
export function namesText(given: Iterable<string>): string {
  const names = [...new Set(given)].toSorted();
  const last = names.length > namesMax ? `${names.splice(namesMax).length} more` : names.pop();
  return names.length === 0 ? (last ?? '') : `${names.join(', ')} and ${last}`;
}
