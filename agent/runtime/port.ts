/**
 * Port for the container runtime. Real: containerd (`containerd/`); simulated: `simulated/simulated-runtime.ts`. All calls
 * are idempotent by id and can be aborted. Errors are `ClusterError`s; their codes are listed at each call.
 */
import type { StoredImage } from '#archive/images-io';
import type {
  DeviceMapping,
  ExecProcess,
  SecurityOptions,
  Ulimit,
  ImageInfo,
  LogOptions,
  Platform,
  RegistryAuth,
  Resources,
} from '#proto';
import type { LogRecord, LogStore } from './log-port.ts';
import type { Programs } from './program-port.ts';
import type { PruneResult, PruneRequest } from './prune-request.ts';
import type { Registries } from './registry-port.ts';
import type { ImageSharing } from './sharing-port.ts';

export interface RuntimeInfo {
  readonly name: string;
  readonly version: string;
  readonly platform: Platform;
  /** Total resources of the host, which reservations are checked against. */
  readonly resources: Resources;
  readonly kernelVersion: string;
  readonly operatingSystem: string;
}

/** Settings of an image's HEALTHCHECK; 0 and an empty test = not set. */
export interface ImageHealthCheck {
  /** "NONE"; "CMD" and arguments; "CMD-SHELL" and a line for the shell. */
  readonly test: readonly string[];
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly startPeriodMs: number;
  readonly startIntervalMs: number;
  readonly retries: number;
}

/** Defaults from an image's config; the spec overrides them. */
export interface ImageConfig {
  readonly digest: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly env: readonly string[];
  readonly workingDirectory: string;
  readonly user: string;
  readonly stopSignal: string;
  readonly volumes: readonly string[];
  /** Undefined = none. */
  readonly health?: ImageHealthCheck;
  /** The shell for `health` commands; undefined = /bin/sh -c. */
  readonly shell?: readonly string[];
}

export interface ImageProgressEvent {
  readonly status: string;
  readonly bytesDone: number;
  readonly bytesTotal: number;
}

export interface Images {
  /** The image if it is on this host and unpacked. */
  find(name: string, signal: AbortSignal): Promise<ImageConfig | undefined>;
  /**
   * Downloads and unpacks an image; joins a pull of the same image that is in progress. After an abort, downloaded bytes are
   * kept for another attempt unless `isKeptOnAbort` is false.
   * IMAGE_NOT_FOUND, REGISTRY_UNAUTHORIZED, REGISTRY_UNAVAILABLE, IMAGE_INVALID.
   */
  pull(
    name: string,
    auth: RegistryAuth | undefined,
    onProgress: (event: ImageProgressEvent) => void,
    signal: AbortSignal,
    isKeptOnAbort?: boolean,
  ): Promise<ImageConfig>;
  /** The current digest of the name in its registry. Fails like `pull`. */
  digestAtRegistry(
    name: string,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
  ): Promise<string>;
  /**
   * An OCI or docker archive (tar, or tar.gz); resolves to the names of its images. IMAGE_INVALID.
   * `atMs`: when it was loaded; default now. `isPartial`: missing layers come from other nodes.
   */
  load(
    archive: AsyncIterable<Uint8Array>,
    name: string,
    signal: AbortSignal,
    atMs?: number,
    isPartial?: boolean,
  ): Promise<readonly string[]>;
  list(signal: AbortSignal): Promise<readonly ImageInfo[]>;
  /** For reading its blobs. NOT_FOUND. Missing on a host that does not store them. */
  open?(name: string, signal: AbortSignal): Promise<StoredImage>;
  /** Records that tasks use these images now. */
  markUsed(names: readonly string[], signal: AbortSignal): Promise<void>;
  /** Removes unused images. */
  prune(request: PruneRequest, signal: AbortSignal): Promise<PruneResult>;
  /** Usage of the disk that holds the images, 0 to 100; 0 = unknown. */
  diskPercent(signal: AbortSignal): Promise<number>;
  /** NOT_FOUND; IN_USE if a container uses it and `force` is false. */
  remove(name: string, force: boolean, signal: AbortSignal): Promise<void>;
}

