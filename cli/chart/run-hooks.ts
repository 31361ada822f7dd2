/** The hooks of a release's removal and rollback. Those of installations and upgrades are jobs of its stack. */
import { ClusterError, hash32 } from '#lib';
import type { ServiceSpec, StackSpec } from '#proto';
import type { Connection } from '#client/connection';
import { hooksAt, unstoredHooks } from '#spec/chart/release-hooks';
import type { ClientAction } from '#spec/chart/release-hooks';
import type { Cli } from '../cli.ts';
import type { HooksFlag } from './release-flags.ts';
import { runJob } from './run-job.ts';

export interface ReleaseHooks {
  readonly pre: readonly ServiceSpec[];
  readonly post: readonly ServiceSpec[];
}

/** FAILED_PRECONDITION if the revision has hooks for the action that cannot run. */
export function hooksFor(
  spec: StackSpec | undefined,
  action: ClientAction,
  { hooks }: HooksFlag,
): ReleaseHooks {
  if (spec === undefined || hooks === false) return { pre: [], post: [] };
  const names = unstoredHooks(spec, action);
  if (names !== '')
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `release ${spec.name} has ${action} hooks that an earlier version of Tessera did not store (${names}): add --no-hooks to continue without them`,
    );
  return { pre: hooksAt(spec, `pre-${action}`), post: hooksAt(spec, `post-${action}`) };
}

/** One at a time. FAILED_PRECONDITION at the first that fails; `outcome` says what that leaves. */
export async function runHooks(
  cli: Cli,
  connection: Connection,
  hooks: readonly ServiceSpec[],
  outcome: string,
  timeoutMs = Infinity,
): Promise<void> {
  for (const hook of hooks) {
    // The stack has a job with the hook's own name if that is also a hook of upgrades.
    const name = `${hook.name.slice(0, 54)}-${hash32(hook.name).toString(16)}`;
    if (!(await runJob(cli, connection, { ...hook, name }, timeoutMs, false)))
      throw new ClusterError('FAILED_PRECONDITION', `hook ${hook.name} failed: ${outcome}`);
  }
}
