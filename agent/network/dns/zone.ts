/** What the name server knows about one network. Pure. */
import type { DnsName, NetworkService } from '#proto';
import { addressBytes } from './address.ts';
import { RecordType } from './message.ts';
import type { AddressRecord, AnswerRecord } from './message.ts';

interface Addressed {
  readonly v4: AddressRecord | undefined;
  readonly v6: AddressRecord | undefined;
}

export interface NamedTask extends Addressed {
  readonly slot: number;
  readonly isServing: boolean;
  readonly isStarted: boolean;
  readonly isLost: boolean;
}

interface NamedService extends Addressed {
  readonly service: NetworkService;
}

/** Who has an address. */
export interface Pointer {
  readonly serviceId: string;
  readonly slot: number;
  readonly isVirtual: boolean;
}

/** Names of one network. */
export class Zone {
  isIngress = false;
  isInternal = false;
  /** Networks are searched in the order of their names. */
  name = '';
  /** Empty = none. */
  namespace = '';
  /** As in `Network`. */
  formerNamespaces: readonly string[] = [];
  /** The name server's own addresses. */
  gateway: Addressed = { v4: undefined, v6: undefined };
  readonly services = new Map<string, NamedService>();
  /** Service ids by lower-case name or alias. */
  readonly byName = new Map<string, Set<string>>();
  /** The services' `dnsNames`, by name, then service id. */
  readonly declared = new Map<string, Map<string, DnsName>>();
  /** By service id, then task id. */
  readonly tasks = new Map<string, Map<string, NamedTask>>();
  /** For reverse lookups, by address. */
  readonly pointers = new Map<string, Pointer>();

  get isEmpty(): boolean {
    return this.name === '' && this.services.size + this.pointers.size === 0;
  }
}

/** `none`: the name belongs to the network but does not exist. */
export type Found = readonly AnswerRecord[] | 'none' | undefined;

export const recordsAt = ({ v4, v6 }: Addressed): readonly AnswerRecord[] =>
  [v4, v6].filter((record) => record !== undefined);

export function addressed(address: string, addressV6: string): Addressed {
  const v4 = addressBytes(address);
  const v6 = addressBytes(addressV6);
  return {
    v4: v4?.length === 4 ? { type: RecordType.A, address: v4 } : undefined,
    v6: v6?.length === 16 ? { type: RecordType.AAAA, address: v6 } : undefined,
  };
}
