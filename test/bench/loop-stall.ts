/** Measures the longest stall of the event loop during some work. */
const probeEveryMs = 1;

export interface Stalled<R> {
  readonly result: R;
  readonly tookMs: number;
  /**
   * The longest time in which nothing else could run, minus the period of the probe. At most the CPU time of this
   * process, so that waiting for a CPU used by other programs does not count.
   */
  readonly stallMs: number;
  /** The same in wall-clock time, including waits for a CPU. */
  readonly stallWallMs: number;
  /** CPU time of the event loop's thread during the stall, without helper threads and waits. */
  readonly stallOwnMs: number;
}

/** CPU time used so far by this process, including helper threads, or by this thread alone. */
function workedMs({ user, system }: { readonly user: number; readonly system: number }): number {
  return (user + system) / 1000;
}

/** Delay of a timer that counts as a stall. */
export async function withStallProbe<R>(work: () => Promise<R>): Promise<Stalled<R>> {
  const none = { stallMs: 0, stallWallMs: 0, stallOwnMs: 0 };
  let longest = none;
  let lastAt = performance.now();
  let lastWorkedMs = workedMs(process.cpuUsage());
  let lastOwnMs = workedMs(process.threadCpuUsage());
  const look = (): void => {
    const now = performance.now();
    const worked = workedMs(process.cpuUsage());
    const own = workedMs(process.threadCpuUsage());
    const stallWallMs = now - lastAt - probeEveryMs;
    const stallMs = Math.min(stallWallMs, worked - lastWorkedMs);
    if (stallMs > longest.stallMs)
      longest = { stallMs, stallWallMs, stallOwnMs: Math.min(stallWallMs, own - lastOwnMs) };
    lastAt = now;
    lastWorkedMs = worked;
    lastOwnMs = own;
  };
  const probe = setInterval(look, probeEveryMs);
  // The probe's first tick is not part of the work.
  await new Promise((resolve) => setTimeout(resolve, 5));
  longest = none;
  const startedAt = performance.now();
  try {
    const result = await work();
    const tookMs = performance.now() - startedAt;
    await new Promise((resolve) => setTimeout(resolve, 5));
    look();
    return { result, tookMs, ...longest };
  } finally {
    clearInterval(probe);
  }
}
