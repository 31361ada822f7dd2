/** The `Runtime` port on containerd. Two calls to create a container and two to start it; all idempotent by id. */
import { Empty, VersionService } from '#proto/containerd';
import type { Mount, Process, TaskExit } from '#proto/containerd';
import { ClusterError, durationBuckets, hasCode } from '#lib';
import type { Basics, Histogram } from '#lib';
import { ExecProcess } from '#proto';
import type { LogOptions } from '#proto';
import type {
  ContainerPlan,
  ContainerState,
  ContainerStats,
  ContainerUsage,
  HostUsage,
  ExecRequest,
  ExecResult,
  LogRecord,
  MountFiles,
  Runtime,
  RuntimeInfo,
  VolumeContent,
} from '../port.ts';
import type { Registries } from '../registry-port.ts';
import type { ImageSharing } from '../sharing-port.ts';
import type { ContainerdImages } from '../../images/images-io.ts';
import type { ResolvedImage } from '../../images/image-store-io.ts';
import { copyContent } from '../../volumes/mount-content-io.ts';
import { layersOf, locateInImage } from './image-files-io.ts';
import { callDeadlineMs } from './connection-io.ts';
import type { ContainerdConnection } from './connection-io.ts';
import { ContainerObjects, terminalOf } from './container-objects-io.ts';
import type { Listed, Prepared } from './container-objects-io.ts';
import { ContainerTasks, killSignal } from './container-tasks-io.ts';
import { Shell } from '../../host/shell-io.ts';
import { resumeAll } from '../../volumes/pause-io.ts';
import { AttachedContainers } from './exec/attached-containers-io.ts';
import { ContainerExec } from './exec/exec-io.ts';
import { FirstProcesses } from './oci/process-spec-io.ts';
import { ContainerPrograms } from './exec/programs-io.ts';
import { watchExits } from './exit-watch-io.ts';
import { hostDevices } from './oci/host-devices-io.ts';
import { readHostFeatures } from './host-features-io.ts';
import type { HostFeatures } from './host-features-io.ts';
import { hostPlatform, hostResources, kernelVersion, operatingSystem } from './host-info-io.ts';
import type { ContainerLogs } from './logs/logs-io.ts';
import { containerStats, containerUsage, hostUsage } from './container-stats-io.ts';
import { hadMemoryKill } from './memory-events-io.ts';
import { buildSpec, cgroupPathOf } from './oci/oci-spec.ts';
import type { SpecContext } from './oci/oci-spec.ts';
import { OpenFilesLimit } from './oci/open-files-io.ts';
import { signalDirectly } from './direct-signal-io.ts';
import { loadedApparmorProfile } from './oci/apparmor-io.ts';
import { withInit } from './init-program-io.ts';
import { waitForExec } from './container-init-io.ts';
import { readOnlyFolders } from './oci/read-only-folders-io.ts';
import { PidNamespaces } from './pid-namespaces-io.ts';
import { parentOf, removeShimSocket, terminateShim } from './shim-io.ts';
import { Shims } from './shims.ts';
import { signalNumber } from './signals.ts';
import { exitedState, parseContainerId, stateOf, toMs } from './states.ts';
import { resolveUser, withHome } from './oci/user.ts';
import { UserFileCache } from './oci/user-files-io.ts';
import { VolumeFiller } from './volume-filler-io.ts';

export interface ContainerdRuntimeOptions extends Basics {
  readonly containerd: ContainerdConnection;
  readonly images: ContainerdImages;
  readonly registries: Registries;
  readonly sharing: ImageSharing;
  readonly logs: ContainerLogs;
  /** Parent of every container's cgroup, e.g. `/tessera`. */
  readonly cgroupParent: string;
  /** Path of the OCI runtime; undefined = containerd's default. */
  readonly ociRuntime: string | undefined;
  /** An agent directory for private mounts. */
  readonly mountPoint: string;
  /** An agent directory for the output of processes started by `exec`. */
  readonly pipeFolder: string;
  /** An agent directory for shared process namespaces. */
  readonly pidFolder: string;
}

