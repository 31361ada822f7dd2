/** State shared by all steps of converting a Compose project. */
import type { StackConfig, VolumeSpec } from '#proto';
import { UsageError } from '../../cli.ts';
import type { ComposeProject, ComposeService } from '../../compose/model.ts';
import type { LocalFile } from '../local-file.ts';

/** What a project refers to on the user's machine. */
export interface Sources {
  /** By absolute path; see `neededPaths`. */
  readonly files: ReadonlyMap<string, LocalFile>;
  /** The project's variables, for secrets and configs with `environment`. */
  readonly env: ReadonlyMap<string, string>;
  /** Whether a bind source was written as a relative path, and so refers to the user's machine. */
  readonly isLocal: (path: string) => boolean;
}

export interface Context extends Sources {
  readonly project: ComposeProject;
  /** Objects that services need besides those that the project declares, by name. */
  readonly configs: Map<string, StackConfig>;
  readonly volumes: Map<string, VolumeSpec>;
  readonly warnings: Set<string>;
}

/** The service being converted. */
export interface ServiceContext extends Context {
  readonly key: string;
  readonly service: ComposeService;
}

export const stackLabel = 'com.docker.stack.namespace';

export const objectName = ({ project }: Context, key: string): string => `${project.name}_${key}`;

/** Service names cannot contain dots. On its networks a service is still reachable by its key, which can. */
export const serviceName = (context: Context, key: string): string =>
  objectName(context, key.replaceAll('.', '-'));

type Pairs = Readonly<Record<string, string>>;

/** Sorted as the managers store them, to avoid spurious differences. */
export const sorted = (pairs: Pairs): Pairs =>
  Object.fromEntries(Object.entries(pairs).sort(([a], [b]) => (a < b ? -1 : 1)));

export const stackLabels = ({ project }: Context, labels: Pairs = {}): Pairs =>
  sorted({ ...labels, [stackLabel]: project.name });

/** "services.web.ports: cause". */
export const refused = ({ key }: { readonly key: string }, what: string): UsageError =>
  new UsageError(`services.${key}.${what}`);
