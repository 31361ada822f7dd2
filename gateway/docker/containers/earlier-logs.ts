/** The log of a container continues over its restarts, each of which is a task with a log of its own. */
import { listTasks } from '#client/lists';
import { readLogs } from '#client/logs/log-stream';
import { hasCode } from '#lib';
import type { LogChunk, LogOptions, Task } from '#proto';
import type { DockerRequest } from '../http/route.ts';
import { linesOf } from '../services/logs.ts';
import { byStart, isFirstStart } from './container.ts';
import type { Container } from './container.ts';
import { ifFound } from './find.ts';

type Source = (options: LogOptions) => AsyncIterable<LogChunk>;

async function countLines(chunks: AsyncIterable<LogChunk>): Promise<number> {
  let count = 0;
  for await (const chunk of chunks) if (chunk.error === '') count += [...linesOf(chunk, '')].length;
  return count;
}

/** What the tasks before the container's present one have written, oldest first. `tail` counts the lines of that one too. */
export async function* earlierChunks(
  request: DockerRequest,
  { serviceId, task: own, job }: Container,
  given: LogOptions,
): AsyncGenerator<LogChunk> {
  if (job === undefined || own === undefined || isFirstStart(own) || given.tail === 0) return;
  const { connection } = request;
  const listed = listTasks(connection, { serviceRef: serviceId, includeHistory: true });
  const stored = ((await ifFound(listed)) ?? [])
    .filter(({ nodeId }) => nodeId !== '')
    .toSorted(byStart);
  const ofTask = ({ id }: Task): Source =>
    async function* (options) {
      try {
        yield* readLogs(request, connection, id, options);
      } catch (error) {
        if (!hasCode(error, 'NOT_FOUND')) throw error;
      }
    };
  // A node sends the logs of removed tasks first.
  const ofRemoved: Source = async function* (options) {
    for await (const chunk of readLogs(request, connection, serviceId, options)) {
      if (chunk.error !== '') continue;
      if (stored.some(({ id }) => id === chunk.taskId)) return;
      yield chunk;
    }
  };
  const sources = [ofRemoved, ...stored.filter((one) => byStart(one, own) < 0).map(ofTask)];
  const options = { ...given, follow: false };
  const tails = new Map<Source, number>();
  if (given.tail !== undefined) {
    let rest = given.tail - (await countLines(ofTask(own)(options)));
    for (const source of sources.toReversed()) {
      tails.set(source, Math.max(0, rest));
      if (rest > 0) rest -= await countLines(source({ ...options, tail: rest }));
    }
  }
  for (const source of sources)
    if (tails.get(source) !== 0) yield* source({ ...options, tail: tails.get(source) });
}
