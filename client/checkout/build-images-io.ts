/** Builds the images of Compose services with a local builder, and pushes them into the cluster. */
import { writeFile } from 'node:fs/promises';
import { ClusterError, UsageError } from '#lib';
import type { FrontEnd } from '../front-end.ts';
import type { ComposeBuild, ComposeProject } from '#spec/compose/model';
import { stackRegistry } from '#spec/validation';
import { lastLine, runTool, withTemporaryFile } from '../images/local-image-io.ts';
import { pushImage } from '../images/push-image-io.ts';
import type { PushedImage } from '../images/push-image-io.ts';
import { buildCommand, serviceContext } from './build-arguments.ts';
import type { BuilderName } from './build-arguments.ts';

/** A service's image name: its `image`, or PROJECT-SERVICE as in docker compose. */
export function imageOfService(
  project: Pick<ComposeProject, 'name' | 'services'>,
  service: string,
): string {
  return project.services[service]?.image ?? `${project.name}-${service}`.toLowerCase();
}

/**
 * Builds and pushes the images of these services, which have a `build`. The result, by service, has the digest that the service
 * should run. FAILED_PRECONDITION if there is no builder, or a build fails: its output is shown.
 */
export async function buildImages(
  front: FrontEnd,
  project: ComposeProject,
  services: readonly string[],
): Promise<ReadonlyMap<string, PushedImage>> {
  const order = inOrder(project, services);
  if (order.length === 0) return new Map();
  const builder = await findBuilder(front);
  const imageOf = (service: string): string => imageOfService(project, service);
  const images = Map.groupBy(order, ({ service }) => imageOf(service));
  for (const { service, build } of order) {
    const request = { builder, build, image: '', project, inlineFile: undefined, imageOf };
    const { unsupported } = buildCommand(request);
    if (unsupported.length === 0) continue;
    const hint =
      builder === 'docker buildx' || unsupported.includes('build.privileged')
        ? 'remove it'
        : 'install docker with buildx, or remove it';
    throw new UsageError(
      `service ${service}: ${builder} does not support ${unsupported.join(', ')}: ${hint}`,
    );
  }
  const built = new Map<string, PushedImage>();
  for (const [image, users] of images) {
    const [first] = users;
    if (first === undefined) continue;
    await buildOne(front, { ...first, builder, image, project, imageOf });
    const tool = builder.split(' ')[0] ?? builder;
    const fallbackName = `${stackRegistry}/${project.name}/${first.service}`.toLowerCase();
    const pushed = await pushImage(front, image, { tool, fallbackName });
    for (const { service } of users) built.set(service, pushed);
  }
  return built;
}

interface ServiceBuild {
  readonly service: string;
  readonly build: ComposeBuild;
}

/** Sorts services so that each comes after the services whose images it builds on. */
function inOrder(project: ComposeProject, services: readonly string[]): readonly ServiceBuild[] {
  const order = new Map<string, ServiceBuild>();
  const visit = (service: string, path: readonly string[]): void => {
    if (path.includes(service))
      throw new UsageError(`images build on each other: ${[...path, service].join(' -> ')}`);
    const build = project.services[service]?.build;
    if (build === undefined || order.has(service)) return;
    for (const source of Object.values(build.additional_contexts ?? {})) {
      const other = serviceContext(source);
      if (other !== undefined) visit(other, [...path, service]);
    }
    order.set(service, { service, build });
  };
  for (const service of services) visit(service, []);
  return [...order.values()];
}

/** docker if its daemon responds, then podman, then buildah. */
async function findBuilder({ env, signal }: FrontEnd): Promise<BuilderName> {
  const run = (...argv: readonly string[]) => runTool(argv, env, signal);
  const docker = await run('docker', 'version', '--format', '{{.Server.Version}}');
  if (docker.code === 0)
    return (await run('docker', 'buildx', 'version')).code === 0 ? 'docker buildx' : 'docker';
  for (const name of ['podman', 'buildah'] as const)
    if ((await run(name, '--version')).code === 0) return name;
  const why = docker.code === undefined ? '' : ` (docker: ${lastLine(docker.output)})`;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `this machine has no builder for images${why}: install docker, podman or buildah, ` +
      "or build elsewhere and use 'tsctl image push --input'",
  );
}

async function buildOne(
  front: FrontEnd,
  request: ServiceBuild & Omit<Parameters<typeof buildCommand>[0], 'inlineFile'>,
): Promise<void> {
  const { build, service, builder } = request;
  await withTemporaryFile(front.env, 'Dockerfile', async (path) => {
    const inlineFile = build.dockerfile_inline === undefined ? undefined : path;
    if (inlineFile !== undefined) await writeFile(inlineFile, build.dockerfile_inline ?? '');
    const { argv } = buildCommand({ ...request, inlineFile });
    front.report({ kind: 'build', image: request.image, builder });
    // The provenance that buildx adds by default has the time of the build, so each build would get a new digest.
    const env = { BUILDX_NO_DEFAULT_ATTESTATIONS: '1', ...front.env };
    const { code, output } = await runTool(argv, env, front.signal, (bytes) =>
      front.report({ kind: 'buildOutput', bytes }),
    );
    if (code === 0) return;
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `failed to build the image for service ${service}: ${lastLine(output)}`,
    );
  });
}
