import { ClusterError, findSignal, signalMax } from '#lib';

/** INVALID_ARGUMENT if there is no such signal. */
export function signalNumber(name: string): number {
  const number = findSignal(name);
  if (number !== undefined) return number;
  throw new ClusterError(
    'INVALID_ARGUMENT',
    `invalid signal '${name}': use a name such as SIGTERM, or a number from 1 to ${signalMax}`,
  );
}
