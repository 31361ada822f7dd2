/** One service or job. */
import type { JSX } from 'preact';
import { can } from '../../api/index.ts';
import { imageOf, isJob } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import type { Params } from '../../model/paths.ts';
import { rolloutOf } from '../../model/states.ts';
import { ActionLink } from '../../ui/action.tsx';
import { services } from '../../ui/cluster.ts';
import { Page, Tabs } from '../../ui/page.tsx';
import { Missing } from '../../ui/states.tsx';
import { Status } from '../../ui/status.tsx';
import { Time } from '../../ui/text.tsx';
import { Restart, RollBack, Scale, Trigger } from './actions.tsx';
import { Revisions } from './revisions.tsx';
import { Spec } from './service-spec.tsx';
import { ServiceStatus } from './service-status.tsx';

export function View({ name = '', tab }: Params): JSX.Element {
  const row = services.value.find((one) => one.name === name || one.service.id === name);
  if (row === undefined) return <Missing kind="service" name={name} />;
  const { service, stack } = row;
  const shown = tab === 'revisions' || tab === 'spec' ? tab : '';
  const {
    number = 1,
    createdAtMs = service.meta?.createdAtMs ?? 0,
    author = '',
  } = service.revision ?? {};
  const crumbs =
    stack === ''
      ? [{ label: 'Services', href: '/services' }]
      : [
          { label: 'Stacks', href: '/stacks' },
          { label: stack, href: paths.stack(stack) },
        ];
  const summary = (
    <>
      {imageOf(service)} · revision {number}, <Time atMs={createdAtMs} />
      {author !== '' && ` by ${author}`}
    </>
  );
  const actions = (
    <>
      <ActionLink
        label="Logs"
        icon="logs"
        href={paths.logs({ service: row.name })}
        verdict={can('service', 'logs', stack)}
      />
      {isJob(service) ? (
        <Trigger service={service} />
      ) : (
        <>
          <Scale service={service} />
          <Restart service={service} />
        </>
      )}
      {number > 1 && rolloutOf(service) === undefined && <RollBack service={service} />}
    </>
  );
  const tabs = [
    { label: 'Status', href: paths.service(name) },
    { label: 'Revisions', href: paths.service(name, 'revisions') },
    { label: 'Spec', href: paths.service(name, 'spec') },
  ];
  return (
    <Page
      title={row.name}
      crumbs={crumbs}
      status={<Status {...row.state} isBadge />}
      summary={summary}
      actions={actions}
    >
      <Tabs tabs={tabs} current={paths.service(name, shown)} />
      {shown === '' && <ServiceStatus row={row} />}
      {shown === 'revisions' && <Revisions service={service} />}
      {shown === 'spec' && <Spec service={service} />}
    </Page>
  );
}
