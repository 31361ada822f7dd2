/** Service specs from flags and service files, with errors that name the flag or the place in the file. */
import { ClusterError, UsageError, hasCode } from '#lib';
import { faultOf, reworded } from '#spec/catalogue/faults';
import { namesIn } from '#spec/catalogue/table';
import { createSpec, updateSpec } from '#spec/service/create-spec';
import type { Sources } from '#spec/service/create-spec';
import { flagOf } from '../flags/shared-flags.ts';
import type { LocatedText } from '#spec/yaml/yaml-value';
import type { Locations } from '#spec/service/file-fields';
import { parseYaml } from '#spec/yaml/yaml-value';
import { SettingError } from '#spec/service/settings/setting';
import { optionKey } from '#spec/service/settings/settings';
import type { Flags } from '#spec/service/settings/settings';
import type { DescribedContainer, DescribedService } from '#spec/service/service-file';
import type { ServiceSpec } from '#proto';
import { editTask } from '#spec/service/edit';
import { extraContainer, serviceFromYaml } from '#spec/service/service-file';

type FlagSources = Omit<Sources, 'nameOf'>;

export const specFromFlags = (
  image: string,
  args: readonly string[],
  flags: Flags,
  sources: FlagSources,
  base?: ServiceSpec,
): ServiceSpec => createSpec(image, args, flags, { ...sources, nameOf: flagOf }, base);

export const changedSpec = (spec: ServiceSpec, flags: Flags, env: Sources['env']): ServiceSpec =>
  updateSpec(spec, flags, env, flagOf);

/** The settings that an error may be about; empty if it does not say. */
function settingsOf(error: UsageError | ClusterError): readonly string[] {
  if (error instanceof SettingError) return [error.setting];
  if (!(error instanceof ClusterError)) return [];
  return faultOf(error).entries.flatMap(({ row }) => namesIn(row.flag));
}

/**
 * Makes "web.yaml:4:11: replicas 'x': ..." of an error about a value from the file. Other errors are returned unchanged.
 * `containers`: the file's init containers and sidecars.
 */
export function locateError(
  ofService: Locations,
  error: unknown,
  containers: readonly DescribedContainer[] = [],
): unknown {
  const isOfSpec = hasCode(error, 'INVALID_SPEC') || hasCode(error, 'INVALID_ARGUMENT');
  if (!(error instanceof UsageError) && !isOfSpec) return error;
  const container = error instanceof ClusterError ? faultOf(error).container : undefined;
  const locations = (container?.isInit && containers[container.index]?.locations) || ofService;
  const names = settingsOf(error);
  const own = names.flatMap((name) => locations.get(name) ?? []);
  // Of several values, it is the one that the error quotes.
  const isQuoted = ({ text }: LocatedText): boolean =>
    text !== '' && [`'${text}'`, JSON.stringify(text)].some((one) => error.message.includes(one));
  const found =
    (names.length === 0 ? [...locations.values()].flat() : own).find(isQuoted) ?? own[0];
  if (found === undefined) return error;
  const cause = reworded(error.message, (flag) => (locations.has(flag) ? flag : undefined));
  const message = `${found.location}: ${cause}`;
  return error instanceof UsageError
    ? new UsageError(message)
    : new ClusterError(error.code, message, { details: error.details, cause: error });
}

/** Runs `make` and adds locations to its errors. */
export function withLocations<T>(locations: Locations, make: () => T): T {
  try {
    return make();
  } catch (error) {
    throw locateError(locations, error);
  }
}

/** Flags override the fields of the file. A list is replaced as a whole. */
export function serviceFromFile(path: string, text: string, flags: Flags): DescribedService {
  const filed = serviceFromYaml(parseYaml(path, text));
  const locations = [...filed.locations].filter(([field]) => flags[optionKey(field)] === undefined);
  return { ...filed, flags: { ...filed.flags, ...flags }, locations: new Map(locations) };
}

/** Image and arguments of the file, unless they are given on the command line. */
export function withCommandLine(
  filed: DescribedService | undefined,
  image: string | undefined,
  args: readonly string[],
): { readonly image: string; readonly args: readonly string[] } {
  const found = image ?? filed?.image;
  if (found === undefined)
    throw new UsageError(
      "missing required argument 'IMAGE': set it here or in the file given by --from",
    );
  return { image: found, args: image === undefined ? (filed?.args ?? []) : args };
}

export function addContainers(
  spec: ServiceSpec,
  described: readonly DescribedContainer[],
  sources: FlagSources,
): ServiceSpec {
  const initContainers = described.map((one) =>
    withLocations(one.locations, () => extraContainer(one, { ...sources, nameOf: flagOf })),
  );
  return initContainers.length === 0
    ? spec
    : editTask(spec, (task) => ({ ...task, initContainers }));
}
