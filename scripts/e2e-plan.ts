/**
 * Determines which files of test/e2e belong to the gate, which of the others run in parallel, and their order. Each lab has its
 * own names, addresses, directories and kernel objects.
 */
import { basename } from 'node:path';

/** Files of `make test`, slowest first. They must pass on a busy machine. All others belong to `make test-all`. */
const gate: readonly string[] = [
  'runtime',
  'spine',
  'nat',
  'overlay',
  'unenforced-rules',
  'task-network',
  'doctor-host',
  'names',
  'shutdown',
  'shims',
  'pipes',
];

/** Files that run alone: those that check that no request is lost during failures, or use all CPUs. */
const alone: readonly string[] = [
  'alerts',
  'busy-hosts',
  'dashboard',
  'deployments',
  'floating-address',
  'linearizability',
  'load-balancer',
  'managers',
  'published-ports',
  'redis-cluster',
  'routes-acme',
  'routes-load',
  'scale-to-zero',
  'service-names',
  'streams',
  'tutorial',
  'without-managers',
];

/** Runs alone, once for each release. */
const upgrade = 'upgrade';

/** Slow files start first, so that none of them runs alone at the end. */
const longest: readonly string[] = [
  ...gate,
  'runtime-versions',
  'charts',
  'kubernetes',
  'postgres',
  'service-commands',
  'encrypted-overlay',
  'doctor-network',
  'stacks',
  'autolock',
  'recovery',
  'getting-started',
];

const nameOf = (path: string): string => basename(path, '.ts');

function rank(path: string): number {
  const at = longest.indexOf(nameOf(path));
  return at === -1 ? longest.length : at;
}

/** For ava's `sortTestFiles`. */
export const byPlan = (a: string, b: string): number =>
  rank(a) - rank(b) || nameOf(a).localeCompare(nameOf(b));

export interface E2ePlan {
  readonly gate: readonly string[];
  readonly parallel: readonly string[];
  readonly alone: readonly string[];
  readonly upgrade: string;
}

/** `files`: all files of test/e2e. Throws if a file named here does not exist. */
export function planE2e(files: readonly string[]): E2ePlan {
  const names = new Set(files.map(nameOf));
  const gone = [...alone, ...longest, upgrade].filter((name) => !names.has(name));
  if (gone.length > 0)
    throw new Error(`scripts/e2e-plan.ts names missing files: ${gone.join(', ')}`);
  const named = (list: readonly string[]): string[] =>
    files.filter((file) => list.includes(nameOf(file)));
  const placed = named([...gate, ...alone, upgrade]);
  return {
    gate: named(gate),
    parallel: files.filter((file) => !placed.includes(file)),
    alone: named(alone),
    upgrade: `test/e2e/${upgrade}.ts`,
  };
}
