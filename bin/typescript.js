/**
 * Loads the sources under node_modules, where Node.js refuses to load TypeScript. npm installs them from a Git
 * repository without a build, because in a global install the build's own npm install would be global too.
 */
import { readFileSync } from 'node:fs';
import { registerHooks, stripTypeScriptTypes } from 'node:module';
import { fileURLToPath } from 'node:url';

const project = new URL('../', import.meta.url).href;
const { exports: raft } = JSON.parse(
  readFileSync(new URL('../raft/package.json', import.meta.url), 'utf8'),
);
const isSource = (url) => url.startsWith(project) && url.endsWith('.ts');

registerHooks({
  resolve(specifier, context, next) {
    const [, path] = /^raft-ts(\/.*)?$/.exec(specifier) ?? [];
    const file = specifier.startsWith('raft-ts') ? raft[`.${path ?? ''}`] : undefined;
    return next(file === undefined ? specifier : new URL(`raft/${file}`, project).href, context);
  },
  load(url, context, next) {
    if (!isSource(url)) return next(url, context);
    const source = stripTypeScriptTypes(readFileSync(fileURLToPath(url), 'utf8'));
    return { format: 'module', shortCircuit: true, source };
  },
});
