/** npm packages in the Debian package: those that cannot be bundled, and the licenses of all. */
import { chmodSync, cpSync, existsSync, globSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

interface LockedPackage {
  readonly version?: string;
  readonly license?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly dev?: boolean;
  readonly link?: boolean;
}

type Lock = Readonly<Record<string, LockedPackage>>;

function readLock(project: string): Lock {
  const text = readFileSync(join(project, 'package-lock.json'), 'utf8');
  return (JSON.parse(text) as { readonly packages: Lock }).packages;
}

/** Resolves `name` from the package in `from` as Node.js does. */
function locate(name: string, from: string, lock: Lock): string | undefined {
  for (
    let folder = from;
    ;
    folder = folder.replace(/(?:^|\/)node_modules\/(?:@[^/]+\/)?[^/]+$/, '')
  ) {
    const path = join(folder, 'node_modules', name);
    if (lock[path] !== undefined) return path;
    if (folder === '') return undefined;
  }
}

/** Folders of the packages and their dependencies, without types. */
function withDependencies(names: readonly string[], lock: Lock): readonly string[] {
  const found = new Set<string>();
  const add = (name: string, from: string): void => {
    if (name.startsWith('@types/')) return;
    const path = locate(name, from, lock);
    if (path === undefined)
      throw new Error(`package-lock.json: ${from} needs ${name}, which is missing`);
    if (found.has(path)) return;
    found.add(path);
    for (const next of Object.keys(lock[path]?.dependencies ?? {})) add(next, path);
  };
  for (const name of names) add(name, '');
  return [...found];
}

/** Types, source maps, documentation, hidden files, programs, and nested packages, which have their own lock entries. */
const notCopied = /\.(?:[cm]?ts|map|md)$|\/(?:\.[^/]*|bin|node_modules)$/;

/** Copies the packages with their dependencies. */
export function copyPackages(names: readonly string[], project: string, target: string): void {
  for (const path of withDependencies(names, readLock(project))) {
    const from = join(project, path);
    const filter = (file: string): boolean => !notCopied.test(file.slice(from.length));
    cpSync(from, join(target, path), { recursive: true, filter });
    // Some packages mark their modules as executable.
    for (const file of readdirSync(join(target, path), { recursive: true, withFileTypes: true }))
      if (file.isFile()) chmodSync(join(file.parentPath, file.name), 0o644);
  }
}

/** The packages that web/ imports. They are development dependencies, since only the bundle of the page is shipped. */
function packagesOfPage(project: string, lock: Lock): readonly string[] {
  const names = globSync('web/**/*.{ts,tsx}', { cwd: project }).flatMap((file) => [
    ...readFileSync(join(project, file), 'utf8').matchAll(
      /\b(?:from |import |import\()'((?:@[\w-]+\/)?[a-z][\w-]*)/g,
    ),
  ]);
  return withDependencies(
    names.map(([, name = '']) => name),
    lock,
  );
}

/** License texts of all dependencies that are shipped. */
export function licenseTexts(project: string): string {
  const lock = readLock(project);
  const ofPage = packagesOfPage(project, lock);
  return Object.entries(lock)
    .filter(([path, { link }]) => path.startsWith('node_modules/') && link !== true)
    .filter(([path, { dev }]) => dev !== true || ofPage.includes(path))
    .filter(([path]) => existsSync(join(project, path)) && !/\/node-linux-/.test(path))
    .map(([path, { version = '', license = '' }]) => {
      const files = readdirSync(join(project, path)).filter((name) =>
        /^(?:licen[cs]e|notice)/i.test(name),
      );
      const texts = files.map((name) => readFileSync(join(project, path, name), 'utf8').trim());
      const name = path.replace(/^.*node_modules\//, '');
      return [`==== ${name} ${version} (${license})`, ...texts, ''].join('\n\n');
    })
    .join('\n');
}
