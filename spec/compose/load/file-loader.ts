/** Loads Compose files, with everything that they include and extend. */
import { dirname, relative, resolve } from '../../paths.ts';
import { UsageError } from '#lib';
import type { MapNode, Place } from '../node.ts';
import { problemAt } from '../problem.ts';
import { withoutPaths } from './clear.ts';
import { withEnvFiles } from './environment.ts';
import type { EnvFileText, Environment, Warn } from './environment.ts';
import { withExtendedServices } from './extends.ts';
import type { ServiceFile } from './extends.ts';
import { importsOf, includesOf } from './includes.ts';
import type { Include } from './includes.ts';
import { interpolated } from './interpolate.ts';
import { absolutePath, withAbsolutePaths } from './local-paths.ts';
import { mergedProjects } from './merge.ts';
import { mapNode, withEntry } from './nodes.ts';
import type { ProjectFiles } from './project-files.ts';
import { parseDocuments } from './yaml-tree.ts';
import type { YamlDocument } from './yaml-tree.ts';

/** The context for resolving a file's paths and variables. */
export interface Scope {
  /** Absolute. */
  readonly folder: string;
  readonly env: Environment;
  /** Files that include this one, outermost first. */
  readonly includedBy: readonly string[];
}

/** Files may include others several times, so a few files could cause an unbounded amount of work. */
const documentsMax = 1_000;

export class FileLoader {
  readonly #files: ProjectFiles;
  /** Messages name files relative to this folder. */
  readonly #folder: string;
  readonly #warn: Warn;
  readonly #texts = new Map<string, Promise<string | undefined>>();
  readonly #documents = new Map<string, readonly YamlDocument[]>();
  /** Variables from included files that secrets and configs refer to. */
  readonly sharedVariables = new Map<string, string>();
  /** Paths that were relative. */
  readonly localPaths = new Map<string, string>();
  /** The values in the files of variables. */
  readonly fileValues = new Set<string>();
  #documentsLeft = documentsMax;

  constructor(files: ProjectFiles, folder: string, warn: Warn) {
    this.#files = files;
    this.#folder = folder;
    this.#warn = warn;
  }

  /** Each file is read once. `path` is absolute, or `-`. */
  read(path: string): Promise<string | undefined> {
    const known = this.#texts.get(path);
    if (known !== undefined) return known;
    const text = this.#files.read(path);
    this.#texts.set(path, text);
    return text;
  }

