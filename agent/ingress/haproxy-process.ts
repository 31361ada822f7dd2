/** Talks to a running HAProxy: commands, read-back, reloads, and the requests that are still open. */
import { ClusterError, hasCode, sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import { dropCertificateCommands, mapCommands } from './commands.ts';
import type { Command } from './commands.ts';
import { files } from './config.ts';
import type { HaproxyHost } from './haproxy-host.ts';
import { taskOfServer } from './plan.ts';
import { parseProcesses, parseRunning, parseStat } from './read-back.ts';
import type { Running, StatRow } from './read-back.ts';

const readyDeadlineMs: Ms = 60_000;
const readyPollMs: Ms = 20;
/** An old worker keeps its memory for as long as one of its WebSockets is open. Beyond this many, the oldest is ended. */
const oldWorkersMax = 32;

const busyTasks = (rows: readonly StatRow[]): string[] =>
  rows.filter(({ open }) => open > 0).map(({ server = '' }) => taskOfServer(server));

export class HaproxyProcess {
  readonly #host: HaproxyHost;
  readonly #clock: Clock;
  /** By pid of an old worker: the tasks that it had open requests to. It begins no new ones. */
  #oldBusy = new Map<number, ReadonlySet<string>>();

  constructor(host: HaproxyHost, clock: Clock) {
    this.#host = host;
    this.#clock = clock;
  }

  /** Stops at the first command that HAProxy refuses, and returns its answer. */
  async attempt(commands: Iterable<Command>): Promise<string | undefined> {
    for (const { text, expects, done } of commands) {
      const answer = await this.#host.ask('runtime', text);
      if (!expects.test(answer)) return answer.trim().replaceAll(/\s+/g, ' ');
      done?.();
    }
    return undefined;
  }

  async run(commands: Iterable<Command>): Promise<void> {
    const refusal = await this.attempt(commands);
    if (refusal !== undefined)
      throw new ClusterError('INTERNAL', `HAProxy has refused a command: ${refusal}`);
  }

  async workerPid(): Promise<number> {
    const [, pid] = /^Pid: (\d+)/m.exec(await this.#host.ask('runtime', 'show info')) ?? [];
    if (pid === undefined) throw new ClusterError('UNAVAILABLE', 'HAProxy does not answer');
    return Number(pid);
  }

  /** Of all backends and servers. */
  async stat(): Promise<StatRow[]> {
    return parseStat(await this.#host.ask('runtime', 'show stat -1 6 -1'));
  }

  /**
   * Waits for a start or reload that is under way, and ends a HAProxy that stays silent, which would keep its old routes
   * and passwords for good. Also removes certificates that were added in part.
   */
  async readBack(): Promise<Running> {
    const { directory } = this.#host.setup;
    const ask = (command: string): Promise<string> => this.#host.ask('runtime', command);
    const pid = await this.#until(async () => {
      const { worker } = await this.processes();
      return worker === (await this.workerPid()) ? worker : undefined;
    }).catch(async (error: unknown) => {
      if (!hasCode(error, 'DEADLINE_EXCEEDED')) throw error;
      await this.#host.kill();
      throw new ClusterError('UNAVAILABLE', 'HAProxy did not answer, and is started again');
    });
    const running = parseRunning(
      pid,
      await this.stat(),
      await ask(`show map ${directory}/${files.map}`),
      await ask(`show ssl crt-list ${directory}/${files.list}`),
    );
    for (const [, name = ''] of (await ask('show ssl cert')).matchAll(/(\w+)\.pem$/gm))
      if (!running.certificates.has(name)) await this.run(dropCertificateCommands(directory, name));
    return running;
  }

  async replaceMap(entries: ReadonlyMap<string, string>): Promise<void> {
    const path = `${this.#host.setup.directory}/${files.map}`;
    const [, version] =
      /created: (\d+)/.exec(await this.#host.ask('runtime', `prepare map ${path}`)) ?? [];
    if (version === undefined) throw new ClusterError('INTERNAL', 'HAProxy has refused a new map');
    await this.run(mapCommands(path, version, entries));
  }

  /** Whether a new worker has taken over. Otherwise the former one goes on serving. */
  async reload(): Promise<boolean> {
    const before = await this.#until(() => this.processes());
    // HAProxy 2.6 closes the connection without an answer.
    await this.#host.ask('master', 'reload').catch(() => '');
    const after = await this.#until(async () => {
      const now = await this.processes();
      return now.reloads > before.reloads ? now : undefined;
    });
    for (const pid of after.old.slice(oldWorkersMax)) this.#host.endWorker(pid);
    return after.worker !== undefined && after.worker !== before.worker;
  }

  /** Those of the tasks that any worker has an open request to. */
  async busy(taskIds: ReadonlySet<string>, running: Running): Promise<Set<string>> {
    const busy: string[] = [];
    for (const [backend, servers] of running.backends)
      if (servers.keys().some((server) => taskIds.has(taskOfServer(server))))
        busy.push(
          ...busyTasks(parseStat(await this.#host.ask('runtime', `show stat ${backend} 4 -1`))),
        );
    const { worker, old } = await this.processes();
    if (worker !== running.pid) return new Set(taskIds);
    const oldBusy = new Map<number, ReadonlySet<string>>();
    for (const pid of old) {
      let tasks = this.#oldBusy.get(pid);
      if (tasks?.isDisjointFrom(taskIds) !== true)
        tasks = new Set(
          busyTasks(parseStat(await this.#host.ask('master', `@!${pid} show stat -1 4 -1`))),
        );
      oldBusy.set(pid, tasks);
      busy.push(...tasks);
    }
    this.#oldBusy = oldBusy;
    return taskIds.intersection(new Set(busy));
  }

  async processes(): Promise<ReturnType<typeof parseProcesses>> {
    const processes = parseProcesses(await this.#host.ask('master', 'show proc'));
    if (Number.isNaN(processes.reloads))
      throw new ClusterError('UNAVAILABLE', 'HAProxy does not answer');
    return processes;
  }

  /** The sockets do not answer while HAProxy loads its files. */
  async #until<T>(read: () => Promise<T | undefined>): Promise<T> {
    const startedAt = this.#clock.now();
    for (;;) {
      const value = await read().catch(() => undefined);
      if (value !== undefined) return value;
      const waitedMs = this.#clock.now() - startedAt;
      // A master that has just started may not have written its pid yet.
      if (waitedMs > 1_000 && !this.#host.isRunning())
        throw new ClusterError('UNAVAILABLE', 'HAProxy has exited');
      if (waitedMs > readyDeadlineMs)
        throw new ClusterError('DEADLINE_EXCEEDED', 'HAProxy does not answer');
      await sleep(this.#clock, readyPollMs);
    }
  }
}
