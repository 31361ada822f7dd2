/** Renders the templates of a chart and its dependencies to Compose documents or Kubernetes manifests. */
import { ClusterError, version } from '#lib';
import { capabilitiesFor } from './capabilities.ts';
import type { CapabilityOptions } from './capabilities.ts';
import { isPartial, isYaml, renderedFormat } from './chart-format.ts';
import { chartTemplates, withoutNoValue } from './chart-functions-io.ts';
import { textOfFile } from './chart.ts';
import type { ChartFiles } from './chart.ts';
import { resolveValues } from './resolve-values.ts';
import type { ResolvedChart } from './resolve-values.ts';
import { templateData } from './template-data.ts';
import type { Release } from './template-data.ts';
import type { Values } from './values.ts';
import type { ChartEnvironment, ChartFormat, Lookup } from './chart-functions-io.ts';

export interface RenderedFile {
  /** E.g. `web/templates/compose.yaml`. */
  readonly path: string;
  readonly text: string;
}

/** A chart or dependency, whose documents refer to its files. */
export interface ChartFolder {
  readonly path: string;
  readonly files: ChartFiles;
  /** The value that turns this dependency off, as its parent names it. Empty if it has none. */
  readonly condition: string;
}

export interface RenderedChart {
  readonly format: ChartFormat;
  /** One for each template that renders something. Kubernetes: all of them, with hooks and tests. */
  readonly documents: readonly RenderedFile[];
  /** Kubernetes: the files in the `crds` folders, which are not templates. */
  readonly crds: readonly RenderedFile[];
  /** Compose: non-YAML templates that documents refer to, as in `file: ./nginx.conf`. */
  readonly files: readonly RenderedFile[];
  readonly folders: readonly ChartFolder[];
  /** Compose: services from templates/tests, which `chart test` runs. */
  readonly tests: readonly RenderedFile[];
  /** Rendered NOTES.txt; empty if there is none. */
  readonly notes: string;
}

export interface RenderOptions extends ChartEnvironment, CapabilityOptions {
  /** For linting: receives the messages of `required` and `fail`, which otherwise abort rendering. */
  readonly onRefusal?: (message: string) => void;
  /** Without it, `lookup` finds nothing, as in `helm template`. */
  readonly lookup?: Lookup | undefined;
}

interface ChartTemplate {
  readonly path: string;
  readonly text: string;
  readonly data: Values;
  readonly basePath: string;
  readonly isRoot: boolean;
}

/** About ten seconds of work, and more output than a project may contain. */
const limits = { stepsMax: 20_000_000, lengthMax: 16_000_000 };

/** Dependencies' templates come first. */
function templatesOf(
  resolved: ResolvedChart,
  data: Values,
  path: string,
  isRoot: boolean,
): readonly ChartTemplate[] {
  const subcharts = data['Subcharts'] as Readonly<Record<string, Values>>;
  const inner = resolved.charts.flatMap((one) =>
    templatesOf(one, subcharts[one.name] ?? {}, `${path}/charts/${one.name}`, false),
  );
  const { files, metadata } = resolved.chart;
  const own = [...files.keys()]
    .filter((name) => name.startsWith('templates/'))
    .toSorted()
    .map(
      (name): ChartTemplate => ({
        path: `${path}/${name}`,
        text: textOfFile(files, name, `${path}/${name}`) ?? '',
        data,
        basePath: `${path}/templates`,
        isRoot,
      }),
    )
    // A library chart contributes only its named templates.
    .filter(({ path: at }) => metadata.type !== 'library' || isPartial(at));
  return [...inner, ...own];
}

const depthOf = ({ path }: ChartTemplate): number => path.split('/').length;

/**
 * The order in which templates are parsed and rendered. As in Helm, among definitions with the same name the one in the
 * shallowest folder wins, so a chart can override its dependencies; at the same depth, the first by name wins.
 */
const inOrder = (all: readonly ChartTemplate[]): readonly ChartTemplate[] =>
  all
    .map((one) => ({ one, depth: depthOf(one) }))
    .sort((a, b) => b.depth - a.depth || (a.one.path < b.one.path ? 1 : -1))
    .map(({ one }) => one);

/** The chart itself comes first. */
const foldersOf = (
  { chart, charts }: ResolvedChart,
  path: string,
  condition = '',
): readonly ChartFolder[] => [
  { path, files: chart.files, condition },
  ...charts.flatMap((one) => {
    const listed = chart.metadata.dependencies.find(
      ({ alias, name }) => (alias || name) === one.name,
    );
    return foldersOf(one, `${path}/charts/${one.name}`, listed?.condition.split(',')[0]?.trim());
  }),
];

