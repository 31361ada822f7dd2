/** A lab for tests: real hosts with containerd, controlled through `tsctl`. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestFn } from 'ava';
import { enterCommand } from '#cli/lab/host-io';
import { hostNumber } from '#cli/lab/names';
import { attempt, run, succeeded } from './command.ts';
import type { CommandOptions, CommandResult } from './command.ts';
import { poll } from './poll.ts';

const project = join(import.meta.dirname, '../..');
export const tsctlPath = join(project, 'bin/tsctl');
/** Directory of all labs. */
export const labsRoot = '/var/lib/tessera-lab';
export const busyboxArchive = join(project, 'build/busybox.tar');
/** Inside a host, `tsctl` uses the host's daemon. */
const insideEnv = {
  PATH: `${project}/bin:${process.env['PATH']}`,
  TESSERA_HOST: 'unix:///run/tessera/tessera.sock',
};

/** One line of `ctr tasks ls`. */
export interface RuntimeTask {
  readonly host: string;
  readonly id: string;
  readonly pid: number;
}

export interface TaskView {
  readonly id: string;
  readonly meta?: { readonly createdAtMs: number };
  readonly slot: number;
  readonly nodeId?: string;
  readonly desiredState: string;
  readonly networks?: readonly { readonly address: string }[];
  readonly status: { readonly state: string; readonly error?: string; readonly address?: string };
}

const ctr = ['ctr', '-n', 'tessera'];

/** Running tasks in the output of `ctr tasks ls`. */
const runningIn = (host: string, text: string): RuntimeTask[] =>
  text
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .filter(([, , state]) => state === 'RUNNING')
    .map(([id = '', pid = '0']) => ({ host, id, pid: Number(pid) }));

/** Options of tesserad that prevent access to external registries: a proxy that does not exist. */
export const noRegistries = ['--https-proxy=http://127.0.0.1:1', '--http-proxy=http://127.0.0.1:1'];

export class Lab {
  readonly name: string;
  readonly hosts: readonly string[];
  readonly #config: string;
  #insideEnv = insideEnv;

  constructor(name: string, hosts: readonly string[], config: string) {
    this.name = name;
    this.hosts = hosts;
    this.#config = config;
  }

