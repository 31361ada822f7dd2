/** Chooses whose logs are shown. */
import type { JSX } from 'preact';
import { can } from '../../api/index.ts';
import type { ServiceRow } from '../../model/cluster.ts';
import { shortNameOf } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { matches } from '../../model/rows.ts';
import { Allowed } from '../../ui/allowed.tsx';
import { services, stacks } from '../../ui/cluster.ts';
import { Filter } from '../../ui/controls.tsx';
import { Icon } from '../../ui/icon.tsx';
import { query, setQuery } from '../../ui/location.ts';
import { Empty } from '../../ui/states.tsx';

const cardsMax = 60;
const outside = 'Outside stacks';

/** The services of each stack, then those of none. */
const groupsOf = (): readonly { name: string; services: readonly ServiceRow[] }[] =>
  [
    ...stacks.value,
    { name: '', services: services.value.filter(({ stack }) => stack === '') },
  ].filter((group) => group.services.length > 0);

export function SourceChoice(): JSX.Element {
  const [stack, service] = [query('stack'), query('service')];
  const current = service === '' ? `stack/${stack}` : `service/${service}`;
  const isKnown = services.value.some((row) =>
    service === '' ? stack !== '' && row.stack === stack : row.name === service,
  );
  const choose = (value: string): void => {
    const [kind = '', name = ''] = value.split('/');
    setQuery({ stack: '', service: '', task: '', [kind]: name });
  };
  return (
    <select
      aria-label="Stack or service"
      value={current}
      onChange={(event) => choose(event.currentTarget.value)}
    >
      {!isKnown && <option value={current}>{service || stack || 'Choose a service'}</option>}
      {groupsOf().map((group) => (
        <optgroup key={group.name} label={group.name || outside}>
          {group.name !== '' && <option value={`stack/${group.name}`}>All of {group.name}</option>}
          {group.services.map(({ name }) => (
            <option value={`service/${name}`}>{name}</option>
          ))}
        </optgroup>
      ))}
    </select>
  );
}

export function SourceCards(): JSX.Element {
  const groups = groupsOf();
  if (groups.length === 0)
    return (
      <Empty
        icon="logs"
        title="No services yet"
        text="What their tasks write to standard output and standard error can be read and searched here."
        command="tsctl stack deploy -c compose.yaml shop"
      />
    );
  const found = groups.filter((group) =>
    matches(query('q'), [group.name, ...group.services.map(({ name }) => name)].join(' ')),
  );
  return (
    <Allowed verdict={can('service', 'logs')}>
      <div class="column">
        <div class="row">
          <Filter label="Filter by stack or service" />
          {found.length > cardsMax && <span class="muted">The first {cardsMax} stacks</span>}
          {found.length === 0 && <span class="muted">Nothing matches.</span>}
        </div>
        <div class="stack-cards">
          {found.slice(0, cardsMax).map(({ name: stack, services: rows }) => (
            <div class="card padded column" key={stack}>
              <div class="row">
                <strong>{stack || outside}</strong>
                {stack !== '' && (
                  <a
                    class="push"
                    href={paths.logs({ stack })}
                    aria-label={`All services of ${stack}`}
                  >
                    All services
                  </a>
                )}
              </div>
              <div class="tiles">
                {rows.map(({ name, service, state }) => (
                  <a
                    class={`tile tone-${state.tone}`}
                    href={paths.logs({ service: name })}
                    title={state.text}
                  >
                    <Icon name={state.tone} />
                    <span class="clip">{shortNameOf(service)}</span>
                  </a>
                ))}
              </div>
            </div>
          ))}
        </div>
      </div>
    </Allowed>
  );
}
