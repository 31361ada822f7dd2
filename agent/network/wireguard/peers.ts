/** The WireGuard peers of this host, and the configuration that adds them. Pure. */
import type { NetworkHost } from '#proto';
import type { NetworkView } from '../view/view.ts';
import type { KeyPair } from './keys.ts';
import { addressOfKey, wireGuardPortOf } from './tunnel-address.ts';

/** By public key (base64): `ADDRESS/128 ENDPOINT`, the only address the peer may send from, and its endpoint. */
export type Peers = ReadonlyMap<string, string>;

const peer = (address: string, endpoint: string): string => `${address}/128 ${endpoint}`;

export const isEncrypted = (view: NetworkView, networkId: string): boolean =>
  view.networks.get(networkId)?.spec?.isEncrypted === true;

/**
 * All keys of the other nodes on this node's encrypted networks. If two nodes claim the same key, the lower node id gets
 * it, so that ownership does not flap.
 */
export function peersOf(view: NetworkView, nodeId: string): Peers {
  const owners = new Map<string, NetworkHost>();
  const peers = new Map<string, string>();
  for (const host of view.hosts.values()) {
    if (host.nodeId === nodeId || host.dataPathAddress === '') continue;
    if (!isEncrypted(view, host.networkId)) continue;
    for (const { publicKey, port } of host.tunnelKeys) {
      const name = Buffer.from(publicKey).toString('base64');
      const owner = owners.get(name);
      if (owner !== undefined && owner.nodeId < host.nodeId) continue;
      owners.set(name, host);
      const at = host.dataPathAddress;
      const endpoint = at.includes(':') ? `[${at}]:${port}` : `${at}:${port}`;
      peers.set(name, peer(addressOfKey(publicKey), endpoint));
    }
  }
  return peers;
}

/**
 * A keepalive makes WireGuard send a new peer a packet immediately, which starts a handshake. An earlier handshake from
 * the peer was ignored here, and the peer retries only after 5 s. The longest interval, 18 h, keeps idle tunnels idle.
 */
const keepaliveSeconds = 65_535;

/** Input of `wg setconf` for a device without peers. */
export function deviceConfig({ privateKey, slot }: KeyPair): string {
  return `[Interface]\nPrivateKey = ${privateKey}\nListenPort = ${wireGuardPortOf(slot)}\n`;
}

export interface PeerChanges {
  /** Input of `wg addconf`; empty = no change. */
  readonly added: string;
  /** Public keys. */
  readonly removed: readonly string[];
}

export function peerChanges(wanted: Peers, present: Peers): PeerChanges {
  const changed = [...wanted].filter(([key, value]) => present.get(key) !== value);
  const added = changed.map(([key, value]) => {
    const [addresses = '', endpoint = ''] = value.split(' ');
    return `[Peer]
PublicKey = ${key}
AllowedIPs = ${addresses}
Endpoint = ${endpoint}
PersistentKeepalive = ${keepaliveSeconds}
`;
  });
  const removed = [...present.keys()].filter((key) => !wanted.has(key));
  return { added: added.join(''), removed };
}

/** Parses the output of `wg show DEVICE endpoints` and `wg show DEVICE allowed-ips`. */
export function parsePeers(endpoints: string, allowed: string): Peers {
  const rows = (text: string): readonly (readonly [string, string])[] =>
    text
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => line.split('\t'))
      .map(([key = '', value = '']) => [key, value]);
  const addresses = new Map(rows(allowed));
  return new Map(rows(endpoints).map(([key, at]) => [key, `${addresses.get(key) ?? ''} ${at}`]));
}
