/**
 * Saves the task attachments to a file in /run, so that it disappears on reboot together with the kernel's state.
 */
import { mkdir, open, readFile, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import * as v from 'valibot';
import { PortConfig } from '#proto';
import type { NetworkAttachment } from '../../runtime/network-port.ts';

const portSchema = v.object({
  name: v.string(),
  protocol: v.number(),
  targetPort: v.number(),
  publishedPort: v.number(),
  mode: v.number(),
  hostIp: v.string(),
});
const linkSchema = v.object({
  networkId: v.string(),
  link: v.string(),
  bridge: v.string(),
  wire: v.optional(v.string(), ''),
  device: v.string(),
  mtu: v.number(),
  address: v.string(),
  subnet: v.string(),
  gateway: v.string(),
  addressV6: v.string(),
  subnetV6: v.string(),
  gatewayV6: v.string(),
  isDefault: v.boolean(),
});
const stateSchema = v.object({
  /** Subnet of the addresses. */
  subnet: v.string(),
  attachments: v.array(
    v.object({
      taskId: v.string(),
      namespacePath: v.string(),
      address: v.string(),
      // Missing in files written by versions without cluster networks.
      links: v.optional(v.array(linkSchema), []),
      ports: v.array(portSchema),
      // Missing in files written by versions that opened ports immediately.
      arePortsOpen: v.optional(v.boolean(), true),
    }),
  ),
});

export interface NetworkState {
  readonly subnet: string;
  readonly attachments: readonly NetworkAttachment[];
}

/** Undefined when there is no readable state: then everything is set up from scratch. */
export async function loadState(path: string): Promise<NetworkState | undefined> {
  try {
    const { subnet, attachments } = v.parse(stateSchema, JSON.parse(await readFile(path, 'utf8')));
    return {
      subnet,
      attachments: attachments.map((attachment) => ({
        ...attachment,
        ports: attachment.ports.map((port) => PortConfig.create(port as Partial<PortConfig>)),
      })),
    };
  } catch {
    return undefined;
  }
}

/** Atomic, but without fsync: the state is useless after a power failure. */
export async function saveState(path: string, state: NetworkState): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  const handle = await open(`${path}.new`, 'w', 0o600);
  try {
    await handle.writeFile(JSON.stringify(state));
  } finally {
    await handle.close();
  }
  await rename(`${path}.new`, path);
}
