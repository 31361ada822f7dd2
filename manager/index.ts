/**
 * A manager: the replicated store, the leader's loops, and the API it serves. Other modules import from here;
 * files inside this folder import each other directly.
 */
export * from './store/index.ts';
export * from './access/auth/index.ts';
export * from './trust/ca/index.ts';
export * from './cluster/restore/index.ts';
export * from './trust/keys/index.ts';
export { methods } from './access/methods.ts';
export type { MethodDefinition, MethodName } from './access/methods.ts';
export { checkedClusterSpec } from './cluster/write-cluster.ts';
export type { AuditLog } from './access/audit/index.ts';
export { gatewayKeyOf } from './ingress/gateway-route.ts';
export { Manager } from './manager.ts';
export type { InitialObjects, ManagerOptions, ManagerTransport } from './manager-options.ts';
export type { ForceNewClusterResult } from './replication/force-new-cluster.ts';
export type { DispatcherHandlers } from './leader/dispatcher/index.ts';
export type { GatewayStatus } from './replication/manager-report.ts';
export type { ManagerHandlers } from './manager-handlers.ts';
export { validateNodeSpec } from './cluster/write-node.ts';
export type { RaftReceiver } from './replication/raft/transport-handlers.ts';
