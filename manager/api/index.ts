/**
 * The control API, without its transport. Validates all input, reads linearizably, writes in store
 * transactions. Owns service.spec, previous_spec, spec_version, is_removing; node.spec; cluster.spec and
 * the join tokens.
 */
export type { PackBackup } from './options.ts';
export { auditServiceHandlers } from './audit.ts';
export { controlHandlers } from './control.ts';
export { execRelay, relayedOnly } from './services/exec-relay.ts';
