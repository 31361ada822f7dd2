/** A stack as a map: how requests reach its services, what these depend on, and where their data is. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { clusterMountsOf } from '#proto';
import type { Service } from '#proto';
import type { ServiceRow } from '../../model/cluster.ts';
import { imageOf, shortNameOf } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { layOut } from '../../model/stack-map.ts';
import type { MapBox, MapEdge } from '../../model/stack-map.ts';
import { Icon } from '../../ui/icon.tsx';
import { Status } from '../../ui/status.tsx';
import { Tasks, entriesOf } from '../services/service-table.tsx';

/** In pixels; the style sheet fills these heights. */
const heights = { entry: 34, service: 88, volume: 28 };
const columnWidthMin = 210;
/** The share of a column that its boxes take. The rest is for edges. */
const boxShare = 0.8;

const volumesOf = ({ spec }: Service): string[] => [
  ...new Set(clusterMountsOf(spec?.task).map(({ source }) => source)),
];

function boxesOf(rows: readonly ServiceRow[]): MapBox[] {
  const idOf = (ref: string): string => rows.find(({ name }) => name === ref)?.service.id ?? ref;
  const entries = rows.flatMap(({ service }) =>
    entriesOf(service).map((key) => ({ key, id: service.id })),
  );
  return [
    ...Array.from(
      Map.groupBy(entries, ({ key }) => key),
      ([key, own]) => ({
        key,
        height: heights.entry,
        targets: own.map(({ id }) => id),
        isEntry: true,
      }),
    ),
    ...rows.map(({ service }) => ({
      key: service.id,
      height: heights.service + heights.volume * volumesOf(service).length,
      targets: (service.spec?.dependsOn ?? []).map((one) => idOf(one.service)),
    })),
  ];
}

/** x counts columns, and y pixels. */
function outlineOf({ points }: MapEdge): string {
  return points
    .map(({ column, y }, at) => {
      const before = points[at - 1];
      if (before === undefined) return `M${column + boxShare} ${y}`;
      const bend = column - (1 - boxShare) / 2;
      return `C${bend} ${before.y} ${bend} ${y} ${column} ${y}${at < points.length - 1 ? `h${boxShare}` : ''}`;
    })
    .join('');
}

function ServiceBox({ row }: { readonly row: ServiceRow }): JSX.Element {
  const { name, service, state } = row;
  return (
    <div class={`map-service tone-${state.tone}`}>
      <a href={paths.service(name)}>
        <span class="map-title">
          <strong class="clip">{shortNameOf(service)}</strong>
          <span class="small">
            <Tasks row={row} />
          </span>
        </span>
        <code class="clip muted" title={imageOf(service)}>
          {imageOf(service).split('/').at(-1)}
        </code>
        <span class="small">
          <Status {...state} />
        </span>
      </a>
      {volumesOf(service).map((volume) => (
        <a class="map-volume" href={paths.list('volumes', volume.split('{{')[0])}>
          <Icon name="volume" />
          <span class="clip">{volume}</span>
        </a>
      ))}
    </div>
  );
}

export function StackMap({ rows }: { readonly rows: readonly ServiceRow[] }): JSX.Element {
  const [chosen, setChosen] = useState('');
  const boxes = boxesOf(rows);
  const { columns, height, places, edges } = layOut(boxes);
  const width = columns - 1 + boxShare;
  const percent = (amount: number): string => `${(100 * amount) / width}%`;
  return (
    <div class="card map-frame" role="group" aria-label="Map of the stack" tabIndex={0}>
      <div class="map" style={{ height: `${height}px`, minWidth: `${width * columnWidthMin}px` }}>
        <svg viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" aria-hidden="true">
          {edges.map((edge) => (
            <path
              d={outlineOf(edge)}
              class={edge.from === chosen || edge.to === chosen ? 'is-chosen' : ''}
            />
          ))}
        </svg>
        {boxes.map(({ key, height: own }) => {
          const { column = 0, top = 0 } = places.get(key) ?? {};
          const row = rows.find(({ service }) => service.id === key);
          return (
            <div
              key={key}
              class={edges.some(({ to }) => to === key) ? 'map-box is-target' : 'map-box'}
              style={{
                left: percent(column),
                width: percent(boxShare),
                top: `${top}px`,
                height: `${own}px`,
              }}
              onMouseEnter={() => setChosen(key)}
              onMouseLeave={() => setChosen('')}
              onFocusIn={() => setChosen(key)}
              onFocusOut={() => setChosen('')}
            >
              {row !== undefined ? (
                <ServiceBox row={row} />
              ) : key.startsWith(':') ? (
                <span class="map-entry">
                  <Icon name="node" /> port {key.slice(1)}
                </span>
              ) : (
                <a class="map-entry" href={paths.list('routes', key.split('/')[0])} title={key}>
                  <Icon name="route" />
                  <span class="clip">{key}</span>
                </a>
              )}
            </div>
          );
        })}
      </div>
    </div>
  );
}
