/** The fields of a service that have a single value. Service files, and the flags and help of tsctl, come from this table. */
import type { ServiceSpec } from '#proto';
import { parseBoolean } from '../../scalars/key-value.ts';
import { editTask } from '../edit.ts';
import { containerSettings } from './container-settings.ts';
import { healthSettings, readinessSettings, startupSettings } from './health-settings.ts';
import { jobSettings } from './job-settings.ts';
import { placementSettings, slotSettings } from './placement-settings.ts';
import { resourceSettings } from './resource-settings.ts';
import { memorySettings, processSettings, storageSettings } from './runtime-options.ts';
import type { SettingGroup, Setting, NameOf } from './setting.ts';
import { restartSettings, updateSettings } from './update-settings.ts';
import { EndpointMode, EndpointSpec } from '#proto';
import { parseDuration } from '../../scalars/duration.ts';
import { parseChoice } from '../../scalars/choice.ts';
import { socketSetting } from './docker-socket.ts';

const modes = { vip: EndpointMode.VIP, dnsrr: EndpointMode.DNSRR };

function setEndpointMode(spec: ServiceSpec, value: string, flag: string): ServiceSpec {
  const mode = parseChoice(flag, value, modes);
  return { ...spec, endpoint: { ...(spec.endpoint ?? EndpointSpec.create()), mode } };
}

/** Rounded up to whole seconds; 0 = off. */
function setSessionAffinity(spec: ServiceSpec, value: string, flag: string): ServiceSpec {
  const sessionAffinitySeconds = Math.ceil(parseDuration(flag, value) / 1000);
  return {
    ...spec,
    endpoint: { ...(spec.endpoint ?? EndpointSpec.create()), sessionAffinitySeconds },
  };
}

const endpointSettings: readonly Setting[] = [
  {
    name: 'endpoint-mode',
    set: setEndpointMode,
  },
  {
    name: 'session-affinity',
    set: setSessionAffinity,
  },
  {
    name: 'domainname',
    set: (spec, domainName) => editTask(spec, (task) => ({ ...task, domainName })),
  },
];

export const settingGroups: readonly SettingGroup<Setting>[] = [
  { heading: 'Container', settings: [...containerSettings, ...processSettings, socketSetting] },
  { heading: 'Health', settings: [...healthSettings, ...readinessSettings, ...startupSettings] },
  { heading: 'Storage', settings: storageSettings },
  { heading: 'Network', settings: endpointSettings },
  { heading: 'Resources', settings: [...resourceSettings, ...memorySettings] },
  { heading: 'Placement', settings: [...placementSettings, ...slotSettings] },
  { heading: 'Restarts', settings: restartSettings },
  { heading: 'Updates', settings: updateSettings('update') },
  { heading: 'Rollbacks', settings: updateSettings('rollback') },
  { heading: 'Jobs', settings: jobSettings },
];

export const settings: readonly Setting[] = settingGroups.flatMap((group) => group.settings);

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
  for (const { name, type, set } of settings) {
    const text = textOf(flags, optionKey(name));
    if (text === undefined) continue;
    const flag = nameOf(name);
    changed = set(changed, type === 'boolean' ? `${parseBoolean(flag, text)}` : text, flag, nameOf);
  }
  return changed;
}
