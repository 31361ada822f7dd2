/** The fields of a service that have a single value. Service files, and the flags and help of tsctl, come from this list. */
import type { ServiceSpec } from '#proto';
import { byFlag } from '../../catalogue/settings.ts';
import type { Entry } from '../../catalogue/settings.ts';
import { parseBoolean } from '../../scalars/key-value.ts';
import { autoscaleSetting, noAutoscaleSetting } from './autoscale-settings.ts';
import { countSettings } from './count-settings.ts';
import { socketSetting } from './docker-socket.ts';
import { edited } from './field.ts';
import { testSettings } from './health-settings.ts';
import { forSetting } from './setting.ts';
import type { Heading, NameOf, Setting } from './setting.ts';

const types: Readonly<Record<string, Setting['type']>> = { boolean: 'boolean', integer: 'number' };

/** Those that do more than to set one field. */
const coded = [
  noAutoscaleSetting,
  autoscaleSetting,
  socketSetting,
  ...countSettings,
  ...testSettings,
];

function settingOf(name: string, entry: Entry): Setting | undefined {
  const { value, help } = entry.row;
  if (value === undefined || help === undefined) return coded.find((one) => one.name === name);
  const set: Setting['set'] = (spec, text, flag) =>
    edited(spec, entry, () => value.parse(flag, text));
  return { name, type: types[value.kind], set };
}

/** In the order of the catalogue. */
export const settings: readonly (Setting & { readonly heading: Heading })[] = [...byFlag].flatMap(
  ([name, entry]) => {
    const setting = settingOf(name, entry);
    return setting === undefined ? [] : [{ ...setting, heading: entry.heading ?? 'General' }];
  },
);

/** An autoscaled service refuses `replicas`, so `no-autoscale` comes first. */
const inOrder = [noAutoscaleSetting, ...settings.filter(({ name }) => name !== 'no-autoscale')];

/** The key of a field's value in `Flags`: "limitCpu". */
export const optionKey = (name: string): string =>
  name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());

/** The values of fields, by `optionKey`: strings, booleans and lists of strings. */
export type Flags = Readonly<Record<string, unknown>>;

/** The value of a field as text ("true" or "false" for a boolean); undefined if it was not given. */
export function textOf(flags: Flags, key: string): string | undefined {
  const value = flags[key];
  return typeof value === 'string' || typeof value === 'boolean' ? `${value}` : undefined;
}

/** Applies the settings that are present in `flags`. */
export function applySettings(spec: ServiceSpec, flags: Flags, nameOf: NameOf): ServiceSpec {
  let changed = spec;
  for (const { name, type, set } of inOrder) {
    const text = textOf(flags, optionKey(name));
    if (text === undefined) continue;
    const flag = nameOf(name);
    changed = forSetting(name, () =>
      set(changed, type === 'boolean' ? `${parseBoolean(flag, text)}` : text, flag, nameOf),
    );
  }
  return changed;
}
