/**
 * Text of the load balancer's nftables table: the fixed skeleton (maps, sets, base chains) and the parts added on demand.
 * Most changes touch elements only, some add or delete a part. Pure.
 */

import { admitsTranslated } from '../fast-path/admission.ts';

/** Must not change: an upgraded agent has to find the existing table. */
export const loadBalancerTable = 'tessera_mesh';

export const families = [4, 6] as const;
/** IPv4 or IPv6. */
export type Family = (typeof families)[number];

/**
 * What a client connects to: a virtual address (any port and protocol), a port on every address of the host, or a port
 * on one of them.
 */
export const frontendKinds = ['vip', 'port', 'address_port'] as const;
export type FrontendKind = (typeof frontendKinds)[number];

export const ip = (family: Family): string => (family === 4 ? 'ip' : 'ip6');
export const addressType = (family: Family): string => `ipv${family}_addr`;
const port = 'meta l4proto . th dport';

/** The packet fields that select the service. */
function keyOf(kind: FrontendKind, family: Family): string {
  if (kind === 'vip') return `${ip(family)} daddr`;
  return kind === 'port' ? port : `${ip(family)} daddr . ${port}`;
}

/** Names of a frontend's maps. */
export const frontendMaps = (kind: FrontendKind, family: Family) => ({
  /** Key to the chain that picks a backend. */
  chains: `${kind}${family}`,
  /** Key and number (0..count-1) to address. */
  backends: `${kind}${family}_backends`,
  // For services with session affinity:
  /** Key to the chain that picks a backend's mark. */
  draws: `${kind}${family}_draws`,
  /** Key and number to the backend's mark. */
  marks: `${kind}${family}_marks`,
  /** Key and mark to address. */
  byMark: `${kind}${family}_by_mark`,
  /** Key to the tasks' port. For virtual addresses see `portMapPart`. */
  targets: `${kind}${family}_targets`,
});

/** Maps that are read by the chains of frontends. */
export const innerMaps: ReadonlySet<string> = new Set(
  frontendKinds.flatMap((kind) =>
    families.flatMap((family) => {
      const { chains: _, ...inner } = frontendMaps(kind, family);
      return Object.values(inner);
    }),
  ),
);

/** Only its type matters: the kernel requires a bound. The number of backends may be larger. */
const numbers = 'numgen random mod 65536';

/**
 * Limits of nft 1.0.6: a map with a random number in its key must be declared with `typeof`; declared so, a map to address and
 * port supports a single protocol, hence the separate port maps; and `nft` aborts on a map with keys over 16 bytes that
 * packets fill, hence one map of clients per key.
 */
function frontendText(kind: FrontendKind, family: Family): string {
  const maps = frontendMaps(kind, family);
  const key = keyOf(kind, family);
  const target = `${ip(family)} daddr`;
  const targets =
    kind === 'vip'
      ? ''
      : `
  map ${maps.targets} {
    type ${kind === 'port' ? '' : `${addressType(family)} . `}inet_proto . inet_service : inet_service
  }`;
  return `map ${maps.chains} {
    typeof ${key} : verdict
  }
  map ${maps.backends} {
    typeof ${key} . ${numbers} : ${target}
  }
  map ${maps.draws} {
    typeof ${key} : verdict
  }
  map ${maps.marks} {
    typeof ${key} . ${numbers} : ct mark
  }
  map ${maps.byMark} {
    typeof ${key} . ct mark : ${target}
  }${targets}`;
}

function familyText(family: Family): string {
  const address = addressType(family);
  const host = `inet_proto . inet_service : ${address} . inet_service`;
  return `${frontendKinds.map((kind) => frontendText(kind, family)).join('\n  ')}
  map host_port${family} {
    type ${host}
  }
  map address_host_port${family} {
    type ${address} . ${host}
  }
  set gateways${family} {
    type ${address}
  }
  set idle${family} {
    type ${address}
  }
  set selves${family} {
    type ${address} . ${address}
  }
  map guarded${family} {
    type ${address} : verdict
  }
  set open${family} {
    type ${address} . inet_proto . inet_service
  }`;
}

function publishText(family: Family): string {
  const at = `${ip(family)} daddr`;
  const ofFamily = `meta nfproto ipv${family}`;
  return `${at} @gateways${family} return
    dnat ${ip(family)} to ${at} . ${port} map @address_host_port${family}
    ${ofFamily} dnat ${ip(family)} to ${port} map @host_port${family}
    ${at} . ${port} vmap @address_port${family}
    ${ofFamily} ${port} vmap @port${family}`;
}

