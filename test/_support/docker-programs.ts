/** Programs for simulated hosts, so that the clients of Docker have something to run and to copy. */
import { PassThrough } from 'node:stream';
import { readFiles, writeFiles } from '#agent/runtime/containerd/exec/files-program-io';
import type { Programs, RunningProgram } from '#agent/runtime/program-port';
import type { SimulatedRuntime } from '#agent';
import { RootFolder } from '#archive/tar-io';
import { ClusterError } from '#lib';
import { FakeProgram } from './exec-world.ts';
import { poll } from './poll.ts';

const psOutput =
  'PID   USER     TIME  COMMAND\n    1 root      0:00 sleep 1d\n    7 root      0:00 ps -ef\n';

/** `cat` copies its input, `size` waits for a resize, `ps` lists processes, and `say OUT ERR CODE` writes and exits. */
function programOf(args: readonly string[], exited: (code: number) => void): RunningProgram {
  const [name, out = '', err = '', code = '0'] = args;
  const [output, errors] = [new PassThrough(), new PassThrough()];
  const program = Object.assign(new FakeProgram(), { output, errors });
  const exit = (exitCode: number, text = '', errorText = ''): Promise<void> => {
    if (output.writableEnded) return Promise.resolve();
    output.end(text);
    errors.end(errorText);
    program.exit.resolve(exitCode);
    exited(exitCode);
    return Promise.resolve();
  };
  program.close = () => exit(129);
  if (name === 'cat') {
    program.onWrite = (bytes) => new Promise((resolve) => output.write(bytes, () => resolve()));
    program.endInput = () => exit(0);
  } else if (name === 'size') program.resize = ({ columns, rows }) => exit(0, `${columns}x${rows}`);
  else if (name === 'ps') void exit(0, psOutput);
  else if (name === 'say') void exit(Number(code), out, err);
  else
    throw new ClusterError('RUNTIME_ERROR', `exec: "${name}": executable file not found in $PATH`);
  return program;
}

/** All containers have the files of `folder`. */
export function scriptedPrograms(
  folder: string,
  runtimes: () => readonly (SimulatedRuntime | undefined)[],
): Programs {
  const root = (): Promise<RootFolder> => RootFolder.open(folder, 'inside');
  const hostOf = (id: string): SimulatedRuntime | undefined =>
    runtimes().find((one) => one?.peek().some((state) => state.id === id && state.pid > 0));
  return {
    run: (_id, { args }) => Promise.try(() => programOf(args, () => undefined)),
    async attach(id, signal) {
      const host = await poll('the container runs', () => signal.aborted || hostOf(id));
      if (host === true) throw signal.reason;
      return programOf(host.planOf(id)?.args ?? [], (code) => host.exit(id, code));
    },
    readFiles: async (_id, request) => readFiles(await root(), request),
    writeFiles: async (_id, request) => writeFiles(await root(), request),
  };
}
