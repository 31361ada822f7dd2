/** The fields of a service that have many values. Each defines how a value is parsed, and which values are equal. */
import type { ServiceSpec } from '#proto';
import { UsageError } from '#lib';
import { parseEnv, parseLabel, splitPair, parseFields } from '../../scalars/key-value.ts';
import { parseMount } from '../syntax/mount.ts';
import type { Env, ListSetting } from './list-setting.ts';
import { itemList, pairList, removeKnown, textList } from './list-setting.ts';
import { networkLists } from './network-lists.ts';
import { placementLists } from './placement-lists.ts';
import { publishList } from './publish-list.ts';
import { forSetting, headings } from './setting.ts';
import type { Heading, NameOf } from './setting.ts';
import { optionKey } from './settings.ts';
import { runtimeLists } from './runtime-options.ts';
import type { Flags } from './settings.ts';
import { headerLists } from './health-settings.ts';
import { FileReference } from '#proto';
import { idMax } from '../../limits.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { autoscaleScheduleList } from './autoscale-settings.ts';

/** "NAME", or "source=NAME,target=PATH,uid=0,gid=0,mode=0400", like docker's --secret and --config; "source=NAME,env=VARIABLE". */
export function parseFileReference(flag: string, text: string): FileReference {
  const wrong = (why: string): UsageError => new UsageError(`${flag} '${text}': ${why}`);
  if (text === '') throw wrong('name missing');
  if (!text.includes('=') && !text.includes(',')) return FileReference.create({ source: text });
  let reference = FileReference.create();
  for (const [key, value = ''] of parseFields(flag, text)) {
    if (value === '') throw wrong(`field '${key}' has no value`);
    if (key === 'source' || key === 'src') reference = { ...reference, source: value };
    else if (key === 'target' || key === 'env') reference = { ...reference, [key]: value };
    else if (key === 'uid' || key === 'gid')
      reference = { ...reference, [key]: parseInteger(`${flag} ${key}`, value, 0, idMax) };
    else if (key === 'mode') {
      if (!/^0?[0-7]{1,3}$/.test(value)) throw wrong('mode must be octal, e.g. 0400');
      reference = { ...reference, mode: Number.parseInt(value, 8) };
    } else throw wrong(`unknown field '${key}': use source, target, uid, gid, mode, env`);
  }
  if (reference.source === '') throw wrong('source is missing');
  return reference;
}

/** `name` is set by the cluster in a stored spec, where `source` is an ID. */
const fileName = ({ name, source }: FileReference): string => name || source;
const targetOf = (one: FileReference): string =>
  one.env === '' ? one.target || fileName(one) : `env=${one.env}`;

const fileList = (name: string): ListSetting =>
  itemList(name, {
    parse: parseFileReference,
    id: targetOf,
    key: fileName,
    named: (_, text) => (one) => fileName(one) === text || one.source === text,
  });

/** `gpu=2`: user-defined resources that tasks reserve. */
function parseGeneric(flag: string, text: string): readonly [string, number] {
  const [kind, count] = parseLabel(flag, text);
  return [kind, parseInteger(`${flag} ${kind}`, count, 1, 1_000_000)];
}

function checkConstraint(flag: string, text: string): string {
  if (text.trim() !== '') return text;
  throw new UsageError(`${flag} '${text}': use node.labels.zone==a`);
}

const byHeading: Readonly<Partial<Record<Heading, readonly ListSetting[]>>> = {
  General: [pairList('label', parseLabel)],
  Container: [
    itemList('env', { parse: parseEnv, id: (text) => splitPair(text)[0] }),
    pairList('container-label', parseLabel),
    ...['group', 'cap-add', 'cap-drop'].map((name) => textList(name)),
    pairList('sysctl', parseLabel),
    ...runtimeLists,
  ],
  Health: headerLists,
  Storage: [
    itemList('mount', { parse: parseMount, id: ({ target }) => target }),
    ...['secret', 'config'].map(fileList),
  ],
  Network: [publishList, ...networkLists],
  Resources: [pairList('generic-resource', parseGeneric)],
  Placement: [
    textList('constraint', checkConstraint),
    textList('placement-pref'),
    pairList('node-selector', parseLabel),
    ...placementLists,
    autoscaleScheduleList,
  ],
};

export const lists = headings.flatMap((heading) =>
  (byHeading[heading] ?? []).map((list) => ({ ...list, heading })),
);

/** Applies the lists of a new service. */
export function addLists(spec: ServiceSpec, flags: Flags, env: Env, nameOf: NameOf): ServiceSpec {
  let changed = spec;
  for (const list of lists) {
    const texts = flags[optionKey(list.name)] as readonly string[] | undefined;
    if (texts === undefined) continue;
    changed = forSetting(list.name, () => list.add(changed, texts, nameOf(list.name), env, nameOf));
  }
  return changed;
}

/**
 * Applies the changes of an update: removals first, so that a key can be removed and added again. NOT_FOUND if a value to
 * remove does not exist.
 */
export function changeLists(
  spec: ServiceSpec,
  flags: Flags,
  env: Env,
  nameOf: NameOf,
): ServiceSpec {
  let changed = spec;
  for (const list of lists) {
    const add = `${list.name}-add`;
    const removed = flags[optionKey(`${list.name}-rm`)] as readonly string[] | undefined;
    const added = flags[optionKey(add)] as readonly string[] | undefined;
    for (const text of removed ?? []) changed = removeKnown(list, changed, text, nameOf);
    if (added !== undefined) changed = list.add(changed, added, nameOf(add), env, nameOf);
  }
  return changed;
}
