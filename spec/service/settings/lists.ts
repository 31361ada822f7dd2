/**
 * The fields of a service that have many values. Each defines how a value is parsed, which values are equal, and where
 * they are stored in the spec.
 */
import type { ServiceSpec } from '#proto';
import { UsageError } from '#lib';
import { parseEnv, parseLabel, splitPair, parseFields } from '../../scalars/key-value.ts';
import { parseMount } from '../syntax/mount.ts';
import { containerOf, editContainer, editPlacement } from '../edit.ts';
import type { Env, ListSetting } from './list-setting.ts';
import { merged, removeKnown, textList } from './list-setting.ts';
import { networkLists } from './network-lists.ts';
import { placementLists } from './placement-lists.ts';
import { publishList } from './publish-list.ts';
import { genericResourceList } from './resource-settings.ts';
import { forSetting } from './setting.ts';
import type { SettingGroup, NameOf } from './setting.ts';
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

function fileList(kind: 'secret' | 'config'): ListSetting {
  const field = `${kind}s` as const;
  return {
    name: kind,
    add: (spec, texts, flag) =>
      editContainer(spec, (container) => ({
        ...container,
        [field]: merged(
          container[field],
          texts.map((text) => parseFileReference(flag, text)),
          targetOf,
        ),
      })),
    keys: (spec) => containerOf(spec)[field].map(fileName),
    remove: (spec, texts) =>
      editContainer(spec, (container) => ({
        ...container,
        [field]: container[field].filter(
          (one) => !texts.includes(fileName(one)) && !texts.includes(one.source),
        ),
      })),
  };
}

const fileLists: readonly ListSetting[] = [fileList('secret'), fileList('config')];

type Pairs = Readonly<Record<string, string>>;

function pairList(
  name: string,
  read: (spec: ServiceSpec) => Pairs,
  write: (spec: ServiceSpec, pairs: Pairs) => ServiceSpec,
): ListSetting {
  return {
    name,
    add: (spec, texts, flag) =>
      write(spec, {
        ...read(spec),
        ...Object.fromEntries(texts.map((text) => parseLabel(flag, text))),
      }),
    keys: (spec) => Object.keys(read(spec)),
    remove: (spec, texts) =>
      write(
        spec,
        Object.fromEntries(Object.entries(read(spec)).filter(([key]) => !texts.includes(key))),
      ),
  };
}

function checkConstraint(flag: string, text: string): string {
  if (text.trim() !== '') return text;
  throw new UsageError(`${flag} '${text}': use node.labels.zone==a`);
}

const envName = (text: string): string => splitPair(text)[0];

const envList: ListSetting = {
  name: 'env',
  add: (spec, texts, flag, env) =>
    editContainer(spec, (container) => ({
      ...container,
      env: merged(
        container.env,
        texts.map((text) => parseEnv(flag, text, env)),
        envName,
      ),
    })),
  keys: (spec) => containerOf(spec).env.map(envName),
  remove: (spec, texts) =>
    editContainer(spec, (container) => ({
      ...container,
      env: container.env.filter((text) => !texts.includes(envName(text))),
    })),
};

const mountList: ListSetting = {
  name: 'mount',
  add: (spec, texts, flag) =>
    editContainer(spec, (container) => ({
      ...container,
      mounts: merged(
        container.mounts,
        texts.map((text) => parseMount(flag, text)),
        (mount) => mount.target,
      ),
    })),
  keys: (spec) => containerOf(spec).mounts.map(({ target }) => target),
  remove: (spec, texts) =>
    editContainer(spec, (container) => ({
      ...container,
      mounts: container.mounts.filter((mount) => !texts.includes(mount.target)),
    })),
};

const listGroups: readonly SettingGroup<ListSetting>[] = [
  {
    heading: 'General',
    settings: [
      pairList(
        'label',
        (spec) => spec.labels,
        (spec, labels) => ({ ...spec, labels }),
      ),
    ],
  },
  {
    heading: 'Container',
    settings: [
      envList,
      pairList(
        'container-label',
        (spec) => containerOf(spec).labels,
        (spec, labels) => editContainer(spec, (container) => ({ ...container, labels })),
      ),
      textList(
        'group',
        (spec) => containerOf(spec).groups,
        (spec, groups) => editContainer(spec, (container) => ({ ...container, groups })),
      ),
      textList(
        'cap-add',
        (spec) => containerOf(spec).capabilityAdd,
        (spec, capabilityAdd) =>
          editContainer(spec, (container) => ({ ...container, capabilityAdd })),
      ),
      textList(
        'cap-drop',
        (spec) => containerOf(spec).capabilityDrop,
        (spec, capabilityDrop) =>
          editContainer(spec, (container) => ({ ...container, capabilityDrop })),
      ),
      pairList(
        'sysctl',
        (spec) => containerOf(spec).sysctls,
        (spec, sysctls) => editContainer(spec, (container) => ({ ...container, sysctls })),
      ),
      ...runtimeLists,
    ],
  },
  { heading: 'Health', settings: headerLists },
  { heading: 'Storage', settings: [mountList, ...fileLists] },
  { heading: 'Network', settings: [publishList, ...networkLists] },
  { heading: 'Resources', settings: [genericResourceList] },
  {
    heading: 'Placement',
    settings: [
      textList(
        'constraint',
        (spec) => spec.task?.placement?.constraints ?? [],
        (spec, constraints) => editPlacement(spec, (part) => ({ ...part, constraints })),
        checkConstraint,
      ),
      textList(
        'placement-pref',
        (spec) => spec.task?.placement?.preferences ?? [],
        (spec, preferences) => editPlacement(spec, (part) => ({ ...part, preferences })),
      ),
      pairList(
        'node-selector',
        (spec) => spec.task?.placement?.nodeSelector ?? {},
        (spec, nodeSelector) => editPlacement(spec, (part) => ({ ...part, nodeSelector })),
      ),
      ...placementLists,
      autoscaleScheduleList,
    ],
  },
];

export const lists = listGroups.flatMap(({ heading, settings }) =>
  settings.map((list) => ({ ...list, heading })),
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
