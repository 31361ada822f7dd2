/**
 * The nftables table that isolates networks, protects the host from tasks and gives tasks access to the outside. Networks
 * are elements of its sets, so that adding or removing one does not change any rule. Pure.
 */
import { admitsPlain } from '../fast-path/admission.ts';
import { liveTasksPort } from '../live-tasks/peer-link.ts';
import { encryptedVxlanPort, tunnelPrefix } from '../wireguard/tunnel-address.ts';

export const tableName = 'inet tessera_overlay';

/**
 * - `bridges`: the bridges of all networks on this host.
 * - `within`: pairs of the same bridge, for traffic within a network, direct or by a virtual address.
 * - `outward`: bridges whose tasks may connect to the outside.
 * - `resolvers`, `resolvers6`: addresses of the name server for tasks.
 * - `wires`: UDP ports of VXLAN packets between nodes; `ends`, `ends6`: the same with this node's address.
 * - `peers`, `peers6`: data-path addresses of other nodes.
 */
const setTypes = {
  bridges: 'ifname',
  within: 'ifname . ifname',
  outward: 'ifname',
  resolvers: 'ipv4_addr',
  resolvers6: 'ipv6_addr',
  wires: 'inet_service',
  ends: 'ipv4_addr . inet_service',
  ends6: 'ipv6_addr . inet_service',
  peers: 'ipv4_addr',
  peers6: 'ipv6_addr',
} as const;

const tunnels = `"${tunnelPrefix}*"`;
/** VXLAN packets of encrypted networks. */
const encryptedVxlan = `meta nfproto ipv6 udp dport ${encryptedVxlanPort}`;

const chains: Readonly<Record<string, readonly string[]>> = {
  guard: [
    'type filter hook prerouting priority raw; policy accept;',
    // Tasks must not reach ports published on the host's loopback.
    'ip daddr 127.0.0.0/8 iifname @bridges drop',
    // Packets of encrypted networks must arrive through a tunnel.
    `${encryptedVxlan} iifname != ${tunnels} drop`,
    'ip daddr . udp dport @ends goto from_wire',
    'ip6 daddr . udp dport @ends6 goto from_wire',
  ],
  // VXLAN uses a different source port per inner connection, which would double the conntrack entries: not tracked.
  // Only nodes may send them; anyone else could inject frames into any network.
  from_wire: [
    'ip saddr @peers notrack accept',
    // WireGuard has already checked the sender.
    `iifname ${tunnels} notrack accept`,
    'ip6 saddr @peers6 notrack accept',
    // Packets that tasks send to this port are ordinary traffic.
    'iifname != @bridges drop',
  ],
  // A single chain, because every packet between nodes passes it.
  output: [
    'type filter hook output priority raw; policy accept;',
    // A redirect would make tasks bypass the host, and with it the virtual address.
    'icmp type redirect oifname @bridges drop',
    'icmpv6 type nd-redirect oifname @bridges drop',
    // While a tunnel is being recreated packets are dropped, never sent unencrypted.
    `${encryptedVxlan} oifname != ${tunnels} drop`,
    'udp dport @wires oifname != @bridges notrack',
  ],
  forward: [
    'type filter hook forward priority filter; policy accept;',
    // Only the host itself uses the tunnels; tasks could forge packets.
    `iifname ${tunnels} drop`,
    `oifname ${tunnels} drop`,
    admitsPlain,
    'ct state established,related accept',
    // Forwarded packets may be masqueraded with this host's address, which other nodes trust: keep them off VXLAN ports.
    'ip daddr @peers udp dport @wires drop',
    'ip6 daddr @peers6 udp dport @wires drop',
    // Tasks must not announce themselves as routers.
    'icmpv6 type nd-router-advert iifname @bridges drop',
    'iifname . oifname @within accept',
    'oifname @bridges ct status dnat accept',
    'oifname @bridges drop',
    'iifname @outward accept',
    'iifname @bridges ct status dnat accept',
    'iifname @bridges reject with icmpx admin-prohibited',
  ],
  input: [
    'type filter hook input priority filter; policy accept;',
    'iifname @bridges jump from_tasks',
    `${encryptedVxlan} iifname ${tunnels} accept`,
    `iifname ${tunnels} drop`,
  ],
  from_tasks: [
    'ct state established,related accept',
    'ip daddr @resolvers meta l4proto { tcp, udp } th dport 53 accept',
    'ip6 daddr @resolvers6 meta l4proto { tcp, udp } th dport 53 accept',
    // The agent answers other nodes only.
    `meta nfproto ipv4 tcp dport ${liveTasksPort} accept`,
    'icmp type echo-request accept',
    'icmpv6 type { echo-request, nd-neighbor-solicit, nd-neighbor-advert } accept',
    'reject',
  ],
  postrouting: [
    'type nat hook postrouting priority srcnat; policy accept;',
    'ip saddr 127.0.0.0/8 oifname @bridges masquerade',
    'ct status dnat accept',
    'iifname @outward oifname != @bridges masquerade',
  ],
};

const isRule = (line: string): boolean => !line.startsWith('type ');

/** Number of rules, to detect deleted ones. */
export const ruleCount = Object.values(chains).flat().filter(isRule).length;

/** Replaces the existing table with one that has no elements. */
export function tableText(): string {
  const sets = Object.entries(setTypes).map(([name, type]) => `  set ${name} { type ${type}; }`);
  const bodies = Object.entries(chains).map(
    ([name, lines]) => `  chain ${name} {\n${lines.map((line) => `    ${line}`).join('\n')}\n  }`,
  );
  return [
    `table ${tableName} {}`,
    `delete table ${tableName}`,
    `table ${tableName} {`,
    ...sets,
    ...bodies,
    '}',
  ].join('\n');
}

/** As nft prints interface names. */
export const quoted = (name: string): string => `"${name}"`;
