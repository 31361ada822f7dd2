/** A route, what it gets to know of a request, and the search for it. */
import type { InferOutput, GenericSchema } from 'valibot';
import type { Connection } from '#client/connection';
import type { Clock, Logger, Random } from '#lib';
import { badRequest, notFound } from './errors.ts';
import type { Query } from './query.ts';
import type { Reply } from './reply.ts';

export interface DockerRequest {
  /** Of the API: 41 for 1.41. */
  readonly version: number;
  /** What stands for `{ref}` or `{ref...}` in the route's path, decoded. */
  readonly ref: string;
  readonly query: Query;
  /** By its name in lower case; empty if it is missing. */
  header(name: string): string;
  /** The body, checked; a missing one is `{}`. Once per request. */
  json<Schema extends GenericSchema>(schema: Schema): Promise<InferOutput<Schema>>;
  /** The body as it arrives; 413 beyond `bytesMax`. Once per request. */
  body(bytesMax: number): AsyncIterable<Uint8Array>;
  /** The control API, and `LocalService`, with the caller's identity. Its calls end with the request. */
  readonly connection: Connection;
  /** The same, for cleaning up and for work that goes on after the answer. Its streams need a signal of their own. */
  readonly detached: Connection;
  /** Aborted when the answer is complete, or the client has left. */
  readonly signal: AbortSignal;
  /** The same for all requests of one caller, and for no others. */
  readonly callerKey: string;
  /** The part of the limits for all callers up to which this one is served, from 0 to 1. */
  readonly share: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export type Handler = (request: DockerRequest) => Reply | Promise<Reply>;

/** Keys are like `GET /nodes/{ref}`, without the version. `{ref...}` also matches slashes, and `*` any method. */
export type Routes = Readonly<Record<string, Handler>>;

interface Entry {
  readonly name: string;
  readonly pattern: RegExp;
  readonly handle: Handler;
}

export class RouteTable {
  readonly #entries: readonly Entry[];

  /** The first route that matches is used. */
  constructor(groups: readonly Routes[]) {
    this.#entries = groups.flatMap((routes) =>
      Object.entries(routes).map(([name, handle]) => {
        const source = name
          .replace(/^\*/, '[A-Z]+')
          .replace('{ref...}', '(.+)')
          .replace('{ref}', '([^/]+)');
        return { name, pattern: new RegExp(`^${source}/?$`), handle };
      }),
    );
  }

  find(method: string, path: string): Omit<Entry, 'pattern'> & { readonly ref: string } {
    const line = `${method} ${path}`;
    for (const { name, pattern, handle } of this.#entries) {
      const match = pattern.exec(line);
      if (match !== null) return { name, handle, ref: decoded(match[1] ?? '') };
    }
    throw notFound('page not found');
  }
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw badRequest(`invalid escape in the path: ${text}`);
  }
}
