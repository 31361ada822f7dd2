/** Frontends (virtual addresses and published ports) and the set elements that connect them to their backends. Pure. */
import type { Backend, BackendPool, PoolObserver } from './backend-pool.ts';
import { affinityParts, choicePart, frontendMaps, drawPart, portMapPart } from './structure.ts';
import type { FrontendKind, Family, Part } from './structure.ts';
import type { TableContents } from './table-contents.ts';

/** An address or port at which a service accepts connections. */
export interface Frontend {
  readonly kind: FrontendKind;
  readonly family: Family;
  /** As in the frontend's maps: an address, `PROTOCOL . PORT` or both; the protocol as a number. */
  readonly key: string;
  /** The tasks' port; undefined = the port the client connected to. */
  readonly targetPort: number | undefined;
  /** Virtual addresses only: `PROTOCOL . PORT` and the tasks' port, where they differ. */
  readonly portMap?: readonly (readonly [string, number])[];
  /** Only the task in this slot gets its connections; undefined or 0 = all. */
  readonly slot?: number;
  /** 0 = no session affinity. */
  readonly affinitySeconds: number;
}

class ActiveFrontend implements PoolObserver {
  readonly frontend: Frontend;
  readonly #pool: BackendPool;
  readonly #contents: TableContents;
  readonly #onActive: (frontend: Frontend) => void;
  /** Parts of the table in use: the chains for the current number of backends, and those for affinity. */
  #chains: readonly Part[] = [];
  readonly #affinity: readonly Part[];

  constructor(
    frontend: Frontend,
    pool: BackendPool,
    contents: TableContents,
    onActive: (frontend: Frontend) => void,
  ) {
    this.#onActive = onActive;
    this.frontend = frontend;
    this.#pool = pool;
    this.#contents = contents;
    const { kind, family, key, affinitySeconds } = frontend;
    this.#affinity =
      affinitySeconds > 0 ? affinityParts(kind, family, key, affinitySeconds, this.#isMapped) : [];
  }

  open(): void {
    const { family, key, targetPort, portMap = [] } = this.frontend;
    if (this.#isMapped) this.#contents.use(portMapPart(family));
    for (const [port, target] of portMap)
      this.#contents.set(this.#maps().targets, `${key} . ${port}`, String(target));
    if (targetPort !== undefined) this.#contents.set(this.#maps().targets, key, String(targetPort));
    for (const part of this.#affinity) this.#contents.use(part);
    this.#pool.subscribe(this);
    for (const [number, backend] of this.#pool.backends.entries()) {
      this.added(backend);
      this.numberChanged(number, backend);
    }
    this.countChanged();
  }

  close(): void {
    this.#pool.unsubscribe(this);
    for (const [number, backend] of this.#pool.backends.entries()) {
      this.removed(backend);
      this.numberChanged(number, undefined);
    }
    this.#route(0);
    this.#contents.delete(this.#maps().targets, this.frontend.key);
    if (this.frontend.kind === 'vip') {
      this.#contents.delete(`idle${this.frontend.family}`, this.frontend.key);
      this.#contents.delete('virtual4', this.frontend.key);
    }
    for (const part of this.#affinity) this.#contents.release(part);
    for (const [port] of this.frontend.portMap ?? [])
      this.#contents.delete(this.#maps().targets, `${this.frontend.key} . ${port}`);
    if (this.#isMapped) this.#contents.release(portMapPart(this.frontend.family));
  }

  numberChanged(number: number, backend: Backend | undefined): void {
    const { key } = this.frontend;
    const maps = this.#maps();
    const map = this.#hasAffinity ? maps.marks : maps.backends;
    const value = this.#hasAffinity ? (b: Backend) => String(b.mark) : (b: Backend) => b.address;
    if (backend === undefined) this.#contents.delete(map, `${key} . ${number}`);
    else this.#contents.set(map, `${key} . ${number}`, value(backend));
  }

  added(backend: Backend): void {
    if (!this.#hasAffinity) return;
    const key = `${this.frontend.key} . ${backend.mark}`;
    this.#contents.set(this.#maps().byMark, key, backend.address);
  }

  removed(backend: Backend): void {
    if (!this.#hasAffinity) return;
    this.#contents.delete(this.#maps().byMark, `${this.frontend.key} . ${backend.mark}`);
  }

  countChanged(): void {
    const { kind, family, key } = this.frontend;
    const count = this.#pool.backends.length;
    this.#route(count);
    if (kind !== 'vip') return;
    if (count === 0) this.#contents.set(`idle${family}`, key);
    else this.#contents.delete(`idle${family}`, key);
    // Read by the fast path, which translates IPv4 only.
    if (family === 4 && count > 0) this.#contents.set('virtual4', key);
    else this.#contents.delete('virtual4', key);
  }

  /** Points the key to the chains for this number of backends. */
  #route(count: number): void {
    const { kind, family, key } = this.frontend;
    const maps = this.#maps();
    if (this.#chains.length === 0 && count > 0) this.#onActive(this.frontend);
    for (const part of this.#chains) this.#contents.release(part);
    this.#chains = [];
    if (count === 0) {
      this.#contents.delete(maps.chains, key);
      this.#contents.delete(maps.draws, key);
      return;
    }
    const part = this.#hasAffinity
      ? drawPart(kind, family, count)
      : choicePart(kind, family, count, this.#isMapped);
    this.#chains = [part];
    this.#contents.use(part);
    const [, affinity] = this.#affinity;
    if (affinity === undefined) {
      this.#contents.set(maps.chains, key, `goto ${part.name}`);
      return;
    }
    this.#contents.set(maps.draws, key, `jump ${part.name}`);
    this.#contents.set(maps.chains, key, `goto ${affinity.name}`);
  }

  get #isMapped(): boolean {
    return (this.frontend.portMap?.length ?? 0) > 0;
  }

  get #hasAffinity(): boolean {
    return this.#affinity.length > 0;
  }

  #maps() {
    return frontendMaps(this.frontend.kind, this.frontend.family);
  }
}

/** A service's claim on a frontend: active, or waiting while another service still holds the key. */
export type Claim = { readonly frontend: Frontend };

/**
 * All frontends of this host. The managers assign each key to one service at a time; if two overlap for a moment, the
 * first keeps it until it is released.
 */
export class Frontends {
  readonly #contents: TableContents;
  readonly #onActive: (frontend: Frontend) => void;
  /** By map and key, in order of arrival; the first is active. */
  readonly #claims = new Map<string, ActiveFrontend[]>();

  /** `onActive`: called when a frontend gets its first backend. */
  constructor(contents: TableContents, onActive: (frontend: Frontend) => void) {
    this.#contents = contents;
    this.#onActive = onActive;
  }

  claim(frontend: Frontend, pool: BackendPool): Claim {
    const claim = new ActiveFrontend(frontend, pool, this.#contents, this.#onActive);
    const claims = this.#claims.get(keyOf(frontend)) ?? [];
    claims.push(claim);
    this.#claims.set(keyOf(frontend), claims);
    if (claims.length === 1) claim.open();
    return claim;
  }

  release({ frontend }: Claim): void {
    const claims = this.#claims.get(keyOf(frontend)) ?? [];
    const at = claims.findIndex((claim) => claim.frontend === frontend);
    const [removed] = at < 0 ? [] : claims.splice(at, 1);
    if (claims.length === 0) this.#claims.delete(keyOf(frontend));
    if (removed === undefined || at > 0) return;
    removed.close();
    claims[0]?.open();
  }
}

function keyOf({ kind, family, key }: Frontend): string {
  return `${frontendMaps(kind, family).chains} ${key}`;
}
