/** The nftables table of the fast path. Pure. */
import { admitted, candidate, plain, translated } from './admission.ts';

export const tableName = 'netdev tessera_fast';

/** A task's link to a network. */
export interface Link {
  /** Name of the host end of the veth pair. */
  readonly link: string;
  /** The network's VXLAN device; empty = it has none. */
  readonly wire: string;
  readonly address: string;
  /** Empty without IPv6. */
  readonly addressV6: string;
}

/** How long a connection bypasses the rules: new rules apply to it after this time at the latest. */
const expirySeconds = 2;
const expiring = (seconds: number): string =>
  `flags dynamic,timeout; timeout ${seconds}s; size 65536;`;
const expiry = expiring(expirySeconds);
/** One packet in this many is sampled, so that short connections have little overhead. */
const samples = 256;
/** The kernel's limit for devices per chain. */
const devicesMax = 256;

interface Family {
  readonly ip: 'ip' | 'ip6';
  readonly isTcp: string;
  readonly addressOf: (link: Link) => string;
}

const v4: Family = { ip: 'ip', isTcp: 'ip protocol tcp', addressOf: ({ address }) => address };
const v6: Family = {
  ip: 'ip6',
  isTcp: 'ip6 nexthdr tcp',
  addressOf: ({ addressV6 }) => addressV6,
};

/** Sets and maps, and the rules of each chain. */
interface Rules {
  readonly sets: readonly string[];
  readonly fromHosts: readonly string[];
  readonly fromTasks: readonly string[];
  readonly toTasks: readonly string[];
  /** For sampled packets from other hosts, before any address is translated. */
  readonly sampled: readonly string[];
}

const isMidStream = 'tcp flags & (fin | syn | rst) == 0';
/**
 * Conntrack must see the end of a connection: otherwise the next one from the same port would go to the same task for half
 * a minute. A SYN means that the ports are being reused: the old entry is deleted.
 */
const isStartOrEnd = 'tcp flags & (fin | syn | rst) != 0';

/** Each direction of a connection is a separate element. */
function plainRules({ ip }: Family, wire: string): Rules {
  const flows = `${ip}_flows_${wire}`;
  const there = `${ip} saddr . ${ip} daddr . tcp sport . tcp dport`;
  const back = `${ip} daddr . ${ip} saddr . tcp dport . tcp sport`;
  const over = `${isStartOrEnd} delete @${flows} { ${there} } delete @${flows} { ${back} }`;
  return {
    sets: [`set ${flows} { typeof ${there}; ${expiry} }`],
    fromHosts: [
      `${isMidStream} ${there} @${flows} fwd to ${ip} daddr map @${ip}_tasks_${wire}`,
      over,
    ],
    fromTasks: [`${isMidStream} ${there} @${flows} fwd to "${wire}"`, over],
    toTasks: [`meta mark ${plain} update @${flows} { ${there} } update @${flows} { ${back} }`],
    sampled: [],
  };
}

/**
 * IPv4 only. A task is identified by its MAC: a reply whose source address has been translated still has the MAC of the
 * task that sent it. The task's address is noted when the reply arrives. It is also the end of the MAC, but nft 1.1 refuses
 * to copy raw bytes into an address.
 *
 * Ports are not translated here, so a connection qualifies only if its reply leaves with the ports that it arrived with.
 */
function translatedRules(wire: string): Rules {
  const [there, back] = [`to_virtual_${wire}`, `from_virtual_${wire}`];
  const senders = `senders_${wire}`;
  const arrived = `arrived_${wire}`;
  const sender = 'ether saddr . ip daddr . tcp dport';
  const receiver = 'ether daddr . ip saddr . tcp sport';
  const call = 'ip saddr . ip daddr . tcp sport . tcp dport';
  const called = 'ip daddr . ip saddr . tcp dport . tcp sport';
  const answer = 'ether saddr . ip daddr . @th,0,32';
  return {
    sets: [
      `map ${there} { typeof ${call} : ether daddr; ${expiry} }`,
      `map ${back} { typeof ${answer} : ip saddr; ${expiry} }`,
      // Outlasts the two above, so that a packet gets both its MAC and its address or neither.
      `map ${senders} { typeof ${sender} : ip saddr; ${expiring(expirySeconds + 1)} }`,
      `set ${arrived} { typeof ${answer}; ${expiry} }`,
    ],
    fromHosts: [
      `${isMidStream} ip saddr set ${answer} map @${back} fwd to ip daddr map @ip_tasks_${wire}`,
      `${isStartOrEnd} delete @${back} { ${answer} : 0.0.0.0 }`,
    ],
    fromTasks: [
      `${isMidStream} ether daddr set ${call} map @${there} ip daddr set ${receiver} map @${senders} fwd to "${wire}"`,
      `${isStartOrEnd} delete @${there} { ${call} : 00:00:00:00:00:00 }`,
    ],
    toTasks: [
      `meta mark ${translated} ${answer} @${arrived} update @${there} { ${called} : ether saddr } update @${back} { ${answer} : ip saddr }`,
    ],
    sampled: [`update @${senders} { ${sender} : ip saddr } update @${arrived} { ${answer} }`],
  };
}

