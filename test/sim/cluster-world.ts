/**
 * Simulates a whole cluster in one process from one seed: 1 or 3 managers with all their control loops and Raft, an agent with a
 * simulated runtime on every host, users of the API, and faults. Then all faults end, and the cluster has to reach the desired state.
 */
import type { Random } from '#lib';
import { ClusterError, seededRandom } from '#lib';
import type { Subscription } from '#manager';
import { ServiceSpec } from '#proto';
import { VirtualClock } from '#test/_support/virtual-clock';
import { ClusterChecker } from './cluster-checker.ts';
import { ClusterGoal, areReady } from './cluster-goal.ts';
import { checkRunCount } from './cluster-jobs.ts';
import { SimHost, firstObjects, joinedNode } from './cluster-host.ts';
import { newNetworks } from './cluster-networks.ts';
import { Nemesis } from './cluster-nemesis.ts';
import { ReadinessTruth } from './cluster-readiness.ts';
import { watchSlots } from './cluster-slots.ts';
import { ClusterNetwork } from './cluster-network.ts';
import { StackUser } from './cluster-stacks.ts';
import { checkStall } from './cluster-stalls.ts';
import { ClusterUser } from './cluster-user.ts';
import { EitherVersion, releasedManagers } from './released-manager.ts';
import type { MakeManager } from './released-manager.ts';
import { SimFailure, check } from './sim-failure.ts';
import type { PlanContext, WorldResult } from './sim-failure.ts';
import { Trace } from './sim-trace.ts';

const formMs = 60_000;
/** Longer than the lease of tasks on a lost host. */
const convergeMs = 150_000;
/** A deployment, and its rollback: tasks that find no node fail after two minutes. */
const deployMs = 600_000;
const eventsMax = 400_000;
/** Events between two checks of all routes. */
const eventsPerRouteCheck = 20;

class ClusterWorld {
  readonly clock = new VirtualClock();
  readonly random: Random;
  readonly hosts: SimHost[] = [];
  readonly checker: ClusterChecker;
  readonly user: ClusterUser;
  readonly network: ClusterNetwork;
  readonly #trace = new Trace(200);
  /** Watches of the managers' stores, by manager. */
  readonly #watched = new Map<object, Subscription>();
  isChaos = false;
  /** Faults last longer than the leases of tasks. */
  readonly isLong: boolean;
  #failure: SimFailure | undefined;
  readonly #nemesis: Nemesis;
  readonly #readiness: ReadinessTruth;
  readonly #versions: EitherVersion | undefined;
  readonly #stacks: StackUser | undefined;

  /** `makeReleased`: a manager may run either version at each start. */
  constructor(seed: number, makeReleased?: MakeManager, hasStacks = false) {
    this.random = seededRandom(seed);
    if (makeReleased !== undefined)
      this.#versions = new EitherVersion(
        makeReleased,
        this.random.fork('versions'),
        () => this.hosts,
      );
    this.checker = new ClusterChecker((text) => this.trace(text));
    this.network = new ClusterNetwork(this.clock, this.random.fork('network'));
    this.#readiness = new ReadinessTruth(this.random.fork('readiness'));
    this.#nemesis = new Nemesis(this, this.random.fork('nemesis'));
    this.user = new ClusterUser(this, this.random.fork('user'));
    if (hasStacks)
      this.#stacks = new StackUser(this, this.random.fork('stacks'), (text) => this.trace(text));
    this.isLong = this.random.fork('duration').below(6) === 0;
    const draw = this.random.fork('world');
    const managers = draw.below(3) === 0 ? 1 : 3;
    const size = Math.max(managers, 3 + draw.below(4));
    const ids = Array.from({ length: size }, (_, index) => `h${index + 1}`);
    const managerIds = ids.slice(0, managers);
    // Few entries between snapshots, so that a manager that was down needs one.
    const raft = { snapshotEntries: 20 + draw.below(200), keepEntries: 1 + draw.below(50) };
    const hosts = { byAddress: (address: string) => this.#byAddress(address) };
    for (const id of ids)
      this.hosts.push(
        new SimHost({
          id,
          isManager: managerIds.includes(id),
          clock: this.clock,
          random: this.random.fork(`host/${id}`),
          network: this.network,
          hosts,
          first: id === 'h1' ? firstObjects('h1') : undefined,
          raft,
          managerAddresses: managerIds.map((manager) => `${manager}:7377`),
          ...(this.#versions !== undefined && { makeManager: this.#versions.make }),
          onFailed: (host, error) => this.#stopped(host, error),
        }),
      );
    for (const host of this.hosts) this.#readiness.observe(host);
    watchSlots(this.hosts, (what) => this.#fail(new SimFailure('checker', what)));
    this.clock.onEvent(() => this.#afterEvent());
  }

  trace(text: string): void {
    this.#trace.add(this.clock.monotonic(), text);
  }

  async run(): Promise<WorldResult> {
    try {
      await this.#form();
      this.isChaos = true;
      const nemesis = this.#nemesis.run();
      const user = this.#live(this.random.fork('pace'));
      const chaosMs = 10_000 + this.random.below(15_000);
      await this.clock.advance(this.isLong ? 4 * chaosMs : chaosMs);
      this.isChaos = false;
      await this.clock.resolve(Promise.all([nemesis, user]), 120_000, 'the end of the fault phase');
      await this.#converge(await this.#heal(this.random.fork('heal')));
    } catch (error) {
      throw this.#explained(error);
    }
    const { done, refused, unknown } = this.user.counts;
    const managers = this.hosts.filter(({ isManager }) => isManager).length;
    return {
      traceHash: this.#trace.hash,
      eventCount: this.clock.eventCount,
      summary:
        `${managers} managers, ${this.hosts.length} hosts, ${this.#nemesis.faultCount} faults, ` +
        `${done} calls done, ${refused} refused, ${unknown} unknown, ${this.checker.version} commits; ${this.#versions?.summary ?? 'one version'}`,
    };
  }

  #explained(error: unknown): SimFailure {
    const failure =
      error instanceof SimFailure ? error : new SimFailure('convergence', String(error), error);
    if (this.#versions !== undefined) failure.message += `\n  ${this.#versions.summary}`;
    failure.message += `\n  ${this.#trace.tail().join('\n  ')}`;
    return failure;
  }

  #byAddress(address: string): SimHost | undefined {
    return this.hosts.find((host) => host.address === address);
  }

  #stopped(host: SimHost, error: unknown): void {
    this.trace(`daemon of ${host.id} failed: ${String(error)}`);
    // As with the real daemon, the process exits and is restarted.
    const isExpected = error instanceof ClusterError && error.code !== 'DATA_LOSS';
    if (!isExpected) this.#fail(new SimFailure('assertion', `${host.id}: ${String(error)}`, error));
    host.kill();
    this.clock.after(500, () => host.boot());
  }

  #fail(failure: SimFailure): void {
    this.#failure ??= failure;
  }

