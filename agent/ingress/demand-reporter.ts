/** Sends the proxy's samples to the leader, unless they say nothing new: a node without requests is silent. */
import type { Clock, Ms } from '#lib';
import { AgentMessage, ProxyDemand } from '#proto';
import type { DemandSample } from './proxy-port.ts';

export interface DemandReporterOptions {
  readonly clock: Clock;
  /** False if no session is open. */
  readonly send: (message: AgentMessage) => boolean;
}

export class DemandReporter {
  readonly #options: DemandReporterOptions;
  /** What the leader of this session knows. `busyAtMs` is by service id. */
  #sent:
    | { readonly state: 'idle' | 'busy' | 'unknown'; readonly busyAtMs: ReadonlyMap<string, Ms> }
    | undefined;

  constructor(options: DemandReporterOptions) {
    this.#options = options;
  }

  sessionOpened(): void {
    this.#sent = undefined;
  }

  take(sample: DemandSample): void {
    const nowMs = this.#options.clock.monotonic();
    const loads = [...(sample ?? [])];
    const services = loads.flatMap(([serviceId, { open, held, busyAtMs }]) =>
      open + held > 0 || busyAtMs !== this.#sent?.busyAtMs.get(serviceId)
        ? { serviceId, open, held, idleMs: Math.max(0, Math.floor(nowMs - busyAtMs)) }
        : [],
    );
    const isUnknown = sample === undefined;
    const known = services.some(({ open, held }) => open + held > 0) ? 'busy' : 'idle';
    const state = isUnknown ? 'unknown' : known;
    if (services.length === 0 && state === this.#sent?.state) return;
    const proxyDemand = ProxyDemand.create({ services, isUnknown });
    if (this.#options.send(AgentMessage.create({ body: { kind: 'proxyDemand', proxyDemand } })))
      this.#sent = { state, busyAtMs: new Map(loads.map(([id, load]) => [id, load.busyAtMs])) };
  }
}
