import { packBackup } from '#proto/backup-io';
import { silentLogger, silentMetrics } from '#lib';
import type { Random } from '#lib';
import { Cluster, ClusterSpec, Node, NodeDescription, NodeRole, NodeSpec } from '#proto';
import { NodeStatus, RootCa } from '#proto';
import {
  Agent,
  ManagerAddresses,
  SimulatedFiles,
  SimulatedGuard,
  SimulatedNetworks,
  SimulatedRuntime,
  SimulatedStorage,
} from '#agent';
import { Manager, storeVersion } from '#manager';
import type { CertificateSigner, InitialObjects, ManagerOptions } from '#manager';
import { orchestrationLoops } from '#manager/orchestration-loops';
import { memoryDisk } from 'raft-ts';
import type { MemoryDisk } from 'raft-ts';
import type { VirtualClock } from '#test/_support/virtual-clock';
import { SlowConsumer } from './cluster-networks.ts';
import { SimManagerClient, simMembershipClient, simTransport } from './cluster-connections.ts';
import type { Hosts } from './cluster-connections.ts';
import type { ClusterNetwork } from './cluster-network.ts';
import type { NodeStreams } from './node-streams.ts';
import { SimProcess, guardPort } from './sim-process.ts';

export const clusterId = 'cluster1';

/** Finished tasks kept per slot. */
export const historyLimit = 3;

export function joinedNode(id: string, isManager: boolean): Node {
  const role = isManager ? NodeRole.MANAGER : NodeRole.WORKER;
  return Node.create({ id, spec: NodeSpec.create({ role }), role, status: NodeStatus.create() });
}

export function firstObjects(nodeId: string): InitialObjects {
  const spec = ClusterSpec.create({
    name: 'default',
    heartbeatPeriodMs: 1_000,
    taskHistoryLimit: historyLimit,
  });
  const rootCa = RootCa.create({ digest: 'd' });
  return {
    cluster: Cluster.create({ id: clusterId, spec, rootCa }),
    node: joinedNode(nodeId, true),
  };
}

/** Certificates are not simulated. */
const noSigner: CertificateSigner = {
  sign: () => Promise.resolve(new Uint8Array([1])),
  nodeIdOf: () => Promise.resolve('unknown'),
  makeSuccessor: () => Promise.reject(new Error('certificates are not simulated')),
};

export interface HostOptions {
  readonly id: string;
  readonly isManager: boolean;
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly network: ClusterNetwork;
  readonly hosts: Hosts;
  /** Set on the host that creates the cluster. */
  readonly first: InitialObjects | undefined;
  /** The state of a backup, for the first start of that host. */
  readonly seed?: ManagerOptions['seed'];
  /** Default: its id. */
  readonly hostname?: string;
  /** Without it, the agent cannot answer work requests or serve streams. */
  readonly streams?: NodeStreams;
  readonly managerAddresses: readonly string[];
  /** Whether it accepts tasks; default true. */
  readonly hasAgent?: boolean;
  /** Default: all loops. */
  readonly loops?: ManagerOptions['loops'];
  readonly raft?: NonNullable<ManagerOptions['raft']>;
  /** How many commits its store keeps for watches that resume. */
  readonly keep?: NonNullable<ManagerOptions['keep']>;
  /** Creates the manager at each start; default: the current version. */
  readonly makeManager?: (options: ManagerOptions) => Manager;
  /** The daemon stopped because of an error. */
  readonly onFailed: (host: SimHost, error: unknown) => void;
}

/** A host with disks, containers, and a daemon that can be restarted. */
export class SimHost {
  readonly id: string;
  readonly isManager: boolean;
  readonly address: string;
  readonly clock: VirtualClock;
  readonly network: ClusterNetwork;
  readonly runtime: SimulatedRuntime;
  readonly networks: SimulatedNetworks;
  readonly guard: SimulatedGuard;
  readonly files = new SimulatedFiles();
  readonly storage = new SimulatedStorage();
  process: SimProcess | undefined;
  /** Its kernel answers, with or without a daemon. */
  hasPower = false;
  manager: Manager | undefined;
  agent: Agent | undefined;
  /** The current agent. */
  consumer: SlowConsumer | undefined;
  readonly #options: HostOptions;
  readonly #disks: Readonly<Record<'member' | 'raft', MemoryDisk>>;
  #addresses: readonly string[];
  /** Wall clock skew: up to 3 s, on two out of three hosts. */
  readonly #skewMs: number;
  #boots = 0;
  #isLost = false;

