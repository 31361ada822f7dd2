import { ClusterError, sleep } from '#lib';
import type { Clock, Logger, Ms, Random } from '#lib';
import { NodeRole, NodeSpec } from '#proto';
import type { Node } from '#proto';
import type { Disk } from 'raft-ts';
import type { ReadTransaction, Store, WriteTransaction } from '../store/types.ts';
import { newRaftId, saveMember } from './member-file.ts';
import type { MemberRecord } from './member-file.ts';
import type { Replication } from './replication.ts';

const pollMs: Ms = 10;

/** The result of forcing a new cluster. */
export interface ForceNewClusterResult {
  /** The last entry of the log; everything up to it is kept. */
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The last entry known to be committed. */
  readonly commit: number;
  /** Time of the newest change that was kept; 0 = unknown. */
  readonly lastEntryAtMs: Ms;
  /** Host names of the former managers, which are workers now. */
  readonly demoted: readonly string[];
}

/** Time of the last change to any object, by the clock of the leader that made it. */
function newestChangeMs(tx: ReadTransaction): Ms {
  let newest = 0;
  for (const table of ['cluster', 'node', 'service', 'task'] as const)
    for (const object of tx.list(table)) newest = Math.max(newest, object.meta?.updatedAtMs ?? 0);
  return newest;
}

function isManager({ role, spec, managerStatus }: Node): boolean {
  return (
    role === NodeRole.MANAGER || spec?.role === NodeRole.MANAGER || managerStatus !== undefined
  );
}

/**
 * Makes `nodeId` the only manager and demotes all others; returns the host names of demoted nodes.
 */
function demoteOthers(tx: WriteTransaction, nodeId: string, nowMs: Ms): readonly string[] {
  const demoted: string[] = [];
  for (const node of [...tx.list('node')]) {
    const spec = node.spec ?? NodeSpec.create();
    if (node.id === nodeId) {
      const role = NodeRole.MANAGER;
      tx.update('node', { ...node, role, spec: { ...spec, role }, managerStatus: undefined });
    } else if (isManager(node)) {
      const role = NodeRole.WORKER;
      const demotedAtMs = nowMs;
      tx.update('node', {
        ...node,
        role,
        spec: { ...spec, role },
        managerStatus: undefined,
        demotedAtMs,
      });
      demoted.push(node.description?.hostname || node.id);
    }
  }
  return demoted.sort((a, b) => (a < b ? -1 : 1));
}

/** The lost entries may have let one copy of a volume go on alone, so the nodes report again what they have. */
function distrustMirrors(tx: WriteTransaction, nowMs: Ms): void {
  const volumes = [...tx.list('volume')].filter(({ mirror }) => mirror !== undefined);
  if (volumes.length === 0) return;
  const search = { startedAtMs: nowMs, formerManagers: [] };
  for (const volume of volumes) tx.update('volume', { ...volume, search });
  for (const node of [...tx.list('node')])
    if (node.description?.volumeReport !== undefined)
      tx.update('node', { ...node, description: { ...node.description, volumeReport: undefined } });
}

export interface ForceNewClusterOptions {
  readonly nodeId: string;
  readonly address: string;
  readonly disk: (name: 'member' | 'raft') => Disk;
  readonly store: Store;
  readonly replicator: Replication;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Implements `tsctl init --force-new-cluster`: a manager that has permanently lost the others
 * becomes the only one. The steps are recorded in its member file, so that the next start continues
 * after a crash. See docs/internals/decisions/0006-sole-survivor.md.
 */
export class ForceNewCluster {
  readonly #options: ForceNewClusterOptions;
  #record: MemberRecord | undefined;
  #found: ForceNewClusterResult | undefined;

  constructor(options: ForceNewClusterOptions) {
    this.#options = options;
  }

  /** The result, if this start has forced a new cluster. */
  get found(): ForceNewClusterResult | undefined {
    return this.#found;
  }

  /**
   * Records the request; the next start executes it. FAILED_PRECONDITION if the managers do not
   * replicate the state themselves.
   */
  async order(random: Random): Promise<void> {
    if (this.#options.replicator.forceNewCluster === undefined)
      throw new ClusterError(
        'FAILED_PRECONDITION',
        'this cluster does not keep its state on its managers: repair the external store instead',
      );
    // A new id: the other managers still know the old one and must not be able to lead this
    // manager.
    const record = { raftId: newRaftId(random), contacts: new Map(), forced: 'log' } as const;
    await saveMember(this.#options.disk('member'), record);
  }

  /** First step, before the log is opened: makes this manager the only voter. */
  async forceLog(record: MemberRecord): Promise<MemberRecord> {
    this.#record = record;
    if (record.forced === undefined) return record;
    const { nodeId, address, disk, log, replicator } = this.#options;
    const voter = await replicator.forceNewCluster?.(record.raftId, { nodeId, address });
    const { lastIndex = 0, lastTerm = 0, commit = 0 } = voter ?? {};
    this.#found = { lastIndex, lastTerm, commit, lastEntryAtMs: 0, demoted: [] };
    log.warn('forced a new cluster with this manager only', { lastIndex, lastTerm, commit });
    this.#record = { ...record, forced: 'nodes' };
    await saveMember(disk('member'), this.#record);
    return this.#record;
  }

  /** Second step, as the leader but before its control loops start: demotes the lost managers. */
  async demoteLost(): Promise<void> {
    const { nodeId, clock, disk, store } = this.#options;
    if (this.#record?.forced === undefined) return;
    const lastEntryAtMs = store.view(newestChangeMs);
    const { value: demoted } = await store.update((tx) => {
      distrustMirrors(tx, clock.now());
      return demoteOthers(tx, nodeId, clock.now());
    });
    if (this.#found !== undefined) this.#found = { ...this.#found, lastEntryAtMs, demoted };
    const record = { ...this.#record, forced: undefined };
    await saveMember(disk('member'), record);
    this.#record = record;
  }

  async untilDone(signal: AbortSignal): Promise<void> {
    while (this.#record?.forced !== undefined) await sleep(this.#options.clock, pollMs, signal);
  }
}
