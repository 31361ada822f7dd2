/** The log of one container. */
import { readLogs } from '#client/logs/log-stream';
import { ClusterError } from '#lib';
import { LogPositions, LogStream } from '#proto';
import type { LogChunk, LogOptions } from '#proto';
import { frame, outputError, outputType, stream } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { timeText } from '../http/times.ts';
import { linesOf, optionsOf } from '../services/logs.ts';
import { mainName, processStateOf } from './container.ts';
import type { Container } from './container.ts';
import { earlierChunks } from './earlier-logs.ts';
import { findContainer, untilContainer } from './find.ts';
import type { Attachments } from './sessions.ts';

/** Unlike that of a service, a followed log ends with its container. */
async function* chunksOf(
  request: DockerRequest,
  container: Container,
  options: LogOptions,
): AsyncGenerator<LogChunk> {
  const { connection, clock } = request;
  const { task } = container;
  if (task === undefined || task.nodeId === '' || processStateOf(container) === 'created') return;
  if (!options.follow || processStateOf(container) === 'exited') {
    yield* readLogs(request, connection, task.id, { ...options, follow: false });
    return;
  }
  const positions = new LogPositions(options, clock.now());
  const isNew = (chunk: LogChunk): boolean => chunk.error !== '' || positions.accept(chunk);
  const end = new AbortController();
  const signal = AbortSignal.any([request.signal, end.signal]);
  const context = { connection, clock, signal };
  const exited = untilContainer(
    context,
    container,
    (now) => now.task?.id !== task.id || processStateOf(now) === 'exited',
  );
  const abort = (): void => end.abort(new ClusterError('CANCELLED', 'the container has exited'));
  exited.then(abort, abort);
  try {
    for await (const chunk of readLogs(context, connection, task.id, options))
      if (isNew(chunk)) yield chunk;
    return;
  } catch (error) {
    if (!end.signal.aborted) throw error;
  } finally {
    abort();
  }
  if ((await exited) === undefined) return;
  // The last lines may have been on their way.
  const rest = { ...positions.resume(), follow: false };
  for await (const chunk of readLogs(request, connection, task.id, rest))
    if (isNew(chunk)) yield chunk;
}

async function* allChunksOf(...args: Parameters<typeof chunksOf>): AsyncGenerator<LogChunk> {
  yield* earlierChunks(...args);
  yield* chunksOf(...args);
}

/** The streams that the query asks for, in frames unless the container has a terminal. */
export async function* logOutput(
  request: DockerRequest,
  container: Container,
  options: LogOptions,
  starts: 'all' | 'latest' = 'all',
): AsyncGenerator<Uint8Array> {
  const { query } = request;
  const hasTimes = query.flag('timestamps');
  for await (const chunk of (starts === 'all' ? allChunksOf : chunksOf)(
    request,
    container,
    options,
  )) {
    if (chunk.error !== '')
      throw new ClusterError('UNAVAILABLE', `incomplete log stream: ${chunk.error}`);
    const name = chunk.stream === LogStream.STDERR ? 'stderr' : 'stdout';
    if (!query.flag(name) || (chunk.containerName || 'main') !== mainName(container)) continue;
    const prefix = hasTimes ? `${timeText(chunk.atMs).replace('Z', '000000Z')} ` : '';
    const lines = [...linesOf(chunk, prefix)];
    yield Buffer.concat(container.main.tty ? lines : lines.map((line) => frame(name, line)));
  }
}

export const containerLogRoutes = (attachments: Attachments): Routes => ({
  async 'GET /containers/{ref}/logs'(request) {
    const options = optionsOf(request);
    const container = await findContainer(request);
    if (options.follow) attachments.addFollower(request, container.id);
    const { tty } = container.main;
    return stream(outputType(request.version, tty), logOutput(request, container, options), {
      waitsForFirst: !options.follow,
      errorChunk: (message) => outputError(tty, message),
    });
  },
});
