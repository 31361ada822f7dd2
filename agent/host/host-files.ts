/** Port for the host files and directories that tasks need. Real: `host-files-io.ts`. */
import type { DnsConfig, TaskVolume } from '#proto';
import type { ClusterVolumes } from '../volumes/cluster-volumes.ts';
import type { TaskMounts } from '../volumes/task-mounts.ts';
import type { PayloadFile } from './payload-files.ts';

export interface TaskFilesRequest {
  readonly taskId: string;
  readonly hostname: string;
  readonly domainName?: string;
  /** The task's own addresses for /etc/hosts; empty ones are ignored. */
  readonly addresses: readonly string[];
  /** This host's DNS servers for the task; if empty, the task uses the servers in the host's resolv.conf. */
  readonly gateways: readonly string[];
  readonly dns: DnsConfig | undefined;
  /** Additional entries for /etc/hosts: "name:address". */
  readonly hosts: readonly string[];
  /** Secrets and configs of its containers. */
  readonly payloads: readonly PayloadFile[];
  /** Whether a container needs the socket for Docker's API. */
  readonly hasSocket?: boolean;
}

/** Paths on the host of the files that every container of a task shares. */
export interface TaskFiles {
  readonly hostsPath: string;
  readonly hostnamePath: string;
  readonly resolverPath: string;
  /** Of the socket for Docker's API, if the task has one. */
  readonly socketPath?: string | undefined;
  /** Paths of the secrets and configs by `container/path`; on a tmpfs. */
  readonly payloadPaths: ReadonlyMap<string, string>;
}

/** All calls are idempotent. RUNTIME_ERROR for disk errors. */
export interface HostFiles {
  readonly clusterVolumes: ClusterVolumes;
  readonly mounts: TaskMounts;
  /** Writes /etc/hosts, /etc/hostname, /etc/resolv.conf, secrets and configs of a task. */
  prepareTask(request: TaskFilesRequest): Promise<TaskFiles>;
  /** Creates an empty file for a container's termination message, which every user may write. After `prepareTask`. */
  prepareMessage(taskId: string, containerName: string): Promise<string>;
  /** The start of that file; empty if it cannot be read. */
  readMessage(taskId: string, containerName: string): string;
  /** The directory of a named volume, created if it does not exist. It outlives all tasks. */
  volume(name: string): Promise<string>;
  /** Removes a named volume, which need not exist. Its data is deleted in the background. */
  removeVolume(name: string): Promise<void>;
  /** Fails as `convertVolume` would, and changes nothing. */
  checkConversion(name: string): Promise<void>;
  /** Makes a named volume the data of a cluster volume that has none here. NOT_FOUND once that is done. */
  convertVolume(name: string, to: Pick<TaskVolume, 'volumeId' | 'epoch'>): Promise<void>;
  /** Existing named volumes, ascending. */
  listVolumes(): Promise<readonly string[]>;
  /** Whether the host has a folder of any cluster volume, current or not. */
  hasClusterVolumes(): Promise<boolean>;
  /** The directory of an anonymous volume; `removeTask` removes it. */
  anonymousVolume(taskId: string, key: string): Promise<string>;
  exists(path: string): Promise<boolean>;
  /** With its parents. Returns `path`. */
  createDirectory(path: string): Promise<string>;
  /** Whether a path on a local disk is a regular file, and not a link to one. */
  isFile(path: string): Promise<boolean>;
  /** Removes the secrets, configs and socket of a task. */
  removePayloads(taskId: string): Promise<void>;
  /** Removes the files, mounts, and anonymous and scratch volumes of a task, which need not exist. */
  removeTask(taskId: string): Promise<void>;
  /** Tasks that have files here. */
  listTasks(): Promise<readonly string[]>;
}
