import { ClusterError, messageOf } from '#lib';

/** Turns the host's errors into RUNTIME_ERROR. */
export async function asRuntimeError<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError('RUNTIME_ERROR', messageOf(error), { cause: error });
  }
}
