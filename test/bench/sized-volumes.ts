/** Volumes with a size: what PostgreSQL pays for them, the time of a snapshot, and the cost of an idle standby copy. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { run } from '#test/_support/command';
import { labsRoot } from '#test/_support/lab';
import type { Lab } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { dataFolder, postgresArchive, programs } from '#test/_support/postgres-image';
import { publishedAddress } from '#test/_support/postgres-writer';
import type { Row } from './row.ts';

const deadlineMs = 600_000;
const roundCount = 3;

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;

const kinds = {
  folder: [],
  ext4: ['--size', '2G', '--filesystem', 'ext4'],
  btrfs: ['--size', '2G'],
} as const;

async function remove(lab: Lab, name: string): Promise<void> {
  await lab.tsctl(['service', 'rm', name]);
  await poll('the volume is removed', () => lab.tsctl(['volume', 'rm', name]));
}

/** The three databases take turns, so that a slow minute of the machine hits all of them. */
async function pgbench(lab: Lab): Promise<Row[]> {
  const archive = join(labsRoot, lab.name, 'postgres.tar');
  writeFileSync(archive, await postgresArchive('postgres:local'));
  await lab.tsctl(['image', 'load', archive]);
  const address = await publishedAddress(lab);
  const names = Object.keys(kinds);
  const bench = (name: string, ...args: readonly string[]): Promise<string> => {
    const server = ['-h', address, '-p', String(5_432 + names.indexOf(name)), '-U', 'postgres'];
    return run([join(programs, 'pgbench'), ...server, ...args, 'postgres'], { deadlineMs });
  };
  for (const [name, flags] of Object.entries(kinds)) {
    await lab.tsctl(['volume', 'create', ...flags, name]);
    await lab.tsctl([
      ...['service', 'create', '--name', name, '--publish', `${5_432 + names.indexOf(name)}:5432`],
      ...['--constraint', 'node.hostname==host1', '--mount', `source=${name},target=${dataFolder}`],
      'postgres:local',
    ]);
    await poll('the tables are filled', () => bench(name, '--initialize', '--scale', '10'));
  }
  const rows: Row[] = [];
  for (const clients of [1, 8]) {
    const rates = new Map(names.map((name) => [name, [] as number[]]));
    for (let round = 0; round < roundCount; round++)
      for (const name of names) {
        const text = await bench(name, '--client', String(clients), '--time', '5');
        rates.get(name)?.push(Number(/^tps = ([\d.]+)/m.exec(text)?.[1]));
      }
    const peer = median(rates.get('folder') ?? []);
    for (const name of ['ext4', 'btrfs']) {
      const ours = median(rates.get(name) ?? []);
      rows.push({
        name: `pgbench, ${clients} client(s): ${name} / folder`,
        unit: '/s',
        ours,
        peer,
        ratio: ours / peer,
        bar: null,
        ok: null,
      });
    }
  }
  for (const name of names) await remove(lab, name);
  return rows;
}

/** CPU time of all daemons and of the programs that they have run. */
function cpuMs(lab: Lab): number {
  const faults = new LabFaults(lab);
  const ticks = lab.hosts.flatMap((host) =>
    readFileSync(`/proc/${faults.daemonPid(host)}/stat`, 'utf8')
      .replace(/^.*\) /, '')
      .split(' ')
      .slice(11, 15),
  );
  return 10 * ticks.reduce((sum, text) => sum + Number(text), 0);
}

async function cpuPercent(lab: Lab): Promise<number> {
  const [before, periodMs] = [cpuMs(lab), 60_000];
  await setTimeout(periodMs);
  return (100 * (cpuMs(lab) - before)) / periodMs;
}

async function snapshotAndStandby(lab: Lab): Promise<Row[]> {
  await lab.tsctl(['volume', 'create', '--size', '7G', 'large']);
  await lab.tsctl([
    ...['service', 'create', '--name', 'large', '--stop-signal', 'SIGKILL'],
    ...['--mount', 'source=large,target=/data', 'busybox', 'sleep', '1000000'],
  ]);
  const inVolume = (script: string): Promise<string> =>
    lab.tsctl(['exec', 'large', 'sh', '-ec', `cd /data; ${script}`], { deadlineMs });
  await inVolume(
    'head -c 64m /dev/urandom >part; for at in $(seq 79); do cat part | cat >$at; done; sync -f .',
  );
  const tookMs: number[] = [];
  const timeOf = async (args: readonly string[]): Promise<number> => {
    const startedAtMs = performance.now();
    await lab.tsctl(args);
    return performance.now() - startedAtMs;
  };
  for (let round = 0; round < 9; round++) {
    await inVolume('head -c 1m /dev/urandom >changed');
    // Less the start of tsctl and its connection.
    tookMs.push(
      (await timeOf(['volume', 'snapshot', 'create', 'large', `s${round}`])) -
        (await timeOf(['volume', 'inspect', 'large'])),
    );
  }
  const without = await cpuPercent(lab);
  await lab.tsctl(['volume', 'update', '--standby-every', '10s', 'large']);
  await poll(
    'the standby copy is complete',
    async () => (await lab.tsctl(['volume', 'ls'])).includes('up to date'),
    { deadlineMs, everyMs: 1_000 },
  );
  const added = (await cpuPercent(lab)) - without;
  await remove(lab, 'large');
  const alone = { peer: null, ratio: null };
  const seconds = median(tookMs) / 1_000;
  return [
    {
      name: 'snapshot of 5 GiB',
      unit: 's',
      ours: seconds,
      ...alone,
      bar: '< 0.2',
      ok: seconds < 0.2,
    },
    {
      name: 'idle standby copy, every 10 s: added CPU of all hosts',
      unit: '%',
      ours: added,
      ...alone,
      bar: '< 1',
      ok: added < 1,
    },
  ];
}

export async function benchSized(lab: Lab): Promise<Row[]> {
  return [...(await pgbench(lab)), ...(await snapshotAndStandby(lab))];
}
