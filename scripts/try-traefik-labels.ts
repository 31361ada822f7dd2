/**
 * Converts the Traefik labels of all Compose files in each FOLDER, and prints how many convert, and what the others are
 * told. Usage: `node scripts/try-traefik-labels.ts FOLDER...`. docs/guides/traefik.md describes the method.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parse, stringify } from 'yaml';
import { UsageError } from '#lib';
import { readProject } from '#spec/compose/index';
import type { ComposeProject } from '#spec/compose/index';
import { problemsIn } from '#spec/compose/problem';
import { convertLabels } from '#spec/compose/traefik/convert';
import type { Options } from '#spec/compose/traefik/labels';

const hash = '$apr1$01234567$0123456789012345678901';

/** Values for variables without a default, by their names. The first match counts. */
const samples: readonly (readonly [RegExp, string])[] = [
  [/PORT/i, '8080'],
  [/CREDENTIALS|USERS|AUTH$/i, `admin:${hash}`],
  [/PASSWORD|HASH/i, hash],
  [/DOMAIN|HOST|URL|SITE|FQDN/i, 'example.com'],
  [/ENABLE/i, 'true'],
  [/./, 'app'],
];

function variablesOf(text: string): Readonly<Record<string, string>> {
  const found = text.replaceAll('$$', '').matchAll(/\$(?:(\w+)|\{(\w+)(?::?\?[^}]*)?\})/g);
  return Object.fromEntries(
    [...found].map(([, plain = '', name = plain]) => [
      name,
      samples.find(([pattern]) => pattern.test(name))?.[1] ?? '',
    ]),
  );
}

type Services = Record<string, Record<string, unknown> & { deploy?: { labels?: unknown } }>;

/** Only what the conversion of labels reads, since many files are fragments. Undefined if it is not valid Compose. */
async function projectOf(text: string): Promise<ComposeProject | undefined> {
  try {
    const { services } = parse(text, { merge: true, logLevel: 'error' }) as { services: Services };
    const parts = Object.entries(services).map(([key, service]) => {
      const { labels, deploy, ports, expose, network_mode: mode } = service;
      const own = mode === 'host' || mode === 'none' ? { network_mode: mode } : {};
      return [
        key,
        { image: 'app', labels, deploy: { labels: deploy?.labels }, ports, expose, ...own },
      ] as const;
    });
    const reduced = stringify({ services: Object.fromEntries(parts) });
    const env = variablesOf(reduced);
    const request = {
      files: ['/app/compose.yaml'],
      folder: '/app',
      env,
      envFiles: [],
      profiles: [],
    };
    const read = (path: string): Promise<string | undefined> =>
      Promise.resolve(path === '/app/compose.yaml' ? reduced : undefined);
    return (await readProject(request, { read })).project;
  } catch {
    return undefined;
  }
}

/** Why the project gets no routes; empty if it does. */
function refusalsOf(project: ComposeProject, middlewares: Map<string, Options>): readonly string[] {
  try {
    const settings = { convert: true, middlewares, entryPoints: new Map() };
    const { routes, warnings } = convertLabels(project, settings);
    if (routes.length > 0) return [];
    return warnings.length > 0 ? warnings : ['no route, because of traefik.enable=false'];
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return problemsIn(error).map(({ message }) => message);
  }
}

/** The same once each middleware that the file lacks is defined. */
function refusalsWithShared(project: ComposeProject): readonly string[] {
  const shared = new Map<string, Options>();
  for (;;) {
    const refusals = refusalsOf(project, shared);
    const missing = refusals.flatMap(
      (one) => /middleware (\S+) is not defined/.exec(one)?.[1] ?? [],
    );
    if (missing.length === 0) return refusals;
    for (const name of missing) shared.set(name, new Map());
  }
}

/** Without names, so that refusals of the same kind compare equal. */
const kindOf = (refusal: string): string =>
  refusal
    .replace(/^services\.\S+ (?:router \S+ )?(?:middleware \S+: )?/, '')
    .replaceAll(/`[^`]*`|"[^"]*"|traefik\.http\S+|(?<=router |serves )\S+/g, '…');

const folders = process.argv.slice(2);
if (folders.length === 0) throw new Error('usage: try-traefik-labels.ts FOLDER...');
const kinds = new Map<string, string[]>();
const rows: Record<string, Record<'files' | 'unchanged' | 'withShared' | 'invalid', number>> = {};
const total = { files: 0, unchanged: 0, withShared: 0, invalid: 0 };
for (const folder of folders) {
  const row = (rows[basename(folder)] = { files: 0, unchanged: 0, withShared: 0, invalid: 0 });
  const count = (column: keyof typeof total): void => {
    row[column]++;
    total[column]++;
  };
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }).toSorted()) {
    const text = /\.ya?ml$/.test(name) ? readFileSync(join(folder, name), 'utf8') : '';
    if (!/^services:/m.test(text) || !/^[^#\n]*traefik\.http\.routers\..*\.rule/m.test(text))
      continue;
    count('files');
    const project = await projectOf(text);
    if (project === undefined) count('invalid');
    else if (refusalsOf(project, new Map()).length === 0) count('unchanged');
    const refusals = project === undefined ? ['not valid Compose'] : refusalsWithShared(project);
    if (refusals.length === 0) count('withShared');
    for (const kind of new Set(refusals.map(kindOf)))
      kinds.set(kind, [...(kinds.get(kind) ?? []), join(basename(folder), name)]);
  }
}
console.table({ ...rows, total });
for (const [kind, names] of [...kinds].toSorted(([, a], [, b]) => b.length - a.length))
  console.log(`${names.length}  ${kind}\n      ${names[0]}`);
