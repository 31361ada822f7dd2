/** containerd tasks, the processes of containers. Stopping or deleting a task that does not exist succeeds. */
import * as wire from '#proto/containerd';
import { ClusterError, GrpcStatus, messageOf } from '#lib';
import { alreadyExists, isNotFound, statusOf, unless } from './connection-io.ts';
import type { ContainerdConnection } from './connection-io.ts';
import type { Prepared } from './container-objects-io.ts';
import type { LogTargets } from './logs/logs-io.ts';
import { shortReason } from './states.ts';

/** Deadline for a container to exit after SIGKILL. */
const killDeadlineMs = 15_000;
export const killSignal = 9;

export class ContainerTasks {
  readonly #containerd: ContainerdConnection;

  constructor(containerd: ContainerdConnection) {
    this.#containerd = containerd;
  }

  /** Returns the pid, even if it is already running. IN_USE; RUNTIME_ERROR with the OCI runtime's error. */
  async start(
    id: string,
    prepared: Prepared,
    targets: LogTargets & { readonly stdin?: string },
    signal: AbortSignal,
  ): Promise<number> {
    const { create, start, resizePty } = wire.TasksService;
    const request = wire.CreateTaskRequest.create({
      containerId: id,
      rootfs: prepared.mounts,
      terminal: prepared.tty,
      ...targets,
    });
    try {
      await this.#containerd.call(create, request, { signal });
    } catch (error) {
      // containerd needs about 2 s to clean up a task whose caller disappeared during its creation.
      if (/\bmkdir \S+: file exists/.test(messageOf(error)))
        throw new ClusterError(
          'IN_USE',
          `containerd is still cleaning up an earlier start of ${id}`,
          { cause: error, details: { container: id } },
        );
      if (!alreadyExists(error)) throw startError(id, error);
      const process = await this.find(id, signal);
      const isCreated = process?.status === wire.ProcessStatus.CREATED;
      if (process !== undefined && !isCreated) return process.pid;
    }
    if (prepared.terminal !== undefined) {
      const size = { width: prepared.terminal.columns, height: prepared.terminal.rows };
      const resized = this.#containerd.call(
        resizePty,
        { containerId: id, execId: '', ...size },
        { signal },
      );
      // The client sends its size again.
      await resized.catch(() => undefined);
    }
    try {
      return (await this.#containerd.call(start, { containerId: id, execId: '' }, { signal })).pid;
    } catch (error) {
      throw startError(id, error);
    }
  }

  /** Creates the container's process with all its mounts, without starting its program. */
  async mount(id: string, rootfs: Prepared['mounts'], signal: AbortSignal): Promise<void> {
    const request = wire.CreateTaskRequest.create({ containerId: id, rootfs });
    await unless(
      alreadyExists,
      this.#containerd.call(wire.TasksService.create, request, { signal }),
    );
  }

  async find(id: string, signal: AbortSignal): Promise<wire.Process | undefined> {
    const { get } = wire.TasksService;
    try {
      return (await this.#containerd.call(get, { containerId: id, execId: '' }, { signal }))
        .process;
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }

  /** By container id. */
  async list(signal: AbortSignal): Promise<ReadonlyMap<string, wire.Process>> {
    const { list } = wire.TasksService;
    const { tasks } = await this.#containerd.call(list, { filter: '' }, { signal });
    return new Map(tasks.map((task) => [task.id || task.containerId, task]));
  }

  /** Signals the main process; when that exits, the kernel kills the rest of its pid namespace. */
  async kill(id: string, number: number, signal: AbortSignal): Promise<void> {
    const { kill } = wire.TasksService;
    const request = wire.KillRequest.create({ containerId: id, signal: number });
    const isGone = (error: unknown): boolean =>
      isNotFound(error) || /already finished|not running/.test(messageOf(error));
    await unless(isGone, this.#containerd.call(kill, request, { signal }));
  }

  /**
   * Kills the container if it is running. If its shim has exited, waits until containerd has cleaned up.
   * DEADLINE_EXCEEDED if the process survives SIGKILL.
   */
  async remove(id: string, signal: AbortSignal): Promise<void> {
    if (await this.#delete(id, signal)) return;
    await this.kill(id, killSignal, signal);
    const { wait } = wire.TasksService;
    const call = { signal, deadlineMs: killDeadlineMs };
    await unless(isNotFound, this.#containerd.call(wait, { containerId: id, execId: '' }, call));
    if (await this.#delete(id, signal)) return;
    throw new ClusterError('RUNTIME_ERROR', `container ${id} did not exit`);
  }

  /** False if it is still running. */
  async #delete(id: string, signal: AbortSignal): Promise<boolean> {
    const remove = () =>
      this.#containerd.call(wire.TasksService.delete, { containerId: id }, { signal });
    try {
      // containerd reports the lost shim once it has cleaned up: the next call finds nothing.
      await remove().catch((error: unknown) => {
        if (!/ttrpc: closed/.test(messageOf(error))) throw error;
        return remove();
      });
      return true;
    } catch (error) {
      if (isNotFound(error)) return true;
      const isRunning = statusOf(error) === GrpcStatus.FAILED_PRECONDITION;
      if (isRunning || /cannot delete a running process/.test(messageOf(error))) return false;
      throw error;
    }
  }
}

function startError(id: string, error: unknown): unknown {
  const isOurs = error instanceof ClusterError;
  if (isOurs && ['RUNTIME_UNAVAILABLE', 'CANCELLED'].includes(error.code)) return error;
  return new ClusterError(
    'RUNTIME_ERROR',
    `starting container failed: ${shortReason(messageOf(error))}`,
    { cause: error, details: { container: id } },
  );
}
