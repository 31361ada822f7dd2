/** Port for processes that users run in containers, and for file copies. Real: `containerd/programs-io.ts`. */
import type { ExecProcess, ReadFiles, TerminalSize, WriteFiles } from '#proto';

/** A process, or a file copy: something with input, output and an exit code. */
export interface RunningProgram {
  /** Ends when the program exits. The program blocks while nothing is read. */
  readonly output: AsyncIterable<Uint8Array>;
  /** Empty with a terminal. */
  readonly errors: AsyncIterable<Uint8Array>;
  /** Resolves once the bytes are sent. Input that a program no longer reads is dropped. */
  write(bytes: Uint8Array): Promise<void>;
  endInput(): Promise<void>;
  resize(size: TerminalSize): Promise<void>;
  /** `name`: e.g. SIGINT. */
  signal(name: string): Promise<void>;
  /** Resolves on exit, possibly before the output ends; 128 plus the signal number after a signal. */
  readonly exitCode: Promise<number>;
  /** Stops it if it is still running: SIGHUP, then SIGKILL after 10 s. Idempotent. */
  close(): Promise<void>;
}

/** NOT_FOUND if the container is not running. An abort cancels the start, not the program. */
export interface Programs {
  /** INVALID_ARGUMENT for an unknown user; RUNTIME_ERROR if the process cannot be started. */
  run(id: string, process: ExecProcess, signal: AbortSignal): Promise<RunningProgram>;
  /**
   * Attaches once to the main process of an `isAttached` container, from its first output on. Waits for it to start until
   * aborted, and still works for a while after it exits. FAILED_PRECONDITION if a client is already attached.
   */
  attach(id: string, signal: AbortSignal): Promise<RunningProgram>;
  /** NOT_FOUND for the path; its output is a tar archive. */
  readFiles(id: string, request: ReadFiles, signal: AbortSignal): Promise<RunningProgram>;
  /** NOT_FOUND for the folder; its input is a tar archive. */
  writeFiles(id: string, request: WriteFiles, signal: AbortSignal): Promise<RunningProgram>;
}
