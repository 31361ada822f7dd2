/** Makes a file's paths absolute. Paths in an included or extended file are relative to that file's folder. */
import { normalize, pathsOf } from '../../paths.ts';
import type { Paths } from '../../paths.ts';
import type { ComposeNode, ScalarNode } from '../node.ts';
import { parsedAt } from '../problem.ts';
import { parseVolume } from '../../scalars/volumes.ts';
import { changed, rulesOf } from './attribute-rules.ts';
import type { Change } from './attribute-rules.ts';
import { listNode, mapNode, textNode, textOf } from './nodes.ts';

export interface PathBase {
  /** Absolute. */
  readonly folder: string;
  /** What `~` stands for. */
  readonly home: string | undefined;
  /** Collects the paths that depend on `folder` or `home`; see `LoadedProject`. */
  readonly localPaths?: Map<string, string>;
}

type ChangeText = (text: string) => string;

export function absolutePath(
  path: string,
  { folder, home, localPaths }: PathBase,
  paths: Paths = pathsOf(folder),
): string {
  // Such a path may be one of a node, or of a machine with another system.
  if (/^(?:\/|\\|[a-zA-Z]:[\\/])/.test(path)) return path.startsWith('/') ? normalize(path) : path;
  const slashed = path.replaceAll(paths.sep, '/');
  const isUnderHome = /^~(?=\/|$)/.test(slashed) && home !== undefined;
  const belowHome = `.${slashed.slice(1)}`;
  const found = isUnderHome
    ? paths.resolve(paths.resolve(folder, home), belowHome)
    : paths.resolve(folder, path);
  if (isUnderHome) localPaths?.set(found, `~${normalize(`/${belowHome}`)}`);
  else if (localPaths?.has(found) === false) localPaths.set(found, '');
  return found;
}

/**
 * A local path without the parts that differ between checkouts, with slashes on every system: volumes are named after it.
 * `folder`: the project's.
 */
export function projectPath(
  path: string,
  folder: string,
  localPaths: ReadonlyMap<string, string>,
  paths: Paths = pathsOf(folder),
): string {
  const written = localPaths.get(path);
  const parent = paths.dirname(path);
  if (written === undefined && parent !== path)
    return `${projectPath(parent, folder, localPaths, paths).replace(/\/$/, '')}/${paths.basename(path)}`;
  const within = paths.relative(folder, path).replaceAll(paths.sep, '/');
  return written || (/^\.\.(?:\/|$)/.test(within) ? within : `./${within}`);
}

/** URLs, images and other services, which builders fetch themselves. */
const remoteContext = /:\/\/|^(?:service:|github\.com\/|git@)/;

export function withAbsolutePaths<T extends ComposeNode>(root: T, base: PathBase): T {
  const toAbsolute: ChangeText = (given) => absolutePath(given, base);
  const toContext: ChangeText = (given) => (remoteContext.test(given) ? given : toAbsolute(given));
  const path = text(toAbsolute);
  const build = rulesOf({
    context: text(toContext),
    additional_contexts: valuesOf(toContext),
    ssh: valuesOf(toAbsolute),
  });
  const rules: Readonly<Record<string, Change>> = {
    'configs.*.file': path,
    'secrets.*.file': path,
    'services.*.build': either(text(toContext), (node, at) => changed(node, build, at)),
    'services.*.develop.watch.[].path': path,
    'services.*.env_file': each(either(path, (node, at) => changed(node, rulesOf({ path }), at))),
    'services.*.label_file': each(path),
    'services.*.volumes.[]': either(shortVolume(toAbsolute), longVolume(path)),
    'volumes.*.driver_opts': driverOptions(path),
  };
  return changed(root, rulesOf(rules));
}

const text =
  (change: ChangeText): Change =>
  (node) => {
    const given = textOf(node);
    return given ? textNode(change(given), node.at) : node;
  };

const either =
  (short: Change, long: Change): Change =>
  (node, attribute) =>
    (node.kind === 'scalar' ? short : long)(node, attribute);

/** A single value, or a list. */
const each =
  (change: Change): Change =>
  (node, attribute) => {
    if (node.kind !== 'list') return change(node, attribute);
    const items = node.items.map((item, at) => change(item, `${attribute}[${at}]`));
    return listNode(items, node.at);
  };

/** The values of a map, or of `NAME=VALUE`. */
const valuesOf = (change: ChangeText): Change =>
  each((node, attribute) => {
    if (node.kind !== 'map')
      return text((pair) => pair.replace(/(?<==)[^]+/, change))(node, attribute);
    const entries = [...node.entries].map(
      ([name, value]) => [name, text(change)(value, attribute)] as const,
    );
    return mapNode(new Map(entries), node.at);
  });

const longVolume =
  (path: Change): Change =>
  (node, attribute) =>
    node.kind === 'map' && textOf(node.entries.get('type')) === 'bind'
      ? changed(node, rulesOf({ source: path }), attribute)
      : node;

const shortVolume =
  (toAbsolute: ChangeText): Change =>
  (node, attribute) => {
    const given = textOf(node);
    if (!given) return node;
    const form = parsedAt(node.at, attribute, () => parseVolume(given));
    if (form.type !== 'bind' || form.source === undefined) return node;
    const source = toAbsolute(form.source);
    if (!source.slice(2).includes(':'))
      return textNode(`${source}${given.slice(form.source.length)}`, node.at);
    // A colon in the folder name would be read as a separator in the short syntax.
    const { target, readOnly, propagation, selinux } = form;
    const bind = { propagation, selinux };
    const access = readOnly || (form.isWritable ? false : undefined);
    return attributes({ type: 'bind', source, target, read_only: access, bind }, node.at);
  };

type Value = string | boolean | undefined | { readonly [name: string]: Value };

function attributes(values: Readonly<Record<string, Value>>, at: ScalarNode['at']): ComposeNode {
  const entries = Object.entries(values).flatMap(([name, value]) => {
    if (value === undefined) return [];
    if (typeof value === 'object') return [[name, attributes(value, at)] as const];
    return [[name, { kind: 'scalar', value, text: `${value}`, at } as const] as const];
  });
  return mapNode(new Map<string, ComposeNode>(entries), at);
}

/** A volume can be backed by a host folder. */
const driverOptions =
  (path: Change): Change =>
  (node, attribute) => {
    const options = node.kind === 'map' ? textOf(node.entries.get('o')) : undefined;
    return options?.split(',').includes('bind') === true
      ? changed(node, rulesOf({ device: path }), attribute)
      : node;
  };
