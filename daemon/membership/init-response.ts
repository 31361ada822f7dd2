import { formatUnlockKey } from '#manager/trust/keys/index';
import { InitResponse } from '#proto';
import type { ClusterLock, JoinTokens } from '#proto';
import type { NodeRecord } from '../node-files/node-record.ts';

/** Builds the response of `init`. */
export function initResponse(
  record: NodeRecord,
  tokens: JoinTokens | undefined,
  notes: readonly string[],
  lock?: ClusterLock,
): InitResponse {
  const { nodeId, clusterId, advertiseAddress } = record;
  const unlockKey = lock === undefined ? '' : formatUnlockKey(lock.unlockKey);
  return InitResponse.create({ nodeId, clusterId, advertiseAddress, tokens, notes, unlockKey });
}
