import type { Clock, Ms, Random } from '#lib';
import { ClusterError, sleep } from '#lib';
import type { LogOptions, Resources } from '#proto';
import { LogStream, Platform, Resources as ResourcesMessage } from '#proto';
import type {
  ContainerPlan,
  ContainerState,
  ContainerStats,
  ContainerUsage,
  HostUsage,
  ExecRequest,
  ExecResult,
  LogRecord,
  Runtime,
  RuntimeInfo,
  MountFiles,
  VolumeContent,
} from '../port.ts';
import type { Programs } from '../program-port.ts';
import { SimulatedImages } from './simulated-images.ts';

export interface SimulatedRuntimeOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Shortest and longest duration of a call; default 1 to 20 ms. */
  readonly callMs?: readonly [Ms, Ms];
  readonly resources?: Resources;
}

/** How a container behaves; see `behaviourOf`. */
export interface SimulatedBehaviour {
  /** Exits after this time with `exitCode`; undefined = keeps running. */
  readonly exitAfterMs?: Ms;
  readonly exitCode?: number;
  /** Exits this long after a stop signal; undefined = ignores all but SIGKILL. */
  readonly stopAfterMs?: Ms;
  /** `start` fails with this error. */
  readonly startError?: string;
}

/** How a process started by `exec` behaves; see `execOf`. */
export interface SimulatedExec {
  /** Default 0. */
  readonly exitCode?: number;
  readonly output?: string;
  /** Default 0. */
  readonly tookMs?: Ms;
}

interface Container {
  readonly plan: ContainerPlan;
  phase: ContainerState['phase'];
  pid: number;
  exitCode: number | undefined;
  exitedAtMs: number;
  /** Processes that run once, by key. */
  readonly processes: Map<string, Process>;
}

interface Process {
  readonly behaviour: SimulatedExec;
  /** Monotonic. */
  readonly endsAtMs: Ms;
}

const wellBehaved: SimulatedBehaviour = { stopAfterMs: 5 };
const firstPid = 1000;
const idleStats: ContainerStats = {
  ...{ cpuUs: 0, memoryBytes: 1 << 20, memoryLimitBytes: undefined, processes: 1 },
  ...{ receivedBytes: 0, sentBytes: 0, readBytes: 0, writtenBytes: 0 },
};
/** How long containerd needs to clean up after an interrupted start. */
const startCleanupMs: Ms = 2_000;

/**
 * A container runtime in memory, deterministic for a seed. It outlives the agent, as containerd does; `reboot` simulates a
 * host power cut.
 *
 * Behaviour comes from `behaviourOf`, or else from the container's environment:
 * `SIM_EXIT_AFTER_MS`, `SIM_EXIT_CODE`, `SIM_STOP_AFTER_MS` (`never` ignores), `SIM_START_ERROR`.
 */
export class SimulatedRuntime implements Runtime {
  readonly images: SimulatedImages;
  behaviourOf: (plan: ContainerPlan) => SimulatedBehaviour = behaviourOfEnvironment;
  /** By default every process succeeds immediately. */
  execOf: (id: string, args: readonly string[]) => SimulatedExec = () => ({});
  statsOf: (id: string) => ContainerStats = () => idleStats;
  /** Set by tests that run programs in containers for clients. */
  programs?: Programs;
  /** The image that filled each volume, by path. */
  readonly filled = new Map<string, string>();
  /** The last content of each volume, by its path. */
  readonly copied = new Map<string, MountFiles>();
  /** The `filesKey`s that have files. */
  readonly keptFiles = new Set<string>();
  /** While true, all calls fail with RUNTIME_UNAVAILABLE; containers keep running. */
  isDown = false;
  /** While true, exits are not reported, until `reportMissedExits` is called. */
  losesExitEvents = false;
  readonly #options: SimulatedRuntimeOptions;
  readonly #containers = new Map<string, Container>();
  readonly #logs = new Map<string, LogRecord[]>();
  readonly #handlers = new Set<(state: ContainerState) => void>();
  #missed: ContainerState[] = [];
  #nextPid = firstPid;
  /** Counts reboots: calls from before a reboot fail. */
  #boot = 0;
  /** Starts in progress. */
  readonly #starts = new Set<{ readonly id: string; isInterrupted: boolean }>();
  /** By container id: when the cleanup after an interrupted start is done; monotonic. */
  readonly #cleanedUpAtMs = new Map<string, Ms>();

