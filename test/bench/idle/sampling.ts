/**
 * What sampling adds to a node. The difference between two daemons would be lost in the noise of their garbage
 * collectors, so the agent's sampler runs alone in a process with the daemon's flags: on the cgroups of real containers,
 * with a full day of history that it loads and saves.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { readText } from '#agent/host/optional-files-io';
import { fileStorage } from '#agent/host/storage-io';
import { History } from '#agent/usage/history';
import { ownNode } from '#agent/usage/read-history';
import { savePeriodMs } from '#agent/usage/sampler';
import { silentLogger } from '#lib';
import { FileKey } from '#manager/trust/keys/keyring-io';
import { UsageState, coarseUsage, fineUsage } from '#proto';
import type { RuntimeTask } from '#test/_support/lab';
import type { Row } from '../row.ts';
import { tesseradFlags } from '../tesserad-flags.ts';
import type { SamplerCost, SamplerJob } from './sampler-process.ts';

export const sampledTasks = 30;
const processorMax = 0.2;
const memoryMaxMiB = 10;

/** The cgroups of these containers as this machine sees them. With cgroups v1, all controllers have the same path. */
function cgroupsOf(containers: readonly RuntimeTask[]): readonly string[] {
  const ids = new Set(containers.map(({ id }) => id));
  const paths = readdirSync('/proc').map((pid) => {
    const text = readText(`/proc/${pid}/cgroup`);
    return (/^\d+:memory:(.*)$/m.exec(text) ?? /^0::(.*)$/m.exec(text))?.[1] ?? '';
  });
  return [...new Set(paths)].filter((path) => ids.has(basename(path)));
}

/** Each task belongs to a service of its own, which takes the most memory. */
function fullDay(ids: readonly string[]): UsageState {
  const history = new History();
  const nowMs = Date.now();
  const used = { cpus: 1, memoryBytes: 1, peakCpus: 1, peakMemoryBytes: 1, tasks: 1 };
  const stepAt = (atMs: number): number =>
    (nowMs - atMs > fineUsage.durationMs + coarseUsage.stepMs ? coarseUsage : fineUsage).stepMs;
  for (let atMs = nowMs - coarseUsage.durationMs; atMs < nowMs; atMs += stepAt(atMs)) {
    history.add('node', { id: ownNode }, atMs, used);
    for (const id of ids) {
      history.add('task', { id, serviceId: id }, atMs, used);
      history.add('service', { id }, atMs, { ...used, oomKills: 0, oomLimitBytes: 0 });
    }
  }
  return UsageState.create({ atMs: nowMs, wallClockMs: nowMs, series: history.save() });
}

async function runSampler(job: SamplerJob): Promise<SamplerCost> {
  const child = fork(join(import.meta.dirname, 'sampler-process.ts'), [JSON.stringify(job)], {
    execArgv: [...tesseradFlags(), '--expose-gc'],
    env: { ...process.env, MALLOC_TRIM_THRESHOLD_: '131072' },
  });
  let cost: SamplerCost | undefined;
  child.on('message', (message: SamplerCost) => (cost = message));
  const [code] = (await once(child, 'close')) as [number | null];
  if (cost === undefined) throw new Error(`the sampler exited with ${code}`);
  return cost;
}

export async function measureSampling(running: readonly RuntimeTask[]): Promise<Row[]> {
  const cgroups = cgroupsOf(running.slice(0, sampledTasks));
  const directory = mkdtempSync(join(tmpdir(), 'tessera-sampling-'));
  try {
    const storage = fileStorage(directory, new FileKey(new Uint8Array(32)), silentLogger);
    await storage.saveUsage(fullDay(cgroups));
    const cost = await runSampler({ directory, cgroups });
    if (cost.sampledTasks !== sampledTasks)
      throw new Error(`${cost.sampledTasks} tasks were sampled instead of ${sampledTasks}`);
    const row = (what: string, unit: string, ours: number, max?: number): Row => ({
      name: `sampling ${sampledTasks} tasks: ${what}`,
      unit,
      ours,
      peer: null,
      ratio: null,
      bar: max === undefined ? null : `<= ${max}`,
      ok: max === undefined ? null : ours <= max,
    });
    const processor = 100 * (cost.samplingCpus + cost.saveMs / savePeriodMs);
    return [
      row('processor', '%', processor, processorMax),
      row('memory', 'MiB', cost.addedBytes / 2 ** 20, memoryMaxMiB),
      row('CPU time of one save', 'ms', cost.saveMs),
      row('size of the file', 'MiB', statSync(join(directory, 'usage.pb')).size / 2 ** 20),
    ];
  } finally {
    rmSync(directory, { recursive: true });
  }
}
