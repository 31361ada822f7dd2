import { UsageError, shortId } from '#lib';
import {
  Alert,
  AlertSeverityNames,
  AlertSilence,
  AlertState,
  AlertStateNames,
  ControlService,
  toJson,
} from '#proto';
import { ago } from '#spec/units';
import { expiryText } from '../../access/expiry.ts';
import { warner } from '../../cli.ts';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { truncated } from '../../output/table.ts';

interface Options extends ListOptions {
  readonly all?: boolean;
  readonly verbose?: boolean;
  readonly silences?: boolean;
}

const stateText = ({ state, silencedUntilMs }: Alert): string =>
  `${AlertStateNames[state]?.toLowerCase()}${silencedUntilMs > 0 ? ' (silenced)' : ''}`;

const severityText = ({ severity }: Alert): string =>
  AlertSeverityNames[severity]?.toLowerCase() ?? '';

function detailsText(alert: Alert, nowMs: number): string {
  const { state, firedAtMs, resolvedAtMs, resolution, silencedUntilMs } = alert;
  const past = (atMs: number): string => ago(nowMs, atMs).toLowerCase();
  const isDue = state === AlertState.PENDING && firedAtMs > nowMs;
  const lines = {
    Alert: `${shortId(alert.id)}, ${alert.kind}, ${severityText(alert)}`,
    State: `${stateText(alert)}${isDue ? `, fires ${expiryText(nowMs, firedAtMs)}` : ''}`,
    Since: past(alert.sinceMs),
    Resolved: resolvedAtMs > 0 && `${past(resolvedAtMs)}${resolution && `: ${resolution}`}`,
    Silence: silencedUntilMs > 0 && `ends ${expiryText(nowMs, silencedUntilMs)}`,
    Cause: alert.cause,
    Remedy: alert.remedy,
  };
  const shown = Object.entries(lines).filter(([, text]) => text);
  const rest = shown.map(([name, text]) => `  ${`${name}:`.padEnd(10)}${text}\n`);
  return `${alert.summary}\n${rest.join('')}`;
}

function printAlerts(cli: Cli, options: Options, items: readonly Alert[]): void {
  const nowMs = cli.clock.now();
  if (options.verbose === true && options.format === undefined && options.quiet !== true) {
    cli.terminal.out(items.map((alert) => detailsText(alert, nowMs)).join('\n'));
    return;
  }
  printList(cli, options, {
    headers: ['ID', 'STATE', 'SEVERITY', 'KIND', 'SINCE', 'SUMMARY'],
    items,
    row: (alert) => [
      shortId(alert.id),
      stateText(alert),
      severityText(alert),
      alert.kind,
      ago(nowMs, alert.sinceMs),
      alert.summary,
    ],
    flexible: { SUMMARY: truncated },
    omissible: ['KIND', 'SINCE'],
    id: ({ id }) => shortId(id),
    name: ({ object }) => object?.name ?? '',
    json: (alert) => toJson(Alert, alert),
    fields: { Cause: ({ cause }) => cause, Remedy: ({ remedy }) => remedy },
  });
}

function objectText({ object, stack }: AlertSilence): string {
  if (object !== undefined) return `${object.type} ${object.name}`;
  return stack === '' ? 'any' : `stack ${stack}`;
}

function printSilences(cli: Cli, options: Options, items: readonly AlertSilence[]): void {
  printList(cli, options, {
    headers: ['ID', 'KIND', 'OBJECT', 'ENDS', 'COMMENT'],
    items: items.toSorted((a, b) => a.untilMs - b.untilMs),
    row: (silence) => [
      shortId(silence.id),
      silence.kind || 'any',
      objectText(silence),
      expiryText(cli.clock.now(), silence.untilMs),
      silence.comment,
    ],
    flexible: { COMMENT: truncated },
    id: ({ id }) => shortId(id),
    name: objectText,
    json: (silence) => toJson(AlertSilence, silence),
  });
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'A pending alert has not lasted long enough to fire. An inhibited one follows from another alert or from ' +
          'an update, and is not sent.',
      )
      .option('-a, --all', 'also show resolved alerts')
      .option('-v, --verbose', 'show the cause and remedy of each alert')
      .option('--silences', 'show the silences instead')
      .option('--no-trunc', 'do not truncate the output');
    addListFlags(command, [
      'tsctl alert ls',
      'tsctl alert ls --all --verbose',
      'tsctl alert ls --silences',
    ]);
    command.action(async (options: Options) => {
      if (options.silences === true && (options.all === true || options.verbose === true))
        throw new UsageError('--all and --verbose are for alerts: leave them out with --silences');
      const { alerts, silences, omittedCount, hasChannels } = await (await cli.connect()).call(
        ControlService.listAlerts,
        { includesResolved: options.all === true },
      );
      if (options.silences === true) {
        printSilences(cli, options, silences);
        return;
      }
      printAlerts(cli, options, alerts);
      if (omittedCount > 0) warner(cli)(`${omittedCount} more alerts are not shown`);
      if (!hasChannels && options.format === undefined && options.quiet !== true)
        warner(cli)("alerts are sent nowhere: see 'tsctl alert channel create --help'");
    });
  },
};