  constructor(options: SimulatedRuntimeOptions) {
    this.#options = options;
    this.images = new SimulatedImages(options.clock, options.random.fork('images'), (name) =>
      [...this.#containers.values()].some(({ plan }) => plan.image === name),
    );
  }

  async info(signal: AbortSignal): Promise<RuntimeInfo> {
    await this.#call(signal);
    return {
      name: 'simulated',
      version: '1.0',
      platform: Platform.create({ os: 'linux', architecture: 'amd64' }),
      resources:
        this.#options.resources ??
        ResourcesMessage.create({ cpuNano: 4_000_000_000, memoryBytes: 8 * 2 ** 30, pids: 32_768 }),
      kernelVersion: '6.1.0',
      operatingSystem: 'Simulated Linux',
    };
  }

  async fillVolume({ image, path }: VolumeContent, signal: AbortSignal): Promise<void> {
    await this.#call(signal);
    if (!this.images.has(image))
      throw new ClusterError('IMAGE_NOT_FOUND', `image ${image} does not exist on this host`);
    if (!this.filled.has(path)) this.filled.set(path, image);
  }

  async copyContent(files: MountFiles, signal: AbortSignal): Promise<boolean> {
    await this.#call(signal);
    this.copied.set(files.path, files);
    return true;
  }

  async create(plan: ContainerPlan, signal: AbortSignal): Promise<void> {
    await this.#call(signal);
    if (this.#containers.has(plan.id)) return;
    if (!this.images.has(plan.image))
      throw new ClusterError('IMAGE_NOT_FOUND', `image ${plan.image} does not exist on this host`);
    if (plan.filesKey !== undefined) this.keptFiles.add(plan.filesKey);
    this.#containers.set(plan.id, {
      plan,
      phase: 'created',
      pid: 0,
      exitCode: undefined,
      exitedAtMs: 0,
      processes: new Map(),
    });
  }

