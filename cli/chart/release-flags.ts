/** Flags of the commands that act on an installed release. */
import type { Command } from 'commander';
import type { ClientAction } from '#spec/chart/release-hooks';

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

export function addHooksFlag(command: Command, action: ClientAction): void {
  command.option('--no-hooks', `do not run the chart's ${action} hooks`);
}
