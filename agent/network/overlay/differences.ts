/** Compares the desired and the actual state of a host. Pure. */
import { parseKey } from './entries.ts';
import type { Entries, EntryKind } from './entries.ts';
import { taskLinkPrefix } from './names.ts';

export interface Difference {
  /** As built by `entryKey`. */
  readonly key: string;
  /** Undefined: the entry should not exist. */
  readonly wanted: string | undefined;
  /** Undefined: the entry does not exist. */
  readonly present: string | undefined;
}

/** Unwanted entries of these kinds are stale; those of other kinds may belong to other programs. */
const ownKinds: ReadonlySet<EntryKind> = new Set([
  'bridge',
  'vxlan',
  'address',
  'neigh',
  'fdb',
  'port',
  'element',
]);

/** Sorted by key. Excludes the bridge ports of tasks, which disappear with their links. */
export function differencesOf(desired: Entries, present: Entries): readonly Difference[] {
  const found: Difference[] = [];
  for (const [key, wanted] of desired)
    if (present.get(key) !== wanted) found.push({ key, wanted, present: present.get(key) });
  for (const [key, value] of present) {
    if (desired.has(key)) continue;
    const { kind } = parseKey(key);
    const isTaskPort = kind === 'port' && value.startsWith(taskLinkPrefix);
    if (ownKinds.has(kind) && !isTaskPort) found.push({ key, wanted: undefined, present: value });
  }
  return found.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

/** Differences that are the same in both checks. */
export function persistent(
  before: readonly Difference[],
  after: readonly Difference[],
): readonly Difference[] {
  const known = new Map(before.map((one) => [one.key, one]));
  return after.filter(({ key, wanted, present }) => {
    const old = known.get(key);
    return old !== undefined && old.wanted === wanted && old.present === present;
  });
}
