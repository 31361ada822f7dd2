import { PublishMode } from '#proto';
import type { PortConfig, Protocol, Service } from '#proto';
import { portKey } from '../../store/network-keys.ts';

/** Range of automatically assigned published ports. */
export const dynamicPortMin = 30_000;
export const dynamicPortMax = 32_767;

/** Published ports and their users: services, and tasks with node-assigned mode=host ports. */
export class PublishedPorts {
  readonly #users = new Map<string, Set<string>>();
  readonly #byUser = new Map<string, readonly string[]>();
  #cursor = dynamicPortMax;

  note(userId: string, ports: readonly PortConfig[]): void {
    this.forget(userId);
    if (ports.length === 0) return;
    const keys = [
      ...new Set(ports.map(({ protocol, publishedPort }) => portKey(protocol, publishedPort))),
    ];
    this.#byUser.set(userId, keys);
    for (const key of keys) {
      const users = this.#users.get(key);
      if (users === undefined) this.#users.set(key, new Set([userId]));
      else users.add(userId);
    }
  }

  forget(userId: string): void {
    for (const key of this.#byUser.get(userId) ?? []) {
      const users = this.#users.get(key);
      users?.delete(userId);
      if (users?.size === 0) this.#users.delete(key);
    }
    this.#byUser.delete(userId);
  }

  /** The next free port in the automatic range; undefined if there is none. */
  next(protocol: Protocol, isTaken: (port: number) => boolean): number | undefined {
    const count = dynamicPortMax - dynamicPortMin + 1;
    for (let step = 0; step < count; step++) {
      this.#cursor = this.#cursor >= dynamicPortMax ? dynamicPortMin : this.#cursor + 1;
      if (this.#users.has(portKey(protocol, this.#cursor)) || isTaken(this.#cursor)) continue;
      return this.#cursor;
    }
    return undefined;
  }
}

/** Whether two port configs match, apart from an automatically assigned number. */
function isSamePort(a: PortConfig, b: PortConfig): boolean {
  return a.targetPort === b.targetPort && a.protocol === b.protocol && a.hostIp === b.hostIp;
}

export interface ChosenPorts {
  readonly ports: readonly PortConfig[];
  /** Set if no port was left. */
  readonly error: string;
}

/** The ingress-mode ports of a service with all numbers assigned; existing assignments are kept. */
export function choosePorts(service: Service, used: PublishedPorts): ChosenPorts {
  const requested = (service.spec?.endpoint?.ports ?? []).filter(
    ({ mode }) => mode === PublishMode.INGRESS,
  );
  const before = [...(service.endpoint?.ports ?? [])];
  const ports: PortConfig[] = [];
  let error = '';
  for (const port of requested) {
    if (port.publishedPort !== 0) {
      ports.push(port);
      continue;
    }
    const isOurs = (one: PortConfig): boolean =>
      one.publishedPort >= dynamicPortMin &&
      one.publishedPort <= dynamicPortMax &&
      isSamePort(one, port) &&
      !requested.some((other) => other.publishedPort === one.publishedPort);
    const at = before.findIndex(isOurs);
    const kept = at < 0 ? undefined : before.splice(at, 1)[0];
    const publishedPort =
      kept?.publishedPort ??
      used.next(port.protocol, (number) => ports.some((one) => one.publishedPort === number));
    if (publishedPort === undefined) {
      error =
        `all ports from ${dynamicPortMin} to ${dynamicPortMax} are in use:` +
        ` specify --publish published=`;
      continue;
    }
    ports.push({ ...port, publishedPort });
  }
  return { ports, error };
}
