/** What a command runs with: terminal, clock, contexts and connection. main.ts creates the real one, tests a fake. */
import type { Clock } from '#lib';
import type { Connection, Target } from '#client/connection';
import type { ContextStore } from '#client/contexts-io';
import type { TerminalSize } from '#proto';

export interface Terminal {
  /** Writes to standard output. No newline is added. */
  out(text: string | Uint8Array): void;
  /** Writes to standard error. No newline is added. */
  err(text: string | Uint8Array): void;
  readonly isTty: boolean;
  /** Width in cells. Wider lines would wrap and could not be redrawn. */
  readonly columns: number;
  readonly hasColour: boolean;
}

/** Standard input, output and error of tsctl, for programs in tasks. */
export interface StandardStreams {
  /** Raw bytes as they arrive; supports only one reader. */
  readonly input: AsyncIterable<Uint8Array>;
  readonly isInputTerminal: boolean;
  /** Resolves when there is room for more. */
  write(stream: 'output' | 'errors', bytes: Uint8Array): Promise<void>;
  /** The size of the terminal; 80x24 without one. */
  size(): TerminalSize;
  onResize(changed: () => void): void;
  /** Forwards every key, Ctrl-C included, until `close`. */
  makeRaw(): void;
  /** Restores the terminal, and stops reading. */
  close(): void;
}

export interface Cli {
  readonly terminal: Terminal;
  readonly clock: Clock;
  /** Aborted by Ctrl-C and SIGTERM. */
  readonly signal: AbortSignal;
  readonly contexts: ContextStore;
  /** The directory that contains bin/tesserad. */
  readonly installDir: string;
  /** The directory for the state of labs. */
  readonly labRoot: string;
  /** The caller's environment, from which `--env NAME` takes its value. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * Reads a secret: from a terminal without echo, after `prompt` on standard error, otherwise the first line of standard
   * input.
   */
  readSecret(prompt: string): Promise<string>;
  /** Standard streams, for attaching to a program in a task. */
  streams(): Promise<StandardStreams>;
  /**
   * Connects to the daemon that the global options and contexts select; `context` takes the place of --context. Later
   * calls return the same connection.
   */
  connect(context?: string): Promise<Connection>;
  /** The daemon that a flag or a variable selects; undefined if the current context applies. */
  chosenTarget(): Target | undefined;
  /** Connects to another daemon. */
  connectTo(host: string): Promise<Connection>;
  /** Sets the exit code for a command that returns normally; default 0. */
  setExitCode(code: number): void;
}

/** Returns the function that prints a warning. */
export const warner =
  ({ terminal }: Cli) =>
  (text: string): void =>
    terminal.err(`tsctl: warning: ${text}\n`);
