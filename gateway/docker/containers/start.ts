/** `docker start`, `restart` and `attach`. */
import { ClusterError, hasCode, withDeadline } from '#lib';
import {
  ControlService,
  ExecStart,
  LogOptions,
  TaskState,
  isForCopying,
  isStandalone,
} from '#proto';
import type { ServiceSpec } from '#proto';
import { editContainer } from '#spec/service/edit';
import { endingWith } from '../connections.ts';
import { badRequest, conflict, disconnected, unsupported } from '../http/errors.ts';
import { empty, frame, hijack } from '../http/reply.ts';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { hasRunFlag, isUnstarted, startErrorOf, stateOf, statusOf } from './container.ts';
import type { Container } from './container.ts';
import { findContainer, ifFound, untilContainer } from './find.ts';
import { logOutput } from './logs.ts';
import { noInput, programOutput } from './programs.ts';
import { sizeOf } from './sessions.ts';
import type { Attachment, Attachments } from './sessions.ts';
import { stopContainer, stopOptionsOf } from './stop.ts';
import { disableRestarts, hasRestartPolicy, runOf, schedulingMsMax } from './update-job.ts';
import { updateJob, withCompletions, withJobConfig, withNewRun } from './update-job.ts';

/** With --rm, the managers remove the job this long after its end, unless a request has. A client may still be reading. */
const removedAfterMs = { attached: 60_000, detached: 1_000 };

/**
 * Whether a client that attaches before the start gets the process's own input and output, which end with that client. One
 * that should outlive its client is followed through its log, unless it has input.
 */
function isPiped(container: Container): boolean {
  if (container.main.labels['com.docker.compose.oneoff'] === 'False') return false;
  return hasRunFlag(container, 'stdin') || !hasRestartPolicy(container);
}

function startedSpec(container: Container, given: ServiceSpec, isAttached: boolean): ServiceSpec {
  const spec = editContainer(given, (one) => ({ ...one, isAttached }));
  const ttlMs = hasRunFlag(container, 'rm')
    ? removedAfterMs[isAttached ? 'attached' : 'detached']
    : undefined;
  return withJobConfig(withNewRun(spec, 'start'), { ttlMs });
}

/** Why the container has not started in this run; undefined if it has. */
async function awaitStart(request: DockerRequest, container: Container, run: number) {
  let reason = '';
  const isOver = (one: Container): boolean => runOf(one.job) >= run && stateOf(one) !== 'created';
  const assigned = untilContainer(request, container, (one) => {
    reason = one.task?.status?.error || one.task?.status?.message || 'it has no task';
    return isOver(one) || (runOf(one.job) >= run && Boolean(one.task?.nodeId));
  });
  try {
    await withDeadline(request.clock, schedulingMsMax, 'scheduling', assigned);
  } catch (error) {
    if (!hasCode(error, 'DEADLINE_EXCEEDED')) throw error;
    if (!isUnstarted(container)) await disableRestarts(request, container);
    else
      await updateJob(request, container, (spec) =>
        withJobConfig(withCompletions(spec, 0), { ttlMs: undefined }),
      );
    return `no node can run the container: ${reason}`;
  }
  const now = await untilContainer(request, container, isOver);
  if (now === undefined) return 'the container has been removed';
  if (stateOf(now) === 'running' || statusOf(now)?.exitCode !== undefined) return undefined;
  // As in Docker, the policy applies only to a container that has started.
  if (hasRestartPolicy(now)) await disableRestarts(request, now);
  return startErrorOf(now) || 'the container did not start';
}

/** After a start that has failed. `docker run --rm` shows the error only when the container is gone. */
async function removeIfAsked({ detached }: DockerRequest, container: Container): Promise<void> {
  if (hasRunFlag(container, 'rm'))
    await ifFound(detached.call(ControlService.removeService, { ref: container.serviceId }));
}

/** After these, the container certainly has not started. */
const refusals = [
  'FAILED_PRECONDITION',
  'INVALID_ARGUMENT',
  'INVALID_SPEC',
  'ALREADY_EXISTS',
  'NOT_FOUND',
] as const;

/** False if it runs already, or another request has started it. */
async function start(request: DockerRequest, container: Container, isAttached: boolean) {
  if (!isUnstarted(container) && stateOf(container) !== 'exited') return false;
  const started = await updateJob(request, container, (spec, job) =>
    runOf(job) === runOf(container.job) ? startedSpec(container, spec, isAttached) : undefined,
  ).catch(async (error: unknown) => {
    if (refusals.some((code) => hasCode(error, code))) await removeIfAsked(request, container);
    throw error;
  });
  if (started === undefined) return false;
  const failure = await awaitStart(request, container, runOf(started));
  if (failure === undefined) return true;
  await removeIfAsked(request, container);
  throw badRequest(failure);
}

