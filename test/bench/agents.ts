/**
 * `make bench ONLY=agents [AGENTS=10000 TASKS=100000]`: one real leader (a process of `tesserad`: TLS, Raft, an
 * encrypted log on disk) pinned to one CPU, and thousands of lean agents in another process, each joined
 * with the token and connected with its own certificate. Places all tasks, then watches the heartbeats, and
 * last asks for the usage history of a service.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Availability, ContainerSpec, ControlService, CreateServiceRequest } from '#proto';
import { GetJoinTokensRequest, InitRequest, ListNodesRequest, LocalService } from '#proto';
import { ReplicatedMode, ResourceRequirements, Resources, ServiceSpec, TaskSpec } from '#proto';
import { GetUsageHistoryRequest, UpdateNodeRequest, fineUsage } from '#proto';
import { DaemonProcess } from '#test/_support/daemon-process';
import { freePort } from '#test/_support/free-port';
import { coresBetween, usageOf } from './agents/leader.ts';
import type { Usage } from './agents/leader.ts';
import { Fleet, phaseDeadlineMs } from './agents/fleet-process.ts';
import type { Row } from './row.ts';

const agentCount = Number(process.env['AGENTS'] ?? 10_000);
const taskCount = Number(process.env['TASKS'] ?? 100_000);
const serviceCount = Math.min(100, taskCount);
const steadyMs = 30_000;
/** Pause between the start of the last task and the measurement of heartbeats. */
const settleMs = 10_000;

const run = promisify(execFile);

/** Pins all threads of the process to this CPU; false if that is not possible. */
async function pin(pid: number, processor: number): Promise<boolean> {
  return await run('taskset', ['-acp', String(processor), String(pid)]).then(
    () => true,
    () => false,
  );
}

function specOf(number: number): ServiceSpec {
  const replicas = Math.ceil((taskCount - number) / serviceCount);
  const reservations = Resources.create({ cpuNano: 1e8, memoryBytes: 64 * 2 ** 20 });
  const container = ContainerSpec.create({
    image: 'registry.example/team/application:1.2.3',
    args: ['serve', '--port', '8080'],
    env: ['LOG_LEVEL=info', 'REGION=north', 'FEATURES=a,b,c'],
  });
  return ServiceSpec.create({
    name: `application-${number}`,
    mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas }) },
    task: TaskSpec.create({
      containers: [container],
      resources: ResourceRequirements.create({ reservations }),
    }),
  });
}

/** Drains the leader's own node, whose agent is not part of the measurement. */
async function pauseOwnNode(leader: DaemonProcess): Promise<void> {
  const { nodes } = await leader.call(ControlService.listNodes, ListNodesRequest.create());
  for (const { id, spec } of nodes) {
    if (spec === undefined) continue;
    const paused = { ...spec, availability: Availability.PAUSE };
    await leader.call(
      ControlService.updateNode,
      UpdateNodeRequest.create({ ref: id, spec: paused }),
    );
  }
}

interface Phase {
  readonly ms: number;
  readonly before: Usage;
  readonly after: Usage;
}

function log(what: string, { ms, before, after }: Phase): void {
  console.log(
    `  ${what}: ${(ms / 1000).toFixed(1)} s, leader ${(after.cpuSeconds - before.cpuSeconds).toFixed(1)} s of CPU time` +
      ` (${(after.gcSeconds - before.gcSeconds).toFixed(2)} s of it garbage collection),` +
      ` ${Math.round(after.residentMib)} MiB (heap ${Math.round(after.heapMib)}), longest stall ${Math.round(after.stallMs)} ms`,
  );
}

