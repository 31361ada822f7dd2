/** Reads Compose files into the normal form of their project. */
import type { UsageError } from '#lib';
import { errorWithLocation, withLocation } from './attribute-location.ts';
import { loadProject } from './load/load-project.ts';
import type { LoadRequest, ProjectFiles } from './load/load-project.ts';
import { projectPath } from './load/local-paths.ts';
import type { ComposeProject } from './model.ts';
import type { Place } from './node.ts';
import { normalise } from './normal/normalise.ts';
import { placeText } from './problem.ts';
import {
  credentialsIn,
  errorWithoutCredentials,
  unlessPublic,
  withoutCredentials,
} from '../plan/private-values.ts';

export type { ProjectFiles } from './load/load-project.ts';
export type * from './model.ts';
export { projectText } from './print.ts';

export interface ReadProject {
  readonly project: ComposeProject;
  /** Absolute. Relative paths in the files are resolved against it. */
  readonly folder: string;
  /** Variables from the caller's environment and `.env`, from which secrets and configs may take their content. */
  readonly env: ReadonlyMap<string, string>;
  /** Whether an absolute path was written as a relative one, and so refers to the user's machine. */
  readonly isLocal: (path: string) => boolean;
  /** Such a path, or one inside it, as it is in every checkout: `./data`, `../media`, `~/.app`. */
  readonly projectPath: (path: string) => string;
  /** The values in `.env` and in the services' `env_file`, which may be passwords. */
  readonly fileValues: ReadonlySet<string>;
  /** Formatted as `FILE:LINE:COLUMN: ATTRIBUTE: CAUSE`. */
  readonly warnings: readonly string[];
  /** The variables that are used without a value or default. Each has a warning. */
  readonly unsetVariables: readonly string[];
  /** Adds `FILE:LINE:COLUMN` to a message about the project that starts with an attribute. */
  readonly withLocation: (message: string) => string;
  /** The same for an error. */
  readonly errorWithLocation: (error: UsageError) => UsageError;
}

export async function readProject(request: LoadRequest, files: ProjectFiles): Promise<ReadProject> {
  const loaded = await loadProject(request, files);
  const warnings = new Set(
    loaded.warnings.map(({ message, at }) =>
      at === undefined ? message : `${placeText(at)}: ${message}`,
    ),
  );
  const unsetVariables = loaded.warnings.flatMap(({ at }) => at?.unset ?? []);
  const warn = (message: string, at: Place): void => {
    warnings.add(`${placeText(at)}: ${message}`);
    unsetVariables.push(...(at.unset ?? []));
  };
  const all = credentialsIn(loaded.env);
  const fileValues = new Set(loaded.fileValues);
  const project = await normalise(loaded, { files, warn, fileValues }).catch((error: unknown) => {
    throw errorWithoutCredentials(error, all);
  });
  const credentials = unlessPublic(all, [project.name, ...Object.keys(project.services)]);
  const { folder, env, localPaths, root } = loaded;
  return {
    project,
    folder,
    env,
    isLocal: (path) => localPaths.has(path),
    projectPath: (path) => projectPath(path, folder, localPaths),
    fileValues,
    warnings: [...warnings].map((text) => withoutCredentials(text, credentials)),
    unsetVariables,
    withLocation: (message) => withoutCredentials(withLocation(root, message), credentials),
    errorWithLocation: (error) =>
      errorWithoutCredentials(errorWithLocation(root, error), credentials),
  };
}
