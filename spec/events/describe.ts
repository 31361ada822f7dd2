/** Converts changes to cluster objects into events in the style of `docker events`. Has no side effects. */
import {
  AlertSeverityNames,
  AlertStateNames,
  AvailabilityNames,
  HealthStateNames,
  NetworkSpec,
  NodeRoleNames,
  NodeSpec,
  NodeState,
  NodeStateNames,
  ServiceSpec,
  TaskState,
  TaskStateNames,
  UpdateState,
  UpdateStateNames,
  VolumeOperationKindNames,
  VolumeSpec,
  WatchEventKind,
  compactTime,
  mainContainer,
  replicasOf,
  toJson,
} from '#proto';
import { canaryText } from '../service/canary-text.ts';
import { currentCopies, secondCopyTookOver } from '../mirror-text.ts';
import { failoverText } from '../volume-text.ts';
import { wholeAutoscaleText } from '../service/syntax/autoscale.ts';
import type {
  Alert,
  Config,
  MessageCodec,
  Node,
  Secret,
  Service,
  Task,
  Volume,
  WatchEvent,
} from '#proto';

export const eventTypes = [
  'config',
  'network',
  'node',
  'secret',
  'service',
  'task',
  'volume',
  'alert',
] as const;
export type EventType = (typeof eventTypes)[number];

export interface ClusterEvent {
  readonly type: EventType;
  /** create, update, remove, or what happened: running, failed, `health_status: unhealthy`. */
  readonly action: string;
  readonly id: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly atMs: number;
  /** The service it belongs to, if any. */
  readonly serviceId: string;
  readonly serviceName: string;
  /** The node it belongs to, if any. */
  readonly nodeId: string;
}

type WatchObject = NonNullable<WatchEvent['object']>;
type Fields = Readonly<Record<string, string>>;

/** A snapshot of an object. */
interface View {
  readonly id: string;
  readonly name: string;
  /** An update that changes neither these nor `rest` produces no event. */
  readonly fields: Fields;
  /** Compared, but not shown. `text` is slow, and only needed if `spec` is another object. */
  readonly rest?: { readonly spec: unknown; readonly text: () => string };
  readonly serviceId?: string;
  readonly serviceName?: string;
  readonly nodeId?: string;
}

const word = (names: Readonly<Record<number, string>>, value: number | undefined): string =>
  (names[value ?? 0] ?? '').toLowerCase();

function restOf<Spec>(
  codec: MessageCodec<Spec>,
  spec: Spec | undefined,
): NonNullable<View['rest']> {
  return { spec, text: () => JSON.stringify(toJson(codec, spec ?? codec.create())) };
}

const hasSameRest = ({ rest: a }: View, { rest: b }: View): boolean =>
  a?.spec === b?.spec || a?.text() === b?.text();

function nodeView({ id, spec, status, description }: Node): View {
  return {
    id,
    name: description?.hostname ?? '',
    fields: {
      state: word(NodeStateNames, status?.state),
      // A READY node only has a message while it is slow.
      slow: status?.state === NodeState.READY && status.message !== '' ? 'true' : '',
      availability: word(AvailabilityNames, spec?.availability),
      role: word(NodeRoleNames, spec?.role),
    },
    rest: restOf(NodeSpec, spec),
    nodeId: id,
  };
}

function serviceView(service: Service): View {
  const { id, spec, updateStatus, autoscaleStatus } = service;
  const name = spec?.name ?? '';
  const replicas = spec?.mode?.kind === 'replicated' ? replicasOf(service) : undefined;
  const isRollback = (updateStatus?.state ?? 0) >= UpdateState.ROLLBACK_STARTED;
  const cause = isRollback ? updateStatus?.canaryCounts : undefined;
  return {
    id,
    name,
    fields: {
      image: mainContainer(name, spec?.task)?.image ?? '',
      ...(spec?.task?.standalone && { standalone: 'true' }),
      ...(replicas === undefined ? {} : { replicas: String(replicas) }),
      ...(autoscaleStatus === undefined ? {} : { autoscale: autoscaleStatus.reason }),
      'autoscale-settings': wholeAutoscaleText(spec?.autoscale),
      updatestate: updateStatus === undefined ? '' : word(UpdateStateNames, updateStatus.state),
      ...(cause === undefined ? {} : { canary: canaryText(cause) }),
    },
    rest: restOf(ServiceSpec, spec),
    serviceId: id,
    serviceName: name,
  };
}

