/** Converts the Compose files of a checkout to a stack, with the files that they refer to and the images that they build. */
import type { StackSpec } from '#proto';
import type { FrontEnd } from '../front-end.ts';
import { readProject } from '#spec/compose/index';
import type {
  ComposeProject,
  ComposeService,
  ProjectFiles,
  ReadProject,
} from '#spec/compose/index';
import type { LoadRequest } from '#spec/compose/load/load-project';
import { projectFiles } from './project-files-io.ts';
import type { SupportReport } from '#spec/compose/check-support';
import { locatedInProject } from '#spec/compose/check-stack';
import type { Sources } from '#spec/compose/convert/context';
import { boundPaths, convertProject } from '#spec/compose/convert/stack-spec';
import type { ConvertedStack } from '#spec/compose/convert/stack-spec';
import { readDeployedStack } from '../stack/deployed-stack.ts';
import { runningKey } from '#spec/compose/convert/guests';
import { readDeployedProxies } from '../stack/deployed-proxies.ts';
import { hasRouters } from '#spec/compose/traefik/labels';
import { withUsedObjects } from '#spec/compose/used-objects';
import { readLocalFile } from './local-files-io.ts';
import type { LocalFile } from '#spec/compose/local-file';
import { fullName } from '#spec/compose/only-services';
import { buildImages, imageOfService } from './build-images-io.ts';
import { readDeployedSockets } from '../stack/deployed-sockets.ts';
import { mountsDockerSocket } from '#spec/compose/convert/docker-socket';
import { credentialsIn, unlessPublic, valuesIn } from '#spec/plan/private-values';

type ClusterFacts = Pick<Sources, 'deployed' | 'proxies' | 'sockets'>;

export interface ReadStack {
  readonly project: ComposeProject;
  readonly spec: StackSpec;
  /** Names of attributes that have no effect in a cluster. */
  readonly idle: readonly string[];
  /** The values in env files, and `credentials`. */
  readonly fileValues: ReadonlySet<string>;
  /** The credentials among the variables, also those of the shell. */
  readonly credentials: readonly string[];
  /** Gives a manager's error about a field of `spec` its place in the files. */
  readonly located: (error: unknown) => unknown;
}

/** Converts the files for the cluster. Without `builds`, images are only named, not built. */
export async function readStack(
  front: FrontEnd,
  request: LoadRequest,
  builds?: BuildOptions,
): Promise<ReadStack> {
  const read = await readFiles(request, projectFiles(front.signal));
  // Errors in the files are reported even if the cluster cannot be reached.
  await convertedStack(front, { ...read, project: withImageNames(read.project) }, {});
  const hasBinds = boundPaths(read.project, read.isLocal).length > 0;
  const connection = await front.connect();
  const cluster = {
    deployed: await readDeployedStack(connection, read.project.name, hasBinds),
    sockets: mountsDockerSocket(read.project)
      ? await readDeployedSockets(connection, read.project.name)
      : undefined,
    proxies: hasRouters(read.project)
      ? await readDeployedProxies(connection, read.project.name)
      : undefined,
  };
  const result = await convertFiles(front, read, cluster);
  if (builds === undefined) return result;
  // Builds are slow, so they run only after the project has been validated.
  const project = await withBuiltImages(front, read.project, builds);
  if (project === read.project) return result;
  return { ...result, spec: (await convertedStack(front, { ...read, project }, cluster)).spec };
}

/** The project as the files describe it, whether or not a cluster can run it. */
export async function readFiles(request: LoadRequest, files: ProjectFiles): Promise<ReadProject> {
  const read = await readProject(request, files);
  return { ...read, project: withUsedObjects(read.project) };
}

/** Images are only named, not built. Prints warnings; throws for features that a cluster does not support. */
export async function convertFiles(
  front: FrontEnd,
  read: ReadProject,
  cluster: ClusterFacts = {},
): Promise<ReadStack> {
  const named = { ...read, project: withImageNames(read.project) };
  const { spec, warnings, idle } = await convertedStack(front, named, cluster);
  for (const message of [...read.warnings, ...warnings.map(read.withLocation)]) front.warn(message);
  const credentials = valuesIn(spec, credentialsIn(read.env));
  const fileValues = new Set([...read.fileValues, ...credentials]);
  const names = spec.services.map(({ name }) => name);
  return {
    project: read.project,
    spec,
    idle,
    fileValues,
    credentials: unlessPublic(credentials, names),
    located: (error) => locatedInProject(read, spec, error),
  };
}

function convertedStack(
  front: FrontEnd,
  read: ReadProject,
  cluster: ClusterFacts,
): Promise<ConvertedStack & SupportReport> {
  const readFile = (path: string): Promise<LocalFile> => readLocalFile(path, front.signal);
  return convertProject(read, { readFile, ...cluster, warn: front.warn });
}

function withImages(
  project: ComposeProject,
  imageOf: (key: string, service: ComposeService) => string | undefined,
): ComposeProject {
  const services = Object.entries(project.services).map(([key, service]) => {
    const image = imageOf(key, service);
    return [key, image === undefined ? service : { ...service, image }] as const;
  });
  return { ...project, services: Object.fromEntries(services) };
}

/** Gives each service with `build` the image name that it would be built under. */
const withImageNames = (project: ComposeProject): ComposeProject =>
  withImages(project, (key, { build }) =>
    build === undefined ? undefined : imageOfService(project, key),
  );

interface BuildOptions {
  /** Also build images that have a name, and so may be in a registry. */
  readonly isAll: boolean;
  /** The names of services, with or without the stack's: the images of other services are only named. */
  readonly only?: readonly string[] | undefined;
}

/** Whether the container of `key` belongs to a service in `only`. */
function isSelected(project: ComposeProject, key: string, only: readonly string[]): boolean {
  const nameOf = (one: string): string => `${project.name}_${one.replaceAll('.', '-')}`;
  const known = Object.keys(project.services).map(nameOf);
  return only.some(
    (given) => fullName(project.name, given, known) === nameOf(runningKey(project, key)),
  );
}

/** Images of services with `build`: built on this machine, and pushed into the cluster. */
async function withBuiltImages(
  front: FrontEnd,
  project: ComposeProject,
  { isAll, only }: BuildOptions,
): Promise<ComposeProject> {
  const described = Object.entries(project.services).filter(
    ([key, { build }]) =>
      build !== undefined && (only === undefined || isSelected(project, key, only)),
  );
  const built = described.filter(([, { image }]) => isAll || image === undefined);
  for (const [key, { image = '' }] of described)
    if (!built.some(([other]) => other === key))
      front.warn(
        `service ${key}: using image ${image} from the registry; use ${front.nameOf('build')} to build it locally`,
      );
  if (built.length === 0) return project;
  const keys = built.map(([key]) => key);
  const pushed = await buildImages(front, project, keys);
  return withImages(withImageNames(project), (key) => {
    const found = pushed.get(key);
    // Pinning the digest makes every image change update the service.
    return found && `${found.name}@${found.digest}`;
  });
}
