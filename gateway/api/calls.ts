/** The methods by their names in paths, and the calls in progress. */
import { ClusterError, durationBuckets } from '#lib';
import type { Counter, Histogram } from '#lib';
import { ControlService } from '#proto';
import type { Caller, Method } from '#proto';
import type { DashboardOptions, Limits, MethodName } from '../options.ts';

export const apiPath = '/api/v1/';

export interface ApiMethod extends Method<unknown, unknown> {
  /** E.g. `listServices`. */
  readonly key: MethodName;
  /** E.g. `ListServices`. */
  readonly name: string;
  readonly isStream: boolean;
}

export const apiMethods: ReadonlyMap<string, ApiMethod> = new Map(
  Object.entries(ControlService).map(([key, one]) => {
    const method = one as Method<unknown, unknown>;
    const name = method.path.slice(method.path.lastIndexOf('/') + 1);
    const isStream = method.requestStream || method.responseStream;
    return [name, { ...method, key: key as MethodName, name, isStream }];
  }),
);

/** Limits and counts calls. */
export class Calls {
  readonly #options: DashboardOptions;
  readonly #limits: Limits;
  readonly #byCaller = new Map<string, number>();
  readonly #ended: Counter;
  readonly #seconds: Histogram;
  #count = 0;

  constructor(options: DashboardOptions, limits: Limits) {
    const { metrics } = options;
    this.#options = options;
    this.#limits = limits;
    this.#ended = metrics.counter(
      'tessera_gateway_calls_total',
      'Completed calls of the HTTP API, by method and result (OK or the error code).',
      ['method', 'code'],
    );
    this.#seconds = metrics.histogram(
      'tessera_gateway_call_seconds',
      'Duration of unary calls of the HTTP API.',
      durationBuckets,
      ['method'],
    );
    metrics.observedGauge(
      'tessera_gateway_open_calls',
      'Calls and streams of the HTTP API that are in progress.',
      () => this.#count,
    );
  }

  /** Runs `work` and counts its result. */
  async measure({ name, isStream }: ApiMethod, work: () => Promise<void>): Promise<void> {
    const { clock } = this.#options;
    const startedMs = clock.monotonic();
    let code = 'OK';
    try {
      await work();
    } catch (error) {
      code = error instanceof ClusterError ? error.code : 'INTERNAL';
      throw error;
    } finally {
      this.#ended.inc({ method: name, code });
      if (!isStream)
        this.#seconds.observe((clock.monotonic() - startedMs) / 1000, { method: name });
    }
  }

  /** Returns the function that ends the call. LIMIT_EXCEEDED. */
  begin(caller: Caller): () => void {
    const { calls, callsPerCaller } = this.#limits;
    const key = JSON.stringify(caller);
    const own = this.#byCaller.get(key) ?? 0;
    if (own >= callsPerCaller) throw tooMany(`${callsPerCaller} calls of this caller`);
    if (this.#count >= calls) throw tooMany(`${calls} calls`);
    this.#count++;
    this.#byCaller.set(key, own + 1);
    return () => {
      this.#count--;
      const left = (this.#byCaller.get(key) ?? 1) - 1;
      if (left === 0) this.#byCaller.delete(key);
      else this.#byCaller.set(key, left);
    };
  }
}

const tooMany = (what: string): ClusterError =>
  new ClusterError('LIMIT_EXCEEDED', `${what} are in progress: close streams, or try again later`);
