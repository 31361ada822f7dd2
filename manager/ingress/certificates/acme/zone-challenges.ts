/** DNS-01 through the provider of a zone. */
import { DnsEntryState } from '#proto';
import type { Certificate, DnsZone } from '#proto';
import type { ReadTransaction } from '../../../store/types.ts';
import type { DnsChange } from '../port.ts';
import type { ZoneClient } from '../../dns/provider.ts';
import { denialOf, dnsEntryOf, isGranted, isPaused, pauseText, zoneOf } from '../../dns/zones.ts';

/** A stack gets no certificate for a name that others use, unless an admin has allowed it the name. */
function claimProblem(zone: DnsZone, host: string, stack: string): string | undefined {
  if (stack === '' || isGranted(zone, host, stack)) return undefined;
  const entry = zone.status?.names.find(({ name }) => name === host);
  if (entry === undefined || entry.state === DnsEntryState.PENDING)
    return 'it waits for its DNS records';
  const isOwn = entry.state === DnsEntryState.PUBLISHED || entry.addresses.length > 0;
  return isOwn ? undefined : entry.message;
}

/** Why the zone of this name does not answer its challenge; undefined if it does, or if there is none. */
export function challengeProblem(
  tx: ReadTransaction,
  { id: host, stack }: Pick<Certificate, 'id' | 'stack'>,
): string | undefined {
  const zone = zoneOf(tx.list('dnsZone'), host);
  if (zone === undefined) return undefined;
  const reason = isPaused(tx, zone)
    ? pauseText
    : (denialOf(zone, host, stack)?.message ?? claimProblem(zone, host, stack));
  return reason && `DNS-01 is not possible for ${host}: ${reason}`;
}

/** Resolvers remember for long that a name has no address, so nobody should ask before it has one. */
export const awaitsRecords = (tx: ReadTransaction, { id, stack }: Certificate): boolean =>
  dnsEntryOf(tx, id, stack)?.state === DnsEntryState.PENDING;

export async function changeChallenge(
  client: ZoneClient,
  { action, name, value }: Pick<DnsChange, 'action' | 'name' | 'value'>,
): Promise<void> {
  const found = await client.read([name]);
  const record = { name, type: 'TXT', value, ttlSeconds: found[0]?.ttlSeconds || 60 };
  if (action === 'cleanup') return client.write({ add: [], remove: [record] });
  // A server would accept the record, and ignore it.
  if (found.some(({ type }) => type === 'CNAME' || type === 'NS'))
    throw new Error(`${name} has a CNAME or NS record, which is not followed: delete it`);
  return client.write({ add: [record], remove: [] });
}
