import { listAuditRecords } from '#client/lists';
import { ClusterError, hasCode } from '#lib';
import { AuditRecord, toJson } from '#proto';
import { warner } from '../cli.ts';
import { parseSince } from '../flags/since.ts';
import type { CommandModule } from '../command.ts';
import { addListFlags } from '../flags/shared-flags.ts';
import { shortTexts } from '../output/fit-table.ts';
import { formatOf } from '../output/format.ts';
import { listFormats, printList } from '../output/list.ts';
import type { ListOptions } from '../output/list.ts';

interface Options extends ListOptions {
  readonly user?: string;
  readonly since?: string;
}

const timeOf = ({ atMs }: AuditRecord): string => new Date(atMs).toISOString();

function sourceOf({ address, dropped }: AuditRecord): string {
  if (dropped > 0) return '-';
  return address === '' ? 'socket' : address.replace(/:\d+$/, '');
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Lists every change, exec, login, refusal and read of a key, oldest first. Times are in UTC. Only admins may ' +
          'read the log.',
      )
      .option('-u, --user <name>', "only show a user and the user's tokens, a token, or root")
      .option(
        '--since <time>',
        'show records since a timestamp (e.g. 2026-01-31T10:00:00) or relative time (e.g. 10m)',
      )
      .option('--no-trunc', 'do not truncate output');
    addListFlags(command, [
      'tsctl audit --since 1h',
      'tsctl audit --user alice',
      'tsctl audit --since 24h --format json',
    ]);
    command.action(async (options: Options) => {
      const { user = '', since } = options;
      const sinceMs =
        since === undefined ? 0 : parseSince('--since', since, cli.clock, warner(cli));
      formatOf(options.format, listFormats);
      const request = { user, sinceMs: Math.max(0, Math.floor(sinceMs)) };
      const items = await listAuditRecords(await cli.connect(), request).catch((error: unknown) => {
        if (!hasCode(error, 'UNIMPLEMENTED')) throw error;
        throw new ClusterError(
          'FAILED_PRECONDITION',
          'this cluster has no audit log yet: update tesserad on all managers',
        );
      });
      printList(cli, options, {
        headers: ['TIME', 'USER', 'FROM', 'METHOD', 'OBJECT', 'OUTCOME', 'DETAIL'],
        items,
        row: (one) => [
          timeOf(one).replace(/\.\d+/, ''),
          one.user || '-',
          sourceOf(one),
          one.method || '-',
          one.object || '-',
          one.outcome,
          one.detail,
        ],
        flexible: shortTexts('DETAIL', 'OBJECT', 'USER'),
        id: (one) => one.id,
        name: (one) => one.object,
        json: (one) => ({ time: timeOf(one), ...(toJson(AuditRecord, one) as object) }),
      });
    });
  },
};
