/** Adds the flags of `service create` and `service update` to a command, grouped under headings. */
import { Option } from 'commander';
import type { Command } from 'commander';
import { collect } from '../flags/shared-flags.ts';
import type { ListSetting } from '#spec/service/settings/list-setting';
import { lists } from '#spec/service/settings/lists';
import { byFlag } from '#spec/catalogue/settings';
import { headings } from '#spec/service/settings/setting';
import type { Setting } from '#spec/service/settings/setting';
import { optionKey, settings } from '#spec/service/settings/settings';
import { addUnsupportedFlags } from './unsupported-flags.ts';
import { listHelp, settingHelp } from './flag-help.ts';
import { assert } from '#lib';

/** Flags that cannot be used together. */
const exclusive = [
  ['autoscale', 'no-autoscale'],
  ['health-cmd', 'health-http', 'health-https', 'health-tcp', 'health-grpc', 'no-healthcheck'],
  ['ready-cmd', 'ready-http', 'ready-https', 'ready-tcp', 'ready-grpc'],
];

function conflictsOf(name: string): readonly string[] {
  const names =
    name === 'no-healthcheck'
      ? settings.map((one) => one.name).filter((one) => one.startsWith('health-'))
      : (exclusive.find((group) => group.includes(name)) ?? []);
  return names.filter((one) => one !== name);
}

/** The declaration of a field's flag, and its help. */
function described<T>(table: Readonly<Record<string, T>>, name: string): readonly [string, T] {
  const found = Object.entries(table).find(([flag]) => `${flag} `.includes(`--${name} `));
  assert(found !== undefined, `flag-help.ts has no entry for --${name}`);
  return found;
}

function optionOf(name: string): Option {
  const { short, value, help } = byFlag.get(name)?.row ?? {};
  if (help === undefined) return new Option(...described(settingHelp, name));
  const usage = [
    short && `-${short},`,
    `--${name}`,
    value?.placeholder && `<${value.placeholder}>`,
  ];
  return new Option(usage.filter(Boolean).join(' '), help);
}

function addSetting(command: Command, { name, type }: Setting): void {
  const option = optionOf(name);
  // --no-healthcheck is a name, not the opposite of --healthcheck.
  option.negate = false;
  if (name === 'autoscale')
    option.argParser((fields, earlier?: string) => (earlier ? `${earlier},${fields}` : fields));
  command.addOption(option.conflicts(conflictsOf(name).map(optionKey)));
  // The hidden flag that --read-only=false is rewritten to.
  if (type === 'boolean') command.addOption(new Option(`--no-${name}`).hideHelp());
}

function addCreateList(command: Command, { name }: ListSetting): void {
  const [flag, { create, details = '' }] = described(listHelp, name);
  command.option(flag, `${create}${details} (repeatable)`, collect);
}

function addUpdateList(command: Command, { name }: ListSetting): void {
  const [flag, { create, add = create, details = '', remove, key }] = described(listHelp, name);
  const value = flag.slice(flag.indexOf('<'));
  command.option(`--${name}-add ${value}`, `${add}${details} (repeatable)`, collect);
  command.option(`--${name}-rm ${key ?? value}`, `${remove} (repeatable)`, collect);
}

/** Adds every flag of the tables. The flags that the command already has are listed under General. */
export function addServiceFlags(command: Command, which: 'create' | 'update'): void {
  for (const option of command.options) option.helpGroup('General:');
  for (const heading of headings) {
    command.optionsGroup(`${heading}:`);
    for (const list of lists.filter((one) => one.heading === heading))
      (which === 'create' ? addCreateList : addUpdateList)(command, list);
    for (const setting of settings.filter((one) => one.heading === heading))
      addSetting(command, setting);
  }
  command.optionsGroup('General:');
  addUnsupportedFlags(command);
}
