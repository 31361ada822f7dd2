/** Decides which of a chart's dependencies are enabled, and computes the values for each chart. */
import { ClusterError } from '#lib';
import { matchesVersion } from './chart-functions-io.ts';
import type { ChartFormat } from './chart-functions-io.ts';
import { likelyFormat } from './chart-format.ts';
import type { Chart, ChartDependency } from './chart.ts';
import { isValues, mergeValues, overlay, valueAt, valuesWith } from './values.ts';
import type { Values } from './values.ts';

/** A chart with its values and its enabled dependencies. */
export interface ResolvedChart {
  readonly chart: Chart;
  /** The alias, or the name of the chart. */
  readonly name: string;
  readonly values: Values;
  readonly charts: readonly ResolvedChart[];
  /** What `values` was made from, besides the defaults. */
  readonly given: Values;
  /** Whose rules it was made by. */
  readonly format: ChartFormat;
}

interface Used {
  readonly name: string;
  readonly chart: Chart;
  readonly dependency: ChartDependency | undefined;
}

/** Matches the `charts` folder to the dependencies in Chart.yaml. Subcharts that are not listed there are enabled too. */
function usedCharts({ metadata, charts }: Chart): readonly Used[] {
  const listed = metadata.dependencies.map((dependency): Used => {
    const found = charts.find((one) => fits(one, dependency));
    if (found === undefined)
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `chart ${metadata.name} depends on ${dependency.name} ${dependency.version}, which is missing in its charts/ directory`,
      );
    return { name: dependency.alias ?? dependency.name, chart: found, dependency };
  });
  const known = new Set(metadata.dependencies.map(({ name }) => name));
  const others = charts
    .filter((chart) => !known.has(chart.metadata.name))
    .map((chart): Used => ({ name: chart.metadata.name, chart, dependency: undefined }));
  return [...listed, ...others];
}

export const fits = ({ metadata }: Chart, { name, version }: ChartDependency): boolean =>
  metadata.name === name && (version === '' || matchesVersion(version, metadata.version));

/** The first condition that has a value decides. Otherwise the tags do: one true tag is enough. */
function isOn(dependency: ChartDependency | undefined, values: Values, top: Values): boolean {
  if (dependency === undefined) return true;
  for (const path of dependency.condition.split(',')) {
    const value = path === '' ? undefined : valueAt(values, path.trim());
    if (typeof value === 'boolean') return value;
  }
  const tags = dependency.tags
    .map((tag) => valueAt(top, `tags.${tag}`))
    .filter((value) => typeof value === 'boolean');
  return tags.length === 0 || tags.includes(true);
}

/** Keeps nulls in dependency and global values, so that they can remove the subcharts' defaults. */
function mergeFor(used: readonly Used[], base: Values, over: Values): Values {
  const names = ['global', ...used.map(({ name }) => name)];
  const own = names.flatMap((name) => {
    const [old, given] = [valueOf(base, name), valueOf(over, name)];
    return isValues(old) && isValues(given)
      ? [[name, overlay(old, given)] as const]
      : isValues(given)
        ? [[name, given] as const]
        : [];
  });
  return { ...mergeValues(base, over), ...Object.fromEntries(own) };
}

const valueOf = (values: Values, key: string): unknown =>
  Object.hasOwn(values, key) ? values[key] : undefined;

/** Adds the defaults of all dependencies, since conditions can refer to them. */
function withDefaults(used: readonly Used[], values: Values): Values {
  const own = used.flatMap(({ name, chart }) => {
    const given = valueOf(values, name) ?? {};
    if (!isValues(given)) return [];
    const inner = usedCharts(chart);
    return [[name, withDefaults(inner, mergeFor(inner, chart.defaults, given))] as const];
  });
  return { ...values, ...Object.fromEntries(own) };
}

/** Values that a dependency passes to its parent through `import-values`. On conflict, the first one wins. */
function importsOf({ dependency }: Used, child: Values): Values {
  let imported: Values = {};
  for (const one of dependency?.['import-values'] ?? []) {
    const path = typeof one === 'string' ? `exports.${one}` : one.child;
    const value = valueAt(child, path);
    if (!isValues(value)) continue;
    const target = typeof one === 'string' ? '.' : one.parent;
    imported = mergeValues(target === '.' ? value : valuesWith(target, value), imported);
  }
  return imported;
}

const globalsOf = ({ global }: Values): Values => (isValues(global) ? global : {});

/** `given`: the user's values, or for a dependency the values from its parent. */
function resolveChart(
  chart: Chart,
  given: Values,
  format: ChartFormat,
  name: string,
  top?: Values,
): ResolvedChart {
  const all = usedCharts(chart);
  const before = mergeFor(all, chart.defaults, given);
  const known = withDefaults(all, before);
  const used = all.filter(({ dependency }) => isOn(dependency, known, top ?? before));
  const resolve = (one: Used, values: Values): ResolvedChart => {
    const own = valueOf(values, one.name);
    if (own !== undefined && !isValues(own))
      throw new ClusterError(
        'INVALID_ARGUMENT',
        `${one.name}: the values for chart ${one.chart.metadata.name} must be a map`,
      );
    // The parent's globals take precedence.
    const global = overlay(globalsOf(own ?? {}), globalsOf(values));
    return resolveChart(one.chart, { ...own, global }, format, one.name, top ?? before);
  };
  // Helm imports only what the charts say, not what the user gives to a dependency.
  const exporting = format === 'kubernetes' ? chart.defaults : before;
  const imported = used
    .filter(({ dependency }) => dependency?.['import-values'].length)
    .map((one) => importsOf(one, resolve(one, exporting).values))
    .reduce((first, next) => mergeValues(next, first), {});
  let values = mergeFor(all, mergeFor(all, imported, chart.defaults), given);
  const charts = used.map((one) => resolve(one, values));
  values = charts.reduce((sum, one) => ({ ...sum, [one.name]: one.values }), values);
  return {
    chart,
    name,
    values: { ...values, global: mergeValues({}, globalsOf(values)) },
    charts,
    given,
    format,
  };
}

/** The user's nulls that remove no default. */
function newNulls(given: Values, defaults: unknown): Values {
  const entries = Object.entries(given).flatMap(([key, value]): [string, unknown][] => {
    const old = isValues(defaults) ? valueOf(defaults, key) : undefined;
    if (isValues(value)) return [[key, newNulls(value, old)]];
    return value === null && (old ?? null) === null ? [[key, null]] : [];
  });
  return Object.fromEntries(entries);
}

function withValues(resolved: ResolvedChart, values: Values): ResolvedChart {
  const charts = resolved.charts.map((one) => withValues(one, values[one.name] as Values));
  return { ...resolved, values, charts };
}

/** `given`: the user's values. */
export function resolveValues(
  chart: Chart,
  given: Values,
  format = likelyFormat(chart),
): ResolvedChart {
  const resolved = resolveChart(chart, given, format, chart.metadata.name);
  if (format === 'compose') return resolved;
  // As in Helm: null defaults are absent, the user's other nulls stay, and `global` exists only if someone sets it.
  const defaults = withDefaults(usedCharts(chart), chart.defaults);
  const { global, ...others } = overlay(
    newNulls(given, defaults),
    mergeValues({}, resolved.values),
  );
  const hasGlobal = (given['global'] ?? defaults['global'] ?? null) !== null;
  return withValues(resolved, hasGlobal ? { ...others, global } : others);
}
