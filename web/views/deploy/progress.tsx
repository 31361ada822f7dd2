/** The last step of a deployment: its services as they roll out, and how it has ended. */
import type { JSX } from 'preact';
import { followStack } from '#client/stack/follow-stack';
import type { FinishedDeployment } from '#client/stack/follow-stack';
import { StackState } from '#proto';
import { clock, connection, useQuery } from '../../api/index.ts';
import type { ServiceRow } from '../../model/cluster.ts';
import { ageText } from '../../model/format.ts';
import { imageOf, isJob } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { updatedCount } from '../../model/slots.ts';
import { deploymentPhase, rolloutOf, troubleOf } from '../../model/states.ts';
import { needsAttention } from '../../model/tone.ts';
import { stacks } from '../../ui/cluster.ts';
import { Bar } from '../../ui/meters.tsx';
import { Loading } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Message } from '../../ui/text.tsx';
import { Rollout } from '../services/rollout.tsx';

function Outcome(props: FinishedDeployment & { readonly revision: number }): JSX.Element {
  const { state, failedRevision, failedService, message, startedAtMs, finishedAtMs } = props.status;
  if (state === StackState.DEPLOYED && failedRevision !== props.revision)
    return (
      <Notice tone="ok" title={`Revision ${props.revision} is deployed`}>
        It took {ageText(finishedAtMs - startedAtMs)}.
      </Notice>
    );
  const logs = failedService && (
    <a class="button" href={paths.logs({ service: failedService })}>
      Logs
    </a>
  );
  const rest = state === StackState.ROLLED_BACK ? ', and was rolled back' : '';
  // The first line is a heading, and the others are indented.
  const output = props.output.slice(1).map((line) => line.slice(2));
  return (
    <Notice tone="bad" title={`Revision ${props.revision} failed${rest}`} actions={logs}>
      <Message text={failedService === '' ? message : `${failedService}: ${message}`} />
      {output.length > 0 && <pre class="output">{output.join('\n')}</pre>}
    </Notice>
  );
}

function noteOn({ service, summary, state }: ServiceRow): string {
  const waitingFor = service.dependencyStatus?.waitingFor ?? [];
  if (waitingFor.length > 0) return `waits for ${waitingFor.join(', ')}`;
  return summary && needsAttention(state.tone) ? troubleOf(service, summary) : '';
}

/** Only during an update do the tasks of an earlier spec not count: scaling and rollbacks keep some. */
function TaskProgress({ service, summary, state }: ServiceRow): JSX.Element {
  if (isJob(service)) return <span class="muted">job</span>;
  const { running = 0, desired = 0 } = summary ?? {};
  const done = rolloutOf(service) === undefined ? running : updatedCount(summary);
  return (
    <span class="progress">
      <Bar part={done} whole={desired} tone={state.tone} />
      {done}/{desired}
    </span>
  );
}

const columns: readonly Column<ServiceRow>[] = [
  {
    title: 'Service',
    cell: ({ name }) => (
      <a class="name clip" href={paths.service(name)}>
        {name}
      </a>
    ),
  },
  {
    title: 'State',
    cell: (row) => (
      <>
        <Status {...row.state} />
        <div class="muted small prose">{noteOn(row)}</div>
      </>
    ),
  },
  {
    title: 'Tasks',
    cell: (row) => <TaskProgress {...row} />,
  },
  {
    title: 'Image',
    isWideOnly: true,
    cell: ({ service }) => <code class="clip">{imageOf(service)}</code>,
  },
];

export function Progress(props: { readonly name: string; readonly revision: number }): JSX.Element {
  const { name, revision } = props;
  // The live store has the services, so only the outcome is followed.
  const follow = (signal: AbortSignal) =>
    followStack({ clock, signal }, connection, { name, revision, services: [] }, () => undefined);
  const { data, error } = useQuery(follow, [name, revision]);
  const row = stacks.value.find((one) => one.name === name);
  const status = row?.stack?.status;
  const phase = deploymentPhase(row?.stack, revision);
  const rows = row?.services ?? [];
  const waiting = rows.filter(({ service }) => /canary|paused/.test(rolloutOf(service) ?? ''));
  return (
    <>
      <div role="status">
        {data !== undefined ? (
          <Outcome {...data} revision={revision} />
        ) : error !== undefined ? (
          <Notice tone="warn" title="The outcome is not known">
            <Message text={error.message} />
          </Notice>
        ) : phase === undefined || status === undefined ? (
          <Loading lines={1} />
        ) : phase === 'rolling-back' ? (
          <Notice tone="warn" title="It has failed, and is being rolled back">
            <Message text={`${status.failedService}: ${status.message}`} />
          </Notice>
        ) : (
          <Notice tone="busy" title={`Revision ${revision} is rolling out`}>
            The managers carry on if you leave, and roll back if a service fails.
          </Notice>
        )}
      </div>
      {waiting.length > 0 && (
        <div class="card divided">
          {waiting.map((one) => (
            <Rollout key={one.service.id} row={one} hasName />
          ))}
        </div>
      )}
      <Table label="Services" columns={columns} rows={rows} keyOf={({ service }) => service.id} />
    </>
  );
}
