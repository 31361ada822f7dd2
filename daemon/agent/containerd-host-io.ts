/** The implementation of `AgentHost` for real hosts: containerd, networks and files. */
import { join } from 'node:path';
import {
  checkDisks,
  checkMirrors,
  checkShares,
  hostFiles,
  lazyMirrors,
  openNetworkProbe,
  openS3Object,
  packageHost,
  sendToDrain,
  taskGuard,
  TaskSockets,
  tcpPeerLink,
  Upgrader,
} from '#agent';
import { messageOf, version } from '#lib';
import type { HostCheck, HostProblem } from '#proto';
import { createContainerdRuntime } from '#agent/runtime/containerd/index';
import {
  NetworkDoctor,
  PathExaminer,
  pathHost,
  PortExaminer,
  portHost,
  probingHost,
} from '#agent/network/doctor/index';
import { NameServer } from '#agent/network/dns/name-server-io';
import { kernelFirewalls, OtherFirewalls } from '#agent/network/firewall/index';
import { FastPath, kernelFastPath } from '#agent/network/fast-path/index';
import { hostChecks, hostFacts, HostMonitor, tryHost } from '#agent/host/problems/index';
import { LoadBalancer, nftHost } from '#agent/network/load-balancer/index';
import {
  BridgeNetworks,
  hostAddresses,
  hostHasIpv6,
  hostRoutes,
} from '#agent/network/bridge/index';
import { kernelHost, Overlay } from '#agent/network/overlay/index';
import { fileKeyStore, kernelWireGuard, WireGuard } from '#agent/network/wireguard/index';
import { probePort } from '#proto/port-probe-io';
import type { MakeAgentHost } from './hosted-agent-io.ts';
import { lazyAddresses } from './lazy-addresses-io.ts';
import { lazyProxy } from './lazy-proxy-io.ts';
import type { Options } from '../options/options.ts';
import type { Basics } from '../interfaces.ts';

/** containerd's default root directory. */
const containerdDirectory = '/var/lib/containerd';

/** Also monitors hosts that are not in a cluster. */
export function monitorHost(options: Options, { clock, log, metrics }: Basics): HostMonitor {
  const readFacts = hostFacts({
    containerdSocket: options.containerdSocket,
    directories: [options.dataDirectory, containerdDirectory],
    volumesDirectory: join(options.dataDirectory, 'volumes'),
  });
  return new HostMonitor({ readFacts, clock, metrics, log: log.child({ module: 'host' }) });
}

/** For `tsctl doctor host`. */
export const hostChecker =
  (options: Options) =>
  async (reported: readonly HostProblem[]): Promise<HostCheck[]> => [
    ...hostChecks(await tryHost(options), reported),
    await checkDisks(join(options.dataDirectory, 'volumes')),
    await checkMirrors(),
    await checkShares(),
  ];

