/** One task: its state, why it is where it is, and what it uses. */
import type { JSX } from 'preact';
import { hasCode } from '#lib';
import { ControlService, TaskState, mainContainer, reservationsOf } from '#proto';
import type { Task } from '#proto';
import { imageWithDigest } from '#spec/service/image-digest';
import { call, live, useQuery } from '../../api/index.ts';
import { tsctl } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import type { Params } from '../../model/paths.ts';
import { hasEnded, hasFailed, taskReason, restartCountOf } from '../../model/states.ts';
import { NodeLink } from '../../ui/links.tsx';
import { Facts, Page, Section } from '../../ui/page.tsx';
import { Loaded, Missing } from '../../ui/states.tsx';
import { Status } from '../../ui/status.tsx';
import { Message, Time } from '../../ui/text.tsx';
import { Graphs } from '../usage/graphs.tsx';
import { TaskFailure } from './task-failure.tsx';
import { TaskLinks, stackOfTask, stateOfTask, taskTitle } from './task-table.tsx';
import { Explanation } from './why.tsx';

const periodMs = 3000;

function Placement({ task }: { readonly task: Task }): JSX.Element {
  const read = () => call(ControlService.explainPlacement, { ref: task.id });
  const why = useQuery(read, [task.id], { refreshOn: [task.meta?.version] });
  return (
    <Section
      title={task.status?.state === TaskState.RUNNING ? 'Why it runs there' : 'Why it waits'}
      note={<code>{tsctl('why', task.id)}</code>}
    >
      <Loaded query={why}>
        {({ explanations }) => explanations.map((one) => <Explanation explanation={one} />)}
      </Loaded>
    </Section>
  );
}

function TaskPage({ task }: { readonly task: Task }): JSX.Element {
  const { status, serviceName } = task;
  const stack = stackOfTask(task);
  const image = mainContainer(serviceName, task.spec)?.image ?? '';
  const crumbs = [
    stack === ''
      ? { label: 'Services', href: '/services' }
      : { label: stack, href: paths.stack(stack) },
    { label: serviceName, href: paths.service(serviceName) },
  ];
  const runningAtMs = status?.runningAtMs ?? 0;
  return (
    <Page
      title={taskTitle(task)}
      crumbs={crumbs}
      status={<Status {...stateOfTask(task)} isBadge />}
      actions={<TaskLinks task={task} />}
    >
      <div class="card padded">
        <Facts
          facts={{
            ID: <code>{task.id}</code>,
            Node: <NodeLink id={task.nodeId} />,
            Image: <code>{imageWithDigest(image, task.imageDigests)}</code>,
            Addresses: task.networks.map(({ address }) => address).join(', ') || status?.address,
            Created: <Time atMs={task.meta?.createdAtMs ?? 0} />,
            Started: runningAtMs > 0 && <Time atMs={runningAtMs} />,
            Ended: hasEnded(task) && <Time atMs={status?.changedAtMs ?? 0} />,
            Restarts: restartCountOf(task) > 0 && restartCountOf(task),
            Reason: !hasFailed(task) && taskReason(task) && <Message text={taskReason(task)} />,
          }}
        />
      </div>
      {hasFailed(task) && (
        <Section title="Failure">
          <TaskFailure task={task} />
        </Section>
      )}
      {runningAtMs > 0 && <Graphs kind="refs" id={task.id} reserved={reservationsOf(task.spec)} />}
      {!hasEnded(task) && <Placement task={task} />}
    </Page>
  );
}

export function View({ id = '' }: Params): JSX.Element {
  const read = async () => (await call(ControlService.getTask, { ref: id })).task;
  const found = useQuery(read, [id], {
    everyMs: periodMs,
    refreshOn: [live.serviceSummaries.value],
  });
  if (hasCode(found.error, 'NOT_FOUND')) return <Missing kind="task" name={id} />;
  if (found.data !== undefined) return <TaskPage task={found.data} />;
  return (
    <Page title="Task">
      <Loaded query={found}>{() => null}</Loaded>
    </Page>
  );
}
