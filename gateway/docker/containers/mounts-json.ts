/** The mounts of a container, each in the field of Docker in which its client has asked for it. Pure. */
import { MountKind } from '#proto';
import type { Mount } from '#proto';
import { volumeForm } from '#spec/scalars/volumes';
import { mountKinds, nameIn } from '../specs/names.ts';
import type { DockerMount } from '../specs/schema.ts';
import { mountJson } from '../specs/to-docker.ts';
import type { CreateBody } from './create-schema.ts';

const shmPath = '/dev/shm';
const shmBytesDefault = 64 << 20;

type Spelling = { readonly mount: Mount } & (
  | { readonly field: 'Binds'; readonly line: string; readonly options: string }
  | { readonly field: 'Tmpfs'; readonly options: string }
  | { readonly field: 'Mounts'; readonly given: DockerMount }
  | { readonly field: 'ShmSize' | 'Volumes' }
);

const isVolume = ({ kind }: Mount): boolean =>
  kind === MountKind.VOLUME || kind === MountKind.CLUSTER;

const typeOf = (mount: Mount): string | undefined =>
  isVolume(mount) ? 'volume' : nameIn(mountKinds, mount.kind);

function spellingOf(mount: Mount, { HostConfig: host = {}, Volumes = {} }: CreateBody): Spelling {
  const isAt = (path: unknown): boolean =>
    typeof path === 'string' && path.replace(/\/+$/, '') === mount.target.replace(/\/+$/, '');
  const isFrom = (source: string | undefined): boolean =>
    source ? source === mount.source : mount.kind !== MountKind.BIND;
  for (const line of host.Binds ?? []) {
    const form = volumeForm(line);
    if (isAt(form?.target) && isFrom(form?.source) && form?.readOnly === mount.isReadOnly)
      return { mount, field: 'Binds', line, options: form.options.join() };
  }
  const given = (host.Mounts as (DockerMount | null)[] | undefined)?.find(
    (one) =>
      isAt(one?.Target) &&
      isFrom(one?.Source) &&
      one?.Type === typeOf(mount) &&
      (one?.ReadOnly ?? false) === mount.isReadOnly,
  );
  if (given) return { mount, field: 'Mounts', given };
  if (mount.kind === MountKind.TMPFS) {
    const [, options] = Object.entries(host.Tmpfs ?? {}).find(([path]) => isAt(path)) ?? [];
    if (options !== undefined) return { mount, field: 'Tmpfs', options };
    if (isAt(shmPath) && host.ShmSize) return { mount, field: 'ShmSize' };
  }
  if (isVolume(mount) && Object.keys(Volumes).some(isAt)) return { mount, field: 'Volumes' };
  return { mount, field: 'Mounts', given: mountJson(mount) };
}

const inOrderOf = <T>(order: readonly unknown[] = [], items: readonly T[]): T[] | undefined =>
  items.length === 0 ? undefined : items.toSorted((a, b) => order.indexOf(a) - order.indexOf(b));

/** The fields of `HostConfig`. */
export function mountFields(mounts: readonly Mount[], given: CreateBody) {
  const all = mounts.map((mount) => spellingOf(mount, given));
  const binds = all.flatMap((one) => (one.field === 'Binds' ? one.line : []));
  const others = all.flatMap((one) => (one.field === 'Mounts' ? one.given : []));
  const tmpfs = all.flatMap((one) =>
    one.field === 'Tmpfs' ? [[one.mount.target, one.options] as const] : [],
  );
  const { Binds, Mounts } = given.HostConfig ?? {};
  return {
    Binds: inOrderOf(Binds, binds) ?? null,
    Mounts: inOrderOf(Mounts, others),
    Tmpfs: tmpfs.length === 0 ? undefined : Object.fromEntries(tmpfs),
    ShmSize: all.find(({ field }) => field === 'ShmSize')?.mount.tmpfsSizeBytes ?? shmBytesDefault,
  };
}

/** The container's own `Mounts`. The data of a volume is not on the client's node in general, so it has no path. */
export const mountPoints = (mounts: readonly Mount[], given: CreateBody): readonly object[] =>
  mounts.flatMap((mount) => {
    const spelling = spellingOf(mount, given);
    if (spelling.field === 'Tmpfs' || spelling.field === 'ShmSize') return [];
    const { kind, source, target, isReadOnly } = mount;
    const mode = spelling.field === 'Binds' ? spelling.options : '';
    return {
      Type: typeOf(mount),
      ...(isVolume(mount) ? { Name: source, Source: '', Driver: 'local' } : { Source: source }),
      Destination: target,
      Mode: mode || (isVolume(mount) && spelling.field !== 'Volumes' ? 'z' : ''),
      RW: !isReadOnly,
      Propagation: kind === MountKind.BIND ? 'rprivate' : '',
    };
  });
