/**
 * Addresses in the tunnel for volumes. Pure. They are derived from ids, so nothing is allocated, and a copy that a node
 * has kept for too long can never connect to that of another volume.
 */
import { hash32 } from '#lib';
import type { ShareOrder } from '#proto';

/** Not `tswg...`: the overlay's rules let only VXLAN through those. */
export const volumeTunnel = 'tsdisk0';
/** The names of the tunnel, and of the links to this host's NFS servers, begin with it. */
export const volumeLinkPrefix = 'tsdisk';

/** RFC 4193. 40 bits for the node and 40 for the volume follow. */
const prefix = 'fd5c7a1e93b5';

const hex32 = (text: string): string => hash32(text).toString(16).padStart(8, '0');

/** Ids are random, so the hash need not resist anybody. */
const hashOf = (id: string): string => `${hex32(id)}${hex32(`/${id}`)}`.slice(0, 10);

/** As the kernel prints it. */
function format(hex: string): string {
  const groups = hex.padEnd(32, '0').match(/.{4}/g) ?? [];
  return new URL(`http://[${groups.join(':')}]`).hostname.slice(1, -1);
}

export const tunnelNetwork = `${format(prefix)}/48`;

/** The only addresses from which the node may send. */
export const networkOf = (nodeId: string): string => `${format(prefix + hashOf(nodeId))}/88`;

export const addressOf = (nodeId: string, volumeId: string): string =>
  format(prefix + hashOf(nodeId) + hashOf(volumeId));

/** Of the NFS server, on whichever node that is. Clients of other files must never reach it, hence the epoch. */
export const serverAddressOf = ({
  volumeId,
  filesEpoch,
}: Pick<ShareOrder, 'volumeId' | 'filesEpoch'>): string =>
  format(prefix + hashOf(`server ${filesEpoch}`) + hashOf(volumeId));