export function containerdHost(options: Options, monitor: HostMonitor): MakeAgentHost {
  return async (basics, signal) => {
    // No network is set up before the kernel modules are loaded, or known to be missing.
    await monitor.checkedProblems();
    const wireGuardLog = basics.log.child({ module: 'wireguard' });
    const wireGuard = await WireGuard.open({
      ...basics,
      host: kernelWireGuard(),
      store: fileKeyStore(basics.directory, await basics.openCipher(), wireGuardLog),
      keyPeriodMs: options.networkKeyPeriodMs,
      log: wireGuardLog,
    });
    const running = await createContainerdRuntime(
      {
        ...basics,
        socketPath: options.containerdSocket,
        namespace: options.containerdNamespace,
        dataDir: options.dataDirectory,
        cgroupParent: options.cgroupParent,
        ociRuntime: options.ociRuntime,
        proxy: options.proxy,
      },
      signal,
    );
    const overlay = new Overlay({
      ...basics,
      host: kernelHost(),
      tunnel: wireGuard,
      onTableWritten: monitor.watchTable('tessera_overlay'),
      log: basics.log.child({ module: 'overlay' }),
    });
    const names = new NameServer(basics);
    const loadBalancerLog = basics.log.child({ module: 'load balancer' });
    const loadBalancer = new LoadBalancer({
      ...basics,
      host: nftHost([], loadBalancerLog),
      onTableWritten: monitor.watchTable('tessera_mesh'),
      log: loadBalancerLog,
    });
    const networks = new BridgeNetworks({
      ...basics,
      ...(options.taskSubnet === undefined ? {} : { subnets: [options.taskSubnet] }),
      // On tmpfs: the state must not survive a reboot, since the network namespaces do not.
      statePath: join(options.runDirectory, 'networks.json'),
      overlay,
      hostPorts: loadBalancer,
      waitForRules: (addresses, waiting) => loadBalancer.waitForRules(addresses, waiting),
      onTableWritten: monitor.watchTable('tessera'),
      networkProblem: (isClusterNetwork) => monitor.networkProblem(isClusterNetwork),
    });
    const paths = new PathExaminer({ ...basics, host: pathHost(), networks });
    const ports = new PortExaminer({ ...basics, host: portHost() });
    const doctor = new NetworkDoctor({
      ...basics,
      host: probingHost(),
      overlay,
      loadBalancer,
      paths,
      ports,
    });
    const fastPath = new FastPath({
      ...basics,
      links: () => networks.links,
      host: kernelFastPath(),
      onTableWritten: monitor.watchTable('tessera_fast'),
      log: basics.log.child({ module: 'fast path' }),
    });
    fastPath.start();
    const firewalls = new OtherFirewalls({
      ...basics,
      host: kernelFirewalls(),
      localAddress: (address) => overlay.localAddress(address),
      onTableWritten: monitor.watchTable('tessera_user'),
      onFlushed: () => {
        const verified = Promise.all([loadBalancer.verify(), networks.verify()]);
        overlay.verify();
        verified.catch((error: unknown) =>
          basics.log.warn('restoring firewall rules failed', { err: messageOf(error) }),
        );
      },
      log: basics.log.child({ module: 'firewalls' }),
    });
    // Before ports are published: existing firewall rules may apply to them.
    await firewalls.start();
    const sockets = new TaskSockets(
      join(options.runDirectory, 'sockets'),
      (client, taskId) => basics.relay.take(client, taskId),
      basics.log,
    );
    await sockets.restore();
    return {
      runtime: running.runtime,
      networks,
      // The order matters: tunnels before bridges, and bridges before the name server, which listens on their addresses.
      networkConsumers: [wireGuard, overlay, loadBalancer, names, doctor, firewalls],
      ingressProxy: lazyProxy(basics, join(options.runDirectory, 'proxy'), hostHasIpv6()),
      floatingAddresses: lazyAddresses(basics, join(options.runDirectory, 'addresses')),
      networkDiagnostics: doctor,
      probePort,
      peerLink: tcpPeerLink(basics),
      openNetworkProbe,
      sendToDrain,
      taskGuard: taskGuard(join(options.runDirectory, 'leases'), options.containerdSocket),
      // Read once: a change needs a restart of the daemon.
      hasIpv6: hostHasIpv6(),
      hostAddresses,
      genericResources: options.genericResources,
      allowances: options,
      systemReserve: options.systemReserve,
      upgrader: new Upgrader(packageHost(options), basics.clock, version),
      openObject: openS3Object({ proxy: options.proxy, clock: basics.clock, log: basics.log }),
      files: hostFiles(
        options.dataDirectory,
        join(options.runDirectory, 'secrets'),
        basics.log,
        sockets,
      ),
      makeMirrors: lazyMirrors({
        ...basics,
        directory: join(options.dataDirectory, 'volumes', '.cluster'),
        runDirectory: join(options.runDirectory, 'copies'),
        cgroupParent: options.cgroupParent,
        onAddress: (address) => firewalls.setVolumeTunnel(address),
      }),
      routes: hostRoutes,
      tunnelKeys: () => wireGuard.publishedKeys,
      leave: () => firewalls.leave(),
      close: async () => {
        names.close();
        await sockets.close();
        await firewalls.stop();
        loadBalancer.close();
        await fastPath.stop();
        await overlay.stop();
        await wireGuard.stop();
        await running.stop();
      },
    };
  };
}
