import type { Ms, Random } from '#lib';
import { AddressPlan, LogSettings, RegistryLogin } from '#proto';
import type { Cluster } from '#proto';
import { addressPlans } from '../../ingress/addresses/index.ts';
import { trustBundle } from '../../trust/ca/root-rotation.ts';
import type { ReadTransaction } from '../../store/types.ts';

/** Used when `heartbeat_period_ms` is 0. */
const periodDefaultMs: Ms = 1000;
/** Maximum heartbeats per second on the leader; above it, the period is increased. */
const heartbeatsPerSecondMax = 2000;
/** A node is DOWN after this many periods without a message. */
const gracePeriods = 3;
/** Time budget of the leader per certificate renewal. */
const renewalMs: Ms = 10;
/** Managers renew one after another too, since each then reopens its connections. */
const renewalSpreadMinMs: Ms = 1000;
/** Random reduction of the period per agent, as a fraction, so that heartbeats are not synchronized. */
const periodJitter = 0.1;

/**
 * The heartbeat period for `sessions` agents: the configured one (0 = default), doubled until the total rate
 * is low enough. Doubling keeps updates to agents rare.
 */
export function heartbeatPeriodMs(wantedMs: Ms, sessions: number): Ms {
  let periodMs = wantedMs > 0 ? wantedMs : periodDefaultMs;
  while ((sessions * 1000) / periodMs > heartbeatsPerSecondMax) periodMs *= 2;
  return periodMs;
}

/** The session information that is the same for all agents. */
export class SharedInfo {
  readonly #leaderId: string;
  #managerAddresses: readonly string[] = [];
  #rootCertificatePem: Uint8Array = new Uint8Array(0);
  #registryLogins: readonly RegistryLogin[] = [];
  #logs = LogSettings.create();
  #floatingAddresses: readonly AddressPlan[] = [];
  #wantedPeriodMs: Ms = 0;
  #renewalSpreadMs: Ms = renewalSpreadMinMs;
  #periodMs: Ms = periodDefaultMs;

  constructor(leaderId: string) {
    this.#leaderId = leaderId;
  }

  /** host:port of the managers, the leader first. */
  get managerAddresses(): readonly string[] {
    return this.#managerAddresses;
  }

  get rootCertificatePem(): Uint8Array {
    return this.#rootCertificatePem;
  }

  get registryLogins(): readonly RegistryLogin[] {
    return this.#registryLogins;
  }

  get floatingAddresses(): readonly AddressPlan[] {
    return this.#floatingAddresses;
  }

  get logs(): LogSettings {
    return this.#logs;
  }

  /** See `SessionInfo.renewal_spread_ms`. */
  get renewalSpreadMs(): Ms {
    return this.#renewalSpreadMs;
  }

  get periodMs(): Ms {
    return this.#periodMs;
  }

  get graceMs(): Ms {
    return gracePeriods * this.#periodMs;
  }

  jitteredPeriodMs(random: Random): Ms {
    return this.#periodMs * (1 - periodJitter * random.next());
  }

  /** Reads the current values from the store; returns whether agents must be updated. */
  read(tx: ReadTransaction, sessions: number): boolean {
    let cluster: Cluster | undefined;
    for (const each of tx.list('cluster')) cluster ??= each;
    const addresses = this.#addresses(tx);
    const certificate = trustBundle(cluster);
    const registryLogins = cluster?.registryLogins ?? [];
    const drains = cluster?.logDrains ?? [];
    const logs = LogSettings.create({
      retention: cluster?.spec?.logs,
      drains: drains.filter(({ format }) => format === ''),
      formattedDrains: drains.filter(({ format }) => format !== ''),
    });
    const plans = addressPlans(tx);
    const isSame =
      Buffer.compare(bytesOfPlans(plans), bytesOfPlans(this.#floatingAddresses)) === 0 &&
      Buffer.compare(LogSettings.encode(logs), LogSettings.encode(this.#logs)) === 0 &&
      areSameLogins(registryLogins, this.#registryLogins) &&
      addresses.join() === this.#managerAddresses.join() &&
      Buffer.compare(certificate, this.#rootCertificatePem) === 0;
    this.#managerAddresses = addresses;
    this.#rootCertificatePem = certificate;
    this.#registryLogins = registryLogins;
    this.#logs = logs;
    this.#floatingAddresses = plans;
    this.#wantedPeriodMs = cluster?.spec?.heartbeatPeriodMs ?? 0;
    return this.adjustPeriod(sessions) || !isSame;
  }

  /** Adjusts the period to the number of agents; returns whether it has changed. */
  adjustPeriod(sessions: number): boolean {
    const before = this.#periodMs;
    this.#periodMs = heartbeatPeriodMs(this.#wantedPeriodMs, sessions);
    this.#renewalSpreadMs = Math.max(renewalSpreadMinMs, sessions * renewalMs);
    return this.#periodMs !== before;
  }

  #addresses(tx: ReadTransaction): readonly string[] {
    const leader: string[] = [];
    const others: string[] = [];
    for (const node of tx.list('node')) {
      const address = node.managerStatus?.address ?? '';
      if (address !== '') (node.id === this.#leaderId ? leader : others).push(address);
    }
    return [...leader, ...others];
  }
}

const bytesOfPlans = (plans: readonly AddressPlan[]): Uint8Array =>
  Buffer.concat(plans.map((one) => AddressPlan.encode(one)));

function areSameLogins(a: readonly RegistryLogin[], b: readonly RegistryLogin[]): boolean {
  if (a === b) return true;
  const bytes = (all: readonly RegistryLogin[]): Uint8Array =>
    Buffer.concat(all.map((one) => RegistryLogin.encode(one)));
  return a.length === b.length && Buffer.compare(bytes(a), bytes(b)) === 0;
}
