/**
 * The audit log: who did what, from where, and how it ended. Owns the tables `auditRecord` and `auditRefusal`, and the
 * authors of revisions. Nothing is recorded until all managers support it.
 */
export { AuditLog } from './audit-log.ts';
export { audited, auditedCall, auditedLogins } from './audited-calls.ts';
export { isAuditOn, isOfUser, recordsSince } from './records.ts';
