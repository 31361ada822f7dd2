/** A host whose containers use what a test says, with the agent's real sampler on it. */
import type { RequestCounts } from '#agent/ingress/proxy-port';
import type { ContainerState } from '#agent/runtime/port';
import { SimulatedStorage } from '#agent/runtime/simulated/simulated-storage';
import { UsageSampler } from '#agent/usage/sampler';
import { silentLogger, silentMetrics } from '#lib';
import type { Clock, Ms } from '#lib';
import { ResourceRequirements, Resources, Task, TaskSpec } from '#proto';

interface Running {
  readonly task: Task;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly startedAtMs: Ms;
}

const containerOf = (id: string): ContainerState => ({
  ...{ id, taskId: id, containerName: 'main', labels: {} },
  ...{ phase: 'running', pid: 1, exitCode: undefined, exitedAtMs: 0 },
});

export class UsageHost {
  readonly storage = new SimulatedStorage();
  /** The proxy's counters, by service id. */
  readonly requests = new Map<string, RequestCounts & { readonly durationMs: Ms }>();
  /** Tasks whose cgroup cannot be read. */
  readonly unreadable = new Set<string>();
  /** How far the host's wall clock is ahead. */
  skewMs: Ms;
  sampler: UsageSampler;
  readonly #clock: Clock;
  readonly #running = new Map<string, Running>();

  constructor(clock: Clock, skewMs: Ms = 0) {
    this.#clock = clock;
    this.skewMs = skewMs;
    this.sampler = this.startAgent();
  }

  /** Starts the task's container, or restarts it. */
  run(id: string, serviceId: string, cpus: number, memoryBytes = 1_000): void {
    const task = Task.create({ id, serviceId, slot: 1 });
    this.#running.set(id, { task, cpus, memoryBytes, startedAtMs: this.#clock.monotonic() });
  }

  end(id: string): void {
    this.#running.delete(id);
  }

  /** A task is killed for lack of memory before any sample. */
  kill(id: string, serviceId: string, memoryBytes: number): void {
    const resources = ResourceRequirements.create({ limits: Resources.create({ memoryBytes }) });
    const task = Task.create({ id, serviceId, spec: TaskSpec.create({ resources }) });
    this.sampler.exited(task, { ...containerOf(id), phase: 'exited', isOutOfMemory: true });
  }

  /** The host itself uses 1.5 CPUs and 5,000 bytes. */
  startAgent(): UsageSampler {
    const clock = this.#clock;
    const usage = (id: string) => {
      const found = this.unreadable.has(id) ? undefined : this.#running.get(id);
      if (found === undefined) return undefined;
      const { cpus, memoryBytes, startedAtMs } = found;
      return { cpuUs: (clock.monotonic() - startedAtMs) * 1_000 * cpus, memoryBytes };
    };
    this.sampler = new UsageSampler({
      clock: {
        now: () => clock.now() + this.skewMs,
        monotonic: () => clock.monotonic(),
        after: (delayMs, fn) => clock.after(delayMs, fn),
      },
      log: silentLogger,
      metrics: silentMetrics,
      storage: this.storage,
      runtime: {
        usage,
        hostUsage: () => ({ cpuUs: 7e9 + clock.monotonic() * 1_500, memoryBytes: 5_000 }),
      },
      ingressProxy: { stats: () => Promise.resolve({ services: this.requests, tasks: new Map() }) },
      tasks: () =>
        [...this.#running].map(([id, { task }]) => ({
          task,
          containers: new Map([['main', containerOf(id)]]),
        })),
    });
    this.sampler.start();
    return this.sampler;
  }
}

/** Without the noise of 32-bit floats. */
export const tidy = (values: readonly number[] | undefined): readonly number[] =>
  (values ?? []).map((value) => Number(value.toPrecision(4)));
