import type { Ms } from '#lib';
import { backoffMs, deferred, messageOf, untilSuccess, withDeadline } from '#lib';
import type { AgentState, Assignments, Mount, NetworkChanges, Task } from '#proto';
import { AgentMessage, NetworksApplied } from '#proto';
import { LogReport, MountKind, TaskState, writtenMountsOf } from '#proto';
import type { AgentOptions } from './agent-options.ts';
import { AssignmentOrder } from './session/assignments.ts';
import { ImageReporter } from './session/image-reporter.ts';
import { Describer } from './host/describer.ts';
import { isolationProblem } from './host/problems/rejected-tables.ts';
import { liveTasksOf } from './network/live-tasks/corrections.ts';
import { DemandReporter } from './ingress/demand-reporter.ts';
import { NetworkFollower } from './network/view/network-follower.ts';
import { NodeLogs } from './logs/node-logs.ts';
import { Payloads } from './payloads.ts';
import { Reconciler } from './reconciler.ts';
import { Session } from './session/session.ts';
import { StateSaver } from './host/state-saver.ts';
import { StatusSender } from './session/status-sender.ts';
import { reportedStatus } from './task/local-restart.ts';
import { isNews } from './task/status.ts';
import type { TaskView } from './task/task-record.ts';
import { UsageSampler } from './usage/sampler.ts';
import type { Mirrors } from './volumes/mirror/lazy-mirrors-io.ts';
import { VolumeStreams, isMounting, shareUsers } from './volumes/volume-streams.ts';
import { RequestHandler } from './requests/request-handler.ts';
import { streamServer } from './streams/index.ts';
import type { StreamServer } from './streams/stream-server.ts';

/** Maximum number of queued assignment messages; beyond it, the session is reopened. */
const changesPendingMax = 1_000;
const bootRetry = { baseMs: 200, maxMs: 5_000, jitter: 0.3 } as const;
/** Non-urgent assignment changes are batched and saved after this delay. */
const saveSoonMs: Ms = 500;
const stopDeadlineMs: Ms = 5_000;

/** Connects the parts of the agent: session, reconciler, saved state, networks, requests. See `index.ts`. */
export class Agent {
  readonly #options: AgentOptions;
  readonly #reconciler: Reconciler;
  readonly #saver: StateSaver<AgentState>;
  readonly #payloads: Payloads;
  readonly #networks: NetworkFollower;
  readonly #demand: DemandReporter;
  readonly #session: Session;
  readonly #requests: RequestHandler;
  readonly #mirrors: Mirrors | undefined;
  readonly #streams: StreamServer | undefined;
  readonly #imageReporter: ImageReporter;
  readonly #usage: UsageSampler | undefined;
  readonly #logs: NodeLogs | undefined;
  readonly #order = new AssignmentOrder();
  readonly #statuses: StatusSender;
  readonly #abort = new AbortController();
  readonly #ready = deferred<void>();
  readonly #describer: Describer;
  /** Queue of received messages, which are applied in order. */
  #changes: Promise<void> = Promise.resolve();
  #changesPending = 0;
  /** The full set of this session is applied: statuses may be sent. */
  #isSettled = false;
  #isDraining = false;
  /** Counts sessions: messages of an earlier one are ignored. */
  #generation = 0;
  #booting: Promise<void> | undefined;
  /** The removal in progress of containers that belong to no task. */
  #removal: Promise<void> | undefined;

