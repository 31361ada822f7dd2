/** A violated invariant, i.e. a bug in this library. The member stops itself. */
export class RaftAssertionError extends Error {
  override readonly name = 'RaftAssertionError';
}

/** Throws `RaftAssertionError` if `condition` is false. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new RaftAssertionError(message);
}

/** For the default case of an exhaustive `switch`. */
export function assertNever(value: never): never {
  throw new RaftAssertionError(`unexpected value: ${JSON.stringify(value)}`);
}
