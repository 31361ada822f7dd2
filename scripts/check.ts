/**
 * `make check`: types, lint, shell scripts, source tree rules (imports, links), format, dead code.
 * Usage: check.ts [NAME...]. Exit code 1 if a check fails.
 */
import { node, requireNode, run, secondsSince, tool } from './steps.ts';

const folders = [
  'lib',
  'proto',
  'raft',
  'scheduler',
  'archive',
  'spec',
  'client',
  'manager',
  'gateway',
  'agent',
  'cli',
  'daemon',
  'web',
];

const checks: Readonly<Record<string, readonly string[]>> = {
  types: [tool('tsc'), '--noEmit'],
  web: [tool('tsc'), '--noEmit', '--project', 'web'],
  lint: [
    tool('oxlint'),
    '--type-aware',
    '--deny-warnings',
    ...folders,
    'scripts',
    'packaging',
    'test',
  ],
  shell: ['sh', 'scripts/check-shell.sh'],
  tree: [node, tool('ava'), 'test/tidy.ts'],
  format: [tool('biome'), 'format', '.'],
  dead: [node, tool('knip'), '--no-progress'],
};

export interface CheckResult {
  readonly name: string;
  readonly isOk: boolean;
}

/** Runs the named checks (default: all) in sequence, and prints the output of those that fail. */
export async function runChecks(names: readonly string[]): Promise<CheckResult[]> {
  const results: CheckResult[] = [];
  for (const name of names.length > 0 ? names : Object.keys(checks)) {
    const argv = checks[name];
    if (argv === undefined)
      throw new Error(`unknown check '${name}': use ${Object.keys(checks).join(', ')}`);
    const startedAt = performance.now();
    const { code, output } = await run(argv);
    if (code !== 0) console.log(output.trimEnd().split('\n').slice(-60).join('\n'));
    const verdict = code === 0 ? 'ok' : 'FAILED';
    console.log(`check: ${name.padEnd(7)} ${verdict} (${secondsSince(startedAt)})`);
    results.push({ name, isOk: code === 0 });
  }
  return results;
}

if (import.meta.main) {
  requireNode();
  const results = await runChecks(process.argv.slice(2));
  process.exitCode = results.every(({ isOk }) => isOk) ? 0 : 1;
}
