/** Parses nftables tables of other programs from `nft -j list` and builds changes for `nft -f`. Pure. */
import * as v from 'valibot';
import { adjustmentsOf, chainNames, isOwnJump } from './foreign-table.ts';
import type { ForeignChain, ForeignChains, ForeignRule, Hook, Verdict } from './foreign-table.ts';
import type { AcceptRule, AcceptRules } from './accept-rules.ts';

const hookNames: ReadonlySet<string> = new Set<Hook>(['prerouting', 'input', 'forward', 'output']);
const isHook = (name: string | undefined): name is Hook => hookNames.has(name ?? '');

const chainSchema = v.looseObject({
  family: v.string(),
  table: v.string(),
  name: v.string(),
  type: v.optional(v.string()),
  hook: v.optional(v.string()),
  policy: v.optional(v.string()),
});
const ruleSchema = v.looseObject({
  chain: v.string(),
  handle: v.number(),
  expr: v.array(v.unknown()),
});
const listingSchema = v.object({
  nftables: v.array(v.object({ chain: v.optional(chainSchema), rule: v.optional(ruleSchema) })),
});

/** E.g. `inet firewalld`. */
export type TableName = string;

/** Tables with filter chains, without our own. */
export function filteringTables(json: string): readonly TableName[] {
  const tables = new Set<TableName>();
  for (const { chain } of v.parse(listingSchema, JSON.parse(json)).nftables) {
    if (chain?.type !== 'filter' || !isHook(chain.hook)) continue;
    const isIp = ['inet', 'ip', 'ip6'].includes(chain.family);
    if (isIp && !chain.table.startsWith('tessera')) tables.add(`${chain.family} ${chain.table}`);
  }
  return [...tables];
}

export function hasChain(json: string, table: TableName, name: string): boolean {
  return v
    .parse(listingSchema, JSON.parse(json))
    .nftables.some(
      ({ chain }) => chain?.name === name && `${chain.family} ${chain.table}` === table,
    );
}

export function parseTable(json: string): ForeignChains {
  const chains = new Map<string, ForeignChain & { readonly rules: ForeignRule[] }>();
  for (const { chain, rule } of v.parse(listingSchema, JSON.parse(json)).nftables) {
    if (chain !== undefined) {
      const hook = chain.type === 'filter' && isHook(chain.hook) ? chain.hook : undefined;
      const isRefusingByPolicy = chain.policy === 'drop';
      chains.set(chain.name, { name: chain.name, hook, isRefusingByPolicy, rules: [] });
    }
    if (rule !== undefined) chains.get(rule.chain)?.rules.push(ruleOf(rule));
  }
  return chains;
}

const verdicts: Readonly<Record<string, Verdict>> = {
  accept: 'accept',
  drop: 'refuse',
  reject: 'refuse',
  return: 'return',
  jump: 'jump',
  goto: 'goto',
};
const targetSchema = v.object({ target: v.string() });

function ruleOf({ handle, expr }: v.InferOutput<typeof ruleSchema>): ForeignRule {
  const statements = expr.flatMap((one) =>
    typeof one === 'object' && one !== null ? Object.entries(one as Record<string, unknown>) : [],
  );
  const last = statements.findLast(([name]) => Object.hasOwn(verdicts, name));
  const silent = statements.filter(([name]) => name !== 'counter');
  const isLog = silent.length > 0 && silent.every(([name]) => name === 'log' || name === 'limit');
  const verdict = verdicts[last?.[0] ?? ''] ?? (isLog ? 'log' : 'other');
  return {
    verdict,
    target: v.is(targetSchema, last?.[1]) ? last[1].target : '',
    isForAll: silent.every(([name]) => name === last?.[0] || name === 'log'),
    isReversePathFilter: verdict === 'refuse' && /"fib":.*"saddr"/.test(JSON.stringify(expr)),
    text: silent.map(([name, value]) => statementText(name, value)).join(' '),
    handle,
  };
}

const matchSchema = v.object({
  op: v.literal('=='),
  left: v.union([
    v.object({ meta: v.object({ key: v.string() }) }),
    v.object({ payload: v.object({ protocol: v.string(), field: v.string() }) }),
  ]),
  right: v.union([v.string(), v.number(), v.object({ range: v.array(v.number()) })]),
});

/** Statements that we write are formatted the same way; others are returned as JSON. */
function statementText(name: string, value: unknown): string {
  if (value === null) return name;
  if (name !== 'match' || !v.is(matchSchema, value)) return JSON.stringify({ [name]: value });
  const { left, right } = value;
  const at = 'meta' in left ? left.meta.key : `${left.payload.protocol} ${left.payload.field}`;
  if (typeof right === 'object') return `${at} ${right.range.join('-')}`;
  return `${at} ${'meta' in left ? `"${right}"` : right}`;
}

function ruleText({ from, to, dataPath }: AcceptRule): string {
  const ports = dataPath && (dataPath.portMin === dataPath.portMax ? '' : `-${dataPath.portMax}`);
  const side = dataPath?.isOutgoing === true ? 'saddr' : 'daddr';
  return [
    ...(from === undefined ? [] : [`iifname "${from}"`]),
    ...(to === undefined ? [] : [`oifname "${to}"`]),
    ...(dataPath === undefined
      ? []
      : [
          `${dataPath.address.includes(':') ? 'ip6' : 'ip'} ${side} ${dataPath.address}`,
          `udp dport ${dataPath.portMin}${ports}`,
        ]),
    'accept',
  ].join(' ');
}

/** Sets the accept rules in one transaction. Empty = no change. */
export function nftChange(
  table: TableName,
  chains: ForeignChains,
  acceptRules: AcceptRules,
): string {
  const [family] = table.split(' ');
  const wanted = (hook: Hook) =>
    acceptRules[hook].filter(({ dataPath }) => isOfFamily(dataPath?.address, family)).map(ruleText);
  const lines = adjustmentsOf(chains, wanted).flatMap((one) => {
    const jump = `jump ${one.ownChain}`;
    const place = one.jump?.before && `position ${one.jump.before.handle}`;
    return [
      ...(one.contents === undefined
        ? []
        : [`add chain ${table} ${one.ownChain}`, `flush chain ${table} ${one.ownChain}`]),
      ...(one.contents ?? []).map((text) => `add rule ${table} ${one.ownChain} ${text}`),
      ...one.misplaced.map(({ handle }) => `delete rule ${table} ${one.chain} handle ${handle}`),
      ...(one.jump === undefined
        ? []
        : [
            place === undefined
              ? `add rule ${table} ${one.chain} ${jump}`
              : `insert rule ${table} ${one.chain} ${place} ${jump}`,
          ]),
    ];
  });
  return lines.map((line) => `${line}\n`).join('');
}

function isOfFamily(address: string | undefined, family: string | undefined): boolean {
  if (address === undefined || family === 'inet') return true;
  return address.includes(':') === (family === 'ip6');
}

/** Removes our rules. */
export function nftRemoval(table: TableName, chains: ForeignChains): string {
  const jumps = [...chains.values()].flatMap((chain) =>
    chain.rules
      .filter(isOwnJump)
      .map(({ handle }) => `delete rule ${table} ${chain.name} handle ${handle}\n`),
  );
  const names = Object.values(chainNames).filter((name) => chains.has(name));
  return [...jumps, ...names.map((name) => `delete chain ${table} ${name}\n`)].join('');
}
