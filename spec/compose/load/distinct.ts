/** Deduplicates lists: a later item replaces the earlier one and takes its position. */
import { UsageError } from '#lib';
import type { ComposeNode } from '../node.ts';
import { parseDevice } from '../../scalars/devices.ts';
import { parsePorts } from '../../scalars/ports.ts';
import type { PortForm } from '../../scalars/ports.ts';
import { parseVolume } from '../../scalars/volumes.ts';
import { changed, rulesOf } from './attribute-rules.ts';
import type { Change } from './attribute-rules.ts';
import { entriesOf, textNode, textOf } from './nodes.ts';

/** Undefined for an item that never counts as a duplicate. */
type KeyOf = (item: ComposeNode) => string | undefined;

/** Invalid items are kept: normalisation rejects them, and reports them with all other errors. */
function unlessInvalid<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

const distinct =
  (keyOf: KeyOf): Change =>
  (node) => {
    if (node.kind !== 'list') return node;
    const items: ComposeNode[] = [];
    const positions = new Map<string, number>();
    for (const item of node.items) {
      const key = unlessInvalid(() => keyOf(item));
      const position = key === undefined ? undefined : positions.get(key);
      if (position !== undefined) items[position] = item;
      else items.push(item);
      if (key !== undefined && position === undefined) positions.set(key, items.length - 1);
    }
    return { ...node, items };
  };

const byName: KeyOf = (item) => textOf(item)?.replace(/=[^]*/, '');
/** `/run:size=64m` */
const byFolder: KeyOf = (item) => textOf(item)?.replace(/:[^]*/, '');
const byPath: KeyOf = (item) => textOf(item) ?? textOf(entriesOf(item)?.get('path'));

/** `short` reads the target from the short form. */
const byTarget =
  (short: (text: string) => string): KeyOf =>
  (item) => {
    const text = textOf(item);
    const target =
      text === undefined ? textOf(entriesOf(item)?.get('target')) : text && short(text);
    return target?.replace(/(?<=.)\/+$/, '');
  };

/** Secrets and configs are files in `folder`, unless they have a target or are variables. */
const byFile =
  (folder: string): KeyOf =>
  (item) => {
    const source = textOf(item) ?? textOf(entriesOf(item)?.get('source'));
    const target = textOf(entriesOf(item)?.get('target'));
    const variable = entriesOf(item)?.get('x-tessera');
    if (variable !== undefined) return `env=${textOf(entriesOf(variable)?.get('env'))}`;
    return target ?? (source === undefined ? undefined : `${folder}/${source}`);
  };

const portKey = ({ hostIp, published, target, protocol }: PortForm): string =>
  `${hostIp ?? '0.0.0.0'}|${published ?? ''}|${target}|${protocol}`;

const byPort: KeyOf = (item) => {
  const text = textOf(item);
  if (text !== undefined) return parsePorts(text).map(portKey).join();
  const [target, published, hostIp, protocol = 'tcp'] = [
    'target',
    'published',
    'host_ip',
    'protocol',
  ].map((name) => textOf(entriesOf(item)?.get(name)));
  return target && portKey({ target: +target, published, hostIp, protocol: protocol as 'tcp' });
};

/** Expands a target port range into several items, since a later file may repeat one of them. */
const ports: Change = (node, attribute) => {
  if (node.kind !== 'list') return node;
  const items = node.items.flatMap((item) => {
    const text = textOf(item) ?? '';
    if (!/-\d+(?:\/\w+)?$/.test(text)) return [item];
    const forms = unlessInvalid(() => parsePorts(text)) ?? [];
    return forms.length <= 1 ? [item] : forms.map((form) => textNode(portText(form), item.at));
  });
  return distinct(byPort)({ ...node, items }, attribute);
};

function portText({ hostIp, published, target, protocol }: PortForm): string {
  const address = hostIp === undefined ? '' : `${hostIp.includes(':') ? `[${hostIp}]` : hostIp}:`;
  const host = hostIp === undefined && published === undefined ? '' : `${published ?? ''}:`;
  return `${address}${host}${target}${protocol === 'tcp' ? '' : `/${protocol}`}`;
}

const names = distinct(byName);

const rules = rulesOf<Change>({
  'networks.*.labels': names,
  'services.*.annotations': names,
  'services.*.build.additional_contexts': names,
  'services.*.build.args': names,
  'services.*.build.labels': names,
  'services.*.build.tags': names,
  'services.*.cap_add': names,
  'services.*.cap_drop': names,
  'services.*.configs': distinct(byFile('')),
  'services.*.deploy.labels': names,
  'services.*.devices': distinct(byTarget((text) => parseDevice(text).target)),
  'services.*.dns': names,
  'services.*.dns_opt': names,
  'services.*.dns_search': names,
  'services.*.env_file': distinct(byPath),
  'services.*.environment': names,
  'services.*.expose': names,
  'services.*.extra_hosts': distinct(textOf),
  'services.*.labels': names,
  'services.*.links': names,
  'services.*.networks.*.aliases': names,
  'services.*.networks.*.link_local_ips': names,
  'services.*.ports': ports,
  'services.*.profiles': names,
  'services.*.secrets': distinct(byFile('/run/secrets')),
  'services.*.sysctls': names,
  'services.*.tmpfs': distinct(byFolder),
  'services.*.volumes': distinct(byTarget((text) => parseVolume(text).target)),
  'volumes.*.labels': names,
});

export const withoutRepeats = <T extends ComposeNode>(root: T): T => changed(root, rules);
