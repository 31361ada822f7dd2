/** Error details that tell clients that a node has no session right now, as after a change of leader or its restart. */
import { ClusterError } from '#lib';

/** The call was refused before it had any effect. */
export const nodeNotReady = { node: 'not ready' } as const;
/** A request to the node has failed, possibly after it had an effect. */
export const nodeDisconnected = { node: 'disconnected' } as const;

export const isNodeNotReady = (error: unknown): boolean =>
  error instanceof ClusterError && error.details['node'] === nodeNotReady.node;

export const isNodeAway = (error: unknown): boolean =>
  isNodeNotReady(error) ||
  (error instanceof ClusterError && error.details['node'] === nodeDisconnected.node);
