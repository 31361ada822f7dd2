import { ClusterError } from '#lib';
import { NodeRole } from '#proto';
import type { Caller, Node } from '#proto';
import { backdateMs } from '#manager/trust/ca/renewal';
import type { Counter, Logger, Ms } from '#lib';
import type { PeerIdentity } from './peer-identity.ts';

export interface Claim {
  readonly caller: Caller;
  readonly address: string;
}

/** Certificate timestamps have a resolution of one second. */
const secondMs = 1_000;

export type Peer = Pick<PeerIdentity, 'nodeId' | 'role' | 'notBeforeMs'>;

export interface IdentifyOptions {
  /** The node's role in the cluster state; undefined for an unknown node. */
  readonly roleOf: (nodeId: string) => NodeRole | undefined;
  /** Whether this is a manager's certificate that no longer grants manager permissions. */
  readonly isOutdated: (peer: Peer) => boolean;
  readonly log: Logger;
  readonly refused: Counter;
}

/** Methods that can be called without a client certificate. */
const anonymousPaths = new Set([
  '/tessera.v1.CertificateAuthority/GetRootCertificate',
  '/tessera.v1.CertificateAuthority/IssueCertificate',
]);

/** The only service that accepts tokens. */
export const controlPaths = '/tessera.v1.Control/';
const authentication = '/tessera.v1.Authentication/';
const raftTransport = '/tessera.v1.RaftTransport/';

/** Services that followers forward to the leader. Claims about the original caller are accepted for these only. */
const forwardedServices = [
  'Control',
  'Audit',
  'Authentication',
  'CertificateAuthority',
  'RaftMembership',
];
const isForwarded = (path: string): boolean =>
  forwardedServices.some((service) => path.startsWith(`/tessera.v1.${service}/`));

/**
 * Determines the caller from the client certificate and from what a forwarding manager claims.
 * The manager certificate of a demoted node counts as a worker's. For Raft messages this applies only to certificates
 * issued before the demotion: a manager whose state lags behind could otherwise refuse the vote of a newly promoted one.
 */
export function callerOf(
  path: string,
  peer: Peer | undefined,
  claim: Claim | undefined,
  options: IdentifyOptions,
): Caller {
  const caller = peer === undefined ? anonymous(path, options) : nodeCaller(path, peer, options);
  if (claim === undefined) return caller;
  const isManager = caller.kind === 'node' && caller.role === NodeRole.MANAGER;
  if (isManager && isForwarded(path)) return claim.caller;
  options.refused.inc({ reason: 'forwarding' });
  options.log.warn('forwarded call refused', { path, nodeId: peer?.nodeId });
  throw new ClusterError(
    'PERMISSION_DENIED',
    'only managers may forward calls: call with your own certificate only',
  );
}

function anonymous(path: string, options: IdentifyOptions): Caller {
  if (anonymousPaths.has(path) || path.startsWith(authentication)) return { kind: 'anonymous' };
  options.refused.inc({ reason: 'no-certificate' });
  options.log.warn('call without a certificate refused', { path });
  throw new ClusterError(
    'UNAUTHENTICATED',
    path.startsWith(controlPaths)
      ? `${path} requires a token or a node certificate: set TESSERA_TOKEN, or use tsctl on a manager`
      : `${path} requires a node certificate: join the cluster first, or use tsctl on a manager`,
  );
}

function nodeCaller(path: string, peer: Peer, options: IdentifyOptions): Caller {
  const { nodeId } = peer;
  if (peer.role === NodeRole.WORKER) return { kind: 'node', nodeId, role: peer.role };
  if (path.startsWith(raftTransport)) return raftCaller(peer, options);
  // If this manager's state lags behind, it may not know a new manager yet: then the certificate decides.
  const role = options.roleOf(nodeId) ?? (options.isOutdated(peer) ? NodeRole.WORKER : peer.role);
  return { kind: 'node', nodeId, role };
}

/** The sender of Raft messages: the certificate decides, unless it was issued before the node's last demotion. */
export function raftCaller(peer: Peer, options: Pick<IdentifyOptions, 'isOutdated'>): Caller {
  const role = options.isOutdated(peer) ? NodeRole.WORKER : peer.role;
  return { kind: 'node', nodeId: peer.nodeId, role };
}

/**
 * Whether a manager certificate was issued before its node was demoted. If this manager's state lags behind, it may still
 * list a promoted node as a worker; that node's certificate is then newer than the demotion. `node` is undefined for
 * unknown nodes: their certificate is outdated if it was issued before the state was restored from a backup, i.e. to a
 * manager of the lost cluster.
 */
export function isOutdated(
  peer: Peer,
  node: Pick<Node, 'role' | 'demotedAtMs'> | undefined,
  restoredAtMs: Ms,
): boolean {
  if (peer.role !== NodeRole.MANAGER) return false;
  const issuedAtMs = peer.notBeforeMs + backdateMs;
  if (node === undefined) return issuedAtMs + secondMs <= restoredAtMs;
  return node.role === NodeRole.WORKER && issuedAtMs + secondMs <= node.demotedAtMs;
}
