/** The routes of tasks. */
import { listTasks, taskName } from '#client/lists';
import { ControlService, PublishMode, TaskState, TaskStateNames, mainContainer } from '#proto';
import type { Service, Task, TaskSpec } from '#proto';
import { containerIdOf } from '../containers/ids.ts';
import { badRequest, notFound, replacing } from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { metaJson, timeText } from '../http/times.ts';
import { attachmentJson, networksById } from '../objects/network-json.ts';
import type { NetworksById } from '../objects/network-json.ts';
import { isSame } from '../specs/is-same.ts';
import { portToDocker, taskToDocker } from '../specs/to-docker.ts';
import { findService } from './find-service.ts';

/** With more services in a filter, one list of all tasks is cheaper than a list for each. */
const separateListsMax = 4;
const filterValuesMax = 1_000;

const stateText = (state: TaskState): string => TaskStateNames[state]?.toLowerCase() ?? '';

function statusJson({ id, serviceName, spec, status }: Task) {
  const name = mainContainer(serviceName, spec)?.name;
  const container = status?.containers.find((one) => one.name === name);
  const ports = (status?.ports ?? []).filter(({ mode }) => mode === PublishMode.HOST);
  return {
    Timestamp: timeText(status?.changedAtMs ?? 0),
    State: stateText(status?.state ?? TaskState.NEW),
    Message: status?.message,
    Err: status?.error ? `${container?.exitCode ? 'task: ' : ''}${status.error}` : undefined,
    ContainerStatus: container && {
      ContainerID: containerIdOf(id),
      PID: container.exitCode === undefined ? container.pid : 0,
      ExitCode: container.exitCode ?? 0,
    },
    PortStatus: { Ports: ports.length === 0 ? undefined : ports.map(portToDocker) },
  };
}

function taskJson(task: Task, networks: NetworksById) {
  const attachments = task.networks.flatMap((one) => attachmentJson(networks, one));
  return {
    ID: task.id,
    ...metaJson(task.meta),
    Labels: {},
    Spec: taskToDocker(task.serviceName, task.spec, task.imageDigests),
    ServiceID: task.serviceId,
    // Docker counts the slots of a job from 0, and its CLI waits for that one.
    Slot: (task.jobRun > 0 ? Math.max(0, task.slot - 1) : task.slot) || undefined,
    NodeID: task.nodeId || undefined,
    Status: statusJson(task),
    DesiredState: stateText(task.desiredState),
    NetworksAttachments: attachments.length === 0 ? undefined : attachments,
    JobIteration: task.jobRun === 0 ? undefined : { Index: task.jobRun },
  };
}

/** Whether an update leaves the task alone. A change of only the placement or of ingress ports does. */
function upToDateTest({
  spec,
  specVersion,
  imageDigests,
  jobStatus,
}: Service): (task: Task) => boolean {
  const ports = (spec?.endpoint?.ports ?? []).filter(({ mode }) => mode === PublishMode.HOST);
  const bare = (task: TaskSpec | undefined): unknown => ({ ...task, placement: undefined });
  const known = new Map([[specVersion, true]]);
  return (task) => {
    const isCurrent =
      known.get(task.specVersion) ??
      isSame(
        [bare(task.spec), task.imageDigests, task.ports],
        [bare(spec?.task), imageDigests, ports],
      );
    known.set(task.specVersion, isCurrent);
    return isCurrent && task.jobRun === (jobStatus?.lastRun ?? 0);
  };
}

async function nodeIdOf({ connection }: DockerRequest, ref: string): Promise<string> {
  const found = connection.call(ControlService.getNode, { ref });
  const { node } = await replacing(found, 'NOT_FOUND', () => notFound(`node ${ref} not found`));
  return node?.id ?? '';
}

async function matchingTasks(request: DockerRequest): Promise<readonly Task[]> {
  const filters = request.query.filters([
    ...(['id', 'name', 'label', 'service', 'node'] as const),
    ...(['desired-state', 'runtime', '_up-to-date'] as const),
  ]);
  const [serviceRefs, nodeRefs] = [filters.values('service'), filters.values('node')];
  if (serviceRefs.length + nodeRefs.length > filterValuesMax)
    throw badRequest(`invalid filter: use at most ${filterValuesMax} services and nodes`);
  const states = Object.values(TaskStateNames).map((name) => name.toLowerCase());
  for (const state of filters.values('desired-state'))
    if (!states.includes(state)) throw badRequest(`Invalid desired-state filter: '${state}'`);
  const services = new Map<string, Service>();
  for (const ref of serviceRefs) {
    const service = await findService(request, ref);
    services.set(service.id, service);
  }
  const nodeIds: string[] = [];
  for (const ref of nodeRefs) nodeIds.push(await nodeIdOf(request, ref));
  const [first] = services.values();
  if (filters.has('_up-to-date') && services.size !== 1)
    throw badRequest("invalid filter '_up-to-date': use it with one service");
  const isUpToDate = first && filters.has('_up-to-date') ? upToDateTest(first) : () => true;

  const nodeRef = nodeIds.length === 1 ? (nodeIds[0] ?? '') : '';
  const isSeparate = services.size > 0 && services.size <= separateListsMax;
  const lists = (isSeparate ? [...services.keys()] : ['']).map((serviceRef) =>
    listTasks(request.connection, { serviceRef, nodeRef, includeHistory: true }),
  );
  return (await Promise.all(lists))
    .flat()
    .filter(
      (task) =>
        (services.size === 0 || services.has(task.serviceId)) &&
        (nodeIds.length === 0 || nodeIds.includes(task.nodeId)) &&
        filters.prefix('id', task.id) &&
        filters.prefix('name', `${taskName(task)}.${task.id}`) &&
        filters.labels('label', task.labels) &&
        filters.equals('desired-state', stateText(task.desiredState)) &&
        filters.equals('runtime', 'container') &&
        isUpToDate(task),
    );
}

export async function findTask({ connection, ref }: DockerRequest): Promise<Task> {
  const missing = (): Error => notFound(`task ${ref} not found`);
  const found = connection.call(ControlService.getTask, { ref });
  const { task } = await replacing(found, 'NOT_FOUND', missing);
  if (task === undefined) throw missing();
  return task;
}

export const taskRoutes: Routes = {
  async 'GET /tasks'(request) {
    const tasks = await matchingTasks(request);
    const hasAddresses = tasks.some(({ networks }) => networks.length > 0);
    const networks: NetworksById = hasAddresses
      ? await networksById(request.connection)
      : new Map();
    return json(tasks.map((task) => taskJson(task, networks)));
  },

  async 'GET /tasks/{ref}'(request) {
    return json(taskJson(await findTask(request), await networksById(request.connection)));
  },
};
