/** Entries of a port map and DNS names, as text. */
import { UsageError } from '#lib';
import { DnsName, DnsNameKind, MappedPort, Protocol } from '#proto';
import { parseChoice } from '../../scalars/choice.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { parseFields } from '../../scalars/key-value.ts';

/** "[NAME=]PORT[:TARGET][/PROTOCOL]". */
export function parseMappedPort(flag: string, text: string): MappedPort {
  const parts = /^(?:([^=]+)=)?(\d+)(?::(\d+))?(?:\/(tcp|udp))?$/.exec(text);
  if (parts === null)
    throw new UsageError(`${flag} '${text}': use [NAME=]PORT:TARGET[/udp], such as 80:8080`);
  const [, name = '', port = '', target = port, protocol] = parts;
  return MappedPort.create({
    name,
    protocol: protocol === 'udp' ? Protocol.UDP : Protocol.TCP,
    port: parseInteger(flag, port, 1, 65_535),
    targetPort: parseInteger(flag, target, 1, 65_535),
  });
}

/** E.g. 80/tcp. */
export const mappedPortKey = ({ port, protocol }: MappedPort): string =>
  `${port}/${protocol === Protocol.UDP ? 'udp' : 'tcp'}`;

export const mappedPortText = (one: MappedPort): string =>
  `${one.name === '' ? '' : `${one.name}=`}${mappedPortKey(one).replace('/', `:${one.targetPort}/`)}`;

const kinds = {
  vip: DnsNameKind.VIP,
  headless: DnsNameKind.HEADLESS,
  'headless-all': DnsNameKind.HEADLESS_ALL,
  external: DnsNameKind.EXTERNAL,
};

/** "NAME", or "name=NAME,type=TYPE,task-prefix=PREFIX,target=HOST". */
export function parseDnsName(flag: string, text: string): DnsName {
  if (!text.includes('=')) return DnsName.create({ name: text });
  const fields = new Map([...parseFields(flag, text)].map(([key, value = '']) => [key, value]));
  const known = ['name', 'type', 'task-prefix', 'target'];
  const unknown = fields.keys().find((key) => !known.includes(key));
  if (unknown !== undefined)
    throw new UsageError(`${flag} '${text}': unknown field '${unknown}': use ${known.join(', ')}`);
  const [name = '', type, taskPrefix = '', target = ''] = known.map((key) => fields.get(key));
  if (name === '') throw new UsageError(`${flag} '${text}': name is missing`);
  const kind = parseChoice(`${flag} type`, type ?? (target === '' ? 'vip' : 'external'), kinds);
  return DnsName.create({ name, kind, taskPrefix, target });
}

/** What the name stands for, as in `headless, tasks web-N.db`. */
export function dnsNameSummary({ name, kind, taskPrefix, target }: DnsName): string {
  const [type = ''] = Object.entries(kinds).find(([, one]) => one === kind) ?? [];
  if (taskPrefix !== '') return `${type}, tasks ${taskPrefix}-N.${name}`;
  return `${type} ${target}`.trimEnd();
}
