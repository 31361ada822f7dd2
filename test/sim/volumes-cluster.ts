/** The machines of the world `volumes`. A machine keeps its disk when it joins the cluster again as another node. */
import { ClusterError } from '#lib';
import type { Ms, Random } from '#lib';
import { restoredState } from '#manager';
import type { InitialObjects, ManagerOptions } from '#manager';
import type { State } from '#manager/store/state';
import type { ReadTransaction } from '#manager/store/types';
import { JoinTokens, NodeDescription, NodeState } from '#proto';
import type { ContainerPlan } from '#agent/runtime/port';
import type { VirtualClock } from '#test/_support/virtual-clock';
import { SimHost, clusterId, firstObjects, joinedNode } from './cluster-host.ts';
import { ClusterNetwork } from './cluster-network.ts';
import { NodeStreams } from './node-streams.ts';
import { VolumeDisk } from './volumes-disk.ts';
import { Records } from './volumes-records.ts';
import { States } from './volumes-states.ts';

const machineCount = 4;
const formMs: Ms = 60_000;

export interface Machine {
  readonly name: string;
  readonly isManager: boolean;
  host: SimHost;
  disk: VolumeDisk;
  /** The folder that the disk is mounted on: the node sees it after a boot without the disk. */
  mountPoint: VolumeDisk;
  isMounted: boolean;
}

export const folderOf = ({ isMounted, disk, mountPoint }: Machine): VolumeDisk =>
  isMounted ? disk : mountPoint;

export class VolumesCluster {
  readonly clock: VirtualClock;
  readonly network: ClusterNetwork;
  readonly records: Records;
  readonly states: States;
  /** Whether the user has volumes with a size. */
  readonly isSized: boolean;
  readonly machines: readonly Machine[];
  readonly trace: (text: string) => void;
  /** An unexpected error that ended a daemon. */
  failure: unknown;
  /** Whether a node has ever lost its disk or its identity. */
  hasLostNodes = false;
  hasDestroyedDisks = false;
  readonly #random: Random;
  readonly #streams: NodeStreams;
  readonly #managerCount: number;
  #hostCount = 0;

  constructor(
    clock: VirtualClock,
    random: Random,
    trace: (text: string) => void,
    isSized: boolean,
  ) {
    this.clock = clock;
    this.isSized = isSized;
    this.trace = trace;
    this.#random = random;
    this.network = new ClusterNetwork(clock, random.fork('network'));
    this.#streams = new NodeStreams(random.fork('streams'), 100 + random.below(4_000));
    this.#managerCount = random.below(4) === 0 ? 3 : 1;
    this.records = new Records(() => this.copiesOn(this.machines), trace);
    this.states = new States(this.records, (nodeId) => {
      const machine = this.machines.find(({ host }) => host.id === nodeId);
      return machine && folderOf(machine);
    });
    this.machines = Array.from({ length: machineCount }, (_, at) => {
      const [name, isManager] = [`h${at + 1}`, at < this.#managerCount];
      const host = this.#newHost(
        name,
        isManager,
        at === 0 ? { first: firstObjects(name) } : {},
        name,
      );
      return {
        name,
        isManager,
        host,
        disk: new VolumeDisk(),
        mountPoint: new VolumeDisk(),
        isMounted: true,
      };
    });
  }

  leader(): SimHost | undefined {
    return this.machines.find(({ host }) => !host.isPaused && host.manager?.isLeader())?.host;
  }

  /** Reads the state of the leader, or else of any running manager. */
  view<T>(read: (tx: ReadTransaction) => T): T | undefined {
    const host = this.leader() ?? this.machines.find((one) => one.host.manager)?.host;
    return host?.manager?.store.view(read);
  }

  /** Checks the rules, and lets the tasks write. */
  afterEvent(): void {
    if (!this.isSized) return this.records.afterEvent();
    const volumes = this.leader()?.manager?.store.view((tx) => [...tx.list('volume')]);
    this.states.afterEvent(volumes ?? [], this.clock.now());
    this.records.afterEvent();
    this.states.sample(this.clock.now());
  }

  /** Everything on their disks, also on those that are off or not mounted. */
  copiesOn(machines: readonly Machine[]): readonly string[] {
    const { cloneIds } = this.records;
    return machines.flatMap(({ disk, mountPoint }) => [
      ...disk.states(cloneIds),
      ...mountPoint.states(cloneIds),
    ]);
  }

  areReady(): boolean {
    const isReady = (tx: ReadTransaction): boolean =>
      this.machines.every(({ host }) => tx.get('node', host.id)?.status?.state === NodeState.READY);
    return this.leader() !== undefined && this.view(isReady) === true;
  }

  async form(): Promise<void> {
    const [first, ...others] = this.machines;
    if (first === undefined) return;
    this.#boot(first);
    await this.#join(others);
    await this.clock.until(() => this.areReady(), formMs, 'all nodes are ready');
  }

  /** Switches the machine on. */
  boot(machine: Machine, isMounted: boolean): void {
    if (machine.host.isUp) return;
    machine.isMounted = isMounted;
    this.hasLostNodes ||= !isMounted;
    this.#boot(machine);
  }

