import { NodeRole } from '#proto';
import type { Node } from '#proto';

/**
 * The role in which a node acts and gets certificates. A promoted node becomes a manager immediately; a
 * demoted one stays a manager until it has left the Raft group (then `node.role` changes), because stopping
 * earlier could lose the quorum.
 */
export function effectiveRole(node: Pick<Node, 'role' | 'spec'>): NodeRole {
  return node.spec?.role === NodeRole.MANAGER ? NodeRole.MANAGER : node.role;
}