  async start(id: string, signal: AbortSignal): Promise<{ readonly pid: number }> {
    await this.#startCall(id, signal);
    const container = this.#containers.get(id);
    if (container === undefined) throw missing(id);
    if (container.phase !== 'created') return { pid: container.pid };
    if ((this.#cleanedUpAtMs.get(id) ?? 0) > this.#options.clock.monotonic())
      throw new ClusterError('IN_USE', `an earlier start of ${id} is still being cleaned up`);
    const behaviour = this.behaviourOf(container.plan);
    if (behaviour.startError !== undefined)
      throw new ClusterError('RUNTIME_ERROR', behaviour.startError);
    container.phase = 'running';
    container.pid = this.#nextPid++;
    this.print(id, `started ${container.plan.args.join(' ')}`);
    if (behaviour.exitAfterMs !== undefined)
      this.#exitLater(id, container, behaviour.exitAfterMs, behaviour.exitCode ?? 0);
    const { pid } = container;
    // The response may arrive after the exit event.
    await this.#call(signal);
    return { pid };
  }

  async kill(id: string, name: string, signal: AbortSignal): Promise<void> {
    await this.#call(signal);
    const container = this.#containers.get(id);
    if (container?.phase !== 'running') return;
    if (name === 'SIGKILL') {
      this.#exitLater(id, container, 1, 137);
      return;
    }
    const { stopAfterMs, exitCode } = this.behaviourOf(container.plan);
    if (stopAfterMs !== undefined) this.#exitLater(id, container, stopAfterMs, exitCode ?? 0);
  }

  async exec(id: string, request: ExecRequest, signal: AbortSignal): Promise<ExecResult> {
    await this.#call(signal);
    const container = this.#containers.get(id);
    if (container?.phase !== 'running') throw missing(id);
    const { clock } = this.#options;
    const { timeoutMs, outputBytesMax } = request;
    const { behaviour, endsAtMs } = this.#process(id, container, request);
    const leftMs = Math.max(0, endsAtMs - clock.monotonic());
    await sleep(clock, Math.min(leftMs, timeoutMs), signal);
    if (this.#containers.get(id)?.phase !== 'running') throw missing(id);
    const { exitCode = 0, output = '' } = behaviour;
    return {
      exitCode: leftMs > timeoutMs ? undefined : exitCode,
      output: output.slice(0, outputBytesMax),
    };
  }

  async remove(id: string, signal: AbortSignal): Promise<void> {
    await this.#call(signal);
    const container = this.#containers.get(id);
    if (container?.phase === 'running') this.#exit(id, container, 137);
    this.#containers.delete(id);
    this.#missed = this.#missed.filter((state) => state.id !== id);
  }

  async removeFiles(key: string, signal: AbortSignal): Promise<void> {
    await this.#call(signal);
    this.keptFiles.delete(key);
  }

  async list(signal: AbortSignal): Promise<readonly ContainerState[]> {
    await this.#call(signal);
    return this.peek();
  }

  onExit(handler: (state: ContainerState) => void): () => void {
    this.#handlers.add(handler);
    return () => this.#handlers.delete(handler);
  }

  async *logs(id: string, options: LogOptions, signal: AbortSignal): AsyncGenerator<LogRecord> {
    await this.#call(signal);
    const all = this.#logs.get(id);
    if (all === undefined) throw missing(id);
    const since = all.filter(({ atMs }) => atMs >= options.sinceMs);
    yield* since.slice(Math.max(0, since.length - (options.tail ?? Infinity)));
    for (let at = all.length; options.follow && this.#containers.has(id); ) {
      if (at < all.length) yield all[at++] as LogRecord;
      else await sleep(this.#options.clock, 100, signal);
    }
  }

  removeLogs(id: string): Promise<void> {
    this.#logs.delete(id);
    return Promise.resolve();
  }

  /** All containers, ascending by id; synchronous. */
  peek(): readonly ContainerState[] {
    return [...this.#containers.keys()].toSorted().map((id) => this.#state(id));
  }

  /** The plan of a container. */
  planOf(id: string): ContainerPlan | undefined {
    return this.#containers.get(id)?.plan;
  }

  /** Containers that have logs. */
  get logIds(): readonly string[] {
    return [...this.#logs.keys()].toSorted();
  }

  /** Makes a running container's process exit. */
  exit(id: string, exitCode: number): void {
    const container = this.#containers.get(id);
    if (container?.phase === 'running') this.#exit(id, container, exitCode);
  }

  /** The agent was killed: starts in progress are interrupted, as containerd does. */
  agentKilled(): void {
    for (const start of this.#starts) {
      start.isInterrupted = true;
      const container = this.#containers.get(start.id);
      if (container?.phase !== 'created') continue;
      container.phase = 'lost';
      this.#cleanedUpAtMs.set(start.id, this.#options.clock.monotonic() + startCleanupMs);
    }
    this.#starts.clear();
  }

  /** The host is rebooted: processes die without exit events, container objects remain. */
  reboot(): void {
    this.#boot++;
    this.#missed = [];
    this.#starts.clear();
    this.#cleanedUpAtMs.clear();
    for (const [id, container] of this.#containers)
      this.#containers.set(id, {
        plan: container.plan,
        phase: container.phase === 'created' ? 'created' : 'lost',
        pid: 0,
        exitCode: undefined,
        exitedAtMs: 0,
        processes: new Map(),
      });
  }

  stats({ id }: Pick<ContainerState, 'id'>): ContainerStats | undefined {
    const container = this.#containers.get(id);
    return container?.phase === 'running' ? this.statsOf(id) : undefined;
  }

  usage(id: string): ContainerUsage | undefined {
    return this.stats({ id });
  }

  /** Only its containers use a simulated host. */
  hostUsage(): HostUsage {
    const all = [...this.#containers.keys()].flatMap((id) => this.usage(id) ?? []);
    return {
      cpuUs: all.reduce((sum, { cpuUs }) => sum + cpuUs, 0),
      memoryBytes: all.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0),
    };
  }

  /** Reports missed exits, as after a reconnect. */
  reportMissedExits(): void {
    for (const state of this.#missed.splice(0)) this.#report(state);
  }

  #process(id: string, { processes }: Container, { key = '', args }: ExecRequest): Process {
    const known = processes.get(key);
    if (known !== undefined) return known;
    const behaviour = this.execOf(id, args);
    const endsAtMs = this.#options.clock.monotonic() + (behaviour.tookMs ?? 0);
    if (key !== '') processes.set(key, { behaviour, endsAtMs });
    return { behaviour, endsAtMs };
  }

  #state(id: string): ContainerState {
    const container = this.#containers.get(id);
    if (container === undefined) throw missing(id);
    const { plan, phase, pid, exitCode, exitedAtMs } = container;
    const { taskId, containerName, labels } = plan;
    return { id, taskId, containerName, labels, phase, pid, exitCode, exitedAtMs };
  }

  #exitLater(id: string, container: Container, delayMs: Ms, exitCode: number): void {
    const { pid } = container;
    this.#options.clock.after(delayMs, () => {
      const isSame = this.#containers.get(id) === container && container.pid === pid;
      if (isSame && container.phase === 'running') this.#exit(id, container, exitCode);
    });
  }

  #exit(id: string, container: Container, exitCode: number): void {
    container.phase = 'exited';
    container.pid = 0;
    container.exitCode = exitCode;
    container.exitedAtMs = this.#options.clock.now();
    this.print(id, `exited ${exitCode}`);
    const state = this.#state(id);
    if (this.losesExitEvents) this.#missed.push(state);
    else this.#options.clock.after(0, () => this.#report(state));
  }

