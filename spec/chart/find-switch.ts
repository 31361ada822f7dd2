/** Finds what turns a template off: from its conditions, or else by rendering the chart without likely values. */
import { ClusterError } from '#lib';
import { chartSwitch, isSwitch } from '../kubernetes/switches.ts';
import type { RenderedChart } from './render-chart.ts';
import { resolveValues } from './resolve-values.ts';
import type { ResolvedChart } from './resolve-values.ts';
import { isValues, overlay, valuesWith } from './values.ts';
import type { Values } from './values.ts';

export interface Renderer {
  readonly resolved: ResolvedChart;
  readonly render: (resolved: ResolvedChart) => RenderedChart;
}

const renderingsMax = 24;

/** The paths of the switches that are on. Some charts write `-` for a default that is decided elsewhere. */
const switchesIn = (values: Values, prefix = ''): readonly string[] =>
  Object.entries(values).flatMap(([key, value]) => {
    if (!/^[\w-]+$/.test(key)) return [];
    if (isValues(value)) return switchesIn(value, `${prefix}${key}.`);
    return (value === true || value === '-') && isSwitch(key) ? prefix + key : [];
  });

const hasObjects = ({ text }: { readonly text: string }): boolean => /^kind:/m.test(text);

/** `crdsFlag`: how the user leaves out the `crds` folders. */
export function switchFinder(
  { crds, folders }: RenderedChart,
  { resolved, render }: Renderer,
  crdsFlag: string,
): (file: string) => string | undefined {
  /** The templates that still render objects without a switch. Undefined if the chart fails without it. */
  const tried = new Map<string, readonly string[] | undefined>();
  const leftWithout = (path: string): readonly string[] | undefined => {
    if (tried.has(path) || tried.size >= renderingsMax) return tried.get(path);
    tried.set(path, undefined);
    try {
      const given = overlay(resolved.given, valuesWith(path, false));
      const { documents } = render(resolveValues(resolved.chart, given));
      tried.set(
        path,
        documents.filter(hasObjects).map((one) => one.path),
      );
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
    }
    return tried.get(path);
  };
  const byTrial = (file: string): string | undefined => {
    const words = `${file.slice(file.indexOf('/'))} rbac`.toLowerCase().replaceAll('-', '');
    const [narrowest] = switchesIn(resolved.values)
      .filter((path) =>
        path
          .toLowerCase()
          .replaceAll('-', '')
          .split('.')
          .some((key) => words.includes(key)),
      )
      .map((path) => ({ path, left: leftWithout(path) ?? [file] }))
      .filter(({ left }) => !left.includes(file))
      .sort((a, b) => b.left.length - a.left.length);
    return narrowest && `${narrowest.path}=false`;
  };
  return (file) => {
    if (crds.some(({ path }) => path === file)) return crdsFlag;
    const folder = folders.findLast(({ path }) => file.startsWith(`${path}/`));
    const source = new TextDecoder().decode(folder?.files.get(file.slice(folder.path.length + 1)));
    return chartSwitch(file, source, folder?.condition) ?? byTrial(file);
  };
}
