import { memoryUsage } from 'node:process';

const everyMs = 30_000;
/** Minimum RSS growth that justifies a collection. */
const growthMin = 8 << 20;
/** Larger heaps are not collected: a collection blocks the event loop for about 2 ms per MiB of heap. */
const heapMax = 64 << 20;

/** Idle threshold: several times the CPU time that an idle daemon uses in `everyMs`. */
const idleMicroseconds = 1_000_000;

/** The global `gc`, enabled by Node.js's --expose-gc flag, which bin/tesserad sets. */
type Collect = (options: { readonly type: 'major'; readonly flavor: 'last-resort' }) => void;

/**
 * Returns memory to the kernel after large transfers, such as images. V8 collects garbage only while the program allocates
 * memory, so an idle daemon would keep their buffers.
 */
export function returnIdleMemory(): void {
  const { gc } = globalThis as { readonly gc?: Collect };
  if (gc === undefined) return;
  let kept = 0;
  let spent = process.cpuUsage();
  const timer = setInterval(() => {
    const { user, system } = process.cpuUsage(spent);
    spent = process.cpuUsage();
    if (user + system > idleMicroseconds || memoryUsage.rss() < kept + growthMin) return;
    if (memoryUsage().heapUsed > heapMax) return;
    gc({ type: 'major', flavor: 'last-resort' });
    kept = memoryUsage.rss();
  }, everyMs);
  timer.unref();
}
