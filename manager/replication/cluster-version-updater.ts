import { hasCode, messageOf, sleep } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import type { MemberId } from 'raft-ts';
import type { Store } from '../store/types.ts';
import { clusterVersionOf } from '../store/version-gate.ts';
import type { MembershipClient } from './join-group.ts';
import type { Membership } from './membership.ts';
import type { Replication } from './replication.ts';

/** Interval between passes while some manager is too old or does not answer. */
const intervalMs: Ms = 2_000;

export interface ClusterVersionUpdaterOptions {
  /** The highest cluster version that this manager supports. */
  readonly storeVersion: number;
  readonly store: Store;
  readonly replicator: Replication;
  readonly membership: Membership;
  readonly client: MembershipClient;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Raises the cluster version once all managers report that they support a higher one; runs on the leader. Queries the
 * running daemons, since node descriptions in the store may come from binaries that have since been replaced.
 */
export class ClusterVersionUpdater {
  readonly #options: ClusterVersionUpdaterOptions;
  readonly #stopping = new AbortController();
  #running: Promise<void> = Promise.resolve();

  constructor(options: ClusterVersionUpdaterOptions) {
    this.#options = options;
  }

  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { store, storeVersion, clock, log } = this.#options;
    const { signal } = this.#stopping;
    while (!signal.aborted && store.view(clusterVersionOf) < storeVersion) {
      try {
        await this.#pass(signal);
        if (store.view(clusterVersionOf) < storeVersion) await sleep(clock, intervalMs, signal);
      } catch (error) {
        if (signal.aborted) return;
        const fields = { reason: messageOf(error) };
        if (hasCode(error, 'NOT_LEADER')) log.debug('cluster version not raised', fields);
        else log.warn('cluster version not raised, retrying', fields);
        await sleep(clock, intervalMs, signal).catch(() => undefined);
      }
    }
  }

  async #pass(signal: AbortSignal): Promise<void> {
    const { store, membership } = this.#options;
    const known = await this.#knownVersions(signal);
    // A manager that joins in the meantime must support the new version.
    await membership.exclusively(async () => {
      const versions = this.#memberIds().map((id) => known.get(id) ?? 0);
      const common = Math.min(...versions);
      if (versions.length === 0 || common <= store.view(clusterVersionOf)) return;
      await this.#raise(common);
    });
  }

  async #raise(to: number): Promise<void> {
    const { store, log } = this.#options;
    const { value: from } = await store.update((tx) => {
      for (const cluster of tx.list('cluster')) {
        if (cluster.storeVersion >= to) return undefined;
        tx.update('cluster', { ...cluster, storeVersion: to });
        return cluster.storeVersion;
      }
      return undefined;
    });
    if (from !== undefined) log.info('cluster version raised', { from, to });
  }

  #memberIds(): readonly MemberId[] {
    return this.#options.replicator.status().members.map((member) => member.raftId);
  }

  /** The versions of the managers that answer. */
  async #knownVersions(signal: AbortSignal): Promise<ReadonlyMap<MemberId, number>> {
    const { replicator, client, storeVersion } = this.#options;
    const { members, raftId } = replicator.status();
    const known = new Map([[raftId, storeVersion]]);
    const others = members.filter((member) => member.raftId !== raftId);
    const requests = others.map(async ({ raftId: id, address }) => {
      const report = await client.report(address, signal).catch(() => undefined);
      if (report?.raftId === id) known.set(id, report.storeVersion);
    });
    await Promise.all(requests);
    return known;
  }
}
