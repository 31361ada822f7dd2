/** The routes of all services, with their certificates. */
import type { JSX } from 'preact';
import { listRoutes, urlOf } from '#client/routes/find-routes';
import { isInService } from '#client/routes/findings';
import { CertificateState, ControlService } from '#proto';
import type { CertificateStatus, IngressNode, RouteStatus } from '#proto';
import { call, can, connection, live, useQuery } from '../../api/index.ts';
import { counted, sentence, tsctl } from '../../model/format.ts';
import { certificateState, routeState } from '../../model/inventory.ts';
import { paths } from '../../model/paths.ts';
import { rankOf } from '../../model/tone.ts';
import { Action, ActionDialog } from '../../ui/action.tsx';
import { Filter } from '../../ui/controls.tsx';
import { Lines, NotedStatus, actionColumn } from '../../ui/list.tsx';
import { Page } from '../../ui/page.tsx';
import { Empty, Loaded } from '../../ui/states.tsx';
import { Notice } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Message, Time } from '../../ui/text.tsx';
import { Addresses } from './addresses.tsx';
import { DnsStatus, DnsZones } from './dns-zones.tsx';

const periodMs = 5_000;

function Retry({ certificate }: { readonly certificate: CertificateStatus }): JSX.Element {
  const { host: name, stack } = certificate;
  const run = async (): Promise<string> => {
    await call(ControlService.retryCertificate, { name });
    return `A certificate for ${name} will be ordered.`;
  };
  const dialog = (
    <ActionDialog
      title={`Order the certificate of ${name} again`}
      command={tsctl('certificate', 'retry', name)}
      confirm="Retry"
      run={run}
    >
      <p>Use this after you have fixed the cause. Failed attempts stay a minute apart.</p>
    </ActionDialog>
  );
  const verdict = can('certificate', 'retry', stack);
  return <Action label="Retry" icon="restart" look="quiet" verdict={verdict} dialog={dialog} />;
}

function Target({ route, serviceName, readyTasks, desiredTasks }: RouteStatus): JSX.Element {
  if (route?.redirect !== undefined) return <Lines note={route.redirect.location}>Redirect</Lines>;
  return (
    <Lines note={`${readyTasks} of ${desiredTasks} ready`}>
      {serviceName === '' ? (
        'managers'
      ) : (
        <a class="plain" href={paths.service(serviceName)}>
          {serviceName}
        </a>
      )}
      <span class="muted">:{route?.targetPort}</span>
    </Lines>
  );
}

const mayRetry: readonly CertificateState[] = [CertificateState.FAILING, CertificateState.EXPIRED];

const columns: readonly Column<RouteStatus>[] = [
  {
    title: 'URL',
    sort: ({ route }) => `${route?.host}${route?.path}`,
    cell: (status) =>
      urlOf(status).includes('*') ? (
        <span class="name clip">{urlOf(status)}</span>
      ) : (
        <a class="name clip" href={urlOf(status)} target="_blank" rel="noreferrer">
          {urlOf(status)}
        </a>
      ),
  },
  {
    title: 'State',
    sort: (status) => rankOf(routeState(status).tone),
    cell: (status) => <NotedStatus {...routeState(status)} />,
  },
  {
    title: 'Target',
    isWideOnly: true,
    sort: ({ serviceName }) => serviceName,
    cell: (status) => <Target {...status} />,
  },
  {
    title: 'Certificate',
    sort: ({ certificate }) => rankOf(certificateState(certificate).tone),
    cell: ({ certificate }) => <NotedStatus {...certificateState(certificate)} />,
  },
  {
    title: 'Expires',
    isWideOnly: true,
    sort: ({ certificate }) => certificate?.notAfterMs || Number.MAX_SAFE_INTEGER,
    cell: ({ certificate }) => <Time atMs={certificate?.notAfterMs ?? 0} />,
  },
  actionColumn(({ certificate, route, serviceName }: RouteStatus) => (
    <>
      {certificate && mayRetry.includes(certificate.state) && <Retry certificate={certificate} />}
      {serviceName !== '' && route?.redirect === undefined && (
        <a
          class="button is-quiet"
          href={paths.service(serviceName)}
          title={`Requests and latency of all routes of ${serviceName}`}
        >
          Graphs
        </a>
      )}
    </>
  )),
];

const withDns = columns.toSpliced(3, 0, {
  title: 'DNS',
  isWideOnly: true,
  sort: ({ dns }) => dns?.state ?? -1,
  cell: ({ dns }) => <DnsStatus entry={dns} />,
});

function Ingress({ nodes }: { readonly nodes: readonly IngressNode[] }): JSX.Element | null {
  const ingress = nodes.filter(({ isIngress }) => isIngress);
  const troubles = ingress.flatMap((node) =>
    (isInService(node) ? node.problems.map(({ what }) => what) : ['it is not ready']).map(
      (what) => `${node.hostname}: ${what}`,
    ),
  );
  if (ingress.length === 0)
    return (
      <Notice tone="bad" title="No node serves routes">
        <Message text="See 'tsctl doctor routes'." />
      </Notice>
    );
  if (troubles.length === 0) return null;
  return (
    <Notice tone="warn" title="Some ingress nodes do not serve routes">
      {troubles.slice(0, 5).map((text) => (
        <Message text={text} />
      ))}
      <Message text="For all problems and their remedies, run 'tsctl doctor routes'." />
    </Notice>
  );
}

/** What the cluster says about valid certificates, which is usually the same for all. */
function Remarks({ routes }: { readonly routes: readonly RouteStatus[] }): JSX.Element {
  const remarked = routes.flatMap(({ certificate: one }) =>
    one?.message && certificateState(one).tone === 'ok' ? one : [],
  );
  const groups = [...Map.groupBy(remarked, ({ message }) => message)].slice(0, 3);
  return (
    <>
      {groups.map(([message, own]) => {
        const hosts = [...new Set(own.map(({ host }) => host))];
        const title = hosts.length > 3 ? counted(hosts.length, 'certificate') : hosts.join(', ');
        return (
          <Notice tone="idle" title={title}>
            <Message text={sentence(message)} />
          </Notice>
        );
      })}
    </>
  );
}

export function View(): JSX.Element {
  const refreshOn = [live.services.value];
  const found = useQuery(() => listRoutes(connection), [], { everyMs: periodMs, refreshOn });
  const empty = (
    <Empty
      icon="route"
      title="No routes yet"
      text="A route gives a service a host name. The cluster gets and renews its certificate."
      command="tsctl service update --route-add app.example.com=8080 web"
    />
  );
  return (
    <Page title="Routes">
      <Loaded query={found}>
        {({ routes, nodes }) => (
          <div class="column">
            {routes.length > 0 && <Ingress nodes={nodes} />}
            {routes.length > 0 && (
              <div class="row">
                <Filter label="Filter by name or service" />
              </div>
            )}
            <Table
              label="Routes"
              columns={routes.some(({ dns }) => dns) ? withDns : columns}
              rows={routes}
              keyOf={urlOf}
              textOf={(one) =>
                `${urlOf(one)} ${one.serviceName} ${routeState(one).text} ${certificateState(one.certificate).text}`
              }
              empty={empty}
            />
            <Remarks routes={routes} />
            {can('dns-zone', 'list', '').isAllowed && <DnsZones />}
          </div>
        )}
      </Loaded>
      <Addresses />
    </Page>
  );
}
