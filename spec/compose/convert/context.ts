/** State shared by all steps of converting a Compose project. */
import type { ServiceSpec, StackConfig, StackSecret, VolumeSpec } from '#proto';
import { UsageError } from '#lib';
import type { ComposeProject, ComposeService } from '../model.ts';
import type { LocalFile } from '../local-file.ts';
import { stackLabel } from '../../stack-label.ts';

export interface DeployedVolume {
  readonly name: string;
  /** The local path that it is labelled with. */
  readonly path: string | undefined;
  readonly isFile: boolean;
  readonly isPerNode: boolean;
  /** Whether it may have data. */
  readonly isUsed: boolean;
}

/** What earlier deployments of the stack have left in the cluster. */
export interface DeployedStack {
  readonly services: readonly ServiceSpec[];
  /** Also those that `stack rm` has kept. */
  readonly volumes: readonly DeployedVolume[];
  /** As last deployed: the services without a restart policy that do not keep exiting with 0. */
  readonly restarted: readonly ServiceSpec[];
}

/** What in the cluster decides whether a stack's Traefik labels become routes. */
export interface DeployedProxies {
  readonly supportsRoutes: boolean;
  /** A service of another stack that runs Traefik, or publishes port 80 or 443. */
  readonly ownProxy: string | undefined;
  /** What the last deployment did with the stack's labels; undefined if it had none. */
  readonly earlierLabels: 'converted' | 'left' | undefined;
}

/** What in the cluster decides which socket a mount of /var/run/docker.sock becomes. */
export interface DeployedSockets {
  readonly isSupported: boolean;
  /** Of whoever deploys. */
  readonly isAdmin: boolean;
  /** The stack's, as they are now. */
  readonly services: readonly ServiceSpec[];
}

/** The volume of a local path. */
export interface BindVolume {
  readonly name: string;
  readonly written: string;
  readonly isFile: boolean;
  readonly isPerNode: boolean;
  /** Whether a service mounts it read-only. */
  readonly hasReader: boolean;
}

/** What a project refers to on the user's machine. */
export interface Sources {
  /** By absolute path; see `neededPaths`. */
  readonly files: ReadonlyMap<string, LocalFile>;
  /** The project's variables, for secrets and configs with `environment`. */
  readonly env: ReadonlyMap<string, string>;
  /** Whether a bind source was written as a relative path, and so refers to the user's machine. */
  readonly isLocal: (path: string) => boolean;
  /** A local path as it is in every checkout, e.g. `./data`. Unset for charts, whose absolute paths never change. */
  readonly projectPath?: (path: string) => string;
  /** Unset without a cluster. */
  readonly deployed?: DeployedStack | undefined;
  /** Unset without a cluster; needed only for projects with Traefik's routers. */
  readonly proxies?: DeployedProxies | undefined;
  /** Unset without a cluster; needed only for projects that mount Docker's socket. */
  readonly sockets?: DeployedSockets | undefined;
}

export interface Context extends Sources {
  readonly project: ComposeProject;
  /** Objects that services need besides those that the project declares, by name. */
  readonly configs: Map<string, StackConfig>;
  readonly secrets: Map<string, StackSecret>;
  readonly volumes: Map<string, VolumeSpec>;
  /** The local path of each of these configs. */
  readonly configPaths: Map<string, string>;
  /** By the path as written. */
  readonly binds: ReadonlyMap<string, BindVolume>;
  readonly warnings: Set<string>;
}

/** The service being converted. */
export interface ServiceContext extends Context {
  readonly key: string;
  readonly service: ComposeService;
}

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
