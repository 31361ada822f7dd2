/** Applies the rules to one object. A subject is `TYPE/ID`, with the types of `AlertObject`. */
import type { Ms } from '#lib';
import { AlertObject, CertificateState, StackState } from '#proto';
import type { AlertChannel, Certificate, Cluster, Service } from '#proto';
import { stackOf } from '#spec/stack-label';
import { acmeOf, whyNotAcme } from '../../../ingress/certificates/names.ts';
import { servedOf } from '../../../ingress/certificates/served.ts';
import { certificateStatus, expiryWarningAtMs } from '../../../ingress/certificates/status.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { judgeAddress } from './addresses.ts';
import { judgeVolume } from './backups.ts';
import { judgeStack } from './deployments.ts';
import { judgeDnsZone } from './dns-zones.ts';
import { judgeDrain } from './log-drains.ts';
import type { DrainReports } from './log-drains.ts';
import { judgeManagers, rootExpiring } from './managers.ts';
import type { Managers } from './managers.ts';
import { judgeNode } from './nodes.ts';
import { judgeService } from './services.ts';
import type { ServiceFacts } from './services.ts';
import { judgeSizedVolume } from './sized-volumes.ts';
import type { TaskTally } from './task-tally.ts';
import { firingAlert, hostOf } from './verdict.ts';
import type { Verdicts } from './verdict.ts';

export interface Judgement {
  readonly object: AlertObject;
  readonly stack: string;
  readonly verdicts: Verdicts;
}

/** What the leader knows besides the store. */
export interface Sources {
  readonly managers: () => Managers;
  readonly drains: DrainReports;
  /** When a certificate in PEM expires. Without it, the root is not checked. */
  readonly certificateEndMs?: ((pem: Uint8Array) => Ms) | undefined;
}

export interface Facts extends ServiceFacts, Sources {
  readonly tally: (service: Service) => Promise<TaskTally>;
}

function judgeCluster({ id, rootCa }: Cluster, facts: Facts): Verdicts {
  const { tx, nowMs } = facts;
  const hasFired = firingAlert(tx, `cluster/${id}`, 'quorum-at-risk') !== undefined;
  const endMs = (rootCa && facts.certificateEndMs?.(rootCa.certificatePem)) ?? Infinity;
  return {
    ...judgeManagers(tx, facts.managers(), hasFired, nowMs),
    'root-expiring': rootExpiring(endMs, nowMs),
  };
}

function judgeCertificate(tx: ReadTransaction, record: Certificate, nowMs: Ms): Verdicts {
  const { host, warning, state } = certificateStatus(tx, record.id, nowMs);
  const served = servedOf(record);
  const warnsAtMs = served === undefined ? 0 : expiryWarningAtMs(served);
  const times = [warnsAtMs + 1, served?.notAfterMs ?? 0];
  const recheckAtMs = Math.min(...times.filter((atMs) => atMs > nowMs));
  if (state === CertificateState.UNUSED)
    return { 'certificate-not-renewed': { resolution: 'no route has this name' } };
  // An order that is tried anew has no error yet.
  const isUndecided = state === CertificateState.PENDING || state === CertificateState.RENEWING;
  if (warning === '') return { 'certificate-not-renewed': { isUndecided, recheckAtMs } };
  // Without ACME there is nothing to retry.
  const retry = whyNotAcme(host, acmeOf(tx)) === undefined;
  const condition = {
    isCritical: state === CertificateState.EXPIRED || warnsAtMs < nowMs,
    summary: `the certificate of ${host} could not be obtained or renewed`,
    cause: warning,
    remedy:
      record.secret === ''
        ? `see 'tsctl why https://${host}'${retry ? `, then run 'tsctl certificate retry ${host}'` : ''}`
        : `put a valid certificate into the secret with 'tsctl secret rotate ${record.secret} FILE'`,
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
    case 'cluster': {
      const cluster = tx.get('cluster', id);
      return cluster && found(cluster.spec?.name, judgeCluster(cluster, facts));
    }
    case 'log-drain': {
      const drains = [...tx.list('cluster')].flatMap(({ logDrains }) => logDrains);
      const exists = drains.some(({ name }) => name === id);
      return exists ? found(id, judgeDrain(tx, id, facts.drains, nowMs)) : undefined;
    }
    case 'node': {
      const node = tx.get('node', id);
      return node && found(hostOf(node), judgeNode(tx, node));
    }
    case 'service': {
      const service = tx.get('service', id);
      if (service === undefined || service.isRemoving) return undefined;
      const verdicts = judgeService(service, await facts.tally(service), facts);
      return found(service.spec?.name, verdicts, stackOf(service.spec));
    }
    case 'stack': {
      const stack = tx.get('stack', id);
      if (stack === undefined || stack.status?.state === StackState.REMOVING) return undefined;
      return found(stack.name, judgeStack(stack, nowMs), stack.name);
    }
    case 'volume': {
      const volume = tx.get('volume', id);
      if (volume === undefined || volume.isRemoving) return undefined;
      const verdicts = judgeSizedVolume(tx, volume, nowMs, judgeVolume(tx, volume, nowMs));
      return found(volume.spec?.name, verdicts, stackOf(volume.spec));
    }
    case 'address': {
      const address = tx.get('floatingAddress', id);
      return address && found(address.spec?.address, judgeAddress(tx, address));
    }
    case 'certificate': {
      const record = tx.get('certificate', id);
      return record && found(id, judgeCertificate(tx, record, nowMs), record.stack);
    }
    case 'dns-zone': {
      const zone = tx.get('dnsZone', id);
      return zone && found(zone.spec?.name, judgeDnsZone(tx, zone));
    }
    case 'channel': {
      const channel = tx.get('alertChannel', id);
      return channel && found(channel.spec?.name, judgeChannel(channel));
    }
    default:
      return undefined;
  }
}
