/** What viewers and operators see of objects: no values of an application's settings, and for viewers none of its output. */
import {
  HealthCommand,
  HttpHealthTest,
  ServiceSpec,
  StackSpec,
  TaskState,
  redactedText,
  withoutUnknown,
} from '#proto';
import type {
  Alert,
  ChartRelease,
  Config,
  ContainerSpec,
  HealthCheck,
  HealthStatus,
  LifecycleHook,
  Revision,
  Service,
  Stack,
  StackRevision,
  Task,
  TaskSpec,
  Volume,
  VolumeSpec,
} from '#proto';

const words = (given: readonly string[]): readonly string[] =>
  given.length === 0 ? given : [redactedText];

const variables = (env: readonly string[]): readonly string[] =>
  env.map((entry) => `${entry.split('=', 1)[0] ?? ''}=${redactedText}`);

/** Mount options say where the data can be mounted from. */
const mountOptions = (options: VolumeSpec['options']): VolumeSpec['options'] =>
  Object.fromEntries(
    Object.entries(options).map(([key, value]) => [key, key === 'type' ? value : redactedText]),
  );

function redactCheck(check: HealthCheck | undefined): HealthCheck | undefined {
  const test = check?.test;
  if (check === undefined || test === undefined) return check;
  if (test.kind === 'command') {
    const command = HealthCommand.create({ args: [redactedText], isShell: test.command.isShell });
    return { ...check, test: { kind: 'command', command } };
  }
  if (test.kind !== 'http') return check;
  const { port, isHttps, headers } = test.http;
  const http = HttpHealthTest.create({
    port,
    isHttps,
    path: redactedText,
    headers: words(headers),
  });
  return { ...check, test: { kind: 'http', http } };
}

const redactHook = (hook: LifecycleHook): LifecycleHook => ({
  ...hook,
  command: words(hook.command),
  env: variables(hook.env),
});

/** Compose files and charts put the values of variables into commands as readily as into the environment. */
const redactContainer = (container: ContainerSpec): ContainerSpec => ({
  ...withoutUnknown(container),
  command: words(container.command),
  args: words(container.args),
  env: variables(container.env),
  health: redactCheck(container.health),
  readiness: redactCheck(container.readiness),
  startup: redactCheck(container.startup),
  postStart: container.postStart.map(redactHook),
  preStop: container.preStop.map(redactHook),
  registryAuth: undefined,
});

/** Stored objects never change, and the tasks of a service share their spec. */
const redactedSpecs = new WeakMap<TaskSpec, TaskSpec>();

function redactTaskSpec(spec: TaskSpec): TaskSpec {
  const redacted = redactedSpecs.get(spec) ?? {
    ...spec,
    containers: spec.containers.map(redactContainer),
    initContainers: spec.initContainers.map(redactContainer),
  };
  redactedSpecs.set(spec, redacted);
  return redacted;
}

export const specWithoutValues = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  task: spec.task && redactTaskSpec(spec.task),
  // They may have the options of a volume.
  dockerNotes: spec.dockerNotes && {
    fields: Object.fromEntries(
      Object.entries(spec.dockerNotes.fields).filter(([path]) => !path.endsWith('.Options')),
    ),
  },
  // A header for the tasks, or the query of forward auth, may be a credential.
  routes: spec.routes.map((route) => ({
    ...route,
    requestHeaders: Object.fromEntries(
      Object.entries(route.requestHeaders).map(([name, value]) => [name, value && redactedText]),
    ),
    forwardAuth: route.forwardAuth && {
      ...route.forwardAuth,
      url: route.forwardAuth.url
        .replace(/(?<=\?).+/, redactedText)
        .replace(/(?<=\/\/)[^/?]*(?=@)/, redactedText),
    },
  })),
});

const redactVolumeSpec = (spec: VolumeSpec): VolumeSpec => ({
  ...spec,
  options: mountOptions(spec.options),
  backup: spec.backup && { ...spec.backup, command: spec.backup.command && redactedText },
});

/** The values stay JSON. */
const redactChart = (chart: ChartRelease | undefined): ChartRelease | undefined =>
  chart && { ...chart, values: JSON.stringify({ values: redactedText }) };

const redactedBytes = new TextEncoder().encode(redactedText);

