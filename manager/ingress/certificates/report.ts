/** The metrics and log lines about certificates. */
import type { Ms } from '#lib';
import { CertificateSourceNames, CertificateState } from '#proto';
import type { CertificateStatus } from '#proto';
import type { LoopDependencies } from '../../base/loops/leader-loops.ts';
import { hourMs } from './plan.ts';
import { certificateStatus } from './status.ts';

const loggedMax = 10;

export class CertificateReport {
  readonly #options: LoopDependencies;
  #loggedAtMs: Ms = -Infinity;
  #isStopped = false;

  constructor(options: LoopDependencies) {
    this.#options = options;
    options.metrics.observedGauges(
      'tessera_route_certificates',
      'Names of routes, by the state of their certificate. On the leader.',
      ['state'],
      () => {
        const byState = Map.groupBy(this.#statuses(), ({ state }) => state);
        return Object.entries(CertificateState).map(([name, state]) => [
          { state: name.toLowerCase() },
          byState.get(state)?.length ?? 0,
        ]);
      },
    );
    options.metrics.observedGauges(
      'tessera_route_certificate_expiry_seconds',
      'When the certificate that is served for a name expires, in seconds since 1970. On the leader.',
      ['host', 'source'],
      () =>
        this.#statuses()
          .filter(({ state, notAfterMs }) => state !== CertificateState.UNUSED && notAfterMs > 0)
          .map(({ host, source, notAfterMs }) => [
            { host, source: CertificateSourceNames[source]?.toLowerCase() ?? '' },
            notAfterMs / 1000,
          ]),
    );
  }

  /** At most once an hour. */
  logWarnings(): void {
    const { clock, log } = this.#options;
    if (clock.monotonic() < this.#loggedAtMs + hourMs) return;
    this.#loggedAtMs = clock.monotonic();
    const all = this.#statuses().filter(({ warning }) => warning !== '');
    for (const { warning } of all.sort((a, b) => a.notAfterMs - b.notAfterMs).slice(0, loggedMax))
      log.error('a certificate needs attention', { reason: warning, count: all.length });
  }

  stop(): void {
    this.#isStopped = true;
  }

  #statuses(): readonly CertificateStatus[] {
    const { store, clock } = this.#options;
    if (this.#isStopped) return [];
    return store.view((tx) =>
      [...tx.list('certificate')].map(({ id }) => certificateStatus(tx, id, clock.now())),
    );
  }
}
