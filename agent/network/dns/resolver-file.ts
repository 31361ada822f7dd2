/** Contents of a task's /etc/resolv.conf and /etc/hosts. Pure. */
import type { DnsConfig } from '#proto';

/** Resolvers ignore any further servers. */
const serversMax = 3;

/** Tasks cannot reach the host's loopback. */
const isLoopback = (server: string): boolean => server.startsWith('127.') || server === '::1';

/** Values of all lines with this keyword. */
function valuesOf(text: string, keyword: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([first]) => first === keyword)
    .flatMap(([, ...values]) => values);
}

/** The first list that is not empty. */
const firstOf = (...lists: readonly (readonly string[] | undefined)[]): readonly string[] =>
  lists.find((list) => list !== undefined && list.length > 0) ?? [];

/** Whether a task can use the servers of this resolv.conf. */
export const hasReachableServer = (text: string): boolean =>
  valuesOf(text, 'nameserver').some((server) => !isLoopback(server));

/**
 * The text of /etc/resolv.conf. `gateways`: addresses of this node's name server; empty for tasks on the node's default
 * bridge, which use their own servers or the host's (`hostText`). The task's options override ours.
 */
export function resolverText(
  gateways: readonly string[],
  dns: DnsConfig | undefined,
  hostText: string,
): string {
  const reachable = valuesOf(hostText, 'nameserver').filter((server) => !isLoopback(server));
  const servers = firstOf(gateways, dns?.nameservers, reachable).slice(0, serversMax);
  // A single dot means no search domains, as in docker.
  const search = firstOf(dns?.search, valuesOf(hostText, 'search')).filter(
    (domain) => domain !== '.',
  );
  const wanted = firstOf(dns?.options, valuesOf(hostText, 'options'));
  const names = new Set(wanted.map((option) => option.split(':')[0]));
  // Look up service names, which have no dots, before appending search domains.
  const options = gateways.length > 0 && !names.has('ndots') ? [...wanted, 'ndots:0'] : wanted;
  const lines = [
    ...servers.map((server) => `nameserver ${server}`),
    ...(search.length > 0 ? [`search ${search.join(' ')}`] : []),
    ...(options.length > 0 ? [`options ${options.join(' ')}`] : []),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

/** The text of /etc/hosts. `addresses`: the task's; `lines`: extra hosts as "name:address". */
export function hostsText(
  hostname: string,
  addresses: readonly string[],
  lines: readonly string[],
  domainName = '',
): string {
  // The first name is the one that `hostname -f` prints.
  const names = domainName === '' ? hostname : `${hostname}.${domainName} ${hostname}`;
  const own = addresses.filter((address) => address !== '').map((one) => `${one}\t${names}`);
  const requested = lines.map((line) => {
    const at = line.indexOf(':');
    return `${line.slice(at + 1).replace(/^\[(.*)\]$/, '$1')}\t${line.slice(0, at)}`;
  });
  const all = [
    '127.0.0.1\tlocalhost',
    '::1\tlocalhost ip6-localhost ip6-loopback',
    ...requested,
    ...own,
  ];
  return all.map((line) => `${line}\n`).join('');
}
