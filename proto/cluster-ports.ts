/**
 * The ports that must be open between the hosts of a cluster. Used for defaults, checks, messages and docs/guides/firewalls.md.
 */

/** TCP port of managers: `tsctl`, agents and other managers connect to it. Default of `--listen-addr`. */
export const managerPortDefault = 7_377;
/** UDP port of VXLAN packets. Default of `--data-path-port`. */
export const dataPathPortDefault = 4_789;
/** UDP ports of WireGuard; the second is in use while a node's key is rotated. */
export const wireGuardPorts = [24_789, 24_790] as const;
/** UDP port of the WireGuard tunnel for the data of volumes. */
export const volumeTunnelPort = 24_793;

export type ClusterRole = 'manager' | 'node';

/** One line of the table in docs/guides/firewalls.md. */
export interface ClusterPort {
  readonly name: 'control' | 'overlay' | 'encrypted-overlay' | 'volumes';
  readonly protocol: 'tcp' | 'udp';
  readonly ports: readonly number[];
  /** The senders. `node`: all hosts of the cluster, including managers. */
  readonly from: ClusterRole;
  /** The hosts on which the port must be open. */
  readonly to: ClusterRole;
  readonly purpose: string;
}

export interface ClusterPortOptions {
  /** The port of the manager. */
  readonly managerPort?: number;
  readonly dataPathPort?: number;
  /** Whether a network with `--opt encrypted` is in use; default true. */
  readonly hasEncrypted?: boolean;
}

/** Needed only between the two nodes that have the copies of a volume. */
export const volumePort: ClusterPort = {
  name: 'volumes',
  protocol: 'udp',
  ports: [volumeTunnelPort],
  from: 'node',
  to: 'node',
  purpose: 'volumes with two copies (WireGuard)',
};

/** The required ports, with the configured numbers if they differ from the defaults. */
export function clusterPorts({
  managerPort = managerPortDefault,
  dataPathPort = dataPathPortDefault,
  hasEncrypted = true,
}: ClusterPortOptions = {}): readonly ClusterPort[] {
  const always: readonly ClusterPort[] = [
    {
      name: 'control',
      protocol: 'tcp',
      ports: [managerPort],
      from: 'node',
      to: 'manager',
      purpose: 'cluster management (TLS)',
    },
    {
      name: 'overlay',
      protocol: 'udp',
      ports: [dataPathPort],
      from: 'node',
      to: 'node',
      purpose: 'overlay networks (VXLAN)',
    },
  ];
  if (!hasEncrypted) return always;
  const encrypted: ClusterPort = {
    name: 'encrypted-overlay',
    protocol: 'udp',
    ports: wireGuardPorts,
    from: 'node',
    to: 'node',
    purpose: 'encrypted overlay networks (WireGuard)',
  };
  return [...always, encrypted];
}

/** E.g. `7377/tcp`, `24789-24790/udp`. */
export function portText({ protocol, ports }: Pick<ClusterPort, 'protocol' | 'ports'>): string {
  const [first = 0, last = first] = [ports[0], ports.at(-1)];
  return `${first === last ? first : `${first}-${last}`}/${protocol}`;
}
