import { assert, newId } from '#lib';
import type { Counter, Gauge, Ms } from '#lib';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { InitialSync } from '../../base/loops/initial-sync.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import type { Commit, Subscription } from '../../store/types.ts';
import { AllocatorState } from './allocator-state.ts';
import { writeDecision } from './write-decision.ts';

/** Tasks processed per pass; the rest follows in the next. */
const tasksPerPass = 1_000;

/** The control loop around `AllocatorState`: passes events to it and writes its decisions. */
export class Allocator implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  readonly #allocated: Counter;
  readonly #waitingGauge: Gauge;
  /** Created by the first pass, and again whenever it is unknown what was written. */
  #state: AllocatorState | undefined;
  #first: InitialSync | undefined;
  #watch: Subscription | undefined;

  constructor(options: LoopDependencies) {
    this.#options = options;
    const { metrics, store } = options;
    this.#allocated = metrics.counter(
      'tessera_allocator_tasks_allocated_total',
      'Tasks that were assigned their addresses.',
    );
    this.#waitingGauge = metrics.gauge(
      'tessera_allocator_tasks_waiting',
      'Tasks waiting for a free address.',
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'allocator',
      pass: (signal) => this.#pass(signal),
      onFailure: () => this.#restartSync(),
      catchUp: (signal) => store.readBarrier(signal),
    });
  }

  start(): void {
    this.#restartSync();
    this.#watch = this.#options.store.watch((commit) => this.#onCommit(commit), {
      name: 'allocator',
    });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
  }

  #restartSync(): void {
    const { store, clock } = this.#options;
    this.#first = new InitialSync(store, clock);
    this.#loop.trigger();
  }

  #onCommit(commit: Commit): void {
    if (this.#first?.defer(commit) !== true) this.#apply(commit);
  }

  #apply(commit: Commit): void {
    for (const event of commit.events) this.#state?.apply(event);
    if (this.#state?.hasWork === true) this.#loop.trigger();
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { clock, random, store } = this.#options;
    await this.#first?.run(
      async (tx, pacer) => {
        this.#state = await AllocatorState.loadInSlices(tx, pacer, signal);
      },
      (commit) => this.#apply(commit),
    );
    const startedAt = clock.monotonic();
    const state = this.#state;
    assert(state !== undefined, 'a pass ran before the initial sync');
    const decisions = state.decide({ newId: () => newId(random), tasksMax: tasksPerPass });
    this.#waitingGauge.set(state.tasks.waitingCount);
    const costMs = clock.monotonic() - startedAt;
    if (decisions.length > 0) {
      const nowMs = clock.now();
      await store.batch(decisions, (tx, decision) => writeDecision(tx, decision, nowMs));
      for (const decision of decisions) {
        if (decision.kind === 'tasks') this.#allocated.inc({}, decision.grants.length);
        if (decision.kind === 'give-up') this.#allocated.inc({}, decision.heirs?.size ?? 0);
      }
      store.view((tx) => state.settle(tx, decisions));
    }
    for (const conflict of state.tasks.conflicts.splice(0))
      this.#options.log.error('duplicate address', { address: conflict });
    if (state.hasWork) this.#loop.trigger();
    return costMs;
  }
}
