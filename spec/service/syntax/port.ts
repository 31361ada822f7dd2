import { PortConfig, Protocol, PublishMode } from '#proto';
import { UsageError } from '#lib';
import { parseFields } from '../../scalars/key-value.ts';
import { parseChoice } from '../../scalars/choice.ts';
import { parsePorts as parseForms } from '../../scalars/ports.ts';

const protocols = { tcp: Protocol.TCP, udp: Protocol.UDP, sctp: Protocol.SCTP };
const modes = { ingress: PublishMode.INGRESS, host: PublishMode.HOST };

/**
 * "mode=host,published=8080,target=80,protocol=tcp", or the short form "[[IP:]PUBLISHED:]TARGET[/PROTOCOL]", where both
 * ports may be ranges of the same length ("8080-8082:80-82").
 */
export function parsePorts(flag: string, text: string): PortConfig[] {
  return text.includes('=') ? [parseLong(flag, text)] : parseShort(flag, text);
}

function parseLong(flag: string, text: string): PortConfig {
  let port = PortConfig.create();
  for (const [key, value = ''] of parseFields(flag, text)) {
    if (key === 'mode') port = { ...port, mode: parseChoice(`${flag} mode`, value, modes) };
    else if (key === 'protocol')
      port = { ...port, protocol: parseChoice(`${flag} protocol`, value, protocols) };
    else if (key === 'target') port = { ...port, targetPort: portNumber(flag, text, value) };
    else if (key === 'published') port = { ...port, publishedPort: portNumber(flag, text, value) };
    else if (key === 'ip' || key === 'host_ip' || key === 'host-ip')
      port = { ...port, hostIp: value };
    else if (key === 'name') port = { ...port, name: value };
    else
      throw new UsageError(
        `${flag} '${text}': unknown field '${key}': ` +
          `use mode, published, target, protocol, ip, name`,
      );
  }
  if (port.targetPort === 0) throw new UsageError(`${flag} '${text}': target is missing`);
  return port;
}

/** As in `docker service create`, a single target is published on every port of a range. */
const parseShort = (flag: string, text: string): PortConfig[] =>
  parseForms(text, flag).flatMap(({ target, published = '0', protocol, hostIp = '' }) => {
    const [first = 0, last = first] = published.split('-').map(Number);
    const port = { targetPort: target, protocol: protocols[protocol], hostIp };
    return Array.from({ length: last - first + 1 }, (_, at) =>
      PortConfig.create({ ...port, publishedPort: first + at }),
    );
  });

function portNumber(flag: string, text: string, digits: string): number {
  const port = /^\d{1,5}$/.test(digits) ? Number(digits) : 0;
  if (port >= 1 && port <= 65_535) return port;
  throw new UsageError(`${flag} '${text}': port '${digits}' must be 1 to 65535`);
}
