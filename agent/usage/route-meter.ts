/** Turns the request counters of a node's proxy into rates. Pure. */
import type { Ms } from '#lib';
import type { RequestCounts } from '../ingress/proxy-port.ts';
import type { Sample } from './history.ts';

/** `durationMs`: the time that all requests took to answer; undefined if the proxy does not measure it. */
type Counts = RequestCounts & { readonly durationMs?: Ms };

const zero: Counts = { requests: 0, errors: 0 };

export class RouteMeter {
  #before: ReadonlyMap<string, Counts> = new Map();
  #readAtMs: Ms;

  /** `sinceMs`: when the counters were zero. All times are monotonic. */
  constructor(sinceMs: Ms) {
    this.#readAtMs = sinceMs;
  }

  /** By service id; services without requests are left out. */
  take(counts: ReadonlyMap<string, Counts>, atMs: Ms): ReadonlyMap<string, Sample<'route'>> {
    const seconds = (atMs - this.#readAtMs) / 1_000;
    const samples = new Map<string, Sample<'route'>>();
    if (seconds <= 0) return samples;
    for (const [id, now] of counts) {
      const last = this.#before.get(id) ?? zero;
      const before = last.requests > now.requests || last.errors > now.errors ? zero : last;
      const requests = (now.requests - before.requests) / seconds;
      const errors = (now.errors - before.errors) / seconds;
      if (requests === 0 && errors === 0) continue;
      const timedRequests = now.durationMs === undefined ? 0 : requests;
      const durationMs = Math.max(0, (now.durationMs ?? 0) - (before.durationMs ?? 0)) / seconds;
      samples.set(id, { requests, errors, timedRequests, durationMs });
    }
    this.#before = new Map(counts);
    this.#readAtMs = atMs;
    return samples;
  }
}
