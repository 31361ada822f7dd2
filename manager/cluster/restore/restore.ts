import { ClusterError, newerFormat } from '#lib';
import { Availability, NodeRole, TaskState } from '#proto';
import type { BackupHeader, Cluster, JoinTokens, Node, Task } from '#proto';
import { taintId } from '#scheduler';
import { withRemovedNodes } from '../write-node.ts';
import { decodeSnapshot, encodeSnapshot } from '../../store/snapshot.ts';
import { State } from '../../store/state.ts';
import { keepsAddresses } from '../../base/tasks/service-config.ts';
import { isLaterHolder } from '../../base/tasks/slot.ts';
import { isStopped, stateOf, statusWith } from '../../base/tasks/task-state.ts';
import { storeVersion } from '../../store/stored-versions.ts';
import { tableNames } from '../../store/tables.ts';
import type { AnyObject } from '../../store/types.ts';
import { clusterVersionOf } from '../../store/version-gate.ts';
import { isMountedAnywhere } from '../../base/tasks/volume-location.ts';

/**
 * The log of the restored cluster starts this far above the version of the backup, so that versions
 * assigned after the backup are not reused and clients cannot mistake old objects for current ones.
 */
const versionGap = 1_000_000;

/** The initial state of the first manager's log. */
export interface SeedState {
  /** Log index of the state. */
  readonly index: number;
  readonly image: () => AsyncIterable<Uint8Array>;
}

/** The result of a restore. */
export interface RestoreSummary {
  readonly services: number;
  readonly networks: number;
  /** Tokens, devices and invitations. Users are kept. */
  readonly credentialsRemoved: number;
  /** Their records are left alone until the cluster takes them over. */
  readonly dnsZones: readonly string[];
  readonly tasksKept: number;
  readonly tasksDropped: number;
  /** Host names of the restored workers, including those removed after the backup. */
  readonly workers: readonly string[];
  /** Host names of the managers of the lost cluster, which are no longer members. */
  readonly managersRemoved: readonly string[];
  /** Commands that restore the labels and taints of removed managers once they have joined again. */
  readonly settingsCommands: readonly string[];
}

const names: readonly string[] = tableNames;
const isTable = (name: string): boolean => names.includes(name);

/** Decodes the state in a backup. DATA_LOSS when it does not match its header; NEWER_FORMAT for a newer format. */
export async function decodeBackup(
  header: BackupHeader,
  image: AsyncIterable<Uint8Array>,
): Promise<State> {
  const unknown = Object.keys(header.counts).filter((table) => !isTable(table));
  if (unknown.length > 0)
    throw newerFormat('the backup', `objects of the kind ${unknown.join(', ')}`, names.join(', '));
  const state = await decodeSnapshot(image, (object) => object);
  const version = clusterVersionOf(state);
  if (version > storeVersion)
    throw newerFormat('the backup', `cluster version ${version}`, `version ${storeVersion}`);
  const isSame =
    state.version === header.version &&
    // Tables added later are empty in older backups.
    tableNames.every((table) => state.count(table) === (header.counts[table] ?? 0));
  if (isSame && state.get('cluster', header.clusterId)?.rootCa !== undefined) return state;
  throw new ClusterError(
    'DATA_LOSS',
    'the backup does not match its header: use another copy or an older backup',
  );
}

/** The cluster object of a decoded backup. */
export function clusterOfBackup(state: State, clusterId: string): Cluster {
  const cluster = state.get('cluster', clusterId);
  if (cluster !== undefined) return cluster;
  throw new ClusterError('DATA_LOSS', 'the backup contains no cluster: use another copy');
}

const byText = (a: string, b: string): number => (a < b ? -1 : 1);

function wasManager(node: Node): boolean {
  const { role, spec, managerStatus } = node;
  return (
    role === NodeRole.MANAGER || spec?.role === NodeRole.MANAGER || managerStatus !== undefined
  );
}

/** Whether the task may still be running on one of the workers. */
function mayRun(task: Task, workers: ReadonlySet<string>): boolean {
  const state = task.status?.state ?? TaskState.NEW;
  const isLive = state <= TaskState.RUNNING && task.desiredState <= TaskState.RUNNING;
  // It would open data that may be outdated by now.
  const mayOpenVolumes = task.volumes.length > 0 && state < TaskState.RUNNING;
  return isLive && !mayOpenVolumes && workers.has(task.nodeId);
}

/** For each slot that keeps its addresses, the last task that held them. */
function holdersOf(backup: State): ReadonlySet<Task> {
  const holders = new Map<string, Task>();
  for (const task of backup.list('task')) {
    const { serviceId, slot, networks } = task;
    if (networks.length === 0 || !keepsAddresses(backup.get('service', serviceId), slot)) continue;
    const key = `${serviceId}/${slot}`;
    const current = holders.get(key);
    if (current === undefined || isLaterHolder(task, current)) holders.set(key, task);
  }
  return new Set(holders.values());
}

/** The record kept of a removed task; it is deleted once the slot's next task has taken over its addresses. */
function endedTask(task: Task, nowMs: number): Task {
  const state = isStopped(task) ? stateOf(task) : TaskState.SHUTDOWN;
  const message = 'removed by the cluster restore';
  const status = statusWith(task, { state, changedAtMs: nowMs, message });
  return { ...task, nodeId: '', desiredState: TaskState.REMOVE, status };
}

