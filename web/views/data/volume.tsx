/** One volume: what is wrong with it, how full it is, its standby copy and its snapshots. */
import type { JSX } from 'preact';
import { durationText } from '#lib';
import { ControlService, hasSnapshots } from '#proto';
import type { Volume, VolumeSnapshot } from '#proto';
import { failoverText, operationText } from '#spec/volume-text';
import { comparisonText, secondCopyTookOver } from '#spec/mirror-text';
import { takeoverText } from '#spec/mirror-troubles';
import { adoptionText, isDataAway, troublesOf } from '#spec/volume-troubles';
import { call, can, live, useQuery } from '../../api/index.ts';
import { sentence } from '../../model/format.ts';
import { usersOf, volumeState, volumeUsers } from '../../model/inventory.ts';
import { nameOf, stackOf } from '../../model/objects.ts';
import type { Params } from '../../model/paths.ts';
import { Action } from '../../ui/action.tsx';
import { Allowed } from '../../ui/allowed.tsx';
import { NodeLink } from '../../ui/links.tsx';
import { ServiceLinks, actionColumn } from '../../ui/list.tsx';
import { Facts, Page, Section } from '../../ui/page.tsx';
import { Empty, Loaded, Missing } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Message, Time, nowMs } from '../../ui/text.tsx';
import { CloneDialog, RemoveDialog, RestoreDialog, SnapshotDialog } from './volume-actions.tsx';
import { Fill, SecondCopy, Standby, contextAt } from './volume-cells.tsx';

interface Props {
  readonly volume: Volume;
}

/** Only the node knows the snapshots, and it deletes some by itself. */
const listPeriodMs = 10_000;

function obstacleOf(volume: Volume): string | undefined {
  if (volume.nodeId === '' || volume.isFresh) return 'It has no data yet.';
  if (isDataAway(volume, contextAt(Date.now()))) return 'Its data is not at hand.';
  return volume.operation?.isStopping === true ? 'Its data is being changed.' : undefined;
}

function Troubles({ volume }: Props): JSX.Element {
  const context = contextAt(nowMs.value);
  const adoption = isDataAway(volume, context) ? adoptionText(volume, context) : undefined;
  const takeover = isDataAway(volume, context) ? takeoverText(volume, context) : undefined;
  return (
    <>
      {takeover !== undefined && (
        <Notice tone="warn" title="Its data is not at hand">
          <Message text={sentence(takeover)} />
        </Notice>
      )}
      {adoption !== undefined && (
        <Notice tone="bad" title="Its data is not at hand">
          <Message text={`Bring it back, or ${adoption}.`} />
        </Notice>
      )}
      {troublesOf(volume, context).map(({ isCritical, summary, cause, remedy }) => (
        <Notice key={summary} tone={isCritical ? 'bad' : 'warn'} title={summary}>
          <Message text={`${sentence(cause)} ${sentence(remedy)}`} />
        </Notice>
      ))}
    </>
  );
}

function columnsOf(volume: Volume, reload: () => void): readonly Column<VolumeSnapshot>[] {
  const obstacle = obstacleOf(volume);
  const action = (label: string, verb: string, dialog: JSX.Element): JSX.Element => (
    <Action
      label={label}
      look="quiet"
      verdict={can('volume', verb, stackOf(volume))}
      obstacle={obstacle}
      dialog={dialog}
    />
  );
  return [
    {
      title: 'Name',
      sort: ({ name }) => name,
      cell: ({ name }) => <span class="name prose">{name}</span>,
    },
    { title: 'Kind', isWideOnly: true, sort: ({ kind }) => kind, cell: ({ kind }) => kind },
    {
      title: 'Taken',
      isWideOnly: true,
      sort: ({ atMs }) => -atMs,
      cell: ({ atMs }) => <Time atMs={atMs} />,
    },
    actionColumn((snapshot: VolumeSnapshot) => (
      <>
        {action('Restore', 'restore-snapshot', <RestoreDialog {...{ volume, snapshot }} />)}
        {action('Clone', 'clone', <CloneDialog {...{ volume, snapshot }} />)}
        {action('Remove', 'remove-snapshot', <RemoveDialog {...{ volume, snapshot, reload }} />)}
      </>
    )),
  ];
}

