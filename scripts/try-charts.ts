/**
 * Takes each chart in a folder, unpacked and with its dependencies, and prints whether it renders to what `helm template`
 * gives, and whether it converts or what its user is told. Usage: `node scripts/try-charts.ts [--ci] [--warnings] FOLDER
 * [NAME...]`. `--ci` also tries each file in a chart's `ci` folder as values.
 */
import { existsSync, globSync, readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { UsageErrors, messageOf } from '#lib';
import { openChart } from '#client/checkout/open-chart-io';
import { chartEnvironment } from '#cli/chart/value-flags';
import { readChartYaml } from '#spec/chart/chart';
import { checkValues } from '#spec/chart/check-values';
import { manifestsOf } from '#spec/chart/manifests';
import { prepareRelease } from '#spec/chart/release-spec';
import { renderChart } from '#spec/chart/render-chart';
import { resolveValues } from '#spec/chart/resolve-values';
import { firstDifference, helmApiVersions, helmTemplate } from './helm.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { ci: { type: 'boolean' }, warnings: { type: 'boolean' } },
});
const [folder, ...chosen] = positionals;
if (folder === undefined)
  throw new Error('usage: try-charts.ts [--ci] [--warnings] FOLDER [NAME...]');

const release = { name: 'rel', revision: 1, isUpgrade: false };
const pull = ({ reference }: { readonly reference: string }): Promise<never> =>
  Promise.reject(new Error(`${reference} is missing in the charts directory`));

const linesOf = (error: unknown): readonly string[] =>
  error instanceof UsageErrors ? error.lines : [messageOf(error)];

interface Verdict {
  readonly words: readonly string[];
  readonly details: readonly string[];
}

async function judge(path: string, file: string | undefined): Promise<Verdict> {
  const args = [release.name, path, ...(file === undefined ? [] : ['--values', file])];
  let helm: string;
  try {
    helm = helmTemplate(args);
  } catch (error) {
    return { words: ['fails in Helm'], details: linesOf(error) };
  }
  const [words, details]: [string[], string[]] = [[], []];
  try {
    const chart = await openChart({ reference: path, version: '' }, pull);
    const given = file === undefined ? {} : readChartYaml(file, readFileSync(file, 'utf8'));
    const resolved = resolveValues(chart, given);
    await checkValues(resolved);
    const render = (apiVersions: readonly string[]): string =>
      manifestsOf(renderChart(resolved, release, { ...chartEnvironment, apiVersions }).documents)
        .map((one) => `---\n# Source: ${one.path}\n${one.text}\n`)
        .join('');
    const ours = render([]);
    const again = firstDifference(ours, helm, helm) === undefined ? helm : helmTemplate(args);
    const difference = firstDifference(ours, helm, again);
    if (difference === undefined) words.push('equal');
    else {
      const other = firstDifference(render(helmApiVersions()), helm, again);
      words.push(other === undefined ? "equal with Helm's API versions" : 'differs');
      details.push(other ?? difference);
    }
    const warn = (text: string): unknown => flags.warnings && details.push(`warning: ${text}`);
    await prepareRelease(chart, given, release, { ...chartEnvironment, isChecked: true, warn });
    words.push('converts');
  } catch (error) {
    words.push(words.length === 0 ? 'does not render' : 'refused');
    details.push(...linesOf(error));
  }
  return { words, details };
}

const counts = new Map<string, number>();
for (const name of chosen.length > 0 ? chosen : readdirSync(folder).toSorted()) {
  const path = join(folder, name);
  if (!existsSync(join(path, 'Chart.yaml'))) continue;
  const files = flags.ci ? globSync(join(path, 'ci/*.{yaml,yml}')).toSorted() : [];
  for (const file of [undefined, ...files]) {
    const { words, details } = await judge(path, file);
    console.log(`${file === undefined ? name : relative(folder, file)}: ${words.join(', ')}`);
    for (const detail of details) console.log(detail.replace(/^/gm, '    '));
    for (const word of ['tried', ...words]) counts.set(word, (counts.get(word) ?? 0) + 1);
  }
}
console.log([...counts].map(([word, count]) => `${word}: ${count}`).join(', '));
process.exitCode = counts.has('differs') || counts.has('does not render') ? 1 : 0;
