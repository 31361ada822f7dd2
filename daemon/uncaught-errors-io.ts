import { ClusterError } from '#lib';
import type { Logger, Metrics } from '#lib';

/** Node.js throws this after it has closed the file, so no state is damaged. Its code alone has other causes too. */
const isLeakedHandle = (error: unknown): boolean =>
  error instanceof Error &&
  (error as NodeJS.ErrnoException).code === 'ERR_INVALID_STATE' &&
  error.message.includes('closed during garbage collection');

/** Logs errors that nothing caught, and exits: the state in memory may be wrong. A leaked file handle is only logged. */
export function handleUncaughtErrors(log: Logger, metrics: Metrics): void {
  const leaked = metrics.counter(
    'tessera_leaked_file_handles_total',
    'Files that tesserad left open until the garbage collector closed them. Each is a bug.',
  );
  process.on('uncaughtException', (error) => {
    if (isLeakedHandle(error)) {
      leaked.inc();
      log.warn('a file was left open: please report this bug', { err: error });
      return;
    }
    // For example a log that cannot be written.
    const isKnown = error instanceof ClusterError && error.code !== 'INTERNAL';
    log.error(isKnown ? 'tesserad cannot continue' : 'uncaught exception', { err: error });
    process.exit(1);
  });
  process.on('unhandledRejection', (error) => {
    log.error('unhandled rejection', { err: error });
    process.exit(1);
  });
}
