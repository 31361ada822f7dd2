/**
 * The names in the output of `--format json`, and those available in `--format` templates. Every command with the flag
 * runs against a daemon whose responses have all fields.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import * as proto from '#proto';
import type { Method } from '#proto';
import type { Cli } from '#cli/cli';
import type { Context } from '#client/contexts-io';
import { saveLab } from '#cli/lab/state-io';
import { OutputTemplate } from '#cli/output/format';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { pathOf, wholeProgram, withCommands } from './command-promises.ts';
import { fullMessage } from './full-message.ts';
import { anyText, namesIn } from './names.ts';

/** Number of variants: the size of the largest enum or `oneof` that affects the output. */
const turns = 8;

/** Required flags of commands. */
const flagsOf: Readonly<Record<string, readonly string[]>> = {
  'tsctl cluster rebalance': ['--detach'],
  'tsctl service update': ['--dry-run'],
  'tsctl simulate': ['--drain', anyText],
  'tsctl stats': ['--no-stream'],
};

/** Operands for commands that do not accept arbitrary strings. */
const operandsOf: Readonly<Record<string, readonly string[]>> = { 'tsctl upgrade': ['plan'] };

const others: ReadonlySet<string> = new Set([
  // Streams forever, like docker's; test/cli/events.ts covers its names.
  'tsctl events',
  // Prints the user's Compose files.
  'tsctl stack config',
  // Also user input, including charts; their plans have the same format as `service update`'s.
  'tsctl stack deploy',
  'tsctl stack rollback',
  'tsctl apply',
  'tsctl chart install',
  'tsctl chart upgrade',
  // The output of `service ps` and `service ls`.
  'tsctl stack ps',
  'tsctl stack services',
]);

const isMethod = (value: unknown): value is Method<unknown, unknown> =>
  typeof value === 'object' && value !== null && 'path' in value && 'responseStream' in value;

function fullDaemon(turn: number, path: string): FakeDaemon {
  const daemon = new FakeDaemon();
  const services = Object.entries(proto).filter(([name]) => name.endsWith('Service'));
  for (const method of services.flatMap(([, service]) => Object.values(service)).filter(isMethod))
    daemon.on(method, () => {
      const answer = fullMessage(method.response, turn) as object;
      // No next page.
      return 'nextAfterId' in answer ? { ...answer, nextAfterId: '' } : answer;
    });
  if (['tsctl image inspect', 'tsctl image history'].includes(path)) answerImage(daemon, turn);
  return daemon;
}

/** These commands need a node without an error, and parse the image's config. */
function answerImage(daemon: FakeDaemon, turn: number): void {
  const { listImages, readImage } = proto.ControlService;
  const { nodes } = fullMessage(listImages.response, turn) as proto.ListImagesResponse;
  daemon.on(listImages, () => ({ nodes: nodes.map((node) => ({ ...node, error: '' })) }));
  const config = Buffer.from(JSON.stringify({ rootfs: { diff_ids: [anyText] } }));
  daemon.on(readImage, () => [readImage.response.create({ config, layerBytes: [1] })]);
}

const context: Required<Context> = {
  name: anyText,
  host: 'unix:///run/x.sock',
  description: anyText,
  tls: { ca: anyText, certificate: anyText, key: anyText },
  user: anyText,
  expiresAt: anyText,
};

/** Local data: a context and a lab. */
function machine(folder: string): Partial<Cli> {
  mkdirSync(join(folder, anyText), { recursive: true });
  saveLab(folder, {
    ...{ name: anyText, index: 0, hostCount: 1, managerCount: 1, createdAtMs: 1, phase: 'up' },
    ...{ tesserad: anyText, tesseradArgs: [anyText], contextBefore: anyText },
  });
  const contexts = {
    ...{ list: () => [context], get: () => context, currentName: () => anyText },
    ...{
      use: () => undefined,
      save: () => undefined,
      remove: () => undefined,
      saveLogin: () => undefined,
      login: () => ({ read: () => ({ token: '', hosts: [] }) }),
      deviceKey: () => new Uint8Array(),
    },
  };
  return { contexts, labRoot: folder };
}

/** Runs commands with `--format`; returns the output. */
type Run = (command: Command, format: string, turn: number) => Promise<string>;

const runIn =
  (parts: Partial<Cli>): Run =>
  async (command, format, turn) => {
    const path = pathOf(command);
    const operands = operandsOf[path] ?? command.registeredArguments.map(() => anyText);
    const words = [...path.split(' ').slice(1), ...operands, ...(flagsOf[path] ?? [])];
    const args = [...words, '--format', format];
    const { out, err } = await tsctl(fullDaemon(turn, path), args, { parts });
    if (out === '') throw new Error(`${path} --format ${format} printed nothing: ${err}`);
    return out;
  };

async function jsonNames(command: Command, run: Run): Promise<readonly string[]> {
  const found: string[] = [];
  for (let turn = 0; turn < turns; turn++)
    found.push(...namesIn(JSON.parse(await run(command, 'json', turn))));
  return found;
}

/** A template that records its input instead of printing text. */
async function templateNames(command: Command, run: Run): Promise<readonly string[]> {
  const found: string[] = [];
  const own = Object.getOwnPropertyDescriptor(OutputTemplate.prototype, 'render') ?? {};
  OutputTemplate.prototype.render = (values) => {
    found.push(...values.flatMap((value) => namesIn(value)));
    return 'seen';
  };
  try {
    for (let turn = 0; turn < turns; turn++) await run(command, '{{.}}', turn);
  } finally {
    Object.defineProperty(OutputTemplate.prototype, 'render', own);
  }
  return found;
}

async function promisesOf(
  read: (command: Command, run: Run) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-output-'));
  const promises: string[] = [];
  try {
    const run = runIn(machine(folder));
    for (const command of withCommands(await wholeProgram())) {
      const path = pathOf(command);
      if (others.has(path) || !command.options.some(({ long }) => long === '--format')) continue;
      const names = new Set(await read(command, run));
      if (names.size === 0) throw new Error(`${path} --format showed no names`);
      promises.push(...[...names].map((name) => `${path} ${name}`));
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return promises;
}

export const readJsonPromises = (): Promise<readonly string[]> => promisesOf(jsonNames);
export const readTemplatePromises = (): Promise<readonly string[]> => promisesOf(templateNames);
