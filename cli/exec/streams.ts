import type { TerminalSize } from '#proto';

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
