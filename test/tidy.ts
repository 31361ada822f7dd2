/** Checks of the source tree: import rules, names, links in documentation, and no local paths. */
import { existsSync, readFileSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { dirname, join, normalize } from 'node:path';
import test from 'ava';
import { anchorsOf, contentsOf, linksOf, sections, withoutCodeBlocks } from '../scripts/manual.ts';

const project = join(import.meta.dirname, '..');

/** Tracked files and untracked ones that are not ignored: no build output. */
const files = execFileSync(
  'git',
  ['-c', 'safe.directory=*', 'ls-files', '-co', '--exclude-standard'],
  { cwd: project },
)
  .toString()
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(project, file)));

const contents = new Map<string, string>();
const read = (file: string): string => {
  const known = contents.get(file);
  if (known !== undefined) return known;
  const text = readFileSync(join(project, file), 'utf8');
  contents.set(file, text);
  return text;
};

/** Modules that each module may import. `raft` is published as a separate package. */
const allowedImports: Readonly<Record<string, readonly string[]>> = {
  lib: [],
  archive: ['lib'],
  proto: ['lib'],
  raft: [],
  scheduler: ['lib', 'proto', 'spec'],
  spec: ['lib', 'proto'],
  client: ['lib', 'archive', 'proto', 'spec'],
  manager: ['lib', 'proto', 'raft', 'scheduler', 'spec'],
  gateway: ['lib', 'archive', 'proto', 'spec', 'client'],
  agent: ['lib', 'archive', 'proto', 'spec'],
  cli: ['lib', 'archive', 'proto', 'spec', 'client', 'gateway'],
  web: ['lib', 'proto', 'spec', 'client'],
  daemon: ['lib', 'proto', 'raft', 'scheduler', 'manager', 'gateway', 'agent'],
};

/** Entry points of modules besides their index. */
const entryPoints = [
  /^#(?:lib|archive)\/[a-z-]+-io$/,
  // Libraries of single files, so that a command loads only what it uses.
  /^#(?:spec|client|cli)\//,
  /^#proto\/(?:rpc|containerd|serve-io|backup-io|node-stream-io|client-link-io|port-probe-io)$/,
  /^#gateway\/docker\/(?:specs\/)?index$/,
  /^raft-ts\/node$/,
];
/** Additional entry points for the composition root, which wires the adapters together. */
const adapterEntryPoints = [
  /^#(?:manager|agent)\/(?:.*-io|.*\/index)$/,
  /^#manager\/(?:trust\/ca\/[a-z-]+|store\/stored-versions)$/,
];

const sources = files.filter((file) => /\.tsx?$/.test(file) && !file.startsWith('proto/gen/'));
const moduleOf = (file: string): string => file.split('/')[0] ?? '';
const isAdapter = (file: string): boolean => file.endsWith('-io.ts');

interface Import {
  readonly file: string;
  readonly target: string;
}

function importsOf(
  file: string,
  pattern = /(?:\bfrom\s+|\bimport\s+|\bimport\()\s*'([^']+)'/g,
): Import[] {
  const code = read(file)
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/^\s*\/\/.*$/gm, '');
  return [...code.matchAll(pattern)].map(([, target = '']) => ({ file, target }));
}

const imports = sources.flatMap((file) => importsOf(file));
const aliases = (
  JSON.parse(read('package.json')) as { readonly imports: Readonly<Record<string, string>> }
).imports;
const inModules = imports.filter(({ file }) => Object.hasOwn(allowedImports, moduleOf(file)));

test('modules import only the modules they may depend on', (t) => {
  const wrong = inModules.flatMap(({ file, target }) => {
    const own = moduleOf(file);
    const other = target.startsWith('raft-ts') ? 'raft' : /^#([a-z]+)/.exec(target)?.[1];
    // Examples import the package by name, as its users do.
    if (other === undefined || file.startsWith('raft/examples/')) return [];
    if (other === own) return [`${file} imports its own module by name: ${target}`];
    return allowedImports[own]?.includes(other) ? [] : [`${file} may not import ${target}`];
  });
  t.deepEqual(wrong, []);
});

