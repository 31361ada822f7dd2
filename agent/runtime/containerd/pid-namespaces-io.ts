/**
 * The process namespaces of tasks whose containers share one. A namespace ends with its first process, so that is a
 * container of its own, which only sleeps. It has no image: it runs the host's `sleep`, and is confined like any other
 * container, because those of the task can see it.
 */
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import * as wire from '#proto/containerd';
import { Resources, SecurityOptions } from '#proto';
import type { ContainerMount, ContainerPlan } from '../port.ts';
import type { ContainerdConnection } from './connection-io.ts';
import type { ContainerObjects } from './container-objects-io.ts';
import type { ContainerTasks } from './container-tasks-io.ts';
import type { OciSpec } from './oci/oci-types.ts';
import { removeShimSocket } from './shim-io.ts';

export interface PidNamespaceOptions {
  /** Holds `TASK/ns`, a link to the task's namespace. */
  readonly folder: string;
  readonly containerd: ContainerdConnection;
  readonly objects: ContainerObjects;
  readonly tasks: ContainerTasks;
  /** With the host's default confinement. */
  readonly specOf: (plan: ContainerPlan) => Promise<OciSpec>;
}

/** Task ids never begin with a dot. */
const rootName = '.root';

/** Without a dot, so that it is not taken for a container of the task. */
const holderOf = (taskId: string): string => `${taskId}-pid`;

const programMounts = (): readonly ContainerMount[] =>
  ['/usr/bin', '/usr/lib', '/usr/lib64', '/bin', '/lib', '/lib64']
    .filter(existsSync)
    .map((target) => ({
      kind: 'bind',
      source: realpathSync(target),
      target,
      isReadOnly: true,
      sizeBytes: 0,
      mode: 0,
    }));

const holderPlan = (id: string): ContainerPlan => ({
  id,
  taskId: id,
  containerName: '',
  image: '',
  // With SIGCHLD ignored, the kernel reaps the orphans that it inherits.
  args: ['env', '--ignore-signal=CHLD', 'sleep', 'infinity'],
  env: ['PATH=/usr/bin:/bin'],
  workingDirectory: '/',
  user: '',
  groups: [],
  hostname: '',
  mounts: programMounts(),
  isRootReadOnly: true,
  // A harmless capability that containers lack: the kernel then refuses them its files and memory in /proc.
  capabilityAdd: ['CAP_LEASE'],
  capabilityDrop: ['ALL'],
  isPrivileged: false,
  security: SecurityOptions.create({ noNewPrivileges: true }),
  devices: [],
  hasInit: false,
  ulimits: [],
  oomScoreAdj: 0,
  tty: false,
  isAttached: false,
  sysctls: {},
  limits: Resources.create({ memoryBytes: 64 << 20, pids: 64 }),
  reservations: undefined,
  memorySwapBytes: undefined,
  networkNamespacePath: '',
  labels: {},
});

export class PidNamespaces {
  readonly #options: PidNamespaceOptions;

  constructor(options: PidNamespaceOptions) {
    this.#options = options;
  }

  /** For the OCI spec; valid after `open`. */
  pathOf(taskId: string): string {
    return join(this.#options.folder, taskId, 'ns');
  }

  /** Call before each start of a container: the link names a pid, which may have been reused. Idempotent. */
  async open(taskId: string, signal: AbortSignal): Promise<void> {
    const found = await this.#options.tasks.find(holderOf(taskId), signal);
    const isRunning = found?.status === wire.ProcessStatus.RUNNING;
    const pid = isRunning ? found.pid : await this.#start(taskId, signal);
    rmSync(this.pathOf(taskId), { force: true });
    symlinkSync(`/proc/${pid}/ns/pid`, this.pathOf(taskId));
  }

  /** Call when a task has no container left. */
  async close(taskId: string, signal: AbortSignal): Promise<void> {
    const { folder, containerd, objects, tasks } = this.#options;
    if (!existsSync(join(folder, taskId))) return;
    await tasks.remove(holderOf(taskId), signal);
    await objects.removeWithoutImage(holderOf(taskId), signal);
    removeShimSocket(containerd, holderOf(taskId));
    rmSync(join(folder, taskId), { recursive: true, force: true });
  }

  /** Closes those whose last container was removed right before the agent crashed. */
  async sweep(signal: AbortSignal): Promise<void> {
    const { folder, objects } = this.#options;
    if (!existsSync(folder)) return;
    const containers = await objects.list(signal);
    for (const name of readdirSync(folder))
      if (name !== rootName && !containers.some(({ id }) => id.startsWith(`${name}.`)))
        await this.close(name, signal);
  }

  async #start(taskId: string, signal: AbortSignal): Promise<number> {
    const { folder, objects, tasks, specOf } = this.#options;
    const id = holderOf(taskId);
    await this.close(taskId, signal);
    for (const name of [rootName, taskId])
      mkdirSync(join(folder, name), { recursive: true, mode: 0o700 });
    const { linux, ...rest } = await specOf(holderPlan(id));
    const spec = {
      ...rest,
      root: { path: realpathSync(join(folder, rootName)), readonly: true },
      linux: { ...linux, namespaces: [...linux.namespaces, { type: 'network' }] },
    };
    await objects.createWithoutImage(id, spec, signal);
    const prepared = { mounts: [], tty: false, isAttached: false, terminal: undefined };
    return await tasks.start(id, prepared, { stdout: '', stderr: '' }, signal);
  }
}
