/** Waits until the OCI runtime's init process executes the container's program. */
import { readFile } from 'node:fs/promises';
import { sleep } from '#lib';
import type { Clock } from '#lib';

const pollMs = 2;
const waitMsMax = 500;
/** Names of the main process before it executes the program: `runc:[2:INIT]`, `crun`. */
const runtimeNames = /^(?:runc|crun)/;

/**
 * Resolves once the process has executed the program. If signalled earlier, runc's init exits with code 2 regardless of
 * the signal, and crun ignores it.
 */
export async function waitForExec(pid: number, clock: Clock, signal: AbortSignal): Promise<void> {
  const endMs = clock.monotonic() + waitMsMax;
  while (clock.monotonic() < endMs) {
    const name = await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '');
    if (!runtimeNames.test(name)) return;
    await sleep(clock, pollMs, signal);
  }
}
