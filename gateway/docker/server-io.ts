/** Serves Docker's API on connections that others have accepted: finds the route, limits and counts requests. */
import { setMaxListeners } from 'node:events';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Connection } from '#client/connection';
import { ClusterError, durationBuckets, withDeadline } from '#lib';
import type { Basics, Counter, Histogram } from '#lib';
import { http } from '#lib/http-io';
import { knownError } from '../errors.ts';
import { endingWith } from './connections.ts';
import { dockerFailure } from './http/errors.ts';
import { Exchange } from './http/exchange-io.ts';
import { Query } from './http/query.ts';
import { json } from './http/reply.ts';
import { RouteTable } from './http/route.ts';
import type { DockerRequest, Routes } from './http/route.ts';
import { parseWith } from './http/schema.ts';
import { splitVersion, versionMax } from './http/versions.ts';
import { allRoutes } from './routes.ts';

/** docs/reference/docker-api.md lists them. */
const defaultLimits = {
  headerBytes: 64 << 10,
  jsonBytes: 6_000_000,
  /** Of all JSON bodies that are being received. */
  receivingBytes: 128 << 20,
  jsonMs: 60_000,
  /** Requests in progress, streams included. */
  requests: 2_000,
  requestsPerCaller: 1_000,
  requestsPerTask: 64,
};

export interface DockerApiOptions extends Basics {
  readonly limits?: Partial<typeof defaultLimits>;
  /** Default: all. */
  readonly routes?: readonly Routes[];
}

/** Who is at the other end of a connection. */
export interface DockerCaller {
  /** Carries the caller's identity: whoever answers its calls decides what is allowed. */
  readonly connection: Connection;
  /** Tells callers apart. */
  readonly key: string;
  /** Tasks together get only half of what all callers share, so that they cannot lock people out. */
  readonly isTask?: boolean;
}

const shareOf = ({ isTask = false }: DockerCaller): number => (isTask ? 0.5 : 1);

/** Called for each request; rejects to refuse it. */
export type Identify = () => DockerCaller | Promise<DockerCaller>;

export class DockerApi {
  readonly #options: DockerApiOptions;
  readonly #limits: typeof defaultLimits;
  readonly #table: RouteTable;
  readonly #server: Server;
  readonly #identities = new WeakMap<object, Identify>();
  readonly #byCaller = new Map<string, number>();
  readonly #ended: Counter;
  readonly #seconds: Histogram;
  #count = 0;
  #receivingBytes = 0;

