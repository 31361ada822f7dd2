/** The logs of a stack, a service or a task, merged by time. */
import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { isTransient } from '#client/reconnect';
import { messageOf, shortId } from '#lib';
import type { LogOptions } from '#proto';
import { can, status } from '../../api/index.ts';
import type { ServiceRow } from '../../model/cluster.ts';
import { counted, numberText, sentence } from '../../model/format.ts';
import { logOptionsOf, logsCommand } from '../../model/log-query.ts';
import type { LogQuery } from '../../model/log-query.ts';
import { downloadText, linesMax } from '../../model/log-ring.ts';
import type { LogSource } from '../../model/log-ring.ts';
import { shortNameOf } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { hasEnded } from '../../model/states.ts';
import { Allowed } from '../../ui/allowed.tsx';
import { nodesById, services, stacks } from '../../ui/cluster.ts';
import { Filter } from '../../ui/controls.tsx';
import { Icon } from '../../ui/icon.tsx';
import { query, setQuery } from '../../ui/location.ts';
import { Page } from '../../ui/page.tsx';
import { Empty, Failure, Loading } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Command, Message } from '../../ui/text.tsx';
import { RangeChoice, timeRange } from '../../ui/time-range.tsx';
import { useSettled } from '../../ui/use-settled.ts';
import { LogPane } from './log-pane.tsx';
import type { SourceLabel } from './log-pane.tsx';
import { SourceCards, SourceChoice } from './sources.tsx';
import { useLogs } from './use-logs.ts';
import type { Logs } from './use-logs.ts';

/** Each service takes one of the streams that a session may have open. */
const servicesMax = 40;
const retryMs = 3_000;

const hostOf = (nodeId: string): string => nodesById.value.get(nodeId)?.name ?? shortId(nodeId);

/** As in `api.2 host3`. With several services each has a colour, otherwise each task. */
function labelOf(source: LogSource, { tasks }: Logs, rows: readonly ServiceRow[]): SourceLabel {
  const task = tasks.get(source.taskId);
  const { serviceName = '', slot = 0 } = task ?? source.origin ?? {};
  const at = rows.findIndex((row) => row.name === serviceName);
  const service = rows[at]?.service;
  const host = hostOf(source.nodeId);
  const isOneOfSeveral =
    source.origin?.hasSeveralContainers ?? (task?.spec?.containers.length ?? 1) > 1;
  const place = `.${slot || host}${isOneOfSeveral ? `/${source.containerName}` : ''}`;
  const id = shortId(source.taskId);
  const name = `${serviceName}${place}.${id}@${host}`;
  return {
    text: serviceName === '' ? id : (service ? shortNameOf(service) : serviceName) + place,
    name,
    title: task && !hasEnded(task) ? name : `${name} (ended)`,
    href: task ? paths.task(task.id) : paths.logs({ service: serviceName, task: source.taskId }),
    group: rows.length > 1 ? Math.max(0, at) : slot || source.number,
  };
}

