import { ClusterError, UsageError, hasCode, messageOf } from '#lib';
import type { Ms } from '#lib';
import { ControlService, ExecStart, JobConfig, Service, terminalLabel } from '#proto';
import type { ServiceSpec, TerminalSize } from '#proto';
import type { Cli, StandardStreams } from '../cli.ts';
import type { Connection } from '#client/connection';
import { listTasks } from '#client/lists';
import type { CommandModule } from '../command.ts';
import { attach } from '../exec/attach.ts';
import { awaitTask } from '#client/exec/await-task';
import { readInputs } from '../files/input-file-io.ts';
import { addExamples, collect } from '../flags/shared-flags.ts';
import { withOwnLogin } from '../image/registry-auth.ts';
import { addServiceFlags } from '../service/service-flags.ts';
import { awaitRemoval } from '#client/progress/removal';
import { withTimeout } from '#client/timeout';
import { createOneOffJob, followOneOffJob } from '#client/one-off-job';
import { stackLabel, stackOf } from '#spec/stack-label';
import { specFromFlags } from '../service/flag-spec.ts';
import { containerOf, editContainer } from '#spec/service/edit';
import { modelTask, oneOffSpec } from '#spec/service/one-off-spec';

interface Options {
  readonly interactive?: boolean;
  readonly tty?: boolean;
  readonly detach?: boolean;
  readonly rm?: boolean;
  readonly like?: string;
  readonly envFile?: readonly string[];
  readonly withRegistryAuth?: boolean;
}

/** The job's TTL with --rm, in case tsctl exits before it can remove the job. */
const removedAfterMs = 60_000;

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description("The task runs as a job. Exits with the command's exit code.")
      .argument('<IMAGE>', 'image to run; omitted with --like')
      .argument('[CMD...]', "command to run instead of the image's default")
      .passThroughOptions()
      .option('-i, --interactive', 'attach standard input')
      .option('-d, --detach', 'run the job in the background and print its ID')
      .option('--rm', 'automatically remove the job when it exits')
      .option(
        '--like <service>',
        'use the image, environment, secrets, configs, networks and volumes of a service, or of its replica SERVICE.N; implies --rm',
      )
      .option('--name <name>', 'name of the job (default: generated)')
      .option('--env-file <file>', 'read environment variables from a file (repeatable)', collect)
      .option('--with-registry-auth', 'send local registry credentials to the nodes');
    addServiceFlags(command, 'create');
    // The action reports a missing command.
    command.on('option:like', () => command.registeredArguments[0]?.argOptional());
    addExamples(command, [
      'tsctl run --rm -it busybox sh',
      'tsctl run --rm --network backend postgres pg_dump -h db shop > shop.sql',
      'tsctl run -d --name import -e LEVEL=debug app:2 import --all',
      '# A command with the settings and volumes of a service',
      'tsctl run --like shop_web ./manage.py migrate',
    ]);
    command.action(async (first: string | undefined, rest: readonly string[], flags: Options) => {
      if (first === undefined)
        throw new UsageError(
          "--like needs a command: the service's own would run a second time on the same data",
        );
      const options = flags.like === undefined ? flags : { ...flags, rm: true };
      const streams = await cli.streams();
      const hasTerminal = options.tty === true;
      if (hasTerminal && options.interactive === true && !streams.isInputTerminal)
        throw new UsageError('standard input is not a terminal: omit -t');
      const like =
        options.like === undefined ? undefined : await findLike(await cli.connect(), options.like);
      const given =
        like === undefined
          ? await specOf(cli, first, rest, options)
          : await specOf(cli, containerOf(like.spec).image, [first, ...rest], options, like.spec);
      const isShown = hasTerminal && options.detach !== true;
      const spec = isShown ? withTerminal(given, streams.size()) : given;
      const connection = await cli.connect();
      const { service, warnings } = await createOneOffJob(connection, {
        spec,
        like: like?.id,
        stackAmong: (patterns) => like?.stack || onlyStackOf(patterns),
        nameIn: (stack) => `${stack}_run-${cli.clock.now().toString(36)}`,
      });
      for (const warning of warnings) cli.terminal.err(`tsctl: warning: ${warning}\n`);
      const id = service?.id ?? '';
      const follow = (): Promise<number> => runAttached(cli, connection, streams, id, options);
      if (options.detach === true) cli.terminal.out(`${id}\n`);
      else cli.setExitCode(await followOneOffJob(connection, service?.spec, follow));
    });
  },
};