  /**
   * `daemonArgs`: for every tesserad; unless they set a proxy, external registries are unreachable. `installation`: hosts
   * run its bin/tesserad, with these arguments only; default: this project's. `path`: a folder that comes first on the
   * hosts' PATH, also for `exec`; see `programsOf`.
   */
  static async up(
    name: string,
    hosts: number,
    managers: number,
    daemonArgs: readonly string[] = [],
    { installation, path }: { readonly installation?: string; readonly path?: string } = {},
  ): Promise<Lab> {
    const config = await mkdtemp(join(tmpdir(), 'tessera-test-'));
    const names = Array.from({ length: hosts }, (_, i) => `host${i + 1}`);
    const lab = new Lab(name, names, config);
    await lab.down();
    const hasProxy =
      installation !== undefined || daemonArgs.some((arg) => arg.startsWith('--https-proxy='));
    const more = [...(hasProxy ? [] : noRegistries), ...daemonArgs].map(
      (arg) => `--tesserad-arg=${arg}`,
    );
    if (path !== undefined) {
      more.push(`--path=${path}`);
      lab.#insideEnv = { ...insideEnv, PATH: `${path}:${insideEnv.PATH}` };
    }
    const shape = ['--hosts', String(hosts), '--managers', String(managers), ...more];
    const up = ['lab', 'up', '--name', name, ...shape];
    if (installation === undefined) await lab.tsctl(up, { deadlineMs: 180_000 });
    else {
      // The tsctl launcher would choose its own installation.
      const env = { TESSERA_INSTALL_DIR: installation };
      const tsctl = [process.execPath, join(project, 'cli/main.ts')];
      await run([...tsctl, ...up], lab.#options({ env, deadlineMs: 180_000 }));
    }
    // On a busy machine the leader may change in the meantime.
    await poll('the image is loaded', async () => {
      await lab.tsctl(['image', 'load', busyboxArchive]);
      return true;
    });
    return lab;
  }

  /** Environment for a `tsctl` started by a test. */
  env(): Readonly<Record<string, string | undefined>> {
    return { ...process.env, XDG_CONFIG_HOME: this.#config, NO_COLOR: '1' };
  }

  #options(options: CommandOptions): CommandOptions {
    const env = { XDG_CONFIG_HOME: this.#config, NO_COLOR: '1', ...options.env };
    return { ...options, env };
  }

  /** Runs a shell command line on this machine. */
  shell(line: string, options: CommandOptions = {}): Promise<CommandResult> {
    return attempt(['sh', '-c', line], this.#options(options));
  }

  /** Runs `tsctl`; throws if the exit code is not 0. */
  tsctl(args: readonly string[], options: CommandOptions = {}): Promise<string> {
    return run([tsctlPath, ...args], this.#options(options));
  }

  tryTsctl(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
    return attempt([tsctlPath, ...args], this.#options(options));
  }

  /** Runs a program inside a host. */
  async exec(host: string, argv: readonly string[], options: CommandOptions = {}): Promise<string> {
    return succeeded([host, ...argv], await this.tryExec(host, argv, options));
  }

  /**
   * Like `exec`, for any exit code; rejects if the host is off. Equivalent to `tsctl lab exec`, but starts no
   * additional program, so that polling leaves the CPUs to the hosts.
   */
  async tryExec(
    host: string,
    argv: readonly string[],
    options: CommandOptions = {},
  ): Promise<CommandResult> {
    const line = enterCommand(this.name, hostNumber(host, this.hosts.length), argv);
    return await attempt(line, this.#options({ ...options, env: this.#insideEnv }));
  }

  fault(kind: 'kill' | 'stop' | 'cont' | 'cut' | 'heal', host: string): Promise<string> {
    return this.tsctl(['lab', 'fault', '--name', this.name, kind, host]);
  }

  /**
   * With the default heartbeat, a node that gets no processor for three seconds is lost and its tasks move. Tests use the
   * long one except while they wait for a node to be lost.
   */
  async setHeartbeat(period: 'long' | 'default'): Promise<void> {
    const flag = `--dispatcher-heartbeat=${period === 'long' ? '20s' : '1s'}`;
    await this.tsctl(['cluster', 'update', flag]);
  }

  /** Path of the daemon's socket on this machine. */
  socketOf(host: string): string {
    return join(this.stateOf(host), 'run/tessera/tessera.sock');
  }

  /** Boots a host after `fault kill`. */
  start(host: string): Promise<string> {
    return this.tsctl(['lab', 'start', '--name', this.name, host]);
  }

  /** Running containers on these hosts, as listed by containerd. */
  async running(hosts: readonly string[] = this.hosts): Promise<RuntimeTask[]> {
    const lists = await Promise.all(
      hosts.map(async (host) => runningIn(host, await this.exec(host, [...ctr, 'tasks', 'ls']))),
    );
    return lists.flat();
  }

  /** Running containers of a service, by their labels in containerd. */
  async runningOf(service: string, hosts: readonly string[] = this.hosts): Promise<RuntimeTask[]> {
    const filter = `labels."tessera.service.name"==${service}`;
    const script = `${ctr.join(' ')} containers ls -q "$0" && echo == && ${ctr.join(' ')} tasks ls`;
    const lists = await Promise.all(
      hosts.map(async (host) => {
        const text = await this.exec(host, ['sh', '-c', script, filter]);
        const [ids = '', tasks = ''] = text.split('==\n');
        const own = new Set(ids.split('\n'));
        return runningIn(host, tasks).filter(({ id }) => own.has(id));
      }),
    );
    return lists.flat();
  }

  async tasks(service: string): Promise<TaskView[]> {
    return JSON.parse(
      await this.tsctl(['service', 'ps', service, '--format', 'json']),
    ) as TaskView[];
  }

  /** Waits until exactly `count` containers of the service run on these hosts, according to containerd. */
  awaitRunning(
    service: string,
    count: number,
    options: { readonly hosts?: readonly string[]; readonly deadlineMs?: number } = {},
  ): Promise<RuntimeTask[]> {
    let seen: RuntimeTask[] = [];
    return poll(
      `${count} containers of ${service} run`,
      async () => {
        seen = await this.runningOf(service, options.hosts ?? this.hosts);
        return seen.length === count ? seen : undefined;
      },
      // Each check starts programs on every host, which need the CPUs for their own work.
      {
        deadlineMs: options.deadlineMs ?? 60_000,
        everyMs: 100,
        describe: () => JSON.stringify(seen),
      },
    );
  }

  /** Path of the host's files on this machine. */
  stateOf(host: string): string {
    return join(labsRoot, this.name, host);
  }

  /** Diagnostics for failed tests. */
  async evidence(): Promise<string> {
    const parts = await Promise.all([
      this.tryTsctl(['node', 'ls']).then((result) => result.stdout + result.stderr),
      this.tryTsctl(['service', 'ls']).then((result) => result.stdout + result.stderr),
      ...this.hosts.map(async (host) => {
        const log = await this.tryTsctl(['lab', 'logs', '--name', this.name, host]);
        return `== ${host}\n${log.stdout.split('\n').slice(-40).join('\n')}`;
      }),
    ]);
    return parts.join('\n');
  }

  async down(): Promise<void> {
    await this.tryTsctl(['lab', 'down', '--name', this.name]);
  }

  async close(): Promise<void> {
    await this.down();
    await rm(this.#config, { recursive: true, force: true });
  }
}

/** Registers the clean-up of a lab, with diagnostics if a test failed or none has run. */
export function registerLabCleanup<Context>(
  test: TestFn<Context>,
  lab: () => Lab | undefined,
  afterwards?: () => Promise<void>,
): void {
  let hasPassed: boolean | undefined;
  test.afterEach.always((t) => {
    hasPassed = t.passed && hasPassed !== false;
  });
  test.after.always('remove the lab', async (t) => {
    const own = lab();
    if (hasPassed !== true) t.log(await own?.evidence());
    await own?.close();
    await afterwards?.();
  });
}
