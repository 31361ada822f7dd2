/** Flags of the commands that act on an installed release. */
import type { Command } from 'commander';
import { ClusterError } from '#lib';
import type { CurrentRelease } from '#client/stack/release';
import { unrunHooks } from '#spec/chart/release-hooks';
import type { UnrunAction } from '#spec/chart/release-hooks';

export interface NamespaceFlag {
  readonly namespace?: string;
}

export interface HooksFlag {
  /** False with --no-hooks. */
  readonly hooks?: boolean;
}

export function addNamespaceFlag(command: Command): void {
  command.option('-n, --namespace <name>', 'fail if the release is in another namespace');
}

export function addHooksFlag(command: Command, action: UnrunAction): void {
  command.option('--no-hooks', `continue although the chart's ${action} hooks cannot run`);
}

export function requireNoHooks(
  release: CurrentRelease | undefined,
  action: UnrunAction,
  { hooks }: HooksFlag,
): void {
  const names = release === undefined || hooks === false ? '' : unrunHooks(release.spec, action);
  if (names !== '')
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `release ${release?.stack.name} has ${action} hooks, which are not supported (${names}): add --no-hooks to continue without them`,
    );
}
