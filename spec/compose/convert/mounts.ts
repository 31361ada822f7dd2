import { Mount, MountKind } from '#proto';
import type { ContainerSpec } from '#proto';
import { parseBytes } from '../../scalars/bytes.ts';
import { parseFields, parseBoolean } from '../../scalars/key-value.ts';
import { cleanSubpath } from '../../service/syntax/mount.ts';
import type { ComposeMount } from '../model.ts';
import { changeAll } from '../problem.ts';
import { borrowedMounts } from './bind-volumes.ts';
import { boundOf } from './binds.ts';
import type { Bound } from './binds.ts';
import { refused } from './context.ts';
import type { ServiceContext } from './context.ts';
import { isLocalVolume, mountStorage } from './volumes.ts';
import { stringify } from 'yaml';
import { parseYaml } from '../../yaml/yaml-value.ts';
import { allVolumeFields } from './volume-sizes.ts';
import { attribute, located } from './extension.ts';

const mountFields = ['shared', 'scratch'];

/** `x-tessera: {shared: true}` on a volume or on one mount: several tasks may write to it at once. */
function sharedIn(at: string, given: unknown, fields: readonly string[]): boolean | undefined {
  if (given === undefined || given === null) return undefined;
  return located(at, () => {
    const value = parseYaml(at, stringify(given)).fields(fields).get('shared');
    return value && parseBoolean('shared', value.text());
  });
}

/** `at`: the service attribute, for errors. */
function isSharedMount(context: ServiceContext, at: string, mount: ComposeMount): boolean {
  const { source = '' } = mount;
  const volume = context.project.volumes?.[source];
  return (
    sharedIn(`services.${context.key}.${at}.${attribute}`, mount[attribute], mountFields) ??
    sharedIn(`volumes.${source}.${attribute}`, volume?.[attribute], allVolumeFields) ??
    false
  );
}

const none: Bound = { mounts: [], configs: [] };

const subpathOf = ({ volume }: ComposeMount): string => cleanSubpath(volume?.subpath ?? '');

/** `x-tessera: {scratch: NAME}` on a tmpfs or on a volume without a source, which is what other tools then see. */
function scratchOf(context: ServiceContext, at: string, mount: ComposeMount): Mount | undefined {
  const { type, source = '', target, [attribute]: given } = mount;
  if (given === undefined || given === null) return undefined;
  const where = `services.${context.key}.${at}.${attribute}`;
  const name = located(where, () =>
    parseYaml(where, stringify(given)).fields(mountFields).get('scratch')?.text(),
  );
  if (name === undefined) return undefined;
  if (source !== '' || (type !== 'volume' && type !== 'tmpfs'))
    throw refused(context, `${at}: scratch requires type volume or tmpfs, without a source`);
  return Mount.create({
    kind: MountKind.SCRATCH,
    source: name,
    target,
    isReadOnly: mount.read_only === true,
    subpath: subpathOf(mount),
    isInMemory: type === 'tmpfs',
    tmpfsSizeBytes: Number(mount.tmpfs?.size ?? 0),
    tmpfsMode: mount.tmpfs?.mode ?? 0,
  });
}

function namedVolume(context: ServiceContext, at: string, mount: ComposeMount): Mount {
  const { source = '', target, read_only: isReadOnly = false, volume: options = {} } = mount;
  const subpath = subpathOf(mount);
  const base = { target, isReadOnly, subpath, isCopyDisabled: options.nocopy === true };
  if (source === '') {
    context.warnings.add(
      `services.${context.key}.${at}: ${target} is empty in each new task: name the volume to keep its data`,
    );
    return Mount.create({ ...base, kind: MountKind.VOLUME });
  }
  const { project } = context;
  const volume = project.volumes?.[source];
  const name = volume?.name ?? source;
  if (volume?.external === true)
    return Mount.create({ ...base, kind: MountKind.VOLUME, source: name, isExisting: true });
  const kind = isLocalVolume(project, source) ? MountKind.VOLUME : MountKind.CLUSTER;
  return Mount.create({ ...base, kind, source: name, storage: mountStorage(project, source) });
}

function tmpfs(target: string, sizeBytes: number, mode: number): Mount {
  return Mount.create({
    kind: MountKind.TMPFS,
    target,
    tmpfsSizeBytes: sizeBytes,
    tmpfsMode: mode,
  });
}

