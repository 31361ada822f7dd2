/** Finds containers by Docker's rules, and follows their changes. */
import { listServices, listTasks, taskName } from '#client/lists';
import { isTransient, reconnectDelayMs, reconnectMax } from '#client/reconnect';
import { hasCode, sleep } from '#lib';
import { ControlService, TaskState, WatchEventKind } from '#proto';
import type { Service, Task } from '#proto';
import { badRequest, conflict, notFound } from '../http/errors.ts';
import type { DockerRequest } from '../http/route.ts';
import { containerOfJob, containerOfTask, containersOf, hasContainer } from './container.ts';
import { isRunJob, mayBeOfRunJob, stateOf } from './container.ts';
import type { Container } from './container.ts';
import { objectIdOf } from './ids.ts';

type Caller = Pick<DockerRequest, 'connection'>;

export async function ifFound<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (hasCode(error, 'NOT_FOUND')) return undefined;
    throw error;
  }
}

/** Whole ids by the short ids of earlier lists, so that a command with a short id need not list all tasks. Only a hint. */
const wholeIds = new Map<string, string>();
const wholeIdsMax = 10_000;

function rememberIds(containers: readonly Container[]): void {
  if (wholeIds.size + containers.length > wholeIdsMax) wholeIds.clear();
  if (containers.length > wholeIdsMax) return;
  for (const { id } of containers) {
    const short = id.slice(0, 12);
    wholeIds.set(short, (wholeIds.get(short) ?? id) === id ? id : 'ambiguous');
  }
}

export async function listContainers({ connection }: Caller): Promise<readonly Container[]> {
  const [{ services }, tasks] = await Promise.all([
    listServices(connection),
    listTasks(connection, { includeHistory: true }),
  ]);
  const containers = containersOf(services, tasks);
  rememberIds(containers);
  return containers;
}

/** `ref`: the whole id or name. */
async function byJob({ connection }: Caller, ref: string): Promise<Container | undefined> {
  const { service } = (await ifFound(connection.call(ControlService.getService, { ref }))) ?? {};
  if (service === undefined || service.isRemoving || !isRunJob(service)) return undefined;
  if (service.id !== ref && service.spec?.name !== ref) return undefined;
  const tasks = await ifFound(
    listTasks(connection, { serviceRef: service.id, includeHistory: true }),
  );
  return tasks && containerOfJob(service, tasks);
}

/** The name of a slot means its newest task, unless only an older one runs, as during or after a failed start-first update. */
async function taskOf({ connection }: Caller, ref: string): Promise<Task | undefined> {
  const { task } = (await ifFound(connection.call(ControlService.getTask, { ref }))) ?? {};
  const runs = ({ status }: Task): boolean => status?.state === TaskState.RUNNING;
  if (task === undefined || runs(task)) return task;
  const [, ...parts] = ref.split('.');
  const last = parts.at(-1) ?? ref;
  if (task.id === last || (parts.length > 1 && task.id.startsWith(last))) return task;
  const others = await ifFound(listTasks(connection, { serviceRef: task.serviceId }));
  return others?.find((one) => runs(one) && taskName(one) === taskName(task)) ?? task;
}

async function byTask(caller: Caller, ref: string): Promise<Container | undefined> {
  const task = await taskOf(caller, ref);
  if (task === undefined || !hasContainer(task)) return undefined;
  const job = mayBeOfRunJob(task) ? await byJob(caller, task.serviceId) : undefined;
  return job ?? containerOfTask(task);
}

async function lookUp(caller: Caller, ref: string): Promise<Container | undefined> {
  const id = objectIdOf(ref);
  if (id !== undefined) return (await byTask(caller, id)) ?? (await byJob(caller, id));
  if (!/^\w[\w.-]{0,254}$/.test(ref)) return undefined;
  // SERVICE.SLOT.TASK, or the name of a task, SERVICE.SLOT.
  if (ref.includes('.')) return byTask(caller, /^.+\..+\.(\w{25})$/.exec(ref)?.[1] ?? ref);
  const named = await byJob(caller, ref).catch((error: unknown) => {
    // It is also the beginning of several services' ids.
    if (!hasCode(error, 'INVALID_ARGUMENT')) throw error;
  });
  if (named?.name === ref) return named;
  if (!/^[0-9a-f]+$/.test(ref)) return undefined;
  const whole = wholeIds.get(ref) ?? '';
  const hinted = objectIdOf(whole) === undefined ? undefined : await lookUp(caller, whole);
  if (hinted?.id === whole) return hinted;
  const matches = (await listContainers(caller)).filter((one) => one.id.startsWith(ref));
  if (matches.length > 1) throw badRequest(`multiple IDs found with provided prefix: ${ref}`);
  return matches[0];
}

export async function findContainer(request: DockerRequest): Promise<Container> {
  const found = await lookUp(request, request.ref.replace(/^\//, ''));
  if (found === undefined) throw notFound(`No such container: ${request.ref}`);
  return found;
}

export type RunningContainer = Container & { readonly task: Task };

export const isRunning = (container: Container): container is RunningContainer =>
  stateOf(container) === 'running';

export function refuseStarting(container: Container): void {
  if (container.task?.status?.state === TaskState.STARTING && stateOf(container) !== 'exited')
    throw conflict(
      `container ${container.id} is starting: try again when its health check has passed and it listens on its published ports, which are awaited for up to 30 s`,
    );
}

export const findRunning = async (request: DockerRequest): Promise<RunningContainer> =>
  requireRunning(await findContainer(request));

export function requireRunning(container: Container): RunningContainer {
  if (isRunning(container)) return container;
  if (stateOf(container) === 'restarting')
    throw conflict(`Container ${container.id} is restarting, wait until the container is running`);
  refuseStarting(container);
  throw conflict(`container ${container.id} is not running`);
}

/** The container now, and after each change of its service. Ends when it has been removed. */
export async function* watchContainer(
  { connection, clock, signal }: Pick<DockerRequest, 'connection' | 'clock' | 'signal'>,
  { serviceId, job: isJob, task: own }: Container,
): AsyncGenerator<Container, undefined> {
  for (let tries = 0; ; tries++) {
    const tasks = new Map<string, Task>();
    let job: Service | undefined;
    try {
      const changes = connection.stream(ControlService.watch, { serviceRef: serviceId }, signal);
      for await (const { events, hasMore } of changes) {
        tries = 0;
        for (const { kind, object } of events) {
          const isRemoved = kind === WatchEventKind.REMOVE;
          if (object?.kind === 'service') job = isRemoved ? undefined : object.service;
          // The end of a job's task stays known while the job is being removed.
          else if (object?.kind === 'task' && isRemoved && !isJob) tasks.delete(object.task.id);
          else if (object?.kind === 'task' && !isRemoved) tasks.set(object.task.id, object.task);
        }
        if (hasMore) continue;
        const task = tasks.get(own?.id ?? '');
        const now = isJob
          ? job && containerOfJob(job, [...tasks.values()])
          : task && containerOfTask(task);
        if (now === undefined) return undefined;
        yield now;
      }
    } catch (error) {
      if (hasCode(error, 'NOT_FOUND')) return undefined;
      if (!isTransient(error) || signal.aborted || tries >= reconnectMax) throw error;
    }
    await sleep(clock, reconnectDelayMs, signal);
  }
}

/** Undefined if the container is removed first. */
export async function untilContainer(
  context: Parameters<typeof watchContainer>[0],
  container: Container,
  test: (now: Container) => boolean,
): Promise<Container | undefined> {
  for await (const now of watchContainer(context, container)) if (test(now)) return now;
  return undefined;
}
