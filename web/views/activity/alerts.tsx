/** Alerts that hold and that were resolved, and the silences that keep them from being sent. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { shortId } from '#lib';
import { AlertState, ControlService } from '#proto';
import type { Alert, AlertSilence, ListAlertsResponse } from '#proto';
import { parseDuration } from '#spec/scalars/duration';
import { call, can, useQuery } from '../../api/index.ts';
import { alertState, silenceText } from '../../model/activity.ts';
import { counted, sentence, tsctl } from '../../model/format.ts';
import { pathOfObject } from '../../model/problems.ts';
import { Action, ActionDialog } from '../../ui/action.tsx';
import { Filter } from '../../ui/controls.tsx';
import { Lines, actionColumn } from '../../ui/list.tsx';
import { Facts, Page, Section } from '../../ui/page.tsx';
import { Empty, Loaded } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Message, Time } from '../../ui/text.tsx';

const periodMs = 2_000;
const durations = { '1h': '1 hour', '4h': '4 hours', '24h': '1 day', '168h': '1 week' };

function SilenceDialog({ alert }: { readonly alert: Alert }): JSX.Element {
  const [duration, setDuration] = useState('4h');
  const [comment, setComment] = useState('');
  const run = async (): Promise<string> => {
    const durationMs = parseDuration('duration', duration);
    await call(ControlService.createAlertSilence, { ref: alert.id, durationMs, comment });
    return 'The alert is silenced.';
  };
  const why = comment === '' ? [] : ['--comment', comment];
  return (
    <ActionDialog
      title="Silence this alert"
      command={tsctl('alert', 'silence', '--for', duration, ...why, shortId(alert.id))}
      confirm="Silence"
      run={run}
    >
      <p>
        <strong>{sentence(alert.summary)}</strong> It stays in the lists, but is sent to no channel
        until the silence ends.
      </p>
      <label class="field">
        <span>For</span>
        <select value={duration} onChange={(event) => setDuration(event.currentTarget.value)}>
          {Object.entries(durations).map(([value, label]) => (
            <option value={value}>{label}</option>
          ))}
        </select>
      </label>
      <label class="field">
        <span>Comment</span>
        <input value={comment} onInput={(event) => setComment(event.currentTarget.value)} />
      </label>
    </ActionDialog>
  );
}

function EndSilence({ silence }: { readonly silence: AlertSilence }): JSX.Element {
  const run = async (): Promise<string> => {
    await call(ControlService.removeAlertSilence, { ref: silence.id });
    return 'The silence has ended.';
  };
  const dialog = (
    <ActionDialog
      title="End this silence"
      command={tsctl('alert', 'unsilence', shortId(silence.id))}
      confirm="End the silence"
      run={run}
    >
      <p>{silenceText(silence)} are sent again, including those that are firing now.</p>
    </ActionDialog>
  );
  const verdict = can('alert', 'unsilence', silence.stack);
  return <Action label="End" look="quiet" verdict={verdict} dialog={dialog} />;
}

function Summary({ alert }: { readonly alert: Alert }): JSX.Element {
  const { summary, object, cause, remedy, resolution, state } = alert;
  const isResolved = state === AlertState.RESOLVED;
  const title = sentence(summary).replace(/\.$/, '');
  return (
    <div class="alert-text">
      {object === undefined ? (
        title
      ) : (
        <a class="name prose" href={pathOfObject(object)}>
          {title}
        </a>
      )}
      <Facts
        facts={{
          Cause: cause && <Message text={cause} />,
          Remedy: !isResolved && remedy && <Message text={remedy} />,
          Ended: resolution,
        }}
      />
    </div>
  );
}

const common: readonly Column<Alert>[] = [
  { title: 'State', cell: (alert) => <Status {...alertState(alert)} /> },
  { title: 'Alert', cell: (alert) => <Summary alert={alert} /> },
  {
    title: 'Kind',
    isWideOnly: true,
    sort: ({ kind }) => kind,
    cell: ({ kind }) => <code class="tag nowrap">{kind}</code>,
  },
  {
    title: 'Began',
    isWideOnly: true,
    sort: ({ sinceMs }) => -sinceMs,
    cell: ({ sinceMs, state, firedAtMs }) => (
      <Lines
        note={
          state === AlertState.PENDING && (
            <span class="nowrap">
              fires <Time atMs={firedAtMs} />
            </span>
          )
        }
      >
        <Time atMs={sinceMs} />
      </Lines>
    ),
  },
];

const activeColumns: readonly Column<Alert>[] = [
  ...common,
  actionColumn((alert: Alert) => (
    <Action
      label="Silence"
      icon="alert"
      look="quiet"
      verdict={can('alert', 'silence', alert.stack)}
      obstacle={alert.silencedUntilMs > 0 ? 'It is silenced already.' : undefined}
      dialog={<SilenceDialog alert={alert} />}
    />
  )),
];

const resolvedColumns: readonly Column<Alert>[] = [
  ...common,
  { title: 'Ended', isEnd: true, cell: ({ resolvedAtMs }) => <Time atMs={resolvedAtMs} /> },
];

const silenceColumns: readonly Column<AlertSilence>[] = [
  { title: 'Silenced', cell: (one) => <span class="name prose">{silenceText(one)}</span> },
  { title: 'Comment', cell: ({ comment }) => <span class="muted prose">{comment || '–'}</span> },
  { title: 'Ends', cell: ({ untilMs }) => <Time atMs={untilMs} /> },
  actionColumn((silence: AlertSilence) => <EndSilence silence={silence} />),
];

const keyOf = ({ id }: { readonly id: string }): string => id;
const textOf = (alert: Alert): string =>
  [alertState(alert).text, alert.kind, alert.stack, alert.summary, alert.cause].join(' ');

function Lists({ alerts, silences, hasChannels, omittedCount }: ListAlertsResponse): JSX.Element {
  const active = alerts.filter(({ state }) => state !== AlertState.RESOLVED);
  const resolved = alerts.filter(({ state }) => state === AlertState.RESOLVED);
  const calm = (
    <Empty
      icon="ok"
      tone="ok"
      title="No alert is firing"
      text="Nodes that are down, failing services and deployments, and expiring certificates would be listed here."
    />
  );
  return (
    <>
      <div class="column">
        {!hasChannels && (
          <Notice tone="idle">
            <Message text="Nobody is notified, because there is no channel. An admin can add a webhook, chat or mail address: see 'tsctl alert channel --help'." />
          </Notice>
        )}
        {alerts.length > 0 && (
          <div class="row">
            <Filter label="Filter by state, kind or text" />
            {omittedCount > 0 && (
              <span class="muted">{counted(omittedCount, 'more alert')} not shown</span>
            )}
          </div>
        )}
        <Table
          label="Alerts"
          columns={activeColumns}
          rows={active}
          keyOf={keyOf}
          textOf={textOf}
          empty={calm}
        />
      </div>
      {silences.length > 0 && (
        <Section title="Silences">
          <Table label="Silences" columns={silenceColumns} rows={silences} keyOf={keyOf} />
        </Section>
      )}
      {resolved.length > 0 && (
        <Section title="Resolved">
          <Table
            label="Resolved alerts"
            columns={resolvedColumns}
            rows={resolved}
            keyOf={keyOf}
            textOf={textOf}
            pageSize={20}
          />
        </Section>
      )}
    </>
  );
}

export function View(): JSX.Element {
  const read = () => call(ControlService.listAlerts, { includesResolved: true });
  const found = useQuery(read, [], { everyMs: periodMs });
  return (
    <Page title="Alerts">
      <Loaded query={found}>{(data) => <Lists {...data} />}</Loaded>
    </Page>
  );
}