function volumeView(volume: Volume): View {
  const { id, spec, nodeId, move, lastBackup, disk, operation, standby, failover, mirror } = volume;
  const errors = [
    move,
    operation,
    volume.failedOperation,
    lastBackup,
    standby,
    volume.lastSnapshot,
    mirror,
  ];
  const backupAt = lastBackup?.atMs ?? 0;
  return {
    id,
    name: spec?.name ?? '',
    fields: {
      node: nodeId,
      'moving-to': move?.nodeId ?? '',
      error: errors.find((one) => one?.error)?.error ?? '',
      size: disk === undefined ? '' : String(disk.sizeBytes),
      operation: operation === undefined ? '' : word(VolumeOperationKindNames, operation.kind),
      standby: standby?.nodeId ?? '',
      'second-copy': mirror?.secondaryId ?? '',
      'current-copies': mirror === undefined ? '' : String(currentCopies(volume)),
      takeover: mirror?.failoverAtMs
        ? `${compactTime(mirror.failoverAtMs)}: ${secondCopyTookOver}`
        : '',
      failover:
        failover === undefined ? '' : `${compactTime(failover.atMs)}: ${failoverText(volume)}`,
      // oxlint-disable-next-line no-restricted-globals -- It converts a time, and reads no clock.
      backup: backupAt === 0 ? '' : new Date(backupAt).toISOString(),
    },
    rest: restOf(VolumeSpec, spec),
  };
}

const fileView = ({ id, spec, revision }: Secret | Config): View => ({
  id,
  name: spec?.name ?? '',
  fields: { revision: String(revision) },
});

function viewOf(object: Exclude<WatchObject, { readonly kind: 'task' | 'alert' }>): View {
  switch (object.kind) {
    case 'node':
      return nodeView(object.node);
    case 'service':
      return serviceView(object.service);
    case 'network':
      return {
        id: object.network.id,
        name: object.network.spec?.name ?? '',
        fields: { error: object.network.error },
        rest: restOf(NetworkSpec, object.network.spec),
      };
    case 'volume':
      return volumeView(object.volume);
    case 'secret':
      return fileView(object.secret);
    case 'config':
      return fileView(object.config);
    default:
      throw new Error('unknown kind of object');
  }
}

function withoutEmpty(fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ''));
}

/** `image.new` and `image.old` for each field that has changed. */
function changesOf(old: Fields, next: Fields): Fields {
  const names = Object.keys({ ...old, ...next }).filter((name) => old[name] !== next[name]);
  return withoutEmpty(
    Object.fromEntries(
      names.flatMap((name) => [
        [`${name}.new`, next[name] ?? ''],
        [`${name}.old`, old[name] ?? ''],
      ]),
    ),
  );
}

const actions: Readonly<Record<number, string>> = {
  [WatchEventKind.CREATE]: 'create',
  [WatchEventKind.UPDATE]: 'update',
  [WatchEventKind.REMOVE]: 'remove',
};

const wordsOf = (names: Readonly<Record<number, string>>): readonly string[] =>
  Object.values(names).map((name) => name.toLowerCase());

/** Every `action` of an event, and the one that stands for all changes of health. */
export const eventActions: readonly string[] = [
  ...new Set([
    ...Object.values(actions),
    'rotate',
    'restart',
    ...wordsOf(TaskStateNames),
    'health_status',
    ...wordsOf(HealthStateNames).map((state) => `health_status: ${state}`),
    ...wordsOf(AlertStateNames),
  ]),
].filter((action) => !action.endsWith('unspecified'));

const stateOf = (task: Task | undefined): TaskState => task?.status?.state ?? TaskState.NEW;

const healthOf = (task: Task | undefined): ReadonlyMap<string, number> =>
  new Map(
    (task?.status?.containers ?? []).flatMap(({ name, health }) =>
      health === undefined ? [] : [[name, health.state] as const],
    ),
  );

