/** The cluster's volumes: where their data is, how full they are, and when it was last backed up. */
import type { JSX } from 'preact';
import { durationText } from '#lib';
import type { Volume, VolumeBackupPolicy } from '#proto';
import { usedShare } from '#spec/volume-troubles';
import { live } from '../../api/index.ts';
import { counted, memoryText } from '../../model/format.ts';
import { backupState, usersOf, volumeState, volumeUsers } from '../../model/inventory.ts';
import type { Noted } from '../../model/inventory.ts';
import { nameOf } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { sortedBy } from '../../model/rows.ts';
import { rankOf } from '../../model/tone.ts';
import { nodesById } from '../../ui/cluster.ts';
import { Filter } from '../../ui/controls.tsx';
import { NodeLink } from '../../ui/links.tsx';
import { Lines, NotedStatus, ServiceLinks } from '../../ui/list.tsx';
import { Page } from '../../ui/page.tsx';
import { Empty } from '../../ui/states.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Command, Time } from '../../ui/text.tsx';
import { Fill, OtherCopy } from './volume-cells.tsx';

interface Row {
  readonly name: string;
  readonly volume: Volume;
  readonly state: Noted;
  readonly backup: Noted;
  readonly users: readonly string[];
}

const hostOf = (id: string): string => nodesById.value.get(id)?.name ?? id;

function Schedule({ policy }: { readonly policy: VolumeBackupPolicy | undefined }): JSX.Element {
  if (policy === undefined) return <span class="muted">–</span>;
  const { periodMs, keep, url, nodeId, directory } = policy;
  return (
    <Lines note={url || `${hostOf(nodeId)}:${directory}`}>
      Every {durationText(periodMs, ['h', 'm', 's'])}, keeps {keep}
    </Lines>
  );
}

function LastBackup({ volume: { lastBackup }, backup }: Row): JSX.Element {
  const note = lastBackup?.atMs ? (
    <>
      <Time atMs={lastBackup.atMs} /> · {memoryText(lastBackup.sizeBytes)}
      {backup.note && <div>{backup.note}</div>}
    </>
  ) : (
    backup.note
  );
  return <NotedStatus {...backup} note={note} />;
}

const columns: readonly Column<Row>[] = [
  {
    title: 'Name',
    sort: ({ name }) => name,
    cell: ({ name, volume }) =>
      volume.isRemoving ? (
        <span class="name clip">{name}</span>
      ) : (
        <a class="name clip" href={paths.volume(name)}>
          {name}
        </a>
      ),
  },
  {
    title: 'State',
    sort: ({ state }) => rankOf(state.tone),
    cell: ({ state }) => <NotedStatus {...state} />,
  },
  {
    title: 'Node',
    sort: ({ volume }) => hostOf(volume.nodeId),
    cell: ({ volume: { nodeId, move } }) => (
      <Lines note={move && `${memoryText(move.copiedBytes)} copied`}>
        <NodeLink id={nodeId} />
        {move && ' → '}
        {move && <NodeLink id={move.nodeId} />}
      </Lines>
    ),
  },
  {
    title: 'Size',
    isWideOnly: true,
    sort: ({ volume }) => -(usedShare(volume, live.nodes.value.get(volume.nodeId)) ?? 0),
    cell: ({ volume }) => <Fill volume={volume} />,
  },
  {
    title: 'Second or standby copy',
    isWideOnly: true,
    cell: ({ volume }) => <OtherCopy volume={volume} />,
  },
  { title: 'Used by', isWideOnly: true, cell: ({ users }) => <ServiceLinks names={users} /> },
  {
    title: 'Last backup',
    sort: ({ volume }) => volume.lastBackup?.atMs ?? 0,
    cell: (row) => <LastBackup {...row} />,
  },
  {
    title: 'Schedule',
    isWideOnly: true,
    cell: ({ volume }) => <Schedule policy={volume.spec?.backup} />,
  },
];

export function View(): JSX.Element {
  const users = volumeUsers(usersOf(live.services.value.values(), 'mounts'));
  const rows = sortedBy([...live.volumes.value.values()], nameOf).map((volume) => ({
    name: nameOf(volume),
    volume,
    state: volumeState(volume, live.nodes.value.get(volume.nodeId)),
    backup: backupState(volume, Date.now()),
    users: users(nameOf(volume)),
  }));
  const unsaved = rows.filter(({ volume }) => volume.spec?.backup === undefined).length;
  const summary = `${counted(rows.length, 'volume')}${unsaved > 0 ? `, ${unsaved} without scheduled backups` : ''}`;
  const empty = (
    <Empty
      icon="volume"
      title="No volumes yet"
      text="A volume keeps a service’s data on one node, and moves with it when that node is drained."
      command="tsctl volume create db"
    />
  );
  return (
    <Page title="Volumes" summary={rows.length > 0 ? summary : undefined}>
      <div class="column">
        {rows.length > 0 && (
          <div class="row">
            <Filter label="Filter by name, node or service" />
          </div>
        )}
        <Table
          label="Volumes"
          columns={columns}
          rows={rows}
          keyOf={({ volume }) => volume.id}
          textOf={({ name, volume, state, backup, users: names }) =>
            [name, hostOf(volume.nodeId), state.text, backup.text, ...names].join(' ')
          }
          empty={empty}
        />
      </div>
      {unsaved > 0 && (
        <div class="field">
          <span class="muted small">To back up a volume every day</span>
          <Command text="tsctl volume update --backup-every 24h --backup-to NODE:/srv/backups VOLUME" />
        </div>
      )}
    </Page>
  );
}
