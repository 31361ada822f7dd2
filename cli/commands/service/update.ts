import { ControlService, Service, ServiceSpec } from '#proto';
import { ClusterError, UsageError } from '#lib';
import type { Connection } from '#client/connection';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { printSpec } from '../../service/print-spec.ts';
import { changeService, untilFresh, updateRequest, withoutAutoscale } from '#client/updates';
import { addPlanOutFlag, isPlanWanted, planChange } from '../../plan/plan-change.ts';
import type { PlanFlags } from '../../plan/plan-change.ts';
import { addServiceFlags } from '../../service/service-flags.ts';
import { followService } from '../../service/progress/follow.ts';
import { withOwnLogin } from '../../image/registry-auth.ts';
import { findClosedRoute } from '#client/stack/closed-routes';
import { namesById } from '#client/lists';
import { namesOthers, withNames } from '#spec/service/settings/network-lists';
import { scheduleKey } from '#spec/service/settings/autoscale-settings';
import { autoscaleScheduleText } from '#spec/service/syntax/autoscale';
import { changedSpec } from '../../service/flag-spec.ts';
import { addWaitFlags, timeoutOf } from '../../service/progress/wait-flags.ts';
import type { WaitFlags } from '../../service/progress/wait-flags.ts';
import { warner } from '../../cli.ts';
import type { Cli } from '../../cli.ts';

interface Options extends WaitFlags, PlanFlags {
  readonly quiet?: boolean;
  readonly rollback?: boolean;
  readonly withRegistryAuth?: boolean;
  readonly resolveImage: boolean;
  readonly image?: string;
  readonly noAutoscale?: boolean;
  readonly pause?: boolean;
  readonly resume?: boolean;
}

/** Flags that do not change the spec, so that they can be combined with --pause and --resume. */
const waitFlags: ReadonlySet<string> = new Set(['detach', 'timeout', 'quiet', 'resolveImage']);

/** Pauses or resumes the update. */
async function pauseOrResume(
  connection: Connection,
  ref: string,
  options: Options,
): Promise<Service> {
  const other = Object.keys(options).find(
    (key) => !waitFlags.has(key) && key !== 'pause' && key !== 'resume',
  );
  if (other !== undefined || (options.pause === true && options.resume === true))
    throw new UsageError('--pause and --resume cannot be combined with other changes');
  const { service = Service.create() } =
    options.pause === true
      ? await connection.call(ControlService.pauseUpdate, { ref })
      : await connection.call(ControlService.resumeUpdate, { ref });
  return service;
}

