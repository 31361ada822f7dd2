/** Errors about Compose files: `FILE:LINE:COLUMN: ATTRIBUTE: CAUSE`. */
import { UsageError, UsageErrors } from '#lib';
import type { Place } from './node.ts';

export const placeText = ({ file, line, column }: Place): string => `${file}:${line}:${column}`;

/** An error at a location in a file. */
export class Problem extends UsageError {
  readonly at: Place;

  constructor(at: Place, message: string) {
    super(`${placeText(at)}: ${message}`);
    this.at = at;
  }
}

/** An error about the normal form, which `errorWithLocation` gives the location of the attribute. */
export class AttributeError extends UsageError {
  /** As in `services.web.ports[0]`. */
  readonly attribute: string;

  constructor(attribute: string, message: string) {
    super(message);
    this.attribute = attribute;
  }
}

/** `attribute` is its path, as in `services.web.ports[0]`; empty for a whole file. */
export function problemAt(at: Place, attribute: string, cause: string): UsageError {
  const names = at.unset?.join(', ') ?? '';
  const why = `${cause}${names === '' ? '' : ` (not set: ${names})`}`;
  return new Problem(at, attribute === '' ? why : `${attribute}: ${why}`);
}

/** Runs a parser from `spec/compose/syntax`, and adds the location and attribute to its errors. */
export function parsedAt<T>(at: Place, attribute: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof UsageError ? problemAt(at, attribute, error.message) : error;
  }
}

const listedMax = 20;

/** All errors in a project. */
class Problems extends UsageErrors {
  readonly all: readonly UsageError[];

  constructor(all: readonly UsageError[]) {
    const lines = all.slice(0, listedMax).map(({ message }) => message);
    super(
      all.length > listedMax ? [...lines, `only the first ${listedMax} errors are listed`] : lines,
    );
    this.all = all;
  }
}

export const problemsIn = (error: UsageError): readonly UsageError[] =>
  error instanceof Problems ? error.all : [error];

/** Combines errors into one. A part that is used several times, e.g. through an anchor, is reported only once. */
export function together(errors: readonly UsageError[]): UsageError {
  const placed = new Map<string, UsageError>();
  for (const error of errors.flatMap(problemsIn)) {
    const key = error instanceof Problem ? placeText(error.at) : error.message;
    if (!placed.has(key)) placed.set(key, error);
  }
  const sorted = inOrder([...placed.values()]).slice(0, listedMax + 1);
  const [only] = sorted;
  return only !== undefined && sorted.length === 1 ? only : new Problems(sorted);
}

/** Sorts by location. Files stay in the order of their first error. */
function inOrder(errors: readonly UsageError[]): readonly UsageError[] {
  const placeOf = (error: UsageError): Place =>
    error instanceof Problem ? error.at : { file: '', line: 0, column: 0 };
  const files = [...new Set(errors.map((error) => placeOf(error).file))];
  return errors.toSorted((one, other) => {
    const [a, b] = [placeOf(one), placeOf(other)];
    return files.indexOf(a.file) - files.indexOf(b.file) || a.line - b.line || a.column - b.column;
  });
}

/** Maps every item, and throws all their usage errors as one. */
export function changeAll<T, R>(items: Iterable<T>, change: (item: T, index: number) => R): R[] {
  const results: R[] = [];
  const errors: UsageError[] = [];
  let index = 0;
  for (const item of items)
    try {
      results.push(change(item, index++));
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      errors.push(error);
      if (errors.length > listedMax) break;
    }
  if (errors.length > 0) throw together(errors);
  return results;
}

/** Runs every step, and throws all their usage errors as one. */
export const runAll = (steps: readonly (() => void)[]): void => {
  changeAll(steps, (step) => {
    step();
  });
};