const isBlank = (text: string): boolean =>
  text.split('\n').every((line) => /^\s*(?:#.*|---\s*)?$/.test(line));

/**
 * In Compose documents, a dollar sign starts a variable. Charts use values instead, so whatever a template or a user
 * writes is kept literally.
 */
const escaped = (text: string): string => text.replaceAll('$', '$$$$');

const isNotes = ({ path }: RenderedFile): boolean => path.endsWith('/NOTES.txt');

/** The rendered templates, without partials and the notes of dependencies. */
function renderFiles(
  resolved: ResolvedChart,
  release: Release,
  options: RenderOptions,
): readonly RenderedFile[] {
  const { format, chart } = resolved;
  const isCompose = format === 'compose';
  const capabilities = isCompose
    ? { TesseraVersion: version }
    : capabilitiesFor(chart.metadata, options);
  const data = templateData(
    resolved,
    structuredClone(resolved.values),
    release,
    capabilities,
    true,
  );
  const all = templatesOf(resolved, data, resolved.name, true);
  const templates = chartTemplates({ ...options, format, limits });
  const ordered = inOrder(all);
  for (const { path, text } of ordered) templates.add(path, text);
  const texts = new Map<string, string>();
  for (const one of ordered) {
    const { path, data: own } = one;
    // Helm renders the notes of dependencies without showing them: charts check their values there.
    const isHidden = isNotes(one) && !one.isRoot;
    if (isPartial(path) || (isHidden && isCompose)) continue;
    const Template = { Name: path, BasePath: one.basePath };
    // In Helm, what one template sets in `$` is there for the next.
    const text = isCompose
      ? templates.render(path, { ...own, Template })
      : withoutNoValue(templates.render(path, Object.assign(own, { Template })));
    if (!isHidden) texts.set(path, text);
  }
  return all.flatMap(({ path }) => {
    const text = texts.get(path);
    return text === undefined ? [] : [{ path, text }];
  });
}

const notesOf = (files: readonly RenderedFile[]): string =>
  files.find(({ path }) => path.endsWith('/templates/NOTES.txt'))?.text.trim() ?? '';

function composeChart(
  files: readonly RenderedFile[],
  folders: readonly ChartFolder[],
): RenderedChart {
  const documents = files
    .filter((one) => isYaml(one) && !isBlank(one.text))
    .map(({ path, text }) => ({ path, text: escaped(text) }));
  const isTest = ({ path }: RenderedFile): boolean => path.includes('/templates/tests/');
  return {
    format: 'compose',
    documents: documents.filter((one) => !isTest(one)),
    crds: [],
    tests: documents.filter(isTest),
    files: files.filter((one) => !isYaml(one)),
    folders,
    notes: notesOf(files),
  };
}

/** Helm splits at `---` and trims each document before it reads YAML, so charts get away with `---kind: Pod`. */
const withPlainStarts = (text: string): string =>
  text
    .replace(/^---[ \t]*(?=\S)/gm, '---\n')
    .replace(/(?:^|\n---)\s*/g, (all) => all.replace(/[ \t]/g, ''));

function kubernetesChart(
  files: readonly RenderedFile[],
  folders: readonly ChartFolder[],
): RenderedChart {
  const crds = folders.flatMap(({ path, files: own }) =>
    [...own.keys()]
      .filter((name) => /^crds\/.*\.(?:ya?ml|json)$/.test(name))
      .map((name) => ({
        path: `${path}/${name}`,
        text: textOfFile(own, name, `${path}/${name}`) ?? '',
      })),
  );
  const documents = files
    .filter((one) => !isNotes(one) && one.text.trim() !== '')
    .map(({ path, text }) => ({ path, text: withPlainStarts(text) }));
  const notes = notesOf(files);
  return { format: 'kubernetes', documents, crds, tests: [], files: [], folders, notes };
}

/** INVALID_ARGUMENT for errors in templates, with file and line. */
export function renderChart(
  resolved: ResolvedChart,
  release: Release,
  options: RenderOptions = {},
): RenderedChart {
  if (resolved.chart.metadata.type === 'library')
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `${resolved.name} is a library chart and cannot be installed: use it as a dependency`,
    );
  const first = renderFiles(resolved, release, options);
  const found = renderedFormat(first);
  // Only what is recognisably Compose keeps the rules of Compose charts.
  const rules = found ?? 'kubernetes';
  const again =
    rules === resolved.format ? undefined : resolveValues(resolved.chart, resolved.given, rules);
  const files = again === undefined ? first : renderFiles(again, release, options);
  const folders = foldersOf(resolved, resolved.name);
  return (found ?? resolved.format) === 'compose'
    ? composeChart(files, folders)
    : kubernetesChart(files, folders);
}
