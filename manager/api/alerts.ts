/** Alerts, their silences and rules, and the channels that they are sent to. */
import { ClusterError } from '#lib';
import {
  AlertChannelSpec,
  AlertsChanged,
  CreateAlertChannelResponse,
  CreateAlertSilenceResponse,
  ListAlertChannelsResponse,
  ListAlertRulesResponse,
} from '#proto';
import type { Alert } from '#proto';
import {
  createChannel,
  createSilence,
  currentAlerts,
  findChannel,
  listAlerts,
  listChannels,
  listRules,
  removeSilence,
  testMessage,
  updateRule,
} from '../monitoring/alerts/index.ts';
import type { ReadTransaction } from '../store/types.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import { unscoped } from '../store/unscoped.ts';

type AlertHandlers = Pick<
  ControlHandlers,
  | 'listAlerts'
  | 'createAlertSilence'
  | 'removeAlertSilence'
  | 'listAlertRules'
  | 'updateAlertRule'
  | 'createAlertChannel'
  | 'listAlertChannels'
  | 'testAlertChannel'
  | 'removeAlertChannel'
>;

export function alertHandlers(options: ControlOptions): AlertHandlers {
  const { store, clock, random, alerts, scope } = options;
  const changed = AlertsChanged.create();
  /** Pending alerts are not in the store, so the scoped store cannot hide them. */
  const visible = (tx: ReadTransaction): readonly Alert[] => {
    const all = unscoped(tx);
    const current = currentAlerts(all, alerts?.observed() ?? []);
    return scope === undefined
      ? current
      : current.flatMap((alert) => scope.shown(all, 'alert', alert) ?? []);
  };
  return {
    async listAlerts({ includesResolved }, { signal }) {
      await store.readBarrier(signal);
      return store.view((tx) => listAlerts(tx, visible(tx), includesResolved, clock.now()));
    },

    async createAlertSilence(request) {
      const { value: silence } = await store.update((tx) =>
        createSilence(tx, request, { nowMs: clock.now(), random, alerts: () => visible(tx) }),
      );
      return CreateAlertSilenceResponse.create({ silence });
    },

    async removeAlertSilence({ ref }) {
      await store.update((tx) => removeSilence(tx, ref));
      return changed;
    },

    async listAlertRules(_request, { signal }) {
      await store.readBarrier(signal);
      const rules = store.view((tx) => listRules(unscoped(tx)));
      return ListAlertRulesResponse.create({ rules });
    },

    async updateAlertRule(request) {
      await store.update((tx) => updateRule(tx, request));
      return changed;
    },

    async createAlertChannel({ spec = AlertChannelSpec.create() }) {
      const { value: channel } = await store.update((tx) => createChannel(tx, spec, random));
      return CreateAlertChannelResponse.create({ channel });
    },

    async listAlertChannels(_request, { signal }) {
      await store.readBarrier(signal);
      return ListAlertChannelsResponse.create({ channels: store.view(listChannels) });
    },

    async testAlertChannel({ name }, { signal }) {
      await store.readBarrier(signal);
      const tx = store.readSnapshot();
      const channel = findChannel(tx, name);
      const message = testMessage(tx, channel, clock.now(), random);
      const failure = await (alerts?.sender(channel, message, signal) ?? {
        error: 'this manager sends no alerts',
      });
      if (failure === undefined) return changed;
      // UNAVAILABLE would tell the client that the manager is the problem.
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `cannot send to alert channel ${channel.spec?.name}: ${failure.error}`,
      );
    },

    async removeAlertChannel({ name }) {
      await store.update((tx) => tx.remove('alertChannel', findChannel(tx, name).id));
      return changed;
    },
  };
}
