import type { Clock, Ms, Random, Timer } from '#lib';
import type { VirtualClock } from '#test/_support/virtual-clock';

const never = new Promise<never>(() => undefined);

/**
 * A simulated process that can be killed at any event, or paused. All its input comes through `deliver`, `clock` or `guardPort`, which
 * stop when it is killed.
 */
export class SimProcess {
  readonly clock: Clock;
  readonly #world: VirtualClock;
  #backlog: { readonly fn: () => void; readonly socket: object | undefined }[] = [];
  #isAlive = true;
  #isPaused = false;

  /** `skewMs`: offset of this host's wall clock. */
  constructor(world: VirtualClock, skewMs: Ms) {
    this.#world = world;
    this.clock = {
      now: () => world.now() + skewMs,
      monotonic: () => world.monotonic(),
      after: (delayMs, fn) => this.#after(delayMs, fn),
      soon: (fn) => void this.#after(0, fn),
    };
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Runs `fn` now, or when the pause ends; never after the process was killed. Calls from one `socket` stay in order. */
  deliver(fn: () => void, socket?: object): void {
    if (!this.#isAlive) return;
    if (this.#isPaused) this.#backlog.push({ fn, socket });
    else fn();
  }

  /** The result of the promise, delayed while the process is paused. */
  async guard<T>(promise: Promise<T>): Promise<T> {
    try {
      const value = await promise;
      await this.#turn();
      return value;
    } catch (error) {
      await this.#turn();
      throw error;
    }
  }

  kill(): void {
    this.#isAlive = false;
    this.#backlog = [];
  }

  pause(): void {
    this.#isPaused = true;
  }

  /** Handles what was received during the pause, mostly in order, as from several sockets. */
  resume(random: Random): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    const spreadMs = random.below(3);
    const latest = new Map<object, Ms>();
    for (const { fn, socket } of this.#backlog.splice(0)) {
      const drawnMs = spreadMs * random.next();
      const delayMs = Math.max(drawnMs, latest.get(socket ?? fn) ?? 0);
      latest.set(socket ?? fn, delayMs);
      this.#world.after(delayMs, () => this.deliver(fn, socket));
    }
  }

  #turn(): Promise<void> {
    if (!this.#isAlive) return never;
    if (!this.#isPaused) return Promise.resolve();
    return new Promise((resolve) => this.#backlog.push({ fn: resolve, socket: undefined }));
  }

  #after(delayMs: Ms, fn: () => void): Timer {
    let isCancelled = false;
    const run = (): void => {
      if (!isCancelled) fn();
    };
    const timer = this.#world.after(delayMs, () => this.deliver(run));
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }
}

/**
 * Wraps `port` for `process`: calls of a killed process are dropped, and results and callbacks are delayed while it is paused.
 */
export function guardPort<T extends object>(port: T, process: SimProcess): T {
  return new Proxy(port, {
    get(target, key): unknown {
      const value: unknown = Reflect.get(target, key, target);
      if (typeof value === 'function')
        return (...args: readonly unknown[]): unknown => {
          if (!process.isAlive) return never;
          const heard = args.map((argument) => guardCallback(argument, process));
          const result: unknown = Reflect.apply(value, target, heard);
          if (!(result instanceof Promise)) return result;
          return process.guard(result).then((got) => guardFile(got, process));
        };
      return typeof value === 'object' && value !== null ? guardPort(value, process) : value;
    },
  });
}

function guardCallback(argument: unknown, process: SimProcess): unknown {
  if (typeof argument !== 'function') return argument;
  return (...args: readonly unknown[]): void =>
    process.deliver(() => void Reflect.apply(argument, undefined, args));
}

/** An opened file is a separate port. */
function guardFile(result: unknown, process: SimProcess): unknown {
  const isFile = typeof result === 'object' && result !== null && 'truncate' in result;
  return isFile ? guardPort(result, process) : result;
}
