import test from 'ava';
import { ClusterError, seededRandom, silentLogger, silentMetrics } from '#lib';
import { LogOptions, WorkRequest } from '#proto';
import type { TaskStats, WorkDown, WorkUp } from '#proto';
import { SimulatedFiles, SimulatedRuntime } from '#agent';
import type { TaskView, WorkStream } from '#agent';
import { TaskRecord } from '#agent/task/task-record';
import { RequestHandler, requestsMax } from '#agent/requests/request-handler';
import { assigned } from '#test/_support/agent-world';
import { VirtualClock, settle } from '#test/_support/virtual-clock';
import { emptyPlan } from '#test/_support/container-plan';

/** The manager's side of one work stream. */
class FakeWorkStream implements WorkStream {
  readonly sent: WorkUp[] = [];
  isClosed = false;
  readonly #down: WorkDown[] = [];
  #changed = Promise.withResolvers<void>();
  #ended: { readonly error: unknown } | undefined;

  send(message: WorkUp): Promise<void> {
    this.sent.push(message);
    return Promise.resolve();
  }

  readonly incoming: AsyncIterable<WorkDown> = this.#incoming();

  close(): void {
    this.isClosed = true;
  }

  push(...chunks: readonly Uint8Array[]): void {
    for (const chunk of chunks) this.#down.push({ body: { kind: 'chunk', chunk } });
    this.#notify();
  }

  finish(): void {
    this.#down.push({ body: { kind: 'end', end: true } });
    this.#notify();
  }

  end(error?: unknown): void {
    this.#ended = { error };
    this.#notify();
  }

