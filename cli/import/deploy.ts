/** How a Swarm service is run, as Compose attributes. Swarm's defaults are written out where Tessera's differ. */
import type { ComposeDeploy, ComposePlacement, ComposePort } from '#spec/compose/index';
import type { ComposeResource, ComposeResources, ComposeRestartPolicy } from '#spec/compose/index';
import type { ComposeService, ComposeUpdateConfig } from '#spec/compose/index';
import type { Fields } from './fields.ts';
import { bytesOf, compact, durationIn, durationOf, labelsOf } from './values.ts';
import type { Note } from './values.ts';

const restartDelayNs = 5e9;

function modeOf(mode: Fields): { mode?: string; replicas?: number; concurrent?: number } {
  if (mode.has('Global')) return { mode: 'global' };
  if (mode.has('GlobalJob')) return { mode: 'global-job' };
  if (!mode.has('ReplicatedJob'))
    return { replicas: mode.struct('Replicated').number('Replicas') ?? 1 };
  const job = mode.struct('ReplicatedJob');
  const concurrent = job.number('MaxConcurrent') ?? 1;
  const replicas = job.number('TotalCompletions') ?? concurrent;
  return { mode: 'replicated-job', replicas, concurrent };
}

export const isGlobal = (spec: Fields): boolean =>
  modeOf(spec.struct('Mode')).mode?.startsWith('global') === true;

function updateOf(spec: Fields, name: string): ComposeUpdateConfig {
  const config = spec.struct(name);
  return compact<ComposeUpdateConfig>({
    parallelism: config.number('Parallelism') ?? (spec.has(name) ? 0 : 1),
    delay: durationIn(config, 'Delay'),
    failure_action: config.text('FailureAction') || 'pause',
    monitor: durationIn(config, 'Monitor'),
    max_failure_ratio: config.number('MaxFailureRatio') || undefined,
    order: config.text('Order') || 'stop-first',
  });
}

function amountsOf(amounts: Fields): ComposeResource {
  return compact<ComposeResource>({
    cpus: (amounts.number('NanoCPUs') ?? 0) / 1e9 || undefined,
    memory: bytesOf(amounts.number('MemoryBytes')),
    pids: amounts.number('Pids') || undefined,
    generic_resources: amounts
      .list('GenericResources')
      .filter((one) => one.has('DiscreteResourceSpec'))
      .map((one) => one.struct('DiscreteResourceSpec'))
      .map((one) => ({
        discrete_resource_spec: { kind: one.text('Kind'), value: one.number('Value') ?? 0 },
      })),
  });
}

function placementOf(placement: Fields, note: Note): ComposePlacement {
  const constraints = placement.texts('Constraints');
  const spreads = placement
    .list('Preferences')
    .map((one) => one.struct('Spread').text('SpreadDescriptor'));
  for (const rule of [...constraints, ...spreads])
    if (/^\s*(?:node\.id|engine\.labels)\b/i.test(rule))
      note(`placement by '${rule}' refers to Docker's nodes: use node.hostname or node.labels`);
  return compact<ComposePlacement>({
    constraints,
    preferences: spreads.map((spread) => ({ spread })),
    max_replicas_per_node: placement.number('MaxReplicas') || undefined,
  });
}

/** Docker's client lists the platforms of the image. Compose can name only one. */
function platformOf(placement: Fields, note: Note): string | undefined {
  const listed = placement
    .list('Platforms')
    .map((one) => `${one.text('OS')}/${one.text('Architecture')}`)
    .map((one) => one.replace('x86_64', 'amd64').replace('aarch64', 'arm64'));
  const platforms = [...new Set(listed)].filter((one) => one !== 'unknown/unknown');
  if (platforms.length <= 1 && !platforms[0]?.endsWith('/')) return platforms[0];
  if (!platforms.includes('linux/amd64') || !platforms.includes('linux/arm64'))
    note(`it ran only on ${platforms.join(', ')}: set platform if the cluster has other nodes`);
  return undefined;
}

function portsOf(service: Fields, note: Note): readonly ComposePort[] {
  const read = (port: Fields): ComposePort =>
    compact<ComposePort>({
      name: port.text('Name'),
      target: port.number('TargetPort') ?? 0,
      published: String(port.number('PublishedPort') || ''),
      protocol: port.text('Protocol') || 'tcp',
      mode: port.text('PublishMode') || 'ingress',
    });
  const given = service.struct('Spec').struct('EndpointSpec').list('Ports').map(read);
  const assigned = service
    .struct('Endpoint')
    .list('Ports')
    .map(read)
    .filter(
      (one) =>
        one.mode === 'ingress' &&
        !given.some((port) => port.published === one.published && port.protocol === one.protocol),
    );
  return given.map((port) => {
    if (port.published !== undefined || port.mode !== 'ingress') return port;
    const at = assigned.findIndex(
      ({ target, protocol }) => target === port.target && protocol === port.protocol,
    );
    const published = at < 0 ? undefined : assigned.splice(at, 1)[0]?.published;
    if (published === undefined) return port;
    note(`port ${port.target} stays published on ${published}, which Swarm had chosen`);
    return { ...port, published };
  });
}

export function deploymentOf(service: Fields, note: Note): ComposeService {
  const spec = service.struct('Spec');
  const task = spec.struct('TaskTemplate');
  const { mode, replicas, concurrent } = modeOf(spec.struct('Mode'));
  const isJob = mode?.endsWith('-job') === true;
  const resources = task.struct('Resources');
  const restart = task.struct('RestartPolicy');
  const condition = restart.text('Condition') || 'any';
  const delay = durationOf(restart.number('Delay') ?? restartDelayNs);
  if (isJob)
    note(
      'the deployment runs this job again: remove it if it must not. Failed tasks are retried only up to a limit (x-tessera: backoff-limit)',
    );
  return compact<ComposeService>({
    platform: platformOf(task.struct('Placement'), note),
    ports: portsOf(service, note),
    deploy: compact<ComposeDeploy>({
      mode,
      replicas,
      labels: labelsOf(spec),
      endpoint_mode: spec.struct('EndpointSpec').text('Mode') === 'dnsrr' ? 'dnsrr' : undefined,
      placement: placementOf(task.struct('Placement'), note),
      resources: compact<ComposeResources>({
        limits: amountsOf(resources.struct('Limits')),
        reservations: amountsOf(resources.struct('Reservations')),
      }),
      restart_policy: compact<ComposeRestartPolicy>({
        // Swarm does not restart a task of a job that has completed.
        condition: isJob && condition === 'any' ? 'on-failure' : condition,
        delay,
        max_attempts: restart.number('MaxAttempts') || undefined,
        window: durationIn(restart, 'Window'),
      }),
      update_config: isJob ? undefined : updateOf(spec, 'UpdateConfig'),
      rollback_config: isJob ? undefined : updateOf(spec, 'RollbackConfig'),
    }),
    // Swarm has no back-off.
    'x-tessera': {
      'restart-max-delay': delay,
      ...(concurrent !== undefined && { 'max-concurrent': concurrent }),
    },
  });
}
