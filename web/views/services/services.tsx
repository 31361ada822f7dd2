/** All services in one table. */
import type { JSX } from 'preact';
import { can } from '../../api/index.ts';
import { numberText } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import { rolloutOf } from '../../model/states.ts';
import { ActionLink } from '../../ui/action.tsx';
import { problems, services } from '../../ui/cluster.ts';
import { Choice, Filter } from '../../ui/controls.tsx';
import { query } from '../../ui/location.ts';
import { Page } from '../../ui/page.tsx';
import { Empty } from '../../ui/states.tsx';
import { ServiceTable } from './service-table.tsx';

export function View(): JSX.Element {
  const all = services.value;
  const concerned = new Set(problems.value.map(({ object }) => object.id));
  const unwell = all.filter(({ service }) => concerned.has(service.id));
  const changing = all.filter(
    ({ state, service }) => state.tone === 'busy' || rolloutOf(service) !== undefined,
  );
  const show = query('show');
  const deploy = (
    <ActionLink
      label="Deploy"
      icon="deploy"
      look="primary"
      href={paths.deploy()}
      verdict={can('stack', 'deploy')}
    />
  );
  if (all.length === 0)
    return (
      <Page title="Services" actions={deploy}>
        <Empty
          icon="service"
          title="No services yet"
          text="A service keeps a number of tasks of one image running. Deploy a Compose file, or start one service from a terminal."
          command="tsctl service create --name web nginx"
        />
      </Page>
    );
  return (
    <Page title="Services" actions={deploy}>
      <div class="column">
        <div class="row">
          <Filter label="Filter by name, image or label" />
          <Choice
            label="Show"
            name="show"
            options={[
              ['', `All (${numberText(all.length)})`],
              ['problems', `Problems (${numberText(unwell.length)})`],
              ['changing', `Changing (${numberText(changing.length)})`],
            ]}
          />
        </div>
        <ServiceTable
          rows={show === 'problems' ? unwell : show === 'changing' ? changing : all}
          empty={
            <Empty
              icon="ok"
              tone="ok"
              title={show === 'problems' ? 'No service has a problem' : 'No service is changing'}
            />
          }
        />
      </div>
    </Page>
  );
}
