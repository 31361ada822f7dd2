/** `docker stop`, `kill`, `wait`, `rm` and `container prune`. As in Swarm, a service replaces a task that has been stopped. */
import { hasCode, messageOf, signalNames, withDeadline } from '#lib';
import type { Ms } from '#lib';
import { ControlService, isStandalone } from '#proto';
import { endingWith } from '../connections.ts';
import { badRequest, conflict, unlessRefused, unsupported } from '../http/errors.ts';
import { empty, json, jsonLines } from '../http/reply.ts';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { removeAnonymousVolumes } from '../objects/anonymous-volumes.ts';
import { isPruned, untilMsOf } from '../objects/prune-filters.ts';
import { stopGracePeriodMs } from '../specs/names.ts';
import { labelsOf } from './config-json.ts';
import { exitCodeOf, hasRunFlag, isUnstarted, processStateOf } from './container.ts';
import { isRunActive, stateOf, statusOf } from './container.ts';
import type { Container } from './container.ts';
import { findContainer, ifFound, isRunning, listContainers } from './find.ts';
import { requireRunning, untilContainer, watchContainer } from './find.ts';
import type { RunningContainer } from './find.ts';
import { runSilently, startIn } from './programs.ts';
import type { Attachments } from './sessions.ts';
import { disableRestarts, hasRestartPolicy } from './update-job.ts';

const killMsMax: Ms = 30_000;
const graceMsMax: Ms = 24 * 3_600_000;

/** Undefined if the query has none. */
function signalOf({ query }: DockerRequest): string | undefined {
  const text = query.text('signal');
  if (text === '') return undefined;
  const name = signalNames[Number(text) - 1] ?? text.toUpperCase().replace(/^SIG/, '');
  if (signalNames.includes(name)) return `SIG${name}`;
  throw badRequest(`invalid signal: ${text}`);
}

/** An empty name is the container's stop signal. */
async function send({ detached }: DockerRequest, container: RunningContainer, name: string) {
  await runSilently(detached, startIn(container, { kind: 'signal', signal: { name } }));
}

/** Whether the process has ended in time. It goes on if the client leaves, so that a stop is completed. */
async function hasEnded({ detached, clock }: DockerRequest, container: Container, withinMs: Ms) {
  const late = new AbortController();
  const timer = clock.after(withinMs, () => late.abort());
  const { signal } = late;
  const pid = statusOf(container)?.pid;
  // A node that is cut off starts it again by itself.
  const isOver = (now: Container): boolean => !isRunning(now) || statusOf(now)?.pid !== pid;
  try {
    const context = { connection: endingWith(detached, signal), clock, signal };
    await untilContainer(context, container, isOver);
    return true;
  } catch (error) {
    if (signal.aborted) return false;
    throw error;
  } finally {
    timer.cancel();
  }
}

/** Sends the signal, and SIGKILL after `graceMs`. */
async function stop(
  request: DockerRequest,
  container: RunningContainer,
  name: string,
  graceMs: Ms,
) {
  const steps = [[name, graceMs] as const, ['SIGKILL', killMsMax] as const];
  for (const [signal, withinMs] of name === 'SIGKILL' ? steps.slice(1) : steps) {
    try {
      await send(request, container, signal);
    } catch (error) {
      // It has ended in the meantime.
      if (!hasCode(error, 'FAILED_PRECONDITION') && !hasCode(error, 'NOT_FOUND')) throw error;
    }
    if (await hasEnded(request, container, withinMs)) return;
  }
  throw conflict(`container ${container.id} has not ended after SIGKILL: see 'docker node ls'`);
}

interface StopOptions {
  /** Empty = the container's stop signal. */
  readonly signal: string;
  readonly graceMs: Ms;
}

export function stopOptionsOf(request: DockerRequest, { main }: Container): StopOptions {
  const seconds = request.query.integer('t');
  const own = main.stopGracePeriodMs ?? stopGracePeriodMs;
  const graceMs = seconds === undefined ? own : seconds < 0 ? graceMsMax : seconds * 1000;
  return { signal: signalOf(request) ?? '', graceMs: Math.min(graceMs, graceMsMax) };
}

/** Its restart policy does not start it again. False if it was not running. */
export async function stopContainer(
  request: DockerRequest,
  container: Container,
  { signal, graceMs }: StopOptions,
): Promise<boolean> {
  if (stateOf(container) === 'exited' || isUnstarted(container)) return false;
  let now: Container | undefined = container;
  if (isStandalone(container.spec) && stateOf(container) === 'created') {
    // As in Docker, a start is completed first. One that takes too long is given up below.
    const started = untilContainer(request, container, (one) => stateOf(one) !== 'created');
    await withDeadline(request.clock, killMsMax, 'the start', started).catch(() => undefined);
  }
  // Also without a restart policy, since that tells a stop from a failure. One with --rm leaves no failure behind.
  if (isStandalone(container.spec) && !(hasRunFlag(container, 'rm') && isRunning(container))) {
    await disableRestarts(request, container);
    // A restart may be under way: it either runs, or is given up with the run.
    const settled = untilContainer(
      request,
      container,
      (one) =>
        !isRunActive(one) || (one.job?.spec?.job?.isRestartDisabled === true && isRunning(one)),
    );
    now = await withDeadline(request.clock, killMsMax, 'stopping the container', settled);
  } else if (!isRunning(container))
    throw conflict(`container ${container.id} is starting: try again, or use 'docker rm -f'`);
  if (now !== undefined && isRunning(now)) await stop(request, now, signal, graceMs);
  return true;
}

