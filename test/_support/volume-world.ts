/** The orchestration world with volumes on simulated hosts: tasks write, copies fail at any step, leaders change. */
import { ClusterError, seededRandom, silentLogger, silentMetrics, sleep } from '#lib';
import type { Random } from '#lib';
import { ContainerSpec, Mount, MountKind, NodeState, TaskSpec, TaskState } from '#proto';
import { VolumeSendMode } from '#proto';
import type { Task, Volume, WorkRemoveVolume } from '#proto';
import { performSized } from '#agent/requests/sized-volumes';
import { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';
import { storeVersion } from '#manager/store/stored-versions';
import type { SizedAction } from '#manager/volumes/node-requests';
import { requestsOf } from '#manager/volumes/transfers';
import type { VolumeTransfer, VolumeTransfers } from '#manager/volumes/transfers';
import { VolumeMover } from '#manager/volumes/volume-mover';
import type { ProposalFate } from './faulty-replicator.ts';
import { OrchestrationWorld, aServiceOf } from './orchestration.ts';

/** A running task, as seen by its host. */
interface Writer {
  readonly nodeId: string;
  readonly volumeId: string;
}

export class VolumeWorld implements VolumeTransfers {
  readonly world: OrchestrationWorld;
  readonly hosts = new Map<string, SimulatedVolumes>();
  /** Probability that a step of a copy fails, before or after it takes effect. */
  hazard = 0;
  copies = 0;
  /** The error of a copy, if it fails. */
  obstacle: (transfer: VolumeTransfer) => ClusterError | undefined = () => undefined;
  readonly faults: string[] = [];
  /** The last number that a task wrote, which the next one must read. */
  written = 0;
  readonly #random: Random;
  readonly #writers = new Map<string, Writer>();
  #mover: VolumeMover | undefined;

  /** `fate`: what happens to each store proposal; default: all are committed. */
  constructor(seed: number, fate?: () => ProposalFate) {
    this.#random = seededRandom(seed);
    this.world = new OrchestrationWorld({ seed, ...(fate === undefined ? {} : { fate }) });
    this.world.store.watch((commit) => {
      for (const event of commit.events)
        if (event.table === 'task' && event.kind !== 'remove') void this.#follow(event.object);
    });
  }

  async start(nodeCount: number, spec = {}, volumes = ['data']): Promise<void> {
    await this.world.addNodes(nodeCount);
    for (let at = 1; at <= nodeCount; at++) await this.attach(`n${at}`, new SimulatedVolumes());
    this.lead();
    const mounts = volumes.map((source) =>
      Mount.create({ kind: MountKind.CLUSTER, source, target: `/${source}` }),
    );
    const task = TaskSpec.create({ containers: [ContainerSpec.create({ mounts })] });
    await this.world.createService(aServiceOf('db', { task, spec }));
    await this.world.untilRunning('db', 1);
  }

  /** The node has this disk, and reports what is on it. */
  async attach(nodeId: string, host: SimulatedVolumes): Promise<void> {
    this.hosts.set(nodeId, host);
    const report = async (): Promise<void> => {
      const volumeReport = await host.report();
      await this.world.store.update((tx) => {
        const node = tx.get('node', nodeId);
        if (node?.description === undefined) return;
        tx.update('node', {
          ...node,
          description: { ...node.description, storeVersion, volumeReport },
        });
      });
    };
    host.onChange(() => void report().catch(() => undefined));
    await this.world.clock.resolve(report(), 10_000);
  }

  lead(): void {
    this.world.lead();
    const { store, clock } = this.world;
    const basics = { store, clock, log: silentLogger, metrics: silentMetrics };
    this.#mover = new VolumeMover({ ...basics, random: this.#random.fork('m'), transfers: this });
    void this.#mover.start();
  }

  async changeLeader(): Promise<void> {
    const stopped = this.#mover?.stop() ?? Promise.resolve();
    await this.world.clock.resolve(stopped, 60_000);
    await this.world.resign();
    this.lead();
  }

  get volume(): Volume | undefined {
    return this.world.store.view((tx) => tx.byName('volume', 'data'));
  }

  get nodeId(): string {
    return this.world.running('db')[0]?.nodeId ?? '';
  }

  /** For failed tests. */
  describe(): string {
    const tasks = this.world.tasks('db').map(({ id, nodeId, desiredState, status }) => ({
      id,
      nodeId,
      desiredState,
      state: status?.state,
      error: status?.error,
    }));
    const id = this.volume?.id ?? '';
    const hosts = [...this.hosts].map(([name, host]) => [name, host.state(id)]);
    return JSON.stringify({ volume: this.volume, hosts, tasks }, undefined, 1);
  }

  /** Every running task reads the last number and writes the next one. */
  write(): void {
    const nodes = new Set([...this.#writers.values()].map(({ nodeId }) => nodeId));
    if (nodes.size > 1) this.faults.push(`tasks write on ${[...nodes].join(' and ')}`);
    for (const { nodeId, volumeId } of this.#writers.values()) {
      const host = this.hosts.get(nodeId);
      const found = Number(host?.read(volumeId) ?? 0);
      if (found !== this.written)
        this.faults.push(`${nodeId} reads ${found} instead of ${this.written}`);
      this.written++;
      host?.write(volumeId, String(this.written));
    }
  }

  async copy(transfer: VolumeTransfer): Promise<number> {
    const { volumeId, fromNodeId, toNodeId, epoch, mode } = transfer;
    this.copies++;
    const [from, to] = [this.#host(fromNodeId), this.#host(toNodeId)];
    const [send, request] = requestsOf(transfer);
    await this.#step();
    const base = await to.prepare(request);
    await this.#step();
    if (mode === VolumeSendMode.FINAL) {
      await from.close(volumeId, epoch);
      const isUsed = [...this.#writers.values()].some(({ nodeId }) => nodeId === fromNodeId);
      if (isUsed) throw new ClusterError('FAILED_PRECONDITION', 'a task still uses the volume');
    }
    await this.#step();
    const obstacle = this.obstacle(transfer);
    if (obstacle !== undefined) throw obstacle;
    await to.receive(request, from.send({ ...send, base }));
    await this.#step();
    return 1;
  }

  async sized(
    nodeId: string,
    action: SizedAction,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    await this.#step();
    const source = { volumes: this.#host(nodeId), currentTasks: () => [] };
    const ids = await performSized({ action }, source, signal);
    await this.#step();
    return ids;
  }

  pull(): Promise<void> {
    return Promise.resolve();
  }

  async remove(nodeId: string, request: WorkRemoveVolume): Promise<void> {
    await this.#step();
    await this.#host(nodeId).remove(request);
    await this.#step();
  }

  #host(nodeId: string): SimulatedVolumes {
    const host = this.hosts.get(nodeId);
    const node = this.world.store.view((tx) => tx.get('node', nodeId));
    if (host !== undefined && node?.status?.state === NodeState.READY) return host;
    throw new ClusterError('UNAVAILABLE', `node ${nodeId} is not connected`);
  }

  /** Takes a random time, during which anything else can happen. */
  async #step(): Promise<void> {
    await sleep(this.world.clock, this.#random.below(400));
    if (this.#random.below(1_000) < this.hazard * 1_000)
      throw new ClusterError('UNAVAILABLE', 'the connection was lost');
  }

  async #follow(task: Task): Promise<void> {
    const state = task.status?.state ?? TaskState.NEW;
    const [volume] = task.volumes;
    if (state >= TaskState.COMPLETE) this.#writers.delete(task.id);
    if (state !== TaskState.RUNNING || volume === undefined || this.#writers.has(task.id)) return;
    const { volumeId } = volume;
    this.#writers.set(task.id, { nodeId: task.nodeId, volumeId });
    for (const one of task.volumes)
      await this.hosts
        .get(task.nodeId)
        ?.open(one)
        .catch((error: unknown) => this.faults.push(`${task.nodeId}: ${String(error)}`));
  }
}
