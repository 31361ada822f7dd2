/** Runs HAProxy outside this process: by the package's systemd unit, or else detached. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { connect, createServer } from 'node:net';
import { availableParallelism } from 'node:os';
import { basename, join } from 'node:path';
import { ClusterError, sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import { scriptFile } from '#lib/script-file-io';
import { PortState } from '#proto';
import { probePort } from '#proto/port-probe-io';
import { runCommand } from '../host/command-io.ts';
import { isMounted } from '../host/mounts-io.ts';
import { mountMemory } from '../host/payload-files-io.ts';
import { isToolMissing } from '../host/problems/tools.ts';
import { files } from './config.ts';
import type { ProxySetup } from './config.ts';
import type { HaproxyHost } from './haproxy-host.ts';
import { holdLimits } from './hold-rules.ts';
import type { HoldLimits } from './hold-rules.ts';

const lua = scriptFile(import.meta.url, 'auth.lua') + scriptFile(import.meta.url, 'hold.lua');
const unit = 'tessera-proxy.service';
/** As in packaging/tessera-proxy.service. */
const unitDirectory = '/run/tessera/proxy';
/** Holds the pid and start time of the master. */
const masterFile = 'master.seen';
const stopGraceMs: Ms = 2_000;
/** Loading takes about 2 s per 1,000 certificates. */
const loadDeadlineMs: Ms = 60_000;
const answerDeadlineMs: Ms = 10_000;
const threadsMax = 8;
/** The path of a socket in it must fit into 107 bytes. */
const directoryPattern = /^\/[\w./-]{1,70}$/;

export interface HaproxyHostOptions {
  readonly directory: string;
  readonly hasIpv6: boolean;
  readonly clock: Clock;
  /** For tests: other addresses, ports and limits, another program, and a directory that is no mount. */
  readonly trial?: Pick<ProxySetup, 'addresses' | 'httpPort' | 'httpsPort'> & {
    readonly program: string;
    readonly hold?: HoldLimits;
  };
}

/** The user that the distribution's package has made, or else nobody. */
function unprivilegedUser(): ProxySetup['user'] {
  if (process.getuid?.() !== 0) return undefined;
  const [, uid = 65_534, gid = 65_534] =
    /^haproxy:[^:]*:([1-9]\d*):([1-9]\d*):/m.exec(readFileSync('/etc/passwd', 'utf8')) ?? [];
  return { uid: Number(uid), gid: Number(gid) };
}

/** Empty if the file cannot be read. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** In clock ticks since the boot; undefined if the process has exited. */
function startTimeOf(pid: number): number | undefined {
  const [state, ...fields] = textOf(`/proc/${pid}/stat`).split(') ').at(-1)?.split(' ') ?? [];
  return state === '' || state === 'Z' ? undefined : Number(fields[18]);
}

