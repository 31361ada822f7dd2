/** Executes one step of `next-step.ts` on the host and writes the result into the task's record. */
import { ClusterError, messageOf } from '#lib';
import type { ErrorCode } from '#lib';
import { askingContainers, forbiddenOn, PublishMode, TaskState, dockerSocketsOf } from '#proto';
import { anonymousVolumeName, isStandalone } from '#proto';
import { fillValidTemplates, hasTemplates } from '#spec/template/task-templates';
import type { TaskFacts } from '#spec/template/task-templates';
import type { Task, TaskSpec } from '#proto';
import type { ListeningSockets, NetworkRequest } from '../runtime/network-port.ts';
import type { ContainerState } from '../runtime/port.ts';
import { startTargetsOf } from './port-steps.ts';
import { closedRouteOf } from './route-ports.ts';
import { taskStats } from './task-stats.ts';
import { releaseLogs } from './release-logs.ts';
import { containerPlan, hostnameOf, volumeNeeds } from './container-plan.ts';
import { restartsOf } from './container-restart.ts';
import { contentOf, payloadFilesOf, withPayloadVariables } from './payload-files-of.ts';
import type { VolumeNeed } from './container-plan.ts';
import { postStartMs, runPostStart, runPreStop } from './run-hooks.ts';
import { removeStandaloneFiles } from './standalone.ts';
import { prepareStartMounts } from './start-mounts.ts';
import type { HostStep } from './steps.ts';
import { containerId, containersOf, factsOf, userOf } from './task-spec.ts';
import type { TaskContainer } from './task-spec.ts';
import type { TaskHost } from './task-host.ts';
import type { PortCheck, TaskRecord } from './task-record.ts';

/** How long one step may take, milliseconds. */
export const stepDeadlineMs: Readonly<Record<HostStep['kind'], number>> = {
  image: 1_800_000,
  // An empty volume may get gigabytes from its image.
  volumes: 1_800_000,
  attach: 60_000,
  files: 30_000,
  create: 120_000,
  start: 120_000,
  'post-start': postStartMs + 60_000,
  // Each container's commands are limited by its grace period.
  'pre-stop': 86_460_000,
  ports: 30_000,
  look: 10_000,
  signal: 30_000,
  remove: 120_000,
  detach: 60_000,
  save: 30_000,
  clean: 60_000,
};

/** Idempotent. Rejects with the host's error; the record is then unchanged. */
export async function executeStep(
  host: TaskHost,
  record: TaskRecord,
  step: HostStep,
  signal: AbortSignal,
): Promise<void> {
  const taskId = record.task.id;
  switch (step.kind) {
    case 'image': {
      const { image, registryAuth } = step.container.spec;
      await createVolumes(host, record, signal);
      await requireAllowed(host, record.task.spec);
      await resolveSpec(host, record);
      const found = host.images.resolve(image, registryAuth, signal).catch((error: unknown) => {
        throw explainMissingImage(record.task, image, error);
      });
      record.images.set(image, await found);
      return;
    }
    case 'volumes':
      return prepareVolumes(host, record, signal);
    case 'attach':
      await attach(host, record, signal);
      // Only now is its address known.
      return expandTemplates(host, record);
    case 'files':
      record.files = await host.files.prepareTask({
        taskId,
        hostname: hostnameOf(record.resolvedTask),
        domainName: record.task.spec?.domainName ?? '',
        addresses: ownAddresses(record),
        gateways: host.gatewaysOf(record.task),
        dns: record.task.spec?.dns,
        hosts: record.task.spec?.hosts ?? [],
        hasSocket: dockerSocketsOf(record.task.spec).length > 0,
        payloads: await payloadFilesOf(host, record),
      });
      return;
    case 'create':
      return create(host, record, step.container, signal);
    case 'start':
      return start(host, record, step.container, signal);
    case 'post-start':
      await resolveSpec(host, record);
      return runPostStart(host, record, step.container, signal);
    case 'pre-stop':
      await resolveSpec(host, record);
      return runPreStop(host, record, step, signal);
    case 'ports':
      return setPorts(host, record, step, signal);
    case 'look':
      return checkPorts(host, record, step.reason);
    case 'signal':
      return sendSignals(host, record, step, signal);
    case 'remove': {
      const id = containerId(taskId, step.containerName);
      await host.containerCalls.run('normal', signal, () => host.runtime.remove(id, signal));
      record.removed(step.containerName);
      return;
    }
    case 'detach':
      await host.files.removePayloads(taskId);
      await host.networks.detach(taskId, signal);
      record.network = undefined;
      if (record.mayHaveMounts) await host.files.mounts.unpin(taskId);
      await releaseVolumes(host, record);
      record.mayHaveMounts = false;
      if (!record.hasUnneededScratch) return;
      await host.files.mounts.removeScratch(taskId);
      record.mayHaveScratch = false;
      return;
    case 'save':
      try {
        return await host.save();
      } catch (error) {
        // Its containers may be what fills the disk.
        if (!host.isReported(taskId)) throw error;
        record.savedStatus = record.status;
        return;
      }
    case 'clean':
      await releaseLogs(host, record);
      await removeStandaloneFiles(host, record, signal);
      await host.files.removeTask(taskId);
      record.isCleaned = true;
  }
}

