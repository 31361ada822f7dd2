/** The state of a DNS zone in words, for every front end. Pure. */
import { DnsEntryState, DnsEntryStateNames, DnsProviderNames } from '#proto';
import type { DnsEntry, DnsZone, DnsZoneDetails } from '#proto';

export const providerText = (zone: DnsZone | undefined): string =>
  DnsProviderNames[zone?.spec?.provider ?? 0]?.toLowerCase() ?? '';

export const entryStateText = ({ state }: DnsEntry): string =>
  DnsEntryStateNames[state]?.toLowerCase() ?? '';

/** Published names, of all. */
export function namesText(zone: DnsZone | undefined): string {
  const names = zone?.status?.names ?? [];
  return `${names.filter(({ state }) => state === DnsEntryState.PUBLISHED).length}/${names.length}`;
}

export interface ZoneState {
  readonly state: 'paused' | 'failing' | 'removing' | 'pending' | 'ok';
  readonly message: string;
}

export function zoneState({ zone, isPaused }: DnsZoneDetails): ZoneState {
  const { generation = 0, error = '', names = [] } = zone?.status ?? {};
  if (isPaused)
    return {
      state: 'paused',
      message: `the cluster was restored: if it is to serve the names, run 'tsctl dns-zone update --take-over ${zone?.spec?.name}'`,
    };
  const isTried = generation === zone?.generation;
  const stuck = names.find(
    ({ state }) => state === DnsEntryState.FAILING || state === DnsEntryState.TAKEN,
  );
  const message = error || (stuck === undefined ? '' : `${stuck.name}: ${stuck.message}`);
  if (isTried && message !== '') return { state: 'failing', message };
  if (zone?.isRemoving === true) return { state: 'removing', message: '' };
  const isDone = isTried && names.every(({ state }) => state !== DnsEntryState.PENDING);
  return { state: isDone ? 'ok' : 'pending', message: '' };
}
