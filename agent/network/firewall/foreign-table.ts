/**
 * A table of another firewall, and the position of our accept rules in it: before the first rule that drops all remaining
 * packets, and after rules that drop specific ones. Pure.
 */

export type Hook = 'prerouting' | 'input' | 'forward' | 'output';

export type Verdict =
  | 'accept'
  /** Drops or rejects. */
  | 'refuse'
  | 'return'
  | 'jump'
  | 'goto'
  /** Only writes a line to the kernel's log. */
  | 'log'
  | 'other';

export interface ForeignRule {
  readonly verdict: Verdict;
  /** Target chain of `jump` and `goto`. */
  readonly target: string;
  /** The rule has no conditions. */
  readonly isForAll: boolean;
  /** Reverse path filter (`fib`): drops packets that arrive on a device other than the one replies would use. */
  readonly isReversePathFilter: boolean;
  /** As printed by the tool, for comparison. */
  readonly text: string;
  /** Rule handle of nft; 0 = none. */
  readonly handle: number;
}

export interface ForeignChain {
  readonly name: string;
  /** Undefined for chains that are only reached by jumps. */
  readonly hook: Hook | undefined;
  readonly isRefusingByPolicy: boolean;
  readonly rules: readonly ForeignRule[];
}

export type ForeignChains = ReadonlyMap<string, ForeignChain>;

/** Our chain for each hook, in every table. iptables allows 28 characters. */
export const chainNames: Readonly<Record<Hook, string>> = {
  prerouting: 'TESSERA-PREROUTING',
  input: 'TESSERA-INPUT',
  forward: 'TESSERA-FORWARD',
  output: 'TESSERA-OUTPUT',
};
const ownNames: ReadonlySet<string> = new Set(Object.values(chainNames));

export const isOwnJump = ({ verdict, target }: ForeignRule): boolean =>
  verdict === 'jump' && ownNames.has(target);

/** Maximum depth of jumps; loops cannot exist. */
const depthMax = 32;

/** Whether no packet continues after this rule, and some are dropped. */
function refusesRest(rule: ForeignRule, chains: ForeignChains, depth = 0): boolean {
  if (!rule.isForAll || isOwnJump(rule)) return false;
  if (rule.verdict === 'refuse') return true;
  if (rule.verdict !== 'jump' && rule.verdict !== 'goto') return false;
  const chain = chains.get(rule.target);
  return chain !== undefined && depth < depthMax && refusesAll(chain, chains, depth + 1);
}

/** Whether every packet that is not accepted in this chain is dropped: none returns. */
function refusesAll(chain: ForeignChain, chains: ForeignChains, depth: number): boolean {
  for (const rule of chain.rules) {
    if (refusesRest(rule, chains, depth)) return true;
    if (rule.verdict === 'return') return false;
    if (rule.verdict === 'goto' && !refusesRest({ ...rule, isForAll: true }, chains, depth))
      return false;
  }
  return false;
}

/** Whether the rule has no effect on packets, except for logging. */
function isIdle({ verdict, target }: ForeignRule, chains: ForeignChains): boolean {
  if (verdict === 'log') return true;
  const chain = verdict === 'jump' ? chains.get(target) : undefined;
  return chain?.rules.every((rule) => rule.verdict === 'log') === true;
}

/**
 * The position of our jump in a base chain: an index into the rules, not counting our own. Undefined when the chain
 * only drops specific packets and needs no rule of ours.
 */
export function jumpPositionOf(chain: ForeignChain, chains: ForeignChains): number | undefined {
  const rules = chain.rules.filter((rule) => !isOwnJump(rule));
  if (chain.hook === 'prerouting') {
    const filter = rules.findIndex(({ isReversePathFilter }) => isReversePathFilter);
    return filter === -1 ? undefined : filter;
  }
  const end = rules.findIndex((rule) => refusesRest(rule, chains));
  if (end === -1 && !chain.isRefusingByPolicy) return undefined;
  let position = end === -1 ? rules.length : end;
  // Accepted packets must not be logged as blocked.
  for (let rule = rules[position - 1]; rule && isIdle(rule, chains); rule = rules[position - 1])
    position--;
  return position;
}

/** Changes to one base chain and to our chain that it jumps to. */
export interface Adjustment {
  readonly chain: string;
  readonly ownChain: string;
  /** New contents of our chain; undefined = no change. */
  readonly contents: readonly string[] | undefined;
  /** Jumps to our chain at the wrong position. */
  readonly misplaced: readonly ForeignRule[];
  /** Position of the new jump, after the misplaced ones are deleted; `before`: undefined = at the end. */
  readonly jump: { readonly index: number; readonly before: ForeignRule | undefined } | undefined;
}

/** `wanted`: rules of our chain for a hook, in the syntax of the table's tool. */
export function adjustmentsOf(
  chains: ForeignChains,
  wanted: (hook: Hook) => readonly string[],
): readonly Adjustment[] {
  return [...chains.values()].flatMap((chain) => {
    const position = jumpPositionOf(chain, chains);
    const own = chain.rules.filter(isOwnJump);
    // Existing rules are kept even when not needed: a program that reloads its rules accepts everything for a moment.
    if (chain.hook === undefined || (position === undefined && own.length === 0)) return [];
    const ownChain = chainNames[chain.hook];
    const rules = wanted(chain.hook);
    const present = chains.get(ownChain)?.rules.map(({ text }) => text);
    const contents = present?.join('\n') === rules.join('\n') ? undefined : rules;
    const isPlaced =
      own.length === 1 && (position === undefined || chain.rules.findIndex(isOwnJump) === position);
    if (isPlaced && contents === undefined) return [];
    const index = position ?? 0;
    const before = chain.rules.filter((rule) => !isOwnJump(rule))[index];
    const misplaced = isPlaced ? [] : own;
    const jump = isPlaced ? undefined : { index, before };
    return [{ chain: chain.name, ownChain, contents, misplaced, jump }];
  });
}
