/** Tells Compose charts from Kubernetes charts. Nothing in Chart.yaml says which one a chart is. */
import type { ChartFormat } from './chart-functions-io.ts';

interface ChartTree {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly charts: readonly ChartTree[];
}

interface Text {
  readonly path: string;
  readonly text: string;
}

export const isPartial = (path: string): boolean => /\/_[^/]*$/.test(path);

export const isYaml = ({ path }: Text): boolean => /\.ya?ml$/.test(path);

const hasServices = (file: Text): boolean =>
  isYaml(file) && !isPartial(file.path) && /^services:/m.test(file.text);

/** Other files, such as those that a Compose chart mounts, may be manifests without the chart being one. */
const hasObjects = (file: Text): boolean =>
  (isYaml(file) || isPartial(file.path)) &&
  /(?:^|[{,]) *"?apiVersion"?:/m.test(file.text) &&
  /(?:^|[{,]) *"?kind"?:/m.test(file.text);

const decoder = new TextDecoder();

const templatesOf = ({ files, charts }: ChartTree): readonly Text[] => [
  ...[...files]
    .filter(([path]) => path.startsWith('templates/'))
    .map(([path, bytes]) => ({ path, text: decoder.decode(bytes) })),
  ...charts.flatMap(templatesOf),
];

/** From the text of the templates. It is rarely wrong, and `renderedFormat` corrects it then. */
export function likelyFormat(chart: ChartTree): ChartFormat {
  const templates = templatesOf(chart);
  // A template of a manifest can define the text of a file that has this key.
  const isCompose = templates.some((one) => hasServices(one) && !/^kind:/m.test(one.text));
  return !isCompose && templates.some(hasObjects) ? 'kubernetes' : 'compose';
}

const composeKey = /^x-|\b(?:services|include|volumes|networks|secrets|configs)["']? *:/m;

/** Undefined if the files are neither. */
export function renderedFormat(files: readonly Text[]): ChartFormat | undefined {
  const isManifest = (file: Text): boolean =>
    hasObjects(file) && /^(?: *\{|"?kind"?:)/m.test(file.text);
  if (!files.some(hasServices) && files.some(isManifest)) return 'kubernetes';
  return files.some((one) => isYaml(one) && composeKey.test(one.text)) ? 'compose' : undefined;
}
