/** A scenario is a sequence of calls of Docker's clients that runs unchanged against dockerd and Tessera. */
import { createHash } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { attempt, succeeded } from '../command.ts';
import type { CommandOptions, CommandResult } from '../command.ts';
import { condaProgram } from '../docker.ts';
import type { DockerAnswer, DockerClients } from '../docker.ts';

/** What a scenario has seen, by label. */
export type Observations = Record<string, unknown>;

export interface Scenario {
  run(s: ScenarioRun): Promise<void>;
  /** What Tessera shows instead, by label. Each difference is in docs/reference/docker-api.md. */
  readonly differs?: Observations;
  /** For a scenario that sees or changes the objects of others, such as a prune. */
  readonly isAlone?: boolean;
}

/** By name. */
export type Scenarios = Readonly<Record<string, Scenario>>;

/** Without what differs between any two runs. */
const general = (text: string): string =>
  text
    .replaceAll(/\b[0-9a-f]{64}\b/g, 'HEX64')
    .replaceAll(/\b(?=[a-z]*\d)[a-z0-9]{25}\b/g, 'ID25')
    .replaceAll(/\b[0-9a-f]{12}\b/g, 'HEX12')
    .replaceAll(/\b2\d{3}-\d\d-\d\dT[\d:.]+Z/g, 'TIME');

export class ScenarioRun {
  /** The name of the Compose project, and the start of the name of every object, which is removed afterwards. */
  readonly name: string;
  /** Where the clients run. */
  readonly folder = mkdtempSync(join(tmpdir(), 'tessera-scenario-'));
  readonly clients: DockerClients;
  readonly seen: Observations = {};

  constructor(title: string, clients: DockerClients) {
    this.name = `s${createHash('sha256').update(title).digest('hex').slice(0, 7)}`;
    this.clients = clients;
  }

  /** Records a JSON value, with placeholders for `name`, `folder`, IDs and times. */
  see(label: string, value: unknown): void {
    if (label in this.seen) throw new Error(`the label ${label} is used twice`);
    const text = JSON.stringify(value ?? null).replaceAll(this.folder, 'FOLDER');
    this.seen[label] = JSON.parse(general(text.replaceAll(this.name, 'NAME')));
  }

  /** Writes a file into `folder`. An object is written as JSON, which is YAML too. */
  write(file: string, content: string | object): Promise<void> {
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    return writeFile(join(this.folder, file), text);
  }

  tryDocker(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
    return this.clients.attempt(args, { cli: '29', cwd: this.folder, ...options });
  }

  /** Trimmed standard output; throws if the exit code is not 0. */
  async docker(...args: readonly string[]): Promise<string> {
    return succeeded(['docker', ...args], await this.tryDocker(args)).trim();
  }

  async tryCompose(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
    const program = await condaProgram('docker-compose', '5', 'docker-compose');
    const own = { DOCKER_HOST: `unix://${this.clients.socket}`, DOCKER_CONFIG: this.folder };
    const env = { ...own, DOCKER_CONTEXT: '', ...options.env };
    return attempt([program, '-p', this.name, ...args], { cwd: this.folder, ...options, env });
  }

  /** Like `docker`, for the `compose.yaml` in `folder`. */
  async compose(...args: readonly string[]): Promise<string> {
    return succeeded(['compose', ...args], await this.tryCompose(args)).trim();
  }

  /** `line`: as in `GET /nodes`. The API version is fixed, so that a newer dockerd gives the same answers. */
  tryApi(line: string, body?: unknown): Promise<DockerAnswer> {
    return this.clients.http(line.replace(/ (?!\/v1\.)/, ' /v1.51'), body);
  }

  /** The body of the answer; throws for an error status. */
  async api<T = Observations>(line: string, body?: unknown): Promise<T> {
    const answer = await this.tryApi(line, body);
    if (answer.status >= 400) throw new Error(`${line}: ${answer.status} ${answer.text}`);
    return answer.body as T;
  }

  /** Removes what uses the processors or holds ports and subnets. The rest ends with the daemon. */
  async close(): Promise<void> {
    await rm(this.folder, { recursive: true, force: true });
    const query = `all=1&filters=${encodeURIComponent(JSON.stringify({ name: [this.name] }))}`;
    for (const kind of ['services', 'containers', 'networks']) {
      const list = `GET /${kind}${kind === 'containers' ? '/json' : ''}?${query}`;
      const found = await this.api<readonly { ID?: string; Id?: string }[]>(list);
      await Promise.all(
        found.map(({ ID, Id }) => this.tryApi(`DELETE /${kind}/${ID ?? Id}?force=1&v=1`)),
      );
    }
  }
}
