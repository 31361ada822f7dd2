/**
 * A `StackWorld` with the autoscaler and the leader's count of requests. A load is divided among the running tasks of the
 * service `web`, and reported as nodes and proxies would report it.
 */
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Ms, Random } from '#lib';
import { CreateServiceRequest, ServiceRequests, UpdateServiceRequest, replicasOf } from '#proto';
import type { Service, ServiceSpec, Task } from '#proto';
import { changedSpec, specFromFlags } from '#cli/service/flag-spec';
import { Autoscaler, explainAutoscaling } from '#manager/autoscaler/index';
import type { Calculations } from '#manager/autoscaler/index';
import { Demand } from '#manager/ingress/demand';
import type { TaskUsage } from '#manager/monitoring/usage/index';
import type { Flags } from '#spec/service/settings/settings';
import { StackWorld } from './stack-world.ts';

export const minute: Ms = 60_000;
const nodeIds = ['n1', 'n2', 'n3'];

/** As `tsctl service create --name web` with these flags. */
export const webSpec = (flags: Flags, image = 'app:1'): ServiceSpec =>
  specFromFlags(image, [], { name: 'web', ...flags }, { env: {}, readFile: () => '' });

export interface Change {
  readonly atMs: Ms;
  readonly from: number;
  readonly to: number;
}

export class AutoscaleWorld {
  readonly cluster: StackWorld;
  readonly random: Random;
  /** CPUs that all tasks use together. */
  cpus: (nowMs: Ms) => number = () => 0;
  /** Requests in flight. They are held while no task runs. Undefined: the proxies report nothing. */
  requests: ((nowMs: Ms) => number) | undefined;
  /** What the node reports of a task whose share of the load is `cpuNano`; undefined = nothing. */
  measure: (task: Task, cpuNano: number) => number | undefined = (_, cpuNano) => cpuNano;
  /** How long nodes take to answer. */
  answerMs: Ms = 5;
  /** Of the live count of `web`, by the monotonic clock. */
  readonly changes: Change[] = [];
  readonly termStartsMs: Ms[] = [];
  readonly #calculations: Calculations = new Map();
  #term: { readonly loop: Autoscaler; readonly demand: Demand } | undefined;

  private constructor(cluster: StackWorld, seed: number) {
    this.cluster = cluster;
    this.random = seededRandom(seed);
    cluster.store.watch(({ events }) => {
      for (const event of events) {
        if (event.table !== 'service' || event.kind !== 'update') continue;
        const [from, to] = [replicasOf(event.old), replicasOf(event.object)];
        if (from !== to) this.changes.push({ atMs: cluster.clock.monotonic(), from, to });
      }
    });
  }

  static async make(seed = 1): Promise<AutoscaleWorld> {
    const world = new AutoscaleWorld(await StackWorld.make(nodeIds.length), seed);
    world.#lead();
    return world;
  }

  get web(): Service {
    const service = this.cluster.named('web');
    if (service === undefined) throw new Error('there is no service web');
    return service;
  }

  get replicas(): number {
    return replicasOf(this.web);
  }

  get running(): readonly Task[] {
    return this.cluster.running(this.cluster.named('web')?.id ?? '');
  }

  why(): readonly string[] {
    return explainAutoscaling(this.web, this.#calculations, this.cluster.clock.now());
  }

  advance(durationMs: Ms): Promise<void> {
    return this.cluster.clock.advance(durationMs);
  }

  create(flags: Flags): Promise<unknown> {
    const request = CreateServiceRequest.create({ spec: webSpec(flags), isImageUnresolved: true });
    return this.cluster.ask('createService', request);
  }

  /** As `tsctl service update web` with these flags. */
  update(flags: Flags): Promise<unknown> {
    const { spec } = this.web;
    return this.request({ spec: spec && changedSpec(spec, flags, {}) });
  }

  request(init: Partial<UpdateServiceRequest>): Promise<unknown> {
    const version = this.web.meta?.version ?? 0;
    const whole = { ref: 'web', version, isImageUnresolved: true, ...init };
    return this.cluster.ask('updateService', UpdateServiceRequest.create(whole));
  }

  /** All loops stop, and new ones start after `gapMs` with nothing but the store. */
  async changeLeader(gapMs: Ms = 2_000): Promise<void> {
    const { clock } = this.cluster;
    const term = this.#term;
    this.#term = undefined;
    if (term !== undefined) await clock.resolve(term.loop.stop(), minute);
    await this.cluster.resign();
    await clock.advance(gapMs);
    this.cluster.lead();
    this.#lead();
  }

  /** The proxies report now, and from now on every second. */
  sendRequests(requests: (nowMs: Ms) => number): void {
    const tick = (): void => {
      this.#report();
      this.cluster.clock.after(1_000, tick);
    };
    const isFirst = this.requests === undefined;
    this.requests = requests;
    if (isFirst) tick();
    else this.#report();
  }

  #report(): void {
    const count = Math.round(this.requests?.(this.cluster.clock.monotonic()) ?? 0);
    const serviceId = this.cluster.named('web')?.id ?? '';
    const part = this.running.length === 0 ? { held: count } : { open: count };
    const services = count === 0 ? [] : [ServiceRequests.create({ serviceId, ...part })];
    for (const id of nodeIds)
      this.#term?.demand.take(id, { services: id === 'n1' ? services : [], isUnknown: false });
  }

  async #readUsage(tasks: readonly Task[]): Promise<ReadonlyMap<string, TaskUsage>> {
    const { clock } = this.cluster;
    const running = new Set(this.running.map(({ id }) => id));
    const share = (this.cpus(clock.monotonic()) * 1e9) / running.size;
    const usage = new Map<string, TaskUsage>();
    for (const task of tasks) {
      const cpuNano = running.has(task.id) ? this.measure(task, share) : undefined;
      const sample = { memoryBytes: 64 << 20, sampledAtMs: clock.now(), windowMs: 10_000 };
      if (cpuNano !== undefined) usage.set(task.id, { ...sample, cpuNano });
    }
    await clock.wait(this.answerMs);
    return usage;
  }

  #lead(): void {
    const { store, clock } = this.cluster;
    const demand = new Demand({ store, clock });
    const loop = new Autoscaler({
      ...{ store, clock, demand, log: silentLogger, metrics: silentMetrics },
      random: this.random.fork(`term ${this.termStartsMs.length}`),
      readUsage: (tasks) => this.#readUsage(tasks),
      calculations: this.#calculations,
    });
    this.#term = { loop, demand };
    this.termStartsMs.push(clock.monotonic());
    loop.start();
  }
}
