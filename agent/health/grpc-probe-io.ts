/**
 * Calls the standard gRPC health service (grpc.health.v1) in a task's network namespace. Node.js cannot enter one, so bash
 * connects from inside it and relays the bytes. No TLS.
 */
import { spawn } from 'node:child_process';
import http2 from 'node:http2';
import type { Socket } from 'node:net';
import type { Ms } from '#lib';
import { toolEnvironment } from '../host/command-io.ts';
import { connectLines } from './network-probe-script.ts';

export interface GrpcTarget {
  /** Command prefix that enters the namespace. */
  readonly enter: readonly string[];
  /** The task's own address; empty if it has none. */
  readonly address: string;
  readonly port: number;
  readonly service: string;
}

/** File descriptor 4 is the connection to this process. */
const script = `${connectLines}
cat <&3 >&4 & cat <&4 >&3
kill $!
exit 0
`;

const statusNames = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];
/** A valid response is only a few bytes. */
const answerBytesMax = 1_000;

/** Why the check failed; undefined if the service is SERVING. Rejects if the host cannot run it, or on abort. */
export async function checkGrpc(
  { enter, address, port, service }: GrpcTarget,
  timeoutMs: Ms,
  signal: AbortSignal,
): Promise<string | undefined> {
  const [file, ...args] = [...enter, 'bash', '-c', script, 'check', `${port}`, address];
  // In its own process group, so that a kill also reaches `cat`.
  const child = spawn(file, args, {
    detached: true,
    env: toolEnvironment,
    stdio: ['ignore', 'ignore', 'ignore', 'ignore', 'pipe'],
  });
  const { promise, resolve, reject } = Promise.withResolvers<string | undefined>();
  const timer = setTimeout(() => resolve(`no result after ${timeoutMs / 1_000} s`), timeoutMs);
  const onAbort = (): void => reject(signal.reason as Error);
  signal.addEventListener('abort', onAbort, { once: true });
  child.on('error', reject);
  child.on('exit', (code) => {
    resolve(code === 1 ? `nothing accepts connections on port ${port}` : 'the connection ended');
  });
  const socket = child.stdio[4] as Socket;
  const session = http2.connect(`http://localhost:${port}`, { createConnection: () => socket });
  // Also fires if the server speaks another protocol; the exit handler reports a refused connection.
  session.on('error', (error) => setTimeout(() => resolve(`no gRPC: ${error.message}`), 100));
  ask(session, service).then(resolve, () => undefined);
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', onAbort);
    session.destroy();
    socket.destroy();
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // It has already exited.
    }
  }
}

/** Rejects when the connection fails. */
async function ask(
  session: http2.ClientHttp2Session,
  service: string,
): Promise<string | undefined> {
  const { promise, resolve, reject } = Promise.withResolvers<string | undefined>();
  const stream = session.request({
    ':method': 'POST',
    ':path': '/grpc.health.v1.Health/Check',
    'content-type': 'application/grpc',
    te: 'trailers',
    'user-agent': 'tessera',
  });
  const parts: Buffer[] = [];
  let head: http2.IncomingHttpHeaders = {};
  // An error without a message has its status in the headers, others in the trailers.
  const note = (headers: http2.IncomingHttpHeaders): void => {
    head = { ...head, ...headers };
  };
  stream.on('response', note);
  stream.on('trailers', note);
  stream.on('data', (part: Buffer) => {
    parts.push(part);
    if (parts.reduce((sum, { length }) => sum + length, 0) > answerBytesMax) stream.close();
  });
  stream.on('error', reject);
  stream.on('close', () => resolve(verdict(head, Buffer.concat(parts))));
  stream.end(requestOf(service));
  return await promise;
}

/** HealthCheckRequest with `service` in field 1, as one gRPC message. The name is at most 127 bytes. */
function requestOf(service: string): Buffer {
  const name = Buffer.from(service);
  const message = name.length === 0 ? name : Buffer.concat([Buffer.of(10, name.length), name]);
  return Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);
}

function verdict(head: http2.IncomingHttpHeaders, answer: Buffer): string | undefined {
  const code = head['grpc-status'];
  if (code === undefined) return `no gRPC: HTTP status ${Number(head[':status'])}`;
  if (code === '12') return 'the server has no service grpc.health.v1.Health';
  if (code !== '0') return `gRPC status ${String(code)}: ${textOf(head['grpc-message'])}`;
  // HealthCheckResponse has the status in field 1; 0 is omitted.
  const status = answer[5] === 8 ? (answer[6] ?? 0) : 0;
  return status === 1 ? undefined : (statusNames[status] ?? `status ${status}`);
}

function textOf(message: string | readonly string[] | undefined): string {
  const text = [message ?? ''].flat().join(' ');
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