/**
 * FAILED_PRECONDITION if the spec asks for something that the node does not allow. Checked before the image is pulled,
 * which would be slow and wasted; running containers keep what they have.
 */
async function requireAllowed(host: TaskHost, spec: TaskSpec | undefined): Promise<void> {
  const asking = askingContainers(spec);
  if (asking.length === 0) return;
  const node = await host.describe();
  const forbidden = forbiddenOn(node, asking);
  if (forbidden !== undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `node ${node.hostname} does not allow ${forbidden}: start its tesserad with --allow-device PATH or --allow-privileged true`,
    );
}

async function resolveSpec(host: TaskHost, record: TaskRecord): Promise<void> {
  if (record.resolvedSpec === undefined) await expandTemplates(host, record);
}

async function expandTemplates(host: TaskHost, record: TaskRecord): Promise<void> {
  const { task, network } = record;
  if (task.spec === undefined || !hasTemplates(task.spec)) return;
  const facts = factsOf(task, await host.describe(), host.nodeAddress, network);
  record.resolvedSpec = specOnNode(task.spec, facts);
}

/** A host name that the kernel accepts, and that is one word in /etc/hosts. */
const hostnamePattern = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/;

/** The spec with its templates expanded. INVALID_SPEC for a template that fails. */
function specOnNode(spec: TaskSpec, facts: TaskFacts): TaskSpec {
  const filled = fillValidTemplates(spec, facts);
  if (filled.hostname === spec.hostname || hostnamePattern.test(filled.hostname)) return filled;
  throw new ClusterError(
    'INVALID_SPEC',
    `--hostname ${spec.hostname} gives ${JSON.stringify(filled.hostname.slice(0, 80))}, which is not a host name`,
  );
}

const notPullable = new Set<ErrorCode>([
  'IMAGE_NOT_FOUND',
  'REGISTRY_UNAUTHORIZED',
  'REGISTRY_UNAVAILABLE',
]);

/**
 * An image loaded from an archive on other nodes may be in no registry: if none of those nodes can send it, the error
 * says to load it here too. Other errors are returned unchanged. `image`: e.g. `web:1@sha256:...`.
 */
export function explainMissingImage(task: Task, image: string, error: unknown): unknown {
  const loaded = task.imageDigests.find(
    (known) => known.isLoaded && image === `${known.image}@${known.digest}`,
  );
  if (loaded === undefined || !(error instanceof ClusterError) || !notPullable.has(error.code))
    return error;
  return new ClusterError(
    'IMAGE_NOT_FOUND',
    `image ${loaded.image} (${loaded.digest.slice(0, 19)}) was loaded on other nodes, but none of them could send it:` +
      " load it here too, with 'tsctl image load --node'",
    { cause: error },
  );
}

/** Only until the task is prepared: after that, a missing folder has been lost. */
const mayCreateVolumes = ({ status }: TaskRecord): boolean => status.state < TaskState.READY;