/** Actions and attributes of a changed task: its new state, and the health and restarts of its containers. */
function taskChanges(task: Task, old: Task | undefined): readonly (readonly [string, Fields])[] {
  const found: (readonly [string, Fields])[] = [];
  const before = healthOf(old);
  for (const { name, health } of task.status?.containers ?? []) {
    if (health === undefined || health.state === before.get(name)) continue;
    const output = health.failures.at(-1)?.output ?? '';
    const action = `health_status: ${word(HealthStateNames, health.state)}`;
    found.push([action, { container: name, output }]);
  }
  for (const { name, restarts, exitCode } of task.status?.containers ?? []) {
    const known = old?.status?.containers.find((one) => one.name === name)?.restarts;
    if (restarts === undefined || restarts.count === known?.count) continue;
    const error = task.status?.localRestarts?.lastReason ?? '';
    const count = String(restarts.count);
    found.push(['restart', { container: name, count, error, exitCode: String(exitCode ?? '') }]);
  }
  const state = stateOf(task);
  if (state === stateOf(old)) return found;
  const exitCode = task.status?.containers.find((one) => one.exitCode !== undefined)?.exitCode;
  const error = task.status?.error ?? '';
  const attributes = { error, exitCode: exitCode === undefined ? '' : String(exitCode) };
  return [...found, [word(TaskStateNames, state), attributes]];
}

function taskEvents(kind: number, task: Task, old: Task | undefined, atMs: number): ClusterEvent[] {
  const common = {
    image: mainContainer(task.serviceName, task.spec)?.image ?? '',
    name: `${task.serviceName}.${task.slot > 0 ? task.slot : task.nodeId}`,
    node: task.nodeId,
    ...(task.spec?.standalone && { standalone: 'true' }),
  };
  const { id, serviceId, serviceName, nodeId } = task;
  const changes =
    kind === WatchEventKind.UPDATE ? taskChanges(task, old) : [[actions[kind] ?? '', {}] as const];
  return changes.map(([action, fields]) => ({
    ...{ type: 'task', action, id, atMs, serviceId, serviceName, nodeId },
    attributes: withoutEmpty({ ...common, ...fields }),
  }));
}

/** One when it fires, and one when it is resolved. Its cause is left out: it may quote the output of a task. */
function alertEvents(alert: Alert, old: Alert | undefined, atMs: number): ClusterEvent[] {
  const { id, kind, state, severity, summary, object } = alert;
  if (state === old?.state) return [];
  const { type = '', id: objectId = '', name = '' } = object ?? {};
  const fields = { name: kind, severity: word(AlertSeverityNames, severity), summary };
  return [
    {
      ...{ type: 'alert', action: word(AlertStateNames, state), id, atMs },
      attributes: withoutEmpty({ ...fields, object: `${type} ${name}`.trim() }),
      serviceId: type === 'service' ? objectId : '',
      serviceName: type === 'service' ? name : '',
      nodeId: type === 'node' ? objectId : '',
    },
  ];
}

const isReplaced = (object: WatchObject): boolean =>
  (object.kind === 'secret' && object.secret.isReplaced) ||
  (object.kind === 'config' && object.config.isReplaced);

const isRotated = (object: WatchObject): boolean =>
  (object.kind === 'secret' && object.secret.revision > 1) ||
  (object.kind === 'config' && object.config.revision > 1);

/** The events for one change from a detailed watch; none if only internal bookkeeping has changed. */
export function eventsOf({ kind, object, previous }: WatchEvent, atMs: number): ClusterEvent[] {
  // A replaced revision of a secret or config: the event is reported for the new revision.
  if (object === undefined || isReplaced(object)) return [];
  const old = previous?.object;
  if (object.kind === 'task')
    return taskEvents(kind, object.task, old?.kind === 'task' ? old.task : undefined, atMs);
  if (object.kind === 'alert') {
    const before = old?.kind === 'alert' ? old.alert : undefined;
    return kind === WatchEventKind.REMOVE ? [] : alertEvents(object.alert, before, atMs);
  }
  const next = viewOf(object);
  const before = old?.kind === object.kind ? viewOf(old) : undefined;
  const isUpdate = kind === WatchEventKind.UPDATE && before !== undefined;
  const changes = isUpdate ? changesOf(before.fields, next.fields) : withoutEmpty(next.fields);
  if (isUpdate && Object.keys(changes).length === 0 && hasSameRest(before, next)) return [];
  const action = kind === WatchEventKind.CREATE && isRotated(object) ? 'rotate' : actions[kind];
  const { id, name, serviceId = '', serviceName = '', nodeId = '' } = next;
  return [
    {
      ...{ type: object.kind, action: action ?? 'update', id, atMs },
      ...{
        serviceId,
        serviceName,
        nodeId,
        attributes: { ...changes, name },
      },
    },
  ];
}
