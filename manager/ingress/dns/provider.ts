/** What the cluster needs of a DNS provider. `providers-io.ts` has the real ones. */
import type { DnsZoneSpec } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';

export interface DnsRecord {
  /** In lower case, without the final dot. */
  readonly name: string;
  /** A, AAAA, CNAME, NS or TXT. Others are ignored. */
  readonly type: string;
  /** An address in its canonical form, or a text without quotes. */
  readonly value: string;
  /** 0 = the provider chooses it. */
  readonly ttlSeconds: number;
}

/** Applied at once, or else in the order of `add` and then of `remove`. Adding a record that exists sets its TTL. */
export interface RecordChange {
  readonly add: readonly DnsRecord[];
  readonly remove: readonly DnsRecord[];
}

/** Made for one attempt. Its errors never contain credentials. */
export interface ZoneClient {
  /** How many records one call of `write` takes. The change of one name is never split. */
  readonly batchMax: number;
  /** The records at exactly these names, without those that a wildcard stands in for. Rejects if the zone is missing. */
  read(names: readonly string[]): Promise<readonly DnsRecord[]>;
  /** Only for names that this client has read. */
  write(change: RecordChange): Promise<void>;
}

/** `tx` has the zone's secret. */
export type OpenZone = (
  tx: ReadTransaction,
  spec: DnsZoneSpec,
  signal: AbortSignal,
) => Promise<ZoneClient>;

/** The provider works, but does not accept this change. Others may succeed. */
export class ChangeRefused extends Error {}
