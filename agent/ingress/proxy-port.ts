/** What the agent needs of the proxy that serves routes on ports 80 and 443 (docs/internals/proxy.md). */
import type { Ms } from '#lib';
import type { Endpoint, HostProblem, ProxySettings, RoutedService } from '#proto';
import type { ServedCertificate } from '#proto';

/** Everything that the proxy serves. The objects must not change later: unchanged ones are recognized by identity. */
export interface ProxyState {
  /** Undefined or not enabled: the node runs no proxy. */
  readonly settings: ProxySettings | undefined;
  readonly services: readonly RoutedService[];
  /** Of the ingress network. Those of other services are ignored. */
  readonly endpoints: readonly Endpoint[];
  readonly certificates: readonly ServedCertificate[];
}

/** Counted on this node since the agent's start. */
export interface RequestCounts {
  readonly requests: number;
  /** Answers with status 500 to 599. */
  readonly errors: number;
  /** Of a task: answers with a lower status. The other requests still wait, or their clients have given up. */
  readonly answered?: number;
  /** Of a service: the times until the headers of the answers, summed up. Estimated from the proxy's moving average. */
  readonly durationMs?: Ms;
}

/** The requests through this node for a service that autoscales. Those that a route refuses do not count. */
export interface ServiceLoad {
  /** Requests and WebSockets that tasks have not finished. */
  readonly open: number;
  /** Requests that wait for a task. */
  readonly held: number;
  /** When it last had either, by the monotonic clock. */
  readonly busyAtMs: Ms;
}

/** By service id, without those that never had a request. Undefined: the proxy runs, but does not answer. */
export type DemandSample = ReadonlyMap<string, ServiceLoad> | undefined;

export interface ProxyStats {
  /** By service id. Includes the errors that the proxy itself answers, as when no task is ready. */
  readonly services: ReadonlyMap<string, RequestCounts>;
  /** By task id, while the task is in the state. */
  readonly tasks: ReadonlyMap<string, RequestCounts>;
}

export interface IngressProxy {
  /**
   * Only for states from a manager: until the first call, a proxy that is already running is left as it is. Calls may
   * overlap. Resolves once the proxy reflects this state or a later one, so that it sends no new request to a task that
   * does not serve. Never rejects: after a failure it resolves too, lists a problem, and retries on its own.
   */
  apply(state: ProxyState): Promise<void>;
  /**
   * Resolves once this node's proxy has no request or WebSocket open to the task and sends it no new one, or when the
   * signal aborts. Never rejects.
   */
  drained(taskId: string, signal: AbortSignal): Promise<void>;
  /** Why the proxy does not run, and the routes and certificates that it leaves out. */
  problems(): readonly HostProblem[];
  /** Called when `problems` has changed. */
  onProblems: (() => void) | undefined;
  /**
   * While the state has services that autoscale: called every second, and as soon as a request is held. Called once more
   * after the last of them.
   */
  onDemand: ((sample: DemandSample) => void) | undefined;
  stats(): Promise<ProxyStats>;
  /** Stops the proxy and removes its files, when the node leaves the cluster. */
  leave(): Promise<void>;
  /** The proxy keeps running. */
  close(): Promise<void>;
}
