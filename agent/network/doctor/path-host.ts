import type { FirewallRule, PacketPath } from '#proto';
import type { Flow } from './packet-trace.ts';
import type { TaskPath } from './task-paths.ts';

/** `gone`: the namespace no longer exists. */
export type Outcome = 'answered' | 'silent' | 'gone';

/** Sends and traces packets from the namespaces of tasks. */
export interface PathHost {
  /** Tries each path once, with a timeout of 1 s (TCP: 2 s), concurrently. Returns the outcomes in order. */
  send(paths: readonly TaskPath[], signal: AbortSignal): Promise<readonly Outcome[]>;
  /** Whether the address answers a ping from the host itself. */
  isAnswering(address: string, signal: AbortSignal): Promise<boolean>;
  /** By flow index, the rule on this host that dropped a packet. Undefined when this host cannot trace packets. */
  trace(
    flows: readonly Flow[],
    vxlanPort: number,
    send: () => Promise<unknown>,
  ): Promise<ReadonlyMap<number, FirewallRule> | undefined>;
  /** Rules and policies of other programs that drop any packets at these hooks. */
  suspects(hooks: readonly string[]): Promise<readonly FirewallRule[]>;
  /** The host's default IPv4 gateway; empty without one. */
  gateway(): Promise<string>;
}

export function flowOf({ protocol, from, to, port }: PacketPath): Flow {
  const known = protocol === 'tcp' || protocol === 'udp' ? protocol : 'icmp';
  return { protocol: known, from, to, port };
}
