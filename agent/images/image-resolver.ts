import type { RegistryAuth } from '#proto';
import { ConcurrencyLimiter } from '../concurrency-limiter.ts';
import type { ImageConfig, ImageProgressEvent, Images } from '../runtime/port.ts';

/** Concurrent pulls. */
export const pullsMax = 3;
/** Concurrent look-ups of local images. */
const findsMax = 8;

interface Flight {
  readonly promise: Promise<ImageConfig>;
  readonly controller: AbortController;
  users: number;
}

/**
 * Finds images on this host and pulls missing ones. Tasks that need the same image at the same time share one pull, which
 * is aborted when the last of them is stopped.
 */
export class ImageResolver {
  readonly #images: Images;
  readonly #flights = new Map<string, Flight>();
  readonly #pulls = new ConcurrencyLimiter(pullsMax);
  readonly #finds = new ConcurrencyLimiter(findsMax);

  constructor(images: Images) {
    this.#images = images;
  }

  /** Fails like `Images.pull`, or with the signal's reason when it is aborted. */
  async resolve(
    name: string,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
  ): Promise<ImageConfig> {
    signal.throwIfAborted();
    const key = JSON.stringify([name, auth]);
    const flight = this.#flights.get(key) ?? this.#launch(key, name, auth);
    flight.users++;
    const aborted = Promise.withResolvers<never>();
    const onAbort = (): void => aborted.reject(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      return await Promise.race([flight.promise, aborted.promise]);
    } finally {
      signal.removeEventListener('abort', onAbort);
      flight.users--;
      if (flight.users === 0 && signal.aborted) {
        this.#flights.delete(key);
        flight.controller.abort(signal.reason);
      }
    }
  }

  #launch(key: string, name: string, auth: RegistryAuth | undefined): Flight {
    const controller = new AbortController();
    const promise = this.#fetch(name, auth, controller.signal);
    const flight: Flight = { promise, controller, users: 0 };
    const done = (): void => {
      if (this.#flights.get(key) === flight) this.#flights.delete(key);
    };
    promise.then(done, done);
    this.#flights.set(key, flight);
    return flight;
  }

  async #fetch(
    name: string,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
  ): Promise<ImageConfig> {
    const local = await this.#finds.run('normal', signal, () => this.#images.find(name, signal));
    if (local !== undefined) return local;
    const ignore = (_event: ImageProgressEvent): void => undefined;
    return this.#pulls.run('normal', signal, () => this.#images.pull(name, auth, ignore, signal));
  }
}
