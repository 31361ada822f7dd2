/** The files of the page, which scripts/build-web.ts makes. They are small, and are kept in memory. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { glob, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ClusterError } from '#lib';

/** Gzipped, by name. */
export type PageFiles = ReadonlyMap<string, Buffer>;

const buildDeadlineMs = 120_000;

const changedAtMs = (path: string): Promise<number> =>
  stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  );

/** A program that runs from its sources builds the page when that is missing or older than they are. */
async function buildInCheckout(): Promise<string> {
  const project = join(import.meta.dirname, '../..');
  const [folder, script] = [join(project, 'build/web'), join(project, 'scripts/build-web.ts')];
  if (!existsSync(script)) return join(project, 'build/tesserad/web');
  const builtAtMs = await changedAtMs(folder);
  for await (const file of glob('{web,client,spec,proto,lib}/**', { cwd: project })) {
    if ((await changedAtMs(join(project, file))) < builtAtMs) continue;
    await promisify(execFile)(process.execPath, [script], { timeout: buildDeadlineMs });
    break;
  }
  return folder;
}

/** UNAVAILABLE. */
export async function loadPageFiles(): Promise<PageFiles> {
  try {
    const isBundled = import.meta.filename.endsWith('.js');
    const folder = isBundled ? join(import.meta.dirname, 'web') : await buildInCheckout();
    const files = new Map<string, Buffer>();
    for (const name of await readdir(folder))
      files.set(name.replace(/\.gz$/, ''), await readFile(join(folder, name)));
    return files;
  } catch (cause) {
    throw new ClusterError(
      'UNAVAILABLE',
      "the files of the dashboard are missing: install a package that 'make deb' or 'make npm' has built, or run 'make build' in a checkout",
      { cause },
    );
  }
}
