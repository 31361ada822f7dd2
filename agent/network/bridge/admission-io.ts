import { ClusterError, messageOf } from '#lib';
import type { NetworkAttachment, NetworkRequest } from '../../runtime/network-port.ts';
import type { TaskLink } from '../overlay/index.ts';
import { portUse } from './host-ports-io.ts';
import { namespacePath } from './namespaces-io.ts';
import { addressAbsent, portTaken } from './published-ports.ts';
import type { PublishedPorts } from './published-ports.ts';
import type { AddressPool } from './subnet.ts';

/** The host resources that attachments are allocated from: ports and bridge addresses. */
export interface HostSupplies {
  readonly ports: PublishedPorts;
  readonly pool: AddressPool;
}

/** Allocates address and ports; returns the error when that fails. */
export async function admit(
  { taskId, mode, ports: asked }: NetworkRequest,
  links: readonly TaskLink[],
  { ports, pool }: HostSupplies,
): Promise<NetworkAttachment | ClusterError> {
  // The task uses the host's ports directly.
  if (links.length === 0 && mode === 'host')
    return { taskId, namespacePath: '', address: '', links, ports: [], arePortsOpen: false };
  try {
    const taken = ports.take(taskId, asked);
    try {
      for (const port of taken) {
        const use = await portUse(port);
        if (use === 'taken') throw portTaken(port, 'by another process');
        if (use === 'absent') throw addressAbsent(port);
      }
      const path = namespacePath(taskId);
      const address = links[0]?.address ?? (mode === 'none' ? '' : pool.take());
      return { taskId, namespacePath: path, address, links, ports: taken, arePortsOpen: false };
    } catch (error) {
      ports.release(taskId, taken);
      throw error;
    }
  } catch (error) {
    if (error instanceof ClusterError) return error;
    return new ClusterError('RUNTIME_ERROR', messageOf(error), { cause: error });
  }
}
