/** Docker's ServiceSpec as Tessera's, with Docker's defaults. What cannot be honoured is refused by name. Pure. */
import { DnsConfig, EndpointSpec, JobConfig, NetworkAttachmentConfig, Placement } from '#proto';
import { PortConfig, ResourceRequirements, Resources, RestartPolicy } from '#proto';
import { ServiceSpec, TaskSpec, UpdateConfig } from '#proto';
import { limits, normaliseSpec } from '#spec/validation';
import { containerFromDocker, unlessZero } from './container-from-docker.ts';
import * as names from './names.ts';
import { msOf } from './names.ts';
import { invalidField, refuse, unsupportedField } from './refuse.ts';
import { isSame } from './is-same.ts';
import type { DockerPort, DockerSpec, DockerTask, DockerUpdate } from './schema.ts';

/** From lines of /etc/hosts. */
const hostsOf = (lines: readonly string[] = []): readonly string[] =>
  lines.flatMap((line) => {
    const [address = '', ...hosts] = line.trim().split(/\s+/);
    if (hosts.length > 0) return hosts.map((host) => `${host}:${address}`);
    throw invalidField('TaskTemplate.ContainerSpec.Hosts', 'use "ADDRESS NAME"');
  });

function resourcesOf(given: DockerTask['Resources'] = {}): ResourceRequirements | undefined {
  const { Limits = {}, Reservations = {} } = given;
  const field = 'TaskTemplate.Resources.Reservations.GenericResources';
  const generic = new Map<string, number>();
  for (const one of Reservations.GenericResources ?? []) {
    refuse(`${field}.NamedResourceSpec`, one.NamedResourceSpec, 'use DiscreteResourceSpec');
    const { Kind = '', Value = 0 } = one.DiscreteResourceSpec ?? {};
    if (generic.has(Kind)) throw invalidField(field, 'give each kind once');
    generic.set(Kind, Value);
  }
  const amounts = ({ NanoCPUs = 0, MemoryBytes = 0, Pids = 0 }: typeof Limits): Resources =>
    Resources.create({ cpuNano: NanoCPUs, memoryBytes: MemoryBytes, pids: Pids });
  const reserved = { ...amounts(Reservations), generic: Object.fromEntries(generic) };
  const reservations = generic.size > 0 ? reserved : unlessZero(reserved);
  const limited = unlessZero(amounts(Limits));
  return (
    (reservations ?? limited) && ResourceRequirements.create({ limits: limited, reservations })
  );
}

/** Docker has no back-off. */
function restartOf(given: DockerTask['RestartPolicy'] = {}): RestartPolicy {
  const delayMs = given.Delay === undefined ? names.restartDelayMs : msOf(given.Delay);
  return RestartPolicy.create({
    condition: names.conditions[given.Condition || 'any'],
    delayMs,
    delayMaxMs: delayMs,
    attemptsMax: given.MaxAttempts ?? 0,
    windowMs: msOf(given.Window ?? 0),
  });
}

const placementOf = (given: DockerTask['Placement'] = {}): Placement =>
  Placement.create({
    constraints: given.Constraints ?? [],
    preferences: (given.Preferences ?? []).map(
      ({ Spread }) => `spread=${Spread?.SpreadDescriptor ?? ''}`,
    ),
    replicasMaxPerNode: given.MaxReplicas ?? 0,
    platforms: (given.Platforms ?? []).map(({ OS = '', Architecture = '' }) => ({
      os: OS,
      architecture: Architecture,
    })),
  });

function refuseRuntimes({ PluginSpec, NetworkAttachmentSpec, Runtime = '' }: DockerTask): void {
  const instead = 'run a container, with ContainerSpec';
  refuse('TaskTemplate.PluginSpec', PluginSpec, instead);
  refuse('TaskTemplate.NetworkAttachmentSpec', NetworkAttachmentSpec, instead);
  refuse('this TaskTemplate.Runtime', !['', 'container'].includes(Runtime), instead);
}

/** Those of Docker's drivers json-file and local. */
const logOptions =
  /^(?:max-size|max-file|compress|mode|max-buffer-size|tag|(?:labels|env)(?:-regex)?)$/;

function refuseLogDriver({ Name = '', Options = {} }: DockerTask['LogDriver'] = {}): void {
  refuse(
    'this TaskTemplate.LogDriver',
    !['', 'json-file', 'local'].includes(Name),
    "leave it out: nodes keep the logs, and 'tsctl log-drain create' sends them elsewhere",
  );
  refuse(
    'these TaskTemplate.LogDriver.Options',
    Object.keys(Options).some((name) => !logOptions.test(name)),
    'use those of the driver json-file, such as max-size and max-file',
  );
}

/** For the fields that are only kept in the notes, to be read back. */
export function warningsOf({ TaskTemplate: task = {} }: DockerSpec): readonly string[] {
  const { OpenStdin = false, TTY = false } = task.ContainerSpec ?? {};
  const options = Object.keys(task.LogDriver?.Options ?? {}).join(', ');
  return [
    options &&
      `the log options ${options} have no effect: nodes rotate all logs, within the limits of 'tsctl cluster update'`,
    OpenStdin && !TTY
      ? "OpenStdin (stdin_open) has no effect, so the input is empty: add a TTY to keep a shell running, or use 'docker exec -i'"
      : '',
  ].filter(Boolean);
}

