/** The host as the keeper of floating addresses sees it. */

export interface InterfaceAddress {
  readonly device: string;
  /** In its shortest form. */
  readonly address: string;
  readonly prefixLength: number;
}

/** The API of a manager, offered at a floating address. */
export interface Forward {
  readonly address: string;
  readonly port: number;
  /** IP addresses, tried in this order. */
  readonly managers: readonly string[];
}

export interface AddressHost {
  /** Of the files. */
  readonly directory: string;
  /** Without those of Tessera's own devices. */
  addresses(): readonly InterfaceAddress[];
  /** The server's id at its provider; empty if it is not known. */
  machineId(): string;
  isInstalled(): boolean;
  isProxyUp(): Promise<boolean>;
  /** The hardware address of whatever answers at `address` on the device's network; empty if nothing does. */
  whoHas(address: string, device: string): Promise<string>;
  /** Replaces the file unless it has this text; returns whether it has done so. */
  write(name: string, text: string): boolean;
  /** Creates the file with 0, and ends a hand-over whose script was killed. */
  resetPulse(name: string): void;
  /** Whether keepalived runs, and is ready for a reload. */
  isRunning(): boolean;
  /** Does not wait for it. */
  start(): Promise<void>;
  reload(): void;
  /** Hands its addresses over first. */
  stop(): Promise<void>;
  handOver(addresses: readonly string[]): Promise<void>;
  /** Afterwards the loopback device has exactly these of the addresses that providers move. */
  route(addresses: readonly string[]): Promise<void>;
  /** Afterwards exactly these are offered. */
  forward(forwards: readonly Forward[]): void;
  /** Stops keepalived, and removes all addresses and files. */
  clear(): Promise<void>;
}
