import type { CommandModule } from '../command.ts';
import { listNodes } from '#client/lists';
import { eventActions, eventTypes } from '#spec/events/describe';
import type { ClusterEvent } from '#spec/events/describe';
import { readEvents } from '#client/events/event-stream';
import { filtered } from '../flags/filters.ts';
import type { Matcher } from '../flags/filters.ts';
import { parseSince } from '../flags/since.ts';
import { addExamples, collect } from '../flags/shared-flags.ts';
import { addFormatFlag, formatOf } from '../output/format.ts';
import { UsageError } from '#lib';
import { printData } from '../output/safe-terminal.ts';

interface Options {
  readonly since?: string;
  readonly until?: string;
  readonly filter?: readonly string[];
  readonly format?: string;
}

/** `nodeIds`: by host name. */
function matchers(
  nodeIds: ReadonlyMap<string, string>,
): Readonly<Record<string, Matcher<ClusterEvent>>> {
  return {
    type: ({ type }, value) => type === value,
    // As in docker, health_status matches 'health_status: unhealthy'.
    event: ({ action }, value) => action === value || action.startsWith(`${value}:`),
    service: ({ serviceId, serviceName }, value) => serviceId === value || serviceName === value,
    node: ({ nodeId }, value) =>
      nodeId !== '' && (nodeId === value || nodeId === nodeIds.get(value.toLowerCase())),
  };
}

function requireTypes(filters: readonly string[] = []): void {
  for (const filter of filters) {
    const [, type] = /^type=(.*)$/.exec(filter) ?? [];
    if (type !== undefined && !eventTypes.some((one) => one === type))
      throw new UsageError(`--filter '${filter}': use one of ${eventTypes.join(', ')}`);
  }
}

function unknownActions(filters: readonly string[] = []): readonly string[] {
  return filters.flatMap((filter) => {
    const [, action] = /^event=(.*)$/.exec(filter) ?? [];
    if (action === undefined || eventActions.includes(action)) return [];
    const choices = eventActions.filter((one) => !one.includes(':')).join(', ');
    return `--filter '${filter}' matches no event: use one of ${choices}`;
  });
}

const sorted = (attributes: ClusterEvent['attributes']): [string, string][] =>
  Object.entries(attributes).toSorted(([a], [b]) => (a < b ? -1 : 1));

function eventLine({ type, action, id, attributes, atMs }: ClusterEvent): string {
  const list = sorted(attributes).map(([name, value]) => `${name}=${value}`);
  // Health check output may span several lines.
  const text = `${type} ${action} ${id} (${list.join(', ')})`.replace(/\p{Cc}+/gu, ' ');
  return `${new Date(atMs).toISOString()} ${text}\n`;
}

function eventJson({ type, action, id, attributes, atMs }: ClusterEvent): object {
  return {
    Type: type,
    Action: action,
    Actor: { ID: id, Attributes: Object.fromEntries(sorted(attributes)) },
    scope: 'swarm',
    time: Math.floor(atMs / 1000),
    timeNano: atMs * 1e6,
  };
}

function eventFields(event: ClusterEvent): object {
  const { Type, Action, Actor, scope, time, timeNano } = eventJson(event) as Record<
    string,
    unknown
  >;
  return { Type, Action, Actor, Scope: scope, Time: time, TimeNano: timeNano };
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .option(
        '-f, --filter <key=value>',
        'filter by type=, event=, service= or node= (repeatable)',
        collect,
      )
      .option(
        '--since <time>',
        'show events since a timestamp (e.g. 2026-01-31T10:00:00) or relative time (e.g. 10m); they are kept for 7 days',
      )
      .option('--until <time>', 'show events until a timestamp or relative time, like --since');
    addFormatFlag(command, 'text, json');
    addExamples(command, [
      'tsctl events',
      'tsctl events --since 12h --until 0s',
      'tsctl events --since 10m --filter type=task --filter event=failed',
      "tsctl events --filter service=web --format '{{.Action}} {{.Actor.ID}}'",
    ]);
    command.action(async (options: Options) => {
      const format = formatOf(options.format, ['text', 'json']);
      const warn = (text: string): void => cli.terminal.err(`warning: ${text}\n`);
      const timeOf = (flag: string, text: string | undefined): number | undefined =>
        text === undefined ? undefined : parseSince(flag, text, cli.clock, warn);
      const range = {
        sinceMs: timeOf('--since', options.since),
        untilMs: timeOf('--until', options.until),
      };
      filtered([], options.filter, matchers(new Map()));
      requireTypes(options.filter);
      for (const text of unknownActions(options.filter)) warn(text);
      if ((range.sinceMs ?? 0) > (range.untilMs ?? Infinity))
        warn('--until is earlier than --since, so no event can match: swap them');
      const connection = await cli.connect();
      const nodes = new Map<string, string>();
      if (options.filter?.some((one) => one.startsWith('node=')) === true)
        for (const { id, description } of await listNodes(connection))
          nodes.set(description?.hostname.toLowerCase() ?? id, id);
      for await (const event of readEvents(cli, connection, range, warn)) {
        if (event.type === 'node')
          nodes.set((event.attributes['name'] ?? '').toLowerCase(), event.id);
        if (filtered([event], options.filter, matchers(nodes)).length === 0) continue;
        if (format === 'text') cli.terminal.out(eventLine(event));
        else if (format === 'json') cli.terminal.out(`${JSON.stringify(eventJson(event))}\n`);
        else printData(cli.terminal, format.render([eventFields(event)]));
      }
    });
  },
};
