/** `docker stats` and `top`. */
import { ClusterError, hasCode, sleep } from '#lib';
import type { Ms } from '#lib';
import { ControlService, ExecProcess } from '#proto';
import type { TaskStats } from '#proto';
import { badRequest, unlessRefused, unsupported } from '../http/errors.ts';
import { json, jsonLines } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { timeText } from '../http/times.ts';
import type { Container } from './container.ts';
import { findContainer, findRunning, ifFound, isRunning } from './find.ts';
import { noInput, programOutput, startIn } from './programs.ts';

const periodMs: Ms = 1_000;
const psBytesMax = 4 << 20;

/** `readAtMs` is on the node's monotonic clock, so the time of day is that of the answer. */
type Sample = TaskStats & { readonly answeredAtMs: Ms };

/** Clients use only differences of the host's CPU time, which is the time that has passed for each CPU. */
const cpuJson = (cpus: number, stats: TaskStats | undefined) => ({
  cpu_usage: { total_usage: (stats?.cpuUs ?? 0) * 1000 },
  system_cpu_usage: stats && stats.readAtMs * 1e6 * cpus,
  online_cpus: stats && cpus,
});

function statsJson(container: Container, cpus: number, stats?: Sample, before?: Sample) {
  const io = (op: string, value: number) => ({ major: 0, minor: 0, op, value });
  return {
    id: container.id,
    name: `/${container.name}`,
    read: timeText(stats?.answeredAtMs ?? 0),
    preread: timeText(before?.answeredAtMs ?? 0),
    cpu_stats: cpuJson(cpus, stats),
    precpu_stats: cpuJson(cpus, before),
    pids_stats: { current: stats?.processes },
    memory_stats: stats
      ? { usage: stats.memoryBytes, limit: stats.memoryLimitBytes, stats: { inactive_file: 0 } }
      : {},
    blkio_stats: {
      io_service_bytes_recursive: stats
        ? [io('read', stats.readBytes), io('write', stats.writtenBytes)]
        : null,
    },
    networks: stats && { eth0: { rx_bytes: stats.receivedBytes, tx_bytes: stats.sentBytes } },
  };
}

/** One a second. The last one is empty: the container is not running. */
async function* samples({ connection, clock, signal }: DockerRequest, container: Container) {
  if (!isRunning(container)) {
    yield statsJson(container, 0);
    return;
  }
  const { id, nodeId } = container.task;
  const found = await unlessRefused(connection.call(ControlService.getNode, { ref: nodeId }));
  const cpus = Math.max(1, Math.round((found?.node?.description?.resources?.cpuNano ?? 0) / 1e9));
  for (let before: Sample | undefined; ; await sleep(clock, periodMs, signal)) {
    const answer = await ifFound(connection.call(ControlService.getTaskStats, { refs: [id] }));
    const [problem] = Object.entries(answer?.errors ?? {});
    if (problem !== undefined) throw new ClusterError('UNAVAILABLE', problem.join(': '));
    const stats = answer?.tasks[0] && { ...answer.tasks[0], answeredAtMs: clock.now() };
    yield statsJson(container, cpus, stats, stats && before);
    if (stats === undefined) return;
    before = stats;
  }
}

/** The last column may contain spaces. `own`: the command line of ps itself, which is left out. */
function processTable(text: string, own: string) {
  const [head = '', ...lines] = text.trim().split('\n');
  const Titles = head.trim().split(/\s+/);
  const last = Titles.length - 1;
  const rows = lines
    .map((line) => line.trim().split(/\s+/))
    .map((words) => [...words.slice(0, last), words.slice(last).join(' ')]);
  const ownAt = rows.findLastIndex((row) => row.at(-1) === own);
  return { Titles, Processes: rows.filter((_, at) => at !== ownAt) };
}

export const statsRoutes: Routes = {
  async 'GET /containers/{ref}/stats'(request) {
    const [isStream, isOneShot] = [
      request.query.flag('stream', true),
      request.query.flag('one-shot'),
    ];
    if (isStream && isOneShot) throw badRequest('cannot have stream=true and one-shot=true');
    const all = samples(request, await findContainer(request));
    if (isStream) return jsonLines(all, { waitsForFirst: true });
    const taken = [];
    for await (const sample of all) if (taken.push(sample) === (isOneShot ? 1 : 2)) break;
    return json(taken.at(-1));
  },

  async 'GET /containers/{ref}/top'(request) {
    const container = await findRunning(request);
    const args = ['ps', ...(request.query.text('ps_args').trim() || '-ef').split(/\s+/)];
    const start = startIn(container, { kind: 'process', process: ExecProcess.create({ args }) });
    const parts = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
    const result = { code: 0, size: 0 };
    const io = { input: noInput(), exited: (code: number) => void (result.code = code) };
    try {
      for await (const { name, bytes } of programOutput(request.connection, start, io)) {
        result.size += bytes.length;
        if (result.size > psBytesMax)
          throw new ClusterError('LIMIT_EXCEEDED', "too many processes: use 'docker exec' with ps");
        parts[name].push(bytes);
      }
    } catch (error) {
      if (!hasCode(error, 'RUNTIME_ERROR') || !/not found|no such file/i.test(error.message))
        throw error;
      throw unsupported('top for an image without ps', "use 'docker stats', or ps on its node");
    }
    if (result.code !== 0)
      throw badRequest(
        `ps failed: ${Buffer.concat(parts.stderr).toString().trim().split('\n')[0]}`,
      );
    return json(processTable(Buffer.concat(parts.stdout).toString(), args.join(' ')));
  },
};
