/** Converts `--help` output to man page source (roff). */

export interface ManPage {
  readonly name: string;
  readonly section: number;
  readonly summary: string;
  readonly version: string;
  /** Help for the program, then for its commands. */
  readonly texts: readonly { readonly name: string; readonly text: string }[];
  readonly files: Readonly<Record<string, string>>;
  readonly seeAlso: string;
}

/** Keeps hyphens as typed, and lines that begin with '.' or "'" from being parsed as requests. */
const escaped = (text: string): string =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/^(?=[.'])/, '\\&');

const macro = (name: string, text: string): string =>
  `.${name} "${escaped(text).replaceAll('"', '\\(dq')}"`;

const item = (term: string, text: string): readonly string[] => [
  '.TP',
  `\\fB${escaped(term)}\\fR`,
  escaped(text),
];

/** Indented lines: a list in two columns (flags, arguments, commands), or an example. */
function blockLines(heading: string, lines: readonly string[]): readonly string[] {
  const rows = lines.map((line) => /^ {2}(\S+(?: \S+)*) {2,}(\S.*)$/.exec(line));
  if (/^(?:Examples?|Aliases)\b/.test(heading) || rows.includes(null))
    return ['.PP', '.nf', '.RS 4', ...lines.map((line) => escaped(line.slice(2))), '.RE', '.fi'];
  return rows.flatMap((row) => item(row?.[1] ?? '', row?.[2] ?? ''));
}

function bodyLines(text: string): readonly string[] {
  const output: string[] = [];
  const lines = text.trimEnd().split('\n');
  let heading = '';
  for (let at = 0; at < lines.length; ) {
    const line = lines[at] ?? '';
    if (!line.startsWith('  ')) {
      if (line === '') output.push('.PP');
      else output.push(line.endsWith(':') ? `\\fB${escaped(line)}\\fR` : escaped(line));
      if (line !== '') heading = line;
      at++;
      continue;
    }
    // Examples may contain empty lines.
    let end = at;
    while (/^(?: {2}|$)/.test(lines[end] ?? '-')) end++;
    while (lines[end - 1] === '') end--;
    output.push(...blockLines(heading, lines.slice(at, end)));
    at = end;
  }
  return output;
}

/** Separates the usage line from the rest. */
function split(text: string): { readonly usage: string; readonly rest: string } {
  const [, usage = '', rest = ''] = /^Usage: (.*)\n+([\s\S]*)$/.exec(text) ?? [];
  return { usage, rest };
}

export function manPage(page: ManPage): string {
  const [program, ...commands] = page.texts.map(({ name, text }) => ({ name, ...split(text) }));
  const title = [page.name.toUpperCase(), page.section, '""', `"Tessera ${page.version}"`];
  const lines = [
    `.TH ${title.join(' ')}`,
    '.SH NAME',
    `${page.name} \\- ${escaped(page.summary)}`,
    '.SH SYNOPSIS',
    escaped(program?.usage ?? ''),
    '.SH DESCRIPTION',
    ...bodyLines(program?.rest ?? ''),
    ...(commands.length === 0 ? [] : ['.SH COMMANDS']),
    ...commands.flatMap(({ name, usage, rest }) => [
      macro('SS', name),
      escaped(usage),
      '.PP',
      ...bodyLines(rest),
    ]),
    '.SH FILES',
    ...Object.entries(page.files).flatMap(([path, text]) => item(path, text)),
    '.SH SEE ALSO',
    page.seeAlso,
  ];
  return `${lines.join('\n')}\n`;
}
