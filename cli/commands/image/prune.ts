import { ClusterError, UsageError, humanBytes, shortId } from '#lib';
import { ControlService, PruneImagesResponse } from '#proto';
import type { PrunedImages } from '#proto';
import { warner } from '../../cli.ts';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { addFormatFlag, formatOf, printValue } from '../../output/format.ts';
import { printableMessage } from '../../output/inspect.ts';
import { parseSince } from '../../flags/since.ts';

interface Options {
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly filter?: readonly string[];
  readonly format?: string;
  readonly node?: readonly string[];
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "An image is unused if it is not referenced by any container, or by any service's current or " +
          'previous spec. Tagged images are kept unless --all is given.',
      )
      .option('-a, --all', 'remove all unused images, not just untagged ones')
      .option('--dry-run', 'only print which images would be removed')
      .option(
        '--filter <until=time>',
        'only remove images created and last used before a timestamp (e.g. 2026-01-31T12:00:00Z) or relative time (e.g. 24h)',
        collect,
      )
      .option('-f, --force', 'accepted for compatibility: there is no confirmation prompt')
      .option(
        '--node <node>',
        'remove from this node (repeatable; default: all ready nodes)',
        collect,
      );
    addFormatFlag(command, 'table, json');
    addExamples(command, [
      'tsctl image prune',
      'tsctl image prune --all --dry-run',
      'tsctl image prune --all --filter until=72h --node host2',
    ]);
    command.action(async (options: Options) => {
      const format = formatOf(options.format, ['table', 'json']);
      const untilMs = readUntil(options.filter ?? [], cli);
      const isDryRun = options.dryRun === true;
      const connection = await cli.connect();
      const answer = await connection.call(ControlService.pruneImages, {
        nodeRefs: options.node ?? [],
        isAll: options.all === true,
        untilMs,
        isDryRun,
      });
      const nodes = answer.nodes.toSorted((a, b) =>
        a.nodeHostname.localeCompare(b.nodeHostname, 'en', { numeric: true }),
      );
      if (format === 'table')
        cli.terminal.out(nodes.map((node) => linesOf(node, isDryRun)).join(''));
      else printValue(cli, format, printableMessage(PruneImagesResponse, { nodes }));
      const failed = nodes.filter(({ error }) => error !== '');
      if (failed.length > 0)
        throw new ClusterError(
          'UNAVAILABLE',
          failed.map(({ nodeHostname, error }) => `${nodeHostname}: ${error}`).join('; '),
        );
    });
  },
};

/** Milliseconds since the epoch; 0 without a filter. */
function readUntil(filters: readonly string[], cli: Cli): number {
  let untilMs = 0;
  for (const filter of filters) {
    const [, value] = /^until=(.+)$/.exec(filter) ?? [];
    if (value === undefined)
      throw new UsageError(`--filter '${filter}': use until=TIME, e.g. until=24h`);
    untilMs = Math.max(1, parseSince('--filter until', value, cli.clock, warner(cli)));
  }
  return untilMs;
}

function linesOf(node: PrunedImages, isDryRun: boolean): string {
  if (node.error !== '') return '';
  const { nodeHostname: host, images, freedBytes } = node;
  if (images.length === 0) return `${host}: nothing to remove\n`;
  const done = isDryRun ? 'would be removed' : 'removed';
  const lines = images.map(({ names, digest }) => {
    const tags = names.filter((name) => !name.includes('@'));
    const shown = tags.length > 0 ? tags : names.map((name) => name.replace(/@.*/, ''));
    return `${host}: ${[...new Set(shown)].join(', ')} (${shortId(digest.slice(7))}) ${done}\n`;
  });
  const count = images.length === 1 ? '1 image' : `${images.length} images`;
  const freed = `${humanBytes(freedBytes)} ${isDryRun ? 'would be freed' : 'freed'}`;
  return `${lines.join('')}${host}: ${count} ${done}, ${freed}\n`;
}
