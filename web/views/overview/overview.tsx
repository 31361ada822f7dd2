/** What is wrong now and what is under way. When nothing is, only a few figures and the stacks remain. */
import type { ComponentChildren, JSX } from 'preact';
import { ControlService, NodeRole, NodeState } from '#proto';
import { call, can, status, useQuery } from '../../api/index.ts';
import type { StackRow } from '../../model/cluster.ts';
import { counted, cpuText, memoryText, numberText } from '../../model/format.ts';
import { imageOf, isJob, revisedAtMs } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { sortedBy } from '../../model/rows.ts';
import { rolloutOf } from '../../model/states.ts';
import { rankOf } from '../../model/tone.ts';
import type { State } from '../../model/tone.ts';
import { loadsOf } from '../../model/usage.ts';
import { ActionLink } from '../../ui/action.tsx';
import { alerts, nodes, openProblems, problems, services, stacks } from '../../ui/cluster.ts';
import { Icon } from '../../ui/icon.tsx';
import { Bar, Meter } from '../../ui/meters.tsx';
import { Page, Section } from '../../ui/page.tsx';
import { Empty } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Message, Time } from '../../ui/text.tsx';
import { Rollout } from '../services/rollout.tsx';
import { ServiceTiles } from '../services/tiles.tsx';
import { useLatest } from '../usage/use-latest.ts';
import { ProblemList } from './problem-list.tsx';

const rolloutsMax = 8;
const stacksMax = 11;
const changesMax = 5;
const managersPeriodMs = 10_000;

/** Says "well" only if it knows. */
function verdict(): State {
  const { count, tone } = openProblems.value;
  if (count > 0) return { tone, text: counted(count, 'problem') };
  if (status.value.kind !== 'live' || alerts.value.error !== undefined)
    return { tone: 'idle', text: 'State unknown' };
  if (alerts.value.data === undefined) return { tone: 'idle', text: 'Checking' };
  return { tone: 'ok', text: problems.value.length > 0 ? 'No new problems' : 'All is well' };
}

function Figure(props: {
  readonly title: string;
  readonly href: string;
  readonly value: string;
  readonly unit: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <a class="card figure" href={props.href}>
      <span class="muted">{props.title}</span>
      <span>
        <strong>{props.value}</strong> <span class="muted">{props.unit}</span>
      </span>
      <span class="small muted">{props.children}</span>
    </a>
  );
}

function Managers(): JSX.Element {
  const count = nodes.value.filter(({ node }) => node.role === NodeRole.MANAGER).length;
  const read = () => call(ControlService.getClusterStatus);
  const { data } = useQuery(read, [], { everyMs: managersPeriodMs });
  if (data === undefined || data.voters === 0) return <>{counted(count, 'manager')}</>;
  const { voters, votersReached, quorum } = data;
  const spare = votersReached - quorum;
  return (
    <>
      {votersReached < voters && `${votersReached} of `}
      {counted(voters, 'manager')},{' '}
      {spare < 0 ? 'no quorum' : spare === 0 ? 'none may fail' : `${spare} may fail`}
    </>
  );
}

function Figures(): JSX.Element {
  const ready = nodes.value.filter(({ node }) => node.status?.state === NodeState.READY);
  const { cpu, memory } = loadsOf(ready, useLatest());
  const lasting = services.value.filter(({ service }) => !isJob(service));
  const sum = (field: 'running' | 'desired'): number =>
    lasting.reduce((total, { summary }) => total + (summary?.[field] ?? 0), 0);
  const [running, desired] = [sum('running'), sum('desired')];
  const jobs = services.value.length - lasting.length;
  return (
    <div class="figures">
      <Figure
        title="Tasks"
        href="/services"
        value={numberText(running)}
        unit={`of ${numberText(desired)} running`}
      >
        <Bar part={running} whole={desired} tone="ok" />
        {counted(lasting.length, 'service')}
        {jobs > 0 && `, ${counted(jobs, 'job')}`}
      </Figure>
      <Figure
        title="Nodes"
        href="/nodes"
        value={numberText(ready.length)}
        unit={`of ${numberText(nodes.value.length)} ready`}
      >
        <Bar part={ready.length} whole={nodes.value.length} tone="ok" />
        <Managers />
      </Figure>
      <Figure
        title="CPU"
        href="/nodes"
        value={cpu.used === undefined ? '–' : cpuText(cpu.used)}
        unit={`of ${cpuText(cpu.capacity)} CPUs`}
      >
        <Meter load={cpu} format={cpuText} />
      </Figure>
      <Figure
        title="Memory"
        href="/nodes"
        value={memory.used === undefined ? '–' : memoryText(memory.used)}
        unit={`of ${memoryText(memory.capacity)}`}
      >
        <Meter load={memory} format={memoryText} />
      </Figure>
    </div>
  );
}