  /** The machine of a worker is destroyed, and a new one joins. */
  async replace(machine: Machine): Promise<void> {
    const copies = this.copiesOn([machine]);
    Object.assign(machine, { disk: new VolumeDisk(), mountPoint: new VolumeDisk() });
    const { id } = machine.host;
    this.hasDestroyedDisks = true;
    this.#renew(machine);
    const isReady = (tx: ReadTransaction): boolean =>
      tx.get('node', id)?.status?.state === NodeState.READY;
    const others = this.machines.map(({ disk }) => disk);
    this.records.destroyed(copies, () => this.view(isReady) !== false, others);
    await this.#join([machine]);
  }

  /** As `tsctl init --restore` on the first machine. The nodes that are refused afterwards leave, and join again. */
  async restore(backup: State): Promise<void> {
    const [first, ...others] = this.machines;
    if (first === undefined) return;
    const refused = others.filter(
      ({ isManager, host }) => isManager || backup.get('node', host.id) === undefined,
    );
    const id = this.#newId(first.name);
    const self = {
      clusterId,
      node: {
        ...joinedNode(id, true),
        description: NodeDescription.create({ hostname: first.name }),
      },
      joinTokens: JoinTokens.create(),
      nowMs: this.clock.now(),
    };
    this.#renew(first, { first: firstObjects(id), seed: restoredState(backup, self).seed }, id);
    for (const machine of refused) this.#renew(machine);
    this.records.clusterRestored([...backup.list('volume')].map((volume) => volume.id));
    this.states.clusterRestored();
    this.#boot(first);
    await this.#join(refused);
  }

  /** Starts the daemon of a machine that is on. */
  #boot(machine: Machine): void {
    const { host } = machine;
    const folder = folderOf(machine);
    Object.assign(host.files, { clusterVolumes: folder });
    host.boot();
  }

  async #join(machines: readonly Machine[]): Promise<void> {
    const add = async (): Promise<boolean> => {
      const { manager, process } = this.leader() ?? {};
      if (manager?.store.view((tx) => tx.get('cluster', clusterId)) === undefined) return false;
      const added = manager.store.update((tx) => {
        for (const { host, isManager } of machines)
          if (tx.get('node', host.id) === undefined)
            tx.create('node', joinedNode(host.id, isManager));
      });
      const isDone =
        process?.guard(added).then(
          () => true,
          () => false,
        ) ?? false;
      return await Promise.race([isDone, this.clock.wait(2_000).then(() => false)]);
    };
    const retry = async (): Promise<void> => {
      while (!(await add())) await this.clock.wait(200);
    };
    await this.clock.resolve(retry(), 10 * formMs, 'the join of new nodes');
    for (const machine of machines) this.#boot(machine);
  }

  #renew(machine: Machine, start: Start = {}, id = this.#newId(machine.name)): void {
    this.hasLostNodes = true;
    machine.host.lose();
    machine.host = this.#newHost(machine.name, machine.isManager, start, id);
    machine.isMounted = true;
    this.trace(`${machine.name} becomes node ${id}`);
  }

  #newId(name: string): string {
    return `${name}n${++this.#hostCount}`;
  }

  #newHost(name: string, isManager: boolean, { first, seed }: Start, id: string): SimHost {
    const host = new SimHost({
      id,
      isManager,
      hostname: name,
      clock: this.clock,
      random: this.#random.fork(`host/${id}`),
      network: this.network,
      streams: this.#streams,
      hosts: {
        byAddress: (address) => this.machines.find((one) => one.host.address === address)?.host,
      },
      first,
      seed,
      managerAddresses: Array.from({ length: this.#managerCount }, (_, at) => `h${at + 1}:7377`),
      onFailed: (failed, error) => {
        this.trace(`daemon of ${id} failed: ${String(error)}`);
        if (!(error instanceof ClusterError) || error.code === 'DATA_LOSS') this.failure ??= error;
        failed.kill();
        this.clock.after(500, () => failed.boot());
      },
    });
    const { runtime } = host;
    const { behaviourOf } = runtime;
    runtime.behaviourOf = (plan) => {
      if (runtime.stats(plan) === undefined) this.#started(host, plan);
      return behaviourOf(plan);
    };
    return host;
  }

  /** A container starts. Its variable VOLUME names the volume at /data that it writes to, and WAL the one at /wal. */
  #started({ id, runtime, files }: SimHost, plan: ContainerPlan): void {
    const what = `task ${plan.taskId.slice(0, 6)} on ${id}`;
    const folder = files.clusterVolumes;
    const mounted = Object.entries({ 'VOLUME=': '/data', 'WAL=': '/wal' }).flatMap(
      ([key, path]) => {
        const name = plan.env.find((line) => line.startsWith(key))?.slice(key.length);
        const volumeId = plan.mounts
          .find(({ target }) => target === path)
          ?.source.split('/')
          .at(-2);
        return name === undefined || volumeId === undefined ? [] : { name, volumeId };
      },
    );
    if (mounted.length > 1)
      this.states.pairStarted(
        what,
        mounted.map(({ volumeId }) => folder.read(volumeId)),
      );
    for (const volume of mounted)
      this.records.started({
        what,
        ...volume,
        folder,
        acceptsLoss: plan.env.includes('ACCEPTS_LOSS=1'),
        isRunning: () => runtime.stats(plan) !== undefined,
      });
  }
}

/** What the first manager of a cluster starts with. */
interface Start {
  readonly first?: InitialObjects;
  readonly seed?: ManagerOptions['seed'];
}
