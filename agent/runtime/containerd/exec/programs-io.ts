/** The `Programs` port on containerd. */
import { ProcessStatus, TasksService } from '#proto/containerd';
import { ClusterError } from '#lib';
import { RootFolder } from '#archive/tar-io';
import type { Clock } from '#lib';
import type { ExecProcess, ReadFiles, WriteFiles } from '#proto';
import type { Programs, RunningProgram } from '../../program-port.ts';
import type { Shell } from '../../../host/shell-io.ts';
import type { AttachedContainers } from './attached-containers-io.ts';
import { isNotFound } from '../connection-io.ts';
import type { ContainerdConnection } from '../connection-io.ts';
import { isContainerProcess } from '../direct-signal-io.ts';
import { readFiles, writeFiles } from './files-program-io.ts';
import { processFor } from './exec-process.ts';
import type { FirstProcesses, ProcessSpec } from '../oci/process-spec-io.ts';
import { startDetached, startExec } from './start-exec-io.ts';

export interface ProgramsOptions {
  readonly containerd: ContainerdConnection;
  readonly processes: FirstProcesses;
  /** For named pipes. */
  readonly pipeFolder: string;
  readonly clock: Clock;
  readonly shell: Shell;
  readonly attached: AttachedContainers;
}

export class ContainerPrograms implements Programs {
  readonly #options: ProgramsOptions;

  constructor(options: ProgramsOptions) {
    this.#options = options;
  }

  async run(id: string, process: ExecProcess, signal: AbortSignal): Promise<RunningProgram> {
    const spec = await this.specOf(id, process, signal);
    if (process.isDetached) return await startDetached({ ...this.#options, id, spec }, signal);
    const { terminal, hasInput } = process;
    return await startExec({ ...this.#options, id, spec, terminal, hasInput }, signal);
  }

  /** NOT_FOUND if the container is not running; INVALID_ARGUMENT for an unknown user. */
  async specOf(id: string, process: ExecProcess, signal: AbortSignal): Promise<ProcessSpec> {
    const first = await this.#options.processes.of(id, signal);
    const root = await this.#rootOf(id, signal);
    try {
      const [passwd, group] = [await root.readText('etc/passwd'), await root.readText('etc/group')];
      return processFor(first, process, { passwd, group });
    } finally {
      await root.close();
    }
  }

  attach(id: string, signal: AbortSignal): Promise<RunningProgram> {
    return this.#options.attached.claim(id, signal);
  }

  async readFiles(id: string, request: ReadFiles, signal: AbortSignal): Promise<RunningProgram> {
    return await readFiles(await this.#rootOf(id, signal), request);
  }

  async writeFiles(id: string, request: WriteFiles, signal: AbortSignal): Promise<RunningProgram> {
    return await writeFiles(await this.#rootOf(id, signal), request);
  }

  async #rootOf(id: string, signal: AbortSignal): Promise<RootFolder> {
    const request = { containerId: id, execId: '' };
    try {
      const { process } = await this.#options.containerd.call(TasksService.get, request, {
        signal,
      });
      if (process?.status === ProcessStatus.RUNNING || process?.status === ProcessStatus.CREATED) {
        const root = await RootFolder.open(`/proc/${process.pid}/root`, 'inside');
        // The pid may have been reused by another process in the meantime.
        if (isContainerProcess(id, process.pid)) return root;
        await root.close();
      }
    } catch (error) {
      if (!isNotFound(error) && !isGone(error)) throw error;
    }
    throw new ClusterError('NOT_FOUND', `container ${id} is not running`);
  }
}

/** The process has already exited. */
const isGone = (error: unknown): boolean =>
  ['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '');
