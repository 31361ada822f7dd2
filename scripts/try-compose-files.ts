/**
 * Reads all Compose files in a folder, such as a clone of a public repository, and prints how many reach the normal form
 * and how many can be deployed, and what the others lack. Usage: `node scripts/try-compose-files.ts FOLDER`.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '#lib';
import type { Cli } from '#cli/cli';
import { readProject } from '#spec/compose/index';
import type { ProjectFiles } from '#spec/compose/index';
import { readStack } from '#client/checkout/read-stack-io';
import { projectFiles } from '#client/checkout/project-files-io';
import { frontEnd } from '#cli/front-end';
import { projectRequest } from '#cli/stack/project-flags';

const { signal } = new AbortController();
const disk = projectFiles(signal);
/** Repositories usually omit env files, so missing ones are read as empty. */
const port: ProjectFiles = {
  read: async (path) => (await disk.read(path)) ?? (/env[^/]*$/.test(path) ? '' : undefined),
};

/** Placeholder values for variables without a default, which belong in a `.env` file. */
function variablesOf(text: string): Readonly<Record<string, string>> {
  const names = [...text.matchAll(/\$(?:(\w+)|\{(\w+)(?::?\?[^}]*)?\})(:\/)?/g)].map(
    ([, plain = '', braced = plain, isFolder]) =>
      [braced, isFolder === undefined ? '8080' : './folder'] as const,
  );
  return Object.fromEntries(names.toReversed());
}

interface Verdict {
  readonly isNormal: boolean;
  /** Why it cannot be deployed, and warnings. */
  readonly remarks: readonly string[];
}

async function judge(path: string, text: string): Promise<Verdict> {
  const env = { HOME: '/root', ...variablesOf(text) };
  const remarks: string[] = [];
  let isNormal = false;
  try {
    const request = { files: [path], folder: dirname(path), env, envFiles: [], profiles: ['*'] };
    await readProject(request, port);
    isNormal = true;
    const terminal = { err: (warning: string) => remarks.push(warning.trim()) };
    const cli = { env, signal, terminal } as unknown as Cli;
    await readStack(
      frontEnd(cli),
      projectRequest(cli, undefined, { composeFile: [path], profile: ['*'] }),
    );
  } catch (error) {
    const cause = error instanceof UsageError ? error.message : `defect: ${String(error)}`;
    remarks.push(`refused: ${cause}`);
  }
  return { isNormal, remarks };
}

/** Strips locations and names, so that remarks of the same kind compare equal. */
const kindOf = (remark: string): string =>
  remark
    .replace('tsctl: warning: ', '')
    .replace(/^service \S+:/, 'service *:')
    .replace(/ \S*:\d+:\d+: |^\S*:\d+:\d+: /, ' ')
    .replaceAll(/\b(services|volumes|networks|secrets|configs)\.[\w-]+/g, '$1.*')
    .replaceAll(/\[\d+\]/g, '[]')
    .replaceAll(/'[^']*'|\/\S+/g, '…')
    .replace(/: did you mean.*/, '')
    .trim();

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('usage: try-compose-files.ts FOLDER');
const root = resolve(folder);
const kinds = new Map<string, string[]>();
const count = { files: 0, normal: 0, deployable: 0, silent: 0 };
for (const name of readdirSync(root, { recursive: true, encoding: 'utf8' }).toSorted()) {
  if (!/\.ya?ml$/.test(name)) continue;
  const path = join(root, name);
  const text = readFileSync(path, 'utf8');
  if (!/^services:/m.test(text)) continue;
  const { isNormal, remarks } = await judge(path, text);
  count.files++;
  if (isNormal) count.normal++;
  if (!remarks.some((remark) => remark.startsWith('refused'))) count.deployable++;
  if (remarks.length === 0) count.silent++;
  for (const kind of new Set(remarks.map(kindOf)))
    kinds.set(kind, [
      ...(kinds.get(kind) ?? []),
      `${name}: ${remarks.find((remark) => kindOf(remark) === kind)}`,
    ]);
}
console.log(
  `${count.files} files: ${count.normal} in normal form, ${count.deployable} deployable, ${count.silent} of these without a warning`,
);
for (const [kind, found] of [...kinds].toSorted(([, a], [, b]) => b.length - a.length))
  console.log(`${found.length}  ${kind}\n      ${found[0]}`);
