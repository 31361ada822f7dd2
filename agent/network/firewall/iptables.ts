/** Parses the output of `iptables-save` and builds the input of `iptables-restore`. Pure. */
import { adjustmentsOf, chainNames, isOwnJump } from './foreign-table.ts';
import type { ForeignChain, ForeignChains, ForeignRule, Hook, Verdict } from './foreign-table.ts';
import type { AcceptRule, AcceptRules } from './accept-rules.ts';

const hooks: Readonly<Record<string, Hook>> = {
  INPUT: 'input',
  FORWARD: 'forward',
  OUTPUT: 'output',
};
const verdicts: Readonly<Record<string, Verdict>> = {
  ACCEPT: 'accept',
  DROP: 'refuse',
  REJECT: 'refuse',
  RETURN: 'return',
  LOG: 'log',
  NFLOG: 'log',
};

/** Splits a line into words; quoted words may contain spaces. */
const wordsOf = (line: string): readonly string[] => line.match(/"(?:\\.|[^"\\])*"|\S+/g) ?? [];

/** The chains of the table `filter`; empty when it does not exist. */
export function parseSave(text: string): ForeignChains {
  const lines = text.split('\n');
  const chains = new Map<string, ForeignChain & { readonly rules: ForeignRule[] }>();
  for (const line of lines) {
    const [, name = '', policy = ''] = /^:(\S+) (\S+)/.exec(line) ?? [];
    if (name === '') continue;
    const isRefusingByPolicy = policy === 'DROP';
    chains.set(name, { name, hook: hooks[name], isRefusingByPolicy, rules: [] });
  }
  for (const line of lines) {
    const [, name = '', rest = ''] = /^-A (\S+) ?(.*)$/.exec(line) ?? [];
    chains.get(name)?.rules.push(ruleOf(rest, chains));
  }
  return chains;
}

function ruleOf(text: string, chains: ForeignChains): ForeignRule {
  const words = wordsOf(text);
  const at = words.findIndex((word) => word === '-j' || word === '-g');
  const name = at === -1 ? '' : (words[at + 1] ?? '');
  const call = words[at] === '-g' ? 'goto' : 'jump';
  const verdict = verdicts[name] ?? (chains.has(name) ? call : 'other');
  const conditions = (at === -1 ? words : words.slice(0, at)).join(' ');
  const isForAll = conditions.replace(/^-m comment --comment (?:".*"|\S+)$/, '') === '';
  const target = verdict === 'jump' || verdict === 'goto' ? name : '';
  return { verdict, target, isForAll, isReversePathFilter: false, text, handle: 0 };
}

const device = (name: string): string => name.replace(/\*$/, '+');

/** In the form printed by `iptables-save`, for comparison. */
function ruleText({ from, to, dataPath }: AcceptRule): string {
  const ports = dataPath && (dataPath.portMin === dataPath.portMax ? '' : `:${dataPath.portMax}`);
  const side = dataPath?.isOutgoing === true ? '-s' : '-d';
  return [
    ...(from === undefined ? [] : [`-i ${device(from)}`]),
    ...(to === undefined ? [] : [`-o ${device(to)}`]),
    ...(dataPath === undefined
      ? []
      : [
          `${side} ${dataPath.address}/${dataPath.address.includes(':') ? 128 : 32}`,
          `-p udp -m udp --dport ${dataPath.portMin}${ports}`,
        ]),
    '-j ACCEPT',
  ].join(' ');
}

/** Sets the accept rules; input for `iptables-restore --noflush`. Empty = no change. */
export function iptablesChange(
  chains: ForeignChains,
  acceptRules: AcceptRules,
  family: 4 | 6,
): string {
  const isOfFamily = ({ dataPath }: AcceptRule): boolean =>
    dataPath === undefined || dataPath.address.includes(':') === (family === 6);
  const wanted = (hook: Hook) => acceptRules[hook].filter(isOfFamily).map(ruleText);
  const lines = adjustmentsOf(chains, wanted).flatMap((one) => [
    ...(one.contents === undefined ? [] : [`:${one.ownChain} - [0:0]`]),
    ...(one.contents ?? []).map((text) => `-A ${one.ownChain} ${text}`),
    ...one.misplaced.map(() => `-D ${one.chain} -j ${one.ownChain}`),
    ...(one.jump === undefined ? [] : [`-I ${one.chain} ${one.jump.index + 1} -j ${one.ownChain}`]),
  ]);
  return tableText(lines);
}

/** Removes our rules. */
export function iptablesRemoval(chains: ForeignChains): string {
  const jumps = [...chains.values()].flatMap((chain) =>
    chain.rules.filter(isOwnJump).map(({ target }) => `-D ${chain.name} -j ${target}`),
  );
  const names = Object.values(chainNames).filter((name) => chains.has(name));
  return tableText([...jumps, ...names.flatMap((name) => [`-F ${name}`, `-X ${name}`])]);
}

const tableText = (lines: readonly string[]): string =>
  lines.length === 0 ? '' : ['*filter', ...declared(lines), 'COMMIT', ''].join('\n');

/** Chains must be declared before the first rule. */
const declared = (lines: readonly string[]): readonly string[] => [
  ...lines.filter((line) => line.startsWith(':')),
  ...lines.filter((line) => !line.startsWith(':')),
];
