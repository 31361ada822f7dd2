/** A chart: the files of a folder or archive, and its subcharts. */
import * as v from 'valibot';
import { parseDocument } from 'yaml';
import { ClusterError, decodeText, messageOf } from '#lib';
import type { Values } from './values.ts';
import { likelyFormat } from './chart-format.ts';
import { parseYaml, readPlainValues } from './chart-functions-io.ts';
import { exceededExpansion, exceededLimit, positionIn } from '../yaml/yaml-limits.ts';
import type { Excess } from '../yaml/yaml-limits.ts';
import { findYamlMistake } from '../yaml/yaml-mistakes.ts';
import { isValues, overlay } from './values.ts';

/**
 * Returns the map in a file, or an empty map for an empty file. Later documents take precedence. INVALID_ARGUMENT with
 * the error's location.
 */
export function readChartYaml(file: string, text: string, { mayRepeatKeys = false } = {}): Values {
  const plain = readPlainValues(text);
  if (plain !== undefined) return plain;
  const invalid = (why: string, cause?: unknown): ClusterError =>
    new ClusterError('INVALID_ARGUMENT', `${file}: ${why}`, { cause });
  const refuse = (excess: Excess | undefined): void => {
    if (excess === undefined) return;
    const { line, column } = positionIn(text, excess.offset);
    throw new ClusterError('INVALID_ARGUMENT', `${file}:${line}:${column}: ${excess.cause}`);
  };
  refuse(exceededLimit(text));
  const documents = parseYaml(text);
  refuse(exceededExpansion(documents));
  let values: Values = {};
  for (const document of documents) {
    const error = document.errors.find(({ code }) => !mayRepeatKeys || code !== 'DUPLICATE_KEY');
    if (error !== undefined) {
      const { offset, message } = findYamlMistake(text, document, error);
      const why = message.replace(/ at line \d+, column \d+:\n[^]*/, '');
      refuse({ offset, cause: `not valid YAML: ${why}` });
    }
    let value: unknown;
    try {
      value = document.toJS({ maxAliasCount: -1 }) as unknown;
    } catch (cause) {
      throw invalid(`not valid YAML: ${messageOf(cause)}`, cause);
    }
    if (value === null || value === undefined) continue;
    if (!isValues(value)) throw invalid('expected a map such as KEY: VALUE');
    values = overlay(values, value);
  }
  return values;
}

/** Contents by path, such as `templates/compose.yaml`. */
export type ChartFiles = ReadonlyMap<string, Uint8Array>;

const text = v.pipe(v.union([v.string(), v.number()], 'must be a string'), v.transform(String));
const texts = v.optional(v.array(text), []);

/** Charts are unpacked into folders named after them. */
const namePattern = [/^(?!\.+$)[\w.-]+$/, 'may contain only letters, digits, ., _ and -'] as const;

const importSchema = v.union([v.string(), v.object({ child: v.string(), parent: v.string() })]);

const dependencySchema = v.object({
  name: v.pipe(text, v.regex(...namePattern)),
  version: v.optional(text, ''),
  repository: v.optional(v.string(), ''),
  condition: v.optional(v.string(), ''),
  tags: texts,
  alias: v.optional(v.pipe(v.string(), v.regex(...namePattern))),
  'import-values': v.optional(v.array(importSchema), []),
});

const dependencies = v.optional(v.array(dependencySchema), []);

const required = (name: string) => v.pipe(text, v.nonEmpty(`${name} is required`));

const metadataSchema = v.object({
  apiVersion: v.picklist(['v1', 'v2'], "must be 'v2'"),
  name: v.pipe(required('a name'), v.regex(...namePattern)),
  version: v.pipe(
    required('a version'),
    v.regex(
      /^v?\d+(?:\.\d+){0,2}(?:-[\w.-]+)?(?:\+[\w.-]+)?$/,
      'must be a semantic version such as 1.2.3',
    ),
  ),
  appVersion: v.optional(text, ''),
  description: v.optional(v.string(), ''),
  type: v.optional(
    v.picklist(['application', 'library'], "must be 'application' or 'library'"),
    'application',
  ),
  kubeVersion: v.optional(v.string()),
  keywords: texts,
  home: v.optional(v.string(), ''),
  sources: texts,
  icon: v.optional(v.string(), ''),
  deprecated: v.optional(v.boolean(), false),
  maintainers: v.optional(
    v.array(
      v.object({
        name: v.optional(text, ''),
        email: v.optional(v.string(), ''),
        url: v.optional(v.string(), ''),
      }),
    ),
    [],
  ),
  annotations: v.optional(
    v.record(
      v.string(),
      v.union([text, v.pipe(v.boolean(), v.transform(String))], 'must be a string'),
    ),
    {},
  ),
  dependencies,
});
const requirementsSchema = v.object({ dependencies });

export type ChartMetadata = v.InferOutput<typeof metadataSchema>;
export type ChartDependency = v.InferOutput<typeof dependencySchema>;

export interface Chart {
  readonly metadata: ChartMetadata;
  /** From values.yaml. */
  readonly defaults: Values;
  /** From values.schema.json. */
  readonly schema: unknown;
  /** All files except those of the subcharts. */
  readonly files: ChartFiles;
  /** Subcharts, from the `charts` folder. */
  readonly charts: readonly Chart[];
}

const invalid = (file: string, why: string): ClusterError =>
  new ClusterError('INVALID_ARGUMENT', `${file}: ${why}`);

