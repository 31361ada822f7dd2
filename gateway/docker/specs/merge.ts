/**
 * Applies a spec of Docker's to an existing service. What the client has read and what it has written are both translated,
 * and only their difference is applied. So whatever Docker cannot express stays, and a field that the client did not touch
 * keeps its stored form and replaces no task. Pure.
 */
import { DnsConfig, EndpointSpec, HealthCheck, Placement, ResourceRequirements } from '#proto';
import { Resources, RestartPolicy, SecurityOptions, TaskSpec, mainContainer } from '#proto';
import type { ContainerSpec, ServiceSpec } from '#proto';
import { specFromDocker, updateFromDocker } from './from-docker.ts';
import { isSame } from './is-same.ts';
import type { DockerSpec } from './schema.ts';
import { shownMounts, withTaskSocket } from './task-socket.ts';

type Fields = Readonly<Record<string, unknown>>;

const usualUpdate = updateFromDocker({ Parallelism: 1 });

/** The messages that are merged field by field, and what each means when it is unset. Other values are replaced whole. */
const messages: Readonly<Record<string, object>> = {
  task: TaskSpec.create(),
  update: usualUpdate,
  rollback: usualUpdate,
  endpoint: EndpointSpec.create(),
  resources: ResourceRequirements.create(),
  limits: Resources.create(),
  reservations: Resources.create(),
  restart: RestartPolicy.create(),
  placement: Placement.create(),
  dns: DnsConfig.create(),
  security: SecurityOptions.create(),
  health: HealthCheck.create(),
};

/** The lists that are merged item by item, and the fields that identify an item. */
const lists: Readonly<Record<string, readonly string[]>> = {
  containers: [],
  mounts: ['source', 'target'],
  networks: ['network'],
  ports: ['protocol', 'targetPort', 'publishedPort'],
  secrets: ['name', 'target', 'env'],
  configs: ['name', 'target', 'env'],
  ulimits: ['name'],
};

/** Their order has no meaning, and `docker service update` sorts them. */
const unordered = new Set(['mounts', 'ulimits']);

/** `read` and `stored` have the same items in the same order. */
function mergeList(name: string, read: Fields[], written: Fields[], stored: Fields[]): Fields[] {
  const keyOf = (item: Fields): string => JSON.stringify(lists[name]?.map((key) => item[key]));
  const keys: (string | undefined)[] = read.map(keyOf);
  const items = written.map((item) => {
    const at = keys.indexOf(keyOf(item));
    const [before, own] = [read[at], stored[at]];
    if (before === undefined || own === undefined) return { at: stored.length, item };
    keys[at] = undefined;
    return { at, item: mergeFields(before, item, own) };
  });
  if (unordered.has(name)) items.sort((a, b) => a.at - b.at);
  return items.map(({ item }) => item);
}

function mergeValue(name: string, read: unknown, written: unknown, stored: unknown): unknown {
  if (isSame(read, written)) return stored;
  if (name in lists)
    return mergeList(name, read as Fields[], written as Fields[], stored as Fields[]);
  const unset = messages[name];
  if (unset === undefined) return written;
  const whole = (value: unknown): Fields => (value ?? unset) as Fields;
  const merged = mergeFields(whole(read), whole(written), whole(stored));
  return written === undefined && isSame(merged, unset) ? undefined : merged;
}

function mergeFields(read: Fields, written: Fields, stored: Fields): Fields {
  const merged = { ...stored };
  for (const name of new Set([...Object.keys(read), ...Object.keys(written)]))
    merged[name] = mergeValue(name, read[name], written[name], stored[name]);
  return merged;
}

/** They tell which container of a task is the main one. */
const composeLabels = ['com.docker.compose.project', 'com.docker.compose.service'];

function withComposeLabels(next: ContainerSpec, { labels }: ContainerSpec): ContainerSpec {
  const kept = Object.entries(labels).filter(([key]) => composeLabels.includes(key));
  return { ...next, labels: { ...Object.fromEntries(kept), ...next.labels } };
}

/** A service that has a back-off keeps it when its delay changes. */
function withBackoff(next: RestartPolicy, stored: RestartPolicy | undefined): RestartPolicy {
  const delayMaxMs = stored?.delayMaxMs;
  if (delayMaxMs === undefined) return { ...next, delayMaxMs };
  if (delayMaxMs === stored?.delayMs) return next;
  return { ...next, delayMaxMs: Math.max(delayMaxMs, next.delayMs ?? 0) };
}

