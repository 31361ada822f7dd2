/** Docker's ContainerSpec as Tessera's. Pure. */
import { ContainerSpec, FileReference, HealthCheck, HealthCommand, Mount } from '#proto';
import { SecurityOptions, Ulimit } from '#proto';
import { cleanSubpath } from '#spec/service/syntax/mount';
import { isZero } from '../http/schema.ts';
import { mountKinds, msOf } from './names.ts';
import { RefusedField, invalidField, refuse, unsupportedField } from './refuse.ts';
import { plainFromDocker } from './plain.ts';
import type { DockerContainer, DockerFile, DockerMount } from './schema.ts';

const at = 'TaskTemplate.ContainerSpec';

export const unlessZero = <T>(value: T): T | undefined => (isZero(value) ? undefined : value);

function refuseMountOptions(mount: DockerMount): void {
  const { BindOptions: bind = {}, VolumeOptions: volume = {}, TmpfsOptions: tmpfs = {} } = mount;
  const { Name: driver = '', Options: options } = volume.DriverConfig ?? {};
  const { Propagation: propagation = '' } = bind;
  const recursive = 'bind mounts are always recursive; mount the directories individually';
  const refusals: readonly (readonly [string, unknown, string])[] = [
    ['BindOptions.Propagation', !['', 'rprivate'].includes(propagation), 'use rprivate'],
    ['BindOptions.NonRecursive', bind.NonRecursive, recursive],
    ['BindOptions.ReadOnlyNonRecursive', bind.ReadOnlyNonRecursive, recursive],
    [
      'BindOptions.ReadOnlyForceRecursive',
      bind.ReadOnlyForceRecursive,
      'use ReadOnly, which is recursive where the node supports that',
    ],
    ['BindOptions.CreateMountpoint', bind.CreateMountpoint, 'create the directory on the nodes'],
    [
      'VolumeOptions.DriverConfig.Name',
      !['', 'local'].includes(driver),
      'use the driver local, or mount the storage on the nodes and bind it',
    ],
    [
      'VolumeOptions.DriverConfig.Options',
      !/^[^{]+$/.test(mount.Source ?? '') && options,
      'give the volume a name without a template',
    ],
    ['TmpfsOptions.Options', tmpfs.Options, 'use SizeBytes and Mode'],
    ['ImageOptions', mount.ImageOptions, 'copy the files into the image of the service'],
  ];
  for (const [field, value, instead] of refusals) refuse(`${at}.Mounts.${field}`, value, instead);
}

function mountOf(mount: DockerMount): Mount {
  const type = (mount.Type || 'bind').toLowerCase();
  if (!Object.hasOwn(mountKinds, type))
    throw unsupportedField(`this ${at}.Mounts.Type`, 'use bind, volume, tmpfs or cluster');
  refuseMountOptions(mount);
  const optionsOfTypes = [
    ['BindOptions', ['bind']],
    ['VolumeOptions', ['volume', 'cluster', 'scratch']],
    ['TmpfsOptions', ['tmpfs', 'scratch']],
  ] as const;
  for (const [field, types] of optionsOfTypes)
    if (!isZero(mount[field]) && !types.some((one) => one === type))
      throw new RefusedField(
        `${at}.Mounts.${field}`,
        `${at}.Mounts.${field} cannot be used with the type ${type}: leave it out`,
      );
  return Mount.create({
    kind: mountKinds[type as keyof typeof mountKinds],
    source: mount.Source ?? '',
    target: mount.Target ?? '',
    isReadOnly: mount.ReadOnly ?? false,
    isCopyDisabled: mount.VolumeOptions?.NoCopy ?? false,
    subpath: cleanSubpath(mount.VolumeOptions?.Subpath ?? ''),
    isInMemory: type === 'scratch' && Boolean(mount.TmpfsOptions?.SizeBytes),
    tmpfsSizeBytes: mount.TmpfsOptions?.SizeBytes ?? 0,
    tmpfsMode: mount.TmpfsOptions?.Mode ?? 0,
  });
}

function fileOf(field: string, file: DockerFile | undefined, id = '', name = ''): FileReference {
  if (file === undefined)
    throw unsupportedField(
      `${at}.${field} without File`,
      'add File with the name in the container',
    );
  // Docker has no secrets in variables. Its clients always send an owner and a mode.
  if (file.Name?.startsWith('env:') === true)
    return FileReference.create({ source: id || name, name, env: file.Name.slice('env:'.length) });
  const owner = (key: 'UID' | 'GID'): number => {
    if (/^\d{0,10}$/.test(file[key] ?? '')) return Number(file[key] ?? '');
    throw invalidField(`${at}.${field}.File.${key}`, 'expected a number');
  };
  return FileReference.create({
    source: id || name,
    name,
    target: file.Name ?? '',
    uid: owner('UID'),
    gid: owner('GID'),
    mode: file.Mode,
  });
}

function testOf([kind, ...args]: readonly string[]): HealthCheck['test'] {
  if (kind === undefined) return undefined;
  if (kind === 'NONE' && args.length === 0) return { kind: 'isDisabled', isDisabled: true };
  if (kind === 'CMD' || (kind === 'CMD-SHELL' && args.length === 1))
    return { kind: 'command', command: HealthCommand.create({ args, isShell: kind !== 'CMD' }) };
  throw invalidField(
    `${at}.Healthcheck.Test`,
    'use ["CMD", PROGRAM, ARG...], ["CMD-SHELL", LINE] or ["NONE"]',
  );
}

function healthOf(check: DockerContainer['Healthcheck'] = {}): HealthCheck | undefined {
  // 0 is inherited from the image.
  const ms = (nanoseconds = 0): number | undefined => msOf(nanoseconds) || undefined;
  return unlessZero(
    HealthCheck.create({
      test: testOf(check.Test ?? []),
      intervalMs: ms(check.Interval),
      timeoutMs: ms(check.Timeout),
      startPeriodMs: ms(check.StartPeriod),
      startIntervalMs: ms(check.StartInterval),
      retries: check.Retries || undefined,
    }),
  );
}

function securityOf(given: DockerContainer['Privileges'] = {}): SecurityOptions | undefined {
  const { CredentialSpec, SELinuxContext, Seccomp = {}, AppArmor = {} } = given;
  const field = `${at}.Privileges`;
  refuse(`${field}.CredentialSpec`, CredentialSpec, 'it is for Windows containers; use a secret');
  refuse(
    `${field}.SELinuxContext`,
    { ...SELinuxContext, Disable: false },
    'containers get no SELinux labels; leave it out',
  );
  refuse(
    `${field}.Seccomp.Profile`,
    Seccomp.Mode === 'custom' || Seccomp.Profile,
    'use the mode default or unconfined',
    `${field}.Seccomp`,
  );
  return unlessZero(
    SecurityOptions.create({
      noNewPrivileges: given.NoNewPrivileges ?? false,
      isSeccompUnconfined: Seccomp.Mode === 'unconfined',
      apparmorProfile: AppArmor.Mode === 'disabled' ? 'unconfined' : '',
    }),
  );
}

/** Docker also takes a name without `SIG`. */
export const signalName = (given = ''): string =>
  given.toUpperCase().replace(/^(?!SIG)(?=[A-Z])/, 'SIG');

/** Without the host name, the hosts and the DNS settings, which belong to the task. */
export function containerFromDocker(given: DockerContainer): ContainerSpec {
  const { Isolation = '' } = given;
  refuse(`${at}.Isolation`, !['', 'default'].includes(Isolation), 'it is for Windows; use default');
  if (given.Configs?.some(({ Runtime }) => Runtime !== undefined) === true)
    throw unsupportedField(`${at}.Configs.Runtime`, 'it is for Windows containers; use File');
  return ContainerSpec.create({
    image: given.Image ?? '',
    ...plainFromDocker('ContainerSpec', given),
    labels: given.Labels ?? {},
    command: given.Command ?? [],
    args: given.Args ?? [],
    env: given.Env ?? [],
    groups: given.Groups ?? [],
    security: securityOf(given.Privileges),
    stopSignal: signalName(given.StopSignal),
    mounts: (given.Mounts ?? []).map(mountOf),
    health: healthOf(given.Healthcheck),
    secrets: (given.Secrets ?? []).map((one) =>
      fileOf('Secrets', one.File, one.SecretID, one.SecretName),
    ),
    configs: (given.Configs ?? []).map((one) =>
      fileOf('Configs', one.File, one.ConfigID, one.ConfigName),
    ),
    sysctls: given.Sysctls ?? {},
    capabilityAdd: given.CapabilityAdd ?? [],
    capabilityDrop: given.CapabilityDrop ?? [],
    ulimits: (given.Ulimits ?? []).map(({ Name = '', Soft = 0, Hard = 0 }) =>
      Ulimit.create({ name: Name, soft: Soft, hard: Hard }),
    ),
  });
}