/** Returns a chart file as text. `name` is used in errors. */
export function textOfFile(files: ChartFiles, path: string, name = path): string | undefined {
  const bytes = files.get(path);
  if (bytes === undefined) return undefined;
  const found = decodeText(bytes);
  if (typeof found === 'string') return found;
  throw invalid(`${name}:${found.line}`, found.problem);
}

/** A key without a value, such as `icon:`, counts as absent. */
const withoutEmpty = (value: unknown): unknown =>
  Array.isArray(value)
    ? value.map(withoutEmpty)
    : isValues(value)
      ? Object.fromEntries(
          Object.entries(value).flatMap(([key, one]) =>
            one === null ? [] : [[key, withoutEmpty(one)]],
          ),
        )
      : value;

function parseFields<T extends v.GenericSchema>(
  schema: T,
  file: string,
  content: string,
): v.InferOutput<T> {
  const result = v.safeParse(schema, withoutEmpty(readChartYaml(file, content)));
  if (result.success) return result.output;
  const [issue] = result.issues;
  const path = v.getDotPath(issue) ?? '';
  const isMissing = issue.received === 'undefined' && path !== '';
  throw invalid(file, isMissing ? `${path} is missing` : `${path}: ${issue.message}`);
}

export const parseMetadata = (file: string, content: string): ChartMetadata =>
  parseFields(metadataSchema, file, content);

/** apiVersion v1 charts list their dependencies in requirements.yaml. */
function withRequirements(
  metadata: ChartMetadata,
  file: string,
  content: string | undefined,
): ChartMetadata {
  if (content === undefined || metadata.dependencies.length > 0) return metadata;
  const { dependencies } = parseFields(requirementsSchema, file, content);
  return { ...metadata, dependencies };
}

function parseSchema(file: string, content: string | undefined): unknown {
  if (content === undefined) return undefined;
  try {
    return JSON.parse(content) as unknown;
  } catch (error) {
    throw invalid(file, `not valid JSON: ${(error as Error).message}`);
  }
}

/** Maximum nesting depth of subcharts. */
const depthMax = 10;

/**
 * Reads a chart from its files. `place` names the folder or archive in errors. `unpack` reads the archives in the
 * `charts` folder.
 */
export async function readChart(
  place: string,
  files: ChartFiles,
  unpack: (place: string, bytes: Uint8Array) => Promise<ChartFiles>,
  depth = 0,
): Promise<Chart> {
  if (depth > depthMax) throw invalid(place, `charts nested deeper than ${depthMax}`);
  const own = new Map<string, Uint8Array>();
  const inner = new Map<string, Map<string, Uint8Array>>();
  const archives = new Map<string, Uint8Array>();
  for (const [path, bytes] of files) {
    const [, name = '', rest] = /^charts\/([^/]+)(?:\/(.+))?$/.exec(path) ?? [];
    if (name === '') own.set(path, bytes);
    // As in Helm, these are ignored.
    else if (/^[._]/.test(name)) continue;
    else if (rest !== undefined) {
      const chart = inner.get(name) ?? new Map<string, Uint8Array>();
      chart.set(rest, bytes);
      inner.set(name, chart);
    } else if (name.endsWith('.tgz')) archives.set(name, bytes);
  }
  const file = (name: string): string => `${place}/${name}`;
  const metadata = textOfFile(own, 'Chart.yaml', file('Chart.yaml'));
  if (metadata === undefined)
    throw new ClusterError('NOT_FOUND', `${place} is not a chart: it has no Chart.yaml`);
  const charts: Chart[] = [];
  for (const [name, content] of inner)
    charts.push(await readChart(file(`charts/${name}`), content, unpack, depth + 1));
  for (const [name, bytes] of archives) {
    const at = file(`charts/${name}`);
    charts.push(await readChart(at, await unpack(at, bytes), unpack, depth + 1));
  }
  const values = textOfFile(own, 'values.yaml', file('values.yaml')) ?? '';
  const schema = textOfFile(own, 'values.schema.json', file('values.schema.json'));
  // Helm lets the last one count, and published charts have such mistakes.
  const mayRepeatKeys = likelyFormat({ files: own, charts }) === 'kubernetes';
  const requirements = file('requirements.yaml');
  return {
    metadata: withRequirements(
      parseMetadata(file('Chart.yaml'), metadata),
      requirements,
      textOfFile(own, 'requirements.yaml', requirements),
    ),
    defaults: readChartYaml(file('values.yaml'), values, { mayRepeatKeys }),
    schema: parseSchema(file('values.schema.json'), schema),
    files: own,
    charts,
  };
}

/** Overrides the chart's version and appVersion, in its Chart.yaml too. */
export function withVersions(
  chart: Chart,
  { version, appVersion }: Readonly<Record<'version' | 'appVersion', string | undefined>>,
): Chart {
  const document = parseDocument(textOfFile(chart.files, 'Chart.yaml') ?? '');
  if (version !== undefined) document.set('version', version);
  if (appVersion !== undefined) document.set('appVersion', appVersion);
  const text = document.toString({ lineWidth: 0 });
  const files = new Map(chart.files).set('Chart.yaml', new TextEncoder().encode(text));
  const { dependencies: present } = chart.metadata;
  return {
    ...chart,
    files,
    metadata: { ...parseMetadata('Chart.yaml', text), dependencies: present },
  };
}
