/** Describes a firewall rule, and how to let packets pass it. */
import type { FirewallRule } from '#proto';

export const ruleText = ({ table, chain, rule }: FirewallRule): string =>
  rule === 'policy drop'
    ? `the policy 'drop' of chain ${chain} in table ${table}`
    : `the rule '${rule}' of chain ${chain} in table ${table}`;

/** Interfaces of tasks: the bridges of cluster networks, and the node's own bridge. */
const taskInterfaces = '{ "tsb*", "tessera0" }';

/** The remedy for a rule on the node `name`; `port`: the VXLAN port. `known`: an nft expression that matches the packets. */
export function remedyOf(rule: FirewallRule, name: string, port: number, known = ''): string {
  const insert = `nft insert rule ${rule.table} ${rule.chain}`;
  const matches = known === '' ? matchesOf(rule, port) : [known];
  const accepting = matches.map((match) => `'${insert} ${match} accept'`);
  const removing = rule.rule === 'policy drop' ? '' : 'remove that rule or ';
  const how = accepting.length === 0 ? '' : `: ${accepting.join(' and ')}`;
  return `on ${name}, ${removing}accept these packets before it${how}, and make the same change in that firewall's configuration`;
}

const isOfTasks = (device: string): boolean => device === 'tessera0' || device.startsWith('tsb');

/** Expressions that match the packets in this chain, and their replies if the chain sees them too. */
function matchesOf(
  { isTraced, isOverlayPacket, inDevice, outDevice }: FirewallRule,
  port: number,
): readonly string[] {
  if (isOverlayPacket) return [`udp dport ${port}`];
  const isForwarded = !isTraced || (inDevice !== '' && outDevice !== '');
  return [
    ...(isForwarded || isOfTasks(inDevice) ? [`iifname ${taskInterfaces}`] : []),
    ...(isForwarded || isOfTasks(outDevice) ? [`oifname ${taskInterfaces}`] : []),
  ];
}
