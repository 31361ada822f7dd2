/** How a service is doing: its problems, slots, graphs and tasks. */
import type { JSX } from 'preact';
import { ControlService, reservationsOf } from '#proto';
import type { Service, Task } from '#proto';
import { call, live, useQuery, useServiceTasks } from '../../api/index.ts';
import type { ServiceRow } from '../../model/cluster.ts';
import { numberText, tsctl } from '../../model/format.ts';
import { lastFailure, slotCountText, slotsOf, whyNoSlots } from '../../model/slots.ts';
import { hasEnded, rolloutOf } from '../../model/states.ts';
import { needsAttention } from '../../model/tone.ts';
import { problems } from '../../ui/cluster.ts';
import { Choice } from '../../ui/controls.tsx';
import { query } from '../../ui/location.ts';
import { Section } from '../../ui/page.tsx';
import { Loaded } from '../../ui/states.tsx';
import { Notice } from '../../ui/status.tsx';
import { Message, Time } from '../../ui/text.tsx';
import { ProblemList } from '../overview/problem-list.tsx';
import { TaskFailure } from '../tasks/task-failure.tsx';
import { TaskTable } from '../tasks/task-table.tsx';
import { Explanation } from '../tasks/why.tsx';
import type { Mark } from '../usage/chart.tsx';
import { Graphs } from '../usage/graphs.tsx';
import { Rollout } from './rollout.tsx';
import { SlotCells } from './slot-cells.tsx';

const whyPeriodMs = 5000;

function Waiting({ row }: { readonly row: ServiceRow }): JSX.Element {
  const read = () => call(ControlService.explainPlacement, { ref: row.service.id });
  const why = useQuery(read, [row.service.id], { everyMs: whyPeriodMs, refreshOn: [row.summary] });
  return (
    <Section title="Why tasks wait" note={<code>{tsctl('why', row.name)}</code>}>
      <Loaded query={why}>
        {({ explanations }) =>
          explanations.map((one) => <Explanation key={one.taskId} explanation={one} />)
        }
      </Loaded>
    </Section>
  );
}

function Usage({ service }: { readonly service: Service }): JSX.Element {
  const read = () => call(ControlService.listRevisions, { ref: service.id });
  const { data } = useQuery(read, [service.id], { refreshOn: [service.revision?.number] });
  const marks = (data?.revisions ?? []).map(
    ({ info }): Mark => ({ atMs: info?.createdAtMs ?? 0, label: `rev ${info?.number ?? 1}` }),
  );
  const scaled = service.autoscaleStatus;
  if (scaled !== undefined)
    marks.push({ atMs: scaled.changedAtMs, label: `scaled to ${scaled.replicas}` });
  return (
    <Graphs
      kind="refs"
      id={service.id}
      reserved={reservationsOf(service.spec?.task)}
      marks={marks}
    />
  );
}

function Slots({
  row,
  tasks,
}: {
  readonly row: ServiceRow;
  readonly tasks: readonly Task[];
}): JSX.Element {
  const { service, summary } = row;
  const slots = slotsOf(service, tasks, live.nodes.value);
  const { autoscale } = service.spec ?? {};
  const scaled = service.autoscaleStatus;
  const counts = slotCountText(service, summary);
  return (
    <Section
      title="Slots"
      actions={
        slots.some(({ version }) => version === 'old') && (
          <span class="muted small">Dashed slots still have the earlier spec</span>
        )
      }
      note={`${counts}${autoscale === undefined ? '' : ` · scales between ${autoscale.min} and ${autoscale.max}`}`}
    >
      {slots.length > 0 ? (
        <SlotCells slots={slots} />
      ) : (
        <p class="card padded muted">{whyNoSlots(service)}</p>
      )}
      {scaled !== undefined && scaled.reason !== '' && (
        <p class="muted">
          Scaled from {scaled.previousReplicas} to {scaled.replicas} (
          <Time atMs={scaled.changedAtMs} />
          ): <Message text={scaled.reason} />
        </p>
      )}
    </Section>
  );
}

function Tasks({ tasks }: { readonly tasks: readonly Task[] }): JSX.Element {
  const current = tasks.filter((task) => !hasEnded(task));
  const options = [
    ['', `Current (${numberText(current.length)})`],
    ['all', `All (${numberText(tasks.length)})`],
  ] as const;
  return (
    <Section title="Tasks" actions={<Choice label="Tasks" name="tasks" options={options} />}>
      <TaskTable
        of="service"
        tasks={query('tasks') === 'all' ? tasks : current}
        empty={<p class="card padded muted">It has no tasks at the moment.</p>}
      />
    </Section>
  );
}

export function ServiceStatus({ row }: { readonly row: ServiceRow }): JSX.Element {
  const { service, summary } = row;
  const tasks = useServiceTasks(service.id);
  const own = problems.value.filter(({ object }) => object.id === service.id);
  const awaited = service.dependencyStatus?.waitingFor ?? [];
  const failed = lastFailure(tasks.data ?? []);
  const failure = failed && (
    <Section title="Last failure">
      <TaskFailure task={failed} />
    </Section>
  );
  const isUnwell = own.length > 0 || needsAttention(row.state.tone);
  return (
    <>
      <ProblemList problems={own} />
      {awaited.length > 0 && <Notice tone="busy">It waits for {awaited.join(', ')}.</Notice>}
      {rolloutOf(service) !== undefined && (
        <div class="card">
          <Rollout row={row} />
        </div>
      )}
      <Loaded query={tasks}>{(list) => <Slots row={row} tasks={list} />}</Loaded>
      {(summary?.pendingTask?.status?.error ?? '') !== '' && <Waiting row={row} />}
      {isUnwell && failure}
      <Usage service={service} />
      {tasks.data !== undefined && <Tasks tasks={tasks.data} />}
      {!isUnwell && failure}
    </>
  );
}