/**
 * Maps, sets and base chains, without elements. Every packet passes `early` and `forward` once on each host, so the rules
 * for new connections come after those that return for established ones. A virtual IP is an address of its network's
 * bridge, and is translated only for packets that arrive there: otherwise the tasks of other networks would reach it.
 */
export const skeleton = `${families.map(familyText).join('\n  ')}
  set virtual4 {
    type ipv4_addr
  }
  set kept {
    type inet_proto . inet_service
  }
  map origins {
    type ether_addr : mark
  }
  map origin_links {
    type mark : ether_addr
  }
  map origin_zones {
    typeof ether saddr : ct zone
  }
  chain publish {
    ip daddr 127.0.0.0/8 ip daddr != 127.0.0.1 return
    ip daddr 127.0.0.1 ${port} @kept return
    ip6 daddr ::1 return
    ${families.map(publishText).join('\n    ')}
  }
  chain choose {
    ip daddr vmap @vip4
    ip6 daddr vmap @vip6
  }
  chain refuse {
    meta l4proto tcp reject with tcp reset
    meta l4proto udp reject with icmpx port-unreachable
    reject with icmpx host-unreachable
  }
  chain goes_on {
    ct direction original ct mark set ether saddr map @origins
    ct mark != 0 ct direction reply ether daddr set ct mark map @origin_links
  }
  chain zones {
    type filter hook prerouting priority raw; policy accept;
    ct original zone set ether saddr map @origin_zones
  }
  chain early {
    type filter hook prerouting priority -150; policy accept;
    ip daddr 127.0.0.0/8 iifname != "lo" drop
    ct state established,related goto goes_on
    ct state untracked accept
    ct mark set ether saddr map @origins
    ct state != new accept
    ip daddr @idle4 jump refuse
    ip6 daddr @idle6 jump refuse
  }
  chain early_local {
    type filter hook output priority -150; policy accept;
    ct state != new accept
    ip daddr @idle4 jump refuse
    ip6 daddr @idle6 jump refuse
  }
  chain prerouting {
    type nat hook prerouting priority -99; policy accept;
    fib daddr . iif type local jump choose
    fib daddr type local jump publish
  }
  chain output {
    type nat hook output priority -99; policy accept;
    jump choose
    fib daddr type local jump publish
  }
  chain postrouting {
    type nat hook postrouting priority 99; policy accept;
    ip saddr . ip daddr @selves4 masquerade
    ip6 saddr . ip6 daddr @selves6 masquerade
    ct status dnat ip saddr 127.0.0.0/8 oifname != "lo" masquerade
  }
  chain published_only {
    ct state established,related accept
    ip daddr . ${port} @open4 accept
    ip6 daddr . ${port} @open6 accept
    reject with icmpx admin-prohibited
  }
  chain guard {
    ip daddr vmap @guarded4
    ip6 daddr vmap @guarded6
  }
  chain forward {
    type filter hook forward priority -1; policy accept;
    ct direction original goto guard
    ${admitsTranslated('virtual4')}
  }`;

