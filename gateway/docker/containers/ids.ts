/** How a task appears as a container. */

/** Clients expect 64 hexadecimal digits, and show the first 12. These are the digits of the task's id, the lowest first. */
export function containerIdOf(taskId: string): string {
  const value = taskId
    .split('')
    .reduce((sum, digit) => sum * 36n + BigInt(Number.parseInt(digit, 36) || 0), 0n);
  return value.toString(16).split('').toReversed().join('').padEnd(64, '0').slice(0, 64);
}

/** The id of which `containerIdOf` has made this one; undefined if it is no whole container id. */
export function objectIdOf(containerId: string): string | undefined {
  if (!/^[0-9a-f]{33}0{31}$/.test(containerId)) return undefined;
  const value = BigInt(`0x${containerId.split('').toReversed().join('')}`);
  return value.toString(36).padStart(25, '0');
}

/**
 * Marks the container of a job that `docker create` has made. Such a container exists before its task, so it has the name of
 * the job, and an id made of the job's. The value lists `stdin` and `rm`, if these were asked for.
 */
export const runLabel = 'docker.tessera.io/run';
