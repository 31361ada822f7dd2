/** Finds errors in a chart without a cluster. */
import { basename } from '../paths.ts';
import { UsageErrors, messageOf } from '#lib';
import { checkValues } from './check-values.ts';
import type { Chart } from './chart.ts';
import { renderChart } from './render-chart.ts';
import { resolveValues } from './resolve-values.ts';
import type { Values } from './values.ts';
import { kubernetesStack } from './kubernetes-release.ts';
import type { KubernetesOptions } from './kubernetes-release.ts';
import type { Release } from './template-data.ts';

export interface Finding {
  readonly severity: 'INFO' | 'WARNING' | 'ERROR';
  readonly text: string;
}

/** `path` is absolute. `open` throws if the chart cannot be read. */
export async function lintChart(
  path: string,
  values: Values,
  open: () => Promise<Chart>,
  environment: Omit<KubernetesOptions, 'warn'> & Pick<Release, 'namespace'>,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const find = (severity: Finding['severity'], text: string): unknown =>
    findings.push({ severity, text });
  try {
    const chart = await open();
    const { metadata, files, schema } = chart;
    const folder = basename(path);
    if (!path.endsWith('.tgz') && folder !== metadata.name)
      find(
        'ERROR',
        `Chart.yaml: chart name ${metadata.name} does not match directory name ${folder}`,
      );
    if (metadata.description === '') find('INFO', 'Chart.yaml: a description is recommended');
    if (!files.has('values.yaml')) find('INFO', 'values.yaml: file does not exist');
    if (schema === undefined) find('INFO', 'values.schema.json: file does not exist');
    if (metadata.deprecated) find('WARNING', 'Chart.yaml: the chart is deprecated');
    if (metadata.type === 'library') return findings;
    const resolved = resolveValues(chart, values);
    await checkValues(resolved);
    const needed = new Set<string>();
    const { namespace } = environment;
    const release = { name: 'test-release', namespace, revision: 1, isUpgrade: false };
    const rendered = renderChart(resolved, release, {
      ...environment,
      onRefusal: (message) => needed.add(message),
    });
    for (const message of needed) find('INFO', `templates: needs values: ${message}`);
    if (rendered.documents.length === 0) find('ERROR', 'templates: nothing is rendered');
    else if (needed.size === 0 && rendered.format === 'kubernetes') {
      const warn = (text: string): unknown => find('WARNING', text);
      const render = (one: typeof resolved) => renderChart(one, release, environment);
      kubernetesStack(rendered, release, undefined, { resolved, render }, { ...environment, warn });
    } else if (needed.size === 0) {
      // Loaded only for Compose charts, to keep the start short.
      const { stackOf } = await import('./release-spec.ts');
      const stack = await stackOf('test-release', rendered, { ...environment, isChecked: true });
      for (const warning of stack.warnings) find('WARNING', warning);
    }
  } catch (error) {
    const errors = error instanceof UsageErrors ? error.lines : [messageOf(error)];
    for (const line of errors) find('ERROR', line);
  }
  return findings;
}
