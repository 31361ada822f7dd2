/** How a task appears as a container. */

/** Clients expect 64 hexadecimal digits, and show the first 12. These are the digits of the task's id, the lowest first. */
export function containerIdOf(taskId: string): string {
  const value = taskId
    .split('')
    .reduce((sum, digit) => sum * 36n + BigInt(Number.parseInt(digit, 36) || 0), 0n);
  return value.toString(16).split('').toReversed().join('').padEnd(64, '0').slice(0, 64);
}
