/** A pod's volumes. Each is a mount that lacks its target, or a set of files. */
import { Mount, MountKind } from '#proto';
import { basename, dirname, normalize } from '../../paths.ts';
import { quantityOf } from '../quantity.ts';
import type { Field } from '../read/field.ts';
import { hostPathOf } from '../storage/claims.ts';
import type { Claim } from '../storage/claims.ts';
import { filesystemOf } from '../storage/classes.ts';
import type { DataKind, Entry } from '../storage/data.ts';
import { factOf } from './downward.ts';
import { asTemplate } from './scope.ts';
import type { PodScope } from './scope.ts';

export interface VolumeFile {
  readonly entry: Entry;
  /** Relative to the volume. */
  readonly path: string;
  readonly mode: number;
}

export type PodVolume =
  | { readonly kind: 'mount'; readonly mount: Mount }
  | { readonly kind: 'files'; readonly files: readonly VolumeFile[] }
  /** What Kubernetes adds to a running pod for the calls to its API. */
  | { readonly kind: 'token' };

const modeOf = (field: Field): number | undefined => field.integer(0, 0o777);

/** Without `.` and repeated slashes; empty for the volume itself. */
export function innerPath(field: Field, path: string): string {
  if (path.startsWith('/') || path.split('/').includes('..'))
    throw field.problem("expected a relative path without '..'");
  return normalize(`/${path}`).slice(1);
}

function fileOf(item: Field, entry: Entry | undefined, mode: number): readonly VolumeFile[] {
  const path = innerPath(item.get('path'), item.get('path').required());
  const own = modeOf(item.get('mode')) ?? mode;
  return entry === undefined ? [] : [{ entry, path, mode: own }];
}

function dataFiles(
  { data }: PodScope,
  kind: DataKind,
  source: Field,
  mode: number,
  nameKey?: string,
): readonly VolumeFile[] {
  const found = data.find(kind, source, nameKey);
  const items = source.get('items').items();
  if (items.length === 0) return found.all().map((entry) => ({ entry, path: entry.key, mode }));
  return items.flatMap((item) => fileOf(item, found.get(item.get('key')), mode));
}

function factFiles(
  scope: PodScope,
  name: string,
  source: Field,
  mode: number,
): readonly VolumeFile[] {
  return source
    .get('items')
    .items()
    .flatMap((item) => {
      const fact = factOf(scope, item);
      const key = `${name}/${item.get('path').required()}`;
      const template = fact?.kind === 'text' ? asTemplate(fact.text) : fact?.text;
      const entry =
        template === undefined ? undefined : scope.data.addTemplate(scope.object, key, template);
      return fileOf(item, entry, mode);
    });
}

function projectedFiles(
  scope: PodScope,
  name: string,
  volume: Field,
  mode: number,
): readonly VolumeFile[] {
  return volume
    .get('sources')
    .items()
    .flatMap((source) => {
      const [secret, config] = [source.get('secret'), source.get('configMap')];
      if (secret.isSet) return dataFiles(scope, 'secret', secret, mode);
      if (config.isSet) return dataFiles(scope, 'config', config, mode);
      return factFiles(scope, name, source.get('downwardAPI'), mode);
    });
}

const mountOf = (mount: Partial<Mount>): PodVolume => ({
  kind: 'mount',
  mount: Mount.create(mount),
});

function claimed({ object }: PodScope, field: Field, claim: Claim, isReadOnly = false): PodVolume {
  if (object.kind === 'DaemonSet' && claim.isOnOneNode)
    throw field.problem(
      'a claim has its data on one node, so a DaemonSet cannot use it: use hostPath or nfs, or the class tessera-shared',
    );
  const { source, isShared, storage } = claim;
  return mountOf({
    kind: MountKind.CLUSTER,
    source,
    isShared,
    isReadOnly,
    isCopyDisabled: true,
    isOpenToAll: true,
    storage,
  });
}

function scratchOf(name: string, emptyDir: Field): PodVolume {
  const isInMemory = emptyDir.get('medium').choice(['Memory']) !== undefined;
  const tmpfsSizeBytes = isInMemory ? (quantityOf(emptyDir.get('sizeLimit')) ?? 0) : 0;
  return mountOf({ kind: MountKind.SCRATCH, source: name, isInMemory, tmpfsSizeBytes });
}

function bindOf(hostPath: Field): PodVolume {
  const kind = MountKind.BIND;
  if (hostPath.get('type').text() !== 'DirectoryOrCreate')
    return mountOf({ kind, source: asTemplate(hostPathOf(hostPath)) });
  // The node creates a missing subpath, but no source.
  const path = asTemplate(normalize(hostPath.get('path').required()));
  return mountOf({ kind, source: dirname(path), subpath: basename(path) });
}

function volumeOf(scope: PodScope, name: string, volume: Field): PodVolume {
  const [[type, source] = ['emptyDir', volume.get('emptyDir')], other] = volume
    .entries()
    .filter(([key, field]) => key !== 'name' && field.isSet);
  if (other !== undefined)
    throw other[1].problem(`cannot be used with ${type}: remove one of them`);
  const files = (read: (mode: number) => readonly VolumeFile[]): PodVolume => ({
    kind: 'files',
    files: read(modeOf(source.get('defaultMode')) ?? 0o644),
  });
  switch (type) {
    case 'emptyDir':
      return scratchOf(name, source);
    case 'ephemeral': {
      const spec = source.get('volumeClaimTemplate', 'spec').as('claim');
      spec.get('accessModes').ignore();
      if (filesystemOf(spec) !== undefined)
        spec.note('an ephemeral volume is a folder without a size');
      return mountOf({ kind: MountKind.SCRATCH, source: name });
    }
    case 'hostPath':
      return bindOf(source);
    case 'persistentVolumeClaim': {
      const claim = scope.claims.find(source.get('claimName'));
      return claimed(scope, source, claim, source.get('readOnly').boolean());
    }
    case 'nfs':
      return claimed(
        scope,
        source,
        scope.claims.addNfs(scope.object, source),
        source.get('readOnly').boolean(),
      );
    case 'configMap':
      return files((mode) => dataFiles(scope, 'config', source, mode));
    case 'secret':
      return files((mode) => dataFiles(scope, 'secret', source, mode, 'secretName'));
    case 'downwardAPI':
      return files((mode) => factFiles(scope, name, source, mode));
    case 'projected':
      if (!/^kube-api-access-\w{5}$/.test(name))
        return files((mode) => projectedFiles(scope, name, source, mode));
      source.ignore();
      return { kind: 'token' };
    default:
      throw source.problem(
        'is not supported: use a claim, emptyDir, configMap, secret, projected, downwardAPI, hostPath or nfs',
      );
  }
}

/** By name; only those that one of `containers` mounts. */
export function volumesOf(
  scope: PodScope,
  containers: readonly Field[],
): ReadonlyMap<string, PodVolume> {
  const mounts = containers.flatMap((container) => container.get('volumeMounts').items());
  const mounted = new Set(mounts.map((mount) => mount.get('name').required()));
  const volumes = new Map<string, PodVolume>();
  for (const volume of scope.pod.get('volumes').items()) {
    const name = volume.get('name').required();
    if (volumes.has(name)) throw volume.get('name').problem('another volume has this name');
    if (!mounted.has(name) || scope.ownClaims.has(name)) volume.ignore();
    else volumes.set(name, volumeOf(scope, name, volume));
  }
  for (const [name, claim] of scope.ownClaims) volumes.set(name, claimed(scope, scope.pod, claim));
  return volumes;
}
