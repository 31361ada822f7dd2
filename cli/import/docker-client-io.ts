/** GET requests to a Docker daemon, one at a time over one connection, so that ssh logs in once. */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import type { Agent, IncomingMessage } from 'node:http';
import { connect, isIP } from 'node:net';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { noSshExitCode, sshArguments, sshFailure } from '#client/ssh-command';
import type { SshAddress } from '#client/ssh-command';
import { ClusterError, messageOf } from '#lib';
import { http } from '#lib/http-io';
import type { Cli } from '../cli.ts';
import type { DockerHost } from './docker-host.ts';
import type { Get } from './swarm.ts';

/** Includes the time to answer a prompt of ssh. */
const deadlineMs = 120_000;
const answerBytesMax = 256 << 20;

function dialSsh(name: string, address: SshAddress, env: Cli['env']): Duplex {
  const { host, socket } = address;
  const flags = socket === undefined ? [] : ['--host', `unix://${socket}`];
  const remote = ['docker', ...flags, 'system', 'dial-stdio'];
  const child = spawn('ssh', sshArguments(address, true, remote), { env });
  let errors = '';
  // It does not end with the output: why ssh has ended is known only when it has exited.
  const stream = new Duplex({
    read: () => undefined,
    write: (bytes: Buffer, _, done) => void child.stdin.write(bytes, () => done()),
    destroy: (error, done) => {
      child.kill();
      for (const pipe of [child.stdin, child.stdout, child.stderr]) pipe.destroy();
      done(error);
    },
  });
  const fail = (end: number): void => {
    const said = errors.trim().split('\n').at(-1) || `exit code ${end}`;
    stream.destroy(
      end === 255 || end === noSshExitCode
        ? sshFailure(name, address, { end, output: '', errors })
        : new ClusterError(
            'FAILED_PRECONDITION',
            `cannot reach ${name}: check that this user can run 'docker info' on ${host} (${said})`,
          ),
    );
  };
  child.stdin.on('error', () => undefined);
  child.stdout.on('data', (bytes: Buffer) => stream.push(bytes));
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    errors = `${errors}${text}`.slice(-2_000);
  });
  child.on('error', () => fail(noSshExitCode)).on('close', (code) => fail(code ?? 255));
  // An HTTP agent calls these methods of sockets between requests.
  const skip = (): Duplex => stream;
  return Object.assign(stream, { ref: skip, unref: skip, setKeepAlive: skip, setTimeout: skip });
}

function dial(docker: DockerHost, env: Cli['env']): Duplex {
  if (docker.kind === 'unix') return connect({ path: docker.path });
  if (docker.kind === 'ssh') return dialSsh(`Docker at ${docker.text}`, docker.address, env);
  const { host, port, tlsFolder } = docker;
  if (tlsFolder === undefined) return connect({ host, port });
  const pems = ['ca', 'cert', 'key']
    .map((name) => [name, join(tlsFolder, `${name}.pem`)] as const)
    .filter(([, path]) => existsSync(path))
    .map(([name, path]) => [name, readFileSync(path)] as const);
  const servername = isIP(host) === 0 ? { servername: host } : {};
  return connectTls({ host, port, ...servername, ...Object.fromEntries(pems) });
}

function adviceFor(docker: DockerHost): string {
  if (docker.kind === 'unix')
    return 'check that dockerd runs and that you may use its socket, or name a manager with --host';
  if (docker.kind === 'ssh')
    return "check that the user's startup files print nothing without a terminal";
  return docker.tlsFolder === undefined
    ? 'check the address; for TLS, set DOCKER_TLS_VERIFY=1 and DOCKER_CERT_PATH'
    : `check the address, and ca.pem, cert.pem and key.pem in ${docker.tlsFolder} (DOCKER_CERT_PATH)`;
}

async function bodyOf(answer: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of answer as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > answerBytesMax) throw new Error('the answer is larger than 256 MiB');
    parts.push(part);
  }
  return Buffer.concat(parts).toString();
}

function jsonOf(docker: DockerHost, path: string, status: number, body: string): unknown {
  if (status === 404) return undefined;
  let json: unknown;
  try {
    json = JSON.parse(body);
  } catch {
    // The parser's message would quote the body, which may contain passwords.
    throw new Error(`the answer to GET ${path}, with status ${status}, is not JSON`);
  }
  if (status === 200) return json;
  const { message } = (json ?? {}) as { readonly message?: unknown };
  const said = typeof message === 'string' ? message.slice(0, 300) : `status ${status}`;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    status === 503
      ? `${docker.text} is not a working manager of a Swarm: name one with --host (${said.split('. ')[0]})`
      : `${docker.text} refused GET ${path}: ${said}`,
  );
}

/** Runs `read`, and closes the connection. */
export async function withDocker<T>(
  docker: DockerHost,
  { env, signal }: Pick<Cli, 'env' | 'signal'>,
  read: (get: Get) => Promise<T>,
): Promise<T> {
  const agent: Agent = Object.assign(new http.Agent({ keepAlive: true, maxSockets: 1 }), {
    createConnection: () => dial(docker, env),
  });
  const get: Get = async (path) => {
    const deadline = AbortSignal.timeout(deadlineMs);
    const host = docker.kind === 'tcp' ? { host: docker.host, port: docker.port } : {};
    const options = { ...host, agent, path, signal: AbortSignal.any([signal, deadline]) };
    try {
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        http.get(options, resolve).on('error', reject);
      });
      return jsonOf(docker, path, answer.statusCode ?? 0, await bodyOf(answer));
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof ClusterError) throw error;
      const why = deadline.aborted ? `no answer within ${deadlineMs / 1000} s` : messageOf(error);
      throw new ClusterError(
        'UNAVAILABLE',
        `cannot read from Docker at ${docker.text}: ${adviceFor(docker)} (${why})`,
        { cause: error },
      );
    }
  };
  try {
    return await read(get);
  } finally {
    agent.destroy();
  }
}