/**
 * Creates new cluster volumes before anything else can fail. Below cluster version 3 only their first task may, and
 * later ones would wait for data that never existed.
 */
async function createVolumes(
  host: TaskHost,
  record: TaskRecord,
  signal: AbortSignal,
): Promise<void> {
  for (const volume of record.task.volumes)
    if (volume.isNew && !volume.isMirrored && mayCreateVolumes(record))
      // The step `volumes` tries again, and reports the error.
      await host.files.clusterVolumes.open(volume, signal).catch(() => undefined);
}

async function prepareVolumes(
  host: TaskHost,
  record: TaskRecord,
  signal: AbortSignal,
): Promise<void> {
  const { id, spec } = record.task;
  const prepared: { need: VolumeNeed; path: string; source: string }[] = [];
  for (const need of volumeNeeds(record.resolvedTask, record.images)) {
    if (record.volumes.has(need.key)) continue;
    const path = await volumePath(host, record, need, signal);
    if (need.content !== undefined)
      await host.runtime.fillVolume({ ...need.content, path }, signal);
    if (isOpenedToAll(record, need)) await host.files.mounts.openToAll(path);
    prepared.push({ need, path, source: await withFiles(host, record, need, path, signal) });
    signal.throwIfAborted();
  }
  // After all copies, which bring their own owners. Not under containers that run, before another one is restarted.
  if (spec?.fsGroup !== undefined && record.status.state < TaskState.RUNNING)
    for (const { need, path } of prepared)
      if (isGivenToGroup(record.task, need))
        await host.files.mounts.giveToGroup(path, spec.fsGroup, signal);
  signal.throwIfAborted();
  for (const { need, source } of prepared) {
    const hasSubpath = (need.mount?.subpath ?? '') !== '';
    if (hasSubpath) record.subpathRoots.set(need.key, source);
    record.volumes.set(need.key, hasSubpath ? host.files.mounts.pinPath(id, need.key) : source);
  }
}

/** Not once containers have started: they may have chosen another mode. */
const isOpenedToAll = (record: TaskRecord, { mount, source }: VolumeNeed): boolean =>
  mount?.isOpenToAll === true &&
  mayCreateVolumes(record) &&
  record.task.volumes.some((one) => one.name === source && Object.keys(one.options).length === 0);

/** Paths of the host and mounted storage are not Tessera's to change. */
function isGivenToGroup({ volumes }: Task, { kind, source, mount }: VolumeNeed): boolean {
  if (kind === 'scratch') return true;
  if (kind === 'bind' || kind === 'tmpfs' || mount?.isReadOnly === true) return false;
  const options = volumes.find(({ name }) => name === source)?.options ?? {};
  return kind !== 'cluster' || Object.keys(options).length === 0;
}

/** Copies a mount's content into its volume at `path`, and returns the path to mount. */
async function withFiles(
  host: TaskHost,
  { task, images }: TaskRecord,
  { files, source }: VolumeNeed,
  path: string,
  signal: AbortSignal,
): Promise<string> {
  if (files === undefined) return path;
  const { mount, container } = files;
  const content = contentOf(host, container, mount);
  if (content !== undefined) {
    const { image } = container;
    const user = userOf(container, images.get(image)?.user ?? '');
    const copy = { image, user, target: mount.target, path, content, isWriter: !mount.isReadOnly };
    if (!(await host.runtime.copyContent(copy, signal)))
      host.log.info('files not copied: containers have changed the volume', {
        taskId: task.id,
        volume: source,
      });
  }
  if (mount.file === '') return path;
  if (await host.files.isFile(`${path}/${mount.file}`)) return `${path}/${mount.file}`;
  throw new ClusterError(
    'INVALID_SPEC',
    `volume ${source} has no file for ${mount.target}: deploy from a directory that has the file, or use another path if the volume holds a directory`,
  );
}

/** Like docker, the host keeps storage mounted only while a task uses it. */
async function releaseVolumes(host: TaskHost, { task }: TaskRecord): Promise<void> {
  for (const { volumeId, options, name } of task.volumes)
    if (Object.keys(options).length > 0)
      await host.files.clusterVolumes
        .release(volumeId, () => host.usesVolume(volumeId))
        .catch((error: unknown) =>
          host.log.warn('unmounting a volume failed', { volume: name, err: messageOf(error) }),
        );
}

