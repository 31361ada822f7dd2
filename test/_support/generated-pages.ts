/** The pages of the manual that come from the code: help texts, metrics, alerts, roles and Kubernetes' fields. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { helpText } from '#daemon/options/options';
import { permissions, roles as ranks } from '#manager/access/roles/permissions';
import { tsctlHelp } from '#packaging/help-texts';
import { otherKinds, supportTables } from '#spec/kubernetes/kinds';
import { yes } from '#spec/kubernetes/support';
import type { SupportTable } from '#spec/kubernetes/support';
import { readMetrics } from './compatibility/metric-promises.ts';

const project = join(import.meta.dirname, '../..');
const mark = '<!-- `make docs` writes the rest of this page from the code. -->\n';
const helpWidth = 110;

interface Alerts {
  readonly groups: readonly {
    readonly rules: readonly {
      readonly alert: string;
      readonly for?: string;
      readonly annotations: { readonly summary: string };
    }[];
  }[];
}

const row = (...cells: readonly string[]): string =>
  `| ${cells.map((cell) => cell.replaceAll(/[|<*]/g, '\\$&')).join(' | ')} |\n`;
const head = (...titles: readonly string[]): string =>
  `${row(...titles)}${'|---'.repeat(titles.length)}|\n`;

async function commands(): Promise<string> {
  const helps = [...(await tsctlHelp(helpWidth)), { name: 'tesserad', text: helpText() }];
  // In the order of the alphabet, every command follows its group.
  const sorted = helps.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const isTop = (name: string): boolean => name.split(' ').length <= 2;
  const links = sorted
    .filter(({ name }) => isTop(name))
    .map(({ name }) => `[${name.replace('tsctl ', '')}](#${name.replace(' ', '-')})`);
  const sections = sorted.map(
    ({ name, text }) =>
      `\n${isTop(name) ? '##' : '###'} ${name}\n\n\`\`\`\n${text.trim()}\n\`\`\`\n`,
  );
  return `\n${links.join(',\n')}\n${sections.join('')}`;
}

async function monitoring(): Promise<string> {
  const file = readFileSync(join(project, 'charts/prometheus/files/alerts.yaml'), 'utf8');
  let text = `\n${head('alert', 'after', 'meaning')}`;
  for (const rule of (parse(file) as Alerts).groups.flatMap(({ rules }) => rules)) {
    const summary = rule.annotations.summary.replaceAll(
      /\{\{ \$(?:labels\.)?(\w+).*?\}\}B?/g,
      (_, label: string) => label.toUpperCase(),
    );
    text += row(rule.alert, rule.for ?? '', summary);
  }
  text += `\n## Metrics\n\n${head('name', 'type and labels', 'meaning')}`;
  for (const line of (await readMetrics()).toSorted()) {
    const [, name = '', type = '', help = ''] = /^(\S+) (.*?)\t(.*)$/.exec(line) ?? [];
    text += row(`\`${name}\``, type, help);
  }
  return text;
}

function roles(): string {
  const names = Object.keys(ranks);
  let text = `\n${head('resource', ...names.map((name) => name.replace('anyone', 'any role or none')))}`;
  for (const [resource, all] of Map.groupBy(permissions, (one) => one.resource)) {
    const verbsOf = (name: string): string =>
      all
        .filter(({ role }) => role === name)
        .map(({ verb, isClusterWide }) => `${verb}${isClusterWide ? ' †' : ''}`)
        .join(', ');
    text += row(resource, ...names.map(verbsOf));
  }
  return text;
}

/** Fields that share level and note share a row. */
function kubernetes(): string {
  const rowsOf = (table: SupportTable): string => {
    const groups = Map.groupBy(Object.entries(table), ([, { level, note }]) => level + note);
    const rows = [...groups.values()].map((fields) => {
      const { level, note } = fields[0]?.[1] ?? yes;
      const names = fields.map(([path, { except = [] }]) =>
        except.length === 0 ? `\`${path}\`` : `\`${path}\` other than ${except.join(', ')}`,
      );
      return { level, text: row(names.join(', '), level, note) };
    });
    const levels = ['yes', 'translated', 'no effect', 'ignored', 'refused'];
    return levels
      .flatMap((one) => rows.filter(({ level }) => level === one).map(({ text }) => text))
      .join('');
  };
  const sections = Object.entries(supportTables).map(
    ([name, table]) =>
      `\n### ${/^[A-Z]/.test(name) ? name : `Fields of a ${name}`}\n\n${head('field', 'support', 'note')}${rowsOf(table)}`,
  );
  const others = `${head('kind or API group', 'support', 'note')}${rowsOf(otherKinds)}`;
  return `${sections.join('')}\n### Other kinds\n\n${others}`;
}

/** By path. What stands before the mark in a page is written by hand. */
export async function generatedPages(): Promise<ReadonlyMap<string, string>> {
  const pages = new Map<string, string>();
  for (const [page, generate] of Object.entries({
    'docs/reference/commands.md': commands,
    'docs/reference/kubernetes-fields.md': kubernetes,
    'docs/reference/monitoring.md': monitoring,
    'docs/reference/roles.md': roles,
  })) {
    const path = join(project, page);
    const [introduction] = readFileSync(path, 'utf8').split(mark);
    pages.set(path, `${introduction}${mark}${await generate()}`);
  }
  return pages;
}
