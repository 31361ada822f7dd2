/** An HTTP proxy on loopback that forwards all names to local ports and records the requests. */
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';

export interface TinyProxyOptions {
  /** The port of 127.0.0.1 for HOST:PORT; undefined = refused with 403. */
  readonly portOf: (authority: string) => number | undefined;
  /** Accepts connections and does not respond. */
  readonly isSilent?: boolean;
  /** For a proxy with TLS. */
  readonly tls?: { readonly key: string; readonly cert: string };
}

export class TinyProxy {
  /** E.g. "CONNECT registry.example:443". */
  readonly seen: string[] = [];
  /** The `Proxy-Authorization` header of each request. */
  readonly authorizations: string[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #server: http.Server | https.Server;

  constructor({ portOf, isSilent = false, tls }: TinyProxyOptions) {
    const note = (request: http.IncomingMessage): void => {
      this.seen.push(`${request.method} ${request.url}`);
      this.authorizations.push(request.headers['proxy-authorization'] ?? '');
    };
    const handle = (request: http.IncomingMessage, response: http.ServerResponse): void => {
      note(request);
      const url = new URL(request.url ?? '');
      const port = portOf(url.host);
      const headers = { ...request.headers };
      delete headers['proxy-authorization'];
      const onward = http.request(
        {
          host: '127.0.0.1',
          port,
          path: url.pathname + url.search,
          method: request.method,
          headers,
        },
        (answer) => {
          response.writeHead(answer.statusCode ?? 502, answer.headers);
          answer.pipe(response);
        },
      );
      onward.on('error', () => response.destroy());
      request.pipe(onward);
    };
    this.#server = tls === undefined ? http.createServer(handle) : https.createServer(tls, handle);
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
    });
    this.#server.on('connect', (request, client: Socket) => {
      note(request);
      client.on('error', () => undefined);
      if (isSilent) return;
      const port = portOf(request.url ?? '');
      if (port === undefined) {
        client.end('HTTP/1.1 403 Forbidden\r\n\r\n');
        return;
      }
      const target = connect(port, '127.0.0.1', () => {
        client.write('HTTP/1.1 200 OK\r\n\r\n');
        target.pipe(client);
        client.pipe(target);
      });
      target.on('error', () => client.destroy());
      client.on('close', () => target.destroy());
    });
  }

  get connectionCount(): number {
    return this.#sockets.size;
  }

  /** HOST:PORT. */
  async start(host = '127.0.0.1', port = 0): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(port, host, resolve));
    return `${host}:${(this.#server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