export interface ContainerMount {
  readonly kind: 'bind' | 'tmpfs';
  /** bind: an absolute path on the host. */
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
  /** bind: what the host mounts on the source later appears in the container too. */
  readonly isSlave?: boolean;
  /** tmpfs: 0 = the kernel's default. */
  readonly sizeBytes: number;
  readonly mode: number;
}

/** All settings of a container, with all defaults resolved. */
export interface ContainerPlan {
  /** `<task id>.<container name>`. */
  readonly id: string;
  readonly taskId: string;
  readonly containerName: string;
  readonly image: string;
  readonly args: readonly string[];
  readonly env: readonly string[];
  /** Set if `args` and `env` may have secrets, which the runtime then writes only to this file in memory. */
  readonly specPath?: string;
  readonly workingDirectory: string;
  readonly user: string;
  readonly groups: readonly string[];
  readonly hostname: string;
  readonly mounts: readonly ContainerMount[];
  readonly isRootReadOnly: boolean;
  readonly capabilityAdd: readonly string[];
  readonly capabilityDrop: readonly string[];
  /** All capabilities and devices of the host, without seccomp, AppArmor and masked paths. */
  readonly isPrivileged: boolean;
  readonly security: SecurityOptions;
  readonly devices: readonly DeviceMapping[];
  /** Runs the host's init program as PID 1. */
  readonly hasInit: boolean;
  readonly ulimits: readonly Ulimit[];
  readonly oomScoreAdj: number;
  readonly tty: boolean;
  /** Connected with `Programs.attach` instead of the log alone. */
  readonly isAttached: boolean;
  /** Unless it is attached, reading from stdin blocks instead of ending. */
  readonly hasOpenInput?: boolean;
  /** Its changes to the image's files outlive it, and the next container with this key, `files-...`, has them. See `removeFiles`. */
  readonly filesKey?: string | undefined;
  /** It is never started, and `Programs` can read and write its files once it is created. */
  readonly isForCopying?: boolean;
  readonly sysctls: Readonly<Record<string, string>>;
  readonly limits: Resources | undefined;
  readonly reservations: Resources | undefined;
  /** Replaces the weight that the CPU reservation gives; 1,024 is the default. */
  readonly cpuShares?: number | undefined;
  /** Memory and swap together; -1 = unlimited, undefined = the default. */
  readonly memorySwapBytes: number | undefined;
  /** The task's network namespace, e.g. /run/netns/ts-abc; empty = the host's. */
  readonly networkNamespacePath: string;
  /** It joins the process namespace of its task instead of having its own. */
  readonly isPidShared?: boolean;
  /** Stored with the container object; `list` returns them. */
  readonly labels: Readonly<Record<string, string>>;
}

export interface ContainerState {
  readonly id: string;
  readonly taskId: string;
  readonly containerName: string;
  readonly labels: Readonly<Record<string, string>>;
  /**
   * lost: it is not running and its exit status is unknown, or its start was interrupted because the host or agent went down.
   */
  readonly phase: 'created' | 'running' | 'exited' | 'lost';
  /** 0 unless running. */
  readonly pid: number;
  /** Only if exited; 128 plus the signal number after a signal, as in a shell. */
  readonly exitCode: number | undefined;
  /** Milliseconds since the epoch; 0 unless exited. */
  readonly exitedAtMs: number;
  /** Exited, and the OOM killer had killed one of its processes. */
  readonly isOutOfMemory?: boolean;
}

export type { LogRecord };

export interface ExecRequest {
  /**
   * Identifies a process that runs once in its container: another call with the same key waits for it or gets its result,
   * even after an agent restart. An abort leaves it running.
   */
  readonly key?: string;
  readonly args: readonly string[];
  /** Unset = the container's settings. */
  readonly process?: Pick<ExecProcess, 'user' | 'workingDirectory' | 'env'>;
  /** After this, the process and its children are killed. */
  readonly timeoutMs: number;
  /** Further output is discarded. */
  readonly outputBytesMax: number;
}

export interface ExecResult {
  /** Undefined if it was killed at its time-out. */
  readonly exitCode: number | undefined;
  /** stdout and stderr. */
  readonly output: string;
}

