/** The events of the cluster as Docker's. A task appears as its container. */
import type { ClusterEvent } from '#spec/events/describe';
import { containerIdOf, runLabel } from '../containers/ids.ts';
import type { Filters } from '../http/filters.ts';

type Attributes = Readonly<Record<string, string>>;

export interface DockerEvent {
  readonly Type: string;
  readonly Action: string;
  readonly Actor: { readonly ID: string; readonly Attributes: Attributes };
  readonly scope: 'local' | 'swarm';
}

/** The types of events, which are also filters for the id or name of their object. */
const types = [
  ...(['config', 'container', 'daemon', 'network', 'node', 'plugin'] as const),
  ...(['secret', 'service', 'volume'] as const),
];

export const eventFilters = [...types, 'event', 'image', 'label', 'scope', 'type'] as const;

const endStates = new Set(['complete', 'shutdown', 'failed', 'orphaned']);

/** Undefined for events that change nothing about a container. A standalone one lasts as long as its job. */
export function containerAction({ type, action, attributes }: ClusterEvent): string | undefined {
  const isStandalone = attributes['standalone'] !== undefined;
  if (type !== 'task')
    return isStandalone ? { create: 'create', remove: 'destroy' }[action] : undefined;
  if (isStandalone && (action === 'starting' || action === 'remove')) return undefined;
  if (action === 'starting') return 'create';
  if (action === 'running') return 'start';
  if (action === 'remove') return attributes['node'] === undefined ? undefined : 'destroy';
  if (endStates.has(action)) return attributes['exitCode'] === undefined ? undefined : 'die';
  return /^health_status: (?:un)?healthy$/.test(action) ? action : undefined;
}

/** `labels`: those of a task's container. Undefined if Docker has no such event. */
export function dockerEvent(event: ClusterEvent, labels: Attributes): DockerEvent | undefined {
  const { type, action, id, attributes } = event;
  if (type === 'alert') return undefined;
  const Action = containerAction(event);
  if (type !== 'task' && Action === undefined) {
    const removal = type === 'volume' ? 'destroy' : 'remove';
    const own = { remove: removal, rotate: 'update' }[action] ?? action;
    return { Type: type, Action: own, Actor: { ID: id, Attributes: attributes }, scope: 'swarm' };
  }
  if (Action === undefined) return undefined;
  const { image = '', exitCode } = attributes;
  const { [runLabel]: run = attributes['standalone'], ...own } = labels;
  const name = run === undefined ? `${attributes['name'] ?? ''}.${id}` : event.serviceName;
  const ofTask = {
    'com.docker.swarm.node.id': event.nodeId,
    'com.docker.swarm.service.id': event.serviceId,
    'com.docker.swarm.service.name': event.serviceName,
    'com.docker.swarm.task': '',
    'com.docker.swarm.task.id': id,
    'com.docker.swarm.task.name': name,
  };
  const Attributes = {
    ...own,
    ...(run === undefined ? ofTask : {}),
    ...(Action === 'die' && exitCode !== undefined ? { exitCode } : {}),
    image,
    name,
  };
  return {
    Type: 'container',
    Action,
    Actor: { ID: containerIdOf(run === undefined ? id : event.serviceId), Attributes },
    scope: 'local',
  };
}

export function matchesEvent(
  filters: Filters<(typeof eventFilters)[number]>,
  { Type, Action, Actor: { ID, Attributes }, scope }: DockerEvent,
): boolean {
  const [tagged = ''] = (Attributes['image'] ?? '').split('@');
  return (
    filters.equals('type', Type) &&
    (Type === 'container' || !filters.has('container')) &&
    filters.equals('scope', scope) &&
    filters.equals('event', Action, Action.replace(/:.*/, '')) &&
    filters.equals('image', Attributes['image'] ?? '', tagged, tagged.replace(/:[^/]*$/, '')) &&
    filters.labels('label', Attributes) &&
    types.every((type) => filters.prefix(type, ID, Attributes['name'] ?? ''))
  );
}

/** One line. Clients before 25 need the fields `status`, `id` and `from` of a container's event. */
export function eventLine(event: DockerEvent, atMs: number): string {
  const { Type, Action, Actor } = event;
  const old =
    Type === 'container' ? { status: Action, id: Actor.ID, from: Actor.Attributes['image'] } : {};
  const text = JSON.stringify({ ...old, ...event, time: Math.floor(atMs / 1000) });
  // As a number, it would lose its last digits.
  return `${text.slice(0, -1)},"timeNano":${BigInt(Math.floor(atMs)) * 1_000_000n}}\n`;
}