  constructor(options: AgentOptions) {
    this.#options = options;
    const { clock, random, log, metrics, storage } = options;
    this.#describer = new Describer({
      clock,
      log,
      describeHost: options.describe,
      listVolumes: () => options.files.clusterVolumes.report(),
      onChange: (description) => {
        this.#session.send(AgentMessage.create({ body: { kind: 'description', description } }));
        if (isolationProblem(description.problems) !== '') this.#reconciler.driveAll();
      },
    });
    this.#statuses = new StatusSender({
      clock,
      canSend: () => this.#isSettled && this.#session.isUp,
      send: (statuses) =>
        this.#session.send(AgentMessage.create({ body: { kind: 'statuses', statuses } })),
    });
    this.#networks = new NetworkFollower({
      ...options,
      consumers: options.networkConsumers,
      ownTasks: () => liveTasksOf(options.nodeId, this.tasks()),
      aloneAtMs: () => this.#session.aloneAtMs,
      onApplied: (sequence) => this.#networksApplied(sequence),
      onDrained: (taskIds) =>
        this.#session.send(
          AgentMessage.create({ body: { kind: 'tasksDrained', tasksDrained: { taskIds } } }),
        ),
      onSettled: () => this.#reconciler.driveAll(),
    });
    this.#demand = new DemandReporter({ clock, send: (message) => this.#session.send(message) });
    if (options.ingressProxy !== undefined)
      options.ingressProxy.onDemand = (sample) => this.#demand.take(sample);
    this.#payloads = new Payloads(options);
    this.#reconciler = new Reconciler({
      ...options,
      payload: (id) => this.#payloads.get(id),
      networkView: this.#networks.view,
      areNetworksSettled: () => this.#networks.isSettled,
      isolationProblem: () => isolationProblem(this.#describer.description.problems),
      random: random.fork('reconciler'),
      aloneAtMs: () => this.#session.aloneAtMs,
      onStatus: (taskId, status, isAwaited) => {
        this.#statuses.report(taskId, status, isAwaited);
        if (status.state === TaskState.READY) this.#describeNewVolumes(taskId);
        this.#networks.checks.ownTaskChanged();
        this.#logs?.noteTask(taskId);
      },
      onExit: (task, state) => this.#usage?.exited(task, state),
      isReported: (taskId) => !this.#statuses.isWaiting(taskId),
      onVolumesChanged: () => this.describeNow(),
      onForgotten: (taskId) => {
        this.#statuses.drop(taskId);
        this.#logs?.noteForgotten();
      },
    });
    this.#saver = new StateSaver({
      clock,
      log,
      metrics,
      what: 'assignments',
      soonMs: saveSoonMs,
      write: (state) => storage.save(state),
      collect: () => this.#reconciler.collect(),
    });
    this.#reconciler.useSaver(this.#saver);
    for (const consumer of options.networkConsumers)
      consumer.useTasks?.((id) => this.#reconciler.task(id));
    const imagesChanged = (): void => this.#imageReporter.reportSoon();
    const tasks = (): readonly TaskView[] => this.tasks();
    const volumeStreams = new VolumeStreams(options.files.clusterVolumes, tasks);
    options.files.clusterVolumes.onChange(() => this.describeNow());
    this.#streams = streamServer(options, tasks, volumeStreams);
    if (options.samplesUsage === true) this.#usage = new UsageSampler({ ...options, tasks });
    this.#mirrors = options.makeMirrors?.({
      isUsed: (volumeId) => tasks().some((view) => isMounting(view, volumeId)),
      hasSession: () => this.#session.isUp,
      onChange: () => this.describeNow(),
      usersOf: (volumeId) => shareUsers(tasks(), volumeId),
      volumes: options.files.clusterVolumes,
    });
    this.#requests = new RequestHandler({
      ...options,
      tasks,
      usage: this.#usage,
      streams: this.#streams,
      volumeStreams,
      imagesChanged,
      mirrors: this.#mirrors,
      volumesChanged: () => this.describeNow(),
    });
    this.#imageReporter = new ImageReporter({
      ...options,
      images: options.runtime.images,
      tasks: () => this.tasks(),
      send: (message) => this.#session.send(message),
    });
    this.#logs = this.#makeLogs();
    this.#session = new Session({
      managerClient: options.managerClient,
      address: options.address,
      streamKinds: this.#streams?.kinds ?? [],
      clock,
      random: random.fork('session'),
      log,
      metrics,
      describe: () => this.#describer.description,
      reportLogs: () => this.#logs?.hello() ?? LogReport.create(),
      onInfo: (info) => {
        this.#logs?.setSession(info);
        options.onSession(info);
      },
      onOpen: () => this.#sessionOpened(),
      onWithout: () => {
        this.#reconciler.driveAll();
        this.#networks.checks.withoutSession();
      },
      onAssignments: (assignments) => this.#takeAssignments(assignments),
      onNetworks: (changes) => this.#takeNetworks(changes),
      onAccepted: (sequence) => this.#statuses.accepted(sequence),
      onWork: (request) => this.#requests.begin(request),
      onCancelWork: (id) => this.#requests.cancel(id),
      onManagerTime: options.onManagerTime,
      needsLease: () => this.#reconciler.lease.isNeeded,
      // Otherwise it might start what the managers no longer want.
      onLease: (sentAtMs) => this.#isSettled && this.#reconciler.lease.renew(sentAtMs),
    });
    metrics.observedGauge(
      'tessera_agent_statuses_waiting',
      'Tasks whose latest status no manager has accepted yet.',
      () => this.#statuses.waitingCount,
    );
  }

  /** Adopts running containers, then opens the session; retries both until `stop`. Returns immediately. */
  start(): void {
    this.#booting = this.#boot().catch((error: unknown) => {
      if (!this.#abort.signal.aborted)
        this.#options.log.error('agent start failed', { err: error });
    });
  }

  /** Resolves when running containers are adopted and the session is being opened. */
  ready(): Promise<void> {
    return this.#ready.promise;
  }

  /** A session with a manager is open. */
  get isConnected(): boolean {
    return this.#session.isUp;
  }

  /** Closes the current session and opens another one. */
  reconnect(reason: string): void {
    this.#session.reopen(reason);
  }

  /** Why the managers reject this node; empty if they do not, or cannot be reached. */
  get refusal(): string {
    return this.#session.refusal;
  }

  /** Why this node has had no session for a while; empty if it has one. */
  get cutOff(): string {
    return this.#session.cutOff;
  }

  /** All current tasks, ascending by id. */
  tasks(): readonly TaskView[] {
    return this.#reconciler.views();
  }

  /**
   * Closes the session; containers keep running. At most 5 s. With `isRestart`, the managers give this node two
   * minutes to return.
   */
  async stop(isRestart = false): Promise<void> {
    this.#abort.abort(new Error('the agent is stopping'));
    this.#session.stop(isRestart ? 'restart' : 'stop');
    this.#requests.stop();
    this.#imageReporter.stop();
    this.#logs?.stop();
    this.#statuses.stop();
    this.#describer.stop();
    const rest = async (): Promise<void> => {
      // Stream processes may be slow to exit, so the state is saved concurrently.
      const streams = this.#streams?.stop();
      const usage = this.#usage?.stop();
      await this.#reconciler.stop();
      await this.#booting;
      await this.#saver.close();
      await this.#payloads.close();
      await this.#networks.close();
      await streams;
      await usage;
      await this.#mirrors?.stop();
    };
    const { clock, log } = this.#options;
    await withDeadline(clock, stopDeadlineMs, 'stopping the agent', rest()).catch(
      (error: unknown) =>
        log.warn('agent stopped before all work was done', { err: messageOf(error) }),
    );
  }

  /** Simulates a kill of the process: nothing more is stopped, sent or saved. */
  abandon(): void {
    this.#abort.abort(new Error('the agent was killed'));
    this.#session.abandon();
    this.#requests.stop();
    this.#imageReporter.stop();
    this.#logs?.abandon();
    this.#saver.abandon();
    this.#usage?.abandon();
    this.#payloads.abandon();
    this.#networks.abandon();
    this.#statuses.stop();
    this.#describer.stop();
    void this.#reconciler.stop();
  }

  /**
   * For a node that leaves the cluster: closes the session permanently, stops all tasks with their grace periods and
   * cleans up after them. DEADLINE_EXCEEDED if some remain after `deadlineMs`. Afterwards only `stop` may be called.
   */
  async drainAll(deadlineMs: Ms): Promise<void> {
    const { clock, storage } = this.#options;
    this.#isDraining = true;
    this.#imageReporter.stop();
    this.#session.stop('leave');
    await withDeadline(clock, deadlineMs, 'stopping all tasks', this.#reconciler.drain());
    await this.#mirrors?.leave();
    await withDeadline(clock, deadlineMs, 'removing the networks', this.#networks.clear());
    await this.#saver.close();
    await this.#payloads.close();
    await this.#networks.close();
    await this.#usage?.stop();
    await this.#logs?.clear();
    await storage.clear();
  }

  #makeLogs(): NodeLogs | undefined {
    const store = this.#options.runtime.logStore;
    if (store === undefined) return undefined;
    return new NodeLogs({
      ...this.#options,
      store,
      random: this.#options.random.fork('logs'),
      task: (id) => this.#reconciler.task(id),
      tasks: () => this.tasks().map(({ task }) => task),
      onReport: (logReport) =>
        this.#session.send(AgentMessage.create({ body: { kind: 'logReport', logReport } })),
    });
  }

  async #boot(): Promise<void> {
    const { storage, log } = this.#options;
    const payloads = await storage.loadPayloads();
    if (payloads !== undefined) this.#payloads.restore(payloads);
    const state = await storage.load();
    if (state !== undefined) this.#reconciler.restore(state);
    const networks = await storage.loadNetworks();
    if (networks !== undefined) this.#networks.restore(networks);
    await this.#retrying('adopting containers', (signal) => this.#reconciler.adopt(signal));
    await this.#mirrors?.start();
    await this.#retrying('describing the host', () => this.#describer.describe());
    this.#abort.signal.throwIfAborted();
    log.info('agent started', { tasks: this.#reconciler.taskCount });
    this.#describer.start();
    this.#usage?.start();
    this.#logs?.start();
    this.#session.start();
    this.#ready.resolve();
  }

  async #retrying(what: string, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { clock, random, log } = this.#options;
    const { signal } = this.#abort;
    const attempted = (): Promise<void> => work(signal);
    await untilSuccess({ clock, signal }, attempted, (error, attempt) => {
      log.warn(`${what} failed, retrying`, { err: messageOf(error) });
      return backoffMs(bootRetry, attempt, random);
    });
  }

  /** A prepared task may have created local volumes, which `volume ls` should show at once. */
  #describeNewVolumes(taskId: string): void {
    const isNew = ({ kind, source }: Mount): boolean =>
      kind === MountKind.VOLUME && !this.#describer.description.volumes.includes(source);
    const { spec } = this.#reconciler.task(taskId) ?? {};
    // The anonymous volumes of a standalone container have names.
    if (spec?.standalone !== undefined || writtenMountsOf(spec).some(isNew)) this.describeNow();
  }

  /** Reports a change of the host without waiting for the next period. */
  describeNow(): void {
    this.#describer.describeNow();
  }

  #sessionOpened(): void {
    this.#generation++;
    this.#order.reset();
    this.#networks.reset();
    this.#statuses.sessionOpened();
    this.#demand.sessionOpened();
    this.#isSettled = false;
    this.#requests.reset();
    this.#imageReporter.sessionOpened();
  }

  #takeAssignments(assignments: Assignments): void {
    if (this.#isDraining) return;
    const change = this.#order.take(assignments);
    if (change === 'nothing') return;
    if (change === 'gap') {
      this.#session.reopen('an assignment message is missing');
      return;
    }
    if (this.#changesPending >= changesPendingMax) {
      this.#session.reopen('too many pending assignments');
      return;
    }
    this.#changesPending++;
    const { log } = this.#options;
    const generation = this.#generation;
    this.#changes = this.#changes
      .then(() => this.#payloads.apply(change))
      .then(() => this.#reconciler.apply(change))
      .then(() => {
        if (!change.isFull || generation !== this.#generation) return;
        this.#settle(change.upserted);
      })
      .catch((error: unknown) => log.error('applying assignments failed', { err: error }))
      .finally(() => {
        this.#changesPending--;
      });
  }

  #takeNetworks(changes: NetworkChanges): void {
    if (this.#isDraining || this.#networks.take(changes)) return;
    this.#session.reopen('a network message is missing');
  }

  #networksApplied(sequence: number): void {
    const networksApplied = NetworksApplied.create({ sequence });
    this.#session.send(AgentMessage.create({ body: { kind: 'networksApplied', networksApplied } }));
  }

  /** After a full set: sends statuses that the managers do not have, and removes unknown containers. */
  #settle(tasks: readonly Task[]): void {
    const known = new Map(tasks.map((task) => [task.id, task.status]));
    const missed = this.#reconciler
      .views()
      .map(({ task, status }) => ({ task, status: reportedStatus(status) }))
      .filter(({ task, status }) => known.has(task.id) && isNews(known.get(task.id), status));
    this.#isSettled = true;
    this.#statuses.resume(new Map(missed.map(({ task, status }) => [task.id, status])));
    if (this.#removal !== undefined) return;
    // Not awaited: the runtime may be down for a long time, and that must not block assignments.
    const remove = (signal: AbortSignal): Promise<void> => this.#reconciler.removeUnknown(signal);
    this.#removal = this.#retrying('removing unknown containers', remove)
      .catch(() => undefined)
      .finally(() => (this.#removal = undefined));
  }
}
