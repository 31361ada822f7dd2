/**
 * Replication with an external etcd instead of the embedded Raft. etcd orders and stores the log
 * entries; this folder owns every key below the cluster's prefix. The leader holds a lease; all
 * managers apply the log. See docs/internals/decisions/0005-log-in-etcd.md.
 */
export { etcdReplication } from './etcd-replication-io.ts';
export type { EtcdSettings } from './etcd-client-io.ts';
