import { ClusterError } from './errors.ts';

/**
 * NEWER_FORMAT: a file or a stored value was written by a newer version of Tessera. The code that throws it must leave
 * the data unchanged, as the message promises.
 */
export function newerFormat(what: string, found: string, known: number | string): ClusterError {
  return new ClusterError(
    'NEWER_FORMAT',
    `${what} was written by a newer version of Tessera: it has ${found}, and this version supports ${known}. Nothing was changed: switch back to the newer version`,
  );
}

/**
 * Throws NEWER_FORMAT if the `format` of a stored object is higher than `known`. An object without one has format 1,
 * since the first versions of some files had no such field.
 */
export function requireKnownFormat(what: string, stored: unknown, known = 1): void {
  const isObject = typeof stored === 'object' && stored !== null;
  const format = isObject && 'format' in stored ? stored.format : 1;
  if (typeof format === 'number' && format > known)
    throw newerFormat(what, `format ${format}`, `format ${known}`);
}
