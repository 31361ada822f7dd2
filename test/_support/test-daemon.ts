/** Complete daemons in the test process, with real TLS on loopback, real disks and simulated containers. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger, noProxy } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import { systemClock } from '#lib/clock-io';
import { prometheusMetrics } from '#lib/metrics-io';
import { systemRandom } from '#lib/random-io';
import type { PrometheusMetrics } from '#lib/metrics-io';
import { openS3Object, SimulatedRuntime } from '#agent';
import type { Programs } from '#agent/runtime/program-port';
import type { ClusterVolumes } from '#agent/volumes/cluster-volumes';
import { agentMaker } from '#daemon/agent/hosted-agent-io';
import { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';
import { DiskNodeFiles } from '#daemon/node-files/node-files-io';
import type { TlsMaterial } from '#daemon/tls/peer-identity';
import { resolveOptions } from '#daemon/options/options';
import type { MakeManager } from '#daemon/interfaces';
import { run } from '#daemon/run-io';
import type { Running } from '#daemon/run-io';
import { simulatedHost } from '#daemon/agent/simulated-host';
import type { HostProblem, Method } from '#proto';
import { callServerStream, callUnary, grpc } from '#proto/rpc';
import { freePort } from './free-port.ts';

/** A leader hands over when its host is slow. Tests must not depend on the speed of the machine. */
const patient = { raft: { loopLagMs: 600_000, writeStallMs: 600_000 } } as const;

export class TestDaemon {
  readonly name: string;
  readonly directory: string;
  readonly address: string;
  metrics: PrometheusMetrics = prometheusMetrics();
  /** The log, one line per message. */
  readonly lines: string[] = [];
  /** Added to the wall clock of the next start. */
  clockShiftMs = 0;
  readonly #makeManager: MakeManager;
  /** The system's host name, used if the option `hostname` is empty. */
  systemHostname = '';
  /** Problems of the host. */
  hostProblems: readonly HostProblem[] = [];
  /** More options, for the next start. */
  flags: Readonly<Record<string, string>> = {};
  /** What Exec runs on the hosts of this process. */
  static programs: Programs | undefined;
  /** Set when the first agent starts; it outlives the daemon, as containerd does. */
  runtime: SimulatedRuntime | undefined;
  /** Like `runtime`. */
  simulatedVolumes: SimulatedVolumes | undefined;
  readonly #makeHost = simulatedHost();
  readonly #makeAgent = agentMaker(async (basics, signal) => {
    const host = await this.#makeHost(basics, signal);
    if (host.runtime instanceof SimulatedRuntime) this.runtime = host.runtime;
    if (host.files.clusterVolumes instanceof SimulatedVolumes)
      this.simulatedVolumes = host.files.clusterVolumes;
    const { programs } = TestDaemon;
    if (programs !== undefined) Object.assign(host.runtime, { programs });
    const { clusterVolumes } = this;
    if (clusterVolumes === undefined) return host;
    Object.assign(host.files, { clusterVolumes });
    return {
      ...host,
      openObject: openS3Object({ proxy: noProxy, clock: basics.clock, log: basics.log }),
    };
  });
  /** Replaces the simulated cluster volumes; for the next start. */
  clusterVolumes: ClusterVolumes | undefined;
  #running: Running | undefined;
  #client: grpc.Client | undefined;

  private constructor(name: string, directory: string, address: string, make: MakeManager) {
    this.name = name;
    this.directory = directory;
    this.address = address;
    this.#makeManager = (options) => make({ ...patient, ...options });
  }

  /** Stops and cleans up at the end of the test. */
  static async start(
    t: { readonly teardown: (step: () => Promise<void>) => void },
    name: string,
    makeManager: MakeManager,
    moreFlags: Readonly<Record<string, string>> = {},
    clockShiftMs = 0,
  ): Promise<TestDaemon> {
    const directory = await mkdtemp(join(tmpdir(), 'tessera-daemon-'));
    const address = `127.0.0.1:${await freePort()}`;
    const daemon = new TestDaemon(name, directory, address, makeManager);
    daemon.flags = moreFlags;
    daemon.clockShiftMs = clockShiftMs;
    t.teardown(async () => {
      await daemon.stop();
      await rm(directory, { recursive: true, force: true });
    });
    await daemon.start();
    return daemon;
  }

  get httpPort(): number {
    return this.#running?.httpPort ?? 0;
  }
  get dataDirectory(): string {
    return join(this.directory, 'data');
  }
  get socket(): string {
    return join(this.directory, 'run', 'tessera.sock');
  }

  async start(): Promise<void> {
    const flags = {
      'data-dir': this.dataDirectory,
      'run-dir': join(this.directory, 'run'),
      metrics: '127.0.0.1:0',
      hostname: this.name,
      runtime: 'simulated',
      'socket-group': 'none',
      ...this.flags,
    };
    this.metrics = prometheusMetrics();
    this.#running = await run({
      options: resolveOptions(flags, {}),
      clock: shifted(this.clockShiftMs),
      random: systemRandom(),
      log: collecting(this.lines),
      metrics: this.metrics,
      makeAgent: this.#makeAgent,
      loadManager: () => Promise.resolve(this.#makeManager),
      systemHostname: () => this.systemHostname,
      hostProblems: () => this.hostProblems,
    });
    this.#client = new grpc.Client(`unix://${this.socket}`, grpc.credentials.createInsecure());
  }

  async stop(): Promise<void> {
    this.#client?.close();
    await this.#running?.stop();
    this.#running = undefined;
  }

  /** The stored certificate and key of this node. */
  async material(): Promise<TlsMaterial> {
    const files = await DiskNodeFiles.open(this.dataDirectory, systemRandom());
    await files.openKeys();
    const material = await files.loadMaterial();
    if (material === undefined) throw new Error(`${this.name} has no certificate`);
    return material;
  }

  /** Stops the daemon and deletes its data. */
  async wipe(): Promise<void> {
    await this.stop();
    await rm(this.dataDirectory, { recursive: true, force: true });
  }

  /** A call on the local socket. */
  call<Request, Response>(method: Method<Request, Response>, request: Request): Promise<Response> {
    if (this.#client === undefined) throw new Error(`${this.name} is not running`);
    return callUnary(this.#client, method, request, { deadlineMs: 60_000 });
  }

  /** A server-streaming call on the local socket. */
  stream<Request, Response>(
    method: Method<Request, Response, false, true>,
    request: Request,
  ): AsyncIterable<Response> {
    if (this.#client === undefined) throw new Error(`${this.name} is not running`);
    return callServerStream(this.#client, method, request, { deadlineMs: 60_000 });
  }

  /** The value of a metric (sum over its labels). */
  async metric(name: string, labels = ''): Promise<number> {
    const text = await this.metrics.render();
    const lines = text.split('\n').filter((line) => line.startsWith(name) && line.includes(labels));
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  }
}

function shifted(byMs: Ms): Clock {
  const clock = systemClock();
  return { ...clock, now: () => clock.now() + byMs };
}

function collecting(lines: string[]): Logger {
  const add =
    (level: string) =>
    (message: string, fields?: object): void => {
      lines.push(`${level} ${message} ${JSON.stringify(fields ?? {})}`);
      if (process.env['TESSERA_TEST_LOG'] !== undefined)
        console.error(level, message, JSON.stringify(fields ?? {}));
    };
  const logger: Logger = {
    ...silentLogger,
    info: add('info'),
    warn: add('warn'),
    error: add('error'),
    child: () => logger,
  };
  return logger;
}
