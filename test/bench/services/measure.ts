/** Measures `service create` and `service rm` on the lab's hosts, alternating with Docker Swarm. */
import { join } from 'node:path';
import { ContainerdConnection } from '#agent/runtime/containerd/connection-io';
import { ControlService, TaskState } from '#proto';
import * as wire from '#proto/containerd';
import { callServerStream, grpc } from '#proto/rpc';
import type { Lab } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import type { SwarmLab, SwarmService } from '../peers/swarm.ts';
import type { Row } from '../row.ts';

const rounds = 3;

/** Program of the tasks, for both sides. */
const programs = {
  /** A shell handles a signal when its child exits, which adds up to a second to a removal. */
  loop: 'trap "exit 0" TERM; while :; do sleep 1; done',
  /** Exits immediately on SIGTERM, so that only the orchestrator is measured. */
  prompt: 'trap "exit 0" TERM; sleep 1000000 & wait',
} as const;
export type Program = keyof typeof programs;

interface Sample {
  readonly create: number;
  readonly remove: number;
}

export interface Case {
  readonly replicas: number;
  readonly program: Program;
  /** Network for both sides; undefined = none. */
  readonly network?: string;
}

/**
 * Waits for a number of running tasks; restarts the watch if its leader stops. `forced`: only those since the n-th forced
 * update.
 */
async function untilRunning(
  client: grpc.Client,
  service: string,
  replicas: number,
  forced = 0,
): Promise<void> {
  await poll(`${replicas} tasks of ${service} run`, async () => {
    await untilWatched(client, service, replicas, forced);
    return true;
  });
}

/** Uses a cluster watch, which costs nothing between changes. */
async function untilWatched(
  client: grpc.Client,
  service: string,
  replicas: number,
  forced: number,
): Promise<void> {
  const states = new Map<string, boolean>();
  const request = ControlService.watch.request.create({ serviceRef: service });
  const commits = callServerStream(client, ControlService.watch, request, { deadlineMs: 120_000 });
  for await (const { events } of commits) {
    for (const { object } of events) {
      if (object?.kind !== 'task') continue;
      const { id, status, spec } = object.task;
      const isNew = (spec?.forceUpdate ?? 0) >= forced;
      states.set(id, isNew && status?.state === TaskState.RUNNING);
    }
    if ([...states.values()].filter(Boolean).length >= replicas) return;
  }
  throw new Error(`the watch of ${service} ended early`);
}

/** All containers of the lab, running or not, as listed by each containerd. */
async function containersLeft(runtimes: readonly ContainerdConnection[]): Promise<number> {
  const request = wire.ListContainersRequest.create();
  const answers = await Promise.all(
    runtimes.map((containerd) => containerd.call(wire.ContainersService.list, request)),
  );
  return answers.reduce((sum, { containers }) => sum + containers.length, 0);
}

function clientOf(lab: Lab): grpc.Client {
  const socket = join(lab.stateOf('host1'), 'run/tessera/tessera.sock');
  return new grpc.Client(`unix:${socket}`, grpc.credentials.createInsecure(), {
    'grpc.default_authority': 'localhost',
  });
}

/** Seconds until a forced update has replaced all tasks. `flags`: for `service create`. */
export async function measureOurUpdate(
  lab: Lab,
  { name, replicas, script }: SwarmService,
  flags: readonly string[],
): Promise<number> {
  const shape = ['--name', name, '--replicas', String(replicas), ...flags];
  await lab.tsctl(['service', 'create', '-d', ...shape, 'busybox:latest', 'sh', '-c', script]);
  const client = clientOf(lab);
  await untilRunning(client, name, replicas);
  const startedAt = performance.now();
  await lab.tsctl(['service', 'update', '-d', '--force', name]);
  await untilRunning(client, name, replicas, 1);
  const seconds = (performance.now() - startedAt) / 1000;
  client.close();
  await lab.tsctl(['service', 'rm', name]);
  return seconds;
}

async function measureOurs(
  lab: Lab,
  name: string,
  { replicas, program, network }: Case,
): Promise<Sample> {
  const client = clientOf(lab);
  const createdAt = performance.now();
  const on = network === undefined ? [] : ['--network', network];
  const shape = ['--name', name, '--replicas', String(replicas), ...on];
  const run = ['sh', '-c', programs[program]];
  await lab.tsctl(['service', 'create', '-d', ...shape, 'busybox:latest', ...run]);
  await untilRunning(client, name, replicas);
  const create = (performance.now() - createdAt) / 1000;
  client.close();
  // Also verified with containerd, outside the measured time.
  await lab.awaitRunning(name, replicas);
  const runtimes = lab.hosts.map(
    (host) =>
      new ContainerdConnection({
        socketPath: join(lab.stateOf(host), 'run/containerd/containerd.sock'),
        namespace: 'tessera',
      }),
  );
  const removedAt = performance.now();
  await lab.tsctl(['service', 'rm', '--detach', name]);
  await poll('the last container is gone', async () => (await containersLeft(runtimes)) === 0);
  const remove = (performance.now() - removedAt) / 1000;
  for (const runtime of runtimes) runtime.close();
  return { create, remove };
}

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;

export function row(
  name: string,
  ours: readonly number[],
  peer: readonly number[],
  bar: number,
): Row {
  const our = median(ours);
  const their = peer.length === 0 ? null : median(peer);
  const ratio = their === null ? null : our / their;
  return {
    name,
    unit: 's',
    ours: our,
    peer: their,
    ratio,
    bar: `<= ${bar} x Swarm`,
    ok: ratio === null ? null : ratio <= bar,
  };
}

/** Creates and removes the service, alternating with the peer; one row each. */
export async function measureCase(
  lab: Lab,
  swarm: SwarmLab | undefined,
  one: Case,
  bars: { readonly create: number; readonly remove: number },
): Promise<readonly Row[]> {
  const { replicas, program, network } = one;
  const ours: Sample[] = [];
  const theirs: Sample[] = [];
  for (let round = 0; round < rounds; round++) {
    const name = `b${replicas}-${program}-${round}`;
    ours.push(await measureOurs(lab, name, one));
    if (swarm === undefined) continue;
    const service = { name, replicas, network, script: programs[program] };
    theirs.push(await swarm.measure(service, 'busybox:latest'));
  }
  const show = (samples: readonly Sample[]): string =>
    samples.map((one) => `${one.create.toFixed(1)} / ${one.remove.toFixed(1)}`).join(', ');
  console.log(`  ${replicas}: create / rm: ours ${show(ours)}; Swarm ${show(theirs)}`);
  const create = (sample: Sample): number => sample.create;
  const remove = (sample: Sample): number => sample.remove;
  const where = network === undefined ? '' : ' --network ov';
  const note = program === 'prompt' ? ', exiting at once' : '';
  return [
    row(
      `service create${where} --replicas ${replicas}${note}`,
      ours.map(create),
      theirs.map(create),
      bars.create,
    ),
    row(
      `service rm of ${replicas} tasks${where}${note}`,
      ours.map(remove),
      theirs.map(remove),
      bars.remove,
    ),
  ];
}