/** One container. A later one with the same id has another object. */
interface Known {
  readonly labels: Readonly<Record<string, string>>;
  /** Undefined until it was started or seen running; 0 if its shim did not answer. */
  pid?: number;
}

const infoDeadlineMs = 5_000;

export class ContainerdRuntime implements Runtime {
  readonly images: ContainerdImages;
  readonly registries: Registries;
  readonly sharing: ImageSharing;
  readonly programs: ContainerPrograms;
  readonly logStore: ContainerLogs;
  readonly #options: ContainerdRuntimeOptions;
  readonly #objects: ContainerObjects;
  readonly #tasks: ContainerTasks;
  readonly #userFiles = new UserFileCache();
  readonly #volumes: VolumeFiller;
  readonly #exec: ContainerExec;
  readonly #pidNamespaces: PidNamespaces;
  readonly #processes: FirstProcesses;
  readonly #attached: AttachedContainers;
  readonly #seconds: Histogram;
  readonly #openFiles: OpenFilesLimit;
  #features: Promise<HostFeatures> | undefined;
  /** Kept from `create` until `start`. */
  readonly #prepared = new Map<string, Prepared>();
  /** Pids of containers that have not received a signal yet. */
  readonly #unsignalled = new Map<string, number>();
  /** The containers that were created or listed, until they are removed. */
  readonly #known = new Map<string, Known>();
  /** For each `list` in progress, the containers that were removed since it began. */
  readonly #listings = new Set<Set<string>>();
  readonly #shims = new Shims();
  readonly #closing = new AbortController();
  #fillCount = 0;

