import { scriptFile } from '#lib/script-file-io';
import { volumeTunnelPort } from '#proto';
import { addressOf, tunnelNetwork, volumeTunnel } from './addresses.ts';
import type { RunProgram } from './drbd-io.ts';
import type { VolumeTunnel } from './ports.ts';
import { peerArguments } from './tunnel-peers.ts';

const script = scriptFile(import.meta.url, 'tunnel.sh');
const what = 'setting up the tunnel for volumes';

/** `onAddress`: gets this node's data-path address while there is a tunnel, and an empty text afterwards. */
export function kernelTunnel(
  nodeId: string,
  run: RunProgram,
  onAddress: (address: string) => void,
): VolumeTunnel {
  const act = (action: string, ...args: readonly string[]): Promise<string> =>
    run(what, ['bash', '--norc', '-c', script, 'tunnel', action, volumeTunnel, ...args]);
  return {
    async apply({ orders, peers, shares }) {
      onAddress(peers.find((peer) => peer.nodeId === nodeId)?.address ?? '');
      if (peers.length === 0) return act('down').then(() => '');
      const others = peers.filter((peer) => peer.nodeId !== nodeId);
      const ids = new Set([...orders, ...shares].map(({ volumeId }) => volumeId));
      const addresses = [...ids].map((volumeId) => addressOf(nodeId, volumeId));
      const settings = [String(volumeTunnelPort), tunnelNetwork, others[0]?.address ?? ''];
      const [publicKey = '', ...rows] = (await act('up', ...settings, ...addresses)).split('\n');
      const changes = peerArguments(others, rows.join('\n'), shares);
      if (changes.length > 0) await run(what, ['wg', 'set', volumeTunnel, ...changes]);
      return publicKey;
    },
  };
}
