import { hasCode, sleep } from '#lib';
import type { Clock, Ms } from '#lib';

/** 10 s in total: closing a large file on a slow or full disk takes seconds. */
const triesMax = 10;
const firstRetryMs: Ms = 20;

/**
 * Removes what a failed or aborted load has left in containerd, which may still be writing or closing those files: retried
 * for 10 s. Not retried while containerd is down: the caller's own error must not wait for it.
 */
export async function retryCleanup(
  clock: Clock,
  remove: () => Promise<void>,
  signal?: AbortSignal,
): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      await remove();
      return;
    } catch (error) {
      const isDown = hasCode(error, 'RUNTIME_UNAVAILABLE');
      if (isDown || tries === triesMax || signal?.aborted === true) throw error;
    }
    await sleep(clock, firstRetryMs * 2 ** (tries - 1));
  }
}
