/** Builds a release's stack spec from a chart and values. */
import { ChartRelease } from '#proto';
import type { ServiceSpec, StackSpec } from '#proto';
import { UsageError } from '#lib';
import type { ComposeProject, ReadProject } from '../compose/index.ts';
import { checkSupport } from '../compose/check-support.ts';
import { checkStack, locatedInProject } from '../compose/check-stack.ts';
import type {
  DeployedProxies,
  DeployedSockets,
  DeployedStack,
  Sources,
} from '../compose/convert/context.ts';
import { hasRouters } from '../compose/traefik/labels.ts';
import { neededPaths, stackSpecOf } from '../compose/convert/stack-spec.ts';
import type { LocalFile, RegularFile } from '../compose/local-file.ts';
import { chartRoot, projectContents, readChartProject } from './chart-project.ts';
import type { Chart } from './chart.ts';
import { checkValues } from './check-values.ts';
import { withKeptSecrets, withoutSecrets } from './kept-values.ts';
import { kubernetesStack, lookupIn } from './kubernetes-release.ts';
import type { KubernetesOptions, ReleaseState } from './kubernetes-release.ts';
import { renderChart } from './render-chart.ts';
import type { RenderedChart } from './render-chart.ts';
import { resolveValues } from './resolve-values.ts';
import type { ResolvedChart } from './resolve-values.ts';
import type { Release } from './template-data.ts';
import type { Values } from './values.ts';
import type { ChartEnvironment } from './chart-functions-io.ts';
import { plainName } from '../service/settings/setting.ts';
import { mountsDockerSocket } from '../compose/convert/docker-socket.ts';

export interface PreparedRelease {
  readonly spec: StackSpec;
  readonly notes: string;
  /** Gives a manager's error about a field of `spec` its place in the templates. Only for Compose files. */
  readonly located?: (error: unknown) => unknown;
}

const isLocal = (path: string): boolean => path.startsWith(`${chartRoot}/`);

function regularFile(content: Uint8Array | string): RegularFile {
  const data = typeof content === 'string' ? new TextEncoder().encode(content) : content;
  // Chart archives do not preserve file modes, so a shebang marks a file as executable.
  return { kind: 'file', data, isExecutable: data[0] === 0x23 && data[1] === 0x21 };
}

/** Files that documents refer to come from the chart, never from this machine. */
function localFile(contents: ReturnType<typeof projectContents>, path: string): LocalFile {
  const content = contents.get(path);
  if (content !== undefined) return regularFile(content);
  const files = [...contents]
    .filter(([one]) => one.startsWith(`${path}/`))
    .map(([one, data]) => [one.slice(path.length + 1), regularFile(data)] as const);
  return files.length === 0 ? { kind: 'missing' } : { kind: 'folder', files: new Map(files) };
}

/** Tests run as jobs and are not retried. */
function asTests(project: ComposeProject, names: ReadonlySet<string>): ComposeProject {
  const services = Object.entries(project.services).map(([key, service]) => {
    if (!names.has(key)) return [key, service] as const;
    const deploy = {
      ...service.deploy,
      mode: 'replicated-job',
      restart_policy: { condition: 'none' },
    };
    return [key, { ...service, deploy }] as const;
  });
  return { ...project, services: Object.fromEntries(services) };
}

async function projectOf(
  name: string,
  rendered: RenderedChart,
  { nameOf }: StackOptions,
): Promise<ReadProject & { readonly tests: ReadonlySet<string> }> {
  const read = await readChartProject(name, rendered, false, nameOf);
  if (rendered.tests.length === 0) return { ...read, tests: new Set() };
  const all = await readChartProject(name, rendered, true, nameOf);
  const added = Object.keys(all.project.services).filter(
    (key) => !Object.hasOwn(read.project.services, key),
  );
  const tests = new Set(added);
  return { ...all, project: asTests(all.project, tests), tests };
}

export interface RenderedStack {
  readonly spec: StackSpec;
  readonly warnings: readonly string[];
}

interface StackOptions extends ChartEnvironment {
  readonly deployed?: DeployedStack | undefined;
  /** Called only for charts with Traefik's routers. */
  readonly readProxies?: () => Promise<DeployedProxies>;
  /** Called only for charts that mount Docker's socket. */
  readonly readSockets?: () => Promise<DeployedSockets>;
  /** Also run the checks that a manager would run. */
  readonly isChecked?: boolean;
}

