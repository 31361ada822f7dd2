/** Child process of `sampling.ts`: runs the agent's sampler and reports what that costs. */
import { setTimeout as delay } from 'node:timers/promises';
import { fileStorage } from '#agent/host/storage-io';
import { containerUsage, hostUsage } from '#agent/runtime/containerd/container-stats-io';
import { UsageSampler } from '#agent/usage/sampler';
import type { SampledTask } from '#agent/usage/sampler';
import { silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { FileKey } from '#manager/trust/keys/keyring-io';
import { AgentState, Task } from '#proto';

export interface SamplerJob {
  readonly directory: string;
  /** Of one container for each task. They also serve as the ids of containers, tasks and services. */
  readonly cgroups: readonly string[];
}

export interface SamplerCost {
  /** Of the whole process, 1 = one CPU. */
  readonly samplingCpus: number;
  readonly saveMs: number;
  /** The highest growth of the resident set, without any garbage collection being forced. */
  readonly addedBytes: number;
  readonly sampledTasks: number;
}

/** Time to load the history and take the first sample. */
const settleMs = 15_000;
const measureMs = 60_000;

const { directory, cgroups } = JSON.parse(process.argv[2] ?? '') as SamplerJob;
const tasks = cgroups.map((id): SampledTask => {
  const names = { id, taskId: id, containerName: 'main', labels: {} };
  const state = { phase: 'running', pid: 1, exitCode: undefined, exitedAtMs: 0 } as const;
  const containers = new Map([['main', { ...names, ...state }]]);
  return { task: Task.create({ id, serviceId: id }), containers };
});
const storage = fileStorage(directory, new FileKey(new Uint8Array(32)), silentLogger);

async function cpuMsOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

// Every agent writes its state, so the first use of files and of the thread pool is no cost of sampling.
await storage.save(AgentState.create());
// Memory that is left from loading the modules would be reused, and hide some of the growth.
const { gc } = globalThis as unknown as { readonly gc: (options: object) => void };
gc({ type: 'major', flavor: 'last-resort' });
await delay(settleMs);
const before = process.memoryUsage.rss();

const sampler = new UsageSampler({
  clock: systemClock(),
  log: silentLogger,
  metrics: silentMetrics,
  runtime: { usage: (id) => containerUsage(id), hostUsage: () => hostUsage() },
  storage,
  tasks: () => tasks,
});
sampler.start();
await delay(settleMs);
const loaded = process.memoryUsage.rss();
const samplingMs = await cpuMsOf(() => delay(measureMs));
const sampling = process.memoryUsage.rss();
const saveMs = await cpuMsOf(() => sampler.stop());
const cost: SamplerCost = {
  samplingCpus: samplingMs / measureMs,
  saveMs,
  addedBytes: Math.max(loaded, sampling, process.memoryUsage.rss()) - before,
  sampledTasks: sampler.recent(cgroups).tasks.length,
};
process.send?.(cost, () => process.exit(0));
