/** Chooses the nodes that keep a copy of an image that cannot be pulled from any registry. Pure. */

/** Minimum copies, if the cluster has that many nodes, so that a service survives the loss of hosts. */
const copiesMin = 3;
/** Nodes with fuller disks get a copy only if they run the image. */
const diskPercentMax = 80;

export interface CopyNode {
  readonly id: string;
  readonly diskPercent: number;
  readonly hasImage: boolean;
  /** The node runs tasks with this image. */
  readonly isUser: boolean;
}

/** The nodes that should get the image. */
export function nodesForCopies(nodes: readonly CopyNode[]): readonly string[] {
  const lacking = nodes.filter(({ hasImage }) => !hasImage);
  const users = lacking.filter(({ isUser }) => isUser);
  const missing = copiesMin - (nodes.length - lacking.length) - users.length;
  const others = lacking
    .filter(({ isUser, diskPercent }) => !isUser && diskPercent <= diskPercentMax)
    .toSorted((a, b) => a.diskPercent - b.diskPercent || (a.id < b.id ? -1 : 1));
  return [...users, ...others.slice(0, Math.max(0, missing))].map(({ id }) => id);
}
