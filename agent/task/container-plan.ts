/** Builds everything that the runtime needs from the spec, the image config and the prepared resources. Pure. */
import { ClusterError, shortId } from '#lib';
import type { ContainerSpec, Mount, Task } from '#proto';
import { containerIdOf, isStandalone } from '#proto';
import { MountKind, SecurityOptions, filesOf, isContent } from '#proto';
import { healthLabels, healthPlan, readinessPlan } from '../health/health-plan.ts';
import type { TaskFiles } from '../host/host-files.ts';
import type { ContainerMount, ContainerPlan, ImageConfig } from '../runtime/port.ts';
import { restartCountLabels, startAttemptLabels } from './container-labels.ts';
import { stopPolicy, stopPolicyLabels } from './container-labels.ts';
import { resourceEnv, resourceLabels } from './generic-resources.ts';
import type { HeldResources } from './generic-resources.ts';
import { filesKeyOf } from './standalone.ts';
import { containerId, containersOf, specKeyOf, userOf } from './task-spec.ts';
import type { TaskContainer } from './task-spec.ts';

const searchPathDefault = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export interface ContainerPlanInput {
  readonly task: Task;
  readonly container: TaskContainer;
  readonly image: ImageConfig;
  /** Host paths of the volumes by `container/target`. */
  readonly volumes: ReadonlyMap<string, string>;
  readonly files: TaskFiles;
  readonly networkNamespacePath: string;
  /** 1, or more when earlier starts were interrupted. */
  readonly attempt: number;
  /** How often the task has restarted this container; default 0. */
  readonly restartCount?: number;
  /** The host's file for the container's termination message, if it has one. */
  readonly messagePath?: string | undefined;
  /** Named host resources allocated to the task. */
  readonly held: HeldResources;
}

/** Its process is never started, but the runtime looks for the program, which may be among the files to come. */
const forCopying = {
  ...{ isForCopying: true, args: ['/proc/self/exe'], sysctls: {} },
  ...{ hasInit: false, tty: false, isAttached: false },
} as const;

/** INVALID_SPEC when there is nothing to run. */
export function containerPlan(input: ContainerPlanInput): ContainerPlan {
  const { task, container, image } = input;
  const { spec } = container;
  const resources = spec.resources ?? task.spec?.resources;
  const specPath = input.files.payloadPaths.get(specKeyOf(container.name));
  return {
    id: containerId(task.id, container.name),
    taskId: task.id,
    containerName: container.name,
    image: spec.image,
    args: argsOf(input),
    env: envOf(input),
    workingDirectory: orElse(spec.workingDirectory, orElse(image.workingDirectory, '/')),
    user: userOf(spec, image.user),
    groups:
      task.spec?.fsGroup === undefined ? spec.groups : [...spec.groups, `${task.spec.fsGroup}`],
    isPidShared: task.spec?.isPidShared === true,
    hostname: hostnameOf(task),
    mounts: mountsOf(input),
    isRootReadOnly: spec.isReadOnly,
    capabilityAdd: spec.capabilityAdd,
    capabilityDrop: spec.capabilityDrop,
    isPrivileged: spec.isPrivileged,
    security: spec.security ?? SecurityOptions.create(),
    devices: spec.devices,
    hasInit: spec.hasInit,
    ulimits: spec.ulimits,
    oomScoreAdj: spec.oomScoreAdj,
    tty: spec.tty,
    isAttached: spec.isAttached,
    ...(task.spec?.standalone && {
      filesKey: filesKeyOf(task),
      hasOpenInput: task.spec.standalone.hasOpenInput,
    }),
    sysctls: spec.sysctls,
    limits: resources?.limits,
    reservations: resources?.reservations,
    cpuShares: spec.cpuShares,
    memorySwapBytes: resources?.memorySwapBytes,
    ...(specPath === undefined ? {} : { specPath }),
    networkNamespacePath: input.networkNamespacePath,
    labels: labelsOf(input),
    ...(task.spec?.standalone?.isForCopying === true && forCopying),
  };
}

const orElse = (value: string, otherwise: string): string => (value === '' ? otherwise : value);

/** The spec's hostname, else the short id of the task, or of its standalone container. */
export function hostnameOf(task: Task): string {
  const id = isStandalone(task.spec) ? containerIdOf(task.serviceId) : task.id;
  return orElse(task.spec?.hostname ?? '', shortId(id));
}

/**
 * As in Docker: `command` replaces the image's entrypoint and, with it, its default arguments;
 * `args` replaces only the default arguments.
 */
