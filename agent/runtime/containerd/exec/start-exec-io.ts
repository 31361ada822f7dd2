/** Starts a client-requested process in a running container. */
import { join } from 'node:path';
import * as wire from '#proto/containerd';
import { ClusterError, hasCode, messageOf } from '#lib';
import type { Clock, Ms } from '#lib';
import type { TerminalSize } from '#proto';
import type { Shell } from '../../../host/shell-io.ts';
import type { RunningProgram } from '../../program-port.ts';
import { AttachedProcess } from './attached-process-io.ts';
import { isNotFound } from '../connection-io.ts';
import type { ContainerdConnection } from '../connection-io.ts';
import { exitCodeOf } from '../exit-code-io.ts';
import { Pipes } from './pipes-io.ts';
import { newExecId, processSpec } from '../oci/process-spec-io.ts';
import type { ProcessSpec } from '../oci/process-spec-io.ts';
import { shortReason } from '../states.ts';

const cleanupMs: Ms = 15_000;

export interface StartExecOptions {
  readonly containerd: ContainerdConnection;
  readonly pipeFolder: string;
  /** Creates the pipes. */
  readonly shell: Shell;
  readonly clock: Clock;
  readonly id: string;
  readonly spec: ProcessSpec;
  readonly terminal: TerminalSize | undefined;
  readonly hasInput: boolean;
}

/** NOT_FOUND if the container is not running; RUNTIME_ERROR if the process cannot be started. */
export async function startExec(
  options: StartExecOptions,
  signal: AbortSignal,
): Promise<AttachedProcess> {
  const { containerd, clock, shell, id, spec, terminal, hasInput, pipeFolder } = options;
  const target = { containerId: id, execId: newExecId(clock) };
  const isTerminal = terminal !== undefined;
  const prefix = join(pipeFolder, `${id}.${target.execId}`);
  const pipes = await Pipes.create(shell, prefix, { hasInput, isTerminal });
  const { exec, start, resizePty, deleteProcess } = wire.TasksService;
  try {
    const created = { ...target, ...pipes.paths, terminal: isTerminal, spec: processSpec(spec) };
    await containerd.call(exec, created, { signal });
    try {
      const { pid } = await containerd.call(start, target, { signal });
      pipes.connectInput(clock);
      const size = { width: terminal?.columns ?? 0, height: terminal?.rows ?? 0 };
      // Not every OCI runtime honours the size in the spec. The process may have already exited.
      if (isTerminal)
        await containerd.call(resizePty, { ...target, ...size }, { signal }).catch(() => undefined);
      return new AttachedProcess({ containerd, clock, target, pid, pipes });
    } catch (error) {
      const call = { deadlineMs: cleanupMs };
      await containerd.call(deleteProcess, target, call).catch(() => undefined);
      throw error;
    }
  } catch (error) {
    await pipes.close();
    throw startError(error, id, signal);
  }
}

function startError(error: unknown, id: string, signal: AbortSignal): unknown {
  if (isNotFound(error))
    return new ClusterError('NOT_FOUND', `container ${id} is not running`, { cause: error });
  if (signal.aborted || hasCode(error, 'RUNTIME_UNAVAILABLE')) return error;
  return new ClusterError('RUNTIME_ERROR', shortReason(messageOf(error)), { cause: error });
}

async function* nothing(): AsyncGenerator<Uint8Array> {}
const ignored = (): Promise<void> => Promise.resolve();

/** The client only sees that the process has started. */
const started: Omit<RunningProgram, 'output' | 'errors'> = {
  write: ignored,
  endInput: ignored,
  resize: ignored,
  signal: ignored,
  exitCode: Promise.resolve(0),
  close: ignored,
};

/**
 * Starts a process in a running container, without a client connected to it. It outlives the agent.
 * NOT_FOUND if the container is not running; RUNTIME_ERROR if the process cannot be started.
 */
export async function startDetached(
  { containerd, clock, id, spec }: Pick<StartExecOptions, 'containerd' | 'clock' | 'id' | 'spec'>,
  signal: AbortSignal,
): Promise<RunningProgram> {
  const target = { containerId: id, execId: newExecId(clock) };
  const { exec, start, deleteProcess } = wire.TasksService;
  const remove = (): Promise<unknown> =>
    containerd.call(deleteProcess, target, { deadlineMs: cleanupMs });
  try {
    // Without pipes its input is empty, and its output is dropped.
    const pipes = { stdin: '', stdout: '', stderr: '' };
    const created = { ...target, ...pipes, terminal: false, spec: processSpec(spec) };
    await containerd.call(exec, created, { signal });
    try {
      await containerd.call(start, target, { signal });
    } catch (error) {
      await remove().catch(() => undefined);
      throw error;
    }
  } catch (error) {
    throw startError(error, id, signal);
  }
  // Its record is removed when it exits, or with the container.
  const call = { deadlineMs: Number.POSITIVE_INFINITY };
  const ended = exitCodeOf(containerd, clock, target, call);
  ended.then(remove).catch(() => undefined);
  return { ...started, output: nothing(), errors: nothing() };
}
