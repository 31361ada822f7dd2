/** The stack's volumes. Their data follows the services that use them. */
import { VolumeSpec } from '#proto';
import type { VolumeStorage } from '#proto';
import { UsageError } from '#lib';
import type { ComposeProject, ComposeVolume } from '../model.ts';
import { changeAll } from '../problem.ts';
import { withoutResets } from '../../volume-storage.ts';
import { backupsOf, hasExtension } from './backups.ts';
import { stackLabels } from './context.ts';
import type { Context } from './context.ts';
import { storageOf, withoutStorage } from './volume-sizes.ts';

/** As in `db-{{.Task.Slot}}`: each task creates its own volume. */
const isTemplate = ({ name }: ComposeVolume): boolean => name.includes('{{');

/** Files often leave all options to variables: if none is set, it is an ordinary volume. */
const optionsOf = (volume: ComposeVolume | undefined): Readonly<Record<string, string>> => {
  const { size: _, ...options } = volume?.driver_opts ?? {};
  return Object.values(options).every((value) => value === '') ? {} : options;
};

/** Template fields that are known only once the task is assigned to a node. */
const nodeNames = /\.(?:Node\.|Task\.(?:ID|Name)\b)/;

/** Whether this is a local volume on each node: a global service cannot follow a single cluster volume. */
export function isLocalVolume(project: ComposeProject, key: string): boolean {
  const volume = project.volumes?.[key];
  if (volume !== undefined && isTemplate(volume) && nodeNames.test(volume.name)) return true;
  const options = optionsOf(volume);
  return (
    Object.keys(options).length === 0 &&
    Object.values(project.services).some(
      ({ deploy, volumes = [] }) =>
        deploy?.mode?.startsWith('global') === true &&
        volumes.some(({ type, source }) => type === 'volume' && source === key),
    )
  );
}

function volumeOf(context: Context, key: string, volume: ComposeVolume): VolumeSpec {
  const { driver = 'local' } = volume;
  const options = optionsOf(volume);
  if (context.isLocal(options['device'] ?? ''))
    context.warnings.add(
      `volumes.${key}.driver_opts.device: ${options['device'] ?? ''} is looked up on the nodes, and differs between checkouts: use an absolute path that the nodes have, or remove driver_opts`,
    );
  // Never substitute different storage for what the file asks for.
  if (driver !== 'local' && driver !== 'default')
    throw new UsageError(
      `volumes.${key}.driver: '${driver}' is not supported: use local, with driver_opts for NFS`,
    );
  const storage = storageOf(key, volume);
  if (storage !== undefined && Object.keys(options).length > 0)
    throw new UsageError(
      `volumes.${key}.x-tessera: size cannot be combined with driver_opts: limit that storage where it is served`,
    );
  return VolumeSpec.create({
    name: volume.name,
    labels: stackLabels(context, volume.labels),
    driver: 'local',
    options,
    backup: backupsOf(context, key, withoutStorage(volume)),
    storage,
  });
}

/** The settings that a mount carries for a volume that its task creates. */
export function mountStorage(project: ComposeProject, key: string): VolumeStorage | undefined {
  const volume = project.volumes?.[key];
  if (volume === undefined || volume.external === true || !isTemplate(volume)) return undefined;
  return isLocalVolume(project, key) ? undefined : withoutResets(storageOf(key, volume));
}

/** Warns about settings that have no effect because the deployment does not create the volume. */
function warnOfExtension({ project, warnings }: Context, key: string, volume: ComposeVolume): void {
  const hasSize = storageOf(key, volume) !== undefined;
  if (!hasSize && !hasExtension(withoutStorage(volume))) return;
  const at = `volumes.${key}.x-tessera`;
  if (volume.external === true)
    warnings.add(
      `${at}: no effect with external volumes${hasSize ? `: use 'tsctl volume update ${volume.name}'` : ''}`,
    );
  else if (isLocalVolume(project, key))
    warnings.add(
      `${at}: no effect with ${isTemplate(volume) ? 'a node or a task in the name' : 'volumes of global services'}`,
    );
  else if (isTemplate(volume) && hasExtension(withoutStorage(volume)))
    warnings.add(`${at}: backups have no effect with a template in the name`);
}

/** Tasks create these volumes from the name alone. */
function checkTemplate({ warnings }: Context, key: string, volume: ComposeVolume): void {
  if (Object.keys(optionsOf(volume)).length > 0)
    throw new UsageError(
      `volumes.${key}.driver_opts: not supported with a template in the name: declare a volume for each replica`,
    );
  if (Object.keys(volume.labels ?? {}).length > 0)
    warnings.add(`volumes.${key}.labels: no effect with a template in the name`);
}

/** The volumes that are created before any task starts. */
export function volumesOf(context: Context): readonly VolumeSpec[] {
  changeAll(Object.entries(context.project.volumes ?? {}), ([key, volume]) =>
    warnOfExtension(context, key, volume),
  );
  return changeAll(
    Object.entries(context.project.volumes ?? {}).filter(([, { external }]) => external !== true),
    ([key, volume]) => {
      const spec = volumeOf(context, key, volume);
      if (isTemplate(volume)) checkTemplate(context, key, volume);
      return isTemplate(volume) || isLocalVolume(context.project, key) ? [] : [spec];
    },
  ).flat();
}
