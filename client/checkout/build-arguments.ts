/** Generates the builder's command line from a Compose service's `build` section. Pure. */
import type { ComposeBuild, ComposeProject } from '#spec/compose/model';

export type BuilderName = 'docker buildx' | 'docker' | 'podman' | 'buildah';

export interface BuildRequest {
  readonly builder: BuilderName;
  readonly build: ComposeBuild;
  /** The image name, in addition to `build.tags`. */
  readonly image: string;
  /** Defines the secrets that `build.secrets` refers to. */
  readonly project: Pick<ComposeProject, 'secrets'>;
  /** Path of a file with `dockerfile_inline`. */
  readonly inlineFile: string | undefined;
  /** Names of images by service, for additional contexts `service:NAME`. */
  readonly imageOf: (service: string) => string;
}

export interface BuildCommand {
  readonly argv: readonly string[];
  /** Fields that this builder does not support, e.g. `build.sbom`. Ignoring them would change the build. */
  readonly unsupported: readonly string[];
}

const programs: Readonly<Record<BuilderName, readonly string[]>> = {
  'docker buildx': ['docker', 'buildx', 'build', '--load'],
  docker: ['docker', 'build'],
  podman: ['podman', 'build'],
  // Unlike the others, it has no cache by default, and would give an unchanged checkout a new digest.
  buildah: ['buildah', 'build', '--layers'],
};

/** Only BuildKit has these. */
const buildKitFields = ['entitlements', 'no_cache_filter', 'provenance', 'sbom'] as const;
/** docker's legacy builder also lacks these. */
const newFields = ['additional_contexts', 'cache_to', 'secrets', 'ssh'] as const;

export function buildCommand(request: BuildRequest): BuildCommand {
  const { builder, build, image, inlineFile } = request;
  const isRemote = isUrl(build.context);
  const file = inlineFile ?? dockerfileOf(build, isRemote);
  const each = (flag: string, values: Iterable<string> | undefined): readonly string[] =>
    [...(values ?? [])].flatMap((value) => [flag, value]);
  const one = (flag: string, value: string | undefined): readonly string[] =>
    value === undefined || value === '' ? [] : [flag, value];
  const pairs = (values: Readonly<Record<string, string | null>> | undefined): readonly string[] =>
    // Without a value, the builder takes it from the environment.
    Object.entries(values ?? {}).map(([key, value]) => (value === null ? key : `${key}=${value}`));
  const argv = [
    ...programs[builder],
    ...one('--file', file),
    ...each('--tag', [image, ...(build.tags ?? [])]),
    ...each('--build-arg', pairs(build.args)),
    ...each('--label', pairs(build.labels)),
    ...one('--target', build.target),
    ...one('--platform', build.platforms?.join(',')),
    ...one('--network', build.network),
    ...one('--isolation', build.isolation === 'default' ? '' : build.isolation),
    ...one('--shm-size', build.shm_size),
    ...each('--add-host', build.extra_hosts),
    ...each('--cache-from', build.cache_from),
    ...each('--cache-to', build.cache_to),
    ...each('--ssh', build.ssh),
    ...each('--secret', secretsOf(request)),
    ...each('--ulimit', ulimitsOf(build)),
    ...each('--build-context', contextsOf(request)),
    ...(build.no_cache === true ? ['--no-cache'] : []),
    ...(build.pull === true ? ['--pull'] : []),
    ...(builder === 'docker buildx' ? buildKitOptions(build, each, one) : []),
    build.context,
  ];
  return { argv, unsupported: unsupportedFields(builder, build) };
}

const isUrl = (context: string): boolean => /^(?:https?|git|ssh):\/\/|^git@/.test(context);

/** `dockerfile` is relative to the context, but builders resolve it from the working directory. */
function dockerfileOf(build: ComposeBuild, isRemote: boolean): string | undefined {
  const { dockerfile, context } = build;
  if (dockerfile === undefined || isRemote || dockerfile.startsWith('/')) return dockerfile;
  return `${context.replace(/\/$/, '')}/${dockerfile}`;
}

function buildKitOptions(
  build: ComposeBuild,
  each: (flag: string, values: Iterable<string> | undefined) => readonly string[],
  one: (flag: string, value: string | undefined) => readonly string[],
): readonly string[] {
  return [
    ...each('--allow', build.entitlements),
    ...each('--no-cache-filter', build.no_cache_filter),
    ...one('--provenance', build.provenance),
    ...one('--sbom', build.sbom),
  ];
}

function secretsOf({ build, project }: BuildRequest): readonly string[] {
  return (build.secrets ?? []).map(({ source, target }) => {
    const secret = project.secrets?.[source];
    const id = `id=${(target ?? source).replace(/^\/run\/secrets\//, '')}`;
    if (secret?.environment !== undefined) return `${id},env=${secret.environment}`;
    return `${id},src=${secret?.file ?? source}`;
  });
}

function ulimitsOf({ ulimits }: ComposeBuild): readonly string[] {
  return Object.entries(ulimits ?? {}).map(([name, limit]) =>
    typeof limit === 'number' ? `${name}=${limit}` : `${name}=${limit.soft}:${limit.hard}`,
  );
}

function contextsOf({ build, builder, imageOf }: BuildRequest): readonly string[] {
  const ofImage = builder.startsWith('docker') ? 'docker-image' : 'container-image';
  return Object.entries(build.additional_contexts ?? {}).map(([name, source]) => {
    const service = serviceContext(source);
    return `${name}=${service === undefined ? source : `${ofImage}://${imageOf(service)}`}`;
  });
}

/** The service in `service:NAME`. */
export function serviceContext(source: string): string | undefined {
  return source.startsWith('service:') ? source.slice('service:'.length) : undefined;
}

function unsupportedFields(builder: BuilderName, build: ComposeBuild): readonly string[] {
  const unknown =
    builder === 'docker buildx'
      ? []
      : builder === 'docker'
        ? [...buildKitFields, ...newFields]
        : buildKitFields;
  const fields = [...unknown, ...(build.privileged === true ? ['privileged' as const] : [])];
  return fields.filter((field) => build[field] !== undefined).map((field) => `build.${field}`);
}
