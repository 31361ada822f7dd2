/** Devices, ports and addresses of WireGuard tunnels. Pure. */
import { wireGuardPorts } from '#proto';
import type { TunnelKey } from '#proto';

/** Prefix of our devices; others are never touched. */
export const tunnelPrefix = 'tswg';

/** A host has one tunnel, and a second one during key rotation. */
export const slots = [0, 1] as const;
export type Slot = (typeof slots)[number];

export const deviceOf = (slot: Slot): string => `${tunnelPrefix}${slot}`;

/** UDP port on which WireGuard listens, one per slot. */
export const wireGuardPortOf = (slot: Slot): number => wireGuardPorts[slot];

/** UDP port of VXLAN inside the tunnels. Packets to it that arrive outside a tunnel are dropped. */
export const encryptedVxlanPort = 24_791;

/** Network of all tunnel addresses (RFC 4193). */
export const tunnelNetwork = 'fd5c:7a1e:93b4:e2d0::/64';
const networkPrefix = tunnelNetwork.slice(0, -'::/64'.length);

/** IP and UDP headers, WireGuard header and authentication tag, bytes. */
const wireGuardHeaderBytes = 60;
const wireGuardHeaderBytesV6 = 80;

/** MTU of a tunnel. `uplinkMtu`: MTU of the device with the data-path address. */
export function tunnelMtu(uplinkMtu: number, dataPathAddress: string): number {
  const isV6 = dataPathAddress.includes(':');
  return uplinkMtu - (isV6 ? wireGuardHeaderBytesV6 : wireGuardHeaderBytes);
}

/**
 * The tunnel address for a public key (32 bytes). Derived from the key, so it needs no allocation, and collisions are
 * practically impossible. Formatted as the kernel prints it.
 */
export function addressOfKey(publicKey: Uint8Array): string {
  const groups = [0, 2, 4, 6].map((at) => ((publicKey[at] ?? 0) << 8) | (publicKey[at + 1] ?? 0));
  // The first four groups are not zero, so only the last four can contain the `::`, which takes at least two zeroes.
  const [from, length] = longestZeroes(groups);
  const text = groups.map((group) => group.toString(16));
  if (length < 2) return `${networkPrefix}:${text.join(':')}`;
  const before = text.slice(0, from).map((group) => `:${group}`);
  return `${networkPrefix}${before.join('')}::${text.slice(from + length).join(':')}`;
}

function longestZeroes(groups: readonly number[]): readonly [number, number] {
  let best: readonly [number, number] = [0, 0];
  for (let from = 0; from < groups.length; from++) {
    let to = from;
    while (to < groups.length && groups[to] === 0) to++;
    if (to - from > best[1]) best = [from, to - from];
  }
  return best;
}

/** Tunnel address of a node; undefined when it has no key. */
export function tunnelAddressOf(keys: readonly TunnelKey[] | undefined): string | undefined {
  const [first] = keys ?? [];
  return first === undefined ? undefined : addressOfKey(first.publicKey);
}
