/**
 * Serves a repository to one restic process, with restic's REST protocol. It listens on loopback while that process runs,
 * and needs a random password that only the process knows.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { fileBytesMax, unlessMissing } from './repository.ts';
import type { Repository } from './repository.ts';

/** restic has a few, and anybody on the host can connect. */
const connectionsMax = 64;
/** restic renews its lock every five minutes. One without a lock is silent while it writes a large file. */
const silenceMsMax: Ms = 6 * 3_600_000;

export interface RestServer extends AsyncDisposable {
  /** With the password. */
  readonly url: string;
  /** Aborted with the repository's first error, which restic would retry for minutes and then obscure. */
  readonly failure: AbortSignal;
}

export async function serveRest(repository: Repository): Promise<RestServer> {
  const login = `restic:${randomBytes(24).toString('hex')}`;
  const expected = Buffer.from(`Basic ${Buffer.from(login).toString('base64')}`);
  const failure = new AbortController();
  const stuck = new ClusterError('DEADLINE_EXCEEDED', 'restic makes no progress');
  const silence = setTimeout(() => failure.abort(stuck), silenceMsMax).unref();
  const pending = new Set<Promise<void>>();
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const given = Buffer.from(request.headers.authorization ?? '');
    if (given.length !== expected.length || !timingSafeEqual(given, expected))
      return void response.writeHead(401, { connection: 'close' }).end();
    silence.refresh();
    const answered = answer(repository, request, response)
      .catch((error: unknown) => {
        // restic cancels requests that it no longer needs.
        if (error !== request.errored) failure.abort(error);
        response.destroy();
      })
      .finally(() => pending.delete(answered));
    pending.add(answered);
  });
  server.maxConnections = connectionsMax;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `rest:http://${login}@127.0.0.1:${(server.address() as AddressInfo).port}/`,
    failure: failure.signal,
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections();
      await Promise.all(pending);
      clearTimeout(silence);
    },
  };
}

async function answer(
  repository: Repository,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { method, url = '', headers } = request;
  const name = url.slice(1).replace(/\?.*/, '');
  if (method === 'POST') {
    if (!(Number(headers['content-length'] ?? 0) <= fileBytesMax))
      throw new ClusterError('LIMIT_EXCEEDED', 'a file of the repository is too large');
    const body = Buffer.concat(await Array.fromAsync(request as AsyncIterable<Buffer>));
    // Without a name it asks for the folders, which are created as they are needed.
    if (name !== '') await repository({ verb: 'write', name }, body);
    response.end();
  } else if (method === 'DELETE') response.end(await repository({ verb: 'remove', name }));
  else if (name.endsWith('/')) {
    const listing = await repository({ verb: 'list', name: name.slice(0, -1) });
    response.setHeader('content-type', 'application/vnd.x.restic.rest.v2').end(listing);
  } else if (method === 'HEAD') {
    const size = await repository({ verb: 'size', name }).catch(unlessMissing);
    const length = { 'content-length': Buffer.from(size ?? '0').toString() };
    response.writeHead(size === undefined ? 404 : 200, length).end();
  } else {
    const [, first = '0', last = ''] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? '') ?? [];
    const offset = Number(first);
    const length = last === '' ? fileBytesMax : Number(last) - offset + 1;
    const part = offset > 0 || last !== '' ? { range: { offset, length } } : {};
    const bytes = await repository({ verb: 'read', name, ...part }).catch(unlessMissing);
    const status = 'range' in part ? 206 : 200;
    response.statusCode = bytes === undefined ? 404 : status;
    response.end(bytes);
  }
}
