/**
 * `make site`: builds the manual as a static site in build/site, with Rspress from site/package.json. The site has every
 * page that links lead to from the README, and its navigation comes from the README.md of each section. Rspress fails on
 * a broken link or anchor. SITE_BASE is the path under which the site will be served, by default /.
 */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { contentsOf, linksOf, sections } from './manual.ts';
import { must, project, requireNode } from './steps.ts';

const generator = join(project, 'site');
const source = join(project, 'build/site-source');
const output = join(project, 'build/site');

const read = (path: string): string => readFileSync(join(project, path), 'utf8');

const isPage = (path: string): boolean => path.endsWith('.md');
const isImage = (path: string): boolean => /\.(?:png|svg)$/.test(path);

/** The page of a folder is README.md on a forge, and index.md for Rspress. Linked source files become pages too. */
const renamed = (path: string): string =>
  isPage(path) || isImage(path) ? path.replace(/README\.md$/, 'index.md') : `${path}.md`;
const urlOf = (page: string): string => `/${renamed(page).replace(/(?:index)?\.md$/, '')}`;

function linkedFiles(): ReadonlySet<string> {
  const files = new Set(['README.md']);
  for (const file of files)
    if (isPage(file)) for (const { path } of linksOf(file, read(file))) files.add(path);
  return files;
}

/** Without ./ in front, Rspress takes the path of an image for the name of a package. */
const forRspress = (text: string): string =>
  text.replace(
    /\]\(([\w./-]+\.\w+)(?=[)#])/g,
    (_, path: string) => `](${path.startsWith('.') ? '' : './'}${renamed(path)}`,
  );

function copyToSource(file: string): void {
  const target = join(source, renamed(file));
  mkdirSync(dirname(target), { recursive: true });
  if (isImage(file)) cpSync(join(project, file), target);
  else if (isPage(file)) writeFileSync(target, forRspress(read(file)));
  else writeFileSync(target, `# ${file}\n\n~~~~\n${read(file).trimEnd()}\n~~~~\n`);
}

function sidebarOf(section: string): object {
  const page = `docs/${section}/README.md`;
  const text = read(page);
  const items = contentsOf(page, text).flatMap(({ title, pages }): readonly object[] => {
    const links = pages.map((one) => ({ text: one.title, link: urlOf(one.path) }));
    return title === '' ? links : [{ text: title, items: links, collapsed: true }];
  });
  return { text: /^# (.+)/.exec(text)?.[1], link: urlOf(page), items, collapsed: true };
}

const config = {
  root: source,
  outDir: output,
  base: process.env['SITE_BASE'] ?? '/',
  title: 'Tessera',
  logoText: 'Tessera',
  llms: false,
  sitemap: false,
  globalStyles: join(generator, 'style.css'),
  // With .html in the links, any server of files will do.
  route: { cleanUrls: false },
  themeConfig: {
    sidebar: { '/': [...sections.map(sidebarOf), { text: 'Changelog', link: '/CHANGELOG' }] },
  },
};

requireNode();
for (const folder of [source, output]) rmSync(folder, { recursive: true, force: true });
const files = linkedFiles();
files.forEach(copyToSource);
const configPath = join(project, 'build/rspress.config.mjs');
writeFileSync(configPath, `export default ${JSON.stringify(config)};\n`);
const rspress = join(generator, 'node_modules/.bin/rspress');
await must([rspress, 'build', '--config', configPath], { cwd: generator });
// Search results lead to addresses without .html, which a plain server of files finds only as folders.
for (const page of globSync('**/!(index|404).html', { cwd: output }))
  cpSync(join(output, page), join(output, page.replace(/\.html$/, '/index.html')));
console.log(`site: ${[...files].filter(isPage).length} pages in build/site`);
console.log(
  'site: to read it, run: python3 -m http.server --bind 127.0.0.1 --directory build/site',
);
