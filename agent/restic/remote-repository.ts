/**
 * A repository on another node. One call is under way at a time. A call and its answer are each a header in JSON, followed by
 * as many bytes as it says.
 */
import { ClusterError, withDeadline } from '#lib';
import type { Clock, Ms } from '#lib';
import { KeyedQueue } from '../volumes/keyed-queue.ts';
import { fileBytesMax, noBytes, unlessMissing } from './repository.ts';
import type { Repository, RepositoryCall } from './repository.ts';

/** Below the limit for one message. */
const chunkBytes = 512 << 10;
/** For one file, also on a slow link. */
const callDeadlineMs: Ms = 1_800_000;

export interface RepositoryLink {
  readonly incoming: AsyncIterator<Uint8Array>;
  readonly send: (message: Uint8Array) => Promise<void>;
}

interface Header {
  readonly call?: RepositoryCall;
  readonly isMissing?: boolean;
}

async function send(link: RepositoryLink, header: Header, body = noBytes): Promise<void> {
  await link.send(Buffer.from(JSON.stringify({ ...header, bodyBytes: body.length })));
  for (let at = 0; at < body.length; at += chunkBytes)
    await link.send(body.subarray(at, at + chunkBytes));
}

async function receive({ incoming }: RepositoryLink): Promise<Header & { body: Uint8Array }> {
  const next = async (): Promise<Uint8Array> => {
    const message = await incoming.next();
    if (message.done !== true) return message.value;
    throw new ClusterError('UNAVAILABLE', 'the connection to the repository was closed');
  };
  const header = JSON.parse(Buffer.from(await next()).toString()) as Header & { bodyBytes: number };
  if (header.bodyBytes > fileBytesMax)
    throw new ClusterError('LIMIT_EXCEEDED', 'a file of the repository is too large');
  const chunks: Uint8Array[] = [];
  for (let left = header.bodyBytes; left > 0; ) {
    const chunk = await next();
    chunks.push(chunk);
    left -= chunk.length;
  }
  return { ...header, body: Buffer.concat(chunks) };
}

export function remoteRepository(link: RepositoryLink, clock: Clock): Repository {
  const queue = new KeyedQueue();
  const ask: Repository = async (call, body) => {
    await send(link, { call }, body);
    const answer = await receive(link);
    if (answer.isMissing === true) throw new ClusterError('NOT_FOUND', `${call.name} is missing`);
    return answer.body;
  };
  return (call, body) =>
    withDeadline(
      clock,
      callDeadlineMs,
      'reaching the repository',
      queue.run('', () => ask(call, body)),
    );
}

/** Answers calls until the link is closed, or one of them fails. Always throws. */
export async function serveRepository(link: RepositoryLink, repository: Repository): Promise<void> {
  for (;;) {
    const { call, body } = await receive(link);
    if (call === undefined) throw new ClusterError('INVALID_ARGUMENT', 'not a call');
    const answer = await repository(call, body).catch(unlessMissing);
    await send(link, { isMissing: answer === undefined }, answer);
  }
}
