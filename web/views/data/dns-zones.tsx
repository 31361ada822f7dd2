/** The DNS zones in which the cluster keeps the records of routes. */
import type { JSX } from 'preact';
import { namesText, providerText, zoneState } from '#client/routes/dns-zones';
import { ControlService, DnsEntryState } from '#proto';
import type { DnsEntry, DnsZoneDetails } from '#proto';
import { call, useQuery } from '../../api/index.ts';
import type { State } from '../../model/tone.ts';
import { Lines, NotedStatus } from '../../ui/list.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';

const zoneStates = {
  ok: { tone: 'ok', text: 'Up to date' },
  pending: { tone: 'busy', text: 'Pending' },
  removing: { tone: 'busy', text: 'Removing' },
  paused: { tone: 'warn', text: 'Paused' },
  failing: { tone: 'bad', text: 'Failing' },
} as const;

const entryStates: Readonly<Record<DnsEntryState, State>> = {
  [DnsEntryState.PENDING]: zoneStates.pending,
  [DnsEntryState.PUBLISHED]: { tone: 'ok', text: 'Published' },
  [DnsEntryState.FOREIGN]: { tone: 'idle', text: 'Foreign' },
  [DnsEntryState.DENIED]: { tone: 'warn', text: 'Denied' },
  [DnsEntryState.FAILING]: zoneStates.failing,
  [DnsEntryState.TAKEN]: { tone: 'warn', text: 'Taken' },
};

export function DnsStatus({ entry }: { readonly entry: DnsEntry | undefined }): JSX.Element {
  if (entry === undefined) return <span class="muted">–</span>;
  const note = entry.message || entry.addresses.join(', ');
  return <NotedStatus {...entryStates[entry.state]} note={note} />;
}

const nameOf = ({ zone }: DnsZoneDetails): string => zone?.spec?.name ?? '';

const columns: readonly Column<DnsZoneDetails>[] = [
  {
    title: 'DNS zone',
    cell: (details) => (
      <Lines note={providerText(details.zone)}>
        <span class="name clip">{nameOf(details)}</span>
      </Lines>
    ),
  },
  {
    title: 'State',
    cell: (details) => {
      const { state, message } = zoneState(details);
      return <NotedStatus {...zoneStates[state]} note={message} />;
    },
  },
  { title: 'Published names', cell: ({ zone }) => namesText(zone) },
  { title: 'Targets', isWideOnly: true, cell: ({ zone }) => zone?.status?.targets.join(', ') },
];

export function DnsZones(): JSX.Element | null {
  const found = useQuery(() => call(ControlService.listDnsZones, {}), [], { everyMs: 5_000 });
  const zones = found.data?.zones ?? [];
  if (zones.length === 0) return null;
  return <Table label="DNS zones" columns={columns} rows={zones} keyOf={nameOf} />;
}
