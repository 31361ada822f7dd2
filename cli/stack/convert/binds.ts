/**
 * Bind mounts of local files and folders. The nodes do not have them, so files become configs, and folders that do not
 * exist yet become volumes.
 */
import { createHash } from 'node:crypto';
import { ConfigSpec, FileReference, Mount, MountKind, VolumeSpec } from '#proto';
import type { ComposeMount } from '../../compose/model.ts';
import type { LocalFile } from '../local-file.ts';
import { configWith } from './config.ts';
import { objectName, refused, stackLabels } from './context.ts';
import type { ServiceContext } from './context.ts';

/** What a bind adds to its container. */
export interface Bound {
  readonly mounts: readonly Mount[];
  readonly configs: readonly FileReference[];
}

const nameLengthMax = 64;
const digestLength = 8;

/** A name derived from the path, so that the next deployment finds the same object. */
function nameFor(context: ServiceContext, path: string): string {
  const digest = createHash('sha256').update(path).digest('hex').slice(0, digestLength);
  const stem = path
    .split('/')
    .slice(-2)
    .join('-')
    .replaceAll(/[^a-zA-Z0-9_.-]/g, '-')
    .replace(/^[^a-zA-Z0-9]+/, '');
  const start = objectName(context, stem).slice(0, nameLengthMax - digestLength - 1);
  return `${start}-${digest}`;
}

function configFor(
  context: ServiceContext,
  path: string,
  target: string,
  file: LocalFile & { readonly kind: 'file' },
): FileReference {
  const name = nameFor(context, path);
  const spec = ConfigSpec.create({ name, labels: stackLabels(context) });
  context.configs.set(name, configWith(spec, file.data));
  return FileReference.create({ source: name, target, mode: file.isExecutable ? 0o555 : 0o444 });
}

function volumeFor(context: ServiceContext, path: string, mount: ComposeMount): Mount {
  const name = nameFor(context, path);
  const isShared = context.service.deploy?.mode?.startsWith('global') === true;
  if (!isShared)
    context.volumes.set(
      name,
      VolumeSpec.create({ name, labels: stackLabels(context), driver: 'local' }),
    );
  return Mount.create({
    kind: isShared ? MountKind.VOLUME : MountKind.CLUSTER,
    source: name,
    target: mount.target,
    isReadOnly: mount.read_only === true,
  });
}

/** `at`: the service attribute, for errors. */
export function boundOf(context: ServiceContext, at: string, mount: ComposeMount): Bound {
  const { source: path = '', target } = mount;
  const file = context.files.get(path) ?? { kind: 'missing' };
  const no = (why: string): Error =>
    refused(context, `${at}: ${path} is on this machine, not on the nodes: ${why}`);
  switch (file.kind) {
    case 'file':
      return { mounts: [], configs: [configFor(context, path, target, file)] };
    case 'missing':
      return { mounts: [volumeFor(context, path, mount)], configs: [] };
    case 'unusable':
      throw no(`${file.why}: add it to the image, or use a volume`);
    case 'folder': {
      if (file.files?.size === 0) return { mounts: [volumeFor(context, path, mount)], configs: [] };
      if (file.files === undefined)
        throw no('it is too large for configs: add it to the image, or use a volume');
      // Files that the container changes would be lost.
      if (mount.read_only !== true)
        throw no("add ':ro' if the container only reads it, or use a volume");
      // Hides the image's contents at that path, as a bind mount would.
      const cover = Mount.create({ kind: MountKind.TMPFS, target });
      const configs = [...file.files].flatMap(([name, one]) =>
        one.kind === 'file'
          ? [configFor(context, `${path}/${name}`, `${target}/${name}`, one)]
          : [],
      );
      return { mounts: [cover], configs };
    }
  }
}