/** A running container's resource usage. Counters start when it starts. */
export interface ContainerStats {
  readonly cpuUs: number;
  readonly memoryBytes: number;
  /** Undefined = the host's memory. */
  readonly memoryLimitBytes: number | undefined;
  readonly processes: number;
  /** Counted for the network namespace, which a task's containers share; 0 in the host's namespace. */
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
}

/** The part of `ContainerStats` that is sampled continuously. */
export type ContainerUsage = Pick<ContainerStats, 'cpuUs' | 'memoryBytes'>;

/** The usage of all processes of the host. */
export interface HostUsage {
  /** CPU time since the host's start. */
  readonly cpuUs: number;
  /** Excludes what the kernel can reclaim. */
  readonly memoryBytes: number;
}

export interface VolumeContent {
  readonly image: string;
  /** Absolute path in the image. */
  readonly target: string;
  /** The volume's directory on the host. */
  readonly path: string;
}

/** Files for a volume that a container mounts at `target`. */
export interface MountFiles extends VolumeContent {
  /** An encoded `MountContent`. */
  readonly content: Uint8Array;
  /** The container's user; empty = root. */
  readonly user: string;
  readonly isWriter: boolean;
}

export interface Runtime {
  readonly images: Images;
  /** Undefined if images do not come from registries. */
  readonly registries?: Registries;
  /** Undefined if the host does not exchange images with others. */
  readonly sharing?: ImageSharing;
  /** Undefined on a simulated host. */
  readonly programs?: Programs;
  /** Undefined on a simulated host, where logs end with their task. */
  readonly logStore?: LogStore;
  /** RUNTIME_UNAVAILABLE if it does not respond. */
  info(signal: AbortSignal): Promise<RuntimeInfo>;
  /**
   * Copies the image's content at the mount target into an empty volume, with owners and modes, completely or not at
   * all. IMAGE_NOT_FOUND, RUNTIME_ERROR (for example a full disk).
   */
  fillVolume(volume: VolumeContent, signal: AbortSignal): Promise<void>;
  /** Copies the files for the container's user. False, without a change, if containers have written to the volume. */
  copyContent(files: MountFiles, signal: AbortSignal): Promise<boolean>;
  /** Creates snapshot and container object, without starting it. IMAGE_NOT_FOUND, INVALID_SPEC, RUNTIME_ERROR. */
  create(plan: ContainerPlan, signal: AbortSignal): Promise<void>;
  /**
   * NOT_FOUND; RUNTIME_ERROR with the OCI runtime's error (command not found, ...); IN_USE while an earlier, interrupted
   * start of it is being cleaned up.
   */
  start(id: string, signal: AbortSignal): Promise<{ readonly pid: number }>;
  /** `name`: e.g. SIGTERM. Succeeds if the container has exited or does not exist. */
  kill(id: string, name: string, signal: AbortSignal): Promise<void>;
  /**
   * Runs another process in a running container. NOT_FOUND if the container is not running; RUNTIME_ERROR if the
   * process cannot be started; INVALID_ARGUMENT for an unknown user. An abort kills the process.
   */
  exec(id: string, request: ExecRequest, signal: AbortSignal): Promise<ExecResult>;
  /** Kills the container if it is running, and removes it with its snapshot. The log stays until `removeLogs`. */
  remove(id: string, signal: AbortSignal): Promise<void>;
  /** Removes what containers with this `filesKey` have left, if anything. */
  removeFiles(key: string, signal: AbortSignal): Promise<void>;
  list(signal: AbortSignal): Promise<readonly ContainerState[]>;
  /** Undefined if the container has exited. */
  stats(container: Pick<ContainerState, 'id' | 'pid'>): ContainerStats | undefined;
  /** Like `stats`, at a fraction of the cost. */
  usage(id: string): ContainerUsage | undefined;
  /** Undefined if it cannot be read. */
  hostUsage(): HostUsage | undefined;
  /**
   * Reports each exit at least once, including those during a lost connection to the runtime, but none of an earlier container
   * with the same id. Returns a function to unsubscribe.
   */
  onExit(handler: (state: ContainerState) => void): () => void;
  /** `follow` ends with the container, or later, once `mayRestart` is false. */
  logs(
    id: string,
    options: LogOptions,
    signal: AbortSignal,
    mayRestart?: () => boolean,
  ): AsyncIterable<LogRecord>;
  removeLogs(id: string): Promise<void>;
}
