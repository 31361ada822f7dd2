import { Wakeup, hasCode, messageOf } from '#lib';
import type { Basics, Gauge, Ms, Timer } from '#lib';
import type { Store, Subscription } from '../../store/types.ts';
import { newJoinTokens } from './join-token.ts';
import { nodesToRenew, withNewRoot } from './root-rotation.ts';

/** How often nodes are checked during a rotation. */
const checkMs: Ms = 250;

export interface RootRotatorOptions extends Basics {
  readonly clusterId: string;
  readonly store: Store;
}

/**
 * Completes a rotation of the root certificate once every node has a certificate from the new root; runs on the leader. All
 * its state is in the store, so that the next leader can continue.
 */
export class RootRotator {
  readonly #options: RootRotatorOptions;
  readonly #wakeup = new Wakeup();
  readonly #stopping = new AbortController();
  readonly #left: Gauge;
  #subscription: Subscription | undefined;
  #timer: Timer | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(options: RootRotatorOptions) {
    this.#options = options;
    this.#left = options.metrics.gauge(
      'tessera_root_rotation_nodes_left',
      'Nodes without a certificate from the new root during a root rotation, else 0. On the leader.',
    );
  }

  start(): void {
    this.#subscription = this.#options.store.watch(() => this.#wakeup.trigger(), {
      only: { kind: 'table', table: 'cluster' },
      name: 'root certificate',
    });
    this.#wakeup.trigger();
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#timer?.cancel();
    this.#subscription?.cancel();
    await this.#running;
    this.#left.set(0);
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await this.#wakeup.wait(signal);
        if (await this.#check()) continue;
      } catch (error) {
        if (signal.aborted) return;
        const level = hasCode(error, 'NOT_LEADER') ? 'debug' : 'warn';
        this.#options.log[level]('root certificate rotation failed, retrying', {
          reason: messageOf(error),
        });
      }
      this.#timer?.cancel();
      this.#timer = this.#options.clock.after(checkMs, () => this.#wakeup.trigger());
    }
  }

  /** Returns true when there is no rotation left to wait for. */
  async #check(): Promise<boolean> {
    const { clusterId, store, random, log } = this.#options;
    const left = store.view((tx) => {
      const rotation = tx.get('cluster', clusterId)?.rootRotation;
      return rotation === undefined ? undefined : nodesToRenew(rotation, tx.list('node')).length;
    });
    this.#left.set(left ?? 0);
    if (left === undefined) return true;
    if (left > 0) return false;
    const { value: digest } = await store.update((tx) => {
      const cluster = tx.get('cluster', clusterId);
      if (cluster?.rootRotation === undefined) return undefined;
      // A node may have joined, or another rotation started, in the meantime.
      if (nodesToRenew(cluster.rootRotation, tx.list('node')).length > 0) return undefined;
      tx.update(
        'cluster',
        withNewRoot(cluster, (root) => newJoinTokens(root, random)),
      );
      return cluster.rootRotation.digest;
    });
    if (digest !== undefined) log.info('root certificate rotation completed', { digest });
    return digest !== undefined;
  }
}
