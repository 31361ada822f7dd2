/** Converts what the user has typed and chosen to a stack, as `tsctl stack deploy` does with files on a disk. */
import type { Connection } from '#client/connection';
import { readDeployedProxies } from '#client/stack/deployed-proxies';
import { readDeployedStack } from '#client/stack/deployed-stack';
import { UsageError } from '#lib';
import type { StackSpec } from '#proto';
import { checkStack } from '#spec/compose/check-stack';
import { boundPaths, convertProject, neededPaths } from '#spec/compose/convert/stack-spec';
import { readProject } from '#spec/compose/index';
import type { ReadProject } from '#spec/compose/index';
import type { LocalFile } from '#spec/compose/local-file';
import { hasRouters } from '#spec/compose/traefik/labels';
import { withUsedObjects } from '#spec/compose/used-objects';
import { relative } from '#spec/paths';
import { withDeployedPermissions } from './permissions.ts';
import type { Guess } from './permissions.ts';
import { readDeployedSockets } from '#client/stack/deployed-sockets';
import { mountsDockerSocket } from '#spec/compose/convert/docker-socket';

export interface Draft {
  /** Of the stack; empty = as the file says. */
  readonly name: string;
  readonly text: string;
  /** As in a `.env` file. */
  readonly variables: string;
  /** What the user has supplied for the paths in the file, by `Need.path`. */
  readonly files: ReadonlyMap<string, LocalFile>;
  readonly isPruning: boolean;
}

export interface Finding {
  readonly isError: boolean;
  /** In the Compose file; 0 = it is about no line of it. */
  readonly line: number;
  readonly text: string;
}

/** A path on the user's machine that the file refers to. */
export interface Need {
  readonly path: string;
  /** A service mounts it, so it may be a folder, or not exist yet. */
  readonly isMounted: boolean;
}

export interface Conversion {
  /** Undefined if there is an error. Its name is empty if neither the user nor the file has given one. */
  readonly spec: StackSpec | undefined;
  /** Errors first. */
  readonly findings: readonly Finding[];
  /** Variables without a value. */
  readonly unset: readonly string[];
  readonly needs: readonly Need[];
  /** Values that a plan must not show. */
  readonly hidden: ReadonlySet<string>;
  readonly guesses: readonly Guess[];
}

const unnamed = 'unnamed-stack';
/** The loader works with absolute paths. This one is deep enough for those that start with `..`. */
const folder = `/in-browser/a/b/c/${unnamed}`;
const fileName = 'compose.yaml';

function findingOf(message: string, isError: boolean): Finding {
  const text = message
    .replaceAll(/\/in-browser\/[^\s:']*/g, shownPath)
    .replaceAll(`${unnamed}_`, '')
    .replace(/: no such file\b/, ': a browser cannot read it, so choose it under Files');
  const [place = '', line = '0'] = /^compose\.yaml:(\d+)(?::\d+)?: /.exec(text) ?? [];
  return { isError, line: Number(line), text: text.slice(place.length) };
}

/** What is missing on a disk is mounted as an empty folder. Here it may only have been forgotten. */
function requireMounted({ project, isLocal, withLocation }: ReadProject, draft: Draft): void {
  const lines = Object.entries(project.services).flatMap(([key, service]) =>
    boundPaths({ services: { service } }, isLocal)
      .filter((path) => !draft.files.has(shownPath(path)))
      .map((path) => withLocation(`services.${key}.volumes: ${shownPath(path)}: no such file`)),
  );
  if (lines.length > 0) throw new UsageError(lines.join('\n'));
}

const shownPath = (path: string): string =>
  path.startsWith('/in-browser/') ? relative(folder, path) || '.' : path;

function buildNotes({ project, withLocation }: ReadProject): string[] {
  return Object.entries(project.services).flatMap(([key, { build, image }]) =>
    build === undefined
      ? []
      : withLocation(
          `services.${key}.build: a browser cannot build images${image === undefined ? ": use 'tsctl stack deploy'" : `, so ${image} comes from its registry`}`,
        ),
  );
}

/** With a connection, it also considers what earlier deployments have left, as a plan must. */
export async function convertDraft(draft: Draft, connection?: Connection): Promise<Conversion> {
  const needs = new Map<string, Need>();
  const warnings: string[] = [];
  const unset: string[] = [];
  const result = (
    spec: StackSpec | undefined,
    errors: string[],
    hidden: Iterable<string> = [],
    guesses: readonly Guess[] = [],
  ) => ({
    spec,
    findings: [
      ...errors.map((one) => findingOf(one, true)),
      ...[...new Set(warnings)].map((one) => findingOf(one, false)),
    ],
    unset,
    needs: [...needs.values()],
    hidden: new Set(hidden),
    guesses,
  });
  const supplied = (absolute: string, isMounted = false): LocalFile => {
    const path = shownPath(absolute);
    if (!needs.has(path)) needs.set(path, { path, isMounted });
    return draft.files.get(path) ?? { kind: 'missing' };
  };
  const textAt = (path: string): string | undefined => {
    if (path === `${folder}/${fileName}`) return draft.text;
    if (path === `${folder}/.env`) return draft.variables;
    const file = supplied(path);
    return file.kind === 'file' ? new TextDecoder().decode(file.data) : undefined;
  };
  /** Also lists the files that it needs. `standIn`: the text of those that are missing. */
  const load = async (standIn?: string): Promise<ReadProject> => {
    const whole = await readProject(
      { files: [fileName], folder, env: {}, envFiles: [], profiles: [], name: draft.name },
      { read: (path) => Promise.resolve(textAt(path) ?? standIn) },
    );
    const project = withUsedObjects(whole.project);
    for (const path of boundPaths(project, whole.isLocal)) supplied(path, true);
    for (const path of neededPaths(project, whole.isLocal)) supplied(path);
    return { ...whole, project };
  };
  try {
    const read = await load().catch(async (error: unknown) => {
      // A missing `env_file` must not keep the other files off the list.
      if (needs.size > 0) await load('').catch(() => undefined);
      throw error;
    });
    const { project } = read;
    warnings.push(...read.warnings, ...buildNotes(read));
    unset.push(...read.unsetVariables);
    requireMounted(read, draft);
    const hasBinds = boundPaths(project, read.isLocal).length > 0;
    const deployed = connection && (await readDeployedStack(connection, project.name, hasBinds));
    const converted = await convertProject(read, {
      readFile: (path) => Promise.resolve(supplied(path)),
      warn: (text) => warnings.push(text),
      deployed,
      sockets:
        connection && mountsDockerSocket(project)
          ? await readDeployedSockets(connection, project.name)
          : undefined,
      proxies:
        connection && hasRouters(project)
          ? await readDeployedProxies(connection, project.name)
          : undefined,
    });
    warnings.push(...converted.warnings.map(read.withLocation));
    try {
      checkStack(project, converted.spec);
    } catch (error) {
      throw error instanceof UsageError ? read.errorWithLocation(error) : error;
    }
    const name = project.name === unnamed ? '' : project.name;
    const declared = Object.entries(project.configs ?? {}).map(([key, one]) => one.name ?? key);
    const kept = withDeployedPermissions(
      converted.spec,
      deployed?.services ?? [],
      new Set(declared),
    );
    return result({ ...kept.spec, name }, [], read.fileValues, kept.guesses);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return result(undefined, error.message.split(/\n(?=\S+:\d+:)/));
  }
}
