/** An ICMP echo request. */
export interface Ping {
  /** Undefined = chosen by the host. */
  readonly from: string | undefined;
  readonly to: string;
  /** Size of the IP packet in bytes; sent with the don't-fragment flag. */
  readonly packetBytes: number;
}

export interface Connect {
  readonly from: string;
  readonly to: string;
}

export interface VxlanDevice {
  readonly name: string;
  readonly vni: number;
  readonly port: number;
}

export interface Uplink {
  readonly device: string;
  readonly mtu: number;
}

export interface HostLinks {
  /** By address of this host. */
  readonly uplinks: ReadonlyMap<string, Uplink>;
  readonly vxlans: readonly VxlanDevice[];
  /** MTU by device. */
  readonly mtus: ReadonlyMap<string, number>;
}

/** A socket and its process. */
export interface SocketOwner {
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  /** Program and pid as printed by `ss`; empty = the kernel, or unknown. */
  readonly owner: string;
}

/** Undefined = no answer in time; empty = an answer without addresses. */
export type NameAnswer = readonly string[] | undefined;

/** Probes and information about the host, as needed by the diagnosis. */
export interface DoctorHost {
  /** Whether each ping was answered within a second, in order. Runs them concurrently. */
  ping(pings: readonly Ping[], signal: AbortSignal): Promise<readonly boolean[]>;
  /** Whether each TCP connection got a reply within 3 s, including a refusal, in order. Runs concurrently. */
  connect(connects: readonly Connect[], signal: AbortSignal): Promise<readonly boolean[]>;
  links(): Promise<HostLinks>;
  /** Whether IPv6 is currently enabled. */
  hasIpv6(): boolean;
  /** Listening sockets. */
  sockets(): Promise<readonly SocketOwner[]>;
  /** Asks this server for the IPv4 addresses of a name; takes up to 2 s. */
  lookUp(server: string, name: string): Promise<NameAnswer>;
  /** Whether this server responds to queries; takes up to 4 s. */
  answersNames(server: string): Promise<boolean>;
  /** The host's own name servers, without those in `except`. */
  resolvers(except: ReadonlySet<string>): Promise<readonly string[]>;
}
