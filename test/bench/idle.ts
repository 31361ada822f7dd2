/**
 * CPU time and memory of the daemons on three idle hosts, one of them a manager: without services, compared with Docker
 * Swarm, then with 100 services of one task each. Memory is the resident set (RSS), since a host runs one daemon; for
 * shims, which share pages, it is the proportional set (PSS). Last comes the cost of sampling the usage of 30 of these tasks,
 * which `PART=sampling` measures alone.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { initPid } from '#cli/lab/host-io';
import { mapBounded } from '#lib';
import { Lab } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { mountNamespaceOf, processesIn } from './idle/processes.ts';
import type { Process } from './idle/processes.ts';
import { measureSampling, sampledTasks } from './idle/sampling.ts';
import { startSwarm, swarmIsInstalled } from './peers/swarm.ts';
import type { Row } from './row.ts';

const labName = 'benchidle';
const image = 'busybox:latest';
const program = ['sleep', '1000000'];
const shim = 'containerd-shim-runc-v2';
const services = Array.from({ length: 100 }, (_, i) => `idle${i}`);
/** Time for startup work to finish and release its memory. */
const settleMs = 45_000;
const measureMs = 60_000;
const processorMax = 0.5;
/** Limit with services, relative to the targets without services. */
const growthMax = 1.1;

interface Role {
  readonly name: string;
  readonly hosts: readonly number[];
  readonly memoryMax: number;
}
const roles: readonly Role[] = [
  { name: 'manager', hosts: [1], memoryMax: 110 },
  { name: 'worker', hosts: [2, 3], memoryMax: 85 },
];

/** The processes of each host, with their CPU time over one minute. */
type Hosts = readonly (readonly Process[])[];

async function measure(namespaces: readonly string[]): Promise<Hosts> {
  const before = namespaces.map(processesIn);
  await delay(measureMs);
  return namespaces.map((namespace, host) =>
    processesIn(namespace).map((process) => {
      const earlier = before[host]?.find(({ pid }) => pid === process.pid);
      return { ...process, seconds: process.seconds - (earlier?.seconds ?? 0) };
    }),
  );
}

type Quantity = 'processor' | 'memory';

/** Mean of the processes of these commands; null if there are none. */
function mean(hosts: Hosts, role: Role, command: string, quantity: Quantity): number | null {
  const found = role.hosts
    .flatMap((host) => hosts[host - 1] ?? [])
    .filter((process) => process.command === command);
  if (found.length === 0) return null;
  const sum = found.reduce(
    (total, { seconds, residentMiB, proportionalMiB }) =>
      total +
      (quantity === 'processor'
        ? (seconds * 100_000) / measureMs
        : command === shim
          ? proportionalMiB
          : residentMiB),
    0,
  );
  return sum / found.length;
}

function rowsOf(ours: Hosts, theirs: Hosts, where: string, growth: number): Row[] {
  const rows: Row[] = [];
  for (const role of roles)
    for (const [command, peerCommand] of [
      ['tesserad', 'dockerd'],
      ['containerd', 'containerd'],
      [shim, shim],
    ] as const)
      for (const quantity of ['processor', 'memory'] as const) {
        const our = mean(ours, role, command, quantity);
        if (our === null) continue;
        const peer = mean(theirs, role, peerCommand, quantity);
        const most = (quantity === 'memory' ? role.memoryMax : processorMax) * growth;
        const isBound = command === 'tesserad';
        rows.push({
          name: `${command}, ${role.name}, ${where}: ${quantity}`,
          unit: quantity === 'memory' ? 'MiB' : '%',
          ours: our,
          peer,
          ratio: peer === null ? null : our / peer,
          bar: isBound ? `<= ${Number(most.toFixed(2))}` : null,
          ok: isBound ? our <= most : null,
        });
      }
  return rows;
}

async function startServices(lab: Lab, names: readonly string[]): Promise<void> {
  await mapBounded(names, 4, (name) =>
    lab.tsctl(['service', 'create', '-d', '--name', name, image, ...program]),
  );
  await poll('all tasks run', async () => (await lab.running()).length === names.length, {
    everyMs: 1_000,
    deadlineMs: 300_000,
  });
}

/** Three hosts like ours. Without services only: Swarm takes minutes to start 100. */
async function measurePeer(): Promise<Hosts> {
  if (!swarmIsInstalled()) return [];
  const swarm = await startSwarm(3, image);
  try {
    await swarm.docker(1, 'node', 'demote', 'swarm2', 'swarm3');
    await delay(settleMs);
    return await measure([1, 2, 3].map((host) => mountNamespaceOf(swarm.pidOf(host))));
  } finally {
    await swarm.close();
  }
}

export async function bench(): Promise<Row[]> {
  const lab = await Lab.up(labName, 3, 1);
  try {
    if (process.env['PART'] === 'sampling') {
      await startServices(lab, services.slice(0, sampledTasks));
      return await measureSampling(await lab.running());
    }
    const namespaces = [1, 2, 3].map((host) => mountNamespaceOf(initPid(labName, host) ?? 0));
    const measureOurs = async (): Promise<Hosts> => {
      await delay(settleMs);
      return await measure(namespaces);
    };
    const ours = await measureOurs();
    const theirs = await measurePeer();
    await startServices(lab, services);
    return [
      ...rowsOf(ours, theirs, 'no service', 1),
      ...rowsOf(await measureOurs(), [], `${services.length} services`, growthMax),
      ...(await measureSampling(await lab.running())),
    ];
  } finally {
    await lab.close();
  }
}
