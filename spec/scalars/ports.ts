/** A published port in Docker's short form, for flags and Compose files: `[[IP:][PUBLISHED]:]TARGET[/PROTOCOL]`. */
import { UsageError, parseIpAddress } from '#lib';
import { portMax } from '../limits.ts';

export type PortProtocol = 'tcp' | 'udp' | 'sctp';

export interface PortForm {
  readonly target: number;
  /** A port, or a range "8000-8010" from which one free port is used. Undefined for any free port. */
  readonly published: string | undefined;
  readonly hostIp: string | undefined;
  readonly protocol: PortProtocol;
}

const protocols: readonly string[] = ['tcp', 'udp', 'sctp'];

/** Returns one entry per target port in a range. `flag` is for its usage errors. */
export function parsePorts(text: string, flag = ''): readonly PortForm[] {
  const fail = (cause: string): UsageError =>
    new UsageError(`${flag} '${text}': ${cause}`.trimStart());
  const range = (ports: string): readonly [first: number, last: number] => {
    const [, first = '', last = first] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(ports) ?? [];
    if (first === '' || +last > portMax)
      throw fail(`'${ports}' is not a port: use a number up to ${portMax}, or a range like 80-90`);
    if (+last < +first) throw fail(`the range ${ports} ends before it starts`);
    return [+first, +last];
  };

  const parts = text.split(':');
  const [targets = '', protocol = 'tcp', ...rest] = (parts.pop() ?? '').split('/');
  const published = parts.pop() ?? '';
  const hostIp = parts.join(':').replace(/^\[(.*)\]$/, '$1');
  if (targets === '') throw fail('missing container port: use PUBLISHED:TARGET');
  if (!protocols.includes(protocol.toLowerCase()) || rest.length > 0)
    throw fail(`unknown protocol '${[protocol, ...rest].join('/')}': use tcp, udp or sctp`);
  if (hostIp !== '' && parseIpAddress(hostIp) === undefined)
    throw fail(`'${hostIp}' is not an IP address: use IP:PUBLISHED:TARGET`);

  const [first, last] = range(targets);
  if (first === 0) throw fail('a container cannot listen on port 0');
  const [firstPublished, lastPublished] = published === '' ? [0, 0] : range(published);
  const isPaired = last > first;
  if (isPaired && published !== '' && lastPublished - firstPublished !== last - first)
    throw fail('the two ranges have different lengths');
  return Array.from({ length: last - first + 1 }, (_, at) => ({
    target: first + at,
    published:
      published === '' ? undefined : isPaired ? `${firstPublished + at}` : rangeText(published),
    hostIp: hostIp === '' ? undefined : hostIp,
    protocol: protocol.toLowerCase() as PortProtocol,
  }));
}

/** Without leading zeros; a range of one port is that port. */
function rangeText(ports: string): string {
  const [first = '', last = first] = ports.split('-').map((port) => `${+port}`);
  return first === last ? first : `${first}-${last}`;
}
