/** The refusal of `--force-new-cluster`. `counts`: the details of that error. `forcing`: how to insist, in the caller's tool. */
export function quorumKeptText(counts: Readonly<Record<string, string>>, forcing: string): string {
  const { voters, votersReached, quorum } = counts;
  return `${votersReached} of ${voters} managers are reachable and ${quorum} are needed: this cluster has not lost its quorum. Remove failed managers with 'tsctl node demote' and 'tsctl node rm', or ${forcing} to separate this manager from the others anyway.`;
}
