/** A tile for each of some services: a stack at a glance. */
import type { JSX } from 'preact';
import type { ServiceRow } from '../../model/cluster.ts';
import { shortNameOf } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { sortedBy } from '../../model/rows.ts';
import { rankOf } from '../../model/tone.ts';
import { Icon } from '../../ui/icon.tsx';

const tilesMax = 10;

export function ServiceTiles({ rows }: { readonly rows: readonly ServiceRow[] }): JSX.Element {
  const shown = sortedBy(rows, ({ state }) => rankOf(state.tone)).slice(0, tilesMax);
  return (
    <div class="tiles">
      {shown.map(({ name, service, state }) => (
        <a
          key={service.id}
          class={`tile tone-${state.tone}`}
          href={paths.service(name)}
          title={`${name}: ${state.text}`}
        >
          <Icon name={state.tone} />
          <span class="clip">{shortNameOf(service)}</span>
          <span class="visually-hidden">{state.text}</span>
        </a>
      ))}
      {rows.length > tilesMax && <span class="muted small">and {rows.length - tilesMax} more</span>}
    </div>
  );
}
