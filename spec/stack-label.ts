/** The label that names a service's stack, as Docker sets it. */
export const stackLabel = 'com.docker.stack.namespace';
/** Offers an object to other stacks. Its value lists their names or patterns, separated by commas. */
export const sharingLabel = 'tessera.io/shared-with';

type Labelled = { readonly labels: Readonly<Record<string, string>> };

/** The stack of a spec or task; '' = none. */
export const stackOf = (spec: Labelled | undefined): string => spec?.labels[stackLabel] ?? '';

/** Never for the name '', so that it cannot select all objects outside stacks. */
export const isInStack = (
  spec: Labelled | undefined,
  stack: string,
): spec is { labels: Record<typeof stackLabel, string> } => stack !== '' && stackOf(spec) === stack;

/** Whether a grant's pattern applies to the stack `name`. Only the empty pattern applies to '', which is no stack. */
export function matchesStack(pattern: string, name: string): boolean {
  if (pattern === '') return true;
  if (name === '') return false;
  const [first = '', ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined) return name === first;
  if (!name.startsWith(first)) return false;
  let at = first.length;
  for (const part of rest) {
    const found = name.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return name.length - last.length >= at && name.endsWith(last);
}
