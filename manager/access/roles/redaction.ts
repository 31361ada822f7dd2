/** What viewers and operators see of objects: no values of an application's settings, and for viewers none of its output. */
import { ServiceSpec, StackSpec, TaskState, redactedText } from '#proto';
import type { Alert, Config, HealthStatus, Revision, Service, Stack } from '#proto';
import type { StackRevision, Task, TaskSpec, UpdateStatus, Volume } from '#proto';
import { service as serviceTable } from '#spec/catalogue/service';
import * as tables from '#spec/catalogue/stack';
import { task as taskTable } from '#spec/catalogue/task';
import { visibleOf } from '#spec/catalogue/walk';

/** Stored objects never change, and the tasks of a service share their spec. */
const redactedSpecs = new WeakMap<TaskSpec, TaskSpec>();

function redactTaskSpec(spec: TaskSpec): TaskSpec {
  const redacted = redactedSpecs.get(spec) ?? visibleOf(taskTable, spec);
  redactedSpecs.set(spec, redacted);
  return redacted;
}

export const specWithoutValues = ({ task, ...rest }: ServiceSpec): ServiceSpec => ({
  ...visibleOf(serviceTable, rest),
  task: task && redactTaskSpec(task),
});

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
    volumes: task.volumes.map((one) => ({
      ...one,
      options: tables.withoutMountOptions(one.options),
    })),
  }),
  revision: (revision: Revision): Revision => ({
    ...revision,
    spec: ServiceSpec.encode(specWithoutValues(ServiceSpec.decode(revision.spec))),
  }),
  stackRevision: (revision: StackRevision): StackRevision => ({
    ...revision,
    spec: StackSpec.encode(visibleOf(tables.stack, StackSpec.decode(revision.spec))),
    chart: revision.chart && visibleOf(tables.chart, revision.chart),
    baseline: undefined,
    hiddenValues: [],
  }),
  volume: (volume: Volume): Volume => ({
    ...volume,
    spec: volume.spec && visibleOf(tables.volume, volume.spec),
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

const rewriteUpdate = (status: UpdateStatus, rewrite: Rewrite): UpdateStatus => ({
  ...status,
  message: afterColon(status.message, rewrite),
  cause: status.cause && rewrite(status.cause),
  pause: status.pause && { ...status.pause, failure: rewrite(status.pause.failure) },
});

/** By table: the object with every message rewritten that can come from a node. */
export const withMessages = {
  service(service: Service, rewrite: Rewrite): Service {
    const { updateStatus, jobStatus } = service;
    if (updateStatus === undefined && jobStatus === undefined) return service;
    return {
      ...service,
      updateStatus: updateStatus && rewriteUpdate(updateStatus, rewrite),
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
