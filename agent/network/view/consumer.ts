import type { Task } from '#proto';
import type { NetworkView, ViewChanges } from './view.ts';

/**
 * `saved`: restored from disk, possibly older than the state of the host. `managers`: received from the managers.
 */
export type ViewSource = 'saved' | 'managers';

/** Applies the network state to a part of the host: links, rules or names. */
export interface NetworkConsumer {
  /** For logs. */
  readonly name: string;
  /**
   * Called in order for every change of the view, first with the saved state, if any. Calls may overlap: a busy consumer
   * batches later changes. Resolves once the host reflects the view as of this call, or a later one; the consumer does its
   * own retries. After a rejection the change counts as not applied until a later call resolves.
   * `before`: only for the first state of a session. Settles once the consumers before this one have applied it; until then
   * links to some of its tasks may be missing.
   */
  apply(
    view: NetworkView,
    changes: ViewChanges,
    source?: ViewSource,
    before?: Promise<unknown>,
  ): Promise<void>;
  /**
   * For consumers that direct connections to tasks. While the node has no managers, its own checks change which tasks
   * serve. These changes are part of those that `apply` gets, but not of the view.
   */
  reroute?(changes: ViewChanges): void;
  /** Called once before any other method, with a lookup for this node's tasks. */
  useTasks?(taskOf: (id: string) => Task | undefined): void;
}