/** Leaves `spec.chart` unset. Throws a usage error for features that a cluster does not support. */
export async function stackOf(
  name: string,
  rendered: RenderedChart,
  options: StackOptions = {},
): Promise<RenderedStack & Pick<PreparedRelease, 'located'>> {
  const read = await projectOf(name, rendered, options);
  const proxies = hasRouters(read.project) ? await options.readProxies?.() : undefined;
  const sockets = mountsDockerSocket(read.project) ? await options.readSockets?.() : undefined;
  try {
    const stack = convertedStack(name, rendered, read, options, { proxies, sockets });
    if (options.isChecked === true) checkStack(read.project, stack.spec);
    return { ...stack, located: (error) => locatedInProject(read, stack.spec, error) };
  } catch (error) {
    throw error instanceof UsageError ? read.errorWithLocation(error) : error;
  }
}

function convertedStack(
  name: string,
  rendered: RenderedChart,
  { project, tests, warnings, withLocation }: Awaited<ReturnType<typeof projectOf>>,
  { deployed }: StackOptions,
  cluster: Pick<Sources, 'proxies' | 'sockets'>,
): RenderedStack {
  const support = checkSupport(project);
  const contents = projectContents(rendered);
  const files = new Map(
    neededPaths(project, isLocal).map((path) => [path, localFile(contents, path)] as const),
  );
  const converted = stackSpecOf(project, {
    files,
    env: new Map(),
    isLocal,
    deployed,
    ...cluster,
  });
  const testNames = new Set([...tests].map((key) => `${name}_${key}`));
  const isTest = (service: ServiceSpec): boolean => testNames.has(service.name);
  const { services } = converted.spec;
  return {
    spec: {
      ...converted.spec,
      services: services.filter((one) => !isTest(one)),
      tests: services.filter(isTest),
    },
    warnings: [...warnings, ...[...support.warnings, ...converted.warnings].map(withLocation)],
  };
}

interface ReleaseOptions extends StackOptions, KubernetesOptions {
  /** Called only for charts that render Kubernetes manifests. Unset without a cluster. */
  readonly readState?: () => Promise<ReleaseState>;
}

/** Undefined as soon as the chart calls `lookup`. */
function renderedAlone(
  resolved: ResolvedChart,
  release: Release,
  options: ChartEnvironment,
): RenderedChart | undefined {
  const asked: unknown[] = [];
  const lookup = (query: unknown): never => {
    asked.push(query);
    throw new UsageError('lookup needs the cluster');
  };
  try {
    return renderChart(resolved, release, { ...options, lookup });
  } catch (error) {
    if (asked.length === 0) throw error;
    return undefined;
  }
}

async function releaseStack(
  resolved: ResolvedChart,
  release: Release,
  { warn, ...options }: ReleaseOptions,
): Promise<PreparedRelease> {
  const alone = renderedAlone(resolved, release, options);
  const state = alone?.format === 'compose' ? undefined : await options.readState?.();
  const render = (chart: ResolvedChart): RenderedChart =>
    renderChart(chart, release, { ...options, lookup: state && lookupIn(state, release) });
  const rendered = alone ?? render(resolved);
  const { notes } = rendered;
  if (rendered.format === 'kubernetes')
    return {
      spec: kubernetesStack(rendered, release, state, { resolved, render }, { ...options, warn }),
      notes,
    };
  const { warnings, ...stack } = await stackOf(release.name, rendered, options);
  for (const message of warnings) warn(message);
  return { ...stack, notes };
}

/** `given`: the user's values, without the chart's defaults. */
export async function prepareRelease(
  chart: Chart,
  given: Values,
  release: Release,
  options: ReleaseOptions,
): Promise<PreparedRelease> {
  const resolved = resolveValues(chart, given);
  await checkValues(resolved);
  const { spec, ...rest } = await releaseStack(resolved, release, options);
  const { name, version, appVersion } = chart.metadata;
  const values = JSON.stringify(withoutSecrets(resolved, given));
  const whole = { ...spec, chart: ChartRelease.create({ name, version, appVersion, values }) };
  return { spec: withKeptSecrets(whole, options.nameOf ?? plainName), ...rest };
}
