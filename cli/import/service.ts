/** A Swarm service as a service of a Compose file. */
import type { ComposeFileReference, ComposeMount, ComposeMountBind } from '#spec/compose/index';
import type { ComposeMountVolume, ComposeService } from '#spec/compose/index';
import type { ComposeServiceNetwork } from '#spec/compose/index';
import { containerOf } from './container.ts';
import { deploymentOf } from './deploy.ts';
import type { Fields } from './fields.ts';
import { attachmentsOf } from './swarm.ts';
import { bytesOf, compact } from './values.ts';
import type { Note } from './values.ts';

export type Kind = 'networks' | 'volumes' | 'secrets' | 'configs';

export interface ServiceContext {
  readonly stack: string;
  readonly key: string;
  readonly note: Note;
  /** By ID; the ID itself for an unknown network. */
  readonly networkName: (id: string) => string;
  /** Records that the service uses an object, and returns its key in the file. */
  readonly use: (kind: Kind, name: string, mount?: Fields) => string;
}

function networksOf(spec: Fields, context: ServiceContext): ComposeService {
  const { stack, key, note } = context;
  const name = spec.text('Name');
  const all = attachmentsOf(spec).map((one) => ({
    network: context.networkName(one.text('Target')),
    // Docker's client adds the key, but a deployment does so only on the stack's own networks.
    aliases: [...new Set([...one.texts('Aliases'), ...(name === `${stack}_${key}` ? [] : [name])])],
  }));
  if (all.some(({ network }) => network === 'host'))
    return compact<ComposeService>({ network_mode: 'host' });
  const attached = all.filter(({ network }) => network !== 'bridge');
  if (attached.length < all.length) note("Docker's bridge network is left out");
  // The stack's default network would connect it to other services.
  if (attached.length === 0) attached.push({ network: `${stack}_${key}-only`, aliases: [] });
  const entries = attached.map(({ network, aliases }): [string, ComposeServiceNetwork] => [
    context.use('networks', network),
    aliases.length === 0 ? {} : { aliases },
  ]);
  return compact<ComposeService>({ networks: Object.fromEntries(entries) });
}

function mountsOf(mount: Fields, { note, use }: ServiceContext): readonly ComposeMount[] {
  const type = mount.text('Type') || 'bind';
  const source = mount.text('Source');
  const target = mount.text('Target');
  mount.skip(['Consistency']);
  if (type === 'tmpfs') {
    const options = mount.struct('TmpfsOptions');
    const tmpfs = compact<NonNullable<ComposeMount['tmpfs']>>({
      size: bytesOf(options.number('SizeBytes')),
      mode: options.number('Mode') || undefined,
    });
    return [compact<ComposeMount>({ type, target, tmpfs })];
  }
  const base = { target, read_only: mount.flag('ReadOnly') };
  if (type === 'volume' || type === 'cluster') {
    const options = mount.struct('VolumeOptions');
    const volume = compact<ComposeMountVolume>({
      nocopy: options.flag('NoCopy'),
      subpath: options.text('Subpath'),
    });
    const key = source === '' ? undefined : use('volumes', source, mount);
    return [compact<ComposeMount>({ type: 'volume', source: key, ...base, volume })];
  }
  // A deployment would read a relative path on the user's machine, and send its files to the cluster.
  if (type !== 'bind' || !source.startsWith('/')) {
    note(`the ${type} mount of '${source}' on ${target} is left out`);
    return [];
  }
  const options = mount.struct('BindOptions');
  const bind = compact<ComposeMountBind>({
    propagation: options.text('Propagation'),
    recursive: options.flag('NonRecursive') ? 'disabled' : undefined,
  });
  if (!source.endsWith('/docker.sock')) note(`${source} must exist on its nodes`);
  return [compact<ComposeMount>({ type, source, ...base, bind })];
}

function referencesOf(
  container: Fields,
  type: 'Secret' | 'Config',
  { note, use }: ServiceContext,
): readonly ComposeFileReference[] {
  return container.list(`${type}s`).flatMap((reference) => {
    const name = reference.text(`${type}Name`);
    reference.skip([`${type}ID`]);
    if (!reference.has('File')) {
      note(`${type.toLowerCase()} ${name} is not mounted as a file, and is left out`);
      return [];
    }
    const file = reference.struct('File');
    const idOf = (field: string): string => file.text(field).replace(/^0$/, '');
    const mode = file.number('Mode') ?? 0;
    return compact<ComposeFileReference>({
      source: use(type === 'Secret' ? 'secrets' : 'configs', name),
      target: file.text('Name') || name,
      uid: idOf('UID'),
      gid: idOf('GID'),
      mode: mode === 0o444 ? undefined : `0${mode.toString(8).padStart(3, '0')}`,
    });
  });
}

export function serviceOf(service: Fields, context: ServiceContext): ComposeService {
  const { stack, key, note } = context;
  const spec = service.struct('Spec');
  const task = spec.struct('TaskTemplate');
  const container = task.struct('ContainerSpec');
  const log = task.struct('LogDriver');
  if (spec.text('Name') !== `${stack}_${key}`)
    note(
      `its name becomes ${stack}_${key}, also in templates; the old one stays an alias on its networks`,
    );
  if (/^(?:updating|paused|rollback_(?:started|paused))$/.test(updateState(service)))
    note('its last update has not finished: the file has the spec that Swarm was moving to');
  if (!['', 'json-file', 'local'].includes(log.text('Name')))
    note(`log driver ${log.text('Name')} is left out: see 'tsctl log-drain create --help'`);
  task.skip(['ForceUpdate', 'Runtime']);
  return {
    ...containerOf(container, note),
    ...networksOf(spec, context),
    ...compact<ComposeService>({
      volumes: container.list('Mounts').flatMap((mount) => mountsOf(mount, context)),
      secrets: referencesOf(container, 'Secret', context),
      configs: referencesOf(container, 'Config', context),
    }),
    ...deploymentOf(service, note),
  };
}

const updateState = (service: Fields): string => service.struct('UpdateStatus').text('State');
