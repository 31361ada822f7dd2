import { TaskSpec } from '#proto';
import type { Random } from '#lib';
import type { ContainerSpec, PortConfig, ServiceSpec } from '#proto';
import { redactTaskSpec } from '../../base/objects/redact.ts';
import { asksForIngress } from '../../base/tasks/network-needs.ts';

/** Whether tasks of `a` would differ from tasks of `b`; credentials are ignored. */
export function isTaskChanged(a: ServiceSpec, b: ServiceSpec): boolean {
  const bytes = (spec: ServiceSpec): Uint8Array =>
    TaskSpec.encode(redactTaskSpec(spec.task ?? TaskSpec.create()));
  // After its last route, a task keeps its address on the ingress network until it is replaced anyway.
  const isAttached = !asksForIngress(a) && asksForIngress(b);
  return Buffer.compare(bytes(a), bytes(b)) !== 0 || isPortsChanged(a, b) || isAttached;
}

function isPortsChanged(a: ServiceSpec, b: ServiceSpec): boolean {
  const text = (ports: readonly PortConfig[]): string => JSON.stringify(ports);
  return text(a.endpoint?.ports ?? []) !== text(b.endpoint?.ports ?? []);
}

/**
 * Keeps the credentials of containers with the same name and image when `next` has none: reads never
 * return credentials, so a client that sends back what it read does not have them.
 */
export function keepCredentials(next: ServiceSpec, current: ServiceSpec): ServiceSpec {
  if (next.task === undefined) return next;
  const keep = (
    list: readonly ContainerSpec[],
    old: readonly ContainerSpec[] | undefined,
  ): readonly ContainerSpec[] =>
    list.map((container) => {
      const registryAuth =
        container.registryAuth ??
        old?.find(
          ({ name, image }) =>
            name === container.name && repository(image) === repository(container.image),
        )?.registryAuth;
      return registryAuth === container.registryAuth ? container : { ...container, registryAuth };
    });
  const { containers, initContainers } = next.task;
  return {
    ...next,
    task: {
      ...next.task,
      containers: keep(containers, current.task?.containers),
      initContainers: keep(initContainers, current.task?.initContainers),
    },
  };
}

function repository(image: string): string {
  return image.replace(/@.*$/, '').replace(/:[^:/]*$/, '');
}

const adjectives = [
  'amber',
  'brave',
  'calm',
  'clear',
  'deep',
  'eager',
  'fair',
  'gentle',
  'keen',
  'light',
  'mellow',
  'neat',
  'plain',
  'quick',
  'quiet',
  'rapid',
  'sharp',
  'silent',
  'steady',
  'sunny',
  'swift',
  'tidy',
  'warm',
  'wise',
] as const;
const nouns = [
  'birch',
  'brook',
  'cedar',
  'cliff',
  'cloud',
  'crane',
  'delta',
  'dune',
  'falcon',
  'fjord',
  'grove',
  'harbor',
  'heron',
  'island',
  'lagoon',
  'maple',
  'meadow',
  'otter',
  'pine',
  'reef',
  'river',
  'sparrow',
  'summit',
  'valley',
] as const;

/** A name for a service created without one, such as "steady-otter-4821". */
export function generateName(random: Random): string {
  const adjective = adjectives[random.below(adjectives.length)] ?? 'plain';
  const noun = nouns[random.below(nouns.length)] ?? 'river';
  return `${adjective}-${noun}-${1000 + random.below(9000)}`;
}
