/** Docker's values as Compose files write them. */
import type { TextMap } from '#spec/compose/index';
import { stackLabel } from '#spec/stack-label';

/** Records something about the current object that needs a person. It must not contain values that may be secret. */
export type Note = (text: string) => void;

const isEmpty = (value: unknown): boolean =>
  value === undefined ||
  value === '' ||
  value === false ||
  (typeof value === 'object' && value !== null && Object.keys(value).length === 0);

/** Without its empty attributes; 0 and null stay. */
export const compact = <T extends object>(given: { [K in keyof T]?: T[K] | undefined }): T =>
  Object.fromEntries(Object.entries(given).filter(([, value]) => !isEmpty(value))) as T;

function inLargestUnit(count: number, units: Readonly<Record<string, number>>): string {
  const [unit, size] = Object.entries(units).find(([, one]) => count % one === 0) ?? ['', 1];
  return `${count / size}${unit}`;
}

export const durationOf = (ms: number): string =>
  ms === 0 ? '0s' : inLargestUnit(ms, { h: 36e5, m: 6e4, s: 1e3, ms: 1 });

/** Undefined for 0, which selects the default. */
export const givenDuration = (ms = 0): string | undefined => (ms ? durationOf(ms) : undefined);

export const bytesOf = (count: number | undefined): string | undefined =>
  count ? inLargestUnit(count, { g: 1 << 30, m: 1 << 20, k: 1 << 10 }) : undefined;

/** Without those that a deployment sets. */
export const labelsOf = (labels: TextMap = {}): TextMap =>
  Object.fromEntries(
    Object.entries(labels).filter(
      ([name]) => name !== stackLabel && name !== 'com.docker.stack.image',
    ),
  );

/** Gives out names that are safe as keys, stack names and file names, and differ in more than case. */
export class Names {
  readonly #taken = new Set<string>();

  take(wanted: string): string {
    const base =
      wanted
        .replaceAll(/[^\w-]+/g, '-')
        .slice(0, 63)
        .replaceAll(/^[_-]+|[_-]+$/g, '') || 'unnamed';
    let name = base;
    for (let count = 2; this.#taken.has(name.toLowerCase()); count++) name = `${base}-${count}`;
    this.#taken.add(name.toLowerCase());
    return name;
  }
}

export const withoutPrefix = (stack: string, name: string): string =>
  name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;

/** One word of a shell command. */
export const quoted = (word: string): string =>
  /^[\w./:=@][\w./:=@-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
