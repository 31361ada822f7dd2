/**
 * A machine on a lab's network that is no node: a network namespace without /run and /proc, where an unprivileged user has
 * the package tessera-client, Node.js and ssh on the PATH, and nothing else. TESSERA_TEST_CLIENT_NODE selects another Node.js,
 * which has to find its libraries without /proc.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess, ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { chmod, copyFile, mkdir, mkdtemp, readdir, readlink } from 'node:fs/promises';
import { rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hostAddress } from '#cli/lab/names';
import { connectHost } from '#cli/lab/network-io';
import { loadLab } from '#cli/lab/state-io';
import { attempt, run, succeeded } from './command.ts';
import type { CommandOptions, CommandResult } from './command.ts';
import { labsRoot } from './lab.ts';
import type { Lab } from './lab.ts';
import { poll } from './poll.ts';

const project = join(import.meta.dirname, '../..');
const hostNumber = 200;
const nobody = '65534';

/** A command that is running. */
export interface Session {
  readonly child: ChildProcessWithoutNullStreams;
  readonly exitCode: Promise<number>;
  shown(): string;
  awaitText(pattern: RegExp): Promise<unknown>;
}

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

export class Laptop {
  /** Readable by everybody, also on the lab's hosts. Its bin/ has tsctl. */
  readonly folder: string;
  readonly home: string;
  readonly #holder: ChildProcess;
  readonly #sessions: ChildProcess[] = [];

  private constructor(folder: string, holder: ChildProcess) {
    this.folder = folder;
    this.home = join(folder, 'home');
    this.#holder = holder;
  }

  static async start(lab: Lab): Promise<Laptop> {
    const folder = await mkdtemp('/var/tmp/tessera-laptop-');
    await chmod(folder, 0o755);
    await install(folder);
    await writeFile(join(folder, 'ssh_config'), '');
    const script = [
      'mount --bind "$0/ssh_config" /etc/ssh/ssh_config',
      'mount -t tmpfs tmpfs /run',
      'ip link set lo up',
      'echo ready',
      // Ends with the test process.
      'exec cat',
    ].join(' && ');
    const holder = spawn('unshare', ['--net', '--mount', 'sh', '-c', script, folder]);
    await once(holder.stdout, 'data');
    const laptop = new Laptop(folder, holder);
    await mkdir(laptop.home);
    await run(['chown', `${nobody}:${nobody}`, laptop.home]);
    const { index } = loadLab(labsRoot, lab.name);
    await connectHost({ name: lab.name, index }, hostNumber, holder.pid ?? 0);
    const links = `address add ${hostAddress(index, hostNumber)}/24 dev eth0\nlink set eth0 up\n`;
    await run([...laptop.#enter(), 'ip', '-batch', '-'], { input: links });
    return laptop;
  }

  #enter(): readonly string[] {
    return ['nsenter', '--target', String(this.#holder.pid), '--net', '--mount', '--'];
  }

  #asUser(args: readonly string[], env: CommandOptions['env'] = {}): readonly string[] {
    const variables = { HOME: this.home, PATH: join(this.folder, 'bin'), ...env };
    return [
      ...this.#enter(),
      ...['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs tmpfs /proc && exec "$@"', 'sh'],
      ...['setpriv', '--reuid', nobody, '--regid', nobody, '--clear-groups'],
      ...['env', '--ignore-environment', '--chdir', this.home],
      ...Object.entries(variables).map(([name, value]) => `${name}=${value}`),
      ...['tsctl', ...args],
    ];
  }

  tryTsctl(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
    return attempt(this.#asUser(args, options.env), options);
  }

  async tsctl(args: readonly string[], options: CommandOptions = {}): Promise<string> {
    return succeeded(args, await this.tryTsctl(args, options));
  }

  /** For what needs a builder: as root, with all programs of this machine. */
  tsctlAsRoot(args: readonly string[], env: Readonly<Record<string, string>>): Promise<string> {
    const PATH = `${join(this.folder, 'bin')}:${process.env['PATH']}`;
    return run([...this.#enter(), 'tsctl', ...args], { env: { ...env, PATH, HOME: this.home } });
  }

  /** Returns a script that runs `program` as root in the laptop's network. */
  async inNetwork(program: string): Promise<string> {
    const path = join(this.folder, 'in-network');
    const line = `exec nsenter --target ${this.#holder.pid} --net -- ${program} "$@"`;
    await writeFile(path, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
    return path;
  }

  /** Starts tsctl on a terminal. */
  open(args: readonly string[], env: CommandOptions['env'] = {}): Session {
    const line = `exec ${this.#asUser(args, env).map(quoted).join(' ')}`;
    const child = spawn('script', ['--quiet', '--return', '--command', line, '/dev/null']);
    this.#sessions.push(child);
    let shown = '';
    child.stdout.on('data', (chunk) => void (shown += String(chunk)));
    return {
      child,
      exitCode: once(child, 'close').then(([code]) => Number(code)),
      shown: () => shown,
      awaitText: async (pattern) => {
        const isOver = (): boolean => pattern.test(shown) || child.stdout.readableEnded;
        await poll(`the terminal shows ${pattern}`, isOver, { describe: () => shown });
        if (!pattern.test(shown)) throw new Error(`tsctl exited without ${pattern}: ${shown}`);
      },
    };
  }

  /** The ids of the processes on this machine. */
  async processes(): Promise<readonly string[]> {
    const networkOf = (pid: string): Promise<string> =>
      readlink(`/proc/${pid}/ns/net`).catch(() => '');
    const own = String(this.#holder.pid);
    const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name) && name !== own);
    const [network, ...others] = await Promise.all([own, ...pids].map(networkOf));
    return pids.filter((_, at) => others[at] === network);
  }

  async close(): Promise<void> {
    for (const child of [...this.#sessions, this.#holder]) child.kill('SIGKILL');
    await rm(this.folder, { recursive: true, force: true });
  }
}

async function install(folder: string): Promise<void> {
  await run([process.execPath, join(project, 'scripts/pack-npm.ts'), folder, 'tessera-client']);
  const [archive = ''] = await readdir(folder);
  await run(['npm', 'install', '--global', '--offline', '--prefix', folder, join(folder, archive)]);
  const other = process.env['TESSERA_TEST_CLIENT_NODE'];
  // The project may be in a folder that other users cannot enter.
  if (other === undefined) await copyFile(process.execPath, join(folder, 'bin/node'));
  else await symlink(other, join(folder, 'bin/node'));
  await symlink('/usr/bin/ssh', join(folder, 'bin/ssh'));
}
