/**
 * A rolling update of 30 tasks with health checks, five at a time, on three hosts of this machine, compared with Docker
 * Swarm on three such hosts in alternating runs with the same flags.
 */
import { Lab } from '#test/_support/lab';
import { startSwarm, swarmIsInstalled } from './peers/swarm.ts';
import type { SwarmLab } from './peers/swarm.ts';
import type { Row } from './row.ts';
import { measureOurUpdate, row } from './services/measure.ts';

const rounds = 3;
const replicas = 30;
const width = 5;
const bar = 0.3;

const check = ['--health-cmd', 'test -e /ready', '--health-interval', '5s'];
const flags = ['--update-parallelism', String(width), ...check];
/** Healthy after half a second, and exits immediately on SIGTERM. */
const script = 'trap "exit 0" TERM; sleep 0.5; : >/ready; sleep 1000000 & wait';

export async function bench(): Promise<Row[]> {
  const lab = await Lab.up('bench', 3, 3);
  let swarm: SwarmLab | undefined;
  try {
    swarm = swarmIsInstalled() ? await startSwarm(3, 'busybox:latest') : undefined;
    const ours: number[] = [];
    const theirs: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const service = { name: `u${round}`, replicas, script };
      ours.push(await measureOurUpdate(lab, service, flags));
      if (swarm !== undefined)
        theirs.push(await swarm.measureUpdate(service, 'busybox:latest', flags));
    }
    const show = (values: readonly number[]): string =>
      values.map((value) => value.toFixed(1)).join(', ');
    console.log(`  update: ours ${show(ours)}; Swarm ${show(theirs)}`);
    return [row(`update of ${replicas} tasks, ${width} at a time`, ours, theirs, bar)];
  } finally {
    await swarm?.close();
    await lab.close();
  }
}
