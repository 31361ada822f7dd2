/**
 * Alerts (docs/guides/alerts.md). `rules/` are pure functions from the state to conditions. On the leader, the monitor evaluates
 * them for objects that change, and is the only writer of the table `alert`. `channels/` sends the stored alerts, and is
 * the only writer of `AlertChannel.delivery`.
 */
export { Alerts } from './alerts.ts';
export { testMessage } from './channels/outbox.ts';
export type { AlertSender } from './channels/sender.ts';
export { createChannel, findChannel, listChannels } from './channels/write-channel.ts';
export { listRules, updateRule } from './kinds.ts';
export { currentAlerts, listAlerts } from './list-alerts.ts';
export { createSilence, removeSilence } from './silences.ts';