/**
 * Base chains first check whether the task has any connection on the fast path, so that others cost a single lookup. A
 * connection qualifies when it is sampled a second time.
 */
function familyText(family: Family, wire: string, links: readonly Link[]) {
  const { ip, isTcp, addressOf } = family;
  const places = links.filter((link) => addressOf(link) !== '');
  if (places.length === 0)
    return { text: [], fromHosts: [], fromTasks: [], toTasks: [], sampled: [] };
  const elements = places.map((link) => `${addressOf(link)} : "${link.link}"`).join(', ');
  const rules = [plainRules(family, wire), ...(ip === 'ip' ? [translatedRules(wire)] : [])];
  const [busy, seen] = [`${ip}_busy_${wire}`, `${ip}_seen_${wire}`];
  const flow = `${ip} saddr . ${ip} daddr . tcp sport . tcp dport`;
  const of = (name: keyof Rules): readonly string[] => rules.flatMap((one) => one[name]);
  const chain = (name: string, lines: readonly string[]): readonly string[] => [
    `chain ${ip}_${name}_${wire} {`,
    ...lines.map((line) => `${isTcp} ${line}`),
    '}',
  ];
  return {
    text: [
      `map ${ip}_tasks_${wire} { typeof ${ip} daddr : meta oif; elements = { ${elements} }; }`,
      `set ${busy} { typeof ${ip} saddr; ${expiry} }`,
      `set ${seen} { typeof ${flow}; ${expiry} }`,
      ...of('sets'),
      ...chain('from_hosts', of('fromHosts')),
      ...chain('from_tasks', of('fromTasks')),
      ...chain('streams', [`update @${busy} { ${ip} daddr }`, ...of('toTasks')]),
      ...chain('to_tasks', [
        `${flow} @${seen} goto ${ip}_streams_${wire}`,
        `update @${seen} { ${flow} }`,
      ]),
    ],
    fromHosts: [`${ip} daddr @${busy} jump ${ip}_from_hosts_${wire}`],
    fromTasks: [`${ip} saddr @${busy} goto ${ip}_from_tasks_${wire}`],
    toTasks: [`${isTcp} goto ${ip}_to_tasks_${wire}`],
    sampled: of('sampled').map((line) => `${isTcp} ${line}`),
  };
}

/** Separate maps and chains per network, so that tasks cannot affect connections of other networks. */
function networkText(wire: string, all: readonly Link[]): string {
  const links = all.slice(0, devicesMax);
  const devices = links.map(({ link }) => `"${link}"`).join(', ');
  const texts = [v4, v6].map((family) => familyText(family, wire, links));
  const base = (name: string, hook: string, lines: readonly string[]): readonly string[] => [
    `chain ${name}_${wire} {`,
    `type filter hook ${hook} priority 0; policy accept;`,
    ...lines,
    '}',
  ];
  return [
    ...texts.flatMap(({ text }) => text),
    `chain sampled_${wire} {`,
    `meta mark set ${candidate}`,
    ...texts.flatMap(({ sampled }) => sampled),
    '}',
    ...base('from_hosts', `ingress device "${wire}"`, [
      ...texts.flatMap(({ fromHosts }) => fromHosts),
      `meta l4proto tcp numgen random mod ${samples} == 0 goto sampled_${wire}`,
    ]),
    ...base(
      'from_tasks',
      `ingress devices = { ${devices} }`,
      texts.flatMap(({ fromTasks }) => fromTasks),
    ),
    ...base('to_tasks', `egress devices = { ${devices} }`, [
      `meta mark & ${admitted} != ${admitted} accept`,
      ...texts.flatMap(({ toTasks }) => toTasks),
    ]),
  ].join('\n');
}

/** Replaces the table with one for these links; deletes it when no link has a VXLAN device. */
export function tableText(links: readonly Link[]): string {
  const networks = Map.groupBy(
    links.filter(({ wire }) => wire !== ''),
    ({ wire }) => wire,
  );
  const deleted = [`table ${tableName} {}`, `delete table ${tableName}`];
  const texts = [...networks].map(([wire, on]) => networkText(wire, on));
  const table = texts.length === 0 ? [] : [`table ${tableName} {`, ...texts, '}'];
  return [...deleted, ...table, ''].join('\n');
}