function argsOf({ container: { spec }, image }: ContainerPlanInput): readonly string[] {
  const isReplaced = spec.command.length > 0;
  const entrypoint = isReplaced ? spec.command : image.entrypoint;
  const defaults = isReplaced ? [] : image.command;
  const args = [...entrypoint, ...(spec.args.length > 0 ? spec.args : defaults)];
  if (args.length > 0) return args;
  throw new ClusterError(
    'INVALID_SPEC',
    `image ${spec.image} has no default command: specify one after the image`,
  );
}

/** Later ones take precedence: the default PATH, the image's, Tessera's, the spec's. In order of first appearance. */
function envOf({ task, container, image, held }: ContainerPlanInput): readonly string[] {
  const merged = new Map<string, string>();
  const add = (entry: string): void => {
    const at = entry.indexOf('=');
    merged.set(at < 0 ? entry : entry.slice(0, at), at < 0 ? `${entry}=` : entry);
  };
  add(searchPathDefault);
  add(`HOSTNAME=${hostnameOf(task)}`);
  for (const entry of image.env) add(entry);
  add(`TESSERA_TASK_ID=${task.id}`);
  add(`TESSERA_TASK_SLOT=${task.slot}`);
  add(`TESSERA_SERVICE_ID=${task.serviceId}`);
  add(`TESSERA_SERVICE_NAME=${task.serviceName}`);
  add(`TESSERA_NODE_ID=${task.nodeId}`);
  for (const entry of resourceEnv(task.spec?.resources?.reservations?.generic ?? {}, held))
    add(entry);
  for (const entry of container.spec.env) add(entry);
  return [...merged.values()];
}

/**
 * The user's labels and Tessera's. User labels with reserved names are dropped: the agent reads those from containers it
 * finds, and containerd's garbage collector acts on them.
 */
function labelsOf(input: ContainerPlanInput): Record<string, string> {
  const { task, container, image, attempt, held } = input;
  const users = Object.entries(container.spec.labels);
  return {
    ...Object.fromEntries(users.filter(([key]) => !isReserved(key))),
    'tessera.task.id': task.id,
    'tessera.task.slot': String(task.slot),
    'tessera.task.container': container.name,
    'tessera.service.id': task.serviceId,
    'tessera.service.name': task.serviceName,
    'tessera.node.id': task.nodeId,
    ...stopPolicyLabels(stopPolicy(container.spec, image), container.isSidecar),
    ...startAttemptLabels(attempt),
    ...restartCountLabels(input.restartCount ?? 0),
    ...resourceLabels(held),
    ...(container.isInit && !container.isSidecar ? {} : checkLabels(container.spec, image)),
  };
}

const checkLabels = (
  { health, readiness, startup }: ContainerSpec,
  image: ImageConfig,
): Readonly<Record<string, string>> => ({
  ...healthLabels(healthPlan(health, image)),
  ...healthLabels(readinessPlan(readiness, image), 'readiness'),
  ...healthLabels(readinessPlan(startup, image), 'startup'),
});

const isReserved = (key: string): boolean =>
  key.startsWith('tessera.') || key.startsWith('containerd.io/');

/** The task's three files first, then the user's mounts from short to long targets, so that none hides another. */
function mountsOf(input: ContainerPlanInput): readonly ContainerMount[] {
  const { files, container, image, messagePath } = input;
  const requested = [
    ...container.spec.mounts.map((mount) => mountOf(input, mount)),
    ...socketMountsOf(input),
  ];
  const payloads = filesOf(container.spec)
    .filter((file) => !isContent(container.spec, file))
    .map(({ path }) => bind(payloadOf(input, path), path, true));
  const taken = new Set([...requested, ...payloads].map(({ target }) => target));
  const anonymous = image.volumes
    .filter((target) => !taken.has(target))
    .map((target) => bind(volumeOf(input, target), target, false));
  // As in Kubernetes, where /etc/hosts stays writable.
  const isSealed = container.spec.isReadOnly && input.task.spec?.containerRestart !== undefined;
  const own = [
    bind(files.hostsPath, '/etc/hosts', false),
    bind(files.hostnamePath, '/etc/hostname', isSealed),
    bind(files.resolverPath, '/etc/resolv.conf', isSealed),
    ...(messagePath ? [bind(messagePath, container.spec.terminationMessagePath, false)] : []),
  ].filter(({ target }) => !taken.has(target));
  const users = [...requested, ...anonymous, ...payloads].toSorted(
    (a, b) => a.target.length - b.target.length,
  );
  return [...own, ...users];
}

