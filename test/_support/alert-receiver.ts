/** An HTTP server that records what alert channels send. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

export interface Received {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: string;
}

export interface AlertReceiver {
  /** Without a path. */
  readonly url: string;
  readonly requests: readonly Received[];
  /** Default: status 200. */
  answer: (response: ServerResponse, request: Received) => void;
}

export async function startReceiver(
  t: { readonly teardown: (step: () => void) => void },
  host = '127.0.0.1',
): Promise<AlertReceiver> {
  const requests: Received[] = [];
  const server = createServer((request, response) => {
    const { method = '', url = '', headers } = request;
    text(request).then(
      (body) => {
        const received = { method, url, headers, body };
        requests.push(received);
        receiver.answer(response, received);
      },
      () => response.destroy(),
    );
  });
  await once(server.listen(0, host), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const url = `http://${host}:${(server.address() as AddressInfo).port}`;
  const receiver: AlertReceiver = { url, requests, answer: (response) => void response.end() };
  return receiver;
}

type IsAuthentic = (secret: string, headers: Received['headers'], body: string) => boolean;

/** The function with which docs/guides/alerts.md checks a signature. */
export async function documentedCheck(): Promise<IsAuthentic> {
  const page = readFileSync(join(import.meta.dirname, '../../docs/guides/alerts.md'), 'utf8');
  const code = /```js\n(.*?)```/s.exec(page)?.[1] ?? '';
  const module = `data:text/javascript,${encodeURIComponent(code)}`;
  return ((await import(module)) as { isAuthentic: IsAuthentic }).isAuthentic;
}
