import type { LogDrain } from '#proto';
import type { ShippedLine } from './drain-formats.ts';

/**
 * Sends lines to a drain, with a deadline. INVALID_ARGUMENT if the receiver rejects their content; after any other error
 * they may be sent again. Errors contain nothing of the drain's address and headers, nor text from the receiver.
 */
export type SendToDrain = (
  drain: LogDrain,
  lines: readonly ShippedLine[],
  signal: AbortSignal,
) => Promise<void>;