/** Names of everything the skeleton declares. */
export const skeletonNames: ReadonlySet<string> = new Set(
  [...skeleton.matchAll(/^\s*(?:map|set|chain) (\w+) \{/gm)].map(([, name = '']) => name),
);

/** A chain, map or set that exists only while it is used. */
export interface Part {
  readonly kind: 'chain' | 'map' | 'set';
  readonly name: string;
  /** Rules of a chain, or the declaration of a map or set. */
  readonly lines: readonly string[];
  /** Not deleted right after its last use: it is cheap and likely to be used again. */
  readonly isKept: boolean;
}

/**
 * Rewrites the destination to the address of `number` in `map`. The port is a separate lookup: nft accepts a map of
 * addresses and ports for a single protocol only.
 */
function dnatText(kind: FrontendKind, family: Family, number: string, map: string): string {
  const key = keyOf(kind, family);
  const dnat = `dnat ${ip(family)} to ${key} . ${number} map @${map}`;
  return kind === 'vip' ? dnat : `${dnat} : ${key} map @${frontendMaps(kind, family).targets}`;
}

/** Virtual address, protocol and port to the tasks' port. Must be in use as long as a chain with `isMapped` is. */
export const portMapPart = (family: Family): Part => ({
  kind: 'map',
  name: frontendMaps('vip', family).targets,
  lines: [`type ${addressType(family)} . inet_proto . inet_service : inet_service`],
  isKept: false,
});

/** With `isMapped`, `rule` is first tried with the port from the port map. Other ports fall through. */
function withPortMap(family: Family, isMapped: boolean, rule: string): readonly string[] {
  const target = `${ip(family)} daddr . ${port} map @${portMapPart(family).name}`;
  return isMapped ? [`meta l4proto { tcp, udp } ${rule} : ${target}`, rule] : [rule];
}

/** Forwards to one of `count` (at least 1) backends. `isMapped`: for virtual addresses with a port map. */
export function choicePart(
  kind: FrontendKind,
  family: Family,
  count: number,
  isMapped = false,
): Part {
  const { backends } = frontendMaps(kind, family);
  const dnat = dnatText(kind, family, `numgen random mod ${count}`, backends);
  return {
    kind: 'chain',
    name: `${kind}${family}${isMapped ? '_mapped' : ''}_of_${count}`,
    lines: withPortMap(family, isMapped, dnat),
    // It would keep the port map from being deleted.
    isKept: !isMapped,
  };
}

/** Picks the mark of one of `count` (at least 1) backends. */
export function drawPart(kind: FrontendKind, family: Family, count: number): Part {
  const number = `${keyOf(kind, family)} . numgen random mod ${count}`;
  const { marks } = frontendMaps(kind, family);
  return {
    kind: 'chain',
    name: `${kind}${family}_draw_of_${count}`,
    lines: [`ct mark set ${number} map @${marks}`],
    isKept: true,
  };
}

/** Clients remembered per frontend; the others get a random backend each time. */
const clientsMax = 65_535;

/**
 * Session affinity: a client gets its previous backend while that accepts connections, otherwise a random one. An entry
 * expires `seconds` after the client's last connection. Returns the map, then the chain.
 */
export function affinityParts(
  kind: FrontendKind,
  family: Family,
  key: string,
  seconds: number,
  isMapped = false,
): readonly [Part, Part] {
  const of = keyOf(kind, family);
  const maps = frontendMaps(kind, family);
  const ending = key.replaceAll(/[^0-9a-z]/g, '_');
  const clients = `${kind}${family}_callers_${ending}`;
  const client = `${ip(family)} saddr`;
  const remember = `update @${clients} { ${client} timeout ${seconds}s : ct mark }`;
  const dnat = dnatText(kind, family, 'ct mark', maps.byMark);
  const map: Part = {
    kind: 'map',
    name: clients,
    lines: [`typeof ${client} : ct mark`, `size ${clientsMax}`, 'flags dynamic,timeout'],
    isKept: false,
  };
  const chain: Part = {
    kind: 'chain',
    name: `${kind}${family}${isMapped ? '_mapped' : ''}_affinity_${ending}_${seconds}s`,
    lines: [
      // A backend that accepts no connections is missing from the last map: its clients fall through.
      ...withPortMap(family, isMapped, `ct mark set ${client} map @${clients} ${remember} ${dnat}`),
      `delete @${clients} { ${client} : ct mark }`,
      `${of} vmap @${maps.draws}`,
      remember,
      ...withPortMap(family, isMapped, dnat),
    ],
    isKept: false,
  };
  return [map, chain];
}

/**
 * Access control for a service on an isolated network: the set of addresses that may connect to its tasks, and the chain
 * that rejects the rest of the network.
 */
export function guardParts(
  family: Family,
  name: string,
  subnets: readonly string[],
): readonly [Part, Part] {
  const client = `${ip(family)} saddr`;
  const set: Part = {
    kind: 'set',
    name: `allowed${family}_${name}`,
    lines: [`type ${addressType(family)}`],
    isKept: false,
  };
  const chain: Part = {
    kind: 'chain',
    name: `guard${family}_${name}`,
    lines: [
      `${client} @${set.name} accept`,
      // Not a TCP reset: for bridged packets it would bypass the address translation.
      ...subnets.map((subnet) => `${client} ${subnet} reject with icmpx admin-prohibited`),
    ],
    isKept: false,
  };
  return [set, chain];
}

/** Accepts the connections of the proxies. Needs the sets of `routedParts`. */
export const routedAccept = (family: Family): string =>
  `${ip(family)} saddr @nodes${family} ${ip(family)} daddr . ${port} @routed${family} accept`;

/**
 * Opens the ports in `routed` to the addresses in `nodes` only: a task that connected to them directly would bypass the
 * route's authentication. Returns the sets, then the chain.
 */
export function routedParts(family: Family): readonly Part[] {
  const address = addressType(family);
  const set = (name: string, type: string): Part => ({
    kind: 'set',
    name: `${name}${family}`,
    lines: [`type ${type}`],
    isKept: false,
  });
  const lines = [routedAccept(family), 'goto published_only'];
  return [
    set('nodes', address),
    set('routed', `${address} . inet_proto . inet_service`),
    { kind: 'chain', name: `from_proxies${family}`, lines, isKept: false },
  ];
}