async function measure(leader: DaemonProcess, fleet: Fleet, metricsPort: number): Promise<Row[]> {
  const phase = async (what: string, work: () => Promise<number>): Promise<Phase> => {
    const before = await usageOf(metricsPort);
    const ms = await work();
    const done = { ms, before, after: await usageOf(metricsPort) };
    log(what, done);
    return done;
  };
  const { tokens } = await leader.call(ControlService.getJoinTokens, GetJoinTokensRequest.create());
  const port = Number(leader.address.split(':')[1]);
  const command = { port, token: tokens?.worker ?? '', count: agentCount };
  fleet.send({ ...command, kind: 'join' });
  const joining = await phase(`${agentCount} agents joined`, () =>
    fleet.until('agents join', ({ joined }) => joined === agentCount),
  );
  fleet.send({ ...command, kind: 'open' });
  const opening = await phase(`${agentCount} sessions opened`, () =>
    fleet.until('sessions open', ({ counts }) => counts.sessions === agentCount),
  );
  let assignedMs = 0;
  const placing = await phase(`${taskCount} tasks assigned and running`, async () => {
    const startedAt = performance.now();
    for (let number = 0; number < serviceCount; number++) {
      const request = CreateServiceRequest.create({
        spec: specOf(number),
        isImageUnresolved: true,
      });
      await leader.call(ControlService.createService, request, phaseDeadlineMs);
    }
    await fleet.until('all assigned', ({ counts }) => counts.assigned >= taskCount);
    assignedMs = performance.now() - startedAt;
    await fleet.until('all running', ({ counts }) => counts.running >= taskCount);
    return performance.now() - startedAt;
  });
  await new Promise((resolve) => setTimeout(resolve, settleMs));
  const steady = await phase(`${steadyMs / 1000} s of heartbeats`, async () => {
    await new Promise((resolve) => setTimeout(resolve, steadyMs));
    return steadyMs;
  });
  const unaskedRequests = fleet.report?.counts.usageRequests ?? 0;
  let silentNodes = 0;
  const asking = await phase('an hour of usage of one service', async () => {
    const startedAt = performance.now();
    const { durationMs } = fineUsage;
    const request = GetUsageHistoryRequest.create({ refs: [specOf(0).name], durationMs });
    const { errors } = await leader.call(ControlService.getUsageHistory, request, phaseDeadlineMs);
    silentNodes = Object.keys(errors).length;
    return performance.now() - startedAt;
  });
  const { broken = 0, lastError = '' } = fleet.report?.counts ?? {};
  if (broken > 0) console.log(`  ${broken} sessions failed and were reopened: ${lastError}`);
  const residentMib = Math.max(
    ...[joining, opening, placing, steady].map((one) => one.after.residentMib),
  );
  const name = `${agentCount} agents, ${taskCount} tasks`;
  const isFull = agentCount >= 10_000 && taskCount >= 100_000;
  const row = (what: string, unit: string, value: number, max?: number): Row => ({
    name: `${name}: ${what}`,
    unit,
    ours: value,
    peer: null,
    ratio: null,
    bar: max === undefined || !isFull ? null : `<= ${max} ${unit}`,
    ok: max === undefined || !isFull ? null : value <= max,
  });
  return [
    row('joined with the token', 's', joining.ms / 1000),
    row('sessions opened', 's', opening.ms / 1000),
    row('all assigned', 's', assignedMs / 1000, 60),
    row('all reported RUNNING, durable', 's', placing.ms / 1000, 60),
    row(
      'CPU time of the leader for that',
      's',
      placing.after.cpuSeconds - placing.before.cpuSeconds,
    ),
    row(
      'heartbeats, CPU usage of the leader',
      'cores',
      coresBetween(steady.before, steady.after),
      0.5,
    ),
    row('resident memory of the leader', 'MiB', residentMib, 1.5 * 1024),
    row('longest stall while opening sessions', 'ms', opening.after.stallMs),
    row('longest stall while placing tasks', 'ms', placing.after.stallMs, 100),
    row('longest stall in steady state', 'ms', steady.after.stallMs, 100),
    row('requests for usage while no client asks', '', unaskedRequests, 0),
    row('an hour of usage of one service', 's', asking.ms / 1000),
    row(
      'CPU time of the leader for the usage',
      's',
      asking.after.cpuSeconds - asking.before.cpuSeconds,
    ),
    row('memory of the leader after the usage', 'MiB', asking.after.residentMib),
    row('longest stall while collecting the usage', 'ms', asking.after.stallMs),
    row('nodes missing from the usage', '', silentNodes),
    row('failed sessions', '', broken),
  ];
}

export async function bench(): Promise<Row[]> {
  const jobs: (() => unknown)[] = [];
  try {
    const metricsPort = await freePort();
    const flags = ['--metrics', `127.0.0.1:${metricsPort}`];
    const leader = await DaemonProcess.start(
      { teardown: (job) => void jobs.push(job) },
      'leader',
      flags,
    );
    const fleet = new Fleet();
    jobs.push(() => fleet.close());
    const isPinned = (await pin(leader.pid, 0)) && (await pin(fleet.child.pid ?? 0, 1));
    console.log(`  the leader runs on ${isPinned ? 'one CPU' : 'all CPUs'}`);
    await leader.call(
      LocalService.init,
      InitRequest.create({ advertiseAddress: leader.address, listenAddress: leader.address }),
    );
    await pauseOwnNode(leader);
    return await measure(leader, fleet, metricsPort);
  } finally {
    for (const job of jobs.toReversed()) await job();
  }
}