function mountOf(input: ContainerPlanInput, mount: Mount): ContainerMount {
  const { target, isReadOnly } = mount;
  switch (mount.kind) {
    case MountKind.BIND:
      return bind(
        mount.subpath === '' ? mount.source : volumeOf(input, target),
        target,
        isReadOnly,
      );
    case MountKind.TMPFS:
      return {
        kind: 'tmpfs',
        source: '',
        target,
        isReadOnly,
        sizeBytes: mount.tmpfsSizeBytes,
        mode: mount.tmpfsMode,
      };
    case MountKind.VOLUME:
    case MountKind.CLUSTER:
    case MountKind.SCRATCH:
      return bind(volumeOf(input, target), target, isReadOnly);
    default:
      throw new ClusterError('INVALID_SPEC', `mount ${target}: unknown kind ${String(mount.kind)}`);
  }
}

function socketMountsOf({ files, container }: ContainerPlanInput): readonly ContainerMount[] {
  return (container.spec.dockerSocket?.targets ?? []).map((target) => {
    if (files.socketPath !== undefined)
      return { ...bind(files.socketPath, target, true), isSlave: true };
    throw new ClusterError('INTERNAL', `socket ${target} was not prepared`);
  });
}

function volumeOf({ volumes, container }: ContainerPlanInput, target: string): string {
  const path = volumes.get(`${container.name}/${target}`);
  if (path !== undefined) return path;
  throw new ClusterError('INTERNAL', `volume for ${target} was not prepared`);
}

function payloadOf({ files, container }: ContainerPlanInput, path: string): string {
  const source = files.payloadPaths.get(`${container.name}/${path}`);
  if (source !== undefined) return source;
  throw new ClusterError('INTERNAL', `file ${path} was not prepared`);
}

function bind(source: string, target: string, isReadOnly: boolean): ContainerMount {
  return { kind: 'bind', source, target, isReadOnly, sizeBytes: 0, mode: 0 };
}

interface ImageDirectory {
  readonly image: string;
  readonly target: string;
}

/** A mount that has to exist on the host before the container can be created. */
export interface VolumeNeed {
  /** `container/target`. */
  readonly key: string;
  readonly kind: 'bind' | 'named' | 'existing' | 'cluster' | 'anonymous' | 'tmpfs' | 'scratch';
  /** bind: the path on the host; named, existing, cluster and scratch: the volume's name. */
  readonly source: string;
  /** Volumes only: the image directory that is copied into an empty one. */
  readonly content?: ImageDirectory;
  /** Undefined for a volume of the image. */
  readonly mount?: Mount;
  /** Set if the mount has files of its own, or is a single file. */
  readonly files?: { readonly mount: Mount; readonly container: ContainerSpec };
}

/** The mounts of all containers, and the volumes that their images declare. */
export function volumeNeeds(
  task: Task,
  images: ReadonlyMap<string, ImageConfig>,
): readonly VolumeNeed[] {
  return containersOf(task).flatMap(({ name, spec }) => {
    const needOf = (mount: Mount): VolumeNeed => {
      const key = `${name}/${mount.target}`;
      if (mount.kind === MountKind.TMPFS) return { key, kind: 'tmpfs', source: '' };
      if (mount.kind === MountKind.BIND) return { key, kind: 'bind', source: mount.source };
      if (mount.kind === MountKind.SCRATCH) return { key, kind: 'scratch', source: mount.source };
      const named = mount.isExisting ? 'existing' : 'named';
      const own = mount.kind === MountKind.CLUSTER ? 'cluster' : named;
      const kind = mount.source === '' ? 'anonymous' : own;
      if (mount.content !== '' || mount.file !== '')
        return { key, kind, source: mount.source, files: { mount, container: spec } };
      if (mount.isCopyDisabled || mount.subpath !== '') return { key, kind, source: mount.source };
      return { key, kind, source: mount.source, content: contentOf(spec, mount.target) };
    };
    const requested = spec.mounts.map((mount) => ({ ...needOf(mount), mount }));
    const taken = new Set(requested.map(({ key }) => key));
    const anonymous = (images.get(spec.image)?.volumes ?? [])
      .map(
        (target): VolumeNeed => ({
          key: `${name}/${target}`,
          kind: 'anonymous',
          source: '',
          content: contentOf(spec, target),
        }),
      )
      .filter(({ key }) => !taken.has(key));
    return [...requested, ...anonymous];
  });
}

const contentOf = ({ image }: ContainerSpec, target: string): ImageDirectory => ({
  image,
  target,
});
