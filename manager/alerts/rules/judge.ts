/** Applies the rules to one object. A subject is `TYPE/ID`, with the types of `AlertObject`. */
import type { Ms } from '#lib';
import { AlertObject, CertificateState, StackState } from '#proto';
import type { AlertChannel, Certificate, Service } from '#proto';
import { stackLabel } from '#scheduler';
import { servedOf } from '../../ingress/certificates/served.ts';
import { certificateStatus, expiryWarningAtMs } from '../../ingress/certificates/status.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { judgeVolume } from './backups.ts';
import { judgeStack } from './deployments.ts';
import { judgeManagers, judgeNode } from './nodes.ts';
import type { Managers } from './nodes.ts';
import { judgeService } from './services.ts';
import type { TaskTally } from './task-tally.ts';
import { hostOf } from './verdict.ts';
import type { Verdicts } from './verdict.ts';

export interface Judgement {
  readonly object: AlertObject;
  readonly stack: string;
  readonly verdicts: Verdicts;
}

export interface Facts {
  readonly tx: ReadTransaction;
  readonly nowMs: Ms;
  readonly managers: () => Managers;
  readonly tally: (service: Service) => Promise<TaskTally>;
}

function judgeCertificate(tx: ReadTransaction, record: Certificate, nowMs: Ms): Verdicts {
  const { host, warning, state } = certificateStatus(tx, record.id, nowMs);
  const served = servedOf(record);
  const warnsAtMs = served === undefined ? 0 : expiryWarningAtMs(served);
  const times = [warnsAtMs + 1, served?.notAfterMs ?? 0];
  const recheckAtMs = Math.min(...times.filter((atMs) => atMs > nowMs));
  if (warning === '') return { 'certificate-not-renewed': { recheckAtMs } };
  const condition = {
    isCritical: state === CertificateState.EXPIRED || warnsAtMs < nowMs,
    summary: `the certificate of ${host} could not be obtained or renewed`,
    cause: warning,
    remedy:
      record.secret === ''
        ? `see 'tsctl why https://${host}', then run 'tsctl certificate retry ${host}'`
        : `put a valid certificate into the secret with 'tsctl secret rotate ${record.secret}'`,
  };
  return { 'certificate-not-renewed': { condition, recheckAtMs } };
}

function judgeChannel({ spec, delivery }: AlertChannel): Verdicts {
  if (!delivery?.error) return {};
  const name = spec?.name ?? '';
  const condition = {
    summary: `alert channel ${name} ${delivery.failureCount === 0 ? 'misses some recipients' : 'accepts no messages'}`,
    cause: delivery.error,
    remedy: `check the receiver with 'tsctl alert channel test ${name}', or remove the channel`,
    sinceMs: delivery.failingSinceMs,
  };
  return { 'channel-failing': { condition } };
}

/** Undefined if the object is gone, or is being removed. */
export async function judge(subject: string, facts: Facts): Promise<Judgement | undefined> {
  const { tx, nowMs } = facts;
  const [type = '', id = ''] = subject.split('/');
  const found = (name = '', verdicts: Verdicts, stack = ''): Judgement => ({
    object: AlertObject.create({ type, id, name }),
    stack,
    verdicts,
  });
  switch (type) {
    case 'cluster':
      return found(tx.get('cluster', id)?.spec?.name, judgeManagers(tx, facts.managers(), nowMs));
    case 'node': {
      const node = tx.get('node', id);
      return node && found(hostOf(node), judgeNode(tx, node));
    }
    case 'service': {
      const service = tx.get('service', id);
      if (service === undefined || service.isRemoving) return undefined;
      const verdicts = judgeService(tx, service, await facts.tally(service), nowMs);
      return found(service.spec?.name, verdicts, service.spec?.labels[stackLabel]);
    }
    case 'stack': {
      const stack = tx.get('stack', id);
      if (stack === undefined || stack.status?.state === StackState.REMOVING) return undefined;
      return found(stack.name, judgeStack(stack, nowMs), stack.name);
    }
    case 'volume': {
      const volume = tx.get('volume', id);
      if (volume === undefined || volume.isRemoving) return undefined;
      const { name, labels } = volume.spec ?? {};
      return found(name, judgeVolume(tx, volume, nowMs), labels?.[stackLabel]);
    }
    case 'certificate': {
      const record = tx.get('certificate', id);
      return record && found(id, judgeCertificate(tx, record, nowMs), record.stack);
    }
    case 'channel': {
      const channel = tx.get('alertChannel', id);
      return channel && found(channel.spec?.name, judgeChannel(channel));
    }
    default:
      return undefined;
  }
}
