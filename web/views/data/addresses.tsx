/** The floating addresses, on the page of routes. */
import type { JSX } from 'preact';
import { addressText, listAddresses } from '#client/addresses';
import { AddressProviderNames, ControlService } from '#proto';
import type { AddressStatus } from '#proto';
import { call, can, connection, useQuery } from '../../api/index.ts';
import { tsctl } from '../../model/format.ts';
import { Action, ActionDialog } from '../../ui/action.tsx';
import { Lines, NotedStatus, actionColumn } from '../../ui/list.tsx';
import { Section } from '../../ui/page.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';

const standbysOf = ({ nodes }: AddressStatus): readonly string[] =>
  nodes.flatMap(({ hostname, isHolder, obstacle }) => (isHolder || obstacle ? [] : hostname));

function State({ status }: { readonly status: AddressStatus }): JSX.Element {
  const { holders, problem } = status;
  if (holders.length === 0) return <NotedStatus tone="bad" text="Not held" note={problem} />;
  if (problem !== '') return <NotedStatus tone="warn" text="At risk" note={problem} />;
  if (standbysOf(status).length > 0) return <NotedStatus tone="ok" text="Held" note="" />;
  return <NotedStatus tone="warn" text="Held" note="No other node can take it over." />;
}

function Move({ address }: { readonly address: string }): JSX.Element {
  const run = async (): Promise<string> => {
    await call(ControlService.moveAddress, { address });
    return `${address} is moving to another node.`;
  };
  const dialog = (
    <ActionDialog
      title={`Move ${address} to another node`}
      command={tsctl('address', 'move', address)}
      confirm="Move"
      run={run}
    >
      <p>Connections that stay open, such as WebSockets, break.</p>
    </ActionDialog>
  );
  return (
    <Action
      label="Move"
      icon="node"
      look="quiet"
      verdict={can('address', 'move')}
      dialog={dialog}
    />
  );
}

const columns: readonly Column<AddressStatus>[] = [
  {
    title: 'Address',
    sort: addressText,
    cell: (status) => (
      <Lines note={AddressProviderNames[status.address?.spec?.provider ?? 0]?.toLowerCase()}>
        <span class="name">{addressText(status)}</span>
      </Lines>
    ),
  },
  { title: 'State', cell: (status) => <State status={status} /> },
  { title: 'Holder', cell: ({ holders }) => holders.join(', ') },
  { title: 'Standby', isWideOnly: true, cell: (status) => standbysOf(status).join(', ') },
  actionColumn((status: AddressStatus) => <Move address={addressText(status)} />),
];

export function Addresses(): JSX.Element | null {
  const { data = [] } = useQuery(() => listAddresses(connection), [], { everyMs: 3_000 });
  if (data.length === 0) return null;
  return (
    <Section title="Floating addresses">
      <Table label="Floating addresses" columns={columns} rows={data} keyOf={addressText} />
    </Section>
  );
}
