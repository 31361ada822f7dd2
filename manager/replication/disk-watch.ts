import { messageOf, sleep } from '#lib';
import type { Clock, Logger, Metrics, Ms } from '#lib';
import type { DiskUsage } from './manager-report.ts';

const periodMs: Ms = 10_000;
/** Below this, there may soon be no space for the log and another snapshot. */
const freeBytesLow = 256 << 20;

export interface DiskWatchOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  readonly diskUsage: () => Promise<DiskUsage>;
}

/**
 * Monitors the free space on the log's disk and warns when it is low: a full disk stops this
 * manager. Runs until the signal aborts; never rejects.
 */
export async function watchDisk(options: DiskWatchOptions, signal: AbortSignal): Promise<void> {
  const { clock, log, metrics, diskUsage } = options;
  const free = metrics.gauge(
    'tessera_raft_disk_free_bytes',
    "Free space on the file system of this manager's log.",
  );
  let wasLow = false;
  for (;;) {
    try {
      const { freeBytes, totalBytes } = await diskUsage();
      // A size of 0 means unknown.
      if (totalBytes > 0) {
        free.set(freeBytes);
        const isLow = freeBytes < Math.min(freeBytesLow, totalBytes / 10);
        if (isLow && !wasLow) log.warn('low disk space for the log', { freeBytes });
        wasLow = isLow;
      }
    } catch (error) {
      log.debug('free disk space unknown', { reason: messageOf(error) });
    }
    try {
      await sleep(clock, periodMs, signal);
    } catch {
      return;
    }
  }
}
