import type { Ms } from '#lib';
import type { HostProblem } from '#proto';
import type { IngressProxy, ProxyState, ProxyStats, RequestCounts } from './proxy-port.ts';
import type { ServiceLoad } from './proxy-port.ts';

/** Serves nothing. Tests read its state, and set its counts and open requests. */
export class SimulatedProxy implements IngressProxy {
  onProblems: (() => void) | undefined;
  onDemand: IngressProxy['onDemand'];
  state: ProxyState | undefined;
  readonly counts = {
    services: new Map<string, RequestCounts>(),
    tasks: new Map<string, RequestCounts>(),
  };
  /** By task id: settles when its open requests end. */
  readonly openRequests = new Map<string, Promise<void>>();
  readonly #loads = new Map<string, ServiceLoad>();
  #isWatching = false;

  apply(state: ProxyState): Promise<void> {
    this.state = state;
    this.#sample();
    return Promise.resolve();
  }

  /** The service's requests from now on. `nowMs`: by the agent's monotonic clock. */
  setRequests(serviceId: string, { open = 0, held = 0 }, nowMs: Ms): void {
    this.#loads.set(serviceId, { open, held, busyAtMs: nowMs });
    this.#sample();
  }

  drained(taskId: string, signal: AbortSignal): Promise<void> {
    const open = this.openRequests.get(taskId);
    if (open === undefined || signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        signal.removeEventListener('abort', end);
        resolve();
      };
      signal.addEventListener('abort', end);
      open.then(end, end);
    });
  }

  problems(): readonly HostProblem[] {
    return [];
  }

  stats(): Promise<ProxyStats> {
    return Promise.resolve(this.counts);
  }

  leave(): Promise<void> {
    this.state = undefined;
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #sample(): void {
    const ids =
      this.state?.services.flatMap((one) => (one.isAutoscaled ? one.serviceId : [])) ?? [];
    if (ids.length > 0 || this.#isWatching)
      this.onDemand?.(new Map([...this.#loads].filter(([id]) => ids.includes(id))));
    this.#isWatching = ids.length > 0;
  }
}
