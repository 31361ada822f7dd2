/** A Swarm service as a service of a Compose file. */
import { portOf } from '#gateway/docker/specs/index';
import type { DockerContainer, DockerMount, DockerSpec } from '#gateway/docker/specs/index';
import { ContainerSpec, MountKind, TaskSpec } from '#proto';
import type { FileReference, Mount } from '#proto';
import type { ComposeFileReference, ComposeMount, ComposeMountBind } from '#spec/compose/index';
import type { ComposeMountVolume, ComposeService } from '#spec/compose/index';
import type { ComposeServiceNetwork } from '#spec/compose/index';
import { containerOf } from './container.ts';
import { deploymentOf } from './deploy.ts';
import { supportedSpec } from './lenient.ts';
import { attachmentsOf } from './swarm.ts';
import type { SwarmService } from './swarm.ts';
import { bytesOf, compact, labelsOf } from './values.ts';
import type { Note } from './values.ts';

export type Kind = 'networks' | 'volumes' | 'secrets' | 'configs';

export interface ServiceContext {
  readonly stack: string;
  readonly key: string;
  readonly note: Note;
  /** By ID; the ID itself for an unknown network. */
  readonly networkName: (id: string) => string;
  /** Records that the service uses an object, and returns its key in the file. */
  readonly use: (kind: Kind, name: string, mount?: DockerMount) => string;
}

function networksOf(name: string, task: TaskSpec, context: ServiceContext): ComposeService {
  const { stack, key, note } = context;
  const all = task.networks.map((one) => ({
    network: context.networkName(one.network),
    // Docker's client adds the key, but a deployment does so only on the stack's own networks.
    aliases: [...new Set([...one.aliases, ...(name === `${stack}_${key}` ? [] : [name])])],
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

/** `given` has what a Compose file can say and a service's spec cannot. */
function mountOf(mount: Mount, given: DockerMount, { note, use }: ServiceContext): ComposeMount {
  const { kind, source, target } = mount;
  const base = { target, read_only: mount.isReadOnly };
  if (kind === MountKind.TMPFS) {
    const options = { size: bytesOf(mount.tmpfsSizeBytes), mode: mount.tmpfsMode || undefined };
    const tmpfs = compact<NonNullable<ComposeMount['tmpfs']>>(options);
    return compact<ComposeMount>({ type: 'tmpfs', ...base, tmpfs });
  }
  if (kind !== MountKind.BIND) {
    if (source === '' && Object.keys(labelsOf(given.VolumeOptions?.Labels)).length > 0)
      note(`the labels of the volume on ${target} are left out`);
    const key = source === '' ? undefined : use('volumes', source, given);
    const options = { nocopy: mount.isCopyDisabled, subpath: mount.subpath };
    const volume = compact<ComposeMountVolume>(options);
    return compact<ComposeMount>({ type: 'volume', source: key, ...base, volume });
  }
  const bind = compact<ComposeMountBind>({
    propagation: given.BindOptions?.Propagation,
    recursive: given.BindOptions?.NonRecursive ? 'disabled' : undefined,
  });
  if (!source.endsWith('/docker.sock')) note(`${source} must exist on its nodes`);
  return compact<ComposeMount>({ type: 'bind', source, ...base, bind });
}

function isKept({ Type, Source = '', Target }: DockerMount, note: Note): boolean {
  const type = Type || 'bind';
  // A deployment would read a relative path on the user's machine, and send its files to the cluster.
  if (type === 'bind' ? Source.startsWith('/') : /^(?:volume|cluster|tmpfs)$/.test(type))
    return true;
  note(`the ${type} mount of '${Source}' on ${Target} is left out`);
  return false;
}

const referenceOf = (source: string, { name, target, uid, gid, mode = 0 }: FileReference) =>
  compact<ComposeFileReference>({
    source,
    target: target || name,
    uid: String(uid || ''),
    gid: String(gid || ''),
    mode: mode === 0o444 ? undefined : `0${mode.toString(8).padStart(3, '0')}`,
  });

/** Without what gets a note of its own, and what goes into the file although Docker's API would refuse it. */
function readable(spec: DockerSpec, container: DockerContainer, note: Note): DockerSpec {
  const { LogDriver: log = {}, ...task } = spec.TaskTemplate ?? {};
  if (!['', 'json-file', 'local'].includes(log.Name ?? ''))
    note(`log driver ${log.Name} is left out: see 'tsctl log-drain create --help'`);
  if (Object.keys(log.Options ?? {}).length > 0)
    note('Spec.TaskTemplate.LogDriver.Options is left out');
  const { Mounts = [], Configs = [], Healthcheck } = container;
  for (const { File, ConfigName } of Configs)
    if (!File) note(`config ${ConfigName} is not mounted as a file, and is left out`);
  const kept = {
    ...container,
    Healthcheck: { ...Healthcheck, Test: [] },
    Configs: Configs.filter(({ File }) => File),
    Mounts: Mounts.map((mount) => ({
      ...mount,
      BindOptions: { ...mount.BindOptions, Propagation: '', NonRecursive: false },
      VolumeOptions: { ...mount.VolumeOptions, ...(mount.Source ? { DriverConfig: {} } : {}) },
    })),
  };
  const Networks = attachmentsOf(spec);
  return { ...spec, Networks: [], TaskTemplate: { ...task, ContainerSpec: kept, Networks } };
}

export function serviceOf(service: SwarmService, context: ServiceContext): ComposeService {
  const { stack, key, note, use } = context;
  const { Spec = {}, Endpoint, UpdateStatus } = service;
  const given = Spec.TaskTemplate?.ContainerSpec ?? {};
  const Mounts = (given.Mounts ?? []).filter((mount) => isKept(mount, note));
  const spec = supportedSpec(readable(Spec, { ...given, Mounts }, note), note);
  const task = spec.task ?? TaskSpec.create();
  const [{ mounts, secrets, configs } = ContainerSpec.create()] = task.containers;
  for (const path of service.unknown) note(`${path} is left out`);
  if (spec.name !== `${stack}_${key}`)
    note(
      `its name becomes ${stack}_${key}, also in templates; the old one stays an alias on its networks`,
    );
  if (/^(?:updating|paused|rollback_(?:started|paused))$/.test(UpdateStatus?.State ?? ''))
    note('its last update has not finished: the file has the spec that Swarm was moving to');
  return {
    ...containerOf(task, given, note),
    ...networksOf(spec.name, task, context),
    ...compact<ComposeService>({
      volumes: mounts.map((mount, at) => mountOf(mount, Mounts[at] ?? {}, context)),
      secrets: secrets.map((one) => referenceOf(use('secrets', one.name), one)),
      configs: configs.map((one) => referenceOf(use('configs', one.name), one)),
    }),
    ...deploymentOf(spec, (Endpoint?.Ports ?? []).map(portOf), note),
  };
}
