/**
 * The accept rules for other firewalls: traffic from and to our bridges, and between hosts. Our own rules can still drop
 * it, because a packet has to be accepted by every table. Pure.
 */
import { volumeTunnelPort, wireGuardPorts } from '#proto';
import { hostKey } from '../view/view.ts';
import type { NetworkView } from '../view/view.ts';
import { bridgePrefix } from '../overlay/names.ts';
import { isEncrypted, isOverlay } from '../overlay/network-plan.ts';
import { tunnelPrefix } from '../wireguard/tunnel-address.ts';
import { volumeLinkPrefix } from '../../volumes/mirror/addresses.ts';
import type { Hook } from './foreign-table.ts';

/** Device names; a trailing `*` matches any suffix. */
export interface AcceptRule {
  readonly from?: string;
  readonly to?: string;
  /** VXLAN or WireGuard packets: UDP to one of the host's addresses, or from it. */
  readonly dataPath?: DataPath & { readonly isOutgoing?: boolean };
}

export interface DataPath {
  readonly address: string;
  readonly portMin: number;
  readonly portMax: number;
}

export type AcceptRules = Readonly<Record<Hook, readonly AcceptRule[]>>;

const overlayBridges = `${bridgePrefix}*`;
/** For tasks without networks. */
const defaultBridge = 'tessera0';

/**
 * `uplinks`: external devices, sorted. Excludes other programs' bridges: access to what is behind them is up to
 * their owner.
 */
export function acceptRulesOf(
  uplinks: readonly string[],
  dataPaths: readonly DataPath[],
): AcceptRules {
  const bridges = [overlayBridges, defaultBridge];
  const volumes = dataPaths.some(({ portMin }) => portMin === volumeTunnelPort)
    ? [`${volumeLinkPrefix}*`]
    : [];
  return {
    prerouting: [{ from: overlayBridges }],
    input: [
      { from: overlayBridges },
      { from: `${tunnelPrefix}*` },
      ...volumes.map((from) => ({ from })),
      ...dataPaths.map((dataPath) => ({ dataPath })),
    ],
    forward: [
      ...bridges.map((to) => ({ to })),
      ...bridges.flatMap((from) => uplinks.map((to) => ({ from, to }))),
    ],
    output: [
      ...[...bridges, `${tunnelPrefix}*`, ...volumes].map((to) => ({ to })),
      ...dataPaths.map((dataPath) => ({ dataPath: { ...dataPath, isOutgoing: true } })),
    ],
  };
}

/** Addresses and ports at which this node receives packets from other hosts, sorted. */
export function dataPathsOf(
  view: NetworkView,
  nodeId: string,
  portDefault: number,
): readonly DataPath[] {
  const dataPaths = new Map<string, DataPath>();
  for (const network of view.networks.values()) {
    const self = view.hosts.get(hostKey(network.id, nodeId));
    if (self === undefined || self.dataPathAddress === '' || !isOverlay(network)) continue;
    const port = self.dataPathPort || portDefault;
    const [portMin, portMax] = isEncrypted(network) ? wireGuardPorts : [port, port];
    const dataPath = { address: self.dataPathAddress, portMin, portMax };
    dataPaths.set(`${dataPath.address} ${portMin}`, dataPath);
  }
  return [...dataPaths.keys()].toSorted().flatMap((key) => dataPaths.get(key) ?? []);
}