/** The parts of the restored cluster that do not come from the backup. */
export interface RestoredManager {
  readonly clusterId: string;
  /** Its only manager. */
  readonly node: Node;
  /** These replace the backup's tokens, which may have been rotated since. */
  readonly joinTokens: JoinTokens;
  readonly nowMs: number;
}

/**
 * `node`, the only manager of a restored cluster, with the settings of the lost manager with the same host name,
 * so that services that need its labels or tolerate its taints run there again. Labels and availability set on
 * `node` itself take precedence.
 */
export function withSettingsOf(node: Node, lost: readonly Node[]): Node {
  const hostname = node.description?.hostname ?? '';
  const [same, ...others] = lost.filter((one) => one.description?.hostname === hostname);
  if (same?.spec === undefined || node.spec === undefined || others.length > 0) return node;
  const { labels, taints, availability } = same.spec;
  const isDefault = node.spec.availability === Availability.ACTIVE;
  return {
    ...node,
    taintedAtMs: same.taintedAtMs,
    spec: {
      ...node.spec,
      labels: { ...labels, ...node.spec.labels },
      taints,
      availability: isDefault ? availability : node.spec.availability,
    },
  };
}

/** The command that restores the labels and taints of a node; undefined when it had none. */
export function settingsCommand({ spec, description, id }: Node): string | undefined {
  const labels = Object.entries(spec?.labels ?? {}).map(
    ([key, value]) => `--label-add ${quoted(`${key}=${value}`)}`,
  );
  const taints = (spec?.taints ?? []).map(
    ({ key, value, effect }) => `--taint ${quoted(taintId({ key: `${key}=${value}`, effect }))}`,
  );
  const flags = [...labels, ...taints];
  if (flags.length === 0) return undefined;
  return `tsctl node update ${flags.join(' ')} ${description?.hostname || id}`;
}

/** Quotes a string for the shell. */
function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/**
 * The initial state of a restored cluster: the backup, with `self.node` as the only manager. The managers
 * in the backup are removed and their certificates blocked: each has a log of the old group, and two of
 * them could continue as a second cluster. Workers stay, with tasks that may still be running there;
 * finished tasks and the old managers' tasks are removed and replaced by the orchestrators, except for a
 * record of the addresses that slots keep.
 */
export function restoredState(
  backup: State,
  self: RestoredManager,
): { readonly seed: SeedState; readonly summary: RestoreSummary } {
  const index = backup.version + versionGap;
  const { nowMs } = self;
  // Everything is kept unless changed below.
  const next = backup.clone();
  next.version = index;
  const stamp = <T extends AnyObject>(object: T): T => {
    const createdAtMs = object.meta?.createdAtMs ?? nowMs;
    return { ...object, meta: { version: index, createdAtMs, updatedAtMs: nowMs } };
  };
  const nodes = [...backup.list('node')];
  const removed = nodes.filter(wasManager);
  const workers = nodes.filter((node) => !wasManager(node));
  for (const { id } of removed) next.delete('node', id);
  const manager = withSettingsOf(self.node, removed);
  next.put('node', stamp(manager));
  // Data may have moved since the backup: the nodes report again what they have.
  for (const node of workers)
    if (node.description?.volumeReport !== undefined)
      next.put(
        'node',
        stamp({ ...node, description: { ...node.description, volumeReport: undefined } }),
      );
  const search = { startedAtMs: nowMs, formerManagers: hostnames(removed) };
  const unfinished = {
    move: undefined,
    operation: undefined,
    standby: undefined,
    mirror: undefined,
  };
  for (const volume of backup.list('volume'))
    if (!volume.isRemoving && !isMountedAnywhere(volume))
      next.put('volume', stamp({ ...volume, ...unfinished, failedMoves: [], search }));
  const workerIds = new Set(workers.map(({ id }) => id));
  const holders = holdersOf(backup);
  let holderCount = 0;
  for (const task of backup.list('task')) {
    if (mayRun(task, workerIds)) continue;
    next.delete('task', task.id);
    if (!holders.has(task)) continue;
    next.put('task', stamp(endedTask(task, nowMs)));
    holderCount++;
  }
  // The backup does not know which of them were revoked or used up after it was made.
  for (const { id } of backup.list('credential')) next.delete('credential', id);
  const removedIds = removed.map(({ id }) => id);
  const cluster = withRemovedNodes(clusterOfBackup(backup, self.clusterId), removedIds, nowMs);
  const rootCa = cluster.rootCa && { ...cluster.rootCa, joinTokens: self.joinTokens };
  next.put('cluster', stamp({ ...cluster, rootCa, restoredAtMs: nowMs, storeVersion }));
  return {
    seed: { index, image: () => encodeSnapshot(next) },
    summary: {
      credentialsRemoved: backup.count('credential'),
      dnsZones: [...backup.list('dnsZone')].map(({ spec }) => spec?.name ?? ''),
      services: next.count('service'),
      networks: next.count('network'),
      tasksKept: next.count('task') - holderCount,
      tasksDropped: backup.count('task') - next.count('task') + holderCount,
      workers: hostnames(workers),
      managersRemoved: hostnames(removed),
      settingsCommands: removed
        .filter((node) => node.description?.hostname !== self.node.description?.hostname)
        .flatMap((node) => settingsCommand(node) ?? []),
    },
  };
}

function hostnames(nodes: readonly Node[]): readonly string[] {
  return nodes.map((node) => node.description?.hostname || node.id).toSorted(byText);
}