/** `at`: the service attribute, for errors. */
function mountOf(context: ServiceContext, at: string, mount: ComposeMount): Bound {
  const { type, source = '', target } = mount;
  const scratch = scratchOf(context, at, mount);
  if (scratch !== undefined) return { ...none, mounts: [scratch] };
  switch (type) {
    case 'volume':
      return { ...none, mounts: [namedVolume(context, at, mount)] };
    case 'cluster':
      return {
        ...none,
        mounts: [
          Mount.create({
            kind: MountKind.CLUSTER,
            source: context.project.volumes?.[source]?.name ?? source,
            target,
            isReadOnly: mount.read_only === true,
            subpath: subpathOf(mount),
            storage: mountStorage(context.project, source),
          }),
        ],
      };
    case 'tmpfs':
      return {
        ...none,
        mounts: [tmpfs(target, Number(mount.tmpfs?.size ?? 0), mount.tmpfs?.mode ?? 0)],
      };
    case 'bind': {
      if (context.isLocal(source)) return boundOf(context, at, mount);
      const isReadOnly = mount.read_only === true;
      return {
        ...none,
        mounts: [Mount.create({ kind: MountKind.BIND, source, target, isReadOnly })],
      };
    }
    case 'image':
    case 'npipe':
      throw refused(context, `${at}: type ${type} is not supported`);
  }
}

function withSharing(context: ServiceContext, at: string, mount: ComposeMount): Bound {
  const bound = mountOf(context, at, mount);
  if (!isSharedMount(context, at, mount)) return bound;
  return { ...bound, mounts: (bound.mounts ?? []).map((one) => ({ ...one, isShared: true })) };
}

/** "/run", "/run:size=64m,mode=1777". */
function shortTmpfs({ key, warnings }: ServiceContext, text: string, index: number): Mount {
  const at = `services.${key}.tmpfs[${index}]`;
  const [target = '', options = ''] = text.split(':', 2);
  const fields = new Map(options === '' ? [] : parseFields('tmpfs', options));
  const size = fields.get('size');
  const mode = fields.get('mode');
  const ignored = [...fields.keys()].filter((name) => name === 'uid' || name === 'gid');
  for (const name of ignored) warnings.add(`${at}: ${name} of ${target} has no effect`);
  return tmpfs(
    target,
    size === undefined ? 0 : parseBytes(at, size),
    mode === undefined ? 0 : Number.parseInt(mode, 8),
  );
}

/** Mounts, and the configs and secrets that local files become. */
export function mountsOf(
  context: ServiceContext,
): Pick<ContainerSpec, 'mounts' | 'configs' | 'secrets'> {
  const { project, service } = context;
  const { volumes = [], volumes_from: lenders = [], tmpfs: short = [], shm_size: shm } = service;
  const unknown = lenders.find((text) => project.services[text.split(':')[0] ?? ''] === undefined);
  if (unknown !== undefined)
    throw refused(context, `volumes_from: '${unknown}' is not a service in this file`);
  const sharedMemory = shm === undefined ? [] : [tmpfs('/dev/shm', Number(shm), 0o1777)];
  const bound: Bound[] = [
    ...changeAll(volumes, (mount, at) => withSharing(context, `volumes[${at}]`, mount)),
    ...borrowedMounts(project, service).map((mount) => withSharing(context, 'volumes_from', mount)),
    { mounts: [...short.map((text, at) => shortTmpfs(context, text, at)), ...sharedMemory] },
  ];
  const targetsOf = ({ mounts = [], configs = [] }: Bound): readonly string[] =>
    [...mounts, ...configs].map(({ target }) => target);
  for (const inner of bound.flatMap((one) => one.inner ?? []))
    if (!bound.flatMap(targetsOf).includes(targetsOf(inner)[0] ?? '')) bound.push(inner);
  const secrets = bound.flatMap((one) => one.secrets ?? []);
  return {
    mounts: bound.flatMap((one) => one.mounts ?? []),
    configs: bound.flatMap((one) => one.configs ?? []),
    secrets: [...new Map(secrets.map((one) => [one.target, one])).values()],
  };
}
