/**
 * Requests from the leader to agents: sent over the agent's session, answered on a stream of its own.
 * Used for logs, images and networks. All queues are bounded: a slow reader slows down the node, not the manager.
 */
export { Channel, abortWith } from './channel.ts';
export { printable } from './printable.ts';
export { AgentRequestRouter, hostsIn, untilConnected } from './router.ts';
export type { AgentAnswer, AgentExchange, AgentRequestKind } from './router.ts';
