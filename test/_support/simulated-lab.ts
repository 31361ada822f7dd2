/**
 * A lab without containers, for tests of what the managers decide: complete daemons and `tsctl` in the test process. It has
 * the methods of `Lab` that need no kernel. host1 is the manager.
 */
import { ClusterError } from '#lib';
import { systemClock } from '#lib/clock-io';
import { connectTo } from '#client/client-io';
import { nodeManager } from '#manager/manager-io';
import type { CommandOptions, CommandResult } from './command.ts';
import { succeeded } from './command.ts';
import { FakeDaemon, tsctl } from './fake-cli.ts';
import type { RuntimeTask, TaskView } from './lab.ts';
import { poll } from './poll.ts';
import { TestDaemon } from './test-daemon.ts';

export class SimulatedLab {
  readonly hosts: readonly string[];
  readonly #daemons = new Map<string, TestDaemon>();
  readonly #teardowns: (() => unknown)[] = [];

  private constructor(count: number) {
    this.hosts = Array.from({ length: count }, (_, at) => `host${at + 1}`);
  }

  /** The heartbeat is long, so that no node is lost on a busy machine. */
  static async up(count: number): Promise<SimulatedLab> {
    const lab = new SimulatedLab(count);
    const owner = { teardown: (step: () => unknown) => void lab.#teardowns.push(step) };
    try {
      for (const host of lab.hosts)
        lab.#daemons.set(host, await TestDaemon.start(owner, host, nodeManager));
      await lab.tsctl(['init', ...lab.#addressFlags('host1'), '--dispatcher-heartbeat', '20s']);
      for (const host of lab.hosts.slice(1)) await lab.join(host);
    } catch (error) {
      // Its daemons would keep the test file from ending.
      await lab.close();
      throw error;
    }
    return lab;
  }

  daemon(host: string): TestDaemon {
    const daemon = this.#daemons.get(host);
    if (daemon === undefined) throw new ClusterError('NOT_FOUND', `the lab has no ${host}`);
    return daemon;
  }

  #addressFlags(host: string): string[] {
    const { address } = this.daemon(host);
    return ['--advertise-addr', address, '--listen-addr', address];
  }

  /** Joins as a worker, and waits until the node is ready. */
  async join(host: string): Promise<void> {
    const token = (await this.tsctl(['join-token', '-q', 'worker'])).trim();
    const manager = this.daemon('host1').address;
    await this.tsctl(['join', '--token', token, ...this.#addressFlags(host), manager], { host });
    const ready = new RegExp(`${host} +Ready`);
    await poll(`${host} is ready`, async () => ready.test(await this.tsctl(['node', 'ls'])));
  }

  /** Runs `tsctl` on a host, by default the manager. */
  async tryTsctl(args: readonly string[], options: SimulatedOptions = {}): Promise<CommandResult> {
    const { host = 'host1', env = {}, deadlineMs = 120_000 } = options;
    const connection = connectTo({ host: `unix://${this.daemon(host).socket}` });
    const startedAt = performance.now();
    try {
      const { code, out, err } = await tsctl(new FakeDaemon(), args, {
        env,
        signal: AbortSignal.timeout(deadlineMs),
        parts: { clock: systemClock(), connect: () => Promise.resolve(connection) },
      });
      return { code, stdout: out, stderr: err, tookMs: performance.now() - startedAt };
    } finally {
      connection.close();
    }
  }

  /** Throws if the exit code is not 0. */
  async tsctl(args: readonly string[], options: SimulatedOptions = {}): Promise<string> {
    return succeeded(args, await this.tryTsctl(args, options));
  }

  async tasks(service: string): Promise<TaskView[]> {
    const text = await this.tsctl(['service', 'ps', service, '--format', 'json']);
    return JSON.parse(text) as TaskView[];
  }

  /** Running containers according to the runtimes of these hosts: those of one service, or all. */
  running(hosts: readonly string[] = this.hosts, service?: string): RuntimeTask[] {
    return hosts.flatMap((host) =>
      (this.daemon(host).runtime?.peek() ?? [])
        .filter(({ phase }) => phase === 'running')
        .filter(({ labels }) => service === undefined || labels['tessera.service.name'] === service)
        .map(({ id, pid }) => ({ host, id, pid })),
    );
  }

  runningOf(service: string, hosts: readonly string[] = this.hosts): RuntimeTask[] {
    return this.running(hosts, service);
  }

  /**
   * Waits until exactly `count` containers of the service run on these hosts, and the manager knows it: until then it
   * treats their tasks as unavailable, and no disruption budget protects them.
   */
  awaitRunning(
    service: string,
    count: number,
    { hosts }: { readonly hosts?: readonly string[] } = {},
  ): Promise<RuntimeTask[]> {
    const look = (): RuntimeTask[] => this.runningOf(service, hosts);
    const reported = async (): Promise<RuntimeTask[] | false> => {
      if (look().length !== count) return false;
      if (count === 0) return [];
      const known = (await this.tasks(service)).filter(({ status }) => status.state === 'RUNNING');
      const isKnown = ({ id }: RuntimeTask): boolean => known.some((one) => id.startsWith(one.id));
      const running = look();
      return running.length === count && running.every(isKnown) && running;
    };
    return poll(`${count} containers of ${service} run`, reported, {
      describe: () => JSON.stringify(look()),
    });
  }

  async close(): Promise<void> {
    for (const step of this.#teardowns.toReversed()) await step();
  }
}

interface SimulatedOptions extends Pick<CommandOptions, 'deadlineMs'> {
  readonly host?: string;
  readonly env?: Readonly<Record<string, string>>;
}
