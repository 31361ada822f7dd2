import { ClusterError } from '#lib';
import type { Clock, Ms } from '#lib';
import { NodeDescription, NodeState, NodeStatus } from '#proto';
import type { AgentHello, TunnelKey } from '#proto';
import { requireMember } from '../../base/objects/refs.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { withAllocatable } from './allocatable.ts';

/** Maximum sessions one node may open within `windowMs`; more fail with UNAVAILABLE. */
const registrationsMax = 20;
const windowMs: Ms = 10_000;
/** Two thirds are for the report of volumes. */
const descriptionBytesMax = 196_608;
const hostnameLengthMax = 253;
const tunnelKeysMax = 2;
const tunnelKeyBytes = 32;
/** Grace period of an agent that is still being registered and cannot send heartbeats yet. */
export const registrationMs: Ms = 15_000;

/** Rate-limits sessions per node. Bounded by the number of nodes: only members are counted. */
export class RegistrationLimit {
  readonly #clock: Clock;
  readonly #windows = new Map<string, { startedAt: Ms; count: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** UNAVAILABLE when the node has registered too often. */
  require(nodeId: string): void {
    const now = this.#clock.monotonic();
    const window = this.#windows.get(nodeId);
    if (window === undefined || now - window.startedAt >= windowMs) {
      this.#windows.set(nodeId, { startedAt: now, count: 1 });
      return;
    }
    window.count++;
    if (window.count > registrationsMax)
      throw new ClusterError(
        'UNAVAILABLE',
        `node ${nodeId} opened more than ${registrationsMax} sessions in ${windowMs} ms: wait`,
      );
  }

  forget(nodeId: string): void {
    this.#windows.delete(nodeId);
  }
}

export const registrationFailed = (): ClusterError =>
  new ClusterError('INTERNAL', 'the node could not be registered: see the log');

/** Ends the session of a removed node. */
export function removedNode(nodeId: string): ClusterError {
  return new ClusterError(
    'PERMISSION_DENIED',
    `node ${nodeId} was removed from the cluster: run 'tsctl leave --force' there, then join again`,
    { details: { nodeId } },
  );
}

/** The nodes that were not DOWN under the previous leader. */
export function liveNodeIds(tx: ReadTransaction): readonly string[] {
  const ids: string[] = [];
  for (const { id, status } of tx.list('node'))
    if (status?.state === NodeState.READY || status?.state === NodeState.UNKNOWN) ids.push(id);
  return ids;
}

/** INVALID_ARGUMENT for a description that no valid agent sends. */
function checkedDescription(description: NodeDescription | undefined): NodeDescription {
  if (description === undefined || description.hostname === '')
    throw new ClusterError(
      'INVALID_ARGUMENT',
      'the hello has no node description: send at least the host name',
    );
  const { hostname } = description;
  if (hostname.length > hostnameLengthMax || /[\s\p{Cc}]/u.test(hostname))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `invalid node host name: use at most ${hostnameLengthMax} printable characters`,
    );
  const isKey = ({ publicKey, port }: TunnelKey): boolean =>
    publicKey.length === tunnelKeyBytes && port >= 1 && port <= 65_535;
  if (description.tunnelKeys.length > tunnelKeysMax || !description.tunnelKeys.every(isKey))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `invalid node tunnel keys: send at most ${tunnelKeysMax}, each of ${tunnelKeyBytes} bytes with a port`,
    );
  const bytes = NodeDescription.encode(description).length;
  if (bytes > descriptionBytesMax)
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `the node description is too large (${bytes} bytes): send at most ${descriptionBytesMax}`,
    );
  return description;
}

function isSameDescription(a: NodeDescription | undefined, b: NodeDescription): boolean {
  return (
    a !== undefined && Buffer.compare(NodeDescription.encode(a), NodeDescription.encode(b)) === 0
  );
}

/** Marks the node READY with this description. Writes nothing when nothing has changed. */
export function register(
  tx: WriteTransaction,
  nodeId: string,
  hello: AgentHello,
  address: string,
  nowMs: number,
): void {
  const node = requireMember(tx, nodeId);
  const description = withAllocatable(tx, node, checkedDescription(hello.description));
  const { status } = node;
  const isReady = status?.state === NodeState.READY && status.address === address;
  if (isReady && status.message === '' && isSameDescription(node.description, description)) return;
  tx.update('node', {
    ...node,
    description,
    status: isReady
      ? { ...status, message: '' }
      : NodeStatus.create({ state: NodeState.READY, address, changedAtMs: nowMs }),
  });
}

/** An IP address or host name, with an optional port. */
const addressPattern = /^[A-Za-z0-9.:%_[\]-]{1,256}$/;

/** The address for other nodes: the one in the hello, or else the remote address of the connection. */
export function addressOf(hello: AgentHello, peerAddress: string): string {
  if (addressPattern.test(hello.address)) return hello.address;
  return peerAddress.replace(/:[0-9]+$/, '').replace(/^\[(.*)\]$/, '$1');
}

/** Updates the description of a READY node. */
export function describe(tx: WriteTransaction, nodeId: string, sent: NodeDescription): void {
  const node = requireMember(tx, nodeId);
  const description = withAllocatable(tx, node, checkedDescription(sent));
  if (!isSameDescription(node.description, description))
    tx.update('node', { ...node, description });
}

/** Says in the status of a READY node that it is slow, or no longer says so. */
export function setSlow(tx: WriteTransaction, nodeId: string, isSlow: boolean): void {
  const node = tx.get('node', nodeId);
  const message = isSlow ? 'tesserad is slow to respond, but its host answers' : '';
  if (node?.status?.state === NodeState.READY && node.status.message !== message)
    tx.update('node', { ...node, status: { ...node.status, message } });
}

/** Sets the node's state; false when it was removed or already has that state. */
export function setState(
  tx: WriteTransaction,
  nodeId: string,
  state: NodeState,
  message: string,
  nowMs: number,
): boolean {
  const node = tx.get('node', nodeId);
  if (node === undefined || node.status?.state === state) return false;
  const status = { ...(node.status ?? NodeStatus.create()), state, message, changedAtMs: nowMs };
  tx.update('node', { ...node, status });
  return true;
}

/** Ends the sessions of agents when this manager loses leadership. */
export const lostLeadership = (): ClusterError =>
  new ClusterError('NOT_LEADER', 'this manager is no longer the leader: try another manager');