  #afterEvent(): void {
    this.#watchStores();
    this.#versions?.noteLeader();
    if (this.clock.eventCount % eventsPerRouteCheck === 0) this.#readiness.checkRoutes(this.hosts);
    if (this.#failure !== undefined) throw this.#failure;
    if (this.clock.eventCount > eventsMax)
      throw new SimFailure('convergence', `more than ${eventsMax} events`);
  }

  #watchStores(): void {
    for (const { id, manager } of this.hosts) {
      if (manager === undefined || this.#watched.has(manager)) continue;
      const applied = this.checker.watcher(id);
      const subscription = manager.store.watch((commit) => {
        try {
          applied(commit);
        } catch (error) {
          this.#fail(error as SimFailure);
        }
      });
      this.#watched.set(manager, subscription);
    }
  }

  /** All nodes join. */
  async #form(): Promise<void> {
    const [first, ...others] = this.hosts;
    if (first === undefined) throw new Error('no host');
    first.boot();
    this.#watchStores();
    const { manager } = first;
    await this.clock.until(() => this.checker.nodes.size > 0, formMs, 'creation of the cluster');
    const added = manager?.store.update((tx) => {
      for (const { id, isManager } of others) tx.create('node', joinedNode(id, isManager));
      for (const network of newNetworks()) tx.create('network', network);
    });
    if (added !== undefined) await this.clock.resolve(added, formMs, 'join of the other nodes');
    for (const host of others) host.boot();
    await this.clock.until(() => areReady(this.checker, this.hosts), formMs, 'all nodes are ready');
    const isMember = (): boolean =>
      this.hosts.every(
        (host) => host.manager?.status().members.some(({ nodeId }) => nodeId === host.id) ?? true,
      );
    await this.clock.until(isMember, formMs, 'all managers are members');
  }

  /** Runs users until the fault phase ends. */
  async #live(random: Random): Promise<void> {
    while (this.isChaos) {
      await this.clock.wait(50 + random.below(900));
      if (!this.isChaos) return;
      try {
        if (this.#stacks !== undefined && random.below(3) === 0) await this.#stacks.act();
        else await this.user.act();
      } catch (error) {
        this.#fail(new SimFailure('checker', `an unexpected response: ${String(error)}`, error));
      }
    }
  }

  leader(): SimHost | undefined {
    return this.hosts.find(({ manager }) => manager?.isLeader());
  }

  /** Ends all faults, except that one host may be permanently lost, and one drained. */
  async #heal(random: Random): Promise<readonly SimHost[]> {
    this.trace('heal');
    this.network.heal();
    this.#readiness.failuresInTen = 0;
    const workers = this.hosts.filter(({ isManager }) => !isManager);
    const lost = random.below(3) === 0 ? workers[random.below(workers.length)] : undefined;
    const staying = this.hosts.filter((host) => host !== lost);
    if (lost !== undefined) this.trace(`lost ${lost.id}`);
    lost?.lose();
    for (const host of staying) {
      host.resume();
      host.storage.isFull = false;
      host.runtime.isDown = false;
      host.runtime.losesExitEvents = false;
      host.runtime.images.pullError = () => undefined;
      host.boot();
    }
    const isWhole = (): boolean => this.leader() !== undefined && areReady(this.checker, staying);
    await this.clock.until(isWhole, convergeMs, 'all nodes are ready again');
    const closed = random.below(3) === 0 ? staying[random.below(staying.length)] : undefined;
    await this.clock.resolve(this.user.openAll(closed), convergeMs, 'all nodes are active');
    await this.clock.resolve(this.user.suspendJobs(), convergeMs, 'no job is scheduled');
    const settled = this.#stacks?.settle(this.checker, deployMs);
    if (settled !== undefined)
      await this.clock.resolve(settled, 2 * deployMs, 'stacks have settled');
    return staying;
  }

  async #converge(staying: readonly SimHost[]): Promise<void> {
    const goal = new ClusterGoal(this.checker, staying);
    if (this.#versions === undefined) await this.#reach(goal);
    else await this.#upgrade(this.#versions, goal, staying);
    this.#checkPromises();
    const stall = this.random.fork('stall');
    if (stall.below(3) === 0) await checkStall(this.clock, staying, this.checker, stall);
    await this.#readiness.withdrawOne(this.clock, staying, this.checker);
  }

  async #reach(goal: ClusterGoal): Promise<void> {
    let missing: string | undefined;
    const isThere = (): boolean => {
      missing = goal.missing();
      return missing === undefined;
    };
    try {
      await this.clock.until(isThere, convergeMs, 'the desired state');
      // The state must be stable, without oscillation.
      await this.clock.advance(5_000);
    } catch (error) {
      if (error instanceof SimFailure) throw error;
      throw new SimFailure(
        'convergence',
        `the desired state was not reached: ${missing ?? String(error)}`,
      );
    }
    check(isThere(), () => `the desired state was not stable: ${missing ?? ''}`);
  }

  /**
   * Tasks keep running while all managers are upgraded. A leader on the released version may not reach the desired state;
   * the upgrade must fix that.
   */
  async #upgrade(
    versions: EitherVersion,
    goal: ClusterGoal,
    staying: readonly SimHost[],
  ): Promise<void> {
    let running: ReadonlySet<string> = new Set();
    try {
      await this.#reach(goal);
      running = this.checker.runningTasks();
    } catch (error) {
      const isOld = versions.isReleasedLeader && (error as SimFailure).kind === 'convergence';
      if (!isOld) throw error;
    }
    this.trace('upgrade of all managers');
    versions.finish();
    const leader = this.leader();
    const managers = staying.filter(({ isManager }) => isManager);
    const isWhole = (): boolean => this.leader() !== undefined && areReady(this.checker, staying);
    for (const host of managers.toSorted((a, b) => Number(a === leader) - Number(b === leader))) {
      host.kill();
      host.boot();
      await this.clock.until(isWhole, convergeMs, `the upgrade of ${host.id}`);
    }
    await this.#reach(goal);
    const after = this.checker.runningTasks();
    const stopped = [...running].find((id) => !after.has(id));
    check(stopped === undefined, () => `the upgrade of the managers stopped task ${stopped}`);
  }

  /** Acknowledged changes are present, and rejected ones are not. */
  #checkPromises(): void {
    const byName = new Map(
      [...this.checker.services.values()].map((service) => [service.spec?.name ?? '', service]),
    );
    for (const [name, known] of this.user.services) {
      const service = byName.get(name);
      if (known.isRemoved === true)
        check(service === undefined, () => `${name} was removed, but exists again`);
      if (known.isRemoved !== false || service === undefined) {
        const mayMiss = known.isRemoved !== false || !known.isCreated;
        check(mayMiss, () => `${name} was acknowledged, but is missing`);
        continue;
      }
      const found = ServiceSpec.encode(shapeOf(service.spec)).join();
      const isPromised = known.specs.some(
        (spec) => ServiceSpec.encode(shapeOf(spec)).join() === found,
      );
      check(isPromised, () => `${name} differs from the state acknowledged to its user`);
      checkRunCount(service, known.runs);
    }
    for (const [name, { spec }] of byName)
      if (spec?.labels['com.docker.stack.namespace'] === undefined)
        check(this.user.services.has(name), () => `${name} was refused, but exists`);
  }
}

/** The parts of a spec that users change, without defaults set by the API. */
function shapeOf(spec: ServiceSpec | undefined): ServiceSpec {
  const image = spec?.task?.containers[0]?.image ?? '';
  return ServiceSpec.create({
    name: spec?.name ?? '',
    labels: { image },
    ...(spec?.mode === undefined ? {} : { mode: spec.mode }),
  });
}

export const clusterWorld: PlanContext = {
  name: 'cluster',
  run: (seed) => new ClusterWorld(seed).run(),
};

/** With a user who deploys stacks. */
export const stacksWorld: PlanContext = {
  name: 'stacks',
  run: (seed) => new ClusterWorld(seed, undefined, true).run(),
};

/** Each start of a manager randomly uses the released or the current version. */
export async function mixedClusterWorld(): Promise<PlanContext> {
  const makeReleased = await releasedManagers();
  return { name: 'mixed-cluster', run: (seed) => new ClusterWorld(seed, makeReleased).run() };
}
