/** How a task appears as a container. */

export { containerIdOf, runLabel } from '#proto';

/** The id of which `containerIdOf` has made this one; undefined if it is no whole container id. */
export function objectIdOf(containerId: string): string | undefined {
  if (!/^[0-9a-f]{33}0{31}$/.test(containerId)) return undefined;
  const value = BigInt(`0x${containerId.split('').toReversed().join('')}`);
  return value.toString(36).padStart(25, '0');
}
