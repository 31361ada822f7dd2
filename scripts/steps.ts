/** Helpers for scripts: run programs with the pinned Node, capture their output and time them. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { SilenceWatch } from './silence.ts';
import type { SilenceLimits } from './silence.ts';

export const project = join(import.meta.dirname, '..');
const bin = join(project, 'node_modules/.bin');
export const node = join(bin, 'node');

/** Path of a program installed by npm. */
export const tool = (name: string): string => join(bin, name);

/** Exits unless this is the pinned Node version, since others fail with obscure errors. */
export function requireNode(): void {
  if (Number(process.versions.node.split('.')[0]) >= 26) return;
  console.error(
    `this script requires Node 26, not ${process.version}: use 'make', or run it with ${node}`,
  );
  process.exit(1);
}

export interface RunResult {
  readonly code: number;
  readonly output: string;
}

export interface RunOptions {
  /** Called for each line of output. */
  readonly onLine?: (line: string) => void;
  readonly onSpawn?: (pid: number) => void;
  readonly env?: Readonly<Record<string, string>>;
  /** Default: the project directory. */
  readonly cwd?: string;
  /** Kill the program after this time. Default: never. */
  readonly timeoutMs?: number;
  /** Terminate the program when it prints nothing for a while. Default: never. */
  readonly silence?: SilenceLimits;
}

/** Runs a program without a shell, with the pinned Node first in PATH. */
export function run(argv: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  const [program = '', ...args] = argv;
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      cwd: options.cwd ?? project,
      timeout: options.timeoutMs,
      killSignal: 'SIGKILL',
      env: { ...process.env, ...options.env, PATH: `${bin}:${process.env['PATH'] ?? ''}` },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    if (child.pid !== undefined) options.onSpawn?.(child.pid);
    const silence = options.silence && new SilenceWatch(child, options.silence);
    const chunks: string[] = [];
    for (const stream of [child.stdout, child.stderr]) {
      let rest = '';
      stream.setEncoding('utf8');
      stream.on('data', (text: string) => {
        silence?.onOutput();
        chunks.push(text);
        const lines = (rest + text).split('\n');
        rest = lines.pop() ?? '';
        for (const line of lines) options.onLine?.(line);
      });
      stream.on('end', () => {
        if (rest !== '') options.onLine?.(rest);
      });
    }
    child.on('error', reject);
    child.on('close', (code) => resolve({ code: code ?? 1, output: chunks.join('') }));
  });
}

export const secondsSince = (startedAt: number): string =>
  `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;

/** Resolves to the output; throws with its tail if the exit code is not 0. */
export async function must(argv: readonly string[], options: RunOptions = {}): Promise<string> {
  const { code, output } = await run(argv, options);
  if (code === 0) return output;
  throw new Error(`${argv.join(' ')} exited with code ${code}:\n${output.slice(-4000)}`);
}