  constructor(options: DockerApiOptions) {
    const { metrics } = options;
    this.#options = options;
    this.#limits = { ...defaultLimits, ...options.limits };
    this.#table = new RouteTable(options.routes ?? allRoutes());
    this.#ended = metrics.counter(
      'tessera_docker_requests_total',
      "Completed requests to Docker's API, by route and HTTP status.",
      ['route', 'status'],
    );
    this.#seconds = metrics.histogram(
      'tessera_docker_request_seconds',
      "Duration of requests to Docker's API that are not streams.",
      durationBuckets,
      ['route'],
    );
    metrics.observedGauge(
      'tessera_docker_open_requests',
      "Requests and streams of Docker's API that are in progress.",
      () => this.#count,
    );
    // Like dockerd, it keeps idle connections: clients do not repeat a POST that meets a closing one.
    this.#server = http.createServer({
      maxHeaderSize: this.#limits.headerBytes,
      keepAliveTimeout: 0,
      requireHostHeader: false,
    });
    const answer = (request: IncomingMessage, to: ServerResponse | Duplex, head?: Buffer): void => {
      const identify = this.#identities.get(request.socket);
      if (identify === undefined) request.socket.destroy();
      else void this.answer(request, to, identify, head);
    };
    for (const event of ['request', 'checkContinue', 'upgrade']) this.#server.on(event, answer);
  }

  /** Serves a connection, which must allow half-open ones, until it closes. Destroying it ends its requests. */
  serve(socket: Duplex, identify: Identify): void {
    this.#identities.set(socket, identify);
    this.#server.emit('connection', socket);
    socket.resume();
  }

  /** Answers a request of another HTTP server. For an upgrade, `to` and `head` are those of its event. Never rejects. */
  async answer(
    request: IncomingMessage,
    to: ServerResponse | Duplex,
    identify: Identify,
    head?: Buffer,
  ): Promise<void> {
    const { clock } = this.#options;
    if (head !== undefined && head.length > 0 && to === request.socket) to.unshift(head);
    const exchange = new Exchange(request, to, clock);
    setMaxListeners(0, exchange.signal);
    const startedMs = clock.monotonic();
    let [route, status] = ['unknown', 200];
    let end: (() => void) | undefined;
    const explain = (error: unknown): string => {
      const failure = dockerFailure(knownError(error, this.#options));
      ({ status } = failure);
      return failure.message;
    };
    try {
      const caller = await identify();
      end = this.#begin(caller);
      const [, path = '', query = ''] = /^([^?]*)\??(.*)$/s.exec(request.url ?? '') ?? [];
      const { version, rest } = splitVersion(path);
      const { name, handle, ref } = this.#table.find(request.method ?? '', rest);
      route = name;
      const parts = { version, ref, query: new Query(query) };
      const reply = await handle(this.#requestOf(exchange, caller, parts));
      if (reply.kind === 'whole') {
        ({ status } = reply);
        this.#seconds.observe((clock.monotonic() - startedMs) / 1000, { route });
      }
      await exchange.send(reply, version, explain);
    } catch (error) {
      // Leaving is how a client ends a stream.
      if (exchange.signal.aborted) status = exchange.hasBegun ? status : 499;
      else {
        const message = explain(error);
        if (exchange.hasBegun) exchange.cut();
        else await exchange.send(json({ message }, status), versionMax, explain);
      }
    } finally {
      exchange.finish();
      end?.();
      this.#ended.inc({ route, status: String(status) });
    }
  }

  /** Returns the function that ends the request. */
  #begin(caller: DockerCaller): () => void {
    const { key, isTask = false } = caller;
    const { requests, requestsPerCaller, requestsPerTask } = this.#limits;
    const own = this.#byCaller.get(key) ?? 0;
    if (
      own >= (isTask ? requestsPerTask : requestsPerCaller) ||
      this.#count >= requests * shareOf(caller)
    )
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        'too many requests are in progress: close streams, or try again later',
      );
    this.#count++;
    this.#byCaller.set(key, own + 1);
    return () => {
      this.#count--;
      const left = (this.#byCaller.get(key) ?? 1) - 1;
      if (left === 0) this.#byCaller.delete(key);
      else this.#byCaller.set(key, left);
    };
  }

  #requestOf(
    exchange: Exchange,
    caller: DockerCaller,
    parts: Pick<DockerRequest, 'version' | 'ref' | 'query'>,
  ): DockerRequest {
    const { clock, random, log } = this.#options;
    const { connection, key } = caller;
    const { signal } = exchange;
    const readJson = (): Promise<unknown> =>
      withDeadline(
        clock,
        this.#limits.jsonMs,
        'sending the body',
        this.#readJson(exchange, caller),
      );
    return {
      ...parts,
      header: (name) => String(exchange.request.headers[name] ?? ''),
      json: async (schema) => parseWith(schema, await readJson()),
      body: (bytesMax) => exchange.body(bytesMax),
      connection: endingWith(connection, signal),
      detached: connection,
      callerKey: key,
      share: shareOf(caller),
      signal,
      clock,
      random,
      log,
    };
  }

  async #readJson(exchange: Exchange, caller: DockerCaller): Promise<unknown> {
    const chunks: Uint8Array[] = [];
    let size = 0;
    try {
      for await (const chunk of exchange.body(this.#limits.jsonBytes)) {
        size += chunk.length;
        this.#receivingBytes += chunk.length;
        if (this.#receivingBytes > this.#limits.receivingBytes * shareOf(caller))
          throw new ClusterError('LIMIT_EXCEEDED', 'too many large requests: try again later');
        chunks.push(chunk);
      }
    } finally {
      this.#receivingBytes -= size;
    }
    return exchange.parseJson(chunks);
  }
}
