/** One node: its problems, what it uses, and what is on it. */
import type { JSX } from 'preact';
import { NodeRole, NodeState, TaintEffectNames } from '#proto';
import type { Node, Volume } from '#proto';
import { mirrorSupportText } from '#spec/mirror-text';
import { roomText } from '#spec/volume-troubles';
import { can, live, useNodeTasks } from '../../api/index.ts';
import { counted, cpuText, memoryText, sentence } from '../../model/format.ts';
import { nameOf } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import type { Params } from '../../model/paths.ts';
import { ActionLink } from '../../ui/action.tsx';
import { nodes, nodesById, problems } from '../../ui/cluster.ts';
import { Facts, Page, Section } from '../../ui/page.tsx';
import { Empty, Loaded, Missing } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Labels, Message, Time } from '../../ui/text.tsx';
import { ProblemList } from '../overview/problem-list.tsx';
import { TaskTable } from '../tasks/task-table.tsx';
import { Graphs } from '../usage/graphs.tsx';
import { NodeActions } from './actions.tsx';

function Tasks({ id }: { readonly id: string }): JSX.Element {
  const tasks = useNodeTasks(id);
  return (
    <Section title="Tasks" note={tasks.data?.length}>
      <Loaded query={tasks}>
        {(list) => (
          <TaskTable
            of="node"
            tasks={list}
            empty={<Empty icon="task" title="No tasks on this node" />}
          />
        )}
      </Loaded>
    </Section>
  );
}

function VolumeLinks({ volumes }: { readonly volumes: readonly Volume[] }): JSX.Element {
  return (
    <span class="row">
      {volumes.map(nameOf).map((name) => (
        <a href={paths.volume(name)}>{name}</a>
      ))}
    </span>
  );
}

function Details({ node }: { readonly node: Node }): JSX.Element {
  const { description: about, spec } = node;
  const all = [...live.volumes.value.values()].filter(({ isRemoving }) => !isRemoving);
  const volumes = all.filter(({ nodeId }) => nodeId === node.id);
  const standbys = all.filter(({ standby }) => standby?.nodeId === node.id);
  const seconds = all.filter(({ mirror }) => mirror?.secondaryId === node.id);
  const support = mirrorSupportText(node);
  const room = roomText(node);
  return (
    <Section title="Details">
      <div class="card padded">
        <Facts
          facts={{
            ID: <code>{node.id}</code>,
            Labels: Object.keys(spec?.labels ?? {}).length > 0 && (
              <Labels labels={spec?.labels ?? {}} />
            ),
            Taints: spec?.taints
              .map(
                ({ key, value, effect }) =>
                  `${key}${value && `=${value}`} (${TaintEffectNames[effect]?.toLowerCase().replaceAll('_', ' ')})`,
              )
              .join(', '),
            Volumes: volumes.length > 0 && <VolumeLinks volumes={volumes} />,
            'Second copies': seconds.length > 0 && <VolumeLinks volumes={seconds} />,
            'Standby copies': standbys.length > 0 && <VolumeLinks volumes={standbys} />,
            'Sized volumes': room && <Message text={room} />,
            'Two copies': support && <Message text={support} />,
            System: [about?.operatingSystem, about?.kernelVersion, about?.platform?.architecture]
              .filter(Boolean)
              .join(', '),
            Runtime: `${about?.runtimeName ?? ''} ${about?.runtimeVersion ?? ''}`.trim(),
            Tessera: about?.tesseraVersion,
            Joined: <Time atMs={node.meta?.createdAtMs ?? 0} />,
          }}
        />
      </div>
    </Section>
  );
}

export function View({ name = '' }: Params): JSX.Element {
  const row = nodesById.value.get(name) ?? nodes.value.find((one) => one.name === name);
  if (row === undefined) return <Missing kind="node" name={name} />;
  const { node, summary } = row;
  const { cpuNano = 0, memoryBytes = 0 } = node.description?.resources ?? {};
  const own = problems.value.filter(({ object }) => object.id === node.id);
  const warnings = (node.description?.problems ?? []).filter(
    ({ what }) => !own.some(({ cause }) => cause.includes(what)),
  );
  const facts = [
    node.role === NodeRole.MANAGER ? 'manager' : 'worker',
    node.status?.address,
    counted(Number(cpuText(cpuNano)), 'CPU'),
    memoryText(memoryBytes),
  ];
  const label = row.ref === row.name ? `node.hostname=${row.name}` : `node.id=${node.id}`;
  const actions = (
    <>
      <ActionLink
        label="What if it is lost?"
        icon="event"
        href={paths.loss(label)}
        obstacle={node.status?.state === NodeState.DOWN ? 'It is down already.' : undefined}
        verdict={can('cluster', 'simulate')}
      />
      <NodeActions row={row} />
    </>
  );
  return (
    <Page
      title={row.name}
      crumbs={[{ label: 'Nodes', href: '/nodes' }]}
      status={<Status {...row.state} isBadge />}
      summary={facts.filter(Boolean).join(' · ')}
      actions={actions}
    >
      <ProblemList problems={own} />
      {warnings.map(({ what, remedy }) => (
        <Notice tone="warn" title={what}>
          <Message text={sentence(remedy)} />
        </Notice>
      ))}
      <Graphs
        kind="nodeRefs"
        id={node.id}
        reserved={
          summary && { cpuNano: summary.reservedCpuNano, memoryBytes: summary.reservedMemoryBytes }
        }
      />
      <Tasks id={node.id} />
      <Details node={node} />
    </Page>
  );
}
