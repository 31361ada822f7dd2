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
  'own-vip': DnsNameKind.OWN_VIP,
  headless: DnsNameKind.HEADLESS,
  'headless-all': DnsNameKind.HEADLESS_ALL,
  external: DnsNameKind.EXTERNAL,
};

/** "NAME", or "name=NAME,type=TYPE,task-prefix=PREFIX,target=HOST,slot=N,port=80:8080", where the port may be repeated. */
export function parseDnsName(flag: string, text: string): DnsName {
  if (!text.includes('=')) return DnsName.create({ name: text });
  const pairs = [...parseFields(flag, text)].map(([key, value = '']) => [key, value] as const);
  const fields = new Map(pairs);
  const known = ['name', 'type', 'task-prefix', 'target', 'slot', 'port'];
  const unknown = fields.keys().find((key) => !known.includes(key));
  if (unknown !== undefined)
    throw new UsageError(`${flag} '${text}': unknown field '${unknown}': use ${known.join(', ')}`);
  const [name = '', type, taskPrefix = '', target = '', slotText] = known.map((key) =>
    fields.get(key),
  );
  if (name === '') throw new UsageError(`${flag} '${text}': name is missing`);
  const slot = slotText === undefined ? 0 : parseInteger(`${flag} slot`, slotText, 1, 2 ** 31);
  const ports = pairs.flatMap(([key, value]) =>
    key === 'port' ? parseMappedPort(flag, value) : [],
  );
  const usual = slot > 0 || ports.length > 0 ? 'own-vip' : 'vip';
  const kind = parseChoice(`${flag} type`, type ?? (target === '' ? usual : 'external'), kinds);
  return DnsName.create({ name, kind, taskPrefix, target, slot, ports });
}

/** What the name stands for, as in `headless, tasks web-N.db`. */
export function dnsNameSummary({ name, kind, taskPrefix, target, slot, ports }: DnsName): string {
  const [type = ''] = Object.entries(kinds).find(([, one]) => one === kind) ?? [];
  return [
    `${type} ${target}`.trimEnd(),
    ...(slot === 0 ? [] : [`slot ${slot}`]),
    ...(kind === DnsNameKind.OWN_VIP ? ports.map(mappedPortText) : []),
    ...(taskPrefix === '' ? [] : [`tasks ${taskPrefix}-N.${name}`]),
  ].join(', ');
}
