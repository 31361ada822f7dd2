import type { Logger } from '#lib';
import { messageOf } from '#lib';
import type { LoadBalancerHost } from './load-balancer-host.ts';
import type { LoadBalancerRules } from './load-balancer-rules.ts';
import { findConflicts } from './find-conflicts.ts';
import type { Conflicts } from './find-conflicts.ts';
import { portName } from './published-port.ts';
import { families } from './structure.ts';
import type { Elements } from './table-contents.ts';

/**
 * Resolves conflicts between published ports and host processes that listen on the same port: whoever had the port
 * first keeps it. If published ports always won, publishing port 22 would make every node unreachable; if processes always
 * won, any of them could take a published service off its node. Conflicts are logged and counted.
 */
export class PortConflicts {
  readonly #host: LoadBalancerHost;
  readonly #rules: LoadBalancerRules;
  readonly #log: Logger;
  /** Not published, because a host process had the port first. */
  readonly #blocked = new Set<string>();
  /** Published by the load balancer. */
  readonly #published = new Set<string>();
  /** Published ports that a process also listens on; it receives no connections. */
  readonly #shadowed = new Set<string>();
  /** Ports on which processes listen on 127.0.0.1 only, as last listed. */
  #onLoopback: ReadonlySet<string> = new Set();

  constructor(host: LoadBalancerHost, rules: LoadBalancerRules, log: Logger) {
    this.#host = host;
    this.#rules = rules;
    this.#log = log;
  }

  /** By `portName`. `blocked`: not published here; `shadowed`: published although a process listens on the port. */
  get conflicts(): {
    readonly blocked: ReadonlySet<string>;
    readonly shadowed: ReadonlySet<string>;
  } {
    return { blocked: this.#blocked, shadowed: this.#shadowed };
  }

  /** To be called before changes are written. `elements`: left by a previous run, whose ports stay published. */
  async admit(elements: Elements | undefined): Promise<void> {
    if (!this.#rules.takeHavePortsChanged()) return;
    const found = await this.#find();
    const ours = elements === undefined ? new Set() : portsIn(elements);
    const wanted = this.#wanted();
    for (const set of [this.#blocked, this.#published, this.#shadowed])
      for (const name of [...set]) if (!wanted.has(name)) set.delete(name);
    for (const name of wanted) {
      if (this.#blocked.has(name) || this.#published.has(name)) continue;
      if (found?.everywhere.has(name) !== true || ours.has(name)) {
        this.#published.add(name);
        continue;
      }
      this.#blocked.add(name);
      this.#log.warn('port not published on this node: a process listens on it', {
        port: name,
      });
    }
    this.#setHostOwned(found);
  }

  /** Periodic check; publishes ports that have become free. True when the rules have changed. */
  async check(): Promise<boolean> {
    const wanted = this.#wanted();
    if (wanted.size === 0) return false;
    const found = await this.#find();
    if (found === undefined) return false;
    let isChanged = false;
    for (const name of [...this.#blocked]) {
      if (wanted.has(name) && found.everywhere.has(name)) continue;
      this.#blocked.delete(name);
      this.#published.add(name);
      isChanged = true;
      this.#log.info('port is free again, publishing it on this node', { port: name });
    }
    for (const name of this.#published) {
      if (!found.everywhere.has(name)) this.#shadowed.delete(name);
      else if (!this.#shadowed.has(name)) {
        this.#shadowed.add(name);
        this.#log.warn('a process listens on a published port and receives no connections', {
          port: name,
        });
      }
    }
    this.#setHostOwned(found);
    return isChanged;
  }

  #setHostOwned(found: Conflicts | undefined): void {
    this.#onLoopback = found?.onLoopback ?? this.#onLoopback;
    this.#rules.setHostOwnedPorts(new Set(this.#blocked), this.#onLoopback);
  }

  #wanted(): ReadonlySet<string> {
    return new Set(this.#rules.publishedPorts().map(portName));
  }

  /** Undefined when the sockets cannot be listed. */
  async #find(): Promise<Conflicts | undefined> {
    const gateways = families.flatMap((family) => [
      ...(this.#rules.contents.elements.get(`gateways${family}`)?.keys() ?? []),
    ]);
    try {
      const listeners = await this.#host.listeners();
      return findConflicts(this.#rules.publishedPorts(), listeners, new Set(gateways));
    } catch (error) {
      this.#log.warn('listing listening sockets failed, port conflicts are not detected', {
        err: messageOf(error),
      });
      return undefined;
    }
  }
}

function portsIn(elements: Elements): ReadonlySet<string> {
  const keys = families.flatMap((family) => [
    ...(elements.get(`port${family}`)?.keys() ?? []),
    ...(elements.get(`address_port${family}`)?.keys() ?? []),
  ]);
  return new Set(keys.map((key) => key.split(' . ').slice(-2).join(' . ')));
}
