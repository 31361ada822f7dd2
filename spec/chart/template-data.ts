/** The built-in objects of chart templates: `.Values`, `.Release`, `.Chart`, `.Files`, `.Template` and others. */
import { decodeText } from '#lib';
import { globExpression, put, toHelmYaml, toYaml } from './chart-functions-io.ts';
import type { ChartFormat } from './chart-functions-io.ts';
import { TemplateObject } from '../template/index.ts';
import type { ChartFiles, ChartMetadata } from './chart.ts';
import type { ResolvedChart } from './resolve-values.ts';
import type { Values } from './values.ts';

export interface Release {
  readonly name: string;
  /** `.Release.Name` of a clone, whose claims and Services are named after its original. Unset or empty = `name`. */
  readonly originalName?: string | undefined;
  /** `.Release.Namespace`. Default: `default`. */
  readonly namespace?: string | undefined;
  readonly revision: number;
  readonly isUpgrade: boolean;
}

/** A string, or the bytes if the file is binary. */
function contentOf(bytes: Uint8Array): unknown {
  const text = decodeText(bytes);
  return typeof text === 'string' ? text : bytes;
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

const bytesOf = (content: unknown): Uint8Array =>
  content instanceof Uint8Array ? content : new TextEncoder().encode(textOf(content));

/** Keyed by base name. */
function byName(
  files: ReadonlyMap<string, unknown>,
  change: (content: unknown) => unknown,
): Values {
  const result = {};
  for (const [path, content] of files)
    put(result, path.slice(path.lastIndexOf('/') + 1), change(content));
  return result;
}

/** `.Files`: a map of contents by path, with Helm's methods. */
function filesObject(files: ReadonlyMap<string, unknown>, format: ChartFormat): TemplateObject {
  const write = format === 'compose' ? toYaml : toHelmYaml;
  const made = new TemplateObject({
    Get: (path) => files.get(textOf(path)) ?? '',
    GetBytes: (path) => files.get(textOf(path)) ?? '',
    Lines: (path) => {
      const content = textOf(files.get(textOf(path)));
      return content === '' ? [] : content.replace(/\n$/, '').split('\n');
    },
    AsConfig: () => write(byName(files, (content) => content)),
    AsSecrets: () => write(byName(files, (content) => bytesOf(content).toBase64())),
    Glob: (pattern) => {
      const expression = globExpression(textOf(pattern));
      return filesObject(new Map([...files].filter(([path]) => expression.test(path))), format);
    },
  });
  for (const [path, content] of files) made.set(path, content);
  return made;
}

/** Files that `.Files` does not expose. */
const isOther = (path: string): boolean =>
  /^(?:templates\/|Chart\.(?:yaml|lock)$|values\.(?:yaml|schema\.json)$)/.test(path);

const readable = (files: ChartFiles): ReadonlyMap<string, unknown> =>
  new Map(
    [...files].filter(([path]) => !isOther(path)).map(([path, bytes]) => [path, contentOf(bytes)]),
  );

const capitalised = (value: Readonly<Record<string, unknown>>): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key.charAt(0).toUpperCase() + key.slice(1), one]),
  );

const chartObject = (metadata: ChartMetadata, name: string, isRoot: boolean): Values => ({
  ...capitalised(metadata),
  APIVersion: metadata.apiVersion,
  Maintainers: metadata.maintainers.map(capitalised),
  Dependencies: metadata.dependencies.map(capitalised),
  Name: name,
  IsRoot: isRoot,
});

/** Some templates read `.Values.AsMap`, which is the same map; it is not one of the values. */
function withAsMap(values: Values): Values {
  return Object.defineProperty(values, 'AsMap', { value: values, configurable: true });
}

/** `values` is shared by all templates, which may change it, as in Helm. */
export function templateData(
  { chart, name, charts, format }: ResolvedChart,
  values: Values,
  release: Release,
  capabilities: unknown,
  isRoot: boolean,
): Values {
  return {
    Values: withAsMap(values),
    Chart: chartObject(chart.metadata, name, isRoot),
    Release: {
      Name: release.originalName || release.name,
      Namespace: release.namespace ?? 'default',
      Service: format === 'compose' ? 'Tessera' : 'Helm',
      Revision: release.revision,
      IsInstall: !release.isUpgrade,
      IsUpgrade: release.isUpgrade,
    },
    Files: filesObject(readable(chart.files), format),
    Capabilities: capabilities,
    Subcharts: Object.fromEntries(
      charts.map((one) => [
        one.name,
        templateData(one, (values[one.name] ?? {}) as Values, release, capabilities, false),
      ]),
    ),
  };
}
