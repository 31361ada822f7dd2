import { Mount, MountKind } from '#proto';
import { UsageError } from '#lib';
import { parseBytes } from '../../scalars/bytes.ts';
import { parseBoolean, parseFields } from '../../scalars/key-value.ts';
import { parseChoice } from '../../scalars/choice.ts';
import { storageFields, storageInFile, withoutResets } from '../../volume-storage.ts';

const kinds = {
  bind: MountKind.BIND,
  volume: MountKind.VOLUME,
  tmpfs: MountKind.TMPFS,
  cluster: MountKind.CLUSTER,
  scratch: MountKind.SCRATCH,
};

const media = { disk: false, memory: true };

const isVolume = ({ kind }: Mount): boolean =>
  kind === MountKind.VOLUME || kind === MountKind.CLUSTER;

const longNames: Readonly<Record<string, string>> = {
  src: 'source',
  dst: 'target',
  destination: 'target',
  ro: 'readonly',
};

const fields = [
  ...['type', 'source', 'target', 'readonly', 'shared', 'existing', 'volume-nocopy'],
  ...['volume-subpath', 'tmpfs-size', 'tmpfs-mode', 'medium'],
  ...storageFields.map((name) => `volume-${name}`),
];

/** Unsupported docker fields, with what to do instead. */
const unsupported: Readonly<Record<string, string>> = {
  consistency: 'it has no effect on Linux; omit it',
  'bind-propagation': 'mounts are always private; omit it',
  'bind-nonrecursive': 'bind mounts are always recursive; mount the directories individually',
  'bind-recursive': 'bind mounts are always recursive, even with readonly; omit it',
  'bind-create-src': 'create the directory on the nodes first',
  'volume-driver': "create the volume first, with 'tsctl volume create'",
  'volume-opt': "create the volume first, with 'tsctl volume create --opt'",
  'volume-label': "create the volume first, with 'tsctl volume create --label'",
  'tmpfs-opt': 'use tmpfs-size and tmpfs-mode',
};

/** `./a//b/` is `a/b`. An absolute path and `..` stay, for validation to refuse. */
export const cleanSubpath = (path: string): string =>
  path.startsWith('/')
    ? path
    : path
        .split('/')
        .filter((part) => part !== '' && part !== '.')
        .join('/');

/** "type=bind,source=/data,target=/data,readonly". The default type is volume. */
export function parseMount(flag: string, text: string): Mount {
  const wrong = (why: string): UsageError => new UsageError(`${flag} '${text}': ${why}`);
  let mount = Mount.create({ kind: MountKind.VOLUME });
  const storage = new Map<string, string>();
  for (const [key, value] of parseFields(flag, text)) {
    const name = longNames[key] ?? key;
    if (name === 'readonly')
      mount = { ...mount, isReadOnly: parseBoolean(`${flag} ${key}`, value) };
    else if (name === 'shared')
      mount = { ...mount, isShared: parseBoolean(`${flag} ${key}`, value) };
    else if (name === 'existing')
      mount = { ...mount, isExisting: parseBoolean(`${flag} ${key}`, value) };
    else if (name === 'volume-nocopy')
      mount = { ...mount, isCopyDisabled: parseBoolean(`${flag} ${key}`, value) };
    else if (unsupported[name] !== undefined)
      throw wrong(`'${key}' is not supported: ${unsupported[name]}`);
    else if (value === undefined) throw wrong(`field '${key}' has no value`);
    else if (name === 'type') mount = { ...mount, kind: parseChoice(`${flag} type`, value, kinds) };
    else if (name === 'source') mount = { ...mount, source: value };
    else if (name === 'target') mount = { ...mount, target: value };
    else if (name === 'volume-subpath') mount = { ...mount, subpath: cleanSubpath(value) };
    else if (storageFields.some((one) => name === `volume-${one}`)) storage.set(name, value);
    else if (name === 'medium')
      mount = { ...mount, isInMemory: parseChoice(`${flag} medium`, value, media) };
    else if (name === 'tmpfs-size')
      mount = { ...mount, tmpfsSizeBytes: parseBytes(`${flag} tmpfs-size`, value) };
    else if (name === 'tmpfs-mode') {
      if (!/^[0-7]{1,4}$/.test(value)) throw wrong('tmpfs-mode must be octal, e.g. 1777');
      mount = { ...mount, tmpfsMode: Number.parseInt(value, 8) };
    } else throw wrong(`unknown field '${key}': use ${fields.join(', ')}`);
  }
  if (storage.size > 0) {
    if (mount.kind !== MountKind.CLUSTER) throw wrong('volume-size requires type=cluster');
    const given = storageInFile(
      (one) => storage.get(`volume-${one}`),
      (one) => `${flag} volume-${one}`,
    );
    mount = { ...mount, storage: withoutResets(given) };
  }
  if (mount.target === '') throw wrong('target is missing');
  const isNamed = mount.kind !== MountKind.VOLUME && mount.kind !== MountKind.TMPFS;
  if (isNamed && mount.source === '') throw wrong('source is missing');
  if (mount.isExisting && (!isVolume(mount) || mount.source === ''))
    throw wrong('existing requires a named volume');
  if (mount.isShared && mount.source === '')
    throw wrong('shared requires a named volume or type=bind');
  if (mount.isCopyDisabled && !isVolume(mount)) throw wrong('volume-nocopy requires type=volume');
  if (mount.kind === MountKind.TMPFS && mount.source !== '')
    throw wrong('source cannot be used with type=tmpfs');
  const hasSize = mount.kind === MountKind.TMPFS || mount.kind === MountKind.SCRATCH;
  if (!hasSize && mount.tmpfsSizeBytes + mount.tmpfsMode > 0)
    throw wrong('tmpfs-size and tmpfs-mode require type=tmpfs');
  return mount;
}
