/**
 * The leader's side of agent sessions: registration, heartbeats, assignments, statuses. Owns
 * node.description and node.status, and writes task.status as reported by agents.
 */
export { Dispatcher } from './dispatcher.ts';
export { dispatcherHandlers } from './handlers.ts';
export type { DispatcherHandlers } from './handlers.ts';
export { usesNetworks } from './network-content.ts';
