/**
 * Decides which records of one name to add and to remove. Pure.
 *
 * Each address record of the cluster has an ownership record: a TXT record beside the name that names the cluster and
 * the address. It is added before the address and removed after it, so a write may stop at any point. No address
 * without one is ever removed.
 */
import { DnsEntry, DnsEntryState } from '#proto';
import type { Intent } from './intent.ts';
import type { DnsRecord, RecordChange } from './provider.ts';
import { addressLabel } from './targets.ts';
import { ancestorsOf, takeOverText } from './zones.ts';

const { PUBLISHED, FOREIGN, FAILING, TAKEN } = DnsEntryState;
export const defaultTtlSeconds = 60;

export type RecordsAt = (name: string) => readonly DnsRecord[];

export interface NamePlan extends RecordChange {
  readonly name: string;
  /** After the change. Undefined: the name is not wanted, and the cluster has no records there. */
  readonly status: DnsEntry | undefined;
}

interface Claim {
  readonly record: DnsRecord;
  readonly clusterId: string;
  readonly sinceMs: number;
  readonly address: string;
}

const ownerNameOf = (name: string): string =>
  name.startsWith('*.') ? `_tessera-wildcard${name.slice(1)}` : `_tessera.${name}`;

const isAddress = ({ type }: DnsRecord): boolean => type === 'A' || type === 'AAAA';
const answers = (record: DnsRecord): boolean => isAddress(record) || record.type === 'CNAME';

function claimsOf(name: string, at: RecordsAt): readonly Claim[] {
  return at(ownerNameOf(name)).flatMap((record) => {
    const [, clusterId, since, address = ''] =
      /^tessera cluster=([\w-]{1,64}) since=(\d+) address=(\S+)$/.exec(record.value) ?? [];
    return record.type === 'TXT' && clusterId !== undefined
      ? { record, clusterId, sinceMs: Number(since), address }
      : [];
  });
}

const isOwn = ({ clusterId, sinceMs }: Claim, intent: Intent): boolean =>
  clusterId === intent.clusterId && sinceMs <= intent.ownedSinceMs;

const wildcardsOver = (name: string, zone: string): readonly string[] =>
  ancestorsOf(name, zone)
    .map((parent) => `*.${parent}`)
    .filter((one) => one !== name);

/** What `planName` looks at. */
export function namesToRead(name: string, zone: string): readonly string[] {
  const owned = [name, ...wildcardsOver(name, zone)];
  return [...owned, ...owned.map(ownerNameOf), ...ancestorsOf(name, zone)];
}

type Obstacle = Pick<DnsEntry, 'state' | 'message' | 'remedy'>;

const foreign = (message: string, remedy: string): Obstacle => ({
  state: FOREIGN,
  message,
  remedy,
});

const recordText = ({ type, value }: DnsRecord): string =>
  `${type} ${value.replaceAll(/[^\w.:*-]/g, '?').slice(0, 253)}`.trim();

/** Why the cluster changes nothing at this name, not even its own records. */
function barrierOf(name: string, intent: Intent, at: RecordsAt): Obstacle | undefined {
  const zone = intent.spec.name;
  const cut = [name, ...ancestorsOf(name, zone)].findLast(
    (one) => one !== zone && at(one).some(({ type }) => type === 'NS'),
  );
  if (cut !== undefined)
    return foreign(`${cut} is delegated to other servers`, `create a zone for ${cut}`);
  const other = claimsOf(name, at).find((claim) => !isOwn(claim, intent));
  if (other === undefined) return undefined;
  if (other.clusterId === intent.clusterId)
    return {
      state: TAKEN,
      message: 'another copy of this cluster has taken its records over',
      remedy: takeOverText(zone),
    };
  return {
    state: TAKEN,
    message: `its records belong to cluster ${other.clusterId}`,
    remedy: `remove the route there, or delete the records of ${name} and ${ownerNameOf(name)} at the provider`,
  };
}

