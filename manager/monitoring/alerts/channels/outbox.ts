/**
 * What a channel has yet to get. There is no queue: an alert has the sequence numbers of its two notifications, and a
 * channel has the number up to which it has got them. Pure.
 */
import { newId } from '#lib';
import type { Ms, Random } from '#lib';
import { Alert, AlertChannelType, AlertDelivery, AlertObject, AlertState } from '#proto';
import type { AlertChannel } from '#proto';
import { clusterOf } from '../../../base/objects/refs.ts';
import type { ReadTransaction, WriteTransaction } from '../../../store/types.ts';
import { plainLine } from '../plain-text.ts';

const notificationsMax = 100;

export interface Message {
  /** The same in every repetition. */
  readonly id: string;
  readonly cluster: { readonly id: string; readonly name: string };
  /** In the order in which they have fired and resolved, each in the state of that moment. */
  readonly alerts: readonly Alert[];
  /** Of this attempt. */
  readonly atMs: Ms;
}

interface Notification {
  readonly sequence: number;
  readonly alert: Alert;
}

export const getsAlerts = ({ spec }: AlertChannel): boolean =>
  spec?.type !== AlertChannelType.HEARTBEAT;

export const deliveryOf = ({ delivery }: AlertChannel): AlertDelivery =>
  delivery ?? AlertDelivery.create();

/** The highest sequence number that anything in the store refers to. */
export function lastSequence(tx: ReadTransaction): number {
  let last = 0;
  for (const { firingSequence, resolvedSequence } of tx.list('alert'))
    last = Math.max(last, firingSequence, resolvedSequence);
  for (const channel of tx.list('alertChannel')) {
    const { startSequence, sendingSequence } = deliveryOf(channel);
    last = Math.max(last, startSequence, sendingSequence);
  }
  return last;
}

/** Oldest first. A new channel also gets the alerts that are firing when it is created. */
export function waitingFor(tx: ReadTransaction, channel: AlertChannel): readonly Notification[] {
  const { startSequence, sentSequence } = deliveryOf(channel);
  const waiting: Notification[] = [];
  for (const alert of tx.list('alert')) {
    const { firingSequence, resolvedSequence } = alert;
    if (resolvedSequence > 0 && resolvedSequence <= startSequence) continue;
    if (firingSequence > sentSequence) {
      const fired = { ...alert, state: AlertState.FIRING, resolvedAtMs: 0, resolution: '' };
      waiting.push({ sequence: firingSequence, alert: fired });
    }
    if (resolvedSequence > sentSequence) waiting.push({ sequence: resolvedSequence, alert });
  }
  return waiting.toSorted((a, b) => a.sequence - b.sequence);
}

export function createMessage(
  tx: ReadTransaction,
  id: string,
  alerts: readonly Alert[],
  atMs: Ms,
): Message {
  const cluster = clusterOf(tx);
  const name = plainLine(cluster.spec?.name ?? '', 64);
  return { id, cluster: { id: cluster.id, name }, alerts, atMs };
}

/** Fixes the content of the channel's next message, unless that has been done. Undefined if nothing waits. */
export function claimMessage(
  tx: WriteTransaction,
  channel: AlertChannel,
  nowMs: Ms,
): Message | undefined {
  const delivery = deliveryOf(channel);
  const waiting = waitingFor(tx, channel);
  const repeated = waiting.filter(({ sequence }) => sequence <= delivery.sendingSequence);
  const taken = repeated.length > 0 ? repeated : waiting.slice(0, notificationsMax);
  const last = taken.at(-1);
  if (last === undefined) return undefined;
  const sendingSequence = Math.max(delivery.sendingSequence, last.sequence);
  if (repeated.length === 0)
    tx.update('alertChannel', { ...channel, delivery: { ...delivery, sendingSequence } });
  const alerts = taken.map(({ alert }) => alert);
  // The time tells apart the messages of a cluster that was restored, and gives out the same numbers again.
  const id = `${channel.id}-${clusterOf(tx).restoredAtMs.toString(36)}-${sendingSequence}`;
  return createMessage(tx, id, alerts, nowMs);
}

/** For `tsctl alert channel test`. */
export function testMessage(
  tx: ReadTransaction,
  { id, spec }: AlertChannel,
  nowMs: Ms,
  random: Random,
): Message {
  const name = spec?.name ?? '';
  const alert = Alert.create({
    id: newId(random),
    kind: 'test',
    state: AlertState.FIRING,
    object: AlertObject.create({ type: 'channel', id, name }),
    summary: `this is a test of alert channel ${name}`,
    cause: `somebody ran 'tsctl alert channel test ${name}'`,
    remedy: 'nothing needs to be done',
    sinceMs: nowMs,
    firedAtMs: nowMs,
  });
  return createMessage(tx, alert.id, [alert], nowMs);
}