/** Empty for a tmpfs. INVALID_SPEC, NOT_FOUND, FAILED_PRECONDITION. */
async function volumePath(
  host: TaskHost,
  record: TaskRecord,
  need: VolumeNeed,
  signal: AbortSignal,
): Promise<string> {
  const { task } = record;
  switch (need.kind) {
    case 'tmpfs':
      return '';
    case 'existing':
      if ((await host.files.listVolumes()).includes(need.source))
        return await host.files.volume(need.source);
      throw new ClusterError('NOT_FOUND', `volume ${need.source} does not exist on this host`);
    case 'named':
      return await host.files.volume(need.source);
    case 'cluster': {
      const volume = task.volumes.find(({ name }) => name === need.source);
      if (volume === undefined)
        throw new ClusterError('INTERNAL', `volume ${need.source} was not assigned to this node`);
      const later = mayCreateVolumes(record) ? {} : { isNew: false, snapshot: '' };
      return await host.files.clusterVolumes.open({ ...volume, ...later }, signal);
    }
    case 'scratch': {
      const { isInMemory = false, tmpfsSizeBytes: sizeBytes = 0 } = need.mount ?? {};
      return await host.files.mounts.scratch(task.id, { name: need.source, isInMemory, sizeBytes });
    }
    case 'anonymous':
      if (isStandalone(task.spec))
        return await host.files.volume(
          anonymousVolumeName(task.serviceId, need.key.replace(/^[^/]*\//, '')),
        );
      return await host.files.anonymousVolume(task.id, need.key);
    case 'bind':
      if (await host.files.exists(need.source)) return need.source;
      if (task.spec?.standalone?.createdBinds.includes(need.mount?.target ?? ''))
        return await host.files.createDirectory(need.source);
      throw new ClusterError(
        'INVALID_SPEC',
        `invalid bind mount source, source path not found: ${need.source}`,
      );
  }
}

async function attach(host: TaskHost, record: TaskRecord, signal: AbortSignal): Promise<void> {
  const { resolvedTask: task } = record;
  record.network = await host.networks.attach(
    {
      taskId: task.id,
      hostname: hostnameOf(task),
      mode: modeOf(task),
      networks: task.networks,
      ports: task.ports.filter(({ mode }) => mode === PublishMode.HOST),
    },
    signal,
  );
}

/** INTERNAL when the managers assigned no address on a network that the task asks for. */
function modeOf({ id, spec, networks }: Task): NetworkRequest['mode'] {
  const requested = spec?.networks ?? [];
  const [first] = requested;
  if (networks.length > 0 || first === undefined || first.network === 'bridge') return 'bridge';
  if (first.network === 'host' || first.network === 'none') return first.network;
  throw new ClusterError('INTERNAL', `task ${id} has no address on network ${first.network}`);
}

async function create(
  host: TaskHost,
  record: TaskRecord,
  container: TaskContainer,
  signal: AbortSignal,
): Promise<void> {
  const { resolvedTask: task, files, network } = record;
  const image = record.images.get(container.spec.image);
  if (image === undefined || files === undefined || network === undefined)
    throw new ClusterError('INTERNAL', `task ${task.id} is not prepared`);
  const resolved = containersOf(task).find(({ name }) => name === container.name) ?? container;
  const spec = await withPayloadVariables(host, record, resolved.spec, host.serviceLinksOf(task));
  record.held ??= host.takeResources(task);
  const plan = containerPlan({
    task,
    container: { ...resolved, spec },
    image,
    volumes: record.volumes,
    files,
    networkNamespacePath: network.namespacePath,
    attempt: record.attempts.get(container.name) ?? 1,
    restartCount: restartsOf(record.status, container.name).count,
    messagePath:
      spec.terminationMessagePath && (await host.files.prepareMessage(task.id, container.name)),
    held: record.held,
  });
  if (plan.isForCopying === true) await prepareStartMounts(host, record, container.name);
  await host.containerCalls.run('normal', signal, () => host.runtime.create(plan, signal));
  signal.throwIfAborted();
  const { id, taskId, containerName, labels } = plan;
  record.containers.set(containerName, {
    id,
    taskId,
    containerName,
    labels,
    phase: 'created',
    pid: 0,
    exitCode: undefined,
    exitedAtMs: 0,
  });
}

async function start(
  host: TaskHost,
  record: TaskRecord,
  container: TaskContainer,
  signal: AbortSignal,
): Promise<void> {
  const id = containerId(record.task.id, container.name);
  await prepareStartMounts(host, record, container.name);
  if (record.task.spec?.isAtMostOne === true) await host.lease.protect();
  const { pid } = await host.containerCalls.run('normal', signal, () =>
    host.runtime.start(id, signal),
  );
  signal.throwIfAborted();
  // Forget the hooks of an earlier container with this name that was removed manually.
  record.postStarted.delete(container.name);
  const created = record.containers.get(container.name);
  // Its exit may have been reported already.
  if (created?.phase !== 'created') return;
  const running: ContainerState = { ...created, phase: 'running', pid };
  record.containers.set(container.name, running);
}

async function sendSignals(
  host: TaskHost,
  record: TaskRecord,
  { signals, isSingle }: Extract<HostStep, { readonly kind: 'signal' }>,
  abort: AbortSignal,
): Promise<void> {
  const { signalledAtMs, killedAtMs } = isSingle ? record.singleStops : record;
  for (const { containerName, signal } of signals) {
    const id = containerId(record.task.id, containerName);
    await host.signalCalls.run('urgent', abort, () => host.runtime.kill(id, signal, abort));
    const now = host.clock.monotonic();
    (signalledAtMs.has(containerName) ? killedAtMs : signalledAtMs).set(containerName, now);
    if (signal === 'SIGKILL') host.relistSoon(1_000);
  }
}

async function setPorts(
  { networks, log }: TaskHost,
  record: TaskRecord,
  { areOpen, isStopping }: Extract<HostStep, { readonly kind: 'ports' }>,
  signal: AbortSignal,
): Promise<void> {
  const { id: taskId } = record.task;
  try {
    await networks.setPorts(taskId, areOpen, signal);
  } catch (error) {
    if (!isStopping) throw error;
    log.warn('closing ports failed', { taskId, err: messageOf(error) });
  }
  if (record.network !== undefined) record.network = { ...record.network, arePortsOpen: areOpen };
}

/** If the process has exited, there are no sockets; its exit is reported separately. */
async function checkPorts(
  host: TaskHost,
  record: TaskRecord,
  reason: PortCheck['reason'],
): Promise<void> {
  const pid = [...record.containers.values()].find(({ phase }) => phase === 'running')?.pid ?? 0;
  const targets = reason === 'start' ? startTargetsOf(record) : record.targets;
  let known: ListeningSockets = new Map();
  try {
    known = await host.networks.sockets(pid);
  } catch (error) {
    const fields = { taskId: record.task.id, err: messageOf(error) };
    host.log.debug('port check failed', fields);
  }
  const atMs = host.clock.monotonic();
  const before = record.portCheck?.reason === reason ? record.portCheck : undefined;
  const { routedPorts } = record;
  const cpuUs = routedPorts.length === 0 ? 0 : (taskStats(record, host.runtime)?.cpuUs ?? 0);
  record.portCheck = {
    closedRoute: closedRouteOf(routedPorts, known, { atMs, cpuUs }, before?.closedRoute),
    reason,
    firstAtMs: before?.firstAtMs ?? atMs,
    atMs,
    closed: targets.filter((target) => !known.has(target)),
    waiting: targets.reduce((sum, target) => sum + (known.get(target) ?? 0), 0),
  };
}

/** On the task's first network, or on the node's own bridge. */
function ownAddresses({ task, network }: TaskRecord): readonly string[] {
  const first = task.networks[0];
  return first === undefined ? [network?.address ?? ''] : [first.address, first.addressV6];
}