function taskOf(given: DockerTask): TaskSpec {
  refuseRuntimes(given);
  refuseLogDriver(given.LogDriver);
  const { ContainerSpec: container = {} } = given;
  const { Nameservers = [], Search = [], Options = [] } = container.DNSConfig ?? {};
  const networks = (given.Networks ?? []).map(({ Target = '', Aliases = [], DriverOpts = {} }) => {
    refuse('TaskTemplate.Networks.DriverOpts', Object.keys(DriverOpts), 'use Sysctls, or omit it');
    return NetworkAttachmentConfig.create({ network: names.networkOfId(Target), aliases: Aliases });
  });
  return TaskSpec.create({
    containers: [containerFromDocker(container)],
    hostname: container.Hostname ?? '',
    hosts: hostsOf(container.Hosts),
    dns: unlessZero(
      DnsConfig.create({ nameservers: Nameservers, search: Search, options: Options }),
    ),
    resources: resourcesOf(given.Resources),
    restart: restartOf(given.RestartPolicy),
    placement: unlessZero(placementOf(given.Placement)),
    networks,
    forceUpdate: given.ForceUpdate ?? 0,
  });
}

function modeOf(given: DockerSpec['Mode'] = {}): ServiceSpec['mode'] {
  const { Replicated, Global, ReplicatedJob, GlobalJob } = given;
  if ([Replicated, Global, ReplicatedJob, GlobalJob].filter(Boolean).length > 1)
    throw invalidField('Mode', 'must specify only one service mode');
  if (Global !== undefined) return { kind: 'global', global: {} };
  if (GlobalJob !== undefined) return { kind: 'globalJob', globalJob: {} };
  if (ReplicatedJob === undefined)
    return { kind: 'replicated', replicated: { replicas: Replicated?.Replicas ?? 1 } };
  const { MaxConcurrent = 1, TotalCompletions = MaxConcurrent } = ReplicatedJob;
  if (MaxConcurrent === 0 && TotalCompletions > 0)
    throw unsupportedField(
      'Mode.ReplicatedJob.MaxConcurrent 0',
      'use TotalCompletions 0 to run nothing',
      'Mode.ReplicatedJob.MaxConcurrent',
    );
  const replicatedJob = { maxConcurrent: MaxConcurrent, completions: TotalCompletions };
  return { kind: 'replicatedJob', replicatedJob };
}

export const updateFromDocker = (given: DockerUpdate): UpdateConfig =>
  UpdateConfig.create({
    parallelism: given.Parallelism ?? 0,
    delayMs: msOf(given.Delay ?? 0),
    failureAction: names.failureActions[given.FailureAction || 'pause'],
    monitorMs: msOf(given.Monitor ?? 0) || names.monitorMs,
    maxFailureRatio: given.MaxFailureRatio ?? 0,
    order: names.orders[given.Order || 'stop-first'],
  });

export const portOf = (given: DockerPort): PortConfig =>
  PortConfig.create({
    name: given.Name ?? '',
    protocol: names.protocols[given.Protocol || 'tcp'],
    targetPort: given.TargetPort ?? 0,
    publishedPort: given.PublishedPort ?? 0,
    mode: names.publishModes[given.PublishMode || 'ingress'],
  });

/** Moves `Networks` of early API versions to the task template. */
export function withTaskNetworks({ Networks = [], ...spec }: DockerSpec): DockerSpec {
  if (Networks.length === 0) return spec;
  const { Networks: own = [] } = spec.TaskTemplate ?? {};
  if (own.length > 0 && !isSame(own, Networks))
    throw unsupportedField(
      'Networks beside TaskTemplate.Networks',
      'use only TaskTemplate.Networks',
    );
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } };
}

/** The managers validate the values. The options of a volume are not in the result, but in the volume. */
export function specFromDocker(written: DockerSpec): ServiceSpec {
  const given = withTaskNetworks(written);
  const { Mode, Ports = [] } = given.EndpointSpec ?? {};
  const mode = modeOf(given.Mode);
  const isJob = mode?.kind === 'replicatedJob' || mode?.kind === 'globalJob';
  const endpointMode = names.endpointModes[Mode || 'vip'];
  return normaliseSpec(
    ServiceSpec.create({
      name: given.Name ?? '',
      labels: given.Labels ?? {},
      task: taskOf(given.TaskTemplate ?? {}),
      mode,
      // In Docker, only the restart policy ends the attempts of a job.
      job: isJob ? JobConfig.create({ backoffLimit: limits.attemptsMax }) : undefined,
      update: given.UpdateConfig && updateFromDocker(given.UpdateConfig),
      rollback: given.RollbackConfig && updateFromDocker(given.RollbackConfig),
      endpoint: unlessZero(EndpointSpec.create({ mode: endpointMode, ports: Ports.map(portOf) })),
    }),
  );
}
