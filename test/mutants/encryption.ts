/** Mutants that send packets of encrypted networks in plain text, or lose them during key rotations. */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

const keys = ava('test/agent/network/wireguard/keys.ts');
const tunnels = ava('test/agent/network/wireguard/wireguard.ts');
const overlay = ava('test/agent/network/overlay/encrypted.ts');
const networks = ava('test/manager/leader/dispatcher/networks.ts');

export const encryptionMutants: readonly Mutant[] = [
  {
    name: 'plain-text-to-a-node-without-key',
    breaks: 'frames of an encrypted network are sent only through tunnels',
    edits: [
      {
        file: 'agent/network/overlay/overlay-plan.ts',
        find: 'return isEncrypted(network) ? tunnelAddressOf(host.tunnelKeys) : host.dataPathAddress;',
        replace:
          'return (isEncrypted(network) ? tunnelAddressOf(host.tunnelKeys) : undefined) ?? host.dataPathAddress;',
      },
    ],
    suite: overlay,
  },
  {
    name: 'plain-text-without-wireguard',
    breaks: 'a host without WireGuard creates no devices for encrypted networks',
    edits: [
      {
        file: 'agent/network/overlay/network-plan.ts',
        find: 'const isTunneled = isEncrypted(network);',
        replace: "const isTunneled = isEncrypted(network) && tunnelAddress !== '';",
      },
    ],
    suite: overlay,
  },
  {
    name: 'tasks-send-into-tunnels',
    breaks: 'a task cannot inject packets into a tunnel',
    edits: [
      {
        file: 'agent/network/overlay/rules.ts',
        find: '    `oifname ${tunnels} drop`,\n',
        replace: '',
      },
    ],
    suite: overlay,
  },
  {
    name: 'new-key-used-too-early',
    breaks: 'during a key rotation every node accepts the packets of the others',
    edits: [
      {
        file: 'agent/network/wireguard/keys.ts',
        find: 'now.publishedForMs < now.settleMs',
        replace: 'now.publishedForMs < 0',
      },
    ],
    suite: keys,
  },
  {
    name: 'old-key-removed-too-early',
    breaks: 'packets for the previous key are still accepted',
    edits: [
      {
        file: 'agent/network/wireguard/keys.ts',
        find: "  if (now.publishedForMs === undefined || now.publishedForMs < now.settleMs) return 'none';\n  if (other.createdAtMs <= used.createdAtMs) return 'drop-other';\n",
        replace:
          "  if (other.createdAtMs <= used.createdAtMs) return 'drop-other';\n  if (now.publishedForMs === undefined || now.publishedForMs < now.settleMs) return 'none';\n",
      },
    ],
    suite: keys,
  },
  {
    name: 'tunnels-recreated-after-a-restart',
    breaks: 'an existing correct tunnel is not recreated',
    edits: [
      {
        file: 'agent/network/wireguard/wireguard.ts',
        find: 'const isOurs =\n      reading.publicKey === publicKey &&',
        replace: 'const isOurs =\n      this.#up.has(slot) && reading.publicKey === publicKey &&',
      },
    ],
    suite: tunnels,
  },
  {
    name: 'killed-tunnel-not-detected',
    breaks: 'a tunnel whose process was killed is restored within seconds',
    edits: [
      {
        file: 'agent/network/wireguard/wireguard.ts',
        find: 'if ([...this.#up].every((slot) => host.isThere(slot))) this.#keepWatch();',
        replace: 'if (this.#up.size > 0) this.#keepWatch();',
      },
    ],
    suite: tunnels,
  },
  {
    name: 'changed-key-not-published',
    breaks: 'nodes of an encrypted network get the new keys of the others',
    edits: [
      {
        file: 'manager/leader/dispatcher/network-index.ts',
        find: '    !hasSameKeys(node, old)\n',
        replace: '    false\n',
      },
    ],
    suite: networks,
  },
];
