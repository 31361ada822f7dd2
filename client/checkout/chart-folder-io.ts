/** Reads a chart folder, skipping the files that its .helmignore matches. */
import { lstatSync, readFileSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { resolve, sep } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import { globExpression } from '#spec/chart/chart-functions-io';
import { textOfFile } from '#spec/chart/chart';
import type { ChartFiles } from '#spec/chart/chart';

/** Total size of a chart's files. */
export const chartBytesMax = 32 << 20;
export const chartFilesMax = 5_000;
export const tooLarge = (place: string): ClusterError =>
  new ClusterError(
    'LIMIT_EXCEEDED',
    `${place}: a chart is limited to ${chartFilesMax} files and ${chartBytesMax >> 20} MiB: exclude files with .helmignore`,
  );

type IsIgnored = (path: string, isFolder: boolean) => boolean;

interface IgnoreRule {
  readonly isException: boolean;
  readonly onlyFolders: boolean;
  readonly matches: (path: string) => boolean;
}

/**
 * Parses .helmignore: like .gitignore, without `**`. A pattern with a slash matches the whole path. Hidden files in
 * `templates`, such as editor swap files, are always ignored.
 */
export function ignoreRules(text: string): IsIgnored {
  const rules = text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line): IgnoreRule => {
      const isException = line.startsWith('!');
      const written = isException ? line.slice(1) : line;
      const onlyFolders = written.endsWith('/');
      const pattern = onlyFolders ? written.slice(0, -1) : written;
      const expression = globExpression(pattern.replace(/^\//, ''));
      const isWhole = pattern.includes('/');
      const matches = (path: string): boolean =>
        expression.test(isWhole ? path : path.slice(path.lastIndexOf('/') + 1));
      return { isException, onlyFolders, matches };
    });
  return (path, isFolder) => {
    const rule = rules.findLast((one) => (isFolder || !one.onlyFolders) && one.matches(path));
    return rule === undefined ? /^templates\/\.[^/]+$/.test(path) : !rule.isException;
  };
}

/** NOT_FOUND if there is no such folder. */
export async function readChartFolder(folder: string): Promise<ChartFiles> {
  const top = await realpath(folder).catch(() => undefined);
  if (top === undefined)
    throw new ClusterError('NOT_FOUND', `${folder}: no such directory or archive`);
  const files = new Map<string, Uint8Array>();
  let bytes = 0;
  let isIgnored: IsIgnored = ignoreRules('');
  // Synchronous calls read hundreds of small files several times faster.
  const read = (path: string): void => {
    const full = `${top}${sep}${path}`;
    const own = lstatSync(full);
    // A symlink may point to another file in the chart, but not to other files on this machine.
    if (own.isSymbolicLink() && !realpathSync(full).startsWith(top + sep))
      throw new ClusterError('INVALID_ARGUMENT', `${full}: the symlink points outside the chart`);
    const stats = own.isSymbolicLink() ? statSync(full) : own;
    if (isIgnored(path, stats.isDirectory())) return;
    if (stats.isDirectory()) {
      for (const name of readdirSync(full).toSorted()) read(`${path}/${name}`);
      return;
    }
    if (!stats.isFile()) throw new ClusterError('INVALID_ARGUMENT', `${full}: not a regular file`);
    bytes += stats.size;
    if (bytes > chartBytesMax || files.size >= chartFilesMax) throw tooLarge(folder);
    files.set(path, readFileSync(full));
  };
  try {
    const names = readdirSync(top).toSorted();
    if (!names.includes('Chart.yaml'))
      throw new ClusterError('NOT_FOUND', `${folder} is not a chart: it has no Chart.yaml`);
    if (names.includes('.helmignore')) {
      read('.helmignore');
      isIgnored = ignoreRules(textOfFile(files, '.helmignore', resolve(top, '.helmignore')) ?? '');
    }
    for (const name of names) if (name !== '.helmignore') read(name);
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError('INVALID_ARGUMENT', `${folder}: ${messageOf(error)}`, { cause: error });
  }
  return files;
}
