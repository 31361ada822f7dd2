import test from 'ava';
import { documentedOptions } from '#daemon/options/options';
import { tsctlHelp } from '#packaging/help-texts';
import { manPage } from '#packaging/man-page';
import { tesseradPage, tsctlPage } from '#packaging/package-files';

/** The page as rendered for a reader. */
const shown = (roff: string): string => roff.replaceAll(/\\f[BR]/g, '').replaceAll('\\-', '-');

test('tsctl(1) has every command with all of its flags', async (t) => {
  const page = shown(await tsctlPage('1.2.3'));
  const commands = await tsctlHelp();
  t.true(commands.length > 70);
  let at = 0;
  for (const { name, text } of commands) {
    at = page.indexOf(name === 'tsctl' ? '.SH DESCRIPTION' : `.SS "${name}"\n`, at);
    t.not(at, -1, name);
    const section = page.slice(at, page.indexOf('\n.SS ', at + 1));
    for (const [, flag = ''] of text.matchAll(/^ {2}(?:-\w, )?(--[a-z0-9-]+)/gm))
      t.regex(section, new RegExp(`^.*${flag}\\b`, 'm'), `${name} ${flag}`);
  }
});

test('tesserad(8) has every option', (t) => {
  const page = shown(tesseradPage('1.2.3'));
  for (const { name, value } of documentedOptions) t.true(page.includes(`\n--${name} ${value}\n`));
});

test('text that roff would parse as a request is escaped', (t) => {
  const text = "Usage: x [FILE]\n\n.hidden files\n'quoted'\n\nExamples:\n  x 'a\\n'\n";
  const page = manPage({
    name: 'x',
    section: 1,
    summary: 'test',
    version: '1',
    texts: [{ name: 'x', text }],
    files: {},
    seeAlso: '',
  });
  t.true(page.includes("\n\\&.hidden files\n\\&'quoted'\n"));
  t.true(page.includes("\nx 'a\\en'\n"));
});
