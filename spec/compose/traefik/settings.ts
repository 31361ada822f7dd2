/** `x-tessera.traefik` at the top of a Compose file: what Traefik's own configuration would say. */
import { stringify } from 'yaml';
import { UsageError } from '#lib';
import { parseChoice } from '../../scalars/choice.ts';
import { parseBoolean } from '../../scalars/key-value.ts';
import { parseYaml } from '../../yaml/yaml-value.ts';
import type { YamlValue } from '../../yaml/yaml-value.ts';
import { attribute, located } from '../convert/extension.ts';
import type { ComposeProject } from '../model.ts';
import { definitionsOf, hasRouters, optionName } from './labels.ts';
import type { Options } from './labels.ts';

export const settingsAt = `${attribute}.traefik`;

export interface EntryPoint {
  readonly isPlainHttp: boolean;
  /** They run before those of the router. */
  readonly middlewares: readonly string[];
}

export interface TraefikSettings {
  /** Undefined = decided by what the cluster runs. */
  readonly convert: boolean | undefined;
  readonly middlewares: ReadonlyMap<string, Options>;
  /** Those that the file declares. */
  readonly entryPoints: ReadonlyMap<string, EntryPoint>;
}

/** As labels would have it. */
function flattened(path: string, value: YamlValue): readonly (readonly [string, string])[] {
  if (!value.isMapping)
    return [
      [
        optionName(path),
        value
          .texts()
          .map(({ text }) => text)
          .join(),
      ],
    ];
  const fields = [...value.fields()];
  if (fields.length === 0) return path === '' ? [] : [[optionName(path), 'true']];
  return fields.flatMap(([name, one]) => flattened(path === '' ? name : `${path}.${name}`, one));
}

function entryPointOf(value: YamlValue): EntryPoint {
  const fields = value.isMapping ? value.fields(['scheme', 'middlewares']) : undefined;
  const scheme = fields === undefined ? value : fields.get('scheme');
  if (scheme === undefined) throw value.fail('add the field scheme: http or https');
  return {
    isPlainHttp: scheme.as((at, text) => parseChoice(at, text, { http: true, https: false })),
    middlewares: (fields?.get('middlewares')?.texts() ?? []).map(({ text }) => text),
  };
}

export function traefikSettingsOf(project: ComposeProject): TraefikSettings {
  // Other fields are left alone: files use top-level extensions for YAML anchors.
  const given = (project[attribute] as { readonly traefik?: unknown } | null | undefined)?.traefik;
  if (given === undefined || given === null)
    return { convert: undefined, middlewares: new Map(), entryPoints: new Map() };
  return located(settingsAt, () => {
    const all = parseYaml(settingsAt, stringify(given));
    const fields = all.fields(['convert', 'middlewares', 'entrypoints']);
    const named = <T>(field: string, read: (value: YamlValue) => T): ReadonlyMap<string, T> =>
      new Map([...(fields.get(field)?.fields() ?? [])].map(([name, one]) => [name, read(one)]));
    return {
      convert: fields.get('convert')?.as(parseBoolean),
      middlewares: named('middlewares', (value) => {
        if (!value.isMapping) throw value.fail("use a mapping, as in Traefik's file provider");
        return new Map(flattened('', value));
      }),
      entryPoints: named('entrypoints', entryPointOf),
    };
  });
}

/** The secrets that middlewares name. Empty if they have a mistake, which the conversion reports. */
export function traefikSecretsOf(project: ComposeProject): readonly string[] {
  if (!hasRouters(project)) return [];
  try {
    const own = definitionsOf(project, () => undefined).middlewares.map(({ options }) => options);
    const all = [...own, ...traefikSettingsOf(project).middlewares.values()];
    return all.flatMap((options) => options.get('basicauth.secret') ?? []);
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}