function StackCard({
  row,
}: {
  readonly row: Pick<StackRow, 'name' | 'services'> & { readonly state?: State };
}): JSX.Element {
  return (
    <li class="card padded column">
      <div class="row">
        <a class="name row" href={row.name === '' ? '/services' : paths.stack(row.name)}>
          <Icon name={row.name === '' ? 'service' : 'stack'} />
          {row.name || 'Without a stack'}
        </a>
        <span class="push small">{row.state && <Status {...row.state} />}</span>
      </div>
      <ServiceTiles rows={row.services} />
    </li>
  );
}

function Stacks(): JSX.Element {
  const loose = services.value.filter(({ stack }) => stack === '');
  if (stacks.value.length + loose.length === 0)
    return (
      <Empty
        icon="stack"
        title="Nothing runs here yet"
        text="Paste a Compose file and see what it would do, or deploy it from a terminal."
        command="tsctl stack deploy -c compose.yaml shop"
      >
        <ActionLink
          label="Deploy a stack"
          icon="deploy"
          look="primary"
          href={paths.deploy()}
          verdict={can('stack', 'deploy')}
        />
      </Empty>
    );
  const shown = sortedBy(stacks.value, ({ state }) => rankOf(state.tone)).slice(0, stacksMax);
  return (
    <Section
      title="Stacks"
      actions={
        stacks.value.length > stacksMax && (
          <a href="/stacks">All {numberText(stacks.value.length)} stacks</a>
        )
      }
    >
      <ul class="stack-cards">
        {shown.map((row) => (
          <StackCard key={row.name} row={row} />
        ))}
        {loose.length > 0 && <StackCard row={{ name: '', services: loose }} />}
      </ul>
    </Section>
  );
}

/** The first question when something breaks. */
function LatestChanges(): JSX.Element | null {
  const latest = sortedBy(services.value, ({ service }) => revisedAtMs(service), true).slice(
    0,
    changesMax,
  );
  if (latest.length === 0) return null;
  return (
    <Section title="Latest changes" actions={<a href="/events">All events</a>}>
      <ul class="card divided">
        {latest.map(({ name, service }) => {
          const { number = 1, author = '' } = service.revision ?? {};
          return (
            <li key={service.id} class="change">
              <a class="name clip" href={paths.service(name, 'revisions')}>
                {name}
              </a>
              <span class="muted wide-only">{number === 1 ? 'created' : `revision ${number}`}</span>
              <code class="clip is-start wide-only">
                <bdi>{imageOf(service)}</bdi>
              </code>
              <span class="muted clip">
                {author !== '' && `${author} · `}
                <Time atMs={revisedAtMs(service)} />
              </span>
            </li>
          );
        })}
      </ul>
    </Section>
  );
}

export function View(): JSX.Element {
  const rolling = services.value.filter(({ service }) => rolloutOf(service) !== undefined);
  const { error } = alerts.value;
  return (
    <Page title="Overview" status={<Status {...verdict()} isBadge />}>
      {error !== undefined && status.value.kind === 'live' && (
        <Notice tone="warn" title="The alerts cannot be read, so problems may be missing here">
          <Message text={error.message} />
        </Notice>
      )}
      <ProblemList problems={problems.value} hasLinks />
      {rolling.length > 0 && (
        <Section
          title="Rollouts"
          actions={
            rolling.length > rolloutsMax && (
              <a href="/services?show=changing">All {rolling.length} rollouts</a>
            )
          }
        >
          <div class="card divided">
            {rolling.slice(0, rolloutsMax).map((row) => (
              <Rollout key={row.service.id} row={row} hasName />
            ))}
          </div>
        </Section>
      )}
      <Figures />
      <Stacks />
      <LatestChanges />
    </Page>
  );
}
