/**
 * Determines which files of test/e2e run in parallel, and their order. Three at a time, since they mostly wait. Each lab has its
 * own names, addresses, directories and kernel objects.
 */
import { basename } from 'node:path';

/**
 * Files that run alone: those that measure timing, check that no request is lost during failures, or use all CPUs.
 */
export const alone: readonly string[] = [
  'linearizability',
  'load-balancer',
  'managers',
  'overlay',
  'published-ports',
  'redis-cluster',
  'service-names',
  'spine',
  'streams',
  'upgrade',
];

/** Slow files start first, so that none of them runs alone at the end. */
const longest: readonly string[] = [
  'charts',
  'service-commands',
  'encrypted-overlay',
  'doctor-network',
  'stacks',
  'rebalance',
  'plans',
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
  readonly parallel: readonly string[];
  readonly alone: readonly string[];
}

/** `files`: all files of test/e2e. Throws if a file named here does not exist. */
export function planE2e(files: readonly string[]): E2ePlan {
  const names = new Set(files.map(nameOf));
  const gone = [...alone, ...longest].filter((name) => !names.has(name));
  if (gone.length > 0)
    throw new Error(`scripts/e2e-plan.ts names missing files: ${gone.join(', ')}`);
  const isAlone = (file: string): boolean => alone.includes(nameOf(file));
  return { parallel: files.filter((file) => !isAlone(file)), alone: files.filter(isAlone) };
}
