/** The alerts of one manager: the loops of each term, and what the API and the metrics read from them. */
import type { Labels } from '#lib';
import { AlertState, AlertStateNames } from '#proto';
import type { Alert } from '#proto';
import type { LoopFactories } from '../../base/loops/leader-loops.ts';
import { AlertMonitor } from './alert-monitor.ts';
import type { AlertMonitorOptions } from './alert-monitor.ts';
import { ChannelLoop } from './channels/channel-loop.ts';
import { getsAlerts, waitingFor } from './channels/outbox.ts';
import type { AlertSender } from './channels/sender.ts';
import { currentAlerts } from './list-alerts.ts';
import { RouteWatch } from './route-watch.ts';
import type { AskProxy } from './route-watch.ts';

export interface AlertsOptions extends Omit<AlertMonitorOptions, 'routes'> {
  readonly askProxy: AskProxy;
  readonly sender: AlertSender;
  readonly isLeader: () => boolean;
}

type Samples = readonly (readonly [Labels, number])[];

export class Alerts {
  readonly sender: AlertSender;
  readonly loops: LoopFactories;
  readonly #options: AlertsOptions;
  #monitor: AlertMonitor | undefined;

  constructor(options: AlertsOptions) {
    this.#options = options;
    this.sender = options.sender;
    const { metrics, isLeader } = options;
    const sent = metrics.counter(
      'tessera_alert_messages_total',
      'Attempts to send a message or a heartbeat to an alert channel, by outcome: ok or failed.',
      ['channel', 'outcome'],
    );
    metrics.observedGauges(
      'tessera_alerts',
      'Alerts by kind and state: firing, pending or inhibited. On the leader.',
      ['kind', 'state'],
      () => (isLeader() ? this.#counts() : []),
    );
    metrics.observedGauges(
      'tessera_alert_notifications_waiting',
      'Notifications that an alert channel has not accepted yet. On the leader.',
      ['channel'],
      () => (isLeader() ? this.#waiting() : []),
    );
    let watch: RouteWatch | undefined;
    const routes = (id: string) => watch?.verdictOf(id) ?? { isUndecided: true };
    const onChange = (id: string): void => this.#monitor?.noteChange(`service/${id}`);
    this.loops = {
      alerts: () => (this.#monitor = new AlertMonitor({ ...options, routes })),
      routeAlerts: () => (watch = new RouteWatch({ ...options, onChange })),
      alertChannels: () => new ChannelLoop({ ...options, sent }),
    };
  }

  /** As `AlertMonitor.observed`; none on a follower. */
  observed(): Iterable<Alert> {
    return this.#monitor?.observed() ?? [];
  }

  #counts(): Samples {
    const alerts = this.#options.store.view((tx) => currentAlerts(tx, this.observed()));
    const open = alerts.filter(({ state }) => state !== AlertState.RESOLVED);
    const groups = Map.groupBy(open, ({ kind, state }) => `${kind} ${AlertStateNames[state]}`);
    return [...groups].map(([key, { length }]) => {
      const [kind = '', state = ''] = key.toLowerCase().split(' ');
      return [{ kind, state }, length];
    });
  }

  #waiting(): Samples {
    return this.#options.store.view((tx) =>
      [...tx.list('alertChannel')]
        .filter(getsAlerts)
        .map((one) => [{ channel: one.spec?.name ?? '' }, waitingFor(tx, one).length] as const),
    );
  }
}