/** `read`: how `stored` is shown to clients. */
export function mergedSpec(
  stored: ServiceSpec,
  read: DockerSpec,
  written: DockerSpec,
): ServiceSpec {
  const { task = TaskSpec.create() } = stored;
  const main = mainContainer(stored.name, task);
  const merged = mergeFields(
    { ...specFromDocker(read) },
    { ...specFromDocker(written) },
    { ...stored, task: { ...task, containers: [main && { ...main, mounts: shownMounts(main) }] } },
  ) as unknown as ServiceSpec;
  const { task: next = task } = merged;
  const placed = (containers: readonly ContainerSpec[]): readonly ContainerSpec[] =>
    containers.map((one) =>
      one === main ? withComposeLabels(withTaskSocket(next.containers[0] ?? one, one), one) : one,
    );
  // Docker's settings do not tell a default from a choice, so changed ones count as chosen.
  const isChosen = !isSame([merged.update, merged.rollback], [stored.update, stored.rollback]);
  return {
    ...merged,
    ...(isChosen && merged.automaticUpdate ? { automaticUpdate: undefined } : {}),
    task: {
      ...next,
      containers: placed(task.containers),
      initContainers: placed(task.initContainers),
      restart: next.restart && withBackoff(next.restart, task.restart),
    },
  };
}

/** The API version that has added a field of the task template. */
const addedIn: readonly (readonly [number, string])[] = [
  [25, 'ForceUpdate ContainerSpec.Hostname ContainerSpec.Hosts ContainerSpec.DNSConfig'],
  [25, 'ContainerSpec.Healthcheck ContainerSpec.Secrets ContainerSpec.TTY'],
  [28, 'ContainerSpec.StopSignal ContainerSpec.ReadOnly Placement.Preferences'],
  [29, 'ContainerSpec.Healthcheck.StartPeriod'],
  [30, 'ContainerSpec.Configs Placement.Platforms'],
  [32, 'Resources.Reservations.GenericResources'],
  [37, 'ContainerSpec.Init'],
  [40, 'ContainerSpec.Sysctls Placement.MaxReplicas'],
  [41, 'ContainerSpec.CapabilityAdd ContainerSpec.CapabilityDrop ContainerSpec.Ulimits'],
  [41, 'Resources.Limits.Pids'],
  [44, 'ContainerSpec.Healthcheck.StartInterval ContainerSpec.Privileges.NoNewPrivileges'],
  [44, 'ContainerSpec.Privileges.Seccomp ContainerSpec.Privileges.AppArmor'],
  [46, 'ContainerSpec.OomScoreAdj'],
];

function filled(written: unknown, read: unknown, [name, ...rest]: readonly string[]): unknown {
  if (name === undefined || read === undefined) return written ?? read;
  const own = written as Fields | undefined;
  const inner = filled(own?.[name], (read as Fields)[name], rest);
  return inner === undefined ? written : { ...own, [name]: inner };
}

/** Subpaths came with version 45. Without its subpath, a mount would show the whole volume. */
function withSubpaths(read: DockerSpec, written: DockerSpec): DockerSpec {
  const { TaskTemplate: task } = written;
  const before = read.TaskTemplate?.ContainerSpec?.Mounts ?? [];
  if (task?.ContainerSpec?.Mounts === undefined) return written;
  const Mounts = task.ContainerSpec.Mounts.map((mount) => {
    const old = before.find((one) => one.Source === mount.Source && one.Target === mount.Target);
    return filled(mount, old, ['VolumeOptions', 'Subpath']) as typeof mount;
  });
  return {
    ...written,
    TaskTemplate: { ...task, ContainerSpec: { ...task.ContainerSpec, Mounts } },
  };
}

/** A client drops the fields that its version of the API does not have. They are taken from `read`. */
export function withNewerFields(
  version: number,
  read: DockerSpec,
  written: DockerSpec,
): DockerSpec {
  let spec: unknown = version < 45 ? withSubpaths(read, written) : written;
  for (const [since, paths] of addedIn)
    for (const path of version < since ? paths.split(' ') : [])
      spec = filled(spec, read, ['TaskTemplate', ...path.split('.')]);
  return spec as DockerSpec;
}