  nameOf(path: string): string {
    if (path === '-') return 'standard input';
    const name = relative(this.#folder, path);
    return name.startsWith('..') ? path : name;
  }

  async envFile(path: string): Promise<EnvFileText | undefined> {
    const text = await this.read(path);
    return text === undefined ? undefined : { path: this.nameOf(path), text };
  }

  async requiredEnvFile(path: string): Promise<EnvFileText> {
    const file = await this.envFile(path);
    if (file !== undefined) return file;
    throw new UsageError(`${this.nameOf(path)}: no such file`);
  }

  async exists(path: string): Promise<boolean> {
    return (await this.read(path)) !== undefined;
  }

  /** The documents of a file as written. */
  async documents(path: string, from?: Place, attribute = ''): Promise<readonly YamlDocument[]> {
    const text = await this.read(path);
    const name = this.nameOf(path);
    if (text === undefined)
      throw from === undefined
        ? new UsageError(`${name}: no such file`)
        : problemAt(from, attribute, `no such file: ${name}`);
    const parsed = this.#documents.get(path) ?? parseDocuments(name, text, this.#warn);
    this.#documents.set(path, parsed);
    return parsed;
  }

  /** Later files are merged over earlier ones. */
  async load(paths: readonly string[], scope: Scope, from?: Place): Promise<MapNode> {
    let project: MapNode | undefined;
    for (const path of paths)
      for (const document of await this.documents(path, from, 'include')) {
        if (--this.#documentsLeft < 0)
          throw new UsageError(`more than ${documentsMax} files are included: remove some`);
        if (document.root.entries.has('apiVersion') && document.root.entries.has('kind'))
          throw problemAt(
            document.root.at,
            '',
            "this is a Kubernetes manifest, not a Compose file: deploy it with 'tsctl apply -f'",
          );
        const { root, cleared } = await this.#complete(document, path, scope);
        project =
          project === undefined ? root : mergedProjects(withoutPaths(project, cleared), root);
      }
    const nowhere = { file: this.nameOf(paths[0] ?? '-'), line: 1, column: 1 };
    return project ?? mapNode(new Map(), from ?? nowhere);
  }

  /** Interpolates variables, and resolves paths against the scope's folder. */
  #resolved({ root, cleared }: YamlDocument, { folder, env }: Scope): YamlDocument {
    const base = { folder, home: env.get('HOME'), localPaths: this.localPaths };
    return { root: withAbsolutePaths(interpolated(root, env, this.#warn), base), cleared };
  }

  async #complete(document: YamlDocument, path: string, scope: Scope): Promise<YamlDocument> {
    const { root, cleared } = this.#resolved(document, scope);
    // Every legacy file has a `version`, and nothing depends on it: not worth a warning.
    let whole = withEntry(withEntry(root, 'include', null), 'version', null);
    for (const include of includesOf(root)) {
      const included = await this.#included(include, path, scope);
      whole = mergedProjects(withoutPaths(included, cleared), whole);
    }
    const file = this.#serviceFile({ root: whole, cleared }, path, scope);
    return { root: await withExtendedServices(file), cleared };
  }

  async #included(include: Include, path: string, scope: Scope): Promise<MapNode> {
    const { at } = include;
    const local = (given: string): string => localPath(given, scope, at, 'include');
    const paths = include.paths.map(local);
    const includedBy = [...scope.includedBy, path];
    const again = paths.find((one) => includedBy.includes(one));
    if (again !== undefined)
      throw problemAt(
        at,
        'include',
        `include cycle detected: ${[...includedBy, again].map((one) => this.nameOf(one)).join(', ')}`,
      );
    const folder = include.folder === undefined ? dirname(paths[0] ?? path) : local(include.folder);
    const envFiles =
      include.envFiles.length > 0
        ? await Promise.all(include.envFiles.map((one) => this.#includedEnvFile(local(one), at)))
        : [await this.envFile(resolve(folder, '.env'))].filter((file) => file !== undefined);
    const env = withEnvFiles(scope.env, envFiles, this.#warn, this.fileValues);
    const root = await this.load(paths, { folder, env, includedBy }, at);
    return importsOf(root, { folder, env }, (name, value, place) => {
      const other = scope.env.get(name) ?? this.sharedVariables.get(name) ?? value;
      if (other !== value)
        throw problemAt(
          place,
          '',
          `variable ${name} has a different value in another included file`,
        );
      this.sharedVariables.set(name, value);
    });
  }

  async #includedEnvFile(path: string, at: Place): Promise<EnvFileText> {
    const file = await this.envFile(path);
    if (file !== undefined) return file;
    throw problemAt(at, 'include', `no such file: ${this.nameOf(path)}`);
  }

  #serviceFile(
    { root, cleared }: YamlDocument,
    path: string,
    scope: Scope,
    known = new Map<string, Promise<ServiceFile>>(),
  ): ServiceFile {
    return {
      path: this.nameOf(path),
      root,
      cleared,
      other: (given, at, attribute) => {
        const other = localPath(given, scope, at, attribute);
        const file = known.get(other) ?? this.#extendedFile(other, [at, attribute], scope, known);
        known.set(other, file);
        return file;
      },
    };
  }

  /** Only the services of an extended file are used, so its `include` is ignored. */
  async #extendedFile(
    path: string,
    from: readonly [at: Place, attribute: string],
    { env, includedBy }: Scope,
    known: Map<string, Promise<ServiceFile>>,
  ): Promise<ServiceFile> {
    const scope = { folder: dirname(path), env, includedBy };
    const documents = await this.documents(path, ...from);
    if (documents.length === 0) throw problemAt(...from, `${this.nameOf(path)} is empty`);
    const whole = documents
      .map((document) => this.#resolved(document, scope))
      .reduce((earlier, { root, cleared }) => ({
        root: mergedProjects(withoutPaths(earlier.root, cleared), root),
        cleared: [...earlier.cleared, ...cleared],
      }));
    return this.#serviceFile(whole, path, scope, known);
  }
}

const remote = /^(?:[a-z][a-z+]+:\/\/|git@|github\.com\/)/;

/** The absolute path of a file that another file names. */
function localPath(given: string, { folder, env }: Scope, at: Place, attribute: string): string {
  if (remote.test(given))
    throw problemAt(at, attribute, `remote file '${given}' is not supported: download it first`);
  return absolutePath(given, { folder, home: env.get('HOME') });
}
