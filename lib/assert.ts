/**
 * A violated invariant, i.e. a bug. Assertions stay on in production: they terminate the process, and the state is
 * recovered from the log. For errors that a user or another machine can cause, throw a `ClusterError`.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** The default case of an exhaustive `switch`. */
export function assertNever(value: never, message = 'value outside its type'): never {
  throw new AssertionError(`${message}: ${JSON.stringify(value)}`);
}
