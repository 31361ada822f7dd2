/** `docker start` and `attach`. */
import { ClusterError, hasCode, withDeadline } from '#lib';
import type { Ms } from '#lib';
import { ControlService, ExecStart, JobConfig, LogOptions, ServiceSpec, TaskState } from '#proto';
import { editContainer } from '#spec/service/edit';
import { badRequest, conflict, unsupported } from '../http/errors.ts';
import { empty, frame, hijack } from '../http/reply.ts';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { hasRunFlag, isUnstarted, startErrorOf, stateOf, statusOf } from './container.ts';
import type { Container } from './container.ts';
import { findContainer, ifFound, untilContainer } from './find.ts';
import { inputAdvice } from './job-spec.ts';
import { logOutput } from './logs.ts';
import { noInput, programOutput } from './programs.ts';
import { sizeOf } from './sessions.ts';
import type { Attachment, Attachments } from './sessions.ts';

/** With --rm, the managers remove the job this long after its end, unless a request has. A client may still be reading. */
const removedAfterMs = { attached: 60_000, detached: 1_000 };
const schedulingMsMax: Ms = 15_000;
const staleTriesMax = 5;

/** Sets the number of completions, unless it is so already. Returns whether it has. */
async function setStarted(
  { detached }: DockerRequest,
  container: Container,
  start: { readonly isAttached: boolean } | undefined,
): Promise<boolean> {
  const ref = container.serviceId;
  for (let tries = 1; ; tries++) {
    const { service } = await detached.call(ControlService.getService, { ref });
    if (isUnstarted({ ...container, job: service }) === (start === undefined)) return false;
    const { isAttached = false } = start ?? {};
    const stored = editContainer(ServiceSpec.create(service?.spec), (one) => ({
      ...one,
      isAttached,
    }));
    const isRemoved = start !== undefined && hasRunFlag(container, 'rm');
    const ttlMs = isRemoved ? removedAfterMs[isAttached ? 'attached' : 'detached'] : undefined;
    const replicatedJob = { completions: start === undefined ? 0 : 1, maxConcurrent: 1 };
    const spec: ServiceSpec = {
      ...stored,
      mode: { kind: 'replicatedJob', replicatedJob },
      job: JobConfig.create({ ...stored.job, ttlMs }),
    };
    try {
      const version = service?.meta?.version ?? 0;
      await detached.call(ControlService.updateService, { ref, version, spec });
      return true;
    } catch (error) {
      if (!hasCode(error, 'STALE_VERSION') || tries === staleTriesMax) throw error;
    }
  }
}

/** Why the container has not started; undefined if it has. */
async function awaitStart(request: DockerRequest, container: Container) {
  let reason = '';
  const assigned = untilContainer(request, container, ({ task }) => {
    reason = task?.status?.error || task?.status?.message || 'it has no task';
    return Boolean(task?.nodeId);
  });
  try {
    await withDeadline(request.clock, schedulingMsMax, 'scheduling', assigned);
  } catch (error) {
    if (!hasCode(error, 'DEADLINE_EXCEEDED')) throw error;
    await setStarted(request, container, undefined);
    return `no node can run the container: ${reason}`;
  }
  const now = await untilContainer(request, container, (one) => stateOf(one) !== 'created');
  if (now === undefined) return 'the container has been removed';
  if (stateOf(now) === 'running' || statusOf(now)?.exitCode !== undefined) return undefined;
  return startErrorOf(now) || 'the container did not start';
}

async function startContainer(request: DockerRequest, attachments: Attachments): Promise<Reply> {
  if (request.query.text('checkpoint') !== '')
    throw unsupported('checkpoints', 'keep data in a volume');
  const container = await findContainer(request);
  if (stateOf(container) === 'exited')
    throw unsupported(
      'starting a container again',
      "a task runs once; use 'docker rm' and 'docker run', with its data in a volume",
    );
  if (!isUnstarted(container)) return empty(304);
  const isAttached = attachments.find(request, container.id) !== undefined;
  if (!isAttached && hasRunFlag(container, 'stdin') && !container.main.tty)
    throw unsupported('open input without a client', inputAdvice);
  if (!(await setStarted(request, container, { isAttached }))) return empty(304);
  const failure = await awaitStart(request, container);
  if (failure === undefined) return empty(204);
  if (hasRunFlag(container, 'rm'))
    await ifFound(
      request.detached.call(ControlService.removeService, { ref: container.serviceId }),
    );
  throw badRequest(failure);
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
    ({ task }) => (task?.status?.state ?? TaskState.NEW) >= TaskState.STARTING,
  );
  // The request for the start reports its failure.
  if (now?.task === undefined || now.task.status?.state === TaskState.REJECTED) return;
  if (!now.main.isAttached)
    throw conflict("another client has started the container: use 'docker logs -f'");
  const start = ExecStart.create({ ref: now.task.id, action: { kind: 'attach', attach: {} } });
  const hasInput = query.flag('stdin') && hasRunFlag(container, 'stdin');
  const io = { input: hasInput ? input : noInput(), started: terminal.started };
  try {
    for await (const { name, bytes } of programOutput(connection, start, io))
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
  if (follow && isUnstarted(container)) {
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
