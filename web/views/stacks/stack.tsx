/** One stack: its map, its services and its deployments. */
import type { JSX } from 'preact';
import { ControlService, StackState } from '#proto';
import type { Stack, StackRevisionInfo, StackStatus } from '#proto';
import { call, can, useQuery } from '../../api/index.ts';
import type { StackRow } from '../../model/cluster.ts';
import { ageText, counted } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import type { Params } from '../../model/paths.ts';
import { sortedBy } from '../../model/rows.ts';
import { deploymentState, rolloutOf } from '../../model/states.ts';
import { rankOf } from '../../model/tone.ts';
import { ActionLink } from '../../ui/action.tsx';
import { problems, stacks } from '../../ui/cluster.ts';
import { openDialog } from '../../ui/dialog.tsx';
import { Page, Section, Tabs } from '../../ui/page.tsx';
import { Empty, Loaded, Missing } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Message, Time } from '../../ui/text.tsx';
import { ProblemList } from '../overview/problem-list.tsx';
import { Rollout } from '../services/rollout.tsx';
import { ServiceTable } from '../services/service-table.tsx';
import { RollBackStack, RunActions } from './actions.tsx';
import { ChangesDialog } from './changes.tsx';
import { StackMap } from './map.tsx';

/** A map of more services is too crowded to read. */
const mappedMax = 40;

type Outcome = Pick<StackStatus, 'message' | 'failedService'>;

const failureText = ({ failedService, message }: Outcome): string =>
  failedService === '' ? message : `${failedService}: ${message}`;

/** Why the last deployment or start has failed, unless an alert says so already. */
function LastFailure({ stack }: { readonly stack: Stack }): JSX.Element | null {
  const failed = stack.runStatus?.message ? stack.runStatus : stack.status;
  if (!failed?.message || problems.value.some(({ object }) => object.id === stack.id)) return null;
  const { failedService: service, failedTaskId: task } = failed;
  const logs = (
    <ActionLink
      label="Logs"
      icon="logs"
      href={paths.logs({ service, task })}
      verdict={can('service', 'logs', stack.name)}
    />
  );
  return (
    <Notice
      tone={stack.status?.state === StackState.FAILED ? 'bad' : 'warn'}
      title={failed === stack.status ? 'The last deployment failed' : 'The last start failed'}
      actions={service === '' ? undefined : logs}
    >
      <Message text={failureText(failed)} />
    </Notice>
  );
}

function Services({ row: { name, stack, services } }: { readonly row: StackRow }): JSX.Element {
  const rolling = services.filter(({ service }) => rolloutOf(service) !== undefined);
  const isMapped = services.length > 0 && services.length <= mappedMax;
  return (
    <>
      {stack !== undefined && <LastFailure stack={stack} />}
      <ProblemList problems={problems.value.filter((one) => one.stack === name)} hasLinks />
      {rolling.length > 0 && (
        <div class="card divided">
          {rolling.map((row) => (
            <Rollout key={row.service.id} row={row} hasName />
          ))}
        </div>
      )}
      {isMapped && <StackMap rows={services} />}
      <Section title="Services">
        <ServiceTable
          rows={isMapped ? services : sortedBy(services, ({ state }) => rankOf(state.tone))}
          empty={<Empty icon="service" title="This stack has no services" />}
        />
      </Section>
    </>
  );
}

function Revisions({ stack }: { readonly stack: Stack }): JSX.Element {
  const read = () => call(ControlService.listStackRevisions, { ref: stack.name });
  const revisions = useQuery(read, [stack.id], { refreshOn: [stack] });
  const columns: readonly Column<StackRevisionInfo>[] = [
    { title: 'Revision', cell: ({ number }) => <span class="name">{number}</span> },
    { title: 'Result', cell: ({ status }) => <Status {...deploymentState(status)} /> },
    { title: 'Author', cell: ({ author }) => author || <span class="muted">the cluster</span> },
    { title: 'Began', cell: ({ createdAtMs }) => <Time atMs={createdAtMs} /> },
    {
      title: 'Took',
      isWideOnly: true,
      cell: ({ status }) =>
        status?.finishedAtMs ? ageText(status.finishedAtMs - status.startedAtMs) : '–',
    },
    {
      title: 'Note',
      isWideOnly: true,
      cell: ({ status, restoredRevision, chart }) => {
        const notes = [
          restoredRevision > 0 && `restores revision ${restoredRevision}`,
          chart && `${chart.name} ${chart.version}`,
          status && failureText(status),
        ];
        return (
          <span class="muted">
            <Message text={notes.filter(Boolean).join('; ')} />
          </span>
        );
      },
    },
    {
      title: 'Changes',
      cell: ({ number }) => {
        const from = revisions.data?.revisions.find((one) => one.number < number)?.number;
        if (from === undefined) return <span class="muted">–</span>;
        const dialog = <ChangesDialog stack={stack.name} from={from} to={number} />;
        return (
          <button type="button" class="button is-quiet" onClick={() => openDialog(dialog)}>
            Compare with {from}
          </button>
        );
      },
    },
    {
      title: 'Actions',
      isTitleHidden: true,
      isEnd: true,
      cell: ({ number }) =>
        number === stack.revision ? (
          <span class="muted">current</span>
        ) : (
          <span class="row-actions">
            <RollBackStack stack={stack} revision={number} />
          </span>
        ),
    },
  ];
  return (
    <Loaded query={revisions}>
      {(data) => (
        <Table
          label="Revisions"
          columns={columns}
          rows={data.revisions}
          keyOf={({ number }) => String(number)}
        />
      )}
    </Loaded>
  );
}

export function View({ name = '', tab }: Params): JSX.Element {
  const row = stacks.value.find((one) => one.name === name);
  if (row === undefined) return <Missing kind="stack" name={name} />;
  const { stack } = row;
  const shown = tab === 'revisions' && stack !== undefined ? tab : '';
  const summary = (
    <>
      {counted(row.services.length, 'service')}
      {stack !== undefined && (
        <>
          {' '}
          · revision {stack.revision}, <Time atMs={stack.status?.startedAtMs ?? 0} />
        </>
      )}
    </>
  );
  const actions = (
    <>
      <ActionLink
        label="Logs"
        icon="logs"
        href={paths.logs({ stack: name })}
        verdict={can('service', 'logs', name)}
      />
      {stack !== undefined && <RunActions stack={stack} />}
      {stack !== undefined && stack.revision > 1 && <RollBackStack stack={stack} />}
      <ActionLink
        label="Deploy"
        icon="deploy"
        look="primary"
        href={paths.deploy(name)}
        verdict={can('stack', 'deploy', name)}
      />
    </>
  );
  const tabs = [
    { label: 'Status', href: paths.stack(name) },
    { label: 'Revisions', href: paths.stack(name, 'revisions') },
  ];
  return (
    <Page
      title={name}
      crumbs={[{ label: 'Stacks', href: '/stacks' }]}
      status={<Status {...row.state} isBadge />}
      summary={summary}
      actions={actions}
    >
      {stack !== undefined && <Tabs tabs={tabs} current={paths.stack(name, shown)} />}
      {shown === 'revisions' && stack !== undefined ? (
        <Revisions stack={stack} />
      ) : (
        <Services row={row} />
      )}
    </Page>
  );
}
