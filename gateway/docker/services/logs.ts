/** The logs of services and tasks. */
import { readLogs } from '#client/logs/log-stream';
import { ClusterError } from '#lib';
import { LogOptions, LogStream, mainContainer } from '#proto';
import type { ContainerSpec, LogChunk } from '#proto';
import { badRequest } from '../http/errors.ts';
import { frame, outputError, outputType, stream } from '../http/reply.ts';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { timeText } from '../http/times.ts';
import { findService } from './find-service.ts';
import { findTask } from './tasks.ts';

const newline = 0x0a;
const tailMax = 0xffff_ffff;

export function optionsOf({ query }: DockerRequest): LogOptions {
  if (!query.flag('stdout') && !query.flag('stderr'))
    throw badRequest('Bad parameters: you must choose at least one stream');
  const tail = query.text('tail') === 'all' ? undefined : query.integer('tail');
  return LogOptions.create({
    follow: query.flag('follow'),
    tail: tail === undefined || tail < 0 ? undefined : Math.min(tail, tailMax),
    sinceMs: query.timeMs('since') ?? 0,
    untilMs: query.timeMs('until') ?? 0,
    isRaw: true,
  });
}

/** The lines of a chunk, each with the prefix, and with its newline if it has one. */
export function* linesOf(chunk: LogChunk, prefix: string): Generator<Uint8Array> {
  const { line: bytes, isContinued, hasNoNewline } = chunk;
  const head = Buffer.from(prefix);
  let start = 0;
  for (let end = bytes.indexOf(newline); end >= 0; end = bytes.indexOf(newline, start)) {
    yield Buffer.concat([head, bytes.subarray(start, end + 1)]);
    start = end + 1;
  }
  const ending = isContinued || hasNoNewline ? [] : [newline];
  yield Buffer.concat([head, bytes.subarray(start), Buffer.from(ending)]);
}

interface Source {
  /** Of the service or the task. */
  readonly id: string;
  readonly serviceId: string;
  readonly container: ContainerSpec | undefined;
}

function logsOf(request: DockerRequest, options: LogOptions, source: Source): Reply {
  const { query, connection, version } = request;
  const isTty = source.container?.tty ?? false;
  const [hasTimes, hasDetails] = [query.flag('timestamps'), query.flag('details')];
  const wanted = { stdout: query.flag('stdout'), stderr: query.flag('stderr') };
  const prefixOf = ({ atMs, nodeId, taskId }: LogChunk): string =>
    (hasTimes ? `${timeText(atMs).replace('Z', '000000Z')} ` : '') +
    (hasDetails
      ? `com.docker.swarm.node.id=${nodeId},com.docker.swarm.service.id=${source.serviceId},com.docker.swarm.task.id=${taskId} `
      : '');
  async function* output(): AsyncGenerator<Uint8Array> {
    let problem = '';
    for await (const chunk of readLogs(request, connection, source.id, options)) {
      problem ||= chunk.error;
      const name = chunk.stream === LogStream.STDERR ? 'stderr' : 'stdout';
      // The CLI inspects the task of each line, and fails if that has left the history.
      if (chunk.error !== '' || chunk.origin !== undefined || !wanted[name]) continue;
      const lines = [...linesOf(chunk, prefixOf(chunk))];
      yield Buffer.concat(isTty ? lines : lines.map((line) => frame(name, line)));
    }
    if (problem !== '') throw new ClusterError('UNAVAILABLE', `incomplete log stream: ${problem}`);
  }
  return stream(outputType(version, isTty), output(), {
    waitsForFirst: !options.follow,
    errorChunk: (message) => outputError(isTty, message),
  });
}

export const logRoutes: Routes = {
  async 'GET /services/{ref}/logs'(request) {
    const options = optionsOf(request);
    const { id, spec } = await findService(request, request.ref);
    const container = mainContainer(spec?.name ?? '', spec?.task);
    return logsOf(request, options, { id, serviceId: id, container });
  },

  async 'GET /tasks/{ref}/logs'(request) {
    const options = optionsOf(request);
    const { id, serviceId, serviceName, spec } = await findTask(request);
    return logsOf(request, options, { id, serviceId, container: mainContainer(serviceName, spec) });
  },
};
