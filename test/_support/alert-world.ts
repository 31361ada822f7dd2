/** A `StackWorld` whose leader also runs the alerts, with channels that record their messages. */
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { AlertChannelSpec, AlertState, AlertStateNames, ClusterSpec, ControlService } from '#proto';
import type { Alert, Caller, ListAlertsResponse, ProxyReport, WorkCheckProxy } from '#proto';
import type { Message } from '#manager/monitoring/alerts/channels/outbox';
import type { SendFailure } from '#manager/monitoring/alerts/channels/sender';
import { Alerts } from '#manager/monitoring/alerts/index';
import type { Managers } from '#manager/monitoring/alerts/rules/managers';
import type { ControlHandlers } from '#manager/api/options';
import type { LeaderLoop } from '#manager/base/loops/leader-loops';
import type { MemberStatus } from '#manager/replication/replication-status';
import { storeVersion } from '#manager/store/stored-versions';
import { aCall, makeTestControl } from './control.ts';
import { aCluster } from './objects.ts';
import { StackWorld } from './stack-world.ts';

/** Undefined accepts the message. */
type Receiver = (signal: AbortSignal) => Promise<SendFailure | undefined> | SendFailure | undefined;

/** Gets the message, and never answers. */
export const hangs: Receiver = (signal) =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve({ error: 'aborted' })));

/** Voting managers on n1, n2 and so on; the first leads. */
export const members = (...reachable: readonly boolean[]): readonly MemberStatus[] =>
  reachable.map((isReachable, at) => ({
    raftId: at + 1,
    nodeId: `n${at + 1}`,
    address: '',
    isVoter: true,
    isLeader: at === 0,
    isReachable,
    isSilent: false,
  }));

const lineOf = ({ state, kind, object }: Alert): string =>
  `${AlertStateNames[state]?.toLowerCase()} ${kind} ${object?.name}`;

export class AlertWorld extends StackWorld {
  managers: Managers = { members: [], needsQuorum: true };
  /** What the nodes report about every log drain, by node: the error, or empty. */
  readonly drainErrors = new Map<string, string>();
  /** The answer of every ingress node. */
  proxy: (request: WorkCheckProxy) => ProxyReport | undefined = () => undefined;
  rootEndMs = Infinity;
  /** By channel name. */
  readonly receivers = new Map<string, Receiver>();
  readonly attempts: { channel: string; message: Message; isAccepted: boolean }[] = [];
  readonly #alerts = new Alerts({
    store: this.store,
    clock: this.clock,
    random: seededRandom(7),
    log: silentLogger,
    metrics: silentMetrics,
    managers: () => this.managers,
    drains: {
      drainOf: (nodeId, name) => {
        const error = this.drainErrors.get(nodeId);
        return error === undefined ? undefined : { name, error, droppedBytes: 0 };
      },
    },
    askProxy: (_, request) => Promise.resolve(this.proxy(request)),
    certificateEndMs: () => this.rootEndMs,
    isLeader: () => true,
    sender: async ({ spec }, message, signal) => {
      const attempt = { channel: spec?.name ?? '', message, isAccepted: false };
      this.attempts.push(attempt);
      const failure = await this.receivers.get(attempt.channel)?.(signal);
      attempt.isAccepted = failure === undefined;
      return failure;
    },
  });
  #alertLoops: LeaderLoop[] = [];
  #handlers: ControlHandlers | undefined;

  /** With the channel `ops`, unless `version` is too old for one. */
  static override async make(nodes = 3, version = storeVersion): Promise<AlertWorld> {
    const world = new AlertWorld();
    const { clock, store } = world;
    const spec = ClusterSpec.create({ name: 'default', taskHistoryLimit: 5 });
    await world.write((tx) => tx.create('cluster', { ...aCluster(), spec, storeVersion: version }));
    await world.addNodes(nodes);
    world.#handlers = (await makeTestControl({ store, clock, alerts: world.#alerts })).control;
    world.lead();
    if (version === storeVersion) await world.addChannel('ops');
    await world.clock.advance(5_000);
    return world;
  }

  override get control(): ControlHandlers {
    if (this.#handlers === undefined) throw new Error('use AlertWorld.make');
    return this.#handlers;
  }

  override lead(): void {
    super.lead();
    this.#alertLoops = Object.values(this.#alerts.loops).map((make) => make());
    for (const loop of this.#alertLoops) void loop.start();
  }

  async changeLeader(): Promise<void> {
    for (const loop of this.#alertLoops) await this.call(Promise.resolve(loop.stop()));
    await this.resign();
    this.lead();
  }

  /** A unary call with the defaults of its request. */
  request<T>(method: keyof ControlHandlers, init: object, caller?: Caller): Promise<T> {
    const request = ControlService[method].request.create(init as never);
    return this.call(this.control[method](request as never, aCall(caller)) as Promise<unknown>);
  }

  async addChannel(name: string, init: Partial<AlertChannelSpec> = {}): Promise<void> {
    const spec = AlertChannelSpec.create({ name, address: 'http://127.0.0.1:1/', ...init });
    await this.request('createAlertChannel', { spec });
  }

  async alerts(caller?: Caller): Promise<readonly Alert[]> {
    const request = { includesResolved: true };
    return (await this.request<ListAlertsResponse>('listAlerts', request, caller)).alerts;
  }

  /** "STATE KIND NAME" of the alerts that are not resolved, sorted. */
  async open(caller?: Caller): Promise<readonly string[]> {
    const alerts = await this.alerts(caller);
    return alerts
      .filter(({ state }) => state !== AlertState.RESOLVED)
      .map(lineOf)
      .toSorted();
  }

  /** The messages that the channel has accepted. */
  messages(name = 'ops'): readonly Message[] {
    return this.attempts.flatMap(({ channel, message, isAccepted }) =>
      channel === name && isAccepted ? message : [],
    );
  }

  /** Each of them as one line. */
  received(name = 'ops'): readonly string[] {
    return this.messages(name).map(({ alerts }) => alerts.map(lineOf).toSorted().join(', '));
  }

  async minutes(count: number): Promise<void> {
    await this.clock.advance(count * 60_000);
  }
}
