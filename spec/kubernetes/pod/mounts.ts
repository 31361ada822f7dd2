/** A container's `volumeMounts`. */
import { FileReference, Mount, MountKind } from '#proto';
import type { ContainerSpec } from '#proto';
import { normalize } from '../../paths.ts';
import type { Field } from '../read/field.ts';
import type { DataKind } from '../storage/data.ts';
import type { Environment } from './environment.ts';
import { asTemplate } from './scope.ts';
import type { PodScope } from './scope.ts';
import { innerPath } from './volumes.ts';
import type { PodVolume, VolumeFile } from './volumes.ts';

const targetOf = (field: Field): string => normalize(`/${field.get('mountPath').required()}`);
const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

/** The containers of a pod share this directory. No volume of a pod has a dot in its name. */
const sharedMemory = Mount.create({
  kind: MountKind.SCRATCH,
  source: 'dev.shm',
  target: '/dev/shm',
  isInMemory: true,
  tmpfsSizeBytes: 64 << 20,
});

const hasSeveralContainers = (pod: Field): boolean =>
  pod.get('containers').items().length + pod.get('initContainers').items().length > 1;

/** A template. */
function subpathOf(field: Field, environment: Environment): string {
  const [plain, expression] = [field.get('subPath'), field.get('subPathExpr')];
  if (expression.isEmpty) return innerPath(plain, asTemplate(plain.text() ?? ''));
  if (!plain.isEmpty) throw expression.problem('cannot be used with subPath: remove one of them');
  return innerPath(expression, environment.pathTemplate(expression));
}

function placed(mount: Mount, target: string, subpath: string, isReadOnly: boolean): Mount {
  return {
    ...mount,
    target: asTemplate(target),
    subpath: [mount.subpath, subpath].filter(Boolean).join('/'),
    isReadOnly: isReadOnly || mount.isReadOnly,
  };
}

export function mountsOf(
  { pod }: PodScope,
  container: Field,
  volumes: ReadonlyMap<string, PodVolume>,
  environment: Environment,
): Pick<ContainerSpec, 'mounts' | 'secrets' | 'configs'> {
  const fields = container.get('volumeMounts').items();
  const targets = fields.map(targetOf);
  const mounts: Mount[] = [];
  /** By absolute path. Of several with the same path, the last one counts. */
  const files = new Map<string, VolumeFile>();
  for (const [at, field] of fields.entries()) {
    const volume = volumes.get(field.get('name').required());
    if (volume === undefined)
      throw field.get('name').problem('the pod has no volume with this name');
    const target = targetOf(field);
    if (targets.indexOf(target) !== at) throw field.get('mountPath').problem('is mounted twice');
    const subpath = subpathOf(field, environment);
    const isReadOnly = field.get('readOnly').boolean() === true;
    if (volume.kind === 'mount') mounts.push(placed(volume.mount, target, subpath, isReadOnly));
    if (volume.kind !== 'files') continue;
    if (subpath.includes('{{'))
      throw field
        .get('subPathExpr')
        .problem('cannot choose a file for each pod: mount the whole volume');
    const deeper = targets.filter((other) => other !== target && isWithin(other, target));
    for (const file of volume.files) {
      if (subpath !== '' && !isWithin(file.path, subpath)) continue;
      const path = normalize(`${target}/${file.path.slice(subpath.length)}`);
      if (!deeper.some((other) => isWithin(path, other))) files.set(path, file);
    }
    // The files must hide what the image has in this directory.
    const folder = { kind: MountKind.TMPFS, tmpfsMode: 0o755, isReadOnly: true };
    if (!files.has(target)) mounts.push(Mount.create({ ...folder, target: asTemplate(target) }));
  }
  if (hasSeveralContainers(pod) && !targets.includes(sharedMemory.target))
    mounts.push(sharedMemory);
  const gid = pod.get('securityContext', 'fsGroup').integer();
  const references = (kind: DataKind): readonly FileReference[] =>
    [...files]
      .filter(([, { entry }]) => entry.kind === kind)
      .map(([target, { entry, mode }]) =>
        FileReference.create({
          source: entry.source,
          target,
          gid: gid ?? 0,
          mode: gid === undefined ? mode : mode | 0o440,
        }),
      );
  return { mounts, secrets: references('secret'), configs: references('config') };
}