/** By table: the object as a caller below the role deployer sees it. */
export const withoutValues = {
  service: (service: Service): Service => ({
    ...service,
    spec: service.spec && specWithoutValues(service.spec),
    previousSpec: service.previousSpec && specWithoutValues(service.previousSpec),
  }),
  task: (task: Task): Task => ({
    ...task,
    spec: task.spec && redactTaskSpec(task.spec),
    volumes: task.volumes.map((one) => ({ ...one, options: mountOptions(one.options) })),
  }),
  revision: (revision: Revision): Revision => ({
    ...revision,
    spec: ServiceSpec.encode(specWithoutValues(ServiceSpec.decode(revision.spec))),
  }),
  stackRevision(revision: StackRevision): StackRevision {
    const spec = StackSpec.decode(revision.spec);
    return {
      ...revision,
      spec: StackSpec.encode({
        ...spec,
        services: spec.services.map(specWithoutValues),
        tests: spec.tests.map(specWithoutValues),
        hooks: spec.hooks.map(specWithoutValues),
        volumes: spec.volumes.map(redactVolumeSpec),
        chart: redactChart(spec.chart),
      }),
      chart: redactChart(revision.chart),
      baseline: undefined,
      hiddenValues: [],
    };
  },
  volume: (volume: Volume): Volume => ({
    ...volume,
    spec: volume.spec && redactVolumeSpec(volume.spec),
    commandGrants: [],
    // A shell's errors quote the command.
    lastBackup: volume.lastBackup && {
      ...volume.lastBackup,
      commandOutput: volume.lastBackup.commandOutput && redactedText,
    },
  }),
  file: (file: Config): Config => ({ ...file, data: redactedBytes }),
} as const;

/** Changes a message about a failure, which may quote what a container printed or name another service. */
export type Rewrite = (message: string) => string;

const hiddenOutput = '<details need the role operator>';

export const withoutOutput: Rewrite = (message) => message && hiddenOutput;

/** The managers' own words come before the first colon. */
const afterColon = (message: string, rewrite: Rewrite): string =>
  message.replace(/(?<=: ).*/s, rewrite);

const rewriteHealth = (status: HealthStatus | undefined, rewrite: Rewrite) =>
  status && {
    ...status,
    failures: status.failures.map((one) => ({ ...one, output: rewrite(one.output) })),
  };

const rewriteStatus = <T extends { readonly message: string }>(
  status: T | undefined,
  rewrite: Rewrite,
): T | undefined => status && { ...status, message: rewrite(status.message) };

/** By table: the object with every message rewritten that can come from a node. */
export const withMessages = {
  service(service: Service, rewrite: Rewrite): Service {
    const { updateStatus, jobStatus } = service;
    if (updateStatus === undefined && jobStatus === undefined) return service;
    return {
      ...service,
      updateStatus: updateStatus && {
        ...updateStatus,
        message: afterColon(updateStatus.message, rewrite),
        cause: updateStatus.cause && rewrite(updateStatus.cause),
      },
      jobStatus: jobStatus && {
        ...jobStatus,
        runs: jobStatus.runs.map((run) => ({ ...run, message: rewrite(run.message) })),
      },
    };
  },
  task(task: Task, rewrite: Rewrite): Task {
    const { status } = task;
    // Until a node has the task, its error says why it cannot be scheduled.
    if (status === undefined || status.state <= TaskState.PENDING) return task;
    const { localRestarts: restarts } = status;
    return {
      ...task,
      status: {
        ...status,
        message: afterColon(status.message, rewrite),
        error: rewrite(status.error),
        containers: status.containers.map((one) => ({
          ...one,
          health: rewriteHealth(one.health, rewrite),
          readiness: rewriteHealth(one.readiness, rewrite),
        })),
        localRestarts: restarts && {
          ...restarts,
          firstReason: rewrite(restarts.firstReason),
          lastReason: rewrite(restarts.lastReason),
        },
      },
    };
  },
  alert: (alert: Alert, rewrite: Rewrite): Alert =>
    ['service', 'stack', 'log-drain'].includes(alert.object?.type ?? '')
      ? { ...alert, cause: afterColon(alert.cause, rewrite) }
      : alert,
  stack: (stack: Stack, rewrite: Rewrite): Stack => ({
    ...stack,
    status: rewriteStatus(stack.status, rewrite),
    runStatus: rewriteStatus(stack.runStatus, rewrite),
  }),
  stackRevision: (revision: StackRevision, rewrite: Rewrite): StackRevision => ({
    ...revision,
    status: rewriteStatus(revision.status, rewrite),
  }),
} as const;
