/** The servers that a resolv.conf names. Pure. */
import { canonical } from './address.ts';

/** Maximum number of name servers; like the C library, we ignore the rest. */
export const resolversMax = 3;

/** Addresses in order, without those in `except`: our own, which would cause a loop. */
export function resolversIn(text: string, except: ReadonlySet<string>): readonly string[] {
  const servers: string[] = [];
  for (const line of text.split('\n')) {
    const named = /^\s*nameserver\s+(\S+)/.exec(line)?.[1] ?? '';
    const server = canonical(named);
    // The original text: a link-local address needs its interface.
    if (server !== undefined && !except.has(server)) servers.push(named);
  }
  return servers.slice(0, resolversMax);
}