function isOnThisNetwork(pid: number): boolean {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`) === readlinkSync('/proc/self/ns/net');
  } catch {
    return false;
  }
}

/** The processes of a program that have this argument. Those in containers, which may use the same paths, are left out. */
const processesWith = (program: string, argument: string): number[] =>
  readdirSync('/proc')
    .map(Number)
    .filter(
      (pid) =>
        pid > 0 &&
        textOf(`/proc/${pid}/comm`).trim() === basename(program).slice(0, 15) &&
        textOf(`/proc/${pid}/cmdline`).split('\0').includes(argument) &&
        isOnThisNetwork(pid),
    );

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has exited.
  }
}

/** In the words of HAProxy. */
async function portErrors({ addresses, httpPort, httpsPort }: ProxySetup): Promise<string[]> {
  const errors: string[] = [];
  for (const address of addresses)
    for (const port of [httpPort, httpsPort]) {
      const server = createServer((socket) => socket.destroy());
      server.listen({
        host: address.replaceAll(/[[\]]/g, ''),
        port,
        ipv6Only: address.includes(':'),
      });
      await once(server, 'listening').catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'EADDRINUSE')
          errors.push(`Address already in use for [${address}:${port}]`);
      });
      server.close();
    }
  return errors;
}

function ask(path: string, command: string, deadlineMs: Ms): Promise<string> {
  return new Promise((resolve, reject) => {
    const parts: Buffer[] = [];
    const socket = connect(path);
    socket.setTimeout(deadlineMs, () =>
      socket.destroy(
        new ClusterError('DEADLINE_EXCEEDED', `HAProxy has not answered within ${deadlineMs} ms`),
      ),
    );
    socket.on('data', (part: Buffer) => parts.push(part));
    socket.on('error', reject);
    socket.on('close', () => resolve(Buffer.concat(parts).toString('latin1')));
    // The master keeps a connection open for further commands.
    socket.write(path.endsWith('master.sock') ? `${command}; quit\n` : `${command}\n`);
  });
}

export function haproxyHost({ directory, hasIpv6, clock, trial }: HaproxyHostOptions): HaproxyHost {
  const at = (name: string): string => join(directory, name);
  const program = trial?.program ?? 'haproxy';
  const run = (...argv: string[]) => runCommand(argv, { deadlineMs: loadDeadlineMs });
  const setup: ProxySetup = {
    directory,
    addresses: hasIpv6 ? ['0.0.0.0', '[::]'] : ['0.0.0.0'],
    httpPort: 80,
    httpsPort: 443,
    threads: Math.min(availableParallelism(), threadsMax),
    user: unprivilegedUser(),
    lua,
    hold: holdLimits,
    ...trial,
  };
  const check = async (): Promise<string> =>
    (await run(program, '-c', '-V', '-f', at(files.config))).stderr;
  const hasUnit = async (): Promise<boolean> =>
    directory === unitDirectory &&
    existsSync('/run/systemd/system') &&
    (await run('systemctl', 'show', '--property=LoadState', '--value', unit)).stdout.trim() ===
      'loaded';
  /**
   * During a reload, the pid file and the master's command line are empty for a moment. A second HAProxy would then take
   * the sockets of the first, so the master is recognized by its start time once it has been seen.
   */
  const masterPid = (): number | undefined => {
    const [seenPid, seenStart] = textOf(at(masterFile)).split(' ').map(Number);
    if (seenPid && seenStart !== undefined && startTimeOf(seenPid) === seenStart) return seenPid;
    const pid = Number.parseInt(textOf(at('haproxy.pid')), 10);
    const start = startTimeOf(pid);
    // The number in the file may belong to another process by now.
    if (start === undefined || !textOf(`/proc/${pid}/cmdline`).includes(at(files.config)))
      return undefined;
    writeFileSync(at(masterFile), `${pid} ${start}`, { mode: 0o600 });
    return pid;
  };
  const untilGone = async (): Promise<void> => {
    for (const end = clock.now() + stopGraceMs; masterPid() !== undefined && clock.now() < end; )
      await sleep(clock, 20);
  };
  const masterSocket = `${at('master.sock')},mode,600`;
  /** Also finds masters and workers that no file names. False if one of them is still there. */
  const killAll = async (): Promise<boolean> => {
    const pids = [masterPid() ?? [], processesWith(program, masterSocket)].flat();
    for (const pid of pids) signal(pid, 'SIGKILL');
    const isGone = (): boolean => pids.every((pid) => startTimeOf(pid) === undefined);
    for (const end = clock.now() + stopGraceMs; !isGone() && clock.now() < end; )
      await sleep(clock, 20);
    return isGone();
  };
  const startUnit = async (): Promise<string | undefined> => {
    const started = await run('systemctl', 'start', unit);
    if (started.exitCode === 0) return undefined;
    // The agent retries, less often than systemd would.
    await run('systemctl', 'stop', unit);
    // HAProxy's own output has gone to the journal.
    return [...(await portErrors(setup)), started.stderr, await check()].join('\n').trim();
  };
  return {
    setup,
    digest: (text) => hash('sha256', text).slice(0, 32),
    async banner() {
      try {
        return (await run(program, '-vv')).stdout;
      } catch (error) {
        if (isToolMissing(error)) return undefined;
        throw error;
      }
    },
    async prepare() {
      if (!directoryPattern.test(directory))
        throw new ClusterError(
          'FAILED_PRECONDITION',
          `HAProxy cannot use ${directory}: choose a shorter --run-dir without special characters`,
        );
      if (trial === undefined) await mountMemory(directory);
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      mkdirSync(at('jail'), { recursive: true });
      chmodSync(at('jail'), 0o711);
    },
    write(name, text) {
      writeFileSync(at(`${name}.new`), text, { mode: 0o600 });
      renameSync(at(`${name}.new`), at(name));
    },
    remove: (name) => rmSync(at(name), { force: true }),
    list: () => readdirSync(directory),
    isRunning: () => masterPid() !== undefined,
    async start() {
      if (await hasUnit()) return await startUnit();
      // A second HAProxy would take the files of the first, and then fail on its ports.
      if (!(await killAll())) return 'the former HAProxy does not exit';
      const { exitCode, stderr } = await run(
        program,
        '-W',
        '-D',
        '-f',
        at(files.config),
        '-p',
        at('haproxy.pid'),
        '-S',
        masterSocket,
      );
      return exitCode === 0 ? undefined : stderr;
    },
    check,
    ask: (to, command) =>
      ask(at(`${to}.sock`), command, command === 'reload' ? loadDeadlineMs : answerDeadlineMs),
    follow: (command, onOutput, ending) =>
      new Promise((resolve) => {
        const socket = connect({ path: at('runtime.sock'), signal: ending });
        socket.on('data', onOutput);
        socket.on('error', () => undefined);
        socket.on('close', () => resolve());
        // HAProxy would close a connection that is silent for 10 s.
        socket.write(`set timeout cli 1d; ${command}\n`);
      }),
    isListening: async (address, port) => (await probePort(address, port)) === PortState.OPEN,
    endWorker: (pid) => signal(pid, 'SIGTERM'),
    async kill() {
      if (await hasUnit()) await run('systemctl', 'stop', unit);
      await killAll();
    },
    async stop() {
      if (await hasUnit()) await run('systemctl', 'stop', unit);
      // Workers exit with their master.
      for (const name of ['SIGUSR1', 'SIGTERM'] as const) {
        const pid = masterPid();
        if (pid !== undefined) signal(pid, name);
        await untilGone();
      }
      if (existsSync(directory)) await killAll();
      if (await isMounted(directory)) await run('umount', '--lazy', directory);
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
