import { ClusterError, hasCode } from '#lib';
import { ControlService, ExplainPlacementResponse, Volume } from '#proto';
import type { Connection } from '#client/connection';
import { listNodes } from '#client/lists';
import { diagnoseRoutes } from '#client/routes/diagnose-routes';
import { findRoutes, listRoutes } from '#client/routes/find-routes';
import type { FoundRoutes } from '#client/routes/find-routes';
import { systemProber } from '#client/routes/prober-io';
import type { Cli } from '../cli.ts';
import type { CommandModule } from '../command.ts';
import { addExamples } from '../flags/shared-flags.ts';
import { addFormatFlag, formatOf, printValue } from '../output/format.ts';
import { printableMessage } from '../output/inspect.ts';
import { addDnsFlag, diagnosisJson, diagnosisText } from '../route/route-text.ts';
import { explanationText } from '../service/placement-explanation.ts';
import { explainVolume, volumeExplanationText } from '../volume/explain-volume.ts';
import type { VolumeExplanation } from '../volume/explain-volume.ts';

interface Options {
  readonly volume?: boolean;
  readonly format?: string;
  readonly all?: boolean;
  readonly dns?: string;
}

interface Subject {
  readonly answer?: ExplainPlacementResponse;
  readonly found?: FoundRoutes | undefined;
  readonly volume?: VolumeExplanation;
}

/** Older managers know no routes. */
function unlessOlder(error: unknown): undefined {
  if (hasCode(error, 'UNIMPLEMENTED')) return undefined;
  throw error;
}

async function volumeOf(cli: Cli, connection: Connection, ref: string): Promise<Subject> {
  const { volume, services } = await connection.call(ControlService.getVolume, { ref });
  const nodes = await listNodes(connection);
  return { volume: explainVolume(volume ?? Volume.create(), services, nodes, cli.clock.now()) };
}

/** The names of tasks have dots too, and come first. Volumes come last. */
async function subjectOf(cli: Cli, connection: Connection, ref: string): Promise<Subject> {
  if (ref.includes('/')) return { found: await findRoutes(connection, ref) };
  let answer: ExplainPlacementResponse;
  try {
    answer = await connection.call(ControlService.explainPlacement, { ref });
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    const isLikeDomain = /\.[a-z-]{2,24}\.?$/i.test(ref);
    try {
      return { found: await findRoutes(connection, ref) };
    } catch (other) {
      const isAboutRoute =
        isLikeDomain && other instanceof ClusterError && !hasCode(other, 'UNIMPLEMENTED');
      return volumeOf(cli, connection, ref).catch(() => {
        throw isAboutRoute ? other : error;
      });
    }
  }
  if (!answer.isService) return { answer };
  const { serviceId } = answer;
  return { answer, found: await listRoutes(connection, { serviceId }).catch(unlessOlder) };
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'For a pending task, show why each node was rejected and which changes would let it run. For ' +
          'a running task, show how the nodes were scored. For an autoscaled service, show how its number ' +
          'of tasks was calculated. For a route, and for the routes of a service, ' +
          'show what keeps requests from being answered. For a volume, show what is wrong with it and the remedy.',
      )
      .argument(
        '<TASK|SERVICE|ROUTE>',
        'name or ID of a task, service or volume, or name or URL of a route',
      )
      .option('--volume', 'explain the volume, even if a service has the same name')
      .option('--all', 'show all nodes instead of the first 20');
    addDnsFlag(command);
    addFormatFlag(command, 'table, json');
    addExamples(command, [
      'tsctl why web',
      'tsctl why web.3 --format json',
      'tsctl why --volume db',
      'tsctl why https://app.example.com/api',
    ]);
    command.action(async (ref: string, options: Options) => {
      const format = formatOf(options.format, ['table', 'json']);
      const prober = systemProber(cli.clock, options.dns);
      const connection = await cli.connect();
      const find = options.volume === true ? volumeOf : subjectOf;
      const { answer, found, volume } = await find(cli, connection, ref);
      if (volume !== undefined) {
        if (format === 'table') cli.terminal.out(volumeExplanationText(volume));
        else printValue(cli, format, { json: volume, fields: volume });
        return;
      }
      const diagnoses = found ? await diagnoseRoutes(connection, found, prober) : [];
      if (format !== 'table') {
        const { json = {}, fields = {} } = answer
          ? printableMessage(ExplainPlacementResponse, answer)
          : {};
        const more = diagnoses.length === 0 ? {} : { routes: diagnoses.map(diagnosisJson) };
        printValue(cli, format, {
          json: { ...(json as object), ...more },
          fields: Object.assign(fields as object, more),
        });
        return;
      }
      const rowsMax = options.all === true ? Infinity : undefined;
      const placement = answer ? [explanationText(answer, cli.clock.now(), rowsMax)] : [];
      cli.terminal.out([...placement, ...diagnoses.map(diagnosisText)].join('\n'));
    });
  },
};
