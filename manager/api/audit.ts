/** The methods that read and append audit records. */
import { ClusterError } from '#lib';
import { AuditRecord, ListAuditRecordsResponse, NodeRole } from '#proto';
import type { AuditService, Handlers } from '#proto';
import { isAuditOn, isOfUser, recordsSince } from '../access/audit/index.ts';
import type { AuditLog } from '../access/audit/index.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import { pageOf } from './pages.ts';

export function auditHandlers(options: ControlOptions): Pick<ControlHandlers, 'listAuditRecords'> {
  const { store, clock, audit } = options;
  return {
    async listAuditRecords(request, { signal }) {
      await store.readBarrier(signal);
      if (!store.view(isAuditOn))
        throw new ClusterError(
          'FAILED_PRECONDITION',
          "nothing is recorded while a manager runs an older version: update tesserad on all managers, see 'tsctl cluster status'",
        );
      await audit?.flush();
      const { items: records, nextAfterId } = pageOf(
        recordsSince(store.readSnapshot(), request, clock.now()),
        (record) =>
          request.user === '' || isOfUser(record, request.user)
            ? { ...record, meta: undefined }
            : undefined,
        (record) => AuditRecord.encode(record),
      );
      return ListAuditRecordsResponse.create({ records, nextAfterId });
    },
  };
}

/** The service that managers call on the leader. */
export function auditServiceHandlers(audit: AuditLog): Handlers<typeof AuditService> {
  return {
    async appendAuditRecords(request, { caller }) {
      if (caller.kind !== 'node' || caller.role !== NodeRole.MANAGER)
        throw new ClusterError('PERMISSION_DENIED', 'only managers may append audit records');
      await audit.append(request);
      return {};
    },
  };
}