function Snapshots({ volume }: Props): JSX.Element {
  const { id, epoch, lastSnapshot } = volume;
  const query = useQuery(() => call(ControlService.listSnapshots, { ref: id }), [id], {
    everyMs: listPeriodMs,
    refreshOn: [epoch, lastSnapshot?.atMs],
  });
  const take = (
    <Action
      label="Take snapshot"
      icon="plus"
      verdict={can('volume', 'snapshot', stackOf(volume))}
      obstacle={obstacleOf(volume)}
      dialog={<SnapshotDialog volume={volume} reload={query.reload} />}
    />
  );
  return (
    <Section title="Snapshots" note={query.data?.snapshots.length} actions={take}>
      <Loaded query={query}>
        {({ snapshots }) => (
          <Table
            label="Snapshots"
            columns={columnsOf(volume, query.reload)}
            rows={snapshots.toReversed()}
            keyOf={(snapshot) => snapshot.id}
            empty={<Empty icon="volume" title="No snapshots yet" />}
          />
        )}
      </Loaded>
    </Section>
  );
}

function Details({ volume }: Props): JSX.Element {
  const { id, nodeId, spec, disk, failover, meta, mirror } = volume;
  const { snapshotPeriodMs = 0, snapshotKeep, standbyPeriodMs = 0 } = spec?.storage ?? {};
  const users = volumeUsers(usersOf(live.services.value.values(), 'mounts'))(nameOf(volume));
  return (
    <div class="card padded">
      <Facts
        facts={{
          Node: nodeId !== '' && <NodeLink id={nodeId} />,
          Size: <Fill volume={volume} />,
          'File system': disk?.filesystem,
          Operation: operationText(volume),
          'Second copy': spec?.storage?.copies === 2 && <SecondCopy volume={volume} />,
          Compared: comparisonText(volume, nowMs.value),
          'Last lost node': mirror !== undefined && mirror.failoverAtMs > 0 && (
            <>
              <NodeLink id={mirror.failoverFromId} />, <Time atMs={mirror.failoverAtMs} />:{' '}
              {secondCopyTookOver}
            </>
          ),
          'Standby copy': standbyPeriodMs > 0 && <Standby volume={volume} />,
          'Last failover': failover && (
            <>
              <Time atMs={failover.atMs} />: {failoverText(volume)}
            </>
          ),
          Snapshots:
            snapshotPeriodMs > 0 &&
            `Every ${durationText(snapshotPeriodMs)}, keeps ${snapshotKeep}`,
          'Used by': users.length > 0 && <ServiceLinks names={users} />,
          Created: <Time atMs={meta?.createdAtMs ?? 0} />,
          ID: <code>{id}</code>,
        }}
      />
    </div>
  );
}

export function View({ name = '' }: Params): JSX.Element {
  const all = [...live.volumes.value.values()];
  const volume = all.find((one) => nameOf(one) === name && !one.isRemoving);
  if (volume === undefined) return <Missing kind="volume" name={name} />;
  const state = volumeState(volume, live.nodes.value.get(volume.nodeId));
  const clone = (
    <Action
      label="Clone"
      icon="copy"
      verdict={can('volume', 'clone', stackOf(volume))}
      obstacle={obstacleOf(volume)}
      dialog={<CloneDialog volume={volume} />}
    />
  );
  return (
    <Page
      title={name}
      crumbs={[{ label: 'Volumes', href: '/volumes' }]}
      status={<Status tone={state.tone} text={state.text} isBadge />}
      summary={state.note || undefined}
      actions={clone}
    >
      <Troubles volume={volume} />
      <Details volume={volume} />
      {hasSnapshots(volume) && (
        <Allowed verdict={can('volume', 'snapshots', stackOf(volume))}>
          <Snapshots volume={volume} />
        </Allowed>
      )}
    </Page>
  );
}
