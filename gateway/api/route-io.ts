/** `/api/v1/`: unary calls as POST, streams as WebSockets, and the OpenAPI document. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { ClusterError, Ending, humanBytes } from '#lib';
import { toJson } from '#proto';
import type { CallContext } from '#proto';
import { WebSocketServer } from 'ws';
import type { WebSocket } from 'ws';
import type { Connections } from '../connections.ts';
import { HttpError } from '../errors.ts';
import { addressOf, bearerTokenOf, clientOf, sendJson } from '../http-io.ts';
import type { Route } from '../http-io.ts';
import type { GatewayOptions, Limits } from '../options.ts';
import { apiMethods, apiPath } from './calls.ts';
import type { ApiMethod, Calls } from './calls.ts';
import { fromJson, parseJson, tooLarge } from './from-json.ts';
import { openApiDocument } from './openapi.ts';
import { serveStream } from './stream-io.ts';

const documentPath = 'openapi.json';

type Identified = Pick<CallContext, 'caller' | 'address'>;
type AnyHandler = (request: unknown, context: CallContext) => unknown;

function methodAt(path: string): ApiMethod {
  const method = apiMethods.get(path);
  if (method !== undefined) return method;
  throw new HttpError(404, 'UNIMPLEMENTED', `no such method: ${apiPath}${documentPath} lists them`);
}

function requireVerb({ method }: IncomingMessage, allow: string, path: string): void {
  if (method !== allow)
    throw new HttpError(405, 'INVALID_ARGUMENT', `${path} needs a ${allow} request`, { allow });
}

const disconnected = (): ClusterError => new ClusterError('CANCELLED', 'the client disconnected');

export class ApiRoute implements Route {
  readonly #options: GatewayOptions;
  readonly #limits: Limits;
  readonly #connections: Connections;
  readonly #calls: Calls;
  readonly #webSockets: WebSocketServer;
  #receivingBytes = 0;
  #document: string | undefined;

  constructor(options: GatewayOptions, limits: Limits, connections: Connections, calls: Calls) {
    this.#options = options;
    this.#limits = limits;
    this.#connections = connections;
    this.#calls = calls;
    this.#webSockets = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      maxPayload: limits.bodyBytes,
    });
  }

  async request(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (path === documentPath) {
      requireVerb(request, 'GET', path);
      await this.#identify(request, undefined);
      this.#document ??= JSON.stringify(openApiDocument(this.#options.methods));
      sendJson(response, { status: 200, headers: {}, body: this.#document });
      return;
    }
    const method = methodAt(path);
    if (method.isStream)
      throw new HttpError(426, 'INVALID_ARGUMENT', `${path} is a stream: open a WebSocket`, {
        upgrade: 'websocket',
      });
    requireVerb(request, 'POST', path);
    await this.#calls.measure(method, () => this.#unary(method, request, response));
  }

  async upgrade(
    path: string,
    request: IncomingMessage,
    socket: Duplex,
    head: Buffer,
  ): Promise<void> {
    const method = methodAt(path);
    if (!method.isStream)
      throw new HttpError(405, 'INVALID_ARGUMENT', `${path} is not a stream: send a POST request`, {
        allow: 'POST',
      });
    let webSocket: WebSocket | undefined;
    const serve = async (): Promise<void> => {
      const identified = await this.#identify(request, method);
      const end = this.#calls.begin(identified.caller);
      try {
        // Synchronous. It answers an invalid handshake itself, and then does not call back.
        this.#webSockets.handleUpgrade(request, socket, head, (opened) => (webSocket = opened));
        if (webSocket === undefined) throw disconnected();
        const open = (input: unknown, signal: AbortSignal): AsyncIterable<unknown> =>
          this.#call(method, input, { ...identified, signal }) as AsyncIterable<unknown>;
        await serveStream(webSocket, method, open, { ...this.#options, limits: this.#limits });
      } finally {
        end();
      }
    };
    await this.#calls.measure(method, serve).catch((error: unknown) => {
      // An open WebSocket has sent its error already.
      if (webSocket === undefined && socket.writable) throw error;
    });
  }

  #call({ key }: ApiMethod, input: unknown, context: CallContext): unknown {
    return (this.#options.control[key] as AnyHandler)(input, context);
  }

  async #identify(request: IncomingMessage, method: ApiMethod | undefined): Promise<Identified> {
    const address = clientOf(request, this.#options.proxyKey?.());
    const caller = await this.#options.authenticate(bearerTokenOf(request), address, method?.key);
    this.#connections.setAuthenticated(addressOf(request.socket));
    return { caller, address };
  }

  async #unary(
    method: ApiMethod,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const identified = await this.#identify(request, method);
    const { socket } = request;
    if (socket.destroyed) throw disconnected();
    const endCall = this.#calls.begin(identified.caller);
    const abort = new AbortController();
    const ending = new Ending();
    const stop = (reason: ClusterError): void => {
      ending.end(reason);
      abort.abort(reason);
    };
    const { callMs } = this.#limits;
    const timer = this.#options.clock.after(callMs, () => {
      // The client does not read the response.
      if (response.headersSent) socket.destroy();
      const late = `${method.name} took longer than ${callMs / 1000} s, and may still take effect`;
      stop(new ClusterError('DEADLINE_EXCEEDED', late));
    });
    // The call counts until its response is sent. A response that waits behind another one has no event of its own.
    let isFinished = false;
    const finish = (): void => {
      if (isFinished) return;
      isFinished = true;
      socket.off('close', finish);
      timer.cancel();
      endCall();
      if (!response.writableEnded) stop(disconnected());
    };
    response.once('close', finish);
    socket.setMaxListeners(0).once('close', finish);
    const body = await ending.orEnd(this.#readBody(request, response));
    const input = fromJson(method.request, body.length === 0 ? {} : parseJson(body));
    const context = { ...identified, signal: abort.signal };
    const output = await ending.orEnd(this.#call(method, input, context) as Promise<unknown>);
    const json = JSON.stringify(toJson(method.response, output));
    sendJson(response, { status: 200, headers: {}, body: json });
  }

  async #readBody(request: IncomingMessage, response: ServerResponse): Promise<Buffer> {
    const { bodyBytes: max, receivingBytes } = this.#limits;
    if (Number(request.headers['content-length']) > max) throw tooLarge(humanBytes(max));
    if (request.headers.expect !== undefined) response.writeContinue();
    const chunks: Buffer[] = [];
    let size = 0;
    try {
      for await (const chunk of request.iterator({ destroyOnReturn: false })) {
        const { length } = chunk as Buffer;
        size += length;
        this.#receivingBytes += length;
        if (size > max) throw tooLarge(humanBytes(max));
        if (this.#receivingBytes > receivingBytes)
          throw new ClusterError('LIMIT_EXCEEDED', 'too many large requests: try again later');
        chunks.push(chunk as Buffer);
      }
    } catch (error) {
      throw error instanceof ClusterError ? error : disconnected();
    } finally {
      this.#receivingBytes -= size;
    }
    // Forms of other sites cannot send this type.
    if (size > 0 && !/^application\/json *(?:;|$)/i.test(request.headers['content-type'] ?? ''))
      throw new HttpError(415, 'INVALID_ARGUMENT', 'the body needs Content-Type: application/json');
    return Buffer.concat(chunks, size);
  }
}
