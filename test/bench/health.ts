/**
 * CPU time of command health checks: 30 tasks on one host, each checked every 5 s, compared with Docker Swarm. Counts the
 * daemons, the shims and all processes that they have started for the checks.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { initPid } from '#cli/lab/host-io';
import { Lab } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { mountNamespaceOf, processesIn } from './idle/processes.ts';
import { startSwarm, swarmIsInstalled } from './peers/swarm.ts';
import type { Row } from './row.ts';

const labName = 'benchhealth';
const image = 'busybox:latest';
const taskCount = 30;
const service = [
  ...['service', 'create', '--detach', '--name', 'checked', '--replicas', String(taskCount)],
  ...['--health-cmd', 'true', '--health-interval', '5s', image, 'sleep', '1000000'],
];
const settleMs = 30_000;
const measureMs = 60_000;
const startDeadlineMs = 300_000;

/** Percent of one CPU. */
async function measure(namespace: string): Promise<number> {
  await delay(settleMs);
  const before = new Map(processesIn(namespace).map(({ pid, seconds }) => [pid, seconds]));
  await delay(measureMs);
  const spent = processesIn(namespace).map(({ pid, seconds }) => seconds - (before.get(pid) ?? 0));
  return (spent.reduce((sum, one) => sum + one, 0) * 100_000) / measureMs;
}

async function measureOurs(): Promise<number> {
  const lab = await Lab.up(labName, 1, 1);
  try {
    await lab.tsctl(service);
    await lab.awaitRunning('checked', taskCount, { deadlineMs: startDeadlineMs });
    return await measure(mountNamespaceOf(initPid(labName, 1) ?? 0));
  } finally {
    await lab.close();
  }
}

async function measurePeer(): Promise<number | null> {
  if (!swarmIsInstalled()) return null;
  const swarm = await startSwarm(1, image);
  try {
    await swarm.docker(1, ...service);
    const areHealthy = async (): Promise<boolean> =>
      (await swarm.docker(1, 'ps', '-q', '--filter', 'health=healthy')).split('\n').length >=
      taskCount;
    const patience = { everyMs: 1_000, deadlineMs: startDeadlineMs };
    await poll('all containers are healthy', areHealthy, patience);
    return await measure(mountNamespaceOf(swarm.pidOf(1)));
  } finally {
    await swarm.close();
  }
}

export async function bench(): Promise<Row[]> {
  const ours = await measureOurs();
  const peer = await measurePeer();
  const ratio = peer === null ? null : ours / peer;
  return [
    {
      name: `health checks of ${taskCount} tasks every 5 s: processor`,
      unit: '%',
      ...{ ours, peer, ratio, bar: '<= 1 x', ok: ratio === null ? null : ratio <= 1 },
    },
  ];
}
