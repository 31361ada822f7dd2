/** A server from a Debian package that is not installed: it runs in a chroot, and ends with the test. Needs root. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { debianRoot } from './host-programs.ts';
import { poll } from './poll.ts';

export interface ServerOptions {
  readonly package: string;
  /** By path below the server's /srv. Those in etc/ are also its /etc. */
  readonly files: Readonly<Record<string, string>>;
  /** A shell command that runs first, in that folder and with this machine's programs. */
  readonly prepare?: string;
  readonly argv: readonly string[];
  /** Of 127.0.0.1; the server has started once it listens there. */
  readonly port: number;
}

/** The shell stays process 1: a server that changes its user would no longer die with `unshare`. */
const script = `set -e
root=$1 prepare=$2
shift 2
sh -ec "$prepare"
mkdir -p etc "$root/srv" "$root/dev"
mount --bind . "$root/srv"
mount --bind etc "$root/etc"
mount --rbind /dev "$root/dev"
chroot "$root" "$@" &
wait $!`;

function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** Returns a function that reads a file below /srv; one that does not exist is empty. */
export async function startServer(
  t: ExecutionContext,
  options: ServerOptions,
): Promise<(path: string) => string> {
  t.timeout(900_000);
  const root = await debianRoot(options.package);
  const folder = mkdtempSync(join(tmpdir(), 'tessera-server-'));
  chmodSync(folder, 0o755);
  for (const [path, text] of Object.entries(options.files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  const own = ['--mount', '--pid', '--fork', '--kill-child', 'sh', '-c', script, 'sh'];
  const child = spawn('unshare', [...own, root, options.prepare ?? '', ...options.argv], {
    cwd: folder,
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data));
  const closed = once(child, 'close');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await closed;
    rmSync(folder, { recursive: true, force: true });
  });
  await poll(
    `${options.package} listens`,
    async () => child.exitCode !== null || (await isListening(options.port)),
  );
  if (child.exitCode !== null) throw new Error(`${options.package} has ended: ${output}`);
  return (path) => (existsSync(join(folder, path)) ? readFileSync(join(folder, path), 'utf8') : '');
}
