/** Finds a chart in the `index.yaml` of a classic repository. */
import { parse } from 'yaml';
import * as v from 'valibot';
import { ClusterError } from '#lib';
import { newestTag, tagOf } from './registry-reference.ts';

const entrySchema = v.object({
  version: v.string(),
  urls: v.pipe(v.array(v.string()), v.minLength(1)),
  digest: v.nullish(v.string(), ''),
});
const indexSchema = v.object({ entries: v.record(v.string(), v.unknown()) });

export type IndexEntry = v.InferOutput<typeof entrySchema>;

interface Version {
  readonly version: string;
  readonly read: () => unknown;
}

/** Parsing takes about a second for each megabyte. */
const parsedLengthMax = 16 << 20;

const parsed = (text: string): unknown => parse(text, { schema: 'failsafe', logLevel: 'error' });

/**
 * Public indexes have tens of megabytes, so only the lines of one version are parsed. Undefined unless the index has the
 * chart in the layout that Helm writes.
 */
function versionsInLines(index: string, name: string): readonly Version[] | undefined {
  const heading = index.indexOf(`\n  ${name}:\n  - `);
  if (heading < 0) return undefined;
  const rest = index.slice(heading + name.length + 4);
  const section = rest.slice(0, /\n(?: {2})?[^\s#-]/.exec(rest)?.index);
  const items = section
    .split('\n  - ')
    .slice(1)
    .map((item) => `    ${item}`);
  const versions = items.map((item) => ({
    version: /^ {4}version: ["']?([\w.+-]+)["']?$/m.exec(item)?.[1] ?? '',
    read: () => parsed(item),
  }));
  const hasAliases = /^ +(?:- |\w+: )\*\w+$/m.test(section);
  return hasAliases || versions.some(({ version }) => version === '') ? undefined : versions;
}

function versionsOf(index: string, name: string): readonly Version[] {
  if (!index.includes(name)) return [];
  const found = versionsInLines(index, name);
  if (found !== undefined) return found;
  const isJson = /^\s*\{\s*"/.test(index);
  if (!isJson && /^entries:\n {2}[\w.-]+:\n {2}- /m.test(index))
    if (!index.includes(`\n  ${name}:`) && !index.includes(`\n  "${name}":`)) return [];
  if (!isJson && index.length > parsedLengthMax)
    throw new Error(`over ${parsedLengthMax >> 20} MiB, it must have the layout that Helm writes`);
  const { entries } = v.parse(indexSchema, isJson ? JSON.parse(index) : parsed(index));
  const all = v.parse(
    v.array(v.looseObject({ version: v.string() })),
    Object.hasOwn(entries, name) ? entries[name] : [],
  );
  return all.map((entry) => ({ version: entry.version, read: () => entry }));
}

/** `constraint`: a version such as 1.2.3 or ^1.2; empty = the newest. `repository` names it in errors. */
export function findInIndex(
  repository: string,
  text: string,
  name: string,
  constraint: string,
): IndexEntry {
  try {
    const index = text.replaceAll('\r\n', '\n');
    if (!/^entries:|"entries"\s*:/m.test(index)) throw new Error('it has no entries');
    const versions = versionsOf(index, name);
    if (versions.length === 0)
      throw new ClusterError('NOT_FOUND', `${repository} has no chart ${name}`);
    const names = versions.map(({ version }) => version);
    const tag = names.includes(constraint) ? tagOf(constraint) : newestTag(names, constraint);
    const found = versions.find(({ version }) => tagOf(version) === tag);
    if (found !== undefined) return v.parse(entrySchema, found.read());
    throw new ClusterError(
      'NOT_FOUND',
      `${repository} has no version${constraint === '' ? '' : ` ${constraint}`} of ${name}; available versions: ${names.slice(0, 10).join(', ')}`,
    );
  } catch (cause) {
    if (cause instanceof ClusterError) throw cause;
    const why = cause instanceof Error ? (cause.message.split('\n')[0] ?? '').slice(0, 200) : '';
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `${repository} is not a chart repository: its index.yaml cannot be read: ${why}`,
      { cause },
    );
  }
}
