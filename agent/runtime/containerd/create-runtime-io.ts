/** Creates the containerd runtime with all its parts. */
import { join } from 'node:path';
import type { Basics, ProxySettings } from '#lib';
import { makeFoldersSync } from '#lib/folders-io';
import { ContainerdImages } from '../../images/images-io.ts';
import { noProxy } from '#lib';
import { RegistryAccess } from '../../images/registry-access-io.ts';
import { RegistryFetcher } from '../../images/registry-fetcher-io.ts';
import { BlobPeers, Downloads, imageSharing } from '../../images/sharing/index.ts';
import { hostTrust } from '#lib/trust-io';
import { ContainerdConnection } from './connection-io.ts';
import { ContainerdRuntime } from './containerd-runtime-io.ts';
import { hostPlatform } from './host-info-io.ts';
import { chooseOciRuntime } from './oci-runtime-io.ts';
import { ContainerLogs } from './logs/logs-io.ts';

export interface CreateRuntimeOptions extends Basics {
  /** containerd's socket; default /run/containerd/containerd.sock. */
  readonly socketPath?: string;
  /** containerd's namespace; default `tessera`. */
  readonly namespace?: string;
  /** Logs are in its subfolder `logs`. */
  readonly dataDir: string;
  /** Parent of every container's cgroup; default `/tessera`. Two agents on one machine need different ones. */
  readonly cgroupParent?: string;
  /** OCI runtime by name or path; default crun if it works on this host, else runc. */
  readonly ociRuntime?: string;
  /** Size limit per log stream of a container; default 30 MiB. */
  readonly logBytesMax?: number;
  /**
   * Registry settings (registry-config-io.ts); default `<dataDir>/certs.d` and
   * `/etc/tessera/certs.d`.
   */
  readonly registryFolders?: readonly string[];
  /** Proxy for registries; default none. */
  readonly proxy?: ProxySettings;
}

export interface RunningRuntime {
  readonly runtime: ContainerdRuntime;
  /** Closes the connection and stops following logs. Containers keep running. */
  stop(): Promise<void>;
}

/** RUNTIME_UNAVAILABLE if containerd does not respond. */
export async function createContainerdRuntime(
  options: CreateRuntimeOptions,
  signal: AbortSignal,
): Promise<RunningRuntime> {
  const { clock, random, metrics, dataDir } = options;
  const log = options.log.child({ module: 'runtime' });
  const ociRuntime = chooseOciRuntime(options.ociRuntime ?? '');
  log.info('OCI runtime selected', { ociRuntime: ociRuntime ?? 'runc' });
  const containerd = new ContainerdConnection({
    socketPath: options.socketPath ?? '/run/containerd/containerd.sock',
    namespace: options.namespace ?? 'tessera',
  });
  const platform = hostPlatform();
  const folders = options.registryFolders ?? [join(dataDir, 'certs.d'), '/etc/tessera/certs.d'];
  makeFoldersSync(dataDir, 0o700);
  const logs = new ContainerLogs({
    folder: join(dataDir, 'logs'),
    ...(options.logBytesMax === undefined ? {} : { fileBytesMax: options.logBytesMax }),
    clock,
    log,
  });
  const registries = new RegistryAccess({
    config: { folders, trust: hostTrust },
    proxy: options.proxy ?? noProxy,
    clock,
    log,
  });
  const peers = new BlobPeers({ clock, log, metrics });
  const downloads = new Downloads();
  const images = new ContainerdImages({
    containerd,
    platform,
    fetcher: ({ blobs }) => {
      const common = { access: registries, platform, clock, random, log };
      const readBlob = blobs.read.bind(blobs);
      return new RegistryFetcher({ ...common, blobs, readBlob, peers, downloads });
    },
    clock,
    random,
    log,
    metrics,
  });
  const runtime = new ContainerdRuntime({
    containerd,
    images,
    registries,
    sharing: imageSharing({ containerd, peers, downloads, clock }),
    logs,
    cgroupParent: options.cgroupParent ?? '/tessera',
    ociRuntime,
    mountPoint: join(dataDir, 'image'),
    pidFolder: join(dataDir, 'pid'),
    pipeFolder: join(dataDir, 'exec'),
    clock,
    random,
    log,
    metrics,
  });
  try {
    await runtime.sweep(signal);
  } catch (error) {
    containerd.close();
    throw error;
  }
  logs.start();
  return {
    runtime,
    async stop() {
      runtime.close();
      await logs.stop();
      containerd.close();
    },
  };
}
