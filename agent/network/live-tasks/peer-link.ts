/** Port for asking other nodes directly which of their tasks are alive. */
import type { LiveTasks } from '#proto';

/** TCP, at a node's own address on an overlay network. */
export const liveTasksPort = 24_792;

/** `silent`: no packet came back. `unknown`: the host is there, but its agent is stopped, busy or too old. */
export type PeerAnswer = LiveTasks | 'silent' | 'unknown';

export interface PeerLink {
  /** Replaces the addresses at which this node answers. `answer`: by the caller's address; undefined = none. */
  listen(addresses: ReadonlySet<string>, answer: (source: string) => LiveTasks | undefined): void;
  /** Takes at most a few seconds, and never rejects. */
  ask(from: string, to: string): Promise<PeerAnswer>;
}
