/**
 * Bundles the dashboard: a page for each entry of web/, and scripts and styles with a hash in their names, in `assets/`.
 * Usage: build-web.ts [DIRECTORY]. scripts/build.ts calls it, and puts the result next to the bundles of the programs.
 */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import type { Metafile, Plugin } from 'esbuild';
import * as generated from '../proto/gen/tessera.ts';
import type { FieldInfo, MessageCodec, Method } from '../proto/codec.ts';
import { project } from './steps.ts';

/** The name of each page's file, and its entry. */
const pages = { index: 'web/main.tsx', terminal: 'web/terminal.tsx' };

const exported = new Map<unknown, string>(
  Object.entries(generated).map(([name, value]) => [value, name]),
);

/** A `FieldRow` of web/api/messages.ts. */
function rowOf(field: FieldInfo, defaults: object): string {
  const { name, number, shape, message, names, oneof } = field;
  const type = message
    ? `() => ${exported.get(message())}`
    : (exported.get(names) ?? `'${field.type}'`);
  const isOptional = message === undefined && !(name in defaults);
  const form = oneof ?? { list: '[]', map: '{}', one: isOptional ? '?' : '' }[shape];
  return `['${name}', ${number}, ${type}${form === '' ? '' : `, '${form}'`}]`;
}

function sourceOf(name: string, value: object): string {
  if ('typeName' in value) {
    const codec = value as MessageCodec<object>;
    const rows = codec.fields.map((field) => rowOf(field, codec.create()));
    return `/* @__PURE__ */ message('${name}', [${rows.join(', ')}])`;
  }
  const entries = Object.entries(value as Record<string, Method<unknown, unknown>>);
  if (typeof entries[0]?.[1] !== 'object') return JSON.stringify(value);
  const methods = entries.map(
    ([key, { path, requestStream, responseStream, request, response }]) => {
      const types = `${exported.get(request)}, ${exported.get(response)}`;
      return `${key}: /* @__PURE__ */ method('${path}', ${requestStream}, ${responseStream}, ${types})`;
    },
  );
  return `{ ${methods.join(', ')} }`;
}

/** Replaces the generated codecs with tables for web/api/messages.ts. */
export const compactCodecs: Plugin = {
  name: 'compact-codecs',
  setup(bundler) {
    const rank = (value: object): number =>
      'typeName' in value ? 1 : typeof Object.values(value)[0] === 'object' ? 2 : 0;
    const lines = Object.entries(generated as Record<string, object>)
      .toSorted(([, a], [, b]) => rank(a) - rank(b))
      .map(([name, value]) => `export const ${name} = ${sourceOf(name, value)};`);
    const imports = `import { method } from '../codec.ts'; import { message } from '../../web/api/messages.ts';`;
    // protobufjs does without this package, whose WebAssembly the page's policy forbids.
    bundler.onLoad({ filter: /node_modules.long.umd/ }, () => ({ contents: '' }));
    bundler.onLoad({ filter: /proto.gen.tessera\.ts$/ }, () => ({
      contents: [imports, ...lines].join('\n'),
    }));
  },
};

/** The files that a page needs before it can show anything, its script first. */
function filesAtStart({ outputs }: Metafile, entry: string): string[] {
  const [script = '', { cssBundle } = { cssBundle: undefined }] =
    Object.entries(outputs).find(([, { entryPoint }]) => entryPoint === entry) ?? [];
  const files = new Set([script]);
  for (const file of files)
    for (const { path, kind } of outputs[file]?.imports ?? [])
      if (kind === 'import-statement') files.add(path);
  return [...files, ...(cssBundle === undefined ? [] : [cssBundle])].map((file) => basename(file));
}

function pageOf([script, ...others]: readonly string[], icon: string): string {
  const links = others.map(
    (file) =>
      `<link rel="${file.endsWith('.css') ? 'stylesheet' : 'modulepreload'}" href="/assets/${file}">`,
  );
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Tessera</title>
<link rel="icon" href="/assets/${icon}">
${links.join('\n')}
<script type="module" src="/assets/${script}"></script>
</head>
<body><div id="app"></div><noscript>The dashboard needs JavaScript.</noscript></body>
</html>
`;
}

/** Replaces `directory`. Its files are gzipped, as they are served. Returns the bytes that the main page loads at start. */
export async function buildWeb(directory: string): Promise<number> {
  const { metafile, outputFiles } = await build({
    absWorkingDir: project,
    entryPoints: [...Object.values(pages), 'web/icon.svg'],
    outdir: 'assets',
    entryNames: '[name]-[hash]',
    loader: { '.svg': 'copy' },
    write: false,
    metafile: true,
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    legalComments: 'none',
    plugins: [compactCodecs],
    logLevel: 'warning',
  });
  const files = new Map(
    outputFiles.map(({ path, contents }) => [basename(path), gzipSync(contents, { level: 9 })]),
  );
  const icon = [...files.keys()].find((name) => name.startsWith('icon-')) ?? '';
  for (const [name, entry] of Object.entries(pages))
    files.set(`${name}.html`, gzipSync(pageOf(filesAtStart(metafile, entry), icon)));
  const next = `${directory}.${process.pid}`;
  mkdirSync(next, { recursive: true });
  for (const [name, bytes] of files) writeFileSync(join(next, `${name}.gz`), bytes);
  rmSync(directory, { recursive: true, force: true });
  renameSync(next, directory);
  const atStart = ['index.html', icon, ...filesAtStart(metafile, pages.index)];
  return atStart.reduce((sum, name) => sum + (files.get(name)?.length ?? 0), 0);
}

if (import.meta.main) {
  const bytes = await buildWeb(resolve(project, process.argv[2] ?? 'build/web'));
  console.log(`build: dashboard: ${Math.round(bytes / 1000)} kB gzipped at start`);
}