function replacedSchedules(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const next = new Map(after.autoscale?.schedules.map((one) => [scheduleKey(one), one]));
  return (before.autoscale?.schedules ?? []).flatMap((old) => {
    const { end, min } = next.get(scheduleKey(old)) ?? old;
    return end === old.end && min === old.min ? [] : autoscaleScheduleText(old);
  });
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<SERVICE>', 'name or ID of the service')
      .option('--image <image>', 'service image; the tag is resolved again even if it is unchanged')
      .option('--args <command>', "command to run instead of the image's default")
      .option('--force', 'replace all tasks even if the spec is unchanged')
      .option('--rollback', 'revert the service to its previous spec')
      .option('--pause', 'pause the update in progress')
      .option('--resume', 'resume a paused update, or retry a failed one')
      .option(
        '--dry-run',
        'only print what would change, and exit with 2 if there are changes; without a terminal or --format, print the resulting spec as JSON instead',
      )
      .option('-q, --quiet', 'suppress progress output')
      .option('--no-resolve-image', 'do not resolve the image to a digest')
      .option('--with-registry-auth', 'send local registry credentials to the nodes');
    addPlanOutFlag(command);
    addWaitFlags(command, 'exit immediately instead of waiting for the service to converge');
    addServiceFlags(command, 'update');
    addExamples(command, [
      'tsctl service update --image app:2 web',
      'tsctl service update --env-add LEVEL=debug --env-rm OLD web',
      'tsctl service update --network-add backend --network-rm old web',
      '# Replace two tasks at a time',
      'tsctl service update --limit-memory 128m --update-parallelism 2 web',
      '# Replace one task now, and the rest after `tsctl service promote web`',
      'tsctl service update --image app:3 --update-canary 1 web',
      '# Show what would change, and on which nodes the new tasks would run',
      'tsctl service update --image app:3 --dry-run web',
      '# Change one field of autoscaling, and keep the others',
      'tsctl service update --autoscale max=20 web',
      '# Restart all tasks',
      'tsctl service update --force web',
    ]);
    command.action(async (ref: string, options: Options) => {
      const connection = await cli.connect();
      const isPauseOrResume = options.pause === true || options.resume === true;
      const follow = async (service: Service): Promise<void> => {
        cli.terminal.out(`${service.id}\n`);
        if (options.detach === true || options.pause === true) return;
        await followService(cli, connection, service.id, {
          isQuiet: options.quiet === true,
          isRollback: options.rollback === true,
          changed: service,
          timeoutMs: timeoutOf(options),
        });
      };
      if (isPauseOrResume) {
        await follow(await pauseOrResume(connection, ref, options));
        return;
      }
      // Scripts expect the spec, so without a terminal a plan must be requested explicitly.
      const isAsked = (options.planOut ?? options.format) !== undefined;
      const isPlan = isPlanWanted(options) && (isAsked || cli.terminal.isTty);
      const isSpecPrinted = options.dryRun === true && !isPlan;
      // Flags refer to networks and services by name, a stored spec by ID.
      const names = namesOthers({ ...options }) ? await namesById(connection) : new Map();
      const images = {
        isImageUpdated: options.image !== undefined,
        isImageUnresolved: !options.resolveImage,
      };
      const change = (present: ServiceSpec, service: Service): ServiceSpec | 'rollback' => {
        if (options.rollback === true) return 'rollback';
        const spec = options.noAutoscale === true ? withoutAutoscale(service) : present;
        const changed = changedSpec(withNames(spec, names), { ...options }, cli.env);
        for (const text of replacedSchedules(spec, changed))
          warner(cli)(
            `this replaces the schedule '${text}', which has the same start and time zone`,
          );
        const needsAuth = options.withRegistryAuth === true && !isSpecPrinted;
        return needsAuth ? withOwnLogin(cli, changed) : changed;
      };
      if (isPlan) {
        await untilFresh(async () => {
          const updateService = await updateRequest(connection, ref, change, images);
          const request = { kind: 'updateService', updateService } as const;
          await planChange(cli, connection, { request }, options);
        });
        return;
      }
      if (isSpecPrinted) {
        const { service: present } = await connection.call(ControlService.getService, { ref });
        const changed = change(present?.spec ?? ServiceSpec.create(), present ?? Service.create());
        const spec = changed === 'rollback' ? present?.previousSpec : changed;
        printSpec(cli, spec ?? ServiceSpec.create());
        return;
      }
      let earlier: ServiceSpec['routes'] = [];
      const noting: typeof change = (present, service) => {
        earlier = present.routes;
        return change(present, service);
      };
      const changed = await changeService(warner(cli), connection, ref, noting, images);
      await follow(changed);
      if (options.detach !== true && !cli.signal.aborted)
        await requireOpenRoutes(cli, connection, changed, earlier);
    });
  },
};

/** FAILED_PRECONDITION if the tasks refuse a port that the routes did not have before. The earlier routes are restored. */
async function requireOpenRoutes(
  cli: Cli,
  connection: Connection,
  { id, spec }: Service,
  earlier: ServiceSpec['routes'],
): Promise<void> {
  const { name = '', routes: all = [] } = spec ?? {};
  const routes = all.filter(
    (one) => !earlier.some(({ targetPort }) => targetPort === one.targetPort),
  );
  const closed = await findClosedRoute(cli, connection, [{ name, routes }]);
  if (closed === undefined) return;
  await changeService(
    () => undefined,
    connection,
    id,
    (present) => ({ ...present, routes: earlier }),
  );
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `${closed.text}; the previous routes were restored`,
  );
}
