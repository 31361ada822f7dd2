import { NetworkProbeFailureKind } from '#proto';
import { failuresOf } from './network-snapshot.ts';
import type { NetworkSnapshot } from './network-snapshot.ts';

/** Nodes that cannot reach each other over an overlay, as "A/B" and "B/A"; reported as one problem, whatever else fails. */
export function unreachablePairs(snapshot: NetworkSnapshot): ReadonlySet<string> {
  return new Set(
    failuresOf(snapshot)
      .filter(({ failure }) => failure.kind === NetworkProbeFailureKind.UNREACHABLE)
      .flatMap(({ from, failure }) => [`${from}/${failure.nodeId}`, `${failure.nodeId}/${from}`]),
  );
}
