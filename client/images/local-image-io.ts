/** Images in the stores of docker, podman and buildah on this machine. */
import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterError } from '#lib';

type Env = Readonly<Record<string, string | undefined>>;

interface ImageTool {
  readonly name: string;
  /** Succeeds if the tool has the image. */
  readonly find: (image: string) => readonly string[];
  /** Writes the image to a file. */
  readonly save: (image: string, path: string) => readonly string[];
}

/** podman and buildah share one image store. The docker archive format avoids compressing the layers. */
const tools: readonly ImageTool[] = [
  {
    name: 'docker',
    find: (image) => ['image', 'inspect', '--format', '{{.Id}}', image],
    save: (image, path) => ['image', 'save', '--output', path, image],
  },
  {
    name: 'podman',
    find: (image) => ['image', 'inspect', '--format', '{{.Id}}', image],
    save: (image, path) => ['save', '--quiet', '--format', 'docker-archive', '-o', path, image],
  },
  {
    name: 'buildah',
    find: (image) => ['inspect', '--type', 'image', '--format', '{{.FromImageID}}', image],
    save: (image, path) => ['push', '--quiet', image, `docker-archive:${path}`],
  },
];

interface Outcome {
  /** Undefined if the program is not installed. */
  readonly code: number | undefined;
  readonly output: string;
}

const outputLengthMax = 8_192;

/** Runs a program; `show` receives its output. */
export async function runTool(
  argv: readonly string[],
  env: Env,
  signal: AbortSignal,
  show: (text: Uint8Array) => void = () => undefined,
): Promise<Outcome> {
  signal.throwIfAborted();
  const [program = '', ...args] = argv;
  const child = spawn(program, args, { env: { ...env }, stdio: ['ignore', 'pipe', 'pipe'] });
  const stop = (): void => void child.kill('SIGTERM');
  signal.addEventListener('abort', stop, { once: true });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (bytes: Buffer) => {
      show(bytes);
      output = `${output}${bytes.toString()}`.slice(-outputLengthMax);
    });
  try {
    const code = await new Promise<number | undefined>((resolve, reject) => {
      child.on('error', (error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') resolve(undefined);
        else reject(new ClusterError('FAILED_PRECONDITION', `${program}: ${error.message}`));
      });
      child.on('close', (status) => resolve(status ?? 1));
    });
    signal.throwIfAborted();
    return { code, output };
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

export async function withTemporaryFile<T>(
  env: Env,
  name: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(env['TMPDIR'] || tmpdir(), 'tsctl-image-'));
  try {
    return await use(join(folder, name));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** The last line that a program printed, for an error. */
export function lastLine(output: string): string {
  const lines = output.split('\n').map((line) => line.trim());
  return (lines.findLast((line) => line !== '') ?? 'no output').replaceAll(/\p{Cc}/gu, ' ');
}

/**
 * Saves an image as an archive to `path`, from the first tool that has it. `only`: the name of a tool. NOT_FOUND if there is
 * none; FAILED_PRECONDITION if the tool fails.
 */
export async function saveLocalImage(
  image: string,
  path: string,
  env: Env,
  signal: AbortSignal,
  only?: string,
): Promise<void> {
  const answers: string[] = [];
  for (const tool of tools) {
    if (only !== undefined && tool.name !== only) continue;
    const found = await runTool([tool.name, ...tool.find(image)], env, signal);
    if (found.code === undefined) continue;
    if (found.code !== 0) {
      answers.push(`${tool.name}: ${lastLine(found.output)}`);
      continue;
    }
    const saved = await runTool([tool.name, ...tool.save(image, path)], env, signal);
    if (saved.code === 0) return;
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `${tool.name} cannot save image ${image}: ${lastLine(saved.output)}`,
    );
  }
  throw new ClusterError(
    'NOT_FOUND',
    answers.length === 0
      ? `image ${image} not found: docker, podman and buildah are not installed; push an archive with --input`
      : `image ${image} not found on this machine (${answers.join('; ')})`,
  );
}
