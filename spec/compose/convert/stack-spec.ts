/** Converts a Compose project to a stack. The caller reads the referenced files. */
import { StackSpec } from '#proto';
import type { ComposeProject } from '../model.ts';
import { changeAll } from '../problem.ts';
import { allAutomatic, withAutomaticUpdate } from '../../service/automatic-update.ts';
import { namedUpdateSettings } from './extension.ts';
import { withTraefikRoutes } from '../traefik/convert.ts';
import { bindVolumesOf } from './bind-volumes.ts';
import { serviceName, stackLabels } from './context.ts';
import type { Context, Sources } from './context.ts';
import { configsOf, secretsOf } from './files.ts';
import { checkGuests, hostKeyOf } from './guests.ts';
import { networksOf, withNamedNetworks } from './networks.ts';
import { serviceOf } from './service.ts';
import { volumesOf } from './volumes.ts';
import { UsageError } from '#lib';
import { checkSupport } from '../check-support.ts';
import type { SupportReport } from '../check-support.ts';
import type { ReadProject } from '../index.ts';
import type { LocalFile } from '../local-file.ts';

export interface ConvertedStack {
  readonly spec: StackSpec;
  readonly warnings: readonly string[];
}

/** Absolute paths of the files and folders whose content the conversion needs. */
export function neededPaths(
  { services, secrets = {}, configs = {} }: ComposeProject,
  isLocal: Sources['isLocal'],
): readonly string[] {
  const files = [...Object.values(secrets), ...Object.values(configs)].flatMap(({ file }) =>
    file === undefined ? [] : [file],
  );
  return [...new Set([...files, ...boundPaths({ services }, isLocal)])];
}

/** Absolute paths on the user's machine that services mount. */
export const boundPaths = (
  { services }: Pick<ComposeProject, 'services'>,
  isLocal: Sources['isLocal'],
): readonly string[] =>
  Object.values(services).flatMap(({ volumes = [] }) =>
    volumes.flatMap(({ type, source = '' }) =>
      type === 'bind' && isLocal(source) ? [source] : [],
    ),
  );

/** `warnings` is filled even if this throws. */
export function stackSpecOf(
  given: ComposeProject,
  sources: Sources,
  warnings = new Set<string>(),
): ConvertedStack {
  const project = withNamedNetworks(given);
  const start: Context = {
    ...sources,
    project,
    configs: new Map(),
    secrets: new Map(),
    volumes: new Map(),
    configPaths: new Map(),
    binds: new Map(),
    warnings,
  };
  checkGuests(project);
  const context = { ...start, binds: bindVolumesOf(start) };
  const own = Object.entries(project.services).filter(
    ([, service]) => hostKeyOf(service) === undefined,
  );
  const steps: readonly (() => Partial<StackSpec>)[] = [
    () => ({
      services: changeAll(own, ([key, service]) => serviceOf({ ...context, key, service })),
    }),
    () => ({ networks: networksOf(context) }),
    () => ({ volumes: [...volumesOf(context), ...context.volumes.values()] }),
    () => ({ secrets: [...secretsOf(context), ...context.secrets.values()] }),
    () => ({ configs: [...configsOf(context), ...context.configs.values()] }),
  ];
  const parts = changeAll(steps, (step) => step());
  const base = { name: project.name, labels: stackLabels(context) };
  const plain = StackSpec.create(Object.assign(base, ...parts) as Partial<StackSpec>);
  const spec = withTraefikRoutes(context, plain);
  const byName = new Map(own.map(([key, service]) => [serviceName(context, key), service]));
  const services = spec.services.map((one) =>
    withAutomaticUpdate(one, allAutomatic, namedUpdateSettings(byName.get(one.name))),
  );
  return { spec: { ...spec, services }, warnings: [...context.warnings] };
}

export interface ConvertOptions extends Pick<Sources, 'deployed' | 'proxies' | 'sockets'> {
  readonly readFile: (path: string) => Promise<LocalFile>;
  /** Gets the warnings of a conversion that fails. */
  readonly warn: (text: string) => void;
}

/** Also checks that a cluster supports it, and reads the files that it refers to. Errors carry their location in the Compose file. */
export async function convertProject(
  { project, env, isLocal, projectPath, withLocation, errorWithLocation }: ReadProject,
  { readFile, warn, ...options }: ConvertOptions,
): Promise<ConvertedStack & SupportReport> {
  const notes = new Set<string>();
  try {
    const { warnings, idle } = checkSupport(project);
    const found = await Promise.all(
      neededPaths(project, isLocal).map(async (path) => [path, await readFile(path)] as const),
    );
    const sources = { ...options, files: new Map(found), env, isLocal, projectPath };
    const converted = stackSpecOf(project, sources, notes);
    return { spec: converted.spec, warnings: [...warnings, ...converted.warnings], idle };
  } catch (error) {
    // One mistake, such as a missing directory, often causes both.
    for (const note of notes) warn(withLocation(note));
    throw error instanceof UsageError ? errorWithLocation(error) : error;
  }
}
