/** The HTTP check. As in Kubernetes, certificates are not verified: the connection never leaves the task. */
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import { http } from '#lib/http-io';
import type { HttpTest } from './health-plan.ts';

/** How much of an error page is shown, and how long to wait for it. */
const bodyLengthMax = 1_000;
const bodyWaitMs = 1_000;
const headerBytesMax = 65_536;

/** The start of an answer that decides a check. */
export const statusLength = 'HTTP/1.1 200'.length;

/** Why the check failed, or the request that a redirect asks for; undefined for another status from 200 to 399. */
export type HttpResult = string | HttpTest | undefined;

const redirects: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/** Undefined if the redirect leads to another host. */
function redirected(test: HttpTest, host: string, location = ''): HttpTest | undefined {
  const from = `${test.isHttps ? 'https' : 'http'}://${host}:${test.port}${test.path}`;
  const to = location === '' ? null : URL.parse(location, from);
  if (to?.hostname !== host || !/^https?:$/.test(to.protocol)) return undefined;
  const isHttps = to.protocol === 'https:';
  const port = Number(to.port) || (isHttps ? 443 : 80);
  return { ...test, isHttps, port, path: to.pathname + to.search };
}

/** `address`: what the Host header names by default. */
export function checkHttp(
  connection: Duplex,
  test: HttpTest,
  address = 'localhost',
): Promise<HttpResult> {
  const { promise, resolve } = Promise.withResolvers<HttpResult>();
  const own = isIP(address) === 6 ? `[${address}]` : address;
  const passed = test.followsRedirects ? /^HTTP\/1\.[01] 2\d\d/ : /^HTTP\/1\.[01] [23]\d\d/;
  const headers = new Map([
    ['host', `Host: ${own}:${test.port}`],
    ['user-agent', 'User-Agent: tessera'],
    ['accept', 'Accept: */*'],
    ['connection', 'Connection: close'],
  ]);
  for (const line of test.headers ?? []) headers.set(split(line)[0].toLowerCase(), line);
  const host = split(headers.get('host') ?? '')[1].replaceAll(/:\d+$|[[\]]/g, '');
  const servername = isIP(host) === 0 ? host : '';
  const socket = test.isHttps
    ? connect({ socket: connection, servername, rejectUnauthorized: false })
    : connection;
  const request = http.request({
    path: test.path,
    headers: [...headers.values()].flatMap(split),
    createConnection: () => socket,
    // CGI scripts end their lines without a carriage return.
    insecureHTTPParser: true,
    maxHeaderSize: headerBytesMax,
  });
  let start = '';
  socket.on('data', (bytes: Buffer) => {
    start += bytes.toString('latin1', 0, 200 - start.length);
    // A script behind netcat may send nothing but the status line.
    if (passed.test(start)) resolve(undefined);
  });
  let failure: (() => void) | undefined;
  request.on('response', (response) => {
    const { httpVersion, statusCode = 0, statusMessage } = response;
    if (test.followsRedirects && redirects.has(statusCode))
      return resolve(redirected(test, own, response.headers.location));
    if (statusCode >= 200 && statusCode < 400) return resolve(undefined);
    let body = '';
    failure = () => {
      const text = body.slice(0, bodyLengthMax).replaceAll(/<[^<>]*>|\r/g, '');
      resolve(`HTTP/${httpVersion} ${statusCode} ${statusMessage}\n${text}`);
    };
    const timer = setTimeout(failure, bodyWaitMs);
    void promise.then(() => clearTimeout(timer));
    response.setEncoding('utf8').on('close', failure);
    response.on('data', (text: string) => {
      body += text;
      if (body.length >= bodyLengthMax) failure?.();
    });
  });
  const onEnd = (error?: Error & { readonly reason?: string }): void => {
    if (failure !== undefined) return;
    const [line = ''] = start.split(/\r?\n/);
    if (line !== '') resolve(line.startsWith('HTTP/') ? line : `no HTTP: ${line}`);
    resolve(test.isHttps && error ? `no HTTPS: ${error.reason ?? error.message}` : 'no answer');
  };
  request.on('error', onEnd).on('close', onEnd).end();
  return promise.finally(() => request.destroy());
}

function split(line: string): readonly [string, string] {
  const at = line.indexOf(':');
  return [line.slice(0, at), line.slice(at + 1).trim()];
}
