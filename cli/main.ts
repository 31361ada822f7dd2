/** Entry point of `tsctl`: creates the real terminal, clock, contexts and connection. */
import { homedir } from 'node:os';
import { dirname } from 'node:path';
import { isatty } from 'node:tty';
import { systemClock } from '#lib/clock-io';
import { callerArguments, callerEnvironment } from './caller.ts';
import type { Cli, Terminal } from './cli.ts';
import type { Connection, Target } from '#client/connection';
import { contextStore } from '#client/contexts-io';
import { chooseTarget, isTargetChosen, toTarget } from './flags/global-flags.ts';
import type { GlobalOptions } from './flags/global-flags.ts';
import { printable } from './output/safe-terminal.ts';
import { configFolder, withHome } from './platform.ts';
import { runProgram } from './program.ts';

const env = withHome(process.platform, callerEnvironment(process.env), home());
const args = callerArguments(process.argv.slice(2));
let exitCode = 0;
const open: Connection[] = [];
const interrupt = new AbortController();

/** A container in CI may run as a user who has neither HOME nor an account. */
function home(): string {
  try {
    return homedir();
  } catch {
    return '/';
  }
}

function terminal(): Terminal {
  const isTty = process.stdout.isTTY;
  return {
    out: (text) => void process.stdout.write(text),
    err: (text) => void process.stderr.write(text),
    isTty,
    columns: process.stdout.columns || 80,
    hasColour: isTty && !env['NO_COLOR'] && env['TERM'] !== 'dumb',
  };
}

const note = (line: string): void => void process.stderr.write(printable(`tsctl: ${line}\n`));

async function openTo(target: Target): Promise<Connection> {
  const { connectTo } = await import('#client/client-io');
  const isAttended = isatty(0) || isatty(2);
  const use = args[0] === '__complete' ? 'completion' : isAttended ? 'terminal' : 'script';
  const connection = connectTo(target, { env, signal: interrupt.signal, use, note });
  open.push(connection);
  if (use === 'completion') return connection;
  const { repeating } = await import('#client/repeat-calls');
  return repeating(connection, systemClock(), interrupt.signal);
}

async function openGuarded(target: Target, isChosen: boolean): Promise<Connection> {
  const { guardHostCommands } = await import('./cluster/host-commands.ts');
  return guardHostCommands(await openTo(target), isChosen, note);
}

function makeCli(globals: GlobalOptions): Cli {
  const contexts = contextStore(configFolder(process.platform, env, home()));
  const isChosen = isTargetChosen(globals, env);
  let connection: Promise<Connection> | undefined;
  return {
    terminal: terminal(),
    clock: systemClock(),
    signal: interrupt.signal,
    contexts,
    installDir: env['TESSERA_INSTALL_DIR'] || dirname(import.meta.dirname),
    labRoot: env['TESSERA_LAB_ROOT'] || '/var/lib/tessera-lab',
    env,
    readSecret: async (prompt) => (await import('./secret/secret-input-io.ts')).readSecret(prompt),
    streams: async () => (await import('./exec/standard-streams-io.ts')).standardStreams(),
    connect: (context) => {
      const chosen = context === undefined ? globals : { ...globals, context };
      connection ??= openGuarded(chooseTarget(chosen, env, contexts), isChosen);
      return connection;
    },
    chosenTarget: () => (isChosen ? chooseTarget(globals, env, contexts) : undefined),
    connectTo: (host) => openTo(toTarget('host', host)),
    setExitCode: (code) => {
      exitCode = code;
    },
  };
}

// A closed pipe (`tsctl ... | head`) is not an error.
for (const stream of [process.stdout, process.stderr])
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(exitCode);
    throw error;
  });

// The first Ctrl-C aborts the command, the second one exits immediately.
for (const name of ['SIGINT', 'SIGTERM'] as const)
  process.on(name, () => {
    if (interrupt.signal.aborted) process.exit(130);
    interrupt.abort(new Error(name));
  });

const code = await runProgram(args, makeCli, terminal());
for (const connection of open) connection.close();
process.exitCode = code === 0 ? exitCode : code;

// gRPC cannot cancel an attempt to connect to a manager that is down, which would keep the process alive for minutes.
if (open.some(({ target }) => target.login !== undefined)) {
  for (const stream of [process.stdout, process.stderr])
    await new Promise((resolve) => void stream.write('', resolve));
  setTimeout(() => process.exit(), 100).unref();
}
