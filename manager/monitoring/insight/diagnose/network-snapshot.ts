import type { NetworkProbe, NetworkProbeFailure, NetworkReport } from '#proto';

/** The answer of one node. */
export interface NodeAnswer {
  readonly nodeId: string;
  /** Undefined when the node did not answer; `error` says why. */
  readonly report: NetworkReport | undefined;
  readonly error: string;
}

/** A failed probe, with the node that observed it. */
export interface ObservedFailure {
  readonly from: string;
  readonly probe: NetworkProbe;
  readonly failure: NetworkProbeFailure;
}

/** All answers, and the display names of nodes and networks. */
export interface NetworkSnapshot {
  readonly answers: readonly NodeAnswer[];
  readonly reports: ReadonlyMap<string, NetworkReport>;
  /** The host name, with the id if several nodes have the same name. */
  nodeName(id: string): string;
  networkName(id: string): string;
}

export function failuresOf({ reports }: NetworkSnapshot): readonly ObservedFailure[] {
  return [...reports].flatMap(([from, { probes }]) =>
    probes.flatMap((probe) => probe.failures.map((failure) => ({ from, probe, failure }))),
  );
}

const shownMax = 8;

/** A sorted, comma-separated list of at most 8 names and the number of others. */
export function joined(names: readonly string[]): string {
  const sorted = [...new Set(names)].toSorted((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
  const more = sorted.length - shownMax;
  const shown = sorted.slice(0, shownMax).join(', ');
  return more > 0 ? `${shown} and ${more} more` : shown;
}
