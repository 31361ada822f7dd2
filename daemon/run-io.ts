/** Builds and starts a daemon from its options; used by `main.ts`, and by tests with several daemons in one process. */
import { readlinkSync } from 'node:fs';
import { hostname as systemHostname } from 'node:os';
import {
  certificateDigest,
  certificateSigner,
  makeKeyAndRequest,
  makeRootCa,
} from '#manager/trust/ca/certificates-io';
import { version } from '#lib';
import type { PrometheusMetrics } from '#lib/metrics-io';
import { NodeRole } from '#proto';
import type { HostProblem } from '#proto';
import { splitHostPort } from './options/addresses.ts';
import { Daemon } from './daemon.ts';
import type { DaemonOptions } from './daemon.ts';
import { addressTowards, hostAddresses } from './options/host-addresses-io.ts';
import {
  dockerAnswerer,
  taskApiLoader,
  DockerSocket,
  lazyDockerApi,
} from './api/docker-socket-io.ts';
import { MetricsServer } from './api/metrics-server-io.ts';
import { warningText } from './api/node-info.ts';
import { requestCertificate } from './tls/certificate-requests-io.ts';
import { LocalServer, lockDirectory } from './api/local-server-io.ts';
import { Member } from './membership/member-io.ts';
import type { LoadManagerServer } from './membership/member-io.ts';
import { DiskNodeFiles } from './node-files/node-files-io.ts';
import type { Options } from './options/options.ts';
import type { Basics, MakeAgent, MakeManager, MakeStoredManager } from './interfaces.ts';
import { storeName } from './options/store-option.ts';
import { readStore } from './options/store-files-io.ts';

export interface RunOptions extends Basics {
  readonly options: Options;
  readonly metrics: PrometheusMetrics;
  readonly makeAgent: MakeAgent;
  /** Loads the manager code lazily, so that it takes no memory on workers. */
  readonly loadManager: () => Promise<MakeManager>;
  /** The current name of this host. Default: os.hostname. */
  readonly systemHostname?: () => string;
  /** Problems found on this host. Default: none. */
  readonly hostProblems?: () => readonly HostProblem[];
  readonly checkHost?: DaemonOptions['checkHost'];
}

export interface Running {
  /** Containers keep running. */
  stop(): Promise<void>;
  /** The port for metrics and health checks; 0 if disabled. */
  readonly httpPort: number;
}

/** Resolves when the local socket accepts calls. FAILED_PRECONDITION if a socket, port or directory is in use. */
export async function run(parts: RunOptions): Promise<Running> {
  const { options, log, metrics } = parts;
  const store = storeName(options.store);
  const etcd = await readStore(options.store, parts.clock.now());
  const loadServer: LoadManagerServer = async () => {
    const [{ ManagerServer }, make] = await Promise.all([
      import('./manager/manager-server-io.ts'),
      parts.loadManager(),
    ]);
    const makeManager: MakeStoredManager = (parameters) =>
      make({ ...parameters, storeName: store, etcd });
    const answerDocker = dockerAnswerer(() => ({ ...served, dockerApi }));
    const loadTaskApi = taskApiLoader(() => ({ ...served, dockerApi }));
    return (own) => new ManagerServer({ ...own, makeManager, answerDocker, loadTaskApi });
  };
  const unlock = await lockDirectory(options.dataDirectory, parts.clock);
  const files = await DiskNodeFiles.open(options.dataDirectory, parts.random);
  const certificates = {
    signer: certificateSigner,
    makeRoot: makeRootCa,
    makeKeyAndRequest,
    digestOf: certificateDigest,
  };
  // Read each time: the host name may change while the daemon runs.
  const hostname = (): string => options.hostname || (parts.systemHostname ?? systemHostname)();
  const dockerApi = lazyDockerApi(parts);
  const daemon: Daemon = new Daemon({
    ...parts,
    hostProblems: () => [...(parts.hostProblems?.() ?? []), ...docker.problems],
    files,
    get hostname() {
      return hostname();
    },
    storeName: store,
    version,
    pid: process.pid,
    host: {
      dataDirectory: options.dataDirectory,
      runDirectory: options.runDirectory,
      containerdSocket: options.containerdSocket,
      containerdNamespace: options.containerdNamespace,
      cgroupParent: options.cgroupParent,
      get dockerSocket(): string {
        return docker.path;
      },
      networkNamespace: readlinkSync('/proc/self/ns/net'),
    },
    hostAddresses,
    addressTowards,
    certificates,
    requestCertificate,
    restore: async (backup) => (await import('./membership/restore-cluster-io.ts')).restore(backup),
    makeMember: async (start) => {
      // Load the manager code before the member starts serving calls.
      if (start.record.role === NodeRole.MANAGER) await loadServer();
      const own = { files, certificates, hostname, storeName: store, loadServer };
      return new Member({ ...parts, ...start, ...own });
    },
  });
  const http = openHttp(options.metricsAddress, metrics, daemon);
  const served = {
    ...parts,
    group: options.socketGroup,
    local: daemon.handlers(),
    control: daemon.control(),
  };
  const local = new LocalServer({ ...served, runDirectory: options.runDirectory });
  const docker: DockerSocket = new DockerSocket({
    ...served,
    path: options.dockerSocket,
    dockerApi,
  });
  try {
    const httpPort = (await http?.listen()) ?? 0;
    await local.listen();
    await docker.listen();
    log.info('tesserad started', { version, pid: process.pid, httpPort });
    const starting = daemon.start();
    const stop = async (): Promise<void> => {
      await daemon.stop();
      await starting;
      await docker.close();
      await local.close();
      await http?.close();
      unlock();
    };
    return { stop, httpPort };
  } catch (error) {
    await http?.close();
    unlock();
    throw error;
  }
}

function openHttp(
  address: string | undefined,
  metrics: PrometheusMetrics,
  daemon: Daemon,
): MetricsServer | undefined {
  if (address === undefined) return undefined;
  return new MetricsServer({
    ...splitHostPort(address, 0, '--metrics', 0),
    contentType: metrics.contentType,
    renderMetrics: () => metrics.render(),
    health: () => daemon.health,
    warnings: () => warningText(daemon.problems),
  });
}
