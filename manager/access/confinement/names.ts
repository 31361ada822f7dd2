/**
 * Which names belong to a stack: those that begin with its name and an underscore, unless a longer name of another stack
 * fits too. Names are compared in lower case, as in the store. Pure.
 */
import { onStacks } from '#spec/catalogue/table';
import type { Need } from '#spec/catalogue/table';
import type { Rights } from './rights.ts';

/** More would make matching slow. */
const wildcardsMax = 3;

/**
 * The names that a mount's source can expand to, with `*` for the parts that differ between tasks. Undefined for a
 * template that is more than plain fields, since its result cannot be foreseen.
 */
export function namePattern(source: string, serviceName: string): string | undefined {
  const pattern = source
    .replace(/\{\{ *\.Service\.Name *\}\}/g, serviceName)
    .replace(/\{\{ *\.Task\.Name *\}\}/g, `${serviceName}.*`)
    .replace(/\{\{ *\.(?:Service\.ID|Task\.(?:Slot|Index|ID)|Node\.(?:ID|Hostname)) *\}\}/g, '*')
    .toLowerCase();
  return /^[\w.*-]+$/.test(pattern) && pattern.split('*').length - 1 <= wildcardsMax
    ? pattern
    : undefined;
}

/** A `*` stands for a number, an id or a host name, none of which has an underscore. */
export function matchesName(pattern: string, name: string): boolean {
  if (!pattern.includes('*')) return pattern === name.toLowerCase();
  const source = pattern.replaceAll('.', '\\.').replace(/\*+/g, '[^_]+');
  return new RegExp(`^${source}$`).test(name.toLowerCase());
}

/** Whether two patterns may expand to the same name. Errs towards yes if both have wildcards. */
export function doPatternsOverlap(a: string, b: string): boolean {
  if (!a.includes('*')) return matchesName(b, a);
  if (!b.includes('*')) return matchesName(a, b);
  const [left, right] = [a.split('_'), b.split('_')];
  const mayBeSame = (part: string, at: number): boolean => {
    const [one = '', other = ''] = [part, right[at] ?? ''].map((text) => text.split('*')[0]);
    return one.startsWith(other) || other.startsWith(one);
  };
  return left.length === right.length && left.every(mayBeSame);
}

/**
 * Undefined if the name, or the pattern, is the stack's to use. `isUnlabelled`: the object will not record its stack, so
 * a stack with a shorter name must not fit either.
 */
export function nameNeed(
  rights: Rights,
  stack: string,
  name: string,
  isUnlabelled = false,
): Need | undefined {
  if (rights.deploys('')) return undefined;
  const lower = name.toLowerCase();
  if (!lower.startsWith(`${stack.toLowerCase()}_`))
    return onStacks(`the name ${name}`, `use a name that begins with ${stack}_`);
  const prefixes = [...lower.matchAll(/_/g)]
    .filter(({ index }) => isUnlabelled || index >= stack.length)
    .map(({ index }) => lower.slice(0, index));
  const isTaken = (other: string): boolean => prefixes.some((one) => matchesName(one, other));
  return rights.otherStacks.some(isTaken)
    ? onStacks(`the name ${name}, which another stack could use too,`, 'choose another name')
    : undefined;
}
