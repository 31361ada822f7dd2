import { sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import { NodeState } from '#proto';
import type { Node } from '#proto';
import type { AgentRequestRouter } from './router.ts';

/** After an election agents need a moment to find the new leader. */
const connectWaitMs: Ms = 3_000;
const connectPollMs: Ms = 50;

/**
 * Waits until these nodes are connected, ignoring DOWN nodes, for at most `connectWaitMs`. NOT_LEADER if this
 * manager loses leadership in the meantime: the nodes connect to the next leader.
 */
export async function untilConnected(
  work: AgentRequestRouter,
  clock: Clock,
  nodes: readonly Node[],
): Promise<void> {
  const live = nodes.filter(({ status }) => status?.state !== NodeState.DOWN);
  const { leadership } = work;
  const giveUpAtMs = clock.monotonic() + connectWaitMs;
  while (!live.every(({ id }) => work.isConnected(id)) && clock.monotonic() < giveUpAtMs) {
    await sleep(clock, connectPollMs);
    leadership.throwIfAborted();
  }
}