  /** The agent's messages, as `log a`, `done` or `done CODE`. */
  get received(): readonly string[] {
    return this.sent.map(({ body }) => {
      switch (body?.kind) {
        case 'log':
          return `log ${body.log.containerName} ${new TextDecoder().decode(body.log.line)}`;
        case 'done':
          return body.done.errorCode === '' ? 'done' : `done ${body.done.errorCode}`;
        case 'imageProgress':
          return `${body.imageProgress.image} ${body.imageProgress.status}`;
        case 'images':
          return `images ${body.images.images.map(({ names }) => names.join()).join()}`;
        default:
          return body?.kind ?? '';
      }
    });
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async *#incoming(): AsyncGenerator<WorkDown> {
    for (;;) {
      const next = this.#down.shift();
      if (next !== undefined) yield next;
      else if (this.#ended === undefined) await this.#changed.promise;
      else if (this.#ended.error === undefined) return;
      else throw this.#ended.error;
    }
  }
}

class WorkWorld {
  readonly clock = new VirtualClock();
  readonly runtime = new SimulatedRuntime({ clock: this.clock, random: seededRandom(3) });
  readonly tasks: TaskView[] = [];
  readonly streams: FakeWorkStream[] = [];
  readonly handler = new RequestHandler({
    nodeId: 'node1',
    runtime: this.runtime,
    files: new SimulatedFiles(),
    managerClient: {
      openSession: () => {
        throw new ClusterError('UNIMPLEMENTED', 'not part of this test');
      },
      openWork: () => {
        const stream = new FakeWorkStream();
        this.streams.push(stream);
        return stream;
      },
    },
    clock: this.clock,
    log: silentLogger,
    metrics: silentMetrics,
    tasks: () => this.tasks,
  });
  #requests = 0;

  request(kind: NonNullable<WorkRequest['kind']>): FakeWorkStream {
    this.handler.begin(WorkRequest.create({ id: `w${++this.#requests}`, kind }));
    const stream = this.streams[this.streams.length - 1];
    if (stream === undefined) throw new Error('no stream was opened');
    return stream;
  }

  /** A task with a started container. */
  async running(id: string): Promise<void> {
    const signal = new AbortController().signal;
    this.tasks.push(
      new TaskRecord(assigned(id), {
        targetsOf: () => [],
        routedPortsOf: () => [],
        areNetworksSettled: () => true,
        isolationErrorOf: () => '',
        isRouted: () => false,
        aloneAtMs: () => Infinity,
        hasOverdueTask: () => false,
        isSuperseded: () => false,
        busyMountOf: () => '',
        lease: { untilMs: 0, isConfirmed: true, protect: () => Promise.resolve() },
      }),
    );
    const pull = this.runtime.images.pull('web:1', undefined, () => undefined, signal);
    await this.clock.resolve(pull, 10_000);
    const plan = { ...emptyPlan, id: `${id}.main`, taskId: id, args: ['serve'] };
    await this.clock.resolve(this.runtime.create(plan, signal), 10_000);
    await this.clock.resolve(this.runtime.start(plan.id, signal), 10_000);
  }
}

test('the logs of the requested tasks are sent', async (t) => {
  const world = new WorkWorld();
  await world.running('t1');
  await world.running('t2');
  const logs = { serviceId: '', taskIds: ['t1', 'elsewhere'], options: LogOptions.create() };
  const stream = world.request({ kind: 'logs', logs });
  await world.clock.until(() => stream.isClosed, 10_000);
  t.deepEqual(stream.received, ['id', 'log main started serve', 'done']);
});

test('followed logs continue until the manager closes the stream', async (t) => {
  const world = new WorkWorld();
  await world.running('t1');
  const logs = { serviceId: '', taskIds: ['t1'], options: LogOptions.create({ follow: true }) };
  const stream = world.request({ kind: 'logs', logs });
  await world.clock.advance(5_000);
  t.false(stream.isClosed);
  world.runtime.exit('t1.main', 0);
  await world.clock.advance(5_000);
  t.deepEqual(stream.received.slice(0, 3), ['id', 'log main started serve', 'log main exited 0']);
  stream.end();
  await world.clock.until(() => stream.isClosed, 10_000);
});

test('a request is cancelled by its id, and all of them by a new session', async (t) => {
  const world = new WorkWorld();
  await world.running('t1');
  const logs = { serviceId: '', taskIds: ['t1'], options: LogOptions.create({ follow: true }) };
  const first = world.request({ kind: 'logs', logs });
  const second = world.request({ kind: 'logs', logs });
  await world.clock.advance(1_000);
  world.handler.cancel('w1');
  await world.clock.until(() => first.isClosed, 10_000);
  t.false(second.isClosed);
  world.handler.reset();
  await world.clock.until(() => second.isClosed, 10_000);
});

test("a task's usage is the sum of its running containers' usage", async (t) => {
  const world = new WorkWorld();
  await world.running('t1');
  await world.running('t2');
  const [state] = await world.clock.resolve(
    world.runtime.list(new AbortController().signal),
    10_000,
  );
  if (state === undefined) return t.fail();
  const record = world.tasks[0] as TaskRecord;
  for (const name of ['main', 'proxy']) record.containers.set(name, state);
  record.containers.set('init', { ...state, phase: 'exited' });
  const io = { receivedBytes: 30, sentBytes: 4, readBytes: 5, writtenBytes: 6 };
  const used = { cpuUs: 100, memoryBytes: 20, memoryLimitBytes: 50, processes: 2, ...io };
  const read = async (): Promise<readonly TaskStats[]> => {
    const readStats = { taskIds: ['t1', 't2', 'elsewhere'] };
    const stream = world.request({ kind: 'readStats', readStats });
    await world.clock.until(() => stream.isClosed, 10_000);
    const body = stream.sent[1]?.body;
    return body?.kind === 'nodeTaskStats' ? body.nodeTaskStats.tasks : [];
  };
  world.runtime.statsOf = () => used;
  const [first, ...others] = await read();
  t.like(first, { taskId: 't1', cpuUs: 200, memoryBytes: 40, memoryLimitBytes: 100, processes: 4 });
  t.like(first, { ...io, readBytes: 10, writtenBytes: 12 }, 'they share their network devices');
  t.deepEqual(others, [], 't2 has no containers yet');
  world.runtime.statsOf = () => ({ ...used, memoryLimitBytes: undefined });
  t.like((await read())[0], { memoryLimitBytes: 0 }, 'no limit');
});

test('an unknown request from a newer manager is rejected, not ignored', async (t) => {
  const world = new WorkWorld();
  world.handler.begin(WorkRequest.create({ id: 'new' }));
  const [stream] = world.streams;
  await world.clock.until(() => stream?.isClosed === true, 10_000);
  t.deepEqual(stream?.received, ['id', 'done UNIMPLEMENTED']);
});

test('an archive is loaded if it is complete, and rejected otherwise', async (t) => {
  const world = new WorkWorld();
  const complete = world.request({
    kind: 'loadImage',
    loadImage: { name: 'web:2', isPartial: false },
  });
  complete.push(new Uint8Array(10), new Uint8Array(10));
  complete.finish();
  await world.clock.until(() => complete.isClosed, 10_000);
  t.deepEqual(complete.received, ['id', 'web:2 loaded', 'done']);
  const incomplete = world.request({
    kind: 'loadImage',
    loadImage: { name: 'web:3', isPartial: false },
  });
  incomplete.push(new Uint8Array(10));
  incomplete.end();
  await world.clock.until(() => incomplete.isClosed, 10_000);
  t.deepEqual(incomplete.received, ['id', 'done CANCELLED']);
  t.false(world.runtime.images.has('web:3'));
});

test('an image is pulled with progress, listed and removed', async (t) => {
  const world = new WorkWorld();
  const pull = world.request({ kind: 'pullImage', pullImage: { image: 'web:9' } });
  await world.clock.until(() => pull.isClosed, 10_000);
  t.deepEqual(pull.received, [
    'id',
    'web:9 pulling',
    'web:9 pulled',
    `web:9 pulled sha256:${'06bc4d93'.repeat(8)}`,
    'done',
  ]);
  const list = world.request({ kind: 'listImages', listImages: {} });
  await world.clock.until(() => list.isClosed, 10_000);
  t.deepEqual(list.received, ['id', 'images web:9', 'done']);
  const remove = world.request({
    kind: 'removeImage',
    removeImage: { image: 'web:9', force: false },
  });
  await world.clock.until(() => remove.isClosed, 10_000);
  t.deepEqual(remove.received, ['id', 'web:9 removed', 'done']);
  const again = world.request({
    kind: 'removeImage',
    removeImage: { image: 'web:9', force: false },
  });
  await world.clock.until(() => again.isClosed, 10_000);
  t.deepEqual(again.received, ['id', 'done NOT_FOUND']);
});

test('concurrent requests are limited, and a repeated request is handled once', async (t) => {
  const world = new WorkWorld();
  await world.running('t1');
  const logs = { serviceId: '', taskIds: ['t1'], options: LogOptions.create({ follow: true }) };
  for (let count = 0; count < requestsMax; count++) world.request({ kind: 'logs', logs });
  world.handler.begin(WorkRequest.create({ id: 'w1', kind: { kind: 'logs', logs } }));
  t.is(world.streams.length, requestsMax);
  const refused = world.request({ kind: 'logs', logs });
  await settle();
  t.deepEqual(refused.received, ['id', 'done LIMIT_EXCEEDED']);
});
