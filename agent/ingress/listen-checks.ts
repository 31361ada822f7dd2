/**
 * Keeps requests from a new task of a service whose requests are held until it accepts connections. A task may be
 * RUNNING before it listens, and HAProxy would retry the held requests only three times, a second apart.
 */
import type { Clock, Ms, Timer } from '#lib';
import { taskOfServer } from './plan.ts';
import type { Plan, PlannedBackend } from './plan.ts';
import type { ProxyState } from './proxy-port.ts';
import type { Running } from './read-back.ts';

/** Between attempts, while this node holds requests for the service and otherwise. */
const urgentMs: Ms = 20;
const relaxedMs: Ms = 500;

export interface ListenChecksOptions {
  readonly clock: Clock;
  /** Never rejects. */
  readonly isListening: (address: string, port: number) => Promise<boolean>;
  readonly isAwaited: (serviceId: string) => boolean;
  /** The next `admit` lets another task in. */
  readonly onListening: () => void;
}

interface Check {
  isPassed: boolean;
  timer: Timer | undefined;
}

export class ListenChecks {
  readonly #options: ListenChecksOptions;
  /** By "SERVER:PORT". */
  #checks = new Map<string, Check>();
  #admitted: Plan | undefined;
  /** `holdMs` by service, in the latest state. */
  #holds: ReadonlyMap<string, Ms> = new Map();
  #inherited: ReadonlySet<string> = new Set();

  constructor(options: ListenChecksOptions) {
    this.#options = options;
  }

  /** The plan without the servers of these services that have not accepted a connection yet. */
  admit(plan: Plan, serviceIds: ReadonlySet<string>): Plan {
    const ofServices = (some: Plan | undefined): PlannedBackend[] =>
      serviceIds.size === 0
        ? []
        : [...(some?.backends.values() ?? [])].filter(({ serviceId }) => serviceIds.has(serviceId));
    const serving = new Set(
      ofServices(this.#admitted).flatMap(({ servers, port }) =>
        Array.from(servers.keys(), (server) => `${server}:${port}`),
      ),
    );
    const earlier = this.#checks;
    this.#checks = new Map();
    const backends = new Map(plan.backends);
    for (const backend of ofServices(plan)) {
      const servers = [...backend.servers].filter(([server]) => {
        const key = `${server}:${backend.port}`;
        if (serving.has(key) || this.#inherited.has(server)) return true;
        const begin = (): Check => earlier.get(key) ?? this.#begin(key, server, backend);
        return this.#checks.getOrInsertComputed(key, begin).isPassed;
      });
      backends.set(backend.name, { ...backend, servers: new Map(servers) });
    }
    for (const [key, { timer }] of earlier) if (!this.#checks.has(key)) timer?.cancel();
    this.#inherited = new Set();
    this.#admitted = { ...plan, backends };
    return this.#admitted;
  }

  /** On this node the gap of an update lasts until a task has accepted a connection, which may be after the update. */
  withLastingHolds(state: ProxyState): ProxyState {
    const services = state.services.map((service) => {
      const holdMs = service.holdMs === 0 ? this.#holds.get(service.serviceId) : undefined;
      return holdMs !== undefined && this.#isUnreached(service.serviceId, state)
        ? { ...service, isAutoscaled: true, holdMs }
        : service;
    });
    const held = services.filter(({ holdMs }) => holdMs > 0);
    this.#holds = new Map(held.map(({ serviceId, holdMs }) => [serviceId, holdMs]));
    return { ...state, services };
  }

  #isUnreached(serviceId: string, { endpoints }: ProxyState): boolean {
    const reached = [
      ...[...this.#checks].flatMap(([key, { isPassed }]) => (isPassed ? key : [])),
      ...[...(this.#admitted?.backends.values() ?? [])].flatMap((backend) =>
        backend.serviceId === serviceId ? [...backend.servers.keys()] : [],
      ),
    ].map(taskOfServer);
    const serving = endpoints.filter((one) => one.serviceId === serviceId && one.isServing);
    return serving.length > 0 && !serving.some(({ taskId }) => reached.includes(taskId));
  }

  /** The servers that an earlier agent has enabled need no check. Returns whether `admit` has to be called again. */
  inherit({ backends }: Running): boolean {
    if (this.#checks.size === 0) return false;
    const servers = [...backends.values()].flatMap((ofBackend) => [...ofBackend]);
    this.#inherited = new Set(servers.flatMap(([name, { isEnabled }]) => (isEnabled ? name : [])));
    return true;
  }

  clear(): void {
    for (const { timer } of this.#checks.values()) timer?.cancel();
    this.#checks.clear();
    this.#admitted = undefined;
  }

  #begin(key: string, server: string, { serviceId, port }: PlannedBackend): Check {
    const { clock, isListening, isAwaited, onListening } = this.#options;
    const check: Check = { isPassed: false, timer: undefined };
    const attempt = async (): Promise<void> => {
      check.isPassed = await isListening(server.split(':')[1] ?? '', port);
      if (this.#checks.get(key) !== check) return;
      if (check.isPassed) onListening();
      else
        check.timer = clock.after(
          isAwaited(serviceId) ? urgentMs : relaxedMs,
          () => void attempt(),
        );
    };
    void attempt();
    return check;
  }
}