  constructor(options: ContainerdRuntimeOptions) {
    this.#options = options;
    this.#objects = new ContainerObjects(options.containerd, options.ociRuntime, options.log);
    this.#tasks = new ContainerTasks(options.containerd);
    this.#volumes = new VolumeFiller(options.mountPoint);
    const { containerd, pipeFolder, clock, log } = options;
    this.#pidNamespaces = new PidNamespaces({
      folder: options.pidFolder,
      containerd,
      objects: this.#objects,
      tasks: this.#tasks,
      specOf: async (plan) =>
        buildSpec(plan, await this.#contextOf(plan, { uid: 0, gid: 0, additionalGids: [] })),
    });
    this.#openFiles = new OpenFilesLimit(containerd.socketPath);
    this.#processes = new FirstProcesses(containerd);
    this.#exec = new ContainerExec(containerd, this.#processes, pipeFolder, clock, log);
    const shell = new Shell();
    this.#attached = new AttachedContainers(options, shell);
    const parts = { processes: this.#processes, attached: this.#attached, shell };
    this.programs = new ContainerPrograms({ ...options, ...parts });
    this.images = options.images;
    this.logStore = options.logs;
    this.registries = options.registries;
    this.sharing = options.sharing;
    this.#seconds = options.metrics.histogram(
      'tessera_runtime_step_seconds',
      'Duration of container operations in the runtime.',
      durationBuckets,
      ['step'],
    );
  }

  async info(signal: AbortSignal): Promise<RuntimeInfo> {
    const call = { signal, deadlineMs: infoDeadlineMs };
    const { containerd } = this.#options;
    const { version } = await containerd.call(VersionService.version, Empty.create(), call);
    return {
      name: 'containerd',
      version,
      platform: hostPlatform(),
      resources: hostResources(),
      kernelVersion: kernelVersion(),
      operatingSystem: operatingSystem(),
    };
  }

  async fillVolume(volume: VolumeContent, signal: AbortSignal): Promise<void> {
    if (!(await this.#volumes.isNeeded(volume.path))) return;
    await this.#timed('fill', async () => {
      const key = `volume-${process.pid}-${++this.#fillCount}`;
      const image = await this.#findImage(volume.image, signal);
      const mounts = await this.#prepare(key, image, signal);
      try {
        await this.#volumes.fill(volume, mounts, signal);
      } finally {
        await this.#objects.remove(key, AbortSignal.timeout(callDeadlineMs));
      }
    });
  }

  copyContent(files: MountFiles, signal: AbortSignal): Promise<boolean> {
    return copyContent({ ...files, owner: () => this.#ownerOf(files, signal) }, signal);
  }

  /** An image that starts as root and then changes its user has usually given the target to that user. */
  async #ownerOf({ image: name, user, target }: MountFiles, signal: AbortSignal) {
    const key = `volume-${process.pid}-${++this.#fillCount}`;
    const image = await this.#findImage(name, signal);
    const mounts = await this.#prepare(key, image, signal);
    try {
      const own = resolveUser(user, [], await this.#userFiles.read(image.rootSnapshot, mounts));
      const found = own.uid === 0 ? await locateInImage(layersOf(mounts), target) : undefined;
      return found?.stat ?? own;
    } finally {
      await this.#objects.remove(key, AbortSignal.timeout(callDeadlineMs));
    }
  }

  async create(plan: ContainerPlan, signal: AbortSignal): Promise<void> {
    await this.#timed('create', async () => {
      const { id, specPath, tty, isAttached, labels, isPidShared = false } = plan;
      const { filesKey, hasOpenInput = false } = plan;
      parseContainerId(id);
      this.#shims.created(id);
      const image = await this.#findImage(plan.image, signal);
      const mounts = await this.#prepare(filesKey ?? id, image, signal);
      // The cache is for the image's own files, which an earlier container may have changed.
      const userFiles = filesKey === undefined ? this.#userFiles : new UserFileCache();
      const files = await userFiles.read(image.rootSnapshot, mounts);
      const build = async () => {
        const user = resolveUser(plan.user, plan.groups, files);
        const hasOwnUsers = plan.mounts.some(({ target }) => /^\/etc(?:\/passwd)?$/.test(target));
        const env = hasOwnUsers || user.uid === 0 ? plan.env : withHome(plan.env, user.uid, files);
        return buildSpec(withInit({ ...plan, env }), await this.#contextOf(plan, user));
      };
      const spec = await build().catch(async (error: unknown) => {
        // No container refers to the snapshot, so nothing else would remove it.
        if (hasCode(error, 'INVALID_SPEC')) await this.#objects.remove(id, signal);
        throw error;
      });
      await this.#objects.create(
        { id, image, spec, specPath, labels, tty, isAttached, isPidShared, hasOpenInput, filesKey },
        signal,
      );
      this.#prepared.set(id, {
        mounts,
        tty,
        isAttached,
        isPidShared,
        hasOpenInput,
        terminal: terminalOf(labels),
      });
      this.#remember(id, labels);
      if (plan.isForCopying === true) await this.#tasks.mount(id, mounts, signal);
    });
  }

  async #contextOf(plan: ContainerPlan, user: SpecContext['user']): Promise<SpecContext> {
    const features = await this.#hostFeatures();
    return {
      ...features,
      readOnlyFolders: await readOnlyFolders(plan.mounts, features.canBindReadOnlyRecursively),
      apparmorProfile: await loadedApparmorProfile(),
      user,
      devices: await hostDevices(plan.devices, plan.isPrivileged),
      cgroupParent: this.#options.cgroupParent,
      openFilesMax: this.#openFiles.read(),
      pidNamespacePath: plan.isPidShared ? this.#pidNamespaces.pathOf(plan.taskId) : undefined,
    };
  }

  async start(id: string, signal: AbortSignal): Promise<{ readonly pid: number }> {
    return await this.#timed('start', async () => {
      const prepared = this.#prepared.get(id) ?? (await this.#objects.recall(id, signal));
      this.#prepared.set(id, prepared);
      const { tty, isAttached } = prepared;
      if (prepared.isPidShared) await this.#pidNamespaces.open(parseContainerId(id).taskId, signal);
      const logs = await this.#options.logs.open(id, tty);
      const input = prepared.hasOpenInput ? { stdin: await this.#attached.openInput() } : {};
      const targets = isAttached
        ? await this.#attached.prepare(id, tty, logs)
        : { ...logs, ...input };
      const starting = this.#tasks.start(id, prepared, targets, signal);
      if (isAttached) starting.catch(() => this.#attached.failed(id));
      const pid = await starting;
      if (isAttached) this.#attached.started(id, pid);
      this.#prepared.delete(id);
      this.#unsignalled.set(id, pid);
      const known = this.#known.get(id);
      if (known !== undefined) known.pid = pid;
      this.#shims.started(id, parentOf(pid));
      return { pid };
    });
  }

  async kill(id: string, name: string, signal: AbortSignal): Promise<void> {
    const number = signalNumber(name);
    const pid = this.#unsignalled.get(id);
    this.#unsignalled.delete(id);
    if (pid !== undefined && number !== killSignal)
      await waitForExec(pid, this.#options.clock, signal);
    if (pid !== undefined && signalDirectly(id, pid, number)) return;
    await this.#tasks.kill(id, number, signal);
  }

  async exec(id: string, request: ExecRequest, signal: AbortSignal): Promise<ExecResult> {
    const { args, process } = request;
    const own =
      process && (await this.programs.specOf(id, ExecProcess.create({ ...process, args }), signal));
    return await this.#exec.run(id, request, own, signal);
  }

  async remove(id: string, signal: AbortSignal): Promise<void> {
    this.#processes.forget(id);
    await this.#timed('remove', async () => {
      const { containerd, clock, logs } = this.#options;
      const pid = this.#shims.takeIdle(id);
      if (pid !== undefined)
        await terminateShim({ containerId: id, pid, outputPrefix: logs.prefix(id) }, clock, signal);
      await this.#tasks.remove(id, signal);
      await this.#objects.remove(id, signal);
      logs.setLive(id, false);
      const { taskId } = parseContainerId(id);
      const isLast = this.#shims.removed(id);
      if (isLast) removeShimSocket(containerd, taskId);
      for (const removed of this.#listings) removed.add(id);
      for (const known of [this.#prepared, this.#unsignalled, this.#known]) known.delete(id);
      if (isLast) await this.#pidNamespaces.close(taskId, signal);
    });
  }

  removeFiles(key: string, signal: AbortSignal): Promise<void> {
    return this.#objects.remove(key, signal);
  }

  async list(signal: AbortSignal): Promise<readonly ContainerState[]> {
    // What containerd said about a container that has been removed since must not count for a new one with the same id.
    const removed = new Set<string>();
    const isCurrent = ({ id }: { readonly id: string }): boolean => !removed.has(id);
    this.#listings.add(removed);
    try {
      // Tasks after containers, so that a container started in between is seen as running.
      const containers = await this.#objects.list(signal);
      const processes = await this.#tasks.list(signal);
      const states = containers
        .filter(isCurrent)
        .map((container) => this.#stateOf(container, processes.get(container.id), signal));
      return (await Promise.all(states)).filter(isCurrent);
    } finally {
      this.#listings.delete(removed);
    }
  }

  onExit(handler: (state: ContainerState) => void): () => void {
    const controller = new AbortController();
    const { containerd, clock, random, log, logs } = this.#options;
    void watchExits(
      {
        containerd,
        clock,
        random,
        log,
        list: (signal) => this.list(signal),
        stateAfter: (exit, signal) => this.#stateAfter(exit, signal),
      },
      (state) => {
        logs.setLive(state.id, false);
        this.#shims.ended(state.id, state.exitedAtMs);
        handler(this.#withMemory(state));
      },
      AbortSignal.any([controller.signal, this.#closing.signal]),
    );
    return () => controller.abort(new Error('unsubscribed'));
  }

  logs(
    id: string,
    options: LogOptions,
    signal: AbortSignal,
    mayRestart?: () => boolean,
  ): AsyncIterable<LogRecord> {
    return this.#options.logs.read(id, options, signal, mayRestart);
  }

  async removeLogs(id: string): Promise<void> {
    await this.#options.logs.remove(id);
  }

  /** Call once, before the first `create`: creates the namespace and removes a crashed agent's leftovers. */
  async sweep(signal: AbortSignal): Promise<void> {
    await resumeAll(this.#options.cgroupParent);
    await this.images.ensureNamespace(signal);
    await this.#objects.sweep(signal);
    await this.#exec.sweep();
    await this.#pidNamespaces.sweep(signal);
    // After an upgrade, running containers get the new profile. `create` tries again.
    loadedApparmorProfile().catch((error: unknown) =>
      this.#options.log.warn('AppArmor profile not loaded', { err: error }),
    );
  }

  /** Stops watching exits. Containers keep running. */
  close(): void {
    this.#closing.abort(new Error('the runtime is closed'));
  }

  async #timed<T>(step: string, work: () => Promise<T>): Promise<T> {
    const { clock } = this.#options;
    const startedMs = clock.monotonic();
    try {
      return await work();
    } finally {
      this.#seconds.observe((clock.monotonic() - startedMs) / 1_000, { step });
    }
  }

  stats({ id, pid }: Pick<ContainerState, 'id' | 'pid'>): ContainerStats | undefined {
    return containerStats(cgroupPathOf(this.#options.cgroupParent, id), pid);
  }

  usage(id: string): ContainerUsage | undefined {
    return containerUsage(cgroupPathOf(this.#options.cgroupParent, id));
  }

  hostUsage(): HostUsage | undefined {
    return hostUsage();
  }

  #withMemory(state: ContainerState): ContainerState {
    if (state.phase !== 'exited' || state.exitCode === 0) return state;
    const group = cgroupPathOf(this.#options.cgroupParent, state.id);
    return hadMemoryKill(group) ? { ...state, isOutOfMemory: true } : state;
  }

  async #stateOf(
    container: Listed,
    listed: Process | undefined,
    signal: AbortSignal,
  ): Promise<ContainerState> {
    const { logs } = this.#options;
    const { id, labels } = container;
    const known = this.#remember(id, labels);
    this.#shims.created(id);
    // The list may miss a container that was starting at that moment: query it separately.
    const isLost = listed === undefined && !this.#prepared.has(id) && logs.wasOpened(id);
    const process = isLost ? await this.#tasks.find(id, signal) : listed;
    const state = stateOf(container, process, isLost);
    if (state.phase === 'running') known.pid ||= state.pid;
    if (state.phase !== 'created') logs.setLive(id, state.phase === 'running');
    return this.#withMemory(state);
  }

  #remember(id: string, labels: Known['labels']): Known {
    const known = this.#known.get(id) ?? { labels };
    this.#known.set(id, known);
    return known;
  }

  /**
   * containerd reports an interrupted start as an exit once it has cleaned up, which may be after the container was
   * re-created. So an event counts only if it has the pid of the current start. For any other, containerd is asked.
   */
  async #stateAfter(exit: TaskExit, signal: AbortSignal): Promise<ContainerState | undefined> {
    const { containerId: id } = exit;
    const known = this.#known.get(id);
    if (known === undefined || this.#shims.isDuplicateExit(id, toMs(exit.exitedAt)))
      return undefined;
    const { labels } = known;
    const wasStarted = known.pid !== undefined && !this.#prepared.has(id);
    if (wasStarted && known.pid === exit.pid) return exitedState(exit, labels);
    const process = await this.#tasks.find(id, signal);
    if (this.#known.get(id) !== known) return undefined;
    if (process !== undefined) return stateOf({ id, labels }, process, false);
    // Its shim has crashed, or has done so right after the start.
    return wasStarted || known.pid === exit.pid ? exitedState(exit, labels) : undefined;
  }

  async #hostFeatures(): Promise<HostFeatures> {
    this.#features ??= readHostFeatures(this.#options.ociRuntime);
    this.#features.catch(() => (this.#features = undefined));
    return await this.#features;
  }

  async #prepare(
    key: string,
    image: ResolvedImage,
    signal: AbortSignal,
  ): Promise<readonly Mount[]> {
    const mounts = await this.#objects.prepare(key, image, signal);
    if (mounts !== undefined) return mounts;
    // The image was removed by someone else: the cached look-up is outdated.
    this.images.forget();
    throw noImage(image.name);
  }

  async #findImage(name: string, signal: AbortSignal): Promise<ResolvedImage> {
    const image = await this.images.resolve(name, signal);
    if (image !== undefined) return image;
    throw noImage(name);
  }
}

function noImage(name: string): ClusterError {
  return new ClusterError(
    'IMAGE_NOT_FOUND',
    `image ${name} does not exist on this host: pull or load it first`,
    { details: { image: name } },
  );
}
