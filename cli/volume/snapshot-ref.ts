import { UsageError } from '#lib';

export interface SnapshotRef {
  /** Of the volume. */
  readonly ref: string;
  /** Empty = none was given. */
  readonly snapshot: string;
}

/** VOLUME or VOLUME@SNAPSHOT, or the two as separate arguments. */
export function parseSnapshotRef(text: string, second?: string): SnapshotRef {
  const [ref = '', snapshot = second, ...more] = text.split('@');
  if (ref === '' || snapshot === '' || more.length > 0 || (second && text.includes('@')))
    throw new UsageError(`'${text}': use VOLUME@SNAPSHOT, as in db@before-migration`);
  return { ref, snapshot: snapshot ?? '' };
}

export function requireSnapshotRef(text: string, second?: string): SnapshotRef {
  const parsed = parseSnapshotRef(text, second);
  if (parsed.snapshot !== '') return parsed;
  throw new UsageError(
    `'${text}' names no snapshot: use ${text}@SNAPSHOT, see 'tsctl volume snapshot ls ${text}'`,
  );
}
