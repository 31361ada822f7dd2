/** Reads the Compose files selected by the flags, and converts them to a stack. */
import type { Command } from 'commander';
import type { StackSpec } from '#proto';
import type { Cli } from '../cli.ts';
import { readProject } from '#spec/compose/index';
import type {
  ComposeProject,
  ComposeService,
  ProjectFiles,
  ReadProject,
} from '#spec/compose/index';
import { projectFiles } from './project-files-io.ts';
import { collect, flagOf } from '../flags/shared-flags.ts';
import type { SupportReport } from '#spec/compose/check-support';
import { locatedInProject } from '#spec/compose/check-stack';
import type { Sources } from '#spec/compose/convert/context';
import { boundPaths, convertProject } from '#spec/compose/convert/stack-spec';
import type { ConvertedStack } from '#spec/compose/convert/stack-spec';
import { readDeployedStack } from '#client/stack/deployed-stack';
import { runningKey } from '#spec/compose/convert/guests';
import { readDeployedProxies } from '#client/stack/deployed-proxies';
import { hasRouters } from '#spec/compose/traefik/labels';
import { withUsedObjects } from '#spec/compose/used-objects';
import { readLocalFile, workingFolder } from './local-files-io.ts';
import { warner } from '../cli.ts';
import type { LocalFile } from '#spec/compose/local-file';
import { fullName } from '#spec/compose/only-services';
import { buildImages, imageOfService } from '../image/build/build-images.ts';
import { readDeployedSockets } from '#client/stack/deployed-sockets';
import { mountsDockerSocket } from '#spec/compose/convert/docker-socket';
import { credentialsIn, unlessPublic, valuesIn } from '#spec/plan/private-values';

export interface ProjectFlags {
  readonly composeFile?: readonly string[];
  readonly envFile?: readonly string[];
  readonly profile?: readonly string[];
  readonly projectDirectory?: string;
}

export function addProjectFlags(command: Command): void {
  command
    .option(
      '-c, --compose-file <file>',
      "Compose file, or '-' for standard input; later files override earlier ones (repeatable; default: compose.yaml)",
      collect,
    )
    .option(
      '--env-file <file>',
      'read variables from this file instead of .env (repeatable)',
      collect,
    )
    .option('--profile <name>', 'enable the services in a profile (repeatable)', collect)
    .option(
      '--project-directory <dir>',
      "base directory for relative paths (default: the first file's directory)",
    );
}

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

/** Converts the files for the cluster. `name` defaults to the project name. Without `builds`, images are only named, not built. */
export async function readStack(
  cli: Cli,
  name: string | undefined,
  flags: ProjectFlags,
  builds?: BuildOptions,
): Promise<ReadStack> {
  const read = await readFiles(cli, name, flags);
  // Errors in the files are reported even if the cluster cannot be reached.
  await convertedStack(cli, { ...read, project: withImageNames(read.project) }, {});
  const hasBinds = boundPaths(read.project, read.isLocal).length > 0;
  const connection = await cli.connect();
  const cluster = {
    deployed: await readDeployedStack(connection, read.project.name, hasBinds),
    sockets: mountsDockerSocket(read.project)
      ? await readDeployedSockets(connection, read.project.name)
      : undefined,
    proxies: hasRouters(read.project)
      ? await readDeployedProxies(connection, read.project.name)
      : undefined,
  };
  const result = await convertFiles(cli, read, cluster);
  if (builds === undefined) return result;
  // Builds are slow, so they run only after the project has been validated.
  const project = await withBuiltImages(cli, read.project, builds);
  if (project === read.project) return result;
  return { ...result, spec: (await convertedStack(cli, { ...read, project }, cluster)).spec };
}

/** The project as the files describe it, whether or not a cluster can run it. */
export async function readFiles(
  cli: Cli,
  name: string | undefined,
  flags: ProjectFlags,
  files: ProjectFiles = projectFiles(cli.signal),
): Promise<ReadProject> {
  const request = {
    files: flags.composeFile ?? [],
    folder: workingFolder(),
    env: cli.env,
    envFiles: flags.envFile ?? [],
    nameOf: flagOf,
    profiles: flags.profile ?? [],
    ...(flags.projectDirectory === undefined ? {} : { projectFolder: flags.projectDirectory }),
    ...(name === undefined ? {} : { name }),
  };
  const read = await readProject(request, files);
  return { ...read, project: withUsedObjects(read.project) };
}

/** Images are only named, not built. Prints warnings; throws for features that a cluster does not support. */
export async function convertFiles(
  cli: Cli,
  read: ReadProject,
  cluster: ClusterFacts = {},
): Promise<ReadStack> {
  const named = { ...read, project: withImageNames(read.project) };
  const { spec, warnings, idle } = await convertedStack(cli, named, cluster);
  for (const message of [...read.warnings, ...warnings.map(read.withLocation)])
    cli.terminal.err(`tsctl: warning: ${message}\n`);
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
  cli: Cli,
  read: ReadProject,
  cluster: ClusterFacts,
): Promise<ConvertedStack & SupportReport> {
  const readFile = (path: string): Promise<LocalFile> => readLocalFile(path, cli.signal);
  return convertProject(read, { readFile, ...cluster, nameOf: flagOf, warn: warner(cli) });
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
  readonly isQuiet: boolean;
  /** As given with --only: the images of other services are only named. */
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
  cli: Cli,
  project: ComposeProject,
  { isAll, isQuiet, only }: BuildOptions,
): Promise<ComposeProject> {
  const described = Object.entries(project.services).filter(
    ([key, { build }]) =>
      build !== undefined && (only === undefined || isSelected(project, key, only)),
  );
  const built = described.filter(([, { image }]) => isAll || image === undefined);
  for (const [key, { image = '' }] of described)
    if (!built.some(([other]) => other === key))
      cli.terminal.err(
        `tsctl: warning: service ${key}: using image ${image} from the registry; use --build to build it locally\n`,
      );
  if (built.length === 0) return project;
  const keys = built.map(([key]) => key);
  const pushed = await buildImages(cli, project, keys, { isQuiet });
  return withImages(withImageNames(project), (key) => {
    const found = pushed.get(key);
    // Pinning the digest makes every image change update the service.
    return found && `${found.name}@${found.digest}`;
  });
}