function onlyStackOf(patterns: readonly string[]): string {
  const [only = '*', ...others] = patterns;
  if (others.length === 0 && !only.includes('*')) return only;
  throw new UsageError(
    `you may run jobs only in the stacks ${patterns.join(', ')}: choose one with --label ${stackLabel}=STACK, or use --like SERVICE`,
  );
}

/** `ref`: a service, or SERVICE.SLOT. Service names have no dots. */
async function findLike(
  connection: Connection,
  ref: string,
): Promise<{ readonly id: string; readonly stack: string; readonly spec: ServiceSpec }> {
  const [, name = ref, number] = /^(.+)\.([1-9]\d*)$/.exec(ref) ?? [];
  const slot = number === undefined ? undefined : Number(number);
  const { service = Service.create() } = await connection.call(ControlService.getService, {
    ref: name,
  });
  const task = modelTask(
    await listTasks(connection, { serviceRef: service.id, includeHistory: true }),
    slot,
  );
  if (task === undefined && slot !== undefined)
    throw new ClusterError(
      'NOT_FOUND',
      `service ${name} has no replica ${slot}: see 'tsctl service ps ${name}'`,
    );
  const stack = stackOf(service.spec);
  const spec = oneOffSpec(service, task ?? { slot: 1, nodeId: '' }, '--like');
  return { id: service.id, stack, spec };
}

async function specOf(
  cli: Cli,
  image: string,
  args: readonly string[],
  options: Options,
  base?: ServiceSpec,
): Promise<ServiceSpec> {
  const texts = await readInputs(cli, '--env-file', options.envFile ?? []);
  const sources = { env: cli.env, readFile: (path: string) => texts.get(path) ?? '' };
  const flags = { ...options, mode: 'replicated-job' };
  const spec = specFromFlags(image, args, flags, sources, base);
  const job = JobConfig.create({
    backoffLimit: 0,
    ...spec.job,
    ...(options.rm === true ? { ttlMs: removedAfterMs } : {}),
  });
  const isAttached = options.detach !== true;
  const own = editContainer({ ...spec, job }, (container) => ({ ...container, isAttached }));
  return options.withRegistryAuth === true ? withOwnLogin(cli, own) : own;
}

/** Stores the terminal size in the spec, because the program may query it before this client attaches. */
function withTerminal(spec: ServiceSpec, { columns, rows }: TerminalSize): ServiceSpec {
  return editContainer(spec, (container) => ({
    ...container,
    labels: { ...container.labels, [terminalLabel]: `${columns}x${rows}` },
  }));
}

async function runAttached(
  cli: Cli,
  connection: Connection,
  streams: StandardStreams,
  id: string,
  { interactive, tty, rm }: Options,
): Promise<number> {
  let hasStarted = false;
  try {
    const task = await awaitTask(cli, connection, id, (reason) =>
      cli.terminal.err(`tsctl: waiting for the task to start: ${reason}\n`),
    );
    hasStarted = true;
    const start = ExecStart.create({ ref: task.id, action: { kind: 'attach', attach: {} } });
    const terminal = { hasInput: interactive === true, hasTerminal: tty === true };
    return await attach(cli, connection, streams, start, terminal);
  } finally {
    streams.close();
    // A job that has not started is removed even without --rm: nobody is waiting for it.
    if (rm === true || !hasStarted) await remove(cli, connection, id);
  }
}

/** How long to wait for the removal of a finished task. */
const removalMsMax: Ms = 10_000;

/** Removes the job and waits, up to `removalMsMax`, until its name can be reused. */
async function remove(cli: Cli, connection: Connection, ref: string): Promise<void> {
  try {
    await connection.call(ControlService.removeService, { ref });
  } catch (error) {
    if (hasCode(error, 'NOT_FOUND')) return;
    throw error;
  }
  const wait = (signal: AbortSignal): Promise<void> => awaitRemoval(cli, connection, ref, signal);
  try {
    await withTimeout(cli, removalMsMax, wait, () => 'its task is stopping');
  } catch (error) {
    // Only warn, to preserve the command's exit code.
    if (!cli.signal.aborted)
      cli.terminal.err(`tsctl: warning: job ${ref} may not be removed yet: ${messageOf(error)}\n`);
  }
}