const removeJob = ({ connection }: DockerRequest, { serviceId }: Container): Promise<unknown> =>
  ifFound(connection.call(ControlService.removeService, { ref: serviceId }));

/** So that its name is free when the answer arrives. */
async function removeIfAsked(request: DockerRequest, container: Container): Promise<void> {
  if (hasRunFlag(container, 'rm') && !container.main.isAttached)
    await removeJob(request, container);
}

async function wait(request: DockerRequest, attachments: Attachments): Promise<Reply> {
  const condition = request.query.text('condition') || 'not-running';
  if (!['not-running', 'next-exit', 'removed'].includes(condition))
    throw badRequest(`invalid condition: "${condition}"`);
  const container = await findContainer(request);
  const changes = watchContainer(request, container);
  // Before the header, after which the client starts the container.
  const { value: first } = await changes.next();
  const isOver = (now: Container): boolean => {
    if (now.job?.isRemoving === true && !isRunning(now)) return true;
    if (condition === 'not-running' && isUnstarted(now)) return true;
    if (processStateOf(now) !== 'exited')
      return condition === 'not-running' && stateOf(now) === 'exited';
    // Not in the middle of `docker restart`.
    if (condition === 'removed') return now.job?.spec?.job?.ttlMs !== undefined;
    if (condition === 'not-running' && stateOf(now) === 'exited') return true;
    return processStateOf(container) !== 'exited' || now.task?.id !== container.task?.id;
  };
  async function* result(): AsyncGenerator {
    let last = first ?? container;
    try {
      if (first !== undefined && !isOver(first))
        for await (last of changes) if (isOver(last)) break;
      if (condition === 'removed' && hasRunFlag(last, 'rm')) {
        await attachments.find(request, last.id)?.ended;
        await unlessRefused(removeJob(request, last));
      }
      yield { StatusCode: isRunning(last) ? 137 : exitCodeOf(last), Error: null };
    } catch (error) {
      yield { StatusCode: 125, Error: { Message: messageOf(error) } };
    } finally {
      await changes.return(undefined);
    }
  }
  return jsonLines(result());
}

export const stopRoutes = (attachments: Attachments): Routes => ({
  async 'POST /containers/{ref}/stop'(request) {
    const container = await findContainer(request);
    if (!(await stopContainer(request, container, stopOptionsOf(request, container))))
      return empty(304);
    await removeIfAsked(request, container);
    return empty(204);
  },

  async 'POST /containers/{ref}/kill'(request) {
    const name = signalOf(request) ?? 'SIGKILL';
    const found = await findContainer(request);
    const container = stateOf(found) === 'restarting' ? found : requireRunning(found);
    if (name === 'SIGKILL' || !isRunning(container)) {
      await stopContainer(request, container, { signal: name, graceMs: 0 });
      await removeIfAsked(request, container);
      return empty(204);
    }
    if (hasRestartPolicy(container) && name === (container.main.stopSignal || 'SIGTERM'))
      await disableRestarts(request, container);
    await send(request, container, name);
    return empty(204);
  },

  'POST /containers/{ref}/wait': (request) => wait(request, attachments),

  async 'DELETE /containers/{ref}'(request) {
    if (request.query.flag('link')) throw unsupported('links', 'use a network');
    const container = await findContainer(request);
    const state = stateOf(container);
    if (state === 'running' || state === 'restarting') {
      if (!request.query.flag('force'))
        throw conflict(
          `cannot remove container "/${container.name}": container is ${state}: stop the container before removing or force remove`,
        );
      // Removing a job stops its task too, also where no signal arrives.
      await stopContainer(request, container, { signal: 'SIGKILL', graceMs: 0 }).catch(
        (error: unknown) => {
          if (container.job === undefined) throw error;
        },
      );
    } else if (container.job === undefined)
      throw unsupported(
        'removing the ended task of a service',
        "the cluster removes it, see 'docker swarm update --task-history-limit'",
      );
    if (container.job !== undefined) await removeJob(request, container);
    if (request.query.flag('v'))
      await removeAnonymousVolumes(request, [...container.anonymousVolumes.values()]);
    return empty(204);
  },

  async 'POST /containers/prune'(request) {
    const filters = request.query.filters(['label', 'label!', 'until']);
    const untilMs = untilMsOf(filters, request.clock.now());
    const ended = (await listContainers(request)).filter(
      (one) =>
        one.job !== undefined &&
        (stateOf(one) === 'exited' || isUnstarted(one)) &&
        one.createdAtMs < untilMs &&
        isPruned(filters, labelsOf(one)),
    );
    for (const container of ended) await removeJob(request, container);
    return json({ ContainersDeleted: ended.map(({ id }) => id), SpaceReclaimed: 0 });
  },
});