  constructor(options: HostOptions) {
    const { id, clock, random } = options;
    this.#options = options;
    this.id = id;
    this.isManager = options.isManager;
    this.address = `${options.hostname ?? id}:7377`;
    this.clock = clock;
    this.network = options.network;
    this.runtime = new SimulatedRuntime({ clock, random: random.fork('runtime') });
    this.networks = new SimulatedNetworks(clock);
    this.guard = new SimulatedGuard(clock, this.runtime);
    this.#addresses = options.managerAddresses;
    const skew = random.fork('skew');
    this.#skewMs = skew.below(3) === 0 ? 0 : skew.below(6_000) - 3_000;
    const diskRandom = random.fork('disk');
    const before = (): Promise<void> => clock.wait(0.1 + diskRandom.next());
    this.#disks = { member: memoryDisk({ before }), raft: memoryDisk({ before }) };
  }

  get isUp(): boolean {
    return this.process !== undefined;
  }

  get isPaused(): boolean {
    return this.process?.isPaused === true;
  }

  /** Starts the daemon. Containers of the previous process are still running. */
  boot(): void {
    if (this.process !== undefined || this.#isLost) return;
    const process = new SimProcess(this.clock, this.#skewMs);
    const random = this.#options.random.fork(`boot${++this.#boots}`);
    this.process = process;
    this.hasPower = true;
    if (this.isManager) this.#startManager(process, random.fork('manager'));
    if (this.#options.hasAgent !== false) this.#startAgent(process, random.fork('agent'));
  }

  /** SIGKILL of the daemon: containers keep running. */
  kill(): void {
    this.#end(false);
  }

  /** Power failure: containers stop, and unsynced data may be lost. */
  cutPower(): void {
    this.#end(true);
    this.hasPower = false;
    for (const disk of Object.values(this.#disks)) disk.crash(this.#options.random);
    this.runtime.reboot();
    this.networks.reboot();
    this.guard.reboot();
  }

  /** Destroys the host permanently. */
  lose(): void {
    this.#isLost = true;
    this.cutPower();
  }

  pause(): void {
    this.process?.pause();
  }

  resume(): void {
    this.process?.resume(this.#options.random);
  }

  #end(isSilent: boolean): void {
    if (this.process === undefined) return;
    this.process.kill();
    this.agent?.abandon();
    this.runtime.agentKilled();
    this.process = undefined;
    this.manager = undefined;
    this.agent = undefined;
    this.network.reset(this.id, isSilent);
  }

  #startManager(process: SimProcess, random: Random): void {
    const { hosts, first, managerAddresses, raft, keep, onFailed } = this.#options;
    const make = this.#options.makeManager ?? ((options) => new Manager(options));
    const manager = make({
      nodeId: this.id,
      clusterId,
      address: this.address,
      clock: process.clock,
      random,
      log: silentLogger,
      metrics: silentMetrics,
      first,
      seed: this.#boots === 1 ? this.#options.seed : undefined,
      peers: managerAddresses,
      disk: (name) => guardPort(this.#disks[name], process),
      transport: (addressOf) => simTransport(this, process, hosts, addressOf),
      client: simMembershipClient(this, process, hosts),
      probeHost: async (id) => {
        await process.guard(this.clock.wait(1));
        return hosts.byAddress(`${id}:7377`)?.hasPower === true && !this.network.isCut(this.id, id);
      },
      packBackup,
      signer: noSigner,
      loops: this.#options.loops ?? orchestrationLoops,
      ...(raft === undefined ? {} : { raft }),
      ...(keep === undefined ? {} : { keep }),
      onFailed: (error) => onFailed(this, error),
    });
    this.manager = manager;
    manager.start().catch((error: unknown) => {
      if (process.isAlive) onFailed(this, error);
    });
  }

  #startAgent(process: SimProcess, random: Random): void {
    const addresses = new ManagerAddresses(this.#addresses, random.fork('addresses'));
    this.consumer = new SlowConsumer(process.clock, random.fork('consumer'));
    const { hosts, streams, hostname = this.id } = this.#options;
    this.agent = new Agent({
      nodeId: this.id,
      address: this.id,
      runtime: guardPort(this.runtime, process),
      networks: guardPort(this.networks, process),
      taskGuard: guardPort(this.guard, process),
      networkConsumers: [this.consumer],
      files: this.files,
      storage: this.storage,
      managerClient: new SimManagerClient(this, process, hosts, addresses, streams),
      ...(streams && { connectStream: (_, hello) => streams.connect(this, process, hello) }),
      clock: process.clock,
      random,
      log: silentLogger,
      metrics: silentMetrics,
      describe: async () => {
        const info = await this.runtime.info(new AbortController().signal);
        const { platform, resources } = info;
        return NodeDescription.create({ hostname, platform, resources, storeVersion });
      },
      onSession: ({ managerAddresses }) => {
        if (managerAddresses.length > 0) this.#addresses = managerAddresses;
      },
    });
    this.agent.start();
  }
}
