/** Services as a table: all of them, or those of a stack. */
import type { ComponentChildren, JSX } from 'preact';
import type { Service } from '#proto';
import { publishedPorts } from '#spec/service/published-ports';
import { live } from '../../api/index.ts';
import type { ServiceRow } from '../../model/cluster.ts';
import { imageOf, isJob, portText, revisedAtMs } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { rankOf } from '../../model/tone.ts';
import { Replicas } from '../../ui/meters.tsx';
import { Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Time } from '../../ui/text.tsx';

/** Its routes and published ports. */
export const entriesOf = (service: Service): string[] => [
  ...new Set([
    ...(service.spec?.routes ?? []).map(({ host, path }) => host + path),
    ...publishedPorts(service).map(portText),
  ]),
];

export const networksOf = ({ spec }: Service): string[] =>
  (spec?.task?.networks ?? []).map(
    ({ network }) => live.networks.value.get(network)?.spec?.name ?? network,
  );

export function Tasks({
  row: { service, summary, state },
}: {
  readonly row: ServiceRow;
}): JSX.Element {
  if (isJob(service)) return <span class="muted">job</span>;
  return (
    <Replicas running={summary?.running ?? 0} desired={summary?.desired ?? 0} tone={state.tone} />
  );
}

const columns: readonly Column<ServiceRow>[] = [
  {
    title: 'Name',
    sort: ({ name }) => name,
    cell: ({ name }) => (
      <a class="name clip" href={paths.service(name)}>
        {name}
      </a>
    ),
  },
  {
    title: 'State',
    sort: ({ state }) => rankOf(state.tone),
    cell: ({ state }) => <Status {...state} />,
  },
  {
    title: 'Tasks',
    sort: ({ summary }) => summary?.desired ?? 0,
    cell: (row) => <Tasks row={row} />,
  },
  {
    title: 'Image',
    isFlexible: true,
    isWideOnly: true,
    sort: ({ service }) => imageOf(service),
    cell: ({ service }) => (
      <code class="clip is-start" title={imageOf(service)}>
        <bdi>{imageOf(service)}</bdi>
      </code>
    ),
  },
  {
    title: 'Reached at',
    isWideOnly: true,
    cell: ({ service }) => {
      const [first, ...others] = entriesOf(service);
      return (
        <span class="clip" title={others.join(', ')}>
          {first ?? <span class="muted">–</span>}
          {others.length > 0 && <span class="muted"> +{others.length}</span>}
        </span>
      );
    },
  },
  {
    title: 'Changed',
    isWideOnly: true,
    isEnd: true,
    sort: (row) => -revisedAtMs(row.service),
    cell: (row) => (
      <span class="muted">
        <Time atMs={revisedAtMs(row.service)} />
      </span>
    ),
  },
];

function textOf({ name, stack, service, state }: ServiceRow): string {
  const labels = Object.entries(service.spec?.labels ?? {}).map(
    ([key, value]) => `${key}=${value}`,
  );
  return [
    name,
    stack,
    state.text,
    imageOf(service),
    ...entriesOf(service),
    ...networksOf(service),
    ...labels,
  ].join(' ');
}

export function ServiceTable(props: {
  readonly rows: readonly ServiceRow[];
  readonly empty: ComponentChildren;
}): JSX.Element {
  return (
    <Table
      label="Services"
      columns={columns}
      keyOf={({ service }) => service.id}
      textOf={textOf}
      {...props}
    />
  );
}
