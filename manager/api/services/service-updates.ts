import {
  ListRevisionsResponse,
  PauseUpdateResponse,
  ResumeUpdateResponse,
  ServiceRevision,
  TriggerServiceResponse,
  UpdateStatus,
} from '#proto';
import type { Service, TriggerServiceRequest } from '#proto';
import { stackOf } from '#spec/stack-label';
import type { ReadTransaction } from '../../store/types.ts';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { redactService, redactServiceSpec } from '../../base/objects/redact.ts';
import { findService } from '../../base/objects/refs.ts';
import { revisedOf, revisionOf, revisionsOf } from '../../base/objects/revisions.ts';
import {
  changeUpdateStatus,
  pausedStatus,
  resumedStatus,
  triggered,
} from '../../workloads/services/update-status.ts';
import { hiddenValuesOf } from '../../workloads/stacks/stack-revisions.ts';

type UpdateHandlers = Pick<ControlHandlers, 'pauseUpdate' | 'resumeUpdate'>;

export function updateHandlers({ store, clock, log }: ControlOptions): UpdateHandlers {
  const change = async (
    ref: string,
    next: (tx: ReadTransaction, service: Service) => UpdateStatus | undefined,
  ): Promise<Service> => {
    const result = await store.update((tx) => changeUpdateStatus(tx, ref, next));
    const { value } = result;
    if (typeof value !== 'string') return redactService(value);
    const service = committed({ ...result, value }, 'service', value);
    log.info('update status changed by the user', {
      serviceId: value,
      message: service.updateStatus?.message ?? '',
    });
    return redactService(service);
  };
  return {
    async pauseUpdate({ ref }) {
      return PauseUpdateResponse.create({ service: await change(ref, pausedStatus) });
    },
    async resumeUpdate({ ref, isPromotion }) {
      const resume = (_: ReadTransaction, service: Service): UpdateStatus =>
        resumedStatus(service, isPromotion, clock.now());
      return ResumeUpdateResponse.create({ service: await change(ref, resume) });
    },
  };
}

export function triggerHandlers(options: ControlOptions): Pick<ControlHandlers, 'triggerService'> {
  return {
    async triggerService(request: TriggerServiceRequest) {
      const result = await options.store.update((tx) => {
        const current = findService(tx, request.ref);
        const next = triggered(current, request.run, options.clock.now());
        if (next !== current) tx.update('service', next);
        return next;
      });
      const { value, events } = result;
      const service = events.length === 0 ? value : committed(result, 'service', value.id);
      const serviceId = service.id;
      options.log.info('job triggered', { serviceId, run: service.jobStatus?.lastRun ?? 0 });
      return TriggerServiceResponse.create({ service: redactService(service) });
    },
  };
}

export function revisionHandlers({
  store,
}: ControlOptions): Pick<ControlHandlers, 'listRevisions'> {
  return {
    async listRevisions({ ref }, { signal }) {
      await store.readBarrier(signal);
      return store.view((tx) => {
        const service = findService(tx, ref);
        const current = { info: revisionOf(service), revised: service };
        const earlier = revisionsOf(tx, service.id).map((one) => ({
          info: one.info,
          revised: revisedOf(one),
        }));
        const revisions = [current, ...earlier.toReversed()].map(({ info, revised }) =>
          ServiceRevision.create({
            info,
            spec: redactServiceSpec(revised.spec),
            imageDigests: revised.imageDigests,
          }),
        );
        const hiddenValues = hiddenValuesOf(tx, stackOf(service.spec));
        return ListRevisionsResponse.create({ revisions, hiddenValues });
      });
    },
  };
}
