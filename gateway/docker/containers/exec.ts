/** `docker exec`. */
import * as v from 'valibot';
import { hasCode } from '#lib';
import { ExecProcess, ExecStart } from '#proto';
import type { TerminalSize } from '#proto';
import { badRequest, conflict, unsupported } from '../http/errors.ts';
import { empty, frame, hijack, json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { integer, struct } from '../http/schema.ts';
import { mainName } from './container.ts';
import { findRunning, refuseStarting } from './find.ts';
import { noInput, programOutput, runSilently } from './programs.ts';
import { Execs, Terminal, sizeOf } from './sessions.ts';
import type { Exec } from './sessions.ts';

const [flag, text] = [v.boolean(), v.string()];
export const consoleSize = v.array(integer(0, 0xffff));

export const terminalSizeOf = ([rows, columns]: readonly number[] = []):
  | TerminalSize
  | undefined => (rows && columns ? { rows, columns } : undefined);

const createSchema = struct({
  Cmd: v.array(text),
  Env: v.array(text),
  User: text,
  WorkingDir: text,
  Privileged: flag,
  Tty: flag,
  ConsoleSize: consoleSize,
  AttachStdin: flag,
  AttachStdout: flag,
  AttachStderr: flag,
  // These concern the client, or are repeated at the start.
  Detach: flag,
  DetachKeys: text,
  Container: text,
});
const startSchema = struct({ Detach: flag, Tty: flag, ConsoleSize: consoleSize });

const startOf = ({ taskId, containerName }: Exec, process: ExecProcess): ExecStart =>
  ExecStart.create({ ref: taskId, containerName, action: { kind: 'process', process } });

function end({ clock }: DockerRequest, exec: Exec, exitCode: number): void {
  if (exec.state !== 'exited')
    Object.assign(exec, { state: 'exited', exitCode, changedAtMs: clock.monotonic() });
}

/** The exit code is known before the output ends, since clients ask for it only once. */
async function* execOutput(
  request: DockerRequest,
  exec: Exec,
  isRaw: boolean,
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array | string> {
  const { process, terminal, wanted } = exec;
  const sized = { ...process, terminal: process.terminal && (terminal.size ?? process.terminal) };
  try {
    for await (const { name, bytes } of programOutput(request.connection, startOf(exec, sized), {
      input: process.hasInput ? input : noInput(),
      started: terminal.started,
      exited: (code) => end(request, exec, code),
    }))
      if (wanted[name]) yield isRaw ? bytes : frame(name, bytes);
  } catch (error) {
    if (!hasCode(error, 'RUNTIME_ERROR')) throw error;
    end(request, exec, /not found|no such file/i.test(error.message) ? 127 : 126);
    yield isRaw ? `${error.message}\r\n` : frame('stderr', `${error.message}\n`);
  } finally {
    end(request, exec, 126);
  }
}

export function execRoutes(): Routes {
  const execs = new Execs();
  return {
    async 'POST /containers/{ref}/exec'(request) {
      const given = await request.json(createSchema);
      if (!given.Cmd?.length) throw badRequest('No exec command specified');
      if (given.Privileged) throw unsupported('a privileged exec', 'use --user root');
      const container = await findRunning(request);
      refuseStarting(container);
      const size = terminalSizeOf(given.ConsoleSize) ?? { rows: 24, columns: 80 };
      const Id = execs.add(request, {
        containerId: container.id,
        taskId: container.task.id,
        containerName: mainName(container),
        process: ExecProcess.create({
          args: given.Cmd,
          // A name alone is a variable that the client does not have.
          env: (given.Env ?? []).filter((line) => line.includes('=')),
          user: given.User ?? '',
          workingDirectory: given.WorkingDir ?? '',
          hasInput: given.AttachStdin ?? false,
          terminal: given.Tty ? size : undefined,
        }),
        wanted: { stdout: given.AttachStdout ?? false, stderr: given.AttachStderr ?? false },
        terminal: new Terminal(),
        state: 'created',
        exitCode: null,
        changedAtMs: request.clock.monotonic(),
      });
      return json({ Id }, 201);
    },

    async 'POST /exec/{ref}/start'(request) {
      const exec = execs.find(request);
      const { Detach, Tty = false, ConsoleSize } = await request.json(startSchema);
      if (exec.state !== 'created') throw conflict(`exec ${request.ref} has already been started`);
      request.signal.throwIfAborted();
      exec.state = 'running';
      request.signal.addEventListener('abort', () => end(request, exec, 126));
      exec.terminal.size = terminalSizeOf(ConsoleSize) ?? exec.terminal.size;
      if (!Detach) return hijack(Tty, (input) => execOutput(request, exec, Tty, input));
      const process = { ...exec.process, isDetached: true, hasInput: false, terminal: undefined };
      end(request, exec, await runSilently(request.connection, startOf(exec, process)));
      return empty();
    },

    'POST /exec/{ref}/resize'(request) {
      execs.find(request).terminal.resize(sizeOf(request.query));
      return empty();
    },

    'GET /exec/{ref}/json'(request) {
      const { containerId, process, wanted, state, exitCode } = execs.find(request);
      const [entrypoint, ...args] = process.args;
      const tty = process.terminal !== undefined;
      return json({
        ID: request.ref,
        ContainerID: containerId,
        Running: state === 'running',
        ExitCode: exitCode,
        Pid: 0,
        ProcessConfig: { tty, entrypoint, arguments: args, privileged: false, user: process.user },
        OpenStdin: process.hasInput,
        OpenStdout: wanted.stdout,
        OpenStderr: wanted.stderr,
        CanRemove: false,
        DetachKeys: '',
      });
    },
  };
}
