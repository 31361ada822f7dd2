/** Ports with mode=host of tasks on cluster networks: the load balancer publishes them. */
import { ClusterError, messageOf, withDeadline } from '#lib';
import type { Clock, Ms } from '#lib';
import type { PortConfig } from '#proto';
import type { NetworkAttachment } from '../../runtime/network-port.ts';

export interface HostPorts {
  /** Replaces the ports of the task; resolves once they are published. At most one address per family. */
  setHostPorts(
    taskId: string,
    addresses: readonly string[],
    ports: readonly PortConfig[],
  ): Promise<void>;
  /** Whether a service publishes the port on every node. */
  isIngressPort(port: PortConfig): boolean;
}

/** Normally takes milliseconds. A task is not RUNNING before its ports are published. */
const publishDeadlineMs: Ms = 10_000;

/** Whether the task is on the default bridge, whose table has its ports. */
export const isOnBridge = ({ links }: NetworkAttachment): boolean => links.length === 0;

/** Publishes open ports. Uses the default route's addresses, which replies come from. Returns failures by task. */
export async function publishPorts(
  hostPorts: HostPorts | undefined,
  clock: Clock,
  attachments: readonly NetworkAttachment[],
): Promise<ReadonlyMap<string, ClusterError>> {
  const failures = new Map<string, ClusterError>();
  const publishing = attachments.map(async ({ taskId, links, ports, arePortsOpen }) => {
    const link = links.find(({ isDefault }) => isDefault) ?? links[0];
    if (link === undefined || ports.length === 0 || !arePortsOpen || hostPorts === undefined)
      return;
    const addresses = [link.address, link.addressV6].filter((address) => address !== '');
    const published = hostPorts.setHostPorts(taskId, addresses, ports);
    const what = `publishing the ports of task ${taskId}`;
    await withDeadline(clock, publishDeadlineMs, what, published).catch((error: unknown) => {
      failures.set(taskId, new ClusterError('RUNTIME_ERROR', messageOf(error), { cause: error }));
    });
  });
  await Promise.all(publishing);
  return failures;
}

/** Does not wait: a port of a removed task is harmless. */
export function unpublishPorts(
  hostPorts: HostPorts | undefined,
  attachments: readonly NetworkAttachment[],
): void {
  for (const { taskId, links, ports } of attachments)
    if (links.length > 0 && ports.length > 0) void hostPorts?.setHostPorts(taskId, [], []);
}

/** The attachments whose ports are opened or closed. If a task has several changes, the last one wins. */
export function switchedPorts(
  attachments: Iterable<NetworkAttachment>,
  changes: readonly { readonly taskId: string; readonly areOpen: boolean }[],
): { readonly before: readonly NetworkAttachment[]; readonly after: readonly NetworkAttachment[] } {
  const wanted = new Map(changes.map(({ taskId, areOpen }) => [taskId, areOpen]));
  const before = [...attachments].filter(
    ({ taskId, arePortsOpen }) => (wanted.get(taskId) ?? arePortsOpen) !== arePortsOpen,
  );
  return { before, after: before.map((one) => ({ ...one, arePortsOpen: !one.arePortsOpen })) };
}
