/**
 * Conntrack entries of removed tasks: which ones would misroute new connections, and the scripts that list and delete
 * them. Pure.
 */
import type { FlowKind } from './load-balancer-host.ts';
import type { Family } from './structure.ts';

/** Entries deleted by one command: `conntrack -D` takes one address, one protocol and one state. */
export interface ConntrackFilter {
  readonly address: string;
  /** IP protocol number. */
  readonly protocol: string;
  /** TCP state; undefined for protocols without states. */
  readonly state: string | undefined;
}

const tcp = '6';

/**
 * Closed TCP connections. An entry is deleted by its addresses and ports, which the client may reuse at any time: the
 * delete would then hit its new connection to a running task and cut it. A closed entry does no harm either: the kernel
 * replaces it when the ports are reused.
 */
const closedStates: ReadonlySet<string> = new Set(['LAST_ACK', 'TIME_WAIT', 'CLOSE']);

/** Standard input for `sh -s`; prints the input of `staleEntries`. `addresses`: without prefix length, of one family. */
export function listingScript(family: Family, addresses: readonly string[]): string {
  const patterns = addresses.map((address) => ` src=${address} `).join('\n');
  // One line per combination of protocol, state and replying address, not per entry.
  const line = String.raw`^[a-z]+ +([0-9]+) +[0-9]+ +([A-Z][A-Z0-9_]* +)?src=.* src=([^ ]+) .*`;
  const kinds = `sed -n -E 's/${line}/\\1 \\3 \\2/p'`;
  return `conntrack -L -f ipv${family} | grep -F '${patterns}' | ${kinds} | sort -u\n`;
}

/** The entries in a listing to delete for these addresses. */
export function staleEntries(
  listing: string,
  addresses: readonly string[],
  flows: FlowKind,
): readonly ConntrackFilter[] {
  const wanted = new Set(addresses);
  return listing.split('\n').flatMap((line): readonly ConntrackFilter[] => {
    const [protocol = '', address = '', word = ''] = line.trim().split(/\s+/);
    if (!wanted.has(address) || (protocol === tcp) !== (flows === 'connections')) return [];
    if (protocol !== tcp) return [{ address, protocol, state: undefined }];
    return closedStates.has(word) ? [] : [{ address, protocol, state: word }];
  });
}

/** Standard input for `sh -s`. Exit code 1 with "0 flow entries" means that none was left. */
export function deletingScript(
  family: Family,
  { address, protocol, state }: ConntrackFilter,
): string {
  const filter = state === undefined ? `-p ${protocol}` : `-p tcp --state ${state}`;
  // It prints every deleted entry, possibly tens of thousands.
  return `conntrack -D -f ipv${family} ${filter} --reply-src ${address} >/dev/null\n`;
}
