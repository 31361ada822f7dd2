/** Messages of `tsctl init --force-new-cluster`. */
import { ClusterError } from '#lib';
import type { ForceNewClusterResult } from '#manager';
import { quorumKeptText } from '#proto';
import type { GetClusterStatusResponse } from '#proto';

/** FAILED_PRECONDITION while a majority of the managers is reachable. */
export function refuseWithQuorum(status: GetClusterStatusResponse): void {
  const { voters, votersReached, quorum } = status;
  if (votersReached < quorum) return;
  const details = { voters: `${voters}`, votersReached: `${votersReached}`, quorum: `${quorum}` };
  throw new ClusterError('FAILED_PRECONDITION', quorumKeptText(details, 'use --force'), {
    details,
  });
}

/** Tells the operator which state was kept and what may be lost. */
export function forcedNotes(forced: ForceNewClusterResult | undefined): readonly string[] {
  if (forced === undefined) return [];
  const { lastIndex, lastTerm, commit, lastEntryAtMs, demoted } = forced;
  const time = lastEntryAtMs === 0 ? '' : `, written at ${new Date(lastEntryAtMs).toISOString()}`;
  const uncommitted = lastIndex - commit;
  return [
    `This node is now the only manager. Kept: everything up to entry ${lastIndex} of term ${lastTerm}${time}.`,
    uncommitted > 0
      ? `Trailing entries that were not known to be committed: ${uncommitted}. They are kept and now count as committed.`
      : 'All entries were known to be committed.',
    'Lost: later entries that only the other managers had, if any. Check the most recent changes.',
    demoted.length === 0
      ? 'There were no other managers.'
      : `Demoted to workers: ${demoted.join(', ')}. If one of them comes back, it automatically becomes a worker. Never start a majority of them together: they would continue as a second cluster. Remove lost nodes with 'tsctl node rm --force', and their tasks start on other nodes.`,
  ];
}
