/** Programs that use the CPU time that other tests leave, and get a full share once nothing else is left to do. */
import { writeFile } from 'node:fs/promises';
import { run } from './steps.ts';
import type { RunOptions, RunResult } from './steps.ts';

/** In its own session, because the kernel divides CPU time among sessions first. It exits with this process. */
const prefix = [
  ...['setpriv', '--pdeathsig', 'TERM', 'setsid', 'sh', '-c'],
  '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"',
  'sh',
];

/** A program that has just been started may not have lowered its priority yet, so raising it is repeated. */
const raiseEveryMs = 2_000;

const running = new Set<number>();

export async function runAtLowPriority(
  argv: readonly string[],
  options: RunOptions,
): Promise<RunResult> {
  let own = 0;
  try {
    return await run([...prefix, ...argv], {
      ...options,
      onSpawn: (pid) => running.add((own = pid)),
    });
  } finally {
    running.delete(own);
  }
}

async function raise(pid: number): Promise<void> {
  await writeFile(`/proc/${pid}/autogroup`, '0').catch(() => undefined);
  await run(['renice', '--priority', '0', '--pgrp', String(pid)]);
}

/** Waits for such programs at normal priority. Otherwise they would never end on a machine that is busy with other work. */
export async function waitAtNormalPriority<T>(work: Promise<T>): Promise<T> {
  const timer = setInterval(() => running.forEach((pid) => void raise(pid)), raiseEveryMs);
  try {
    return await work;
  } finally {
    clearInterval(timer);
  }
}
