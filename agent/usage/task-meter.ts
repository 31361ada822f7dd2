/** Turns the counters of one task's containers into its usage between two readings. Pure. */
import type { Ms } from '#lib';
import { RecentTaskUsage } from '#proto';
import type { ContainerUsage } from '../runtime/port.ts';

export interface TaskSample {
  /** 1 = one CPU. */
  readonly cpus: number;
  readonly memoryBytes: number;
}

/** The recent usage is the mean of this many intervals between readings. */
const windowIntervals = 2;

export class TaskMeter {
  /** The CPU time at the last reading, by container id; undefined if the container ran but could not be read. */
  #cpuUs: ReadonlyMap<string, number | undefined> = new Map();
  #readAtMs: Ms;
  #memoryBytes = 0;
  /** The latest intervals during which all containers ran throughout, oldest first. */
  #window: readonly { readonly usedUs: number; readonly elapsedMs: Ms }[] = [];

  /** `sinceMs`: a time at which none of the task's containers ran yet. All times are monotonic. */
  constructor(sinceMs: Ms) {
    this.#readAtMs = sinceMs;
  }

  /** `readings`: of all running containers, by id. Undefined if the usage is unknown. */
  take(
    readings: ReadonlyMap<string, ContainerUsage | undefined>,
    atMs: Ms,
  ): TaskSample | undefined {
    const elapsedMs = atMs - this.#readAtMs;
    const counters = new Map<string, number | undefined>();
    let [usedUs, memoryBytes, isKnown, isWhole] = [0, 0, false, elapsedMs > 0];
    for (const [id, reading] of readings) {
      counters.set(id, reading?.cpuUs);
      const beforeUs = this.#cpuUs.has(id) ? this.#cpuUs.get(id) : 0;
      if (reading === undefined || beforeUs === undefined) {
        isWhole = false;
        continue;
      }
      // A container that was started or restarted in this interval has counted from zero.
      const isContinued = this.#cpuUs.has(id) && reading.cpuUs >= beforeUs;
      usedUs += isContinued ? reading.cpuUs - beforeUs : reading.cpuUs;
      memoryBytes += reading.memoryBytes;
      isWhole &&= isContinued;
      isKnown = true;
    }
    this.#cpuUs = counters;
    this.#readAtMs = atMs;
    this.#memoryBytes = memoryBytes;
    this.#window = isWhole ? [...this.#window, { usedUs, elapsedMs }].slice(-windowIntervals) : [];
    return isKnown && elapsedMs > 0 ? { cpus: usedUs / elapsedMs / 1_000, memoryBytes } : undefined;
  }

  /** Undefined until the task has run from one reading to the next. */
  recent(taskId: string, nowMs: Ms): RecentTaskUsage | undefined {
    if (this.#window.length === 0) return undefined;
    const usedUs = this.#window.reduce((sum, interval) => sum + interval.usedUs, 0);
    const windowMs = this.#window.reduce((sum, interval) => sum + interval.elapsedMs, 0);
    return RecentTaskUsage.create({
      taskId,
      cpuNano: Math.round((usedUs * 1e6) / windowMs),
      memoryBytes: this.#memoryBytes,
      windowMs: Math.round(windowMs),
      ageMs: Math.round(nowMs - this.#readAtMs),
    });
  }
}