function requireRestartable({ job, spec }: Container): void {
  if (job === undefined)
    throw unsupported('starting a task again', "use 'docker service update --force'");
  if (!isStandalone(spec))
    throw unsupported(
      'starting a container from before cluster version 6 again',
      "use 'docker rm' and 'docker run', with its data in a volume",
    );
}

async function startContainer(request: DockerRequest, attachments: Attachments): Promise<Reply> {
  if (request.query.text('checkpoint') !== '')
    throw unsupported('checkpoints', 'keep data in a volume');
  const container = await findContainer(request);
  if (stateOf(container) === 'exited') requireRestartable(container);
  const isAttached = isPiped(container) && attachments.find(request, container.id) !== undefined;
  return empty((await start(request, container, isAttached)) ? 204 : 304);
}

async function restartContainer(given: DockerRequest): Promise<Reply> {
  const container = await findContainer(given);
  requireRestartable(container);
  const end = new AbortController();
  // A client that leaves must not leave the container stopped.
  const request = {
    ...given,
    connection: endingWith(given.detached, end.signal),
    signal: end.signal,
  };
  const stopping = stopOptionsOf(request, container);
  try {
    await updateJob(request, container, (spec) =>
      spec.job?.ttlMs === undefined ? undefined : withJobConfig(spec, { ttlMs: undefined }),
    );
    await stopContainer(request, container, stopping);
    await start(request, await findContainer({ ...request, ref: container.id }), false);
    return empty(204);
  } finally {
    end.abort(disconnected());
  }
}

/** The input and output of the container's process itself, from its start on. */
async function* attachedOutput(
  request: DockerRequest,
  container: Container,
  { terminal }: Attachment,
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const { query, connection } = request;
  const now = await untilContainer(
    request,
    container,
    (one) =>
      runOf(one.job) > runOf(container.job) &&
      !isForCopying(one.spec) &&
      (isPiped(one)
        ? (one.task?.status?.state ?? TaskState.NEW) >= TaskState.STARTING
        : stateOf(one) !== 'created'),
  );
  // The request for the start reports its failure.
  if (now?.task === undefined || now.task.status?.state === TaskState.REJECTED) return;
  if (!isPiped(now)) {
    yield* logOutput(request, now, LogOptions.create({ follow: true, isRaw: true }), 'latest');
    return;
  }
  if (!now.main.isAttached)
    throw conflict("another client has started the container: use 'docker logs -f'");
  const attaching = ExecStart.create({ ref: now.task.id, action: { kind: 'attach', attach: {} } });
  const hasInput = query.flag('stdin') && hasRunFlag(container, 'stdin');
  const io = { input: hasInput ? input : noInput(), started: terminal.started };
  try {
    for await (const { name, bytes } of programOutput(connection, attaching, io))
      if (query.flag(name)) yield container.main.tty ? bytes : frame(name, bytes);
  } catch (error) {
    if (!hasCode(error, 'RUNTIME_ERROR')) throw error;
    const ended = await untilContainer(request, container, (one) => stateOf(one) !== 'created');
    if (ended !== undefined && (statusOf(ended)?.pid || statusOf(ended)?.exitCode !== undefined))
      throw error;
  }
}

async function attach(request: DockerRequest, attachments: Attachments): Promise<Reply> {
  const { query } = request;
  const container = await findContainer(request);
  const { tty } = container.main;
  const follow = query.flag('stream');
  const isStopped =
    isStandalone(container.spec) && stateOf(container) === 'exited' && !query.flag('logs');
  if (follow && (isUnstarted(container) || isStopped)) {
    const attachment = attachments.add(request, container.id);
    return hijack(tty, (input) => attachedOutput(request, container, attachment, input));
  }
  const tail = query.flag('logs') ? undefined : 0;
  const refuseInput = (): void => {
    if (follow && query.flag('stdin') && hasRunFlag(container, 'stdin'))
      throw new ClusterError(
        'UNIMPLEMENTED',
        "Tessera does not support input for a container that has started: use 'docker exec -it', or 'docker attach --no-stdin'",
      );
  };
  // The stream of a terminal cannot fail: after its end, the CLI would wait for the container's.
  if (tty) refuseInput();
  return hijack(tty, () => {
    // In the stream, since Go's clients do not show the text of a refused upgrade.
    refuseInput();
    return logOutput(request, container, LogOptions.create({ follow, tail, isRaw: true }));
  });
}

export const startRoutes = (attachments: Attachments): Routes => ({
  'POST /containers/{ref}/start': (request) => startContainer(request, attachments),
  'POST /containers/{ref}/restart': restartContainer,
  'POST /containers/{ref}/attach': (request) => attach(request, attachments),

  async 'POST /containers/{ref}/resize'(request) {
    const size = sizeOf(request.query);
    const attachment = attachments.find(request, (await findContainer(request)).id);
    if (attachment === undefined)
      throw unsupported('resizing a terminal that was started detached', "use 'docker exec -it'");
    attachment.terminal.resize(size);
    return empty();
  },
});
