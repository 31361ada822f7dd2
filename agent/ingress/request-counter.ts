/** Request counts that go on across reloads, which set HAProxy's own to zero. Pure. */
import { isHolding } from './hold-rules.ts';
import { taskOfServer } from './plan.ts';
import type { ProxyState, ProxyStats, RequestCounts } from './proxy-port.ts';
import type { StatRow } from './read-back.ts';

const zero: RequestCounts = { requests: 0, errors: 0 };

export class RequestCounter implements ProxyStats {
  readonly services = new Map<string, RequestCounts>();
  readonly tasks = new Map<string, RequestCounts>();
  /** The latest sample, by "PID/BACKEND/SERVER". */
  #seen = new Map<string, RequestCounts>();

  /** `serviceOf`: by backend of that process. */
  take(pid: number, rows: readonly StatRow[], serviceOf: ReadonlyMap<string, string>): void {
    const seen = new Map<string, RequestCounts>();
    for (const { backend, server, requests, errors, answered = 0, responseMs } of rows) {
      const serviceId = serviceOf.get(backend);
      // The route's backend has counted the requests that were held.
      if (serviceId === undefined || (server === undefined && isHolding(backend))) continue;
      const key = `${pid}/${backend}/${server}`;
      seen.set(key, { requests, errors, answered });
      const last = this.#seen.get(key) ?? zero;
      // A server that was deleted and added again starts anew.
      const before = last.requests > requests || last.errors > errors ? zero : last;
      const [totals, id] =
        server === undefined ? [this.services, serviceId] : [this.tasks, taskOfServer(server)];
      const total = totals.get(id) ?? zero;
      const added = requests - before.requests;
      totals.set(id, {
        requests: total.requests + added,
        errors: total.errors + errors - before.errors,
        ...(server === undefined
          ? { durationMs: (total.durationMs ?? 0) + added * responseMs }
          : { answered: (total.answered ?? 0) + Math.max(0, answered - (before.answered ?? 0)) }),
      });
    }
    this.#seen = seen;
  }

  /** For a process that has served before this agent: only what follows is counted. */
  skip(pid: number, rows: readonly StatRow[]): void {
    this.#seen = new Map(rows.map((row) => [`${pid}/${row.backend}/${row.server}`, row]));
  }

  /** Forgets the services and tasks that are gone. */
  keep({ services, endpoints }: ProxyState): void {
    const ids = new Set([
      ...services.map(({ serviceId }) => serviceId),
      ...endpoints.map(({ taskId }) => taskId),
    ]);
    for (const totals of [this.services, this.tasks])
      for (const id of totals.keys()) if (!ids.has(id)) totals.delete(id);
  }
}