function save(name: string, text: string): void {
  const href = URL.createObjectURL(new Blob([text], { type: 'text/plain' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

function Unreachable({ nodes }: { readonly nodes: Logs['unreachable'] }): JSX.Element | null {
  if (nodes.size === 0) return null;
  const names = [...nodes.keys()].map(hostOf);
  const more = names.length > 8 ? ` and ${names.length - 8} more nodes` : '';
  return (
    <Notice tone="warn" title={`Lines from ${names.slice(0, 8).join(', ')}${more} may be missing`}>
      <Message text={sentence([...new Set(nodes.values())].slice(0, 2).join('; '))} />
    </Notice>
  );
}

function NoLines(props: { readonly asked: LogQuery; readonly isLive: boolean }): JSX.Element {
  const { search, range } = props.asked;
  const within = range.since + range.until === '' ? '' : ' in this period';
  const next = props.isLive ? 'New lines appear here as they are written.' : undefined;
  if (search === '') return <Empty icon="logs" title={`No output${within}`} text={next} />;
  return (
    <Empty icon="search" title={`No line matches “${search}”${within}`} text={next}>
      <button type="button" class="button" onClick={() => setQuery({ q: '' })}>
        Clear the search
      </button>
    </Empty>
  );
}

function countText({ lines, dropped }: Logs, { tail = linesMax }: LogOptions): string {
  const count = counted(lines.length, 'line');
  if (dropped > 0) return `The newest ${count} of ${numberText(dropped + lines.length)}`;
  return tail < linesMax && lines.length >= tail
    ? `${count}; at most ${numberText(tail)} earlier ones of each task`
    : count;
}

function Reader(props: {
  readonly asked: LogQuery;
  readonly rows: readonly ServiceRow[];
}): JSX.Element {
  const { asked } = props;
  const rows = props.rows.slice(0, servicesMax);
  const name = asked.task || asked.service || asked.stack;
  const [attempt, setAttempt] = useState(0);
  const retry = (): void => setAttempt(attempt + 1);
  const options = useMemo(() => {
    const taskCount = rows.reduce((sum, { summary }) => sum + (summary?.desired ?? 0), 0);
    return logOptionsOf(asked, asked.task === '' ? taskCount : 1, Date.now());
  }, [JSON.stringify(asked), attempt]);
  const logs = useLogs(asked.task || asked.service ? [name] : rows.map((row) => row.name), options);
  const { lines, phase, error } = logs;
  const mayRecover = isTransient(error) && status.value.kind === 'live';
  useEffect(() => {
    const timer = mayRecover ? setTimeout(retry, retryMs) : undefined;
    return () => clearTimeout(timer);
  }, [mayRecover, attempt]);

  const isLive = options.follow && phase !== 'ended';
  const label = (source: LogSource): SourceLabel => labelOf(source, logs, rows);
  const longest = Math.max(8, ...rows.map(({ service }) => shortNameOf(service).length));
  const download = (): void => {
    const text = downloadText(lines, (source) => label(source).name);
    save(`${name}.log`, text);
  };
  const again = (
    <button type="button" class="button" onClick={retry}>
      Try again
    </button>
  );
  return (
    <div class="log-view">
      {props.rows.length > servicesMax && (
        <Notice tone="warn" title={`Only the first ${servicesMax} services are shown`}>
          Choose one of the others above.
        </Notice>
      )}
      <Unreachable nodes={logs.unreachable} />
      {error !== undefined && lines.length > 0 && (
        <Notice tone="warn" title="Some lines could not be read" actions={again}>
          <Message text={messageOf(error)} />
        </Notice>
      )}
      <div class="card panel">
        {lines.length > 0 ? (
          <LogPane
            logs={logs}
            labelOf={label}
            labelWidth={Math.min(28, longest + 6)}
            words={asked.isPattern ? '' : asked.search}
            isLive={isLive}
          />
        ) : error !== undefined ? (
          <Failure error={error} retry={retry} />
        ) : phase === 'loading' ? (
          <Loading lines={8} />
        ) : (
          <NoLines asked={asked} isLive={isLive} />
        )}
        <div class="panel-bar small">
          {phase === 'filling' || (phase === 'open' && !isLive) ? (
            <Status tone="busy" text="Reading" />
          ) : (
            isLive && status.value.kind === 'live' && <Status tone="ok" text="Live" />
          )}
          <span class="muted">{countText(logs, options)}</span>
          <div class="push wide-only">
            <Command text={logsCommand(asked, options)} />
          </div>
          <button
            type="button"
            class="button is-quiet"
            disabled={lines.length === 0}
            onClick={download}
          >
            <Icon name="download" />
            Download
          </button>
        </div>
      </div>
    </div>
  );
}

export function View(): JSX.Element {
  const [stack, service, task] = [query('stack'), query('service'), query('task')];
  const search = useSettled(query('q'));
  const asked = { stack, service, task, search, isPattern: query('re') !== '', range: timeRange() };
  if (stack + service + task === '')
    return (
      <Page title="Logs" summary="Choose a stack or a service. Tasks that have ended are included.">
        <SourceCards />
      </Page>
    );
  const rows =
    service + task === ''
      ? (stacks.value.find(({ name }) => name === stack)?.services ?? [])
      : services.value.filter(({ name }) => name === service);
  const verdict = can('service', 'logs', rows[0]?.stack);
  return (
    <Page title="Logs" isFull>
      <div class="row toolbar">
        <SourceChoice />
        {task !== '' && (
          <button type="button" class="button" onClick={() => setQuery({ task: '' })}>
            Only task <code>{shortId(task)}</code>
            <Icon name="close" />
          </button>
        )}
        <RangeChoice standard="Latest lines" />
        <div class="row log-search">
          <Filter label={asked.isPattern ? 'Search by regular expression' : 'Search the logs'} />
          <button
            type="button"
            class="button mono"
            aria-label="Regular expression"
            title="Regular expression (RE2)"
            aria-pressed={asked.isPattern}
            onClick={() => setQuery({ re: asked.isPattern ? '' : '1' })}
          >
            .*
          </button>
        </div>
      </div>
      {verdict.isAllowed && service + task === '' && rows.length === 0 ? (
        <Empty icon="stack" title={`Stack ${stack} has no services`} />
      ) : (
        <Allowed verdict={verdict}>
          <Reader asked={asked} rows={rows} />
        </Allowed>
      )}
    </Page>
  );
}
