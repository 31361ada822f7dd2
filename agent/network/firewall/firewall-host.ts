import type { ForeignChains } from './foreign-table.ts';

export type IptablesTool =
  | 'iptables-nft'
  | 'ip6tables-nft'
  | 'iptables-legacy'
  | 'ip6tables-legacy';

/** A table of another program that can drop packets. */
export interface ForeignTable {
  /** The tool to change it with. */
  readonly tool: 'nft' | IptablesTool;
  /** E.g. `inet firewalld`; `filter` for iptables. */
  readonly name: string;
  readonly chains: ForeignChains;
}

export interface FirewallReading {
  readonly tables: readonly ForeignTable[];
  /** The chains for the administrator's rules exist and are in use. */
  readonly hasUserChains: boolean;
}

/** Access to the firewalls of a host. */
export interface FirewallHost {
  /** Rejects with RUNTIME_ERROR when the tables cannot be read. */
  read(): Promise<FirewallReading>;
  /** An nftables table, `name` as `inet NAME`; undefined when it does not exist. */
  list(name: string): Promise<ForeignTable | undefined>;
  /** Applies one transaction; for `firewall-cmd`, one command per line. Rejects with RUNTIME_ERROR and the tool's message. */
  apply(tool: ForeignTable['tool'] | 'firewall-cmd', change: string): Promise<void>;
  /** See `uplinksOf`. */
  uplinks(): Promise<readonly string[]>;
  /**
   * Calls back when chains have changed, until `close`. Can be called again to replace a watch that has ended. True for a new
   * watch, which may miss the first changes.
   */
  watch(onChange: () => void): boolean;
  close(): void;
}
