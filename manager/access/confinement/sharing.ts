/** Networks, volumes, secrets and configs that are offered to other stacks on purpose. Pure. */
import { matchesStack, sharingLabel } from '#spec/stack-label';

export { sharingLabel };

/** `stack` is the name of a stack, or the pattern of a grant. */
export function isSharedWith(
  labels: Readonly<Record<string, string>> | undefined,
  stack: string,
): boolean {
  const entries = (labels?.[sharingLabel] ?? '').split(',').map((one) => one.trim());
  const isMatch = (one: string): boolean => matchesStack(one, stack) || matchesStack(stack, one);
  return stack !== '' && entries.some((one) => one !== '' && isMatch(one));
}
