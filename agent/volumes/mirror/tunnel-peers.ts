/** Turns the peers that the tunnel should have into arguments of `wg set`. Pure. */
import { parseIpAddress } from '#lib';
import { volumeTunnelPort } from '#proto';
import type { ShareOrder, TunnelPeer } from '#proto';
import { networkOf, serverAddressOf } from './addresses.ts';

/** `present`: the output of `wg show DEVICE allowed-ips`. A peer whose key the leader does not know keeps its last one. */
export function peerArguments(
  peers: readonly TunnelPeer[],
  present: string,
  shares: readonly ShareOrder[] = [],
): readonly string[] {
  const rows = present
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.split(/\s+/));
  const wanted = peers.flatMap(({ nodeId, address, publicKey }) => {
    const network = networkOf(nodeId);
    const key = publicKey || rows.find((row) => row.includes(network))?.[0];
    const family = parseIpAddress(address)?.family;
    if (key === undefined || family === undefined) return [];
    const endpoint = `${family === 6 ? `[${address}]` : address}:${volumeTunnelPort}`;
    const served = shares.filter(({ serverId }) => serverId === nodeId).map(serverAddressOf);
    return [{ key, settings: ['endpoint', endpoint, 'allowed-ips', [network, ...served].join()] }];
  });
  const gone = rows.filter(([key]) => !wanted.some((peer) => peer.key === key));
  return [
    ...gone.flatMap(([key = '']) => ['peer', key, 'remove']),
    ...wanted.flatMap(({ key, settings }) => ['peer', key, ...settings]),
  ];
}
