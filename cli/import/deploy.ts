/** How a Swarm service is run, as Compose attributes. Swarm's defaults are written out where Tessera's differ. */
import { dockerNames as names } from '#gateway/docker/specs/index';
import { EndpointMode, Placement, PublishMode, Resources, RestartPolicy } from '#proto';
import { UpdateConfig } from '#proto';
import type { PortConfig, ServiceSpec } from '#proto';
import type { ComposeDeploy, ComposePlacement, ComposePort } from '#spec/compose/index';
import type { ComposeResource, ComposeResources, ComposeRestartPolicy } from '#spec/compose/index';
import type { ComposeService, ComposeUpdateConfig } from '#spec/compose/index';
import { bytesOf, compact, durationOf, givenDuration, labelsOf } from './values.ts';
import type { Note } from './values.ts';

function modeOf({ mode }: ServiceSpec): { mode?: string; replicas?: number; concurrent?: number } {
  if (mode?.kind === 'replicated') return { replicas: mode.replicated.replicas };
  if (mode?.kind !== 'replicatedJob')
    return { mode: mode?.kind === 'global' ? 'global' : 'global-job' };
  const { completions: replicas, maxConcurrent: concurrent } = mode.replicatedJob;
  return { mode: 'replicated-job', replicas, concurrent };
}

const updateOf = (config = UpdateConfig.create({ parallelism: 1 })): ComposeUpdateConfig =>
  compact<ComposeUpdateConfig>({
    parallelism: config.parallelism,
    delay: givenDuration(config.delayMs),
    failure_action: names.nameIn(names.failureActions, config.failureAction),
    monitor: givenDuration(config.monitorMs),
    max_failure_ratio: config.maxFailureRatio || undefined,
    order: names.nameIn(names.orders, config.order),
  });

const amountsOf = (amounts = Resources.create()): ComposeResource =>
  compact<ComposeResource>({
    cpus: amounts.cpuNano / 1e9 || undefined,
    memory: bytesOf(amounts.memoryBytes),
    pids: amounts.pids || undefined,
    generic_resources: Object.entries(amounts.generic).map(([kind, value]) => ({
      discrete_resource_spec: { kind, value },
    })),
  });

function placementOf(placement: Placement, note: Note): ComposePlacement {
  const { constraints } = placement;
  const spreads = placement.preferences.map((one) => one.replace('spread=', ''));
  for (const rule of [...constraints, ...spreads])
    if (/^\s*(?:node\.id|engine\.labels)\b/i.test(rule))
      note(`placement by '${rule}' refers to Docker's nodes: use node.hostname or node.labels`);
  return compact<ComposePlacement>({
    constraints,
    preferences: spreads.map((spread) => ({ spread })),
    max_replicas_per_node: placement.replicasMaxPerNode || undefined,
  });
}

/** Docker's client lists the platforms of the image. Compose can name only one. */
function platformOf(placement: Placement, note: Note): string | undefined {
  const listed = placement.platforms
    .map(({ os, architecture }) => `${os}/${architecture}`)
    .map((one) => one.replace('x86_64', 'amd64').replace('aarch64', 'arm64'));
  const platforms = [...new Set(listed)].filter((one) => one !== 'unknown/unknown');
  if (platforms.length <= 1 && !platforms[0]?.endsWith('/')) return platforms[0];
  if (!platforms.includes('linux/amd64') || !platforms.includes('linux/arm64'))
    note(`it ran only on ${platforms.join(', ')}: set platform if the cluster has other nodes`);
  return undefined;
}

type Ports = readonly PortConfig[];

function portsOf(given: Ports, open: Ports, note: Note): readonly ComposePort[] {
  const assigned = open.filter(
    ({ mode, publishedPort, protocol }) =>
      mode === PublishMode.INGRESS &&
      !given.some((port) => port.publishedPort === publishedPort && port.protocol === protocol),
  );
  return given.map(({ name, targetPort: target, publishedPort, protocol, mode }) => {
    const isChosen = publishedPort === 0 && mode === PublishMode.INGRESS;
    const at = assigned.findIndex((one) => one.targetPort === target && one.protocol === protocol);
    const chosen = isChosen && at >= 0 ? assigned.splice(at, 1)[0]?.publishedPort : undefined;
    if (chosen) note(`port ${target} stays published on ${chosen}, which Swarm had chosen`);
    return compact<ComposePort>({
      name,
      target,
      published: String(publishedPort || chosen || ''),
      protocol: names.nameIn(names.protocols, protocol),
      mode: names.nameIn(names.publishModes, mode),
    });
  });
}

/** `open`: the ports as Swarm has published them. */
export function deploymentOf(spec: ServiceSpec, open: Ports, note: Note): ComposeService {
  const { resources, restart = RestartPolicy.create() } = spec.task ?? {};
  const placement = spec.task?.placement ?? Placement.create();
  const { mode, replicas, concurrent } = modeOf(spec);
  const isJob = spec.job !== undefined;
  const delay = durationOf(restart.delayMs ?? 0);
  const condition = names.nameIn(names.conditions, restart.condition);
  if (isJob)
    note(
      'the deployment runs this job again: remove it if it must not. Failed tasks are retried only up to a limit (x-tessera: backoff-limit)',
    );
  return compact<ComposeService>({
    platform: platformOf(placement, note),
    ports: portsOf(spec.endpoint?.ports ?? [], open, note),
    deploy: compact<ComposeDeploy>({
      mode,
      replicas,
      labels: labelsOf(spec.labels),
      endpoint_mode: spec.endpoint?.mode === EndpointMode.DNSRR ? 'dnsrr' : undefined,
      placement: placementOf(placement, note),
      resources: compact<ComposeResources>({
        limits: amountsOf(resources?.limits),
        reservations: amountsOf(resources?.reservations),
      }),
      restart_policy: compact<ComposeRestartPolicy>({
        // Swarm does not restart a task of a job that has completed.
        condition: isJob && condition === 'any' ? 'on-failure' : condition,
        delay,
        max_attempts: restart.attemptsMax || undefined,
        window: givenDuration(restart.windowMs),
      }),
      update_config: isJob ? undefined : updateOf(spec.update),
      rollback_config: isJob ? undefined : updateOf(spec.rollback),
    }),
    // Swarm has no back-off.
    'x-tessera': {
      'restart-max-delay': delay,
      ...(concurrent !== undefined && { 'max-concurrent': concurrent }),
    },
  });
}
