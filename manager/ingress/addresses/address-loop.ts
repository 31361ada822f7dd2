/**
 * The leader's loop for floating addresses. It keeps their members and moves up to date, and calls providers. Each
 * address has at most one call under way, and a slow one holds up no other address.
 */
import { backoffMs, messageOf } from '#lib';
import type { Counter, Ms } from '#lib';
import { FloatingAddress, FloatingAddressSpec } from '#proto';
import { ProviderError, tokenIn } from '../../base/hooks/hook.ts';
import type { SendHttp } from '../../base/hooks/hook.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import type { Subscription, WriteTransaction } from '../../store/types.ts';
import { isInherited, isOnLan, machineOf, nameOf, textOf } from './holders.ts';
import { moveDeadlineMs, nextProviderStep, nextState } from './next-state.ts';
import { concernsAddresses } from './plans.ts';

/** Somebody may have moved the address in the provider's console. */
const readEveryMs: Ms = 60_000;
const retry = { baseMs: 1_000, maxMs: 30_000, jitter: 0.2 } as const;

interface Calls {
  running: Promise<void> | undefined;
  /** The provider's last answer. */
  machine: string | undefined;
  failureCount: number;
  /** By the monotonic clock. After a failure, nothing is called earlier. */
  dueAtMs: Ms;
}

type Options = LoopDependencies & { readonly send?: SendHttp };

const isSame = (a: FloatingAddress, b: FloatingAddress): boolean =>
  Buffer.compare(FloatingAddress.encode(a), FloatingAddress.encode(b)) === 0;

function change(
  tx: WriteTransaction,
  id: string,
  edit: (address: FloatingAddress) => FloatingAddress,
): void {
  const address = tx.get('floatingAddress', id);
  const next = address && edit(address);
  if (address && next && !isSame(address, next)) tx.update('floatingAddress', next);
}

export class AddressLoop implements LeaderLoop {
  readonly #options: Options;
  readonly #loop: ReconcileLoop;
  readonly #calls = new Map<string, Calls>();
  readonly #outcomes: Counter;
  #watch: Subscription | undefined;

  constructor(options: Options) {
    this.#options = options;
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'addresses',
      pass: (signal) => this.#pass(signal),
      onFailure: () => undefined,
      catchUp: (signal) => options.store.readBarrier(signal),
    });
    this.#outcomes = options.metrics.counter(
      'tessera_address_provider_checks_total',
      'Checks of floating addresses at their providers, by outcome: unchanged, moved or failed.',
      ['outcome'],
    );
  }

  start(): void {
    const { store } = this.#options;
    this.#watch = store.watch(
      ({ events }) => {
        if (store.view((tx) => concernsAddresses(tx, events))) this.#loop.trigger();
      },
      { name: 'addresses' },
    );
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
    for (const { running } of this.#calls.values()) await running;
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { store, clock } = this.#options;
    const image = store.readSnapshot();
    for (const address of image.list('floatingAddress'))
      if (!isSame(address, nextState(image, address, clock.now())))
        await store.update((tx) =>
          change(tx, address.id, (one) => nextState(tx, one, clock.now())),
        );
    const addresses = store.view((tx) => [...tx.list('floatingAddress')]);
    for (const [id, { running }] of this.#calls)
      if (running === undefined && !addresses.some((one) => one.id === id)) this.#calls.delete(id);
    for (const address of addresses) {
      if (address.move) this.#loop.triggerAt(address.move.startedAtMs + moveDeadlineMs(address));
      if (!isOnLan(address) && !isInherited(image, address)) this.#callIfDue(address, signal);
    }
    return 0;
  }

  #callIfDue(address: FloatingAddress, signal: AbortSignal): void {
    const { store, clock } = this.#options;
    const fresh = { running: undefined, machine: undefined, failureCount: 0, dueAtMs: -Infinity };
    const calls: Calls = this.#calls.get(address.id) ?? fresh;
    this.#calls.set(address.id, calls);
    if (calls.running !== undefined) return;
    const step = store.view((tx) => nextProviderStep(tx, address, calls.machine ?? ''));
    const waitMs = calls.dueAtMs - clock.monotonic();
    if (waitMs > 0 && (calls.failureCount > 0 || step.kind !== 'assign')) {
      this.#loop.triggerAt(clock.now() + Math.ceil(waitMs));
      return;
    }
    calls.running = this.#call(address, calls, signal).finally(() => {
      calls.running = undefined;
      this.#loop.trigger();
    });
  }

  async #call(address: FloatingAddress, calls: Calls, signal: AbortSignal): Promise<void> {
    const { store, clock, random, log } = this.#options;
    try {
      this.#outcomes.inc({ outcome: await this.#settle(address, calls, signal) });
      calls.failureCount = 0;
      calls.dueAtMs = clock.monotonic() + readEveryMs;
    } catch (failure) {
      if (signal.aborted) return;
      const askedMs = failure instanceof ProviderError ? failure.retryAfterMs : 0;
      const waitMs = Math.max(askedMs, backoffMs(retry, calls.failureCount++, random));
      calls.dueAtMs = clock.monotonic() + waitMs;
      const error = messageOf(failure);
      this.#outcomes.inc({ outcome: 'failed' });
      log.warn('floating address provider failed', { address: textOf(address), err: error });
      await store
        .update((tx) => change(tx, address.id, (one) => ({ ...one, error })))
        .catch(() => undefined);
    }
  }

  async #settle(
    { id, spec = FloatingAddressSpec.create() }: FloatingAddress,
    calls: Calls,
    signal: AbortSignal,
  ): Promise<'unchanged' | 'moved'> {
    const { store, clock, send, log } = this.#options;
    const { moverOf } = await import('./providers.ts');
    const token = store.view((tx) => tokenIn(tx, spec.secret));
    const mover = moverOf({ spec, token, clock, signal, send });
    const record = (fields: Partial<FloatingAddress>): Promise<unknown> =>
      store.update((tx) => change(tx, id, (one) => ({ ...one, error: '', ...fields })));
    calls.machine = await mover.read();
    // A leader that has been replaced must not move the address.
    await store.readBarrier(signal);
    const tx = store.readSnapshot();
    const address = tx.get('floatingAddress', id);
    if (address === undefined) return 'unchanged';
    const step = nextProviderStep(tx, address, calls.machine);
    if (step.kind === 'foreign') {
      const error = `it was assigned to ${calls.machine}, which is no node: take it back with 'tsctl address move ${spec.address}'`;
      await record({ holderNodeId: '', error });
      return 'unchanged';
    }
    if (step.kind === 'assign') {
      const machine = machineOf(address, step.node);
      await mover.assign(machine, step.node);
      calls.machine = machine;
      log.info('floating address moved', { address: spec.address, to: nameOf(step.node) });
    }
    await record({ holderNodeId: step.node?.id ?? '', holderMachine: calls.machine });
    return step.kind === 'assign' ? 'moved' : 'unchanged';
  }
}