  #report(state: ContainerState): void {
    const times = this.#options.random.next() < 0.1 ? 2 : 1;
    for (let time = 0; time < times; time++) for (const handler of this.#handlers) handler(state);
  }

  /** Adds a line to the output of a container. */
  print(id: string, text: string, stream: LogStream = LogStream.STDOUT): void {
    const line = new TextEncoder().encode(text);
    const atMs = this.#options.clock.now();
    const ends = { isContinued: false, hasNoNewline: false };
    const record = { stream, atMs, line, ...ends };
    const logs = this.#logs.get(id);
    if (logs === undefined) this.#logs.set(id, [record]);
    else logs.push(record);
  }

  /** The part of a start that can be interrupted. */
  async #startCall(id: string, signal: AbortSignal): Promise<void> {
    const start = { id, isInterrupted: false };
    this.#starts.add(start);
    try {
      await this.#call(signal);
    } finally {
      this.#starts.delete(start);
    }
    if (start.isInterrupted)
      throw new ClusterError('CANCELLED', 'the caller disconnected during the call');
  }

  async #call(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { clock, random } = this.#options;
    const [least, most] = this.#options.callMs ?? [1, 20];
    const tookMs = least + (most - least) * random.next();
    const boot = this.#boot;
    if (most > 0) await sleep(clock, tookMs);
    if (boot !== this.#boot)
      throw new ClusterError('RUNTIME_UNAVAILABLE', 'the host was rebooted during the call');
    // Aborted half-way: it may have taken effect.
    if (signal.aborted && random.next() < 0.5) throw signal.reason;
    if (this.isDown)
      throw new ClusterError('RUNTIME_UNAVAILABLE', 'the container runtime does not answer');
  }
}

function missing(id: string): ClusterError {
  return new ClusterError('NOT_FOUND', `container ${id} does not exist`);
}

function behaviourOfEnvironment(plan: ContainerPlan): SimulatedBehaviour {
  const read = (name: string): string | undefined =>
    plan.env.find((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1);
  const exitAfter = read('SIM_EXIT_AFTER_MS');
  const exitCode = read('SIM_EXIT_CODE');
  const stopAfter = read('SIM_STOP_AFTER_MS');
  const startError = read('SIM_START_ERROR');
  return {
    ...(exitAfter === undefined ? {} : { exitAfterMs: Number(exitAfter) }),
    ...(exitCode === undefined ? {} : { exitCode: Number(exitCode) }),
    ...(startError === undefined ? {} : { startError }),
    ...(stopAfter === undefined
      ? wellBehaved
      : stopAfter === 'never'
        ? {}
        : { stopAfterMs: Number(stopAfter) }),
  };
}
