/** Diffs of specs, without private values and those that the caller's role does not show. */
import type { Command } from 'commander';
import { hasRedactedText, redactedText } from '#proto';
import { withHiddenSides } from '#spec/plan/hidden-values';
import { warner } from '../cli.ts';
import type { Cli } from '../cli.ts';
import { yamlDiff } from './yaml-diff.ts';
import type { Described } from './yaml-diff.ts';

type Fields = Readonly<Record<string, unknown>>;

/** `own`, with the placeholder wherever `stored` has it. */
function redactedLike(stored: unknown, own: unknown): unknown {
  if (!hasRedactedText(stored)) return own;
  if (typeof own === 'string') return typeof stored === 'string' ? stored : own;
  if (typeof own !== 'object' || own === null) return own;
  if (!Array.isArray(own) || !Array.isArray(stored))
    return Object.fromEntries(
      Object.entries(own).map(([key, one]) => [key, redactedLike((stored as Fields)[key], one)]),
    );
  // One placeholder stands for a whole command.
  if (stored[0] === redactedText) return stored;
  return own.map((one: unknown, at) => {
    if (typeof one !== 'string') return redactedLike(stored[at], one);
    const variable = `${one.split('=', 1)[0] ?? ''}=${redactedText}`;
    return stored.includes(variable) ? variable : one;
  });
}

export interface DiffFlags {
  readonly showValues?: boolean;
}

export function addDiffFlags(command: Command): void {
  command.option('--show-values', 'also print credentials, and values from env files');
}

/** Warns if the caller's role hides values. `hidden`: values that are compared, but not printed. */
export function printDiff(
  cli: Cli,
  [before, after]: readonly [Described, Described],
  hidden: readonly string[],
  { showValues = false }: DiffFlags,
): void {
  const sides = [before.value, redactedLike(before.value, after.value)] as const;
  const [old, next] = showValues ? sides : withHiddenSides(sides, hidden);
  cli.terminal.out(yamlDiff({ ...before, value: old }, { ...after, value: next }));
  if (hasRedactedText([before.value, after.value]))
    warner(cli)(
      'hidden values, such as those of variables and commands, cannot be compared and may differ: that needs the role deployer',
    );
}
