/**
 * Names used by other programs and versions: labels of containers and nodes, directories, environment variables, and
 * identifiers in certificates, connections and calls.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const project = join(import.meta.dirname, '../../..');
const folders = '{agent,bin,cli,daemon,lib,manager,proto,scheduler}';

const kinds: readonly RegExp[] = [
  // Labels and label prefixes.
  /(?<=['`])(?:node\.)?tessera\.(?!v1)[a-z./-]+(?=['`])/g,
  // Protocols, metadata, organizational units of certificates.
  /(?<=['`])tessera-[a-z-]+(?:\/\d)?(?=['`])/g,
  /(?<=['`/])\/(?:etc|run|var\/lib)\/tessera[a-z./-]*(?=['`])/g,
  /\bTESSERA_(?!CALLER_)[A-Z_]+\b/g,
];

export function readNamePromises(): readonly string[] {
  const files = globSync(
    [`${folders}/**/*.ts`, 'bin/*', 'spec/{stack-label,placement/reserved-taints}.ts'],
    { cwd: project },
  );
  const text = files.map((file) => readFileSync(join(project, file), 'utf8')).join('\n');
  return kinds.flatMap((kind) => text.match(kind) ?? []);
}
