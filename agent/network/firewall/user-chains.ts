/**
 * The table with chains for the administrator's own rules, like docker's DOCKER-USER: Tessera creates them, evaluates them
 * before its own rules, and never changes their contents. Pure.
 */
import type { ForeignChains } from './foreign-table.ts';

export const userTable = 'inet tessera_user';
/** New connections to published ports, and new outbound connections from tasks. */
const userChains = ['published', 'outgoing'] as const;
/** Our own chains in that table. */
const callingChains = ['forward', 'from_tasks'] as const;

/**
 * Creates whatever is missing. The administrator's rules apply to new connections only; packets of established ones pass a
 * single rule.
 */
export const userTableText = `table ${userTable} {
  ${userChains.map((name) => `chain ${name} { }`).join('\n  ')}
  chain from_tasks { }
  chain forward {
    type filter hook forward priority filter - 10; policy accept;
  }
}
${callingChains.map((name) => `flush chain ${userTable} ${name}`).join('\n')}
table ${userTable} {
  chain from_tasks {
    oifname "tsb*" accept
    oifname "tessera0" accept
    goto outgoing
  }
  chain forward {
    ct state != new accept
    iifname "tsb*" goto from_tasks
    iifname "tessera0" goto from_tasks
    oifname "tsb*" ct status dnat goto published
    oifname "tessera0" ct status dnat goto published
  }
}
`;

/** `chains`: the table's chains. The administrator's rules are kept, and used again when the node joins a cluster. */
export function userTableRemoval(chains: ForeignChains): string {
  const isEmpty = [...chains.values()].every(
    ({ name, rules }) => callingChains.some((own) => own === name) || rules.length === 0,
  );
  if (isEmpty) return `delete table ${userTable}\n`;
  const own = callingChains.filter((name) => chains.has(name));
  return [
    ...own.map((name) => `flush chain ${userTable} ${name}\n`),
    ...own.map((name) => `delete chain ${userTable} ${name}\n`),
  ].join('');
}
