/** Settings that the container runtime applies: ulimits, security options, devices. */
import { DeviceMapping, SecurityOptions } from '#proto';
import type { Ulimit } from '#proto';
import { UsageError } from '#lib';
import { splitDevice } from '../../scalars/devices.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { parseSecurityOption } from '../syntax/security-option.ts';
import { containerOf, editContainer } from '../edit.ts';
import type { ListSetting } from './list-setting.ts';
import { itemList } from './list-setting.ts';

/** "nofile=1024:4096", "core=-1". */
function parseUlimit(flag: string, text: string): Ulimit {
  const [, name = '', soft = '', hard = soft] = /^([a-z]+)=(-?\d+)(?::(-?\d+))?$/.exec(text) ?? [];
  if (name === '')
    throw new UsageError(`${flag} '${text}': use NAME=SOFT[:HARD], e.g. nofile=1024:4096`);
  const limit = (value: string): number => parseInteger(`${flag} ${name}`, value, -1);
  return { name, soft: limit(soft), hard: limit(hard) };
}

/** "/dev/fuse", "/dev/sda:/dev/disk:r", "/dev/sda:r". */
function parseDevice(flag: string, text: string): DeviceMapping {
  if (text.startsWith('/')) return splitDevice(text, flag);
  throw new UsageError(
    `${flag} '${text}': use /dev/PATH[:PATH-IN-CONTAINER][:rwm], e.g. /dev/fuse`,
  );
}

const standard = SecurityOptions.create();

/** The field that each option sets. */
const securityFields: Readonly<Record<string, keyof SecurityOptions>> = {
  'no-new-privileges': 'noNewPrivileges',
  'non-root': 'isNonRoot',
  seccomp: 'isSeccompUnconfined',
  apparmor: 'apparmorProfile',
  systempaths: 'areSystemPathsUnconfined',
};

const securityList: ListSetting = {
  name: 'security-opt',
  add: (spec, texts, flag) => {
    const changes = texts.map((text) => parseSecurityOption(flag, text));
    return editContainer(spec, (container) => ({
      ...container,
      security: Object.assign({}, container.security ?? standard, ...changes) as SecurityOptions,
    }));
  },
  keys: (spec) => {
    const security = containerOf(spec).security ?? standard;
    return Object.entries(securityFields).flatMap(([name, field]) =>
      security[field] === standard[field] ? [] : [name],
    );
  },
  remove: (spec, names) => {
    const fields = names.map((name) => securityFields[name.split(/[=:]/, 1)[0] ?? '']);
    const removed = fields.flatMap((field) =>
      field === undefined ? [] : [[field, standard[field]] as const],
    );
    const security = containerOf(spec).security ?? standard;
    return editContainer(spec, (container) => ({
      ...container,
      security: { ...security, ...Object.fromEntries(removed) },
    }));
  },
};

export const runtimeLists: readonly ListSetting[] = [
  itemList('ulimit', { parse: parseUlimit, id: ({ name }) => name }),
  securityList,
  itemList('device', {
    parse: parseDevice,
    id: ({ source, target }) => target || source,
    key: ({ source }) => source,
  }),
];
