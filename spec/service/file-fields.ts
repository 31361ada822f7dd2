/** The fields of service files. */
import { parseBoolean } from '../scalars/key-value.ts';
import type { LocatedText, YamlValue } from '../yaml/yaml-value.ts';
import { lists } from './settings/lists.ts';
import { optionKey, settings } from './settings/settings.ts';
import type { Flags } from './settings/settings.ts';
import { shortRoute } from './syntax/route.ts';
import { shortAutoscale, shortAutoscaleSchedule } from './syntax/autoscale.ts';

/** The values in a file and their locations, by field. */
export type Locations = ReadonlyMap<string, readonly LocatedText[]>;

/** A container as a file describes it. */
export interface DescribedImage {
  readonly image: string | undefined;
  /** Replaces the image's default command. */
  readonly args: readonly string[];
  readonly flags: Flags;
  readonly locations: Locations;
}

const nameOf = ({ name }: { readonly name: string }): string => name;

/** Field names. */
const switches = settings.filter(({ type }) => type === 'boolean').map(nameOf);
const numbers = settings.filter(({ type }) => type === 'number').map(nameOf);
const many = ['env-file', ...lists.map(nameOf)];

export const serviceFields = ['image', 'args', 'name', 'mode', ...settings.map(nameOf), ...many];

/** Field names of compose files, for suggestions. */
export const composeNames = {
  cap_add: 'cap-add',
  cap_drop: 'cap-drop',
  command: 'args',
  configs: 'config',
  devices: 'device',
  env_file: 'env-file',
  environment: 'env',
  extra_hosts: 'host',
  networks: 'network',
  ports: 'publish',
  read_only: 'read-only',
  restart: 'restart-condition',
  routes: 'route',
  secrets: 'secret',
  stop_grace_period: 'stop-grace-period',
  volumes: 'mount',
  working_dir: 'workdir',
};

/** Settings of the whole task. */
const taskFields = ['hostname', 'generic-resource'];
const containerHeadings = ['Container', 'Storage', 'Health', 'Resources'];

/** Per-container fields. */
export const containerFields = [
  ...['name', 'image', 'args'],
  ...[...settings, ...lists]
    .filter(
      ({ heading, name }) => containerHeadings.includes(heading) && !taskFields.includes(name),
    )
    .map(nameOf),
];

export function describedImage(fields: ReadonlyMap<string, YamlValue>): DescribedImage {
  const flags: Record<string, unknown> = {};
  const locations = new Map<string, readonly LocatedText[]>();
  for (const [name, value] of fields) {
    if (name === 'image' || name === 'args') {
      locations.set(name, value.texts());
      continue;
    }
    const texts = many.includes(name)
      ? manyTexts(name, value)
      : [{ text: oneText(name, value), location: value.location }];
    locations.set(name, texts);
    flags[optionKey(name)] = many.includes(name) ? texts.map(({ text }) => text) : texts[0]?.text;
  }
  const args = fields.get('args')?.texts() ?? [];
  return {
    image: fields.get('image')?.text(),
    args: args.map(({ text }) => text),
    flags,
    locations,
  };
}

/** Lists whose items may be mappings. */
const shortForms = new Map([
  ['route', shortRoute],
  ['autoscale-schedule', shortAutoscaleSchedule],
]);

function manyTexts(name: string, value: YamlValue): readonly LocatedText[] {
  const short = shortForms.get(name);
  if (short === undefined) return value.texts();
  const items = value.isList ? value.items() : [value];
  return items.map((item) => ({ text: short(item), location: item.location }));
}

function oneText(name: string, value: YamlValue): string {
  if (switches.includes(name)) return value.as((at, text) => `${parseBoolean(at, text)}`);
  if (name === 'autoscale') return shortAutoscale(value);
  return numbers.includes(name) ? value.number() : value.text();
}
