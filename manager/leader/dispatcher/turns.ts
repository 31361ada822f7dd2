import { KeyedWorkQueue } from '#lib';
import type { Clock, Ms } from '#lib';

/** Changes within this time are sent to an agent in one message. */
export const coalesceMs: Ms = 1;

/**
 * Maximum agents that get task changes in one turn of the event loop. Agents respond immediately and one turn reads all
 * responses, so notifying thousands at once would cause thousands of responses at once.
 */
export const notifiedPerTurn = 100;

/** Maximum agents served in one turn of the event loop. */
const perTurnDefault = 200;

/** Calls `act` for each item: some immediately, the rest in later turns of the event loop, as `KeyedWorkQueue` does. */
export function inTurns<T>(
  clock: Clock,
  items: Iterable<T>,
  act: (item: T) => void,
  perTurn: number = perTurnDefault,
): void {
  const queue = new KeyedWorkQueue<T, undefined>(clock, perTurn, act);
  for (const item of items) queue.add(item, undefined);
}
