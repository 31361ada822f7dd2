import type { Counter, Gauge, Metrics } from '#lib';

export interface DispatcherMetrics {
  readonly sessions: Gauge;
  readonly heartbeats: Counter;
  /** By reason. */
  readonly refused: Counter;
}

export function dispatcherMetrics(metrics: Metrics): DispatcherMetrics {
  return {
    sessions: metrics.gauge('tessera_dispatcher_sessions', 'Agents registered with this manager.'),
    heartbeats: metrics.counter(
      'tessera_dispatcher_heartbeats_total',
      'Heartbeats received from agents.',
    ),
    refused: metrics.counter(
      'tessera_dispatcher_refused_total',
      'Agent reports, registrations and calls that were rejected.',
      ['reason'],
    ),
  };
}
