/**
 * Tracks stack deployments to completion, rolls back those that fail, removes objects a stack no longer needs, and stops and
 * starts stacks. Everything it needs is in the store, so a new leader continues where the old one stopped.
 */
import { ClusterError, Pacer, durationBuckets, messageOf } from '#lib';
import type { Counter, Histogram, Ms } from '#lib';
import { StackState } from '#proto';
import type { Stack } from '#proto';
import { stackOf } from '#spec/stack-label';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import type { Commit, ReadTransaction, StoreEvent, Subscription } from '../../store/types.ts';
import { isOversize } from '../../store/write-queue.ts';
import { cleanStack } from './clean-stack.ts';
import { isInProgress, deploymentOutcome } from './deployment-outcome.ts';
import type { Verdict } from './deployment-outcome.ts';
import { giveUp, rollBack, succeed } from './settle-stack.ts';
import type { Failure } from './settle-stack.ts';
import { findStackRevision } from './stack-revisions.ts';
import { isStoppingOrStarting, nextRunStep, takeRunStep } from './stop-stack.ts';

const isCleaning = ({ status, deployment }: Stack): boolean =>
  status?.state === StackState.REMOVING ||
  deployment?.isCleaning === true ||
  deployment?.removesFailed === true;

export class StackLoop implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  readonly #deployments: Counter;
  readonly #ended: Counter;
  readonly #seconds: Histogram;
  /** Names of the stacks to track. */
  #open: ReadonlySet<string> = new Set();
  #watch: Subscription | undefined;

  constructor(options: LoopDependencies) {
    this.#options = options;
    const { metrics } = options;
    this.#deployments = metrics.counter(
      'tessera_stack_deployments_started_total',
      'Stack deployments started, including rollbacks.',
    );
    this.#ended = metrics.counter(
      'tessera_stack_deployments_ended_total',
      'Stack deployments finished, by outcome: deployed, rolled-back or failed.',
      ['outcome'],
    );
    this.#seconds = metrics.histogram(
      'tessera_stack_deployment_seconds',
      'Time from the start of a deployment until all services have converged.',
      durationBuckets,
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'stacks',
      pass: (signal) => this.#pass(signal),
      onFailure: () => undefined,
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    this.#watch = this.#options.store.watch((commit) => this.#onCommit(commit), { name: 'stacks' });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
  }

  #onCommit({ events }: Commit): void {
    for (const event of events)
      if (event.table === 'stack' && event.kind !== 'remove') this.#count(event);
    if (events.some((event) => this.#isOfInterest(event))) this.#loop.trigger();
  }

  #isOfInterest({ table, object, old }: StoreEvent): boolean {
    if (table === 'stack') return true;
    if (this.#open.size === 0) return false;
    if (table === 'service') return this.#open.has(stackOf(object.spec));
    // A removal may wait for a clone outside the stack.
    if (table === 'volume')
      return (
        object.isAutomatic ||
        Boolean(old?.operation?.sourceId) ||
        this.#open.has(stackOf(object.spec))
      );
    // A global service needs a task on each node.
    return table === 'task' ? this.#open.has(stackOf(object)) : table === 'node';
  }

  #count({ object, old }: Extract<StoreEvent, { readonly table: 'stack' }>): void {
    const { status, revision } = object;
    if (revision !== old?.revision && isInProgress(object)) this.#deployments.inc();
    if (old === undefined || !isInProgress(old) || isInProgress(object)) return;
    const outcomes: Partial<Record<StackState, string>> = {
      [StackState.DEPLOYED]: 'deployed',
      [StackState.ROLLED_BACK]: 'rolled-back',
      [StackState.FAILED]: 'failed',
    };
    const outcome = outcomes[status?.state ?? StackState.DEPLOYING];
    if (status === undefined || outcome === undefined) return;
    this.#ended.inc({ outcome });
    if (outcome === 'deployed')
      this.#seconds.observe(Math.max(0, status.finishedAtMs - status.startedAtMs) / 1_000);
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { store, clock } = this.#options;
    const image = store.readSnapshot();
    const open = [...image.list('stack')].filter(
      (one) => isInProgress(one) || isCleaning(one) || isStoppingOrStarting(one),
    );
    this.#open = new Set(open.map(({ name }) => name));
    const pacer = new Pacer(clock, { itemsMax: 1, bytesMax: Infinity });
    let costMs = 0;
    for (const stack of open) {
      const startedAtMs = clock.monotonic();
      const verdict = this.#judge(image, stack);
      const step = isStoppingOrStarting(stack) ? nextRunStep(image, stack, clock.now()) : undefined;
      costMs += clock.monotonic() - startedAtMs;
      if (verdict?.kind === 'under-way') this.#loop.triggerAt(verdict.recheckAtMs);
      else if (verdict !== undefined) await this.#settle(stack, verdict);
      if (isCleaning(stack)) await this.#clean(stack);
      if (step?.kind === 'wait') this.#loop.triggerAt(step.recheckAtMs);
      else if (step !== undefined) await this.#takeRunStep(stack);
      if (pacer.shouldYield()) await pacer.yield(signal);
    }
    return costMs;
  }

  #judge(tx: ReadTransaction, stack: Stack): Verdict | undefined {
    if (!isInProgress(stack)) return undefined;
    return deploymentOutcome(
      tx,
      stack,
      findStackRevision(tx, stack, stack.revision),
      this.#options.clock.now(),
    );
  }

  async #settle({ id, name }: Stack, { kind }: Verdict): Promise<void> {
    const { store, clock, log } = this.#options;
    const surroundings = { random: this.#options.random, nowMs: clock.now() };
    /** Why the earlier revision cannot be restored. */
    let why = '';
    const write = (): Promise<unknown> =>
      store.update((tx) => {
        const stack = tx.get('stack', id);
        // It may have changed since it was judged.
        const verdict = stack === undefined ? undefined : this.#judge(tx, stack);
        if (stack === undefined || verdict?.kind !== kind) return;
        if (verdict.kind === 'done') succeed(tx, stack, surroundings.nowMs);
        if (verdict.kind !== 'failed') return;
        const isFinal = stack.deployment?.keepsFailed === true || why !== '';
        if (isFinal || stack.status?.state === StackState.ROLLING_BACK)
          giveUp(tx, stack, verdict, surroundings.nowMs, why);
        else this.#rollBack(tx, stack, verdict, surroundings, (reason) => (why = reason));
      });
    try {
      await write();
    } catch (error) {
      if (why === '' && !isOversize(error)) throw error;
      why ||= messageOf(error);
      log.warn('stack cannot be rolled back', { stack: name, reason: why });
      await write();
    }
    log.info('stack settled', { stack: name, verdict: kind });
  }

  #rollBack(
    tx: Parameters<typeof rollBack>[0],
    stack: Stack,
    failure: Failure,
    surroundings: Parameters<typeof rollBack>[3],
    onRefused: (reason: string) => void,
  ): void {
    try {
      rollBack(tx, stack, failure, surroundings);
    } catch (error) {
      if (error instanceof ClusterError) onRefused(error.message);
      throw error;
    }
  }

  async #takeRunStep({ id }: Stack): Promise<void> {
    const { store, clock } = this.#options;
    await store.update((tx) => {
      const stack = tx.get('stack', id);
      if (stack !== undefined && isStoppingOrStarting(stack)) takeRunStep(tx, stack, clock.now());
    });
  }

  async #clean({ id }: Stack): Promise<void> {
    const { store, clock } = this.#options;
    const { value } = await store.update((tx) => {
      const stack = tx.get('stack', id);
      return stack !== undefined && isCleaning(stack)
        ? cleanStack(tx, stack, clock.now())
        : undefined;
    });
    if (value !== undefined) this.#loop.triggerAt(value.recheckAtMs);
  }
}
