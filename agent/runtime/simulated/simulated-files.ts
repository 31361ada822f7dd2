import { ClusterError } from '#lib';
import { TaskVolume } from '#proto';
import type { HostFiles, TaskFiles, TaskFilesRequest } from '../../host/host-files.ts';
import type { PayloadFile } from '../../host/payload-files.ts';
import type { TaskMounts } from '../../volumes/task-mounts.ts';
import { SimulatedVolumes } from './simulated-volumes.ts';

/** The files of a simulated host: only paths, no content. */
export class SimulatedFiles implements HostFiles {
  readonly clusterVolumes = new SimulatedVolumes();
  readonly #tasks = new Set<string>();
  /** Secrets and configs by `task/container/path`. */
  readonly payloads = new Map<string, PayloadFile>();
  readonly volumes = new Set<string>();
  /** Existing paths for bind mounts. */
  readonly present = new Set<string>();
  /** The names of the scratch volumes, by task. */
  readonly scratch = new Map<string, Set<string>>();
  /** The mounted subpaths, by task. */
  readonly pinned = new Map<string, Set<string>>();
  /** The groups that volumes were given to, by path. */
  readonly groups = new Map<string, number>();

  readonly mounts: TaskMounts = {
    scratch: (taskId, { name }) => {
      this.#tasks.add(taskId);
      this.scratch.set(taskId, new Set(this.scratch.get(taskId)).add(name));
      return Promise.resolve(`/tasks/${taskId}/scratch/${name}`);
    },
    removeScratch: (taskId) => Promise.resolve(void this.scratch.delete(taskId)),
    giveToGroup: (root, gid) => Promise.resolve(void this.groups.set(root, gid)),
    openToAll: () => Promise.resolve(),
    pinPath: (taskId, key) => `/subpaths/${taskId}/${key}`,
    pin: (taskId, _, { root, path }) => {
      this.pinned.set(taskId, new Set(this.pinned.get(taskId)).add(`${root}/${path}`));
      return Promise.resolve();
    },
    unpin: (taskId) => Promise.resolve(void this.pinned.delete(taskId)),
    createMountPoint: () => Promise.resolve(),
  };

  prepareTask({ taskId, payloads }: TaskFilesRequest): Promise<TaskFiles> {
    this.#tasks.add(taskId);
    for (const file of payloads) this.payloads.set(`${taskId}/${file.key}`, file);
    const directory = `/tasks/${taskId}`;
    return Promise.resolve({
      hostsPath: `${directory}/hosts`,
      hostnamePath: `${directory}/hostname`,
      resolverPath: `${directory}/resolv.conf`,
      socketPath: `${directory}/socket`,
      payloadPaths: new Map(payloads.map(({ key }) => [key, `/payloads/${taskId}/${key}`])),
    });
  }

  prepareMessage(taskId: string, containerName: string): Promise<string> {
    return Promise.resolve(`/tasks/${taskId}/${containerName}.message`);
  }

  readMessage(): string {
    return '';
  }

  volume(name: string): Promise<string> {
    this.volumes.add(name);
    return Promise.resolve(`/volumes/${name}/_data`);
  }

  removeVolume(name: string): Promise<void> {
    this.volumes.delete(name);
    return Promise.resolve();
  }

  checkConversion(name: string): Promise<void> {
    if (this.volumes.has(name)) return Promise.resolve();
    return Promise.reject(new ClusterError('NOT_FOUND', `the node has no /volumes/${name}/_data`));
  }

  async convertVolume(name: string, to: Pick<TaskVolume, 'volumeId' | 'epoch'>): Promise<void> {
    await this.checkConversion(name);
    this.volumes.delete(name);
    await this.clusterVolumes.open(TaskVolume.create({ ...to, isNew: true }));
  }

  listVolumes(): Promise<readonly string[]> {
    return Promise.resolve([...this.volumes].toSorted());
  }

  hasClusterVolumes(): Promise<boolean> {
    return Promise.resolve(this.clusterVolumes.copies().length > 0);
  }

  anonymousVolume(taskId: string, key: string): Promise<string> {
    this.#tasks.add(taskId);
    return Promise.resolve(`/tasks/${taskId}/volumes/${key.replaceAll('/', '_')}`);
  }

  exists(path: string): Promise<boolean> {
    return Promise.resolve(this.present.has(path));
  }

  createDirectory(path: string): Promise<string> {
    this.present.add(path);
    return Promise.resolve(path);
  }

  /** Simulated volumes have no files, so every file is assumed to be there. */
  isFile(): Promise<boolean> {
    return Promise.resolve(true);
  }

  removePayloads(taskId: string): Promise<void> {
    for (const key of this.payloads.keys())
      if (key.startsWith(`${taskId}/`)) this.payloads.delete(key);
    return Promise.resolve();
  }

  removeTask(taskId: string): Promise<void> {
    for (const known of [this.#tasks, this.scratch, this.pinned]) known.delete(taskId);
    return this.removePayloads(taskId);
  }

  listTasks(): Promise<readonly string[]> {
    return Promise.resolve([...this.#tasks].toSorted());
  }
}