test('modules are imported through their entry points', (t) => {
  const wrong = inModules.filter(({ file, target }) => {
    if (!/^(?:#[a-z]+\/|raft-ts\/)/.test(target)) return false;
    const allowed =
      moduleOf(file) === 'daemon' ? [...entryPoints, ...adapterEntryPoints] : entryPoints;
    return !allowed.some((entryPoint) => entryPoint.test(target));
  });
  t.deepEqual(wrong, []);
});

test('relative imports stay inside their module and name an existing file', (t) => {
  const wrong = imports.filter(({ file, target }) => {
    if (!target.startsWith('.') || moduleOf(file) === 'scripts') return false;
    const path = normalize(join(dirname(file), target));
    const isInside = moduleOf(path) === moduleOf(file) || moduleOf(file) === 'test';
    return !isInside || !existsSync(join(project, path));
  });
  t.deepEqual(wrong, []);
});

/** The file that an import names; undefined for packages. */
function fileOf({ file, target }: Import): string | undefined {
  const path = target.startsWith('.')
    ? normalize(join(dirname(file), target))
    : aliases[target]?.replace(/^\.\//, '') || `${target.replace(/^#/, '')}.ts`;
  return contents.has(path) ? path : undefined;
}

const fileImports = imports.flatMap((one): [string, string][] => {
  const path = fileOf(one);
  return path === undefined ? [] : [[one.file, path]];
});

function cyclesOf(edges: readonly (readonly [string, string])[]): string[] {
  const next = Map.groupBy(edges, ([from]) => from);
  const done = new Set<string>();
  const cycles = new Set<string>();
  const visit = (from: string, path: readonly string[]): void => {
    if (path.includes(from)) cycles.add([...path.slice(path.indexOf(from)), from].join(' -> '));
    if (done.has(from) || path.includes(from)) return;
    for (const [, to] of next.get(from) ?? []) visit(to, [...path, from]);
    done.add(from);
  };
  for (const from of next.keys()) visit(from, []);
  return [...cycles];
}

test('there are no import cycles, type-only and dynamic imports included', (t) => {
  t.true(fileImports.length > 1_000, 'imports are found');
  t.deepEqual(cyclesOf(fileImports), []);
});

/**
 * The entries of a folder, files and folders alike, form layers: a file next to folders is either below one
 * (shared by it) or above it (composes it), never both.
 */
test('folders of manager/ and cli/ do not import each other in circles', (t) => {
  const betweenEntries = fileImports
    .filter(([from, to]) => /^(?:manager|cli)\//.test(from) && moduleOf(from) === moduleOf(to))
    .map(([from, to]): [string, string] => {
      const [a, b] = [from.split('/'), to.split('/')];
      const depth = a.findIndex((name, at) => name !== b[at]) + 1;
      return [a.slice(0, depth).join('/'), b.slice(0, depth).join('/')];
    });
  t.deepEqual(cyclesOf(betweenEntries), []);
});

test('only the files that compose a manager import its handlers', (t) => {
  const wrong = fileImports.filter(
    ([from, to]) => /^manager\/(?!api\/).*\//.test(from) && to.startsWith('manager/api/'),
  );
  t.deepEqual(wrong, []);
});

test('the test of another front end loads nothing of cli', (t) => {
  const loaded = new Set(['test/client/front-end.ts']);
  for (const file of loaded) for (const one of importsOf(file)) loaded.add(fileOf(one) ?? file);
  t.true(loaded.has('client/stack/follow-stack.ts'));
  t.true(loaded.has('client/checkout/build-images-io.ts'));
  t.deepEqual(
    [...loaded].filter((file) => moduleOf(file) === 'cli'),
    [],
  );
});

test('a worker loads no code of managers, and no module that takes much memory', (t) => {
  const whenLoaded = /^(?:import|export)\s+(?!type\b)(?:[^';]*?\bfrom\s+)?'([^']+)'/gm;
  const loaded = new Set(['daemon/main.ts']);
  const packages = new Set<string>();
  for (const file of loaded)
    for (const one of importsOf(file, whenLoaded)) {
      const path = fileOf(one);
      if (path === undefined) packages.add(one.target);
      else loaded.add(path);
    }
  t.true(loaded.has('agent/session/session.ts'));
  const unneeded =
    /^(?:gateway|scheduler|spec\/(?!template|stack-label)|manager\/(?!trust\/|store\/stored-versions))/;
  t.deepEqual(
    [...loaded].filter((file) => unneeded.test(file)),
    [],
  );
  // See lib/http-io.ts. The complete protobufjs parses .proto files.
  for (const name of ['node:http', 'node:https', 'protobufjs', 'etcd3', '@peculiar/x509'])
    t.false(packages.has(name), name);
});

test('only *-io.ts files use node: modules and gRPC', (t) => {
  const core = new Set([
    'lib',
    'proto',
    'raft',
    'archive',
    'scheduler',
    'manager',
    'gateway',
    'agent',
    'spec',
    'client',
    'web',
  ]);
  const wrong = inModules.filter(
    ({ file, target }) =>
      core.has(moduleOf(file)) && !isAdapter(file) && /^(?:node:|@grpc\/)/.test(target),
  );
  t.deepEqual(wrong, []);
});

const portable = sources.filter((file) => ['spec', 'client'].includes(moduleOf(file)));
const codeOf = (file: string): string => read(file).replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, '');

test('the agent and the scheduler import only their parts of spec', (t) => {
  const parts: Readonly<Record<string, RegExp>> = {
    agent: /^#spec\/(?:template|stack-label$)/,
    scheduler:
      /^#spec\/(?:placement\/(?:constraint|reserved-taints)|service\/bound-address|template\/task-templates|stack-label|limits)$/,
  };
  const wrong = inModules.filter(
    ({ file, target }) =>
      target.startsWith('#spec') && parts[moduleOf(file)]?.test(target) === false,
  );
  t.deepEqual(wrong, []);
});

test('spec and client use neither commander nor, outside *-io.ts, the globals of Node.js', (t) => {
  const wrong = portable.filter(
    (file) =>
      importsOf(file).some(({ target }) => target === 'commander') ||
      (!isAdapter(file) && /(?<![\w./-])(?:Buffer\b|process\.\w|console\.)/.test(codeOf(file))),
  );
  t.deepEqual(wrong, []);
});

test('spec and client name no flags, except in whole tsctl commands', (t) => {
  // Managers send the errors of these checks through the API, to clients of any version.
  const ofManagers = /^spec\/(?:catalogue\/|validation\/|template\/task-templates)/;
  const wrong = portable
    .filter((file) => !ofManagers.test(file) && !isAdapter(file))
    // These are the flags of image builders.
    .filter((file) => file !== 'client/checkout/build-arguments.ts')
    .flatMap((file) => {
      const code = codeOf(file).replace(/'tsctl [^']*'/g, '');
      return (code.match(/['"` ]--(?:[a-z][a-z-]*(?![\w.-])|\$\{)/g) ?? []).map(
        (flag) => `${file}: ${flag}`,
      );
    });
  t.deepEqual(wrong, []);
});

test('every index.ts begins with a comment that describes the module', (t) => {
  for (const file of sources.filter((one) => one.endsWith('/index.ts')))
    t.regex(read(file), /^\/\*\*/, `${file} does not begin with a comment`);
});

test('file names are in kebab case', (t) => {
  for (const file of sources)
    t.regex(file, /^(?:[a-z0-9_.-]+\/)*[a-z0-9][a-z0-9.-]*\.tsx?$/, `${file} is not in kebab case`);
});

const pages = files.filter((file) => file.endsWith('.md'));
const anchors = new Map(pages.map((page) => [page, anchorsOf(read(page))]));
const isBroken = (path: string, anchor: string): boolean =>
  anchor === '' ? !existsSync(join(project, path)) : anchors.get(path)?.has(anchor) !== true;

test('every documentation page has one title', (t) => {
  const wrong = pages.filter(
    (page) => withoutCodeBlocks(read(page)).match(/^# .+$/gm)?.length !== 1,
  );
  t.deepEqual(wrong, []);
});

test('links in the documentation lead to existing files and headings', (t) => {
  const wrong = pages.flatMap((page) =>
    linksOf(page, read(page))
      .filter(({ path, anchor }) => isBroken(path, anchor))
      .map(({ path, anchor }) => `${page} links to ${path}#${anchor}`),
  );
  t.deepEqual(wrong, []);
});

test('the pages and headings that messages and comments name exist', (t) => {
  const mention = /(?<![\w/-])(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g;
  const wrong = [...sources, ...files.filter((file) => file.endsWith('.proto'))].flatMap((file) =>
    [...read(file).matchAll(mention)]
      .filter(([, path = '', anchor = '']) => isBroken(path, anchor))
      .map(([named]) => `${file} names ${named}`),
  );
  t.deepEqual(wrong, []);
});

test('every page of the manual is listed by the README.md of a section', (t) => {
  const indexes = sections.map((section) => `docs/${section}/README.md`);
  const listed = indexes
    .flatMap((index) => contentsOf(index, read(index)))
    .flatMap((group) => group.pages.map(({ path }) => path));
  const known = new Set(['docs/README.md', ...indexes, ...listed]);
  const unlisted = pages.filter((page) => page.startsWith('docs/') && !known.has(page));
  t.deepEqual(unlisted, []);
});

test('source files named in the documentation exist', (t) => {
  const path =
    /`((?:lib|proto|raft|archive|scheduler|spec|client|manager|gateway|agent|cli|daemon|web|scripts|test)\/[\w./-]+\.(?:tsx?|proto|sh))`/g;
  for (const file of files.filter((one) => one.startsWith('docs/')))
    for (const [, named = ''] of read(file).matchAll(path))
      t.true(existsSync(join(project, named)), `${file} names ${named}, which does not exist`);
});

test('no file contains paths of the machine it was written on', (t) => {
  const own = /(?<![\w.-])\/(?:work|home\/[a-z]+)\//;
  const wrong = files
    .filter((file) => !/\.(?:png|svg|tar|gz)$|package-lock\.json$|^test\/tidy\.ts$/.test(file))
    .filter((file) => own.test(read(file).replaceAll('/home/app/', '')));
  t.deepEqual(wrong, []);
});

test('the numbers of decisions are unique', (t) => {
  const numbers = files
    .map((file) => /^docs\/internals\/decisions\/(\d{4})-[a-z0-9-]+\.md$/.exec(file)?.[1])
    .filter((number) => number !== undefined);
  t.deepEqual(
    numbers.filter((number, at) => numbers.indexOf(number) !== at),
    [],
  );
});
