/** Docker's own clients, pointed at a socket of the test: the CLIs 20.10 (Debian) and 29 (conda-forge), and dockerode. */
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type Dockerode from 'dockerode';
import { attempt, run, succeeded } from './command.ts';
import type { CommandOptions, CommandResult } from './command.ts';

export const cliVersions = ['20.10', '29'] as const;
export type CliVersion = (typeof cliVersions)[number];

const cache = '/var/cache/tessera-tests';

/** The path of a program from conda-forge. The first call on a machine installs it, so tests that use it are long. `others`: packages that it needs. */
export async function condaProgram(
  name: string,
  version: string,
  file: string,
  others: readonly string[] = [],
): Promise<string> {
  const folder = join(cache, name);
  const program = join(folder, 'bin', file);
  if (existsSync(program)) return program;
  mkdirSync(cache, { recursive: true });
  const install = '[ -x "$1" ] || { shift; micromamba create -y -p "$0" -c conda-forge "$@"; }';
  const argv = ['sh', '-c', install, folder, program, `${name}=${version}`, ...others];
  await run(['flock', `${folder}.lock`, ...argv], { deadlineMs: 600_000 });
  return program;
}

export const dockerProgram = async (version: CliVersion): Promise<string> =>
  version === '20.10' ? '/usr/bin/docker' : await condaProgram('docker-cli', '29', 'docker');

export interface DockerOptions extends CommandOptions {
  /** Default 20.10. */
  readonly cli?: CliVersion;
}

export interface DockerAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** Undefined unless the answer is one JSON value. */
  readonly body: unknown;
}

function parsed(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
}

export class DockerClients {
  readonly socket: string;

  constructor(socket: string) {
    this.socket = socket;
  }

  /** Runs the CLI with an empty configuration, unless `env` has a DOCKER_CONFIG. */
  async attempt(args: readonly string[], options: DockerOptions = {}): Promise<CommandResult> {
    const program = await dockerProgram(options.cli ?? '20.10');
    const config = mkdtempSync(join(tmpdir(), 'tessera-docker-'));
    const own = { DOCKER_HOST: `unix://${this.socket}`, DOCKER_CONFIG: config, DOCKER_CONTEXT: '' };
    try {
      return await attempt([program, ...args], { ...options, env: { ...own, ...options.env } });
    } finally {
      rmSync(config, { recursive: true, force: true });
    }
  }

  /** Standard output; throws if the exit code is not 0. */
  async run(args: readonly string[], options: DockerOptions = {}): Promise<string> {
    return succeeded(['docker', ...args], await this.attempt(args, options));
  }

  /** `version`: as in `v1.41`. */
  async dockerode(version?: string): Promise<Dockerode> {
    const { default: Client } = await import('dockerode');
    // dockerode would take a host from DOCKER_HOST.
    const options = { socketPath: this.socket, host: undefined, protocol: 'http' } as const;
    return new Client({ ...options, ...(version === undefined ? {} : { version }) });
  }

  /** Resolves when the header has arrived. `line`: as in `GET /v1.41/nodes`. A string is sent as it is, anything else as JSON. */
  open(line: string, body?: unknown, headers: object = {}): Promise<IncomingMessage> {
    const [method, path] = line.split(' ');
    const all = { 'content-type': 'application/json', ...headers };
    return new Promise((resolve, reject) => {
      request({ socketPath: this.socket, method, path, headers: all, agent: false }, resolve)
        .on('error', reject)
        .end(typeof body === 'string' || body === undefined ? body : JSON.stringify(body));
    });
  }

  /** Like `open`, and reads the whole answer. */
  async http(line: string, body?: unknown, headers: object = {}): Promise<DockerAnswer> {
    const response = await this.open(line, body, headers);
    const all = await text(response);
    return {
      status: response.statusCode ?? 0,
      headers: response.headers,
      text: all,
      body: parsed(all),
    };
  }
}

/** For a `TestDaemon`, as in `dockerOf(lab.daemon('host1'))`. */
export const dockerOf = ({ directory }: { readonly directory: string }): DockerClients =>
  new DockerClients(join(directory, 'run', 'docker.sock'));