/** Why the cluster does not begin to publish this name. */
function occupantOf(name: string, intent: Intent, at: RecordsAt): Obstacle | undefined {
  const found = at(name).filter(answers);
  const alias = at(ownerNameOf(name)).find(({ type }) => type === 'CNAME' || type === 'NS');
  if (found.length > 0 || alias !== undefined)
    return foreign(
      `it has records that the cluster did not create (${(alias ? [alias] : found).slice(0, 3).map(recordText).join(', ')})`,
      `to have the cluster keep them, delete those of ${alias?.name ?? name} at the provider`,
    );
  if (at(name).length > 0 || intent.granted.includes(name)) return undefined;
  const zone = intent.spec.name;
  const wildcard = wildcardsOver(name, zone).find((one) => at(one).some(answers));
  if (wildcard === undefined || claimsOf(wildcard, at).some((claim) => isOwn(claim, intent)))
    return undefined;
  return foreign(
    `${wildcard} answers for it, which the cluster did not create`,
    `to give it records of its own, have an admin allow it: see --allow-add in 'tsctl dns-zone update --help'`,
  );
}

/** Only with the records of `namesToRead`. */
export function planName(name: string, intent: Intent, at: RecordsAt): NamePlan {
  const isWanted = intent.wanted.includes(name);
  const result = (status: Partial<DnsEntry>, change?: Partial<RecordChange>): NamePlan => ({
    name,
    add: [],
    remove: [],
    ...change,
    status: isWanted ? DnsEntry.create({ ...status, name }) : undefined,
  });
  const barrier = barrierOf(name, intent, at);
  if (barrier !== undefined) return result(barrier);
  const claims = claimsOf(name, at);
  const isClaimed = ({ value }: DnsRecord): boolean => claims.some((one) => one.address === value);
  const present = at(name).filter(isAddress);
  const own = present.filter(isClaimed);
  const others = present.filter((one) => !isClaimed(one));
  const occupant = own.length === 0 ? occupantOf(name, intent, at) : undefined;
  if (!isWanted || occupant !== undefined)
    return result(occupant ?? {}, { remove: [...own, ...claims.map(({ record }) => record)] });
  if (intent.targets.length === 0)
    return result({
      state: FAILING,
      addresses: own.map(({ value }) => value),
      message: 'no ingress node is ready and has an address that clients can reach',
      remedy: `see 'tsctl node ls', or give the nodes the label ${addressLabel}=ADDRESS`,
    });
  const ttlSeconds = intent.spec.ttlSeconds || defaultTtlSeconds;
  const addresses = intent.targets.filter((one) => !others.some(({ value }) => value === one));
  const records = addresses.map((value) => {
    const type = value.includes(':') ? 'AAAA' : 'A';
    // The records of a set share one TTL.
    const shared = others.find((one) => one.type === type)?.ttlSeconds;
    return { name, type, value, ttlSeconds: shared || ttlSeconds };
  });
  const owners = addresses.map((address) => ({
    name: ownerNameOf(name),
    type: 'TXT',
    value: `tessera cluster=${intent.clusterId} since=${intent.ownedSinceMs} address=${address}`,
    ttlSeconds: at(ownerNameOf(name))[0]?.ttlSeconds || defaultTtlSeconds,
  }));
  const wanted = [...owners, ...records];
  const existing = [...own, ...claims.map(({ record }) => record)];
  const isMet = ({ type, value, ttlSeconds: ttl }: DnsRecord): boolean =>
    existing.some(
      (one) => one.value === value && (type === 'TXT' || [0, ttl].includes(one.ttlSeconds)),
    );
  return result(
    { state: PUBLISHED, addresses: intent.targets },
    {
      add: wanted.filter((one) => !isMet(one)),
      remove: existing.filter(({ value }) => !wanted.some((one) => one.value === value)),
    },
  );
}
