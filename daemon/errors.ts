import { ClusterError } from '#lib';
import { NodeRole, leftDataWarnings, onlyCopiesText } from '#proto';
import type { Handlers, NodeData } from '#proto';
import type { MemberPart } from './interfaces.ts';

export function notInCluster(): ClusterError {
  return new ClusterError(
    'NOT_IN_CLUSTER',
    "This node is not part of a cluster. Use 'tsctl init' or 'tsctl join' to connect this node to a cluster.",
  );
}

/** The node may be in a cluster, but its files cannot be read. */
export const unreadable = (error: string): ClusterError =>
  new ClusterError('UNAVAILABLE', `The state of this node cannot be read: ${error}`);

export function notManager(): ClusterError {
  return new ClusterError(
    'NOT_MANAGER',
    "This node is not a manager. Worker nodes can't be used to view or modify cluster state: run this command on a manager node, or promote the current node to a manager.",
  );
}

/** This node is a manager, but the manager component is not running. */
export function managerDown(why: string): ClusterError {
  return new ClusterError(
    'UNAVAILABLE',
    why === ''
      ? 'this manager is starting: try again in a moment'
      : `this manager is not running: ${why}`,
  );
}

export function alreadyInCluster(): ClusterError {
  return new ClusterError(
    'ALREADY_IN_CLUSTER',
    "This node is already part of a cluster. Use 'tsctl leave' to leave it, then join another one.",
  );
}

export function locked(): ClusterError {
  return new ClusterError(
    'LOCKED',
    'Tessera is encrypted and needs to be unlocked before it can be used. Please use "tsctl unlock" to unlock it.',
  );
}

export function changing(): ClusterError {
  return new ClusterError(
    'UNAVAILABLE',
    'this node is starting, or another command is changing it: try again in a moment',
  );
}

export function lockedLeave(): ClusterError {
  return new ClusterError(
    'LOCKED',
    'This manager is encrypted and locked: unlock it first, or use --force to leave anyway. The cluster may lose its quorum.',
  );
}

/**
 * Checks `leave` on an inactive node. If the node is inactive because its files could not be read (`error`), they may hold
 * the only copy of the cluster state, so deleting them requires --force.
 */
export function refuseLeavingInactive(error: string, isForced: boolean): void {
  if (error === '') throw notInCluster();
  if (isForced) return;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `The state of this node cannot be read (${error}). Leaving deletes it, and destroys the cluster if this is the only manager: use --force to leave anyway.`,
  );
}

const unknownData =
  'This node has files of cluster volumes, and no leader could tell whether they are the only copies';

/** `data`: as from `MemberPart.ownData`. */
export function leaveWarnings(data: NodeData | undefined): readonly string[] {
  return data === undefined ? [unknownData] : leftDataWarnings(data, 'this host');
}

/** A sentence about the data that is at risk; empty if none is. */
function dataRisk(nodeId: string, data: NodeData | undefined): string {
  if (data === undefined) return `${unknownData}: try again when the managers are reachable`;
  const copies = onlyCopiesText(data);
  if (copies === '') return '';
  const [standby] = data.lastStandbys;
  let advice = 'copy what you need from its disk first';
  if (standby !== undefined)
    advice = `bring the volume's node back first, or run 'tsctl volume adopt ${standby}' on a manager`;
  if (data.lastCopies.length > 0)
    advice = `see 'tsctl why --volume ${data.lastCopies[0]}' on a manager first`;
  if (data.volumes.length > 0)
    advice = `run 'tsctl node drain --wait ${nodeId}' on a manager first`;
  return `Only this node has ${copies}: ${advice}`;
}

/** Without --force, only a worker may leave, and only if the cluster loses no data with it. */
export function refuseLeaving(member: MemberPart, data: NodeData | undefined): void {
  const risk = dataRisk(member.record.nodeId, data);
  if (member.record.role !== NodeRole.MANAGER) {
    if (risk === '') return;
    throw new ClusterError('FAILED_PRECONDITION', `${risk}, or use --force to leave anyway.`);
  }
  const more = risk === '' ? '' : ` ${risk}.`;
  const reason = member.whyNotLeave();
  if (reason !== undefined)
    throw new ClusterError(
      'QUORUM_AT_RISK',
      `This node is a manager and ${reason}. Leaving can destroy the state of the cluster permanently: use --force to leave anyway.${more}`,
    );
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `This node is a manager: run 'tsctl node demote ${member.record.nodeId}' on another manager first, or use --force to leave anyway.${more}`,
  );
}

/** Handlers that look up their implementation at each call; `find` throws if there is none. */
export function delegating<Service extends Readonly<Record<string, unknown>>>(
  service: Service,
  find: () => Handlers<Service>,
): Handlers<Service> {
  type AnyHandler = (...parts: readonly unknown[]) => unknown;
  const out: Record<string, AnyHandler> = {};
  for (const [name, method] of Object.entries(service)) {
    const call: AnyHandler = (...parts) =>
      (find() as unknown as Record<string, AnyHandler>)[name]?.(...parts);
    const isStream = (method as { readonly responseStream: boolean }).responseStream;
    out[name] = isStream ? call : async (...parts) => call(...parts);
  }
  return out as unknown as Handlers<Service>;
}
