/**
 * Layer sharing between nodes. The leader directs a node that lacks a layer to one that has it or is downloading it;
 * the first node downloads it from the registry. See `manager/images/blob-sources.ts`.
 */
import type { ImageSharing } from '../../runtime/sharing-port.ts';
import { ImageRecords } from '../image-records-io.ts';
import { BlobServer } from './blob-server-io.ts';
import type { BlobServerOptions } from './blob-server-io.ts';
import type { BlobPeers } from './blob-supply.ts';

export { BlobPeers } from './blob-supply.ts';
export { Downloads } from './downloads.ts';

export function imageSharing(
  options: Omit<BlobServerOptions, 'records'> & { readonly peers: BlobPeers },
): ImageSharing {
  const server = new BlobServer({ ...options, records: new ImageRecords(options.containerd) });
  return {
    useLink: (link) => options.peers.useLink(link),
    find: (digests, signal) => server.find(digests, signal),
    serve: (stream, request, signal) => server.serve(stream, request, signal),
  };
}
