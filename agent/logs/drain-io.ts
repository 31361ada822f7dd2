/** Delivers log lines over HTTP and syslog. Each batch has its own connection. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIP } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { ClusterError } from '#lib';
import { sendHttp } from '#lib/http-request-io';
import { hostTrust } from '#lib/trust-io';
import type { LogDrain } from '#proto';
import { jsonLine, lokiPush, syslogMessages } from './drain-formats.ts';
import type { ShippedLine } from './drain-formats.ts';
import type { SendToDrain } from './drain-port.ts';

const deadlineMs = 10_000;
/** What common receivers accept by default. */
const datagramBytesMax = 8_000;
/** The same lines would get the same answer again. */
const rejectingStatuses: ReadonlySet<number> = new Set([400, 413, 422]);

const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EPIPE: 'connection reset',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'host not found',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'host unreachable',
};

export const sendToDrain: SendToDrain = async (drain, lines, stopping) => {
  const deadline = AbortSignal.timeout(deadlineMs);
  const signal = AbortSignal.any([stopping, deadline]);
  try {
    const url = new URL(drain.url);
    if (url.protocol === 'http:' || url.protocol === 'https:') await post(drain, lines, signal);
    else if (url.protocol === 'syslog+udp:')
      await sendDatagrams(
        url,
        lines.map((line) => syslogMessages(line)[0] ?? ''),
        signal,
      );
    else await sendFrames(url, drain, lines.flatMap(syslogMessages), signal);
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    // The messages of Node.js name the host.
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    const reason = deadline.aborted ? `no answer within ${deadlineMs / 1000} s` : reasons[code];
    throw new ClusterError('UNAVAILABLE', reason ?? `connection failed: ${code}`);
  }
};

async function post(
  { url, format, headers, caPem }: LogDrain,
  lines: readonly ShippedLine[],
  signal: AbortSignal,
): Promise<void> {
  const isLoki = format === 'loki';
  const { status } = await sendHttp({
    url,
    method: 'POST',
    headers: { 'content-type': isLoki ? 'application/json' : 'application/x-ndjson', ...headers },
    body: isLoki ? lokiPush(lines) : `${lines.map(jsonLine).join('\n')}\n`,
    caPem,
    deadlineMs: 2 * deadlineMs,
    signal,
  });
  if (status >= 200 && status < 300) return;
  const code = rejectingStatuses.has(status) ? 'INVALID_ARGUMENT' : 'UNAVAILABLE';
  throw new ClusterError(code, `HTTP status ${status}`);
}

const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');

/**
 * With octet counting (RFC 6587, RFC 5425) or as lines. Syslog has no acknowledgements, but a receiver that accepts the
 * frames closes its side of the connection only after it has read them.
 */
async function sendFrames(
  url: URL,
  { caPem, format }: LogDrain,
  messages: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const host = hostOf(url);
  const tls = { ...(isIP(host) === 0 && { servername: host }), ...(caPem !== '' && { ca: caPem }) };
  const frame = (text: string): string =>
    format === 'syslog-lines' ? `${text}\n` : `${Buffer.byteLength(text)} ${text}`;
  // Any other scheme gets TLS, so that nothing is sent in the clear by mistake.
  const isTls = url.protocol !== 'syslog+tcp:';
  if (isTls) await hostTrust.readHost();
  const socket = isTls
    ? connectTls({ host, port: Number(url.port || 6514), ...tls })
    : connect({ host, port: Number(url.port || 514) });
  try {
    socket.resume().end(messages.map(frame).join(''));
    await once(socket, 'close', { signal });
  } finally {
    socket.on('error', () => undefined).destroy();
  }
}

/** RFC 5426. The only failures that show are those that the receiving host reports at once. */
async function sendDatagrams(
  url: URL,
  messages: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const host = hostOf(url);
  const socket = createSocket(isIP(host) === 6 ? 'udp6' : 'udp4');
  let failure: Error | undefined;
  const fail = (error: Error | null): void => void (failure ??= error ?? undefined);
  socket.on('error', fail);
  try {
    socket.connect(Number(url.port || 514), host);
    await once(socket, 'connect', { signal });
    for (const text of messages) {
      socket.send(Buffer.from(text).subarray(0, datagramBytesMax), fail);
      // A burst would overflow the receiver's socket buffer.
      await setImmediate(undefined, { signal });
      if (failure !== undefined) throw failure;
    }
  } finally {
    socket.close();
  }
}
